//! Nodes that are futures in Rust: systems of netsplit's own, and those of its users.

use std::collections::BTreeMap;
use std::time::Duration;

use netsplit_nemesis::interleave::INTERLEAVE;
use netsplit_runtime::net::Net;
use netsplit_runtime::node::{REDIS, REDIS_PORT};
use netsplit_runtime::system::Fsync;
use netsplit_workloads::{Client, Workload};

use super::{Deployment, Installed, Settings, Size, TICK_MS, Timing};
use crate::cluster::node_program::NodeProgram;
use crate::cluster::{Mounts, NotAllowed};

/// How long the set-up may take, if there is one.
const SETUP: Duration = Duration::from_secs(3);

/// Their system says how a node starts, and the workload how clients ask it.
pub(super) struct RustNodes;

impl Deployment for RustNodes {
    fn settings(&self) -> Settings {
        Settings::RUST_NODES
    }

    fn spared(&self, family: &str) -> Option<String> {
        let is_order = INTERLEAVE.families.contains(&family);
        is_order.then(|| {
            "`interleave` only applies to real programs, because a simulated node has a single thread".to_owned()
        })
    }

    fn timing(&self, _rate: u32, _clients: usize, has_setup: bool) -> Timing {
        Timing {
            start: if has_setup { SETUP } else { Duration::ZERO },
            quiet: Duration::from_secs(1),
            recovery: super::RECOVERY,
            deadline: Duration::from_secs(1),
            tick_ms: TICK_MS,
            client_link_ms: None,
            node_link_ms: None,
        }
    }

    /// Their Redis may be a real one.
    fn programs(&self, run: &Size<'_>) -> Result<Option<Installed>, NotAllowed> {
        let Some(fsync) = run.redis else { return Ok(None) };
        let syncs = if fsync == Fsync::EverySecond { "everysec" } else { "always" };
        let port = REDIS_PORT.to_string();
        let command = [
            &["redis-server", "--port", &port, "--protected-mode", "no", "--databases", "1", "--loglevel", "warning"][..],
            &["--save", "", "--appendonly", "yes", "--appendfsync", syncs, "--auto-aof-rewrite-percentage", "0"],
        ];
        let command = command.concat().into_iter().map(str::to_owned).collect();
        Ok(Some(Installed {
            nodes: BTreeMap::from([(REDIS.to_owned(), NodeProgram { command, ..NodeProgram::default() })]),
            clients: Vec::new(),
            port: REDIS_PORT,
            in_real_time: None,
            clocks_begin: None,
            protocol: None,
            mounts: Mounts::default(),
        }))
    }

    fn client(
        &self,
        workload: &Workload,
        _nodes: &[String],
        _plan_format: u32,
        net: Net,
        deadline: Duration,
    ) -> Box<dyn Client> {
        (workload.client)(net, deadline)
    }
}
