//! `leader`: lease-based leader election for a job that only one node may run at a time. Every node forwards job
//! requests to the leader.
//!
//! The job assigns a number to each request. It loads the last number from storage, increments it, and stores the
//! result, like the read-modify-write client in Kleppmann's example. The storage is replicated on every node's disk and
//! uses majority quorums.
//!
//! A lease prevents two concurrent leaders only if no process pauses and all clocks run at the same rate. Each lease
//! therefore has a *fencing token*, and the storage rejects any token older than the newest token it has seen. A
//! deposed leader cannot act, even if it still believes that it leads.
//!
//! Sources: Gray and Cheriton, "Leases", SOSP 1989; Burrows, "The Chubby lock service", OSDI 2006, section 2.4
//! (sequencers); Kleppmann, "How to do distributed locking", 2016. The token, promise and majority correspond to the
//! ballot, first phase and quorum in Lamport's "Paxos made simple", 2001.
//!
//! | Module | Purpose |
//! |---|---|
//! | `voter` | Persists one node's promised token and its copy of the job's state |
//! | `quorum` | Sends a request to all voters and waits for a majority |
//! | `supervisor` | Acquires and renews the lease, and runs the job while the lease is valid |
//! | `job` | Allocates numbers |
//! | [`api`], [`client`](netsplit_runtime::clients::leader) | The HTTP API and its client |
//! | [`buggy`] | Buggy variants |

pub mod api;
pub mod buggy;
mod job;
mod quorum;
mod supervisor;
mod voter;

pub use netsplit_runtime::clients::leader::JobRun;

use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::time::Instant;

use crate::net::peers::Peers;
use crate::node::clock::Clock;
use crate::node::{Node, NodeFuture, spawn};
use crate::servers::serve;
use crate::system::description::SystemDescription;
use crate::system::{Offer, System, claims};
use job::JobDispatcher;
use quorum::QuorumClient;
use supervisor::Supervisor;
use voter::{Checkpoint, Voter};

/// The correct implementation, in which two leaders can never both act.
pub const LEADER: System = System {
    name: "leader",
    about: "leader election with leases for a singleton job; fencing tokens reject deposed leaders",
    gives_up: "availability: the job stops without a majority, and for one lease period after the leader fails",
    source: "Gray & Cheriton 1989, leases; Burrows 2006, sequencers; Kleppmann 2016, fencing tokens",
    offers: &[Offer::Job],
    redis: None,
    leads: true,
    claims: claims::LINEARIZABLE,
    story: SystemDescription {
        mechanism: "A node becomes leader when a majority grants it a lease. Each lease has a fencing token that is \
                    higher than all earlier tokens. The leader reads the job's last number from a majority and writes \
                    the next number to a majority. A node that has seen a higher token rejects both requests.",
        failures: &[],
    },
    start: |node| start(node, CORRECT_RULES),
};

/// The duration of a lease.
const LEASE_DURATION: Duration = Duration::from_millis(800);

/// The safety mechanisms that a node uses. Buggy variants disable some of them.
#[derive(Clone, Copy, Debug)]
struct SafetyRules {
    /// Whether the storage rejects a token that is older than the newest token it has seen.
    enforces_fencing: bool,
    /// The kind of clock that measures leases.
    clock_kind: ClockKind,
    /// Whether a voter remembers its promised token after a restart.
    persists_promised_token: bool,
}

/// The rules of the correct implementation, with every safety mechanism enabled.
const CORRECT_RULES: SafetyRules =
    SafetyRules { enforces_fencing: true, clock_kind: ClockKind::Monotonic, persists_promised_token: true };

/// The kind of clock that measures leases.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ClockKind {
    /// A monotonic clock, which never jumps.
    Monotonic,
    /// The wall clock, which can jump.
    WallClock,
}

/// The clock that a node uses to measure leases. Clones report the same time.
#[derive(Clone, Debug)]
enum LeaseClock {
    Monotonic(Instant),
    WallClock(Clock),
}

impl LeaseClock {
    fn now(&self) -> Duration {
        match self {
            LeaseClock::Monotonic(start_time) => start_time.elapsed(),
            LeaseClock::WallClock(clock) => clock.now(),
        }
    }
}

/// A request from one node to another.
#[derive(Clone, Debug, Serialize, Deserialize)]
enum Request {
    /// Requests the lease with this fencing token.
    Lease { token: u64 },
    /// Requests an extension of the lease.
    Renew { token: u64 },
    /// Releases the receiver's vote, because the sender did not win a majority.
    Release { token: u64 },
    /// Reads the stored checkpoint.
    Load { token: u64 },
    /// Writes a checkpoint.
    Store(Checkpoint),
    /// Forwards a client's job request to the presumed leader.
    Act,
}

/// The response to a [`Request`].
#[derive(Clone, Debug, Serialize, Deserialize)]
enum Reply {
    /// The voter granted, renewed or released the lease.
    Granted,
    /// The checkpoint that the voter has stored.
    Loaded(Checkpoint),
    /// The voter stored the checkpoint.
    Stored,
    /// The request was rejected, because another node holds the lease or the request's token is older than `promised`.
    Refused {
        /// The highest token that the voter has promised.
        promised: u64,
    },
    /// The voter's disk failed.
    Failed,
    /// The leader ran the job, with this result.
    Acted(JobRun),
    /// The job returned no number, for the given reason.
    NotActed(String),
}

fn start(node: Node, rules: SafetyRules) -> NodeFuture {
    Box::pin(async move {
        let lease_clock = match rules.clock_kind {
            ClockKind::Monotonic => LeaseClock::Monotonic(Instant::now()),
            // Deliberate bug in `leader-wall-clock`.
            ClockKind::WallClock => LeaseClock::WallClock(node.clock.clone()),
        };
        let voter = Voter::open(&node.disk, lease_clock.clone(), LEASE_DURATION * node.net.timeout_scale(), rules)?
            .reporting_to(node.state_log());
        node.board.check_recovered(&node.id, quorum::PROMISED_TOKEN_LABEL, |_| Some((voter.promised_token(), 0)));
        node.board.check_recovered(&node.id, quorum::CHECKPOINT_LABEL, |_| Some(voter.stored_checkpoint()));
        let quorum = QuorumClient::new(&node, Peers::new(&node), voter.clone());
        let (dispatcher, job_channels) = JobDispatcher::new(quorum.clone());
        let supervisor = Supervisor { quorum, lease_clock, monitor: node.board.clone(), rng: node.rng.clone() };
        spawn(supervisor.supervise(job_channels));
        let router = api::router(dispatcher.clone());
        let handler = async move |from, request| match request {
            Request::Act => dispatcher.run_locally().await.map_or_else(Reply::NotActed, Reply::Acted),
            request => voter.handle_request(&from, &request).await,
        };
        serve(&node, router, handler).await
    })
}
