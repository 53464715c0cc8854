//! Replicated registers on openraft, with its default tokio runtime.

mod client;
mod log;
mod network;
mod registers;

use std::collections::BTreeSet;
use std::sync::Arc;

use netsplit_testing::prelude::*;
use openraft::async_runtime::WatchReceiver;
use openraft::impls::leader_id_std::LeaderId;
use openraft::{Config, EmptyNode, ReadPolicy, SnapshotPolicy};

pub use client::{Command, PORT, Reply, WORKLOAD};
use log::Log;
use network::Network;
use registers::Registers;

openraft::declare_raft_types!(pub Types: D = Command, R = (), Node = EmptyNode, LeaderId = LeaderId<u64, u64>);

type Raft = openraft::Raft<Types, Registers>;

pub const STORE: System = System {
    offers: &[REGISTERS],
    leads: true,
    claims: &[Claim { level: Level::Linearizable, under: &["none", "partition", "crash", "pause"], weakened: false }],
    ..System::new("openraft", |node| Box::pin(serve(node, Reads::Confirmed)))
};

/// A store with a deliberate bug: a leader serves reads without confirming that it still leads.
pub const STALE_STORE: System =
    System { name: "openraft-stale", start: |node| Box::pin(serve(node, Reads::Unconfirmed)), ..STORE };

#[derive(Clone, Copy, PartialEq)]
enum Reads {
    Confirmed,
    Unconfirmed,
}

fn raft_id(host: &str) -> u64 {
    host[1..].parse().expect("nodes are named n1, n2 and so on")
}

fn host_name(raft_id: u64) -> Arc<str> {
    format!("n{raft_id}").into()
}

async fn serve(node: Node, reads: Reads) -> Result<(), NodeError> {
    let config = Config {
        heartbeat_interval: 100,
        election_timeout_min: 300,
        election_timeout_max: 600,
        snapshot_policy: SnapshotPolicy::Never,
        ..Config::default()
    };
    let config = Arc::new(config.validate()?);
    let registers = Registers::new(&node);
    let raft = Raft::new(raft_id(&node.id), config, Network::new(&node), Log::open(&node)?, registers.clone()).await?;

    if !raft.is_initialized().await? {
        let members: BTreeSet<u64> = node.all_nodes().iter().map(|host| raft_id(host)).collect();
        raft.initialize(members).await?;
    }
    tokio::spawn(report_leadership(node.clone(), raft.clone()));

    let serve_peers = network::serve(&node, raft.clone());
    let serve_clients =
        rpc::serve(&node.net, PORT, move |command| execute(command, raft.clone(), registers.clone(), reads));
    tokio::try_join!(serve_peers, serve_clients)?;
    Ok(())
}

async fn execute(command: Command, raft: Raft, registers: Registers, reads: Reads) -> Reply {
    let metrics = raft.server_metrics().borrow_watched().clone();
    if !metrics.state.is_leader() {
        return Reply::NotLeader(metrics.current_leader.map(host_name));
    }

    if let Some(number) = command.number {
        return match raft.client_write(command).await {
            Ok(_) => Reply::Value(Some(number)),
            Err(error) => Reply::Unknown(error.to_string()),
        };
    }

    if reads == Reads::Confirmed && raft.ensure_linearizable(ReadPolicy::ReadIndex).await.is_err() {
        return Reply::NotLeader(None);
    }
    Reply::Value(registers.get(&command.key))
}

/// Lets faults target the leader.
async fn report_leadership(node: Node, raft: Raft) {
    let mut changes = raft.server_metrics();
    while changes.changed().await.is_ok() {
        let metrics = changes.borrow_watched();
        if metrics.state.is_leader() {
            node.board.record_leader(&node.id, metrics.vote.leader_id.term);
        } else {
            node.board.record_follower(&node.id);
        }
    }
}
