//! The parameters of the designs that have one Redis server, and the guarantee that follows from them.

use netsplit_runtime::system::parameters::{
    Consequences, Design, Hazard, Parameter, Parameters, REGION, Value, Weakness,
};

use super::REDIS;
use super::buggy::REDIS_EVERYSEC;
use crate::redis::AppendFsync;
use crate::system::description::SystemDescription;
use crate::system::{Level, System, baseline_faults_without, claims};

pub(crate) const FSYNC: Parameter = AppendFsync::PARAMETER;

/// The faults that a server tolerates if it responds before it syncs.
pub(crate) const WITHOUT_POWER_LOSS: &[&str] = &baseline_faults_without("power-loss");

pub(crate) const SYNCS_EVERY_SECOND: Weakness = Weakness {
    parameter: FSYNC.name,
    value: Some(Value::Word("everysec")),
    effect: "Redis acknowledges a write at once, but syncs its file only once per second",
    safer_values: &[Value::Word("always")],
    hazard: Some(Hazard::Fault("power-loss")),
    example: Some("redis-everysec"),
};

pub(crate) const NEVER_SYNCS: Weakness = Weakness {
    value: Some(Value::Word("no")),
    effect: "Redis acknowledges a write at once, and leaves it to the kernel to sync its file",
    example: None,
    ..SYNCS_EVERY_SECOND
};

const WEAKNESSES: &[Weakness] = &[SYNCS_EVERY_SECOND, NEVER_SYNCS];

pub(crate) const DESIGN: Design = Design {
    system: REDIS.name,
    parameters: &[FSYNC, REGION],
    weaknesses: WEAKNESSES,
    presets: &[(REDIS_EVERYSEC.name, Parameters(&[(FSYNC.name, Value::Word("everysec"))]))],
    described_defaults: |_| Parameters::DEFAULTS,
    has_initial_leader: false,
    derive: &|parameters, _| Ok(Consequences::new(derive(parameters))),
};

const EVERY_SECOND: System =
    System { claims: &[claims::holds(Level::Linearizable, WITHOUT_POWER_LOSS)], ..REDIS_EVERYSEC };

const WITHOUT_SYNC: System = System {
    story: SystemDescription {
        mechanism: "Every node sends all reads and writes to a single Redis server, which executes one command at a \
                    time. Redis responds from memory and never syncs its append-only file. The kernel writes the file \
                    to disk every 30 seconds.",
        ..REDIS_EVERYSEC.story
    },
    ..EVERY_SECOND
};

fn derive(parameters: Parameters) -> System {
    match AppendFsync::from_parameters(parameters) {
        AppendFsync::Always => REDIS,
        AppendFsync::EverySecond => EVERY_SECOND,
        _ => WITHOUT_SYNC,
    }
}
