//! The operator's side of a [`Lifecycle`]: its notices to a host, and its view of the host's process.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};

use super::{Lifecycle, Member, MemberList, Shared, StartReason};
use crate::net::rpc;
use crate::node::process::Process;
use crate::node::watched::WatchedValue;
use crate::node::{Node, NodeError};

/// The port on which a node receives member lists. The reply reports whether the node has applied the list.
pub const OPERATOR_PORT: u16 = 17_000;

/// The operator's notices to a host. They outlive the host's processes, like a config file.
#[derive(Debug)]
pub struct Host {
    /// The reason that the next process gets.
    pub start_reason: StartReason,
    /// The host's name and its current disk.
    pub member: Member,
    founders: Arc<MemberList>,
    members: WatchedValue<Arc<MemberList>>,
}

impl Host {
    /// Creates a host of a new cluster whose members are `founders`.
    pub fn new(name: &Arc<str>, founders: BTreeSet<Arc<str>>) -> Host {
        let founders = Arc::new(MemberList { number: 0, members: founders, previous: None });
        Host {
            start_reason: StartReason::Ordinary,
            member: Member { name: name.clone(), disk: 0 },
            members: WatchedValue::new(founders.clone()),
            founders,
        }
    }

    /// Returns the lifecycle for a new process on this host.
    pub fn start_process(&self) -> Lifecycle {
        Lifecycle(Arc::new(Shared {
            start_reason: self.start_reason,
            member: self.member.clone(),
            founders: self.founders.clone(),
            members: self.members.clone(),
            applied_list: AtomicU64::new(0),
            unfinished_start_work: AtomicUsize::new(0),
            stop_signal: WatchedValue::new(false),
            unfinished_stop_work: AtomicUsize::new(0),
        }))
    }
}

/// The running process of a Rust node.
pub struct RunningNode(Lifecycle);

impl RunningNode {
    /// Returns the node on `host`, unless it is down or is not Rust code.
    pub fn on_host(host: &str) -> Option<RunningNode> {
        Some(RunningNode(Process::on_host(host)?.node.as_ref()?.lifecycle.clone()))
    }

    /// Returns whether work from [`Lifecycle::ready_after`] is unfinished.
    pub fn is_catching_up(&self) -> bool {
        self.0.0.unfinished_start_work.load(Ordering::Relaxed) > 0
    }

    /// Sends the stop signal.
    pub fn signal_stop(&self) {
        self.0.0.stop_signal.set(true);
    }

    /// Returns whether the process has had the stop signal, and work from [`Lifecycle::before_stop`] is unfinished.
    pub fn is_draining(&self) -> bool {
        self.0.0.stop_signal.get() && self.0.0.unfinished_stop_work.load(Ordering::Relaxed) > 0
    }
}

/// Receives the operator's member lists for `node` until its process ends.
pub async fn receive_member_lists(node: Node) -> Result<(), NodeError> {
    let shared = node.lifecycle.0;
    let receive = move |list: MemberList| {
        let number = list.number;
        if number > shared.members.get().number {
            tracing::info!("receives member list {number}: {}", Vec::from_iter(list.members.clone()).join(", "));
            shared.members.set(Arc::new(list));
        }
        std::future::ready(shared.applied_list.load(Ordering::Relaxed) >= number)
    };
    rpc::serve(&node.net, OPERATOR_PORT, receive).await
}
