//! A node's environment: the network, the disk, the clock and the random number generator.
//!
//! Each node of a system is an async function that takes a [`Node`](node::Node), so the same code runs in the simulation
//! and on real sockets. A [`System`](system::System) gives the function a name and states the system's guarantees.

pub use netsplit_runtime::{action, drop_in, hooks_of, rand, sometimes, test_cluster, threshold};

/// Connections, HTTP, RPC and messages between peers.
pub mod net {
    pub use netsplit_runtime::net::{
        AddressBook, Listener, Net, Stream, call, datagram, http, http_client, json, peers, rpc,
    };
}

/// A node's name, peers, disk, clock and random number generator.
pub mod node {
    pub use netsplit_runtime::node::lifecycle::{Lifecycle, Member, MemberList, StartReason};
    pub use netsplit_runtime::node::{
        HTTP_PORT, Node, NodeError, NodeFuture, PEER_PORT, REDIS_HOST, REDIS_PORT, clock, disk, journal, majority,
        monitor, rng, spawn,
    };
}

/// The description of a system: its operations, guarantees and known failure modes.
pub mod system {
    pub use netsplit_runtime::system::{
        BASELINE_FAULTS, Claim, FsyncPolicy, Level, LossReason, Offer, System, baseline_faults_with,
        baseline_faults_without, description,
    };
}
