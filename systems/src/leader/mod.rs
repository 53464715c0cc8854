//! `leader`: one node leads, by a lease, and does a job that only one may do; whoever is asked takes the request to it.
//!
//! The job numbers what it is asked for: each act loads the last number from its storage, adds to it, and stores that, as
//! Kleppmann's client reads a file, changes it and writes it back. The storage is every node's disk; a majority decides.
//!
//! A lease keeps two leaders apart only while nobody stands still and all clocks go at one speed. So a lease has a
//! *fencing token*, and the storage refuses a token that is older than one that it has seen: a leader that does not know
//! that it was deposed can't act. Sources: Gray and Cheriton, "Leases", SOSP 1989; Burrows, "The Chubby lock service",
//! OSDI 2006, section 2.4 (sequencers); Kleppmann, "How to do distributed locking", 2016. Token, promise and majority are
//! the ballot, the first phase and the quorum of Lamport's "Paxos made simple", 2001.
//!
//! | part | what it is |
//! |---|---|
//! | `voter` | what one node promised, and its copy of the job's state, durably |
//! | `quorum` | asks all voters and awaits a majority |
//! | `supervisor` | stands for the lease, renews it, has the job done while it lasts |
//! | `job` | an act of the job |
//! | [`api`], [`client`] | the HTTP interface, and the client for it |
//! | [`weakened`] | variants that leave a rule out |

#[doc(hidden)]
pub mod api;
mod job;
mod quorum;
mod supervisor;
mod voter;
pub mod weakened;

#[doc(hidden)]
pub use netsplit_runtime::clients::leader as client;
pub use netsplit_runtime::clients::leader::Act;

use std::sync::Arc;
use std::time::Duration;

use futures::future::try_join;
use serde::{Deserialize, Serialize};
use tokio::time::Instant;

use crate::net::http;
use crate::net::peers::{self, Peers};
use crate::node::clock::Clock;
use crate::node::{Node, NodeFuture, spawn};
use crate::system::description::SystemDescription;
use crate::system::{Claim, Level, MINIMUM, Offer, System};
use job::JobDispatcher;
use quorum::Quorum;
use supervisor::Supervisor;
use voter::{Checkpoint, Voter};

/// The system: never two leaders that both act.
pub const LEADER: System = System {
    name: "leader",
    about: "leader election with leases for a singleton job; fencing tokens reject deposed leaders",
    gives_up: "availability: the job stops without a majority, and for one lease period after the leader fails",
    source: "Gray & Cheriton 1989, leases; Burrows 2006, sequencers; Kleppmann 2016, fencing tokens",
    offers: &[Offer::Job],
    redis: None,
    leads: true,
    claims: &[Claim { level: Level::Linearizable, under: MINIMUM, weakened: false }],
    story: SystemDescription {
        mechanism: "A node becomes leader when a majority grants it a lease. Each lease has a fencing token that is \
                    higher than all earlier tokens. The leader reads the job's last number from a majority and writes \
                    the next number to a majority. A node that has seen a higher token rejects both requests.",
        failures: &[],
    },
    start: |node| start(node, CORRECT_RULES),
};

/// How long a lease lasts.
const LEASE_DURATION: Duration = Duration::from_millis(800);

/// The rules that a node keeps to.
#[derive(Clone, Copy, Debug)]
struct SafetyRules {
    /// Whether the storage refuses a token that is older than one that it has seen.
    enforces_fencing: bool,
    /// What measures a lease.
    clock_kind: ClockKind,
    /// Whether a voter that is started again knows which tokens it has promised.
    persists_promises: bool,
}

/// All of them.
const CORRECT_RULES: SafetyRules =
    SafetyRules { enforces_fencing: true, clock_kind: ClockKind::Monotonic, persists_promises: true };

/// What measures a lease.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ClockKind {
    /// A clock that nobody sets.
    Monotonic,
    /// A clock that can be set.
    WallClock,
}

/// The time by which a node measures leases; clones are the same.
#[derive(Clone, Debug)]
enum LeaseClock {
    Monotonic(Instant),
    WallClock(Clock),
}

impl LeaseClock {
    fn now(&self) -> Duration {
        match self {
            LeaseClock::Monotonic(started) => started.elapsed(),
            LeaseClock::WallClock(clock) => clock.now(),
        }
    }
}

/// What nodes ask one another.
#[derive(Clone, Debug, Serialize, Deserialize)]
enum Request {
    /// May I lead with this token?
    Lease { token: u64 },
    /// May I go on leading?
    Renew { token: u64 },
    /// I did not get a majority: your vote is another's to have.
    Release { token: u64 },
    /// What does the storage hold?
    Load { token: u64 },
    /// Let the storage hold this.
    Store(Checkpoint),
    /// You lead, they say: act for a client of mine.
    Act,
}

/// What they answer.
#[derive(Clone, Debug, Serialize, Deserialize)]
enum Reply {
    Granted,
    Loaded(Checkpoint),
    Stored,
    /// No: the lease is another's, or the token is older than this one.
    Refused {
        promised: u64,
    },
    /// The disk failed.
    Failed,
    Acted(Act),
    /// Nothing was done, for this reason.
    NotActed(String),
}

fn start(node: Node, rules: SafetyRules) -> NodeFuture {
    Box::pin(async move {
        let lease_clock = match rules.clock_kind {
            ClockKind::Monotonic => LeaseClock::Monotonic(Instant::now()),
            // Deliberate bug in `leader-wall-clock`.
            ClockKind::WallClock => LeaseClock::WallClock(node.clock.clone()),
        };
        let voter = Voter::open(&node.disk, lease_clock.clone(), rules)?;
        node.board.check_recovered(&node.id, quorum::PROMISED_TOKEN_LABEL, |_| Some((voter.promised_token(), 0)));
        node.board.check_recovered(&node.id, quorum::CHECKPOINT_LABEL, |_| Some(voter.stored_checkpoint()));
        let quorum = Quorum::new(&node, Peers::new(&node), voter.clone());
        let (dispatcher, job_channels) = JobDispatcher::new(quorum.clone());
        spawn(Supervisor::new(&node, quorum, lease_clock).supervise(job_channels));
        let handler_dispatcher = dispatcher.clone();
        let handler = move |from: Arc<str>, request: Request| {
            let (voter, dispatcher) = (voter.clone(), handler_dispatcher.clone());
            async move {
                match request {
                    Request::Act => dispatcher.run_locally().await.map_or_else(Reply::NotActed, Reply::Acted),
                    request => voter.handle_request(&from, &request).await,
                }
            }
        };
        try_join(peers::serve(&node, handler), http::serve(&node.net, api::router(dispatcher))).await.map(|_| ())
    })
}
