//! Hides the details of the host from the programs, so that capsules replay on other machines.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Once;
use std::time::Duration;

use netsplit_core::notice;
use netsplit_core::plan::Plan;
use netsplit_processes::{Bounds, Engine, Error, PROJECT_DIRECTORY};

use crate::config_types::ProgramConfig;
use crate::config_types::node_program::NodeProgram;

/// Creates an engine, with its clocks at `date` if that is given. Warns once if the
/// host cannot provide the resource limits that the programs see.
pub(super) fn new_engine(seed: u64, dir: &Path, date: Option<Duration>) -> Result<Engine, Error> {
    static WARNING: Once = Once::new();
    let mut engine = Engine::new(seed, dir, Bounds::default())?;
    if let Some(since_epoch) = date {
        engine.set_date(since_epoch);
    }
    let low_limits = engine.check_host_limits()?;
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

/// Replaces the `PATH` of the services and of the commands with the recorded values where that is safe. Returns the
/// values in use, keyed by node. The empty name denotes the commands.
///
/// A `PATH` names the directories of the interpreters on this machine, whether or not the run uses them. Another user
/// has other directories, and searching those takes another number of system calls.
pub(super) fn choose_search_paths(
    plan: &Plan,
    programs: &mut BTreeMap<String, NodeProgram>,
    command_search_path: &mut Option<String>,
) -> BTreeMap<String, String> {
    let Some(cluster) = plan.program_config() else { return BTreeMap::new() };
    let service_paths = programs.iter_mut().filter_map(|(node, program)| {
        let own_path = cluster.service_definition(node)?.environment.get("PATH").map_or("", String::as_str);
        Some((node.as_str(), own_path, program.environment.get_mut("PATH")?))
    });
    let mut search_paths = BTreeMap::new();
    for (node, own_path, path) in service_paths.chain(command_search_path.iter_mut().map(|path| ("", "", path))) {
        let recorded_path = cluster.application.recorded_search_paths.get(node);
        if let Some(recorded_path) = recorded_path.filter(|recorded_path| can_replace(path, recorded_path, own_path)) {
            path.clone_from(recorded_path);
        }
        search_paths.insert(node.to_owned(), path.clone());
    }
    search_paths
}

/// Returns whether a run can use `recorded_path` instead of `local_path`. `own_path` is the service's own setting.
///
/// The recorded value is not covered by the approval of a capsule, so every directory that it adds must be absent from
/// this machine. The directories of the project and of the service's own setting must be kept.
fn can_replace(local_path: &str, recorded_path: &str, own_path: &str) -> bool {
    let contains = |path: &str, dir: &str| path.split(':').any(|other| other == dir);
    let is_absent = |dir: &str| {
        // These paths mean something else on a node than on the host.
        let is_virtual =
            ["/netsplit-mount", "/proc", "/dev", "/node"].iter().any(|root| Path::new(dir).starts_with(root));
        dir.starts_with('/') && !dir.contains("..") && !is_virtual && !Path::new(dir).exists()
    };
    let is_required = |dir: &&str| dir.starts_with(PROJECT_DIRECTORY) || contains(own_path, dir);
    recorded_path.split(':').all(|dir| contains(local_path, dir) || is_absent(dir))
        && local_path.split(':').filter(is_required).all(|dir| contains(recorded_path, dir))
}

#[cfg(all(test, unix))]
mod tests {
    use super::*;

    #[test]
    fn a_recorded_path_cannot_select_other_programs() {
        assert!(can_replace("/home/b/.bun/bin:/bin", "/no/such/home/.pyenv/bin:/bin", ""));
        for added_dir in ["/tmp", ".", "", "/netsplit-mount/host/src/project/bin", "/no/such/../../tmp"] {
            assert!(!can_replace("/bin", &format!("{added_dir}:/bin"), ""), "{added_dir}");
        }
        assert!(!can_replace("/own:/bin", "/bin", "/own"));
        assert!(!can_replace(&format!("{PROJECT_DIRECTORY}/.venv/bin:/bin"), "/bin", ""));
    }
}
