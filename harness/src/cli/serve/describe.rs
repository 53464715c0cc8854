//! Builds the restart commands that `netsplit serve` prints.

use std::path::Path;

use netsplit_core::untrusted::shell_quote;
use netsplit_runtime::system::System;

use crate::serve::layout::Layout;

/// Returns the command that restarts a node. The caller appends the node's name.
pub(super) fn restart_command(system: &System, layout: &Layout, data_dir: &Path, cookie: &str) -> String {
    let program = std::env::args().next().unwrap_or_else(|| "netsplit".into());
    let mut args = vec![program, "serve".into(), system.name.into()];
    args.extend(["--nodes".into(), layout.node_names().len().to_string()]);
    args.extend(["--port".into(), layout.first_port().to_string()]);
    args.extend(["--data".into(), data_dir.display().to_string()]);
    if let Some(redis_addr) = layout.redis() {
        args.extend(["--redis".into(), format!("redis://{redis_addr}")]);
    }
    if cookie != super::DEFAULT_COOKIE {
        args.extend(["--cookie".into(), cookie.to_owned()]);
    }
    args.push("--node".into());
    shell_command(args)
}

/// Joins arguments into a shell command, quoting them as necessary.
pub(super) fn shell_command(args: impl IntoIterator<Item = String>) -> String {
    args.into_iter().map(|arg| shell_quote(&arg)).collect::<Vec<_>>().join(" ")
}
