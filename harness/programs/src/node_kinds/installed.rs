//! Lists the programs that the engine has to start for a run.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::time::Duration;

use netsplit_core::plan::RedisKind;
use netsplit_core::plan::case::Case;
use netsplit_runtime::node::clock::START_TIME;
use netsplit_runtime::node::{REDIS_HOST, REDIS_PORT};
use netsplit_runtime::redis::AppendFsync;
use netsplit_runtime::system::FsyncPolicy;

use super::maelstrom::MaelstromNodes;
use crate::config_types::{Mounts, NodeProgram, ProgramConfig, ProgramsNotAllowedError};
use crate::stdio_protocol::StdioProtocol;

/// The programs of a run, ready to start.
#[derive(Default)]
pub(crate) struct InstalledPrograms {
    /// The program of each host that runs a program, keyed by host name.
    pub(crate) node_programs: BTreeMap<String, NodeProgram>,
    /// The command line of each client program. This is empty if the run uses netsplit's built-in clients.
    pub(crate) client_commands: Vec<Vec<String>>,
    /// The port that clients connect to.
    pub(crate) port: u16,
    /// The ports on which the programs may connect to each other in real-time mode, or `None` in simulated time.
    pub(crate) real_time_ports: Option<BTreeSet<u16>>,
    /// The wall-clock time of the hosts at the start of the run, measured from the Unix epoch.
    pub(crate) initial_clock_time: Option<Duration>,
    /// The protocol that the programs use on standard input and output, if any.
    pub(crate) protocol: Option<Rc<dyn StdioProtocol>>,
    /// The host directories that are mounted specially for the programs.
    pub(crate) mounts: Mounts,
    /// The `PATH` of the commands that do not run on a node of the cluster, if the config can have such commands.
    pub(crate) command_search_path: Option<String>,
}

impl InstalledPrograms {
    /// Returns the programs of the hosts and of the clients, or `None` if `case` has no real programs.
    pub(crate) fn for_case(case: &Case) -> Result<Option<InstalledPrograms>, ProgramsNotAllowedError> {
        let Some(cluster) = case.program_config() else {
            let policy = case.system.redis.filter(|_| case.redis == RedisKind::Server);
            return Ok(policy.map(|policy| redis_server(case, policy)));
        };

        match &cluster.maelstrom {
            None => cluster.installed_programs(case).map(Some),
            Some(options) => MaelstromNodes { cluster, options }.programs(case).map(Some),
        }
    }
}

/// Returns the real Redis server behind Rust nodes.
fn redis_server(case: &Case, policy: FsyncPolicy) -> InstalledPrograms {
    let appendfsync = AppendFsync::of_host(policy, case.variant().parameters).as_str();
    let port = REDIS_PORT.to_string();
    let command = [
        &["redis-server", "--port", &port, "--protected-mode", "no", "--databases", "16", "--loglevel", "warning"][..],
        &["--save", "", "--appendonly", "yes", "--appendfsync", appendfsync, "--auto-aof-rewrite-percentage", "0"],
    ];
    let command = command.concat().into_iter().map(str::to_owned).collect();
    InstalledPrograms {
        node_programs: BTreeMap::from([(REDIS_HOST.to_owned(), NodeProgram { command, ..NodeProgram::default() })]),
        port: REDIS_PORT,
        // The nodes compute the deadlines of `EXPIREAT` from their own clocks.
        initial_clock_time: Some(START_TIME),
        ..InstalledPrograms::default()
    }
}
