//! What a run leaves behind, as plain data: simulations make it; verdicts, capsules and reports read it.

pub mod digest;
pub mod error_kinds;
pub mod log;
pub mod node_errors;
pub mod transcript;

use std::collections::BTreeMap;
use std::fmt;
use std::path::PathBuf;
use std::time::Duration;

use netsplit_checker::{Event, History};
use netsplit_nemesis::inject::FaultImpact;
use netsplit_nemesis::{Step, Target};
use netsplit_runtime::annotations::{ErrorDetails, Role};
use netsplit_runtime::net::contents::MessageContents;
use netsplit_runtime::net::message_log::MessageLog;
use netsplit_runtime::node::monitor::Violation;
use netsplit_runtime::node::monitor::states::NodeState;
use serde::{Deserialize, Serialize};

/// Seconds with milliseconds: a point in time, as people read it.
pub fn format_timestamp(time: Duration) -> String {
    format!("{}.{:03} s", time.as_secs(), time.subsec_millis())
}

/// A node that did not answer the final reads in time.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Stuck {
    /// The node.
    pub node: String,
    /// When it last answered anything, in milliseconds; `None` if it never did.
    pub last_answer_ms: Option<u64>,
    /// What it answered instead.
    pub reason: String,
}

/// As a sentence: who, since when, and why.
impl fmt::Display for Stuck {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} failed to recover: ", self.node)?;
        match self.last_answer_ms {
            Some(ms) => write!(f, "it last responded at {}.{:03} s", ms / 1000, ms % 1000)?,
            None => write!(f, "it never responded")?,
        }
        write!(f, ". The last request failed: {}", self.reason)
    }
}

/// What a run leaves behind.
#[derive(Clone, Debug, Default)]
pub struct Recording {
    /// What the clients saw, and what the nemesis did.
    pub history: History,
    /// What crossed the network.
    pub record: MessageLog,
    /// What those messages say.
    pub contents: MessageContents,
    /// What the nodes logged.
    pub log: String,
    /// The nodes that did not come back.
    pub stuck: Vec<Stuck>,
    /// What each step of the schedule hit, by its id, as far as the simulation itself can tell.
    pub impacts: BTreeMap<u32, FaultImpact>,
    /// The processes that ended by themselves.
    pub exits: Vec<Exit>,
    /// Where nodes contradict one another.
    pub contradictions: Vec<Violation>,
    /// What nodes said of themselves: their roles, and what they held.
    pub states: Vec<NodeState>,
    /// What nodes did wrong in the protocol that they speak.
    pub mistakes: Vec<Mistake>,
    /// The files of this machine that the nodes' programs have read.
    pub files_read: Vec<PathBuf>,
    /// When the program of each host ended by itself, and how: its status, or the negated signal.
    pub statuses: BTreeMap<String, Vec<(Duration, i32)>>,
    /// How often these programs have set a timer to each round time.
    pub timers: BTreeMap<Duration, u64>,
    /// What these programs answered when they were asked for numbers that never go down, in the order of time.
    pub readings: Vec<Reading>,
    /// The panic that ended the run, if one did.
    pub panicked: Option<Panicked>,
    /// Simulated time from start to end.
    pub simulated: Duration,
}

impl Recording {
    /// Returns the kind and the reason of the error in a history event, if the client classified the error.
    pub(crate) fn error_details(&self, event: &Event) -> Option<&ErrorDetails> {
        self.contents.annotations.errors.get(event.error.as_deref()?)
    }

    /// Returns the typed form of a role in [`Recording::states`]. Only built-in systems provide it.
    #[doc(hidden)]
    pub fn role(&self, text: &str) -> Option<&Role> {
        self.contents.annotations.roles.get(text)
    }

    /// A step of the plan, with the time at which it really began. Whoever sent a message then, or was to get it, has its name: without
    /// one of the other faults it might be another.
    #[doc(hidden)]
    pub fn resolve_step(&self, step: &Step) -> Step {
        let Some(impact) = self.impacts.get(&step.id) else { return step.clone() };
        let Some(at_ms) = impact.begun_ms else { return step.clone() };
        let started_step = step.started_at(at_ms);
        if !step.fault.targets().iter().any(Target::is_message_endpoint) {
            return started_step;
        }
        let hosts = impact.hosts.iter().cloned().map(Target::Host).collect();
        Step { fault: started_step.fault.with_targets(hosts), ..started_step }
    }
}

/// A process that ended by itself.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Exit {
    /// When, in milliseconds.
    pub at_ms: u64,
    /// Its host.
    pub host: String,
    /// What it ended with.
    pub reason: String,
}

/// What came of a request of `[monotonic]`. A node is asked for a number again only after that.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Reading {
    /// The name of the number.
    pub name: String,
    /// The node that was asked.
    pub node: String,
    /// Which of the node's processes that was, from 1 on.
    pub incarnation: u64,
    /// When the request ended.
    pub at: Duration,
    /// The number, or why there is none.
    pub answer: Result<i128, String>,
}

/// A panic inside a run, or something else that ended it early.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Panicked {
    /// What it said.
    pub message: String,
    /// Where.
    pub location: String,
    /// How it got there; for the log only, since it names addresses.
    pub backtrace: String,
    /// What it was.
    pub end: EarlyEnd,
}

/// What can end a run early.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum EarlyEnd {
    /// Code panicked.
    Panic,
    /// The simulation did not come to its end.
    CutOff,
    /// A program took more than it may, as this says.
    Excess(String),
}

impl fmt::Display for Panicked {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "panic: {}\nat {}\n{}", self.message, self.location, self.backtrace)
    }
}

/// Something that a node did wrong.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Mistake {
    /// When, in simulated time.
    pub at: Duration,
    /// The node.
    pub node: String,
    /// The name of such findings.
    pub kind: &'static str,
    /// What it did, as a sentence without its subject.
    pub text: String,
}
