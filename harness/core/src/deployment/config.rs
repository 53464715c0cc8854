//! Reads the config of a run for the other modules. Each method also has an answer for Rust nodes.

use std::path::Path;
use std::sync::LazyLock;

use netsplit_nemesis::Step;

use super::{NODE_KINDS, NodeKind, RustNodes};
use crate::config::application::Application;
use crate::config::application::actions::ACTIONS_WORKLOAD;
use crate::config::application::faults::find_undefined_name;
use crate::config::application::service::Service;
use crate::config::nodes::CLIENT_FACING_PREFIX;
use crate::config::plugin::{program_support, require_plugin};
use crate::config::{ProgramCluster, ProgramDigests};
use crate::model::Model;
use crate::untrusted::shell_quote;

/// The config of real programs, or `None` for Rust nodes.
#[derive(Clone, Copy)]
pub struct Deployment<'c>(pub Option<&'c ProgramCluster>);

impl<'c> Deployment<'c> {
    /// Returns whether the nodes are real programs.
    pub fn has_programs(self) -> bool {
        self.0.is_some()
    }

    /// Returns whether there is a config, and it satisfies `condition`.
    pub fn has(self, condition: impl FnOnce(&ProgramCluster) -> bool) -> bool {
        self.0.is_some_and(condition)
    }

    /// Returns a value of the config, or else the default of its type.
    pub fn get<T: Default>(self, value: impl FnOnce(&'c ProgramCluster) -> T) -> T {
        self.0.map_or_default(value)
    }

    /// Returns the kind of the nodes.
    pub fn node_kind(self) -> Box<dyn NodeKind + 'c> {
        match self.0 {
            None => Box::new(RustNodes),
            Some(cluster) => NODE_KINDS.get()(cluster),
        }
    }

    /// Fails if this build cannot run the real programs of a plan, or if their config is invalid.
    pub(crate) fn validate(self, has_real_redis: bool) -> Result<(), String> {
        if self.has_programs() || has_real_redis {
            require_plugin()?;
        }
        self.node_kind().validation_error().map_or(Ok(()), Err)
    }

    /// Returns an error message if a fault names something that the config does not define.
    pub(crate) fn find_undefined_name(self, schedule: &[Step], nodes: &[String]) -> Option<String> {
        find_undefined_name(self.0?, schedule, nodes)
    }

    /// Returns the config of `name`, if it is a variant of the same built-in server.
    pub(crate) fn variant(self, name: &str) -> Option<ProgramCluster> {
        self.0?.variant(name)
    }

    /// Returns whether the clients of `workload` perform the actions of a config.
    pub(crate) fn runs_actions(self, workload: &str) -> bool {
        self.has_programs() && workload == ACTIONS_WORKLOAD
    }

    /// Returns the services, actions and checks. Rust nodes have none.
    pub fn application(self) -> &'c Application {
        static EMPTY: LazyLock<Application> = LazyLock::new(Application::default);
        self.0.map_or(&EMPTY, |cluster| &cluster.application)
    }

    /// Returns the service that runs on `node`.
    pub fn service(self, node: &str) -> Option<&'c Service> {
        self.0?.service_definition(node)
    }

    /// Returns whether `node` runs a job instead of a server.
    pub(crate) fn is_job(self, node: &str) -> bool {
        self.has(|cluster| cluster.is_job_node(node))
    }

    /// Returns the names of all nodes. The first `client_facing_count` nodes receive client requests.
    pub(crate) fn node_names(self, client_facing_count: usize) -> Vec<String> {
        self.0.map_or_else(
            || (1..=client_facing_count).map(|n| format!("n{n}")).collect(),
            |cluster| cluster.node_names(client_facing_count),
        )
    }

    /// Returns the value of `--nodes` that generates `nodes`.
    pub fn count_scalable_nodes(self, nodes: &[String]) -> usize {
        let Some(cluster) = self.0 else { return nodes.len() };
        if cluster.has_command_nodes() { cluster.service_nodes(CLIENT_FACING_PREFIX, nodes).len() } else { 1 }
    }

    /// Returns the nodes among `nodes` that receive client requests.
    pub(crate) fn client_facing_nodes(self, nodes: &[String]) -> Vec<String> {
        self.0.map_or_else(|| nodes.to_vec(), |cluster| cluster.client_facing_nodes(nodes))
    }

    /// Returns the command-line arguments that select a system and a model.
    pub fn system_flags(self, system: &str, model: Option<Model>) -> String {
        let model_flag = model.map_or_default(|model| format!(" --model {}", model.word()));
        let Some(ProgramCluster { file, date, real_time, .. }) = self.0 else { return format!("{system}{model_flag}") };

        let system = file.as_deref().map_or(system.to_owned(), config_argument);
        let date_flag = date.as_ref().map_or_default(|date| format!(" --date {date}"));
        let real_time_flag = if *real_time { " --real-time" } else { "" };
        format!("{system}{model_flag}{date_flag}{real_time_flag}")
    }

    /// Explains why two runs with one seed may differ on this machine. Returns `None` if they must not.
    pub fn random_address_warning(self) -> Option<&'static str> {
        (self.has_programs() && !program_support().has_fixed_addresses()).then_some(
            "a repeated run differed and does not count, probably because memory addresses stay random here, as under a \
             container's default seccomp profile; verdicts are unaffected, but a failure may not replay",
        )
    }

    /// Removes the digests of `.env`, of files such as `.env.local` and `web.env`, and of the files from which the
    /// project reads its settings and secrets. Such a digest would confirm a guessed password, and would make a new
    /// password look like other code.
    pub fn without_secret_files(self, mut digests: ProgramDigests) -> ProgramDigests {
        let Some(cluster) = self.0 else { return digests };
        let input_files = program_support().settings_files(cluster);
        let input_files: Vec<_> = input_files.iter().filter_map(|file| file.canonicalize().ok()).collect();

        let dir = cluster.config_dir();
        let is_input = |name: &str| dir.join(name).canonicalize().is_ok_and(|path| input_files.contains(&path));
        digests.retain(|name, _| !is_env_file(Path::new(name)) && !is_input(name));
        digests
    }
}

/// Formats the path of a config file so that no command mistakes it for a system or a flag.
fn config_argument(file: &str) -> String {
    let is_clear = file.contains(std::path::is_separator) && !file.starts_with('-');
    if is_clear { shell_quote(file) } else { shell_quote(&format!("./{file}")) }
}

fn is_env_file(path: &Path) -> bool {
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    name == ".env" || name.starts_with(".env.") || path.extension().is_some_and(|extension| extension == "env")
}
