//! Hides the details of the host from the programs of new plans, so that their capsules replay on other machines.

use std::path::Path;
use std::sync::Once;

use netsplit_processes::{Bounds, Engine, Error};

use crate::cluster::PORTABLE_FORMAT;
use crate::notice;

/// Creates the engine for a plan of the given format. Warns once if the host cannot provide the resource limits that
/// the programs see.
pub(super) fn new_engine(seed: u64, dir: &Path, plan_format: u32) -> Result<Engine, Error> {
    static WARNING: Once = Once::new();
    let mut engine = Engine::new(seed, dir, Bounds::default())?;
    let low_limits = if plan_format >= PORTABLE_FORMAT { engine.hide_host_details()? } else { Vec::new() };
    if !low_limits.is_empty() {
        WARNING.call_once(|| {
            notice::emit(&format!(
                "warning: {}. Programs see the same, higher limits on every machine. Runs are affected only if a \
                 program uses more than this machine allows.",
                low_limits.join(", and ")
            ));
        });
    }
    Ok(engine)
}
