//! Describes a system as data: its name, supported operations, dependencies, guarantees and startup function. The
//! [`description`] module explains how a system fails.

pub mod description;
mod level;
mod loss;
pub mod parameters;

use crate::node::{Node, NodeFuture};
use crate::redis::aof::TornTransactionPolicy;
use crate::system::description::SystemDescription;
pub use level::Level;
pub use loss::LossReason;

/// The fault families that every system must tolerate unless its claims state otherwise. They cover all kinds of
/// partitions, slow links, faults that affect individual messages, pauses, crashes, power loss and clock skew.
pub const BASELINE_FAULTS: &[&str] = &[
    "none",
    "partition",
    "one-way",
    "flapping",
    "slow",
    "loss",
    "duplication",
    "reordering",
    "corruption",
    "pause",
    "skew",
    "crash",
    "power-loss",
];

/// Returns [`BASELINE_FAULTS`] followed by more fault families, as in `baseline_faults_with!("replace", "restore")`.
#[macro_export]
macro_rules! baseline_faults_with {
    ($($family:literal),+) => {
        &const {
            const MORE: &[&str] = &[$($family),+];
            let mut families = [""; $crate::system::BASELINE_FAULTS.len() + MORE.len()];
            let (baseline, more) = families.split_at_mut($crate::system::BASELINE_FAULTS.len());
            baseline.copy_from_slice($crate::system::BASELINE_FAULTS);
            more.copy_from_slice(MORE);
            families
        }
    };
}
pub use baseline_faults_with;

/// Returns [`BASELINE_FAULTS`] without one fault family. Panics if `family` is not in the list, which is a compile
/// error in a constant.
pub const fn baseline_faults_without(family: &str) -> [&'static str; BASELINE_FAULTS.len() - 1] {
    let mut remaining_families = ["none"; BASELINE_FAULTS.len() - 1];
    let (mut index, mut kept_count) = (0, 0);
    while index < BASELINE_FAULTS.len() {
        if !str_eq(BASELINE_FAULTS[index], family) {
            remaining_families[kept_count] = BASELINE_FAULTS[index];
            kept_count += 1;
        }
        index += 1;
    }
    assert!(kept_count == remaining_families.len(), "the fault family is not in `MINIMUM`");
    remaining_families
}

/// Compares two strings. `==` is not available in a `const fn`.
const fn str_eq(left: &str, right: &str) -> bool {
    let (left, right) = (left.as_bytes(), right.as_bytes());
    let mut index = 0;
    while index < left.len() && index < right.len() && left[index] == right[index] {
        index += 1;
    }
    index == left.len() && index == right.len()
}

/// A consistency guarantee and the faults under which it applies.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Claim {
    /// The consistency model that is guaranteed.
    pub level: Level,
    /// The fault families under which the guarantee applies.
    pub under: &'static [&'static str],
    /// Whether the system deliberately violates this claim, so that the checkers are expected to find a bug.
    pub weakened: bool,
}

impl Claim {
    /// Returns whether the guarantee applies under `family`.
    pub fn covers(&self, family: &str) -> bool {
        let broader_family = match family {
            // A partition that outlasts TCP's timeout ends connections.
            "connection" => "partition",
            // `slow` includes disks that are slow for a whole run.
            "slow-disk" => "slow",
            // A node that ignores the stop signal is killed.
            "stop" => "crash",
            // An action is part of the system's own code.
            "command" => "none",
            _ => family,
        };
        self.under.contains(&family) || self.under.contains(&broader_family)
    }
}

/// A feature that a system supports for its clients.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Offer {
    /// Creating a link whose code is derived from its URL, and following it.
    Links,
    /// Changing a link's target.
    Retarget,
    /// Claiming an alias that is not taken.
    Claim,
    /// Retaining the losing claims for an alias next to the winner, and returning them.
    Siblings,
    /// Changing a link's target only if it has an expected value.
    CompareAndSet,
    /// Deleting a link.
    Delete,
    /// Counting how often a link was followed.
    Count,
    /// Running several operations on links as one transaction.
    Transactions,
    /// Acquiring and releasing locks.
    Locks,
    /// Counting pings on each node, and reporting the counts of all nodes.
    Pings,
    /// A named custom feature that a user-defined system provides for a user-defined workload.
    Other(&'static str),
    /// Running a singleton job, which only one node at a time may perform.
    Job,
    /// Counting the words in texts.
    WordCounts,
    /// Registering processes under global names, and calling them.
    Names,
    /// Submitting jobs to named processes, regardless of which node runs them.
    Children,
    /// Joining and leaving process groups, and listing their members.
    Groups,
    /// Sending messages between nodes.
    Mail,
}

impl Offer {
    /// Returns the feature's name for use in a sentence, such as `compare-and-set`.
    pub fn description(self) -> &'static str {
        match self {
            Offer::Links => "links",
            Offer::Retarget => "re-targeting",
            Offer::Claim => "claims of an alias",
            Offer::Siblings => "siblings",
            Offer::CompareAndSet => "compare-and-set",
            Offer::Delete => "deletion",
            Offer::Count => "redirect counts",
            Offer::Transactions => "transactions",
            Offer::Locks => "locks",
            Offer::Pings => "pings",
            Offer::Other(name) => name,
            Offer::Job => "a singleton job",
            Offer::WordCounts => "word counts",
            Offer::Names => "global names",
            Offer::Children => "supervised children",
            Offer::Groups => "process groups",
            Offer::Mail => "mail",
        }
    }

    /// All features of the link shortener's HTTP API.
    pub const ALL_SHORTENER_FEATURES: &'static [Offer] = &[
        Offer::Links,
        Offer::Retarget,
        Offer::Claim,
        Offer::CompareAndSet,
        Offer::Delete,
        Offer::Count,
        Offer::Transactions,
        Offer::Locks,
    ];
}

/// When Redis syncs its append-only file to disk. This corresponds to the `appendfsync` setting.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FsyncPolicy {
    /// Redis syncs before every reply.
    Always,
    /// Redis syncs before every reply, but recovery from a power loss leaves a torn transaction open in the file. All
    /// versions before valkey-io/valkey#4342 behave this way.
    AlwaysLeavingOpen,
    /// Redis syncs once per second.
    EverySecond,
}

impl FsyncPolicy {
    /// Returns how recovery handles a transaction that was torn by a power loss.
    pub fn torn_transaction_policy(self) -> TornTransactionPolicy {
        if self == FsyncPolicy::AlwaysLeavingOpen {
            TornTransactionPolicy::LeftOpen
        } else {
            TornTransactionPolicy::CutOff
        }
    }
}

/// A system under test.
///
/// # Examples
///
/// ```
/// use netsplit_runtime::net::rpc;
/// use netsplit_runtime::node::{Node, NodeFuture};
/// use netsplit_runtime::system::{Claim, Level, Offer, System};
///
/// fn start(node: Node) -> NodeFuture {
///     Box::pin(async move { rpc::serve(&node.net, 9000, |text: String| async move { text }).await })
/// }
///
/// const ECHO: System = System {
///     offers: &[Offer::Other("echo")],
///     claims: &[Claim { level: Level::Linearizable, under: &["none", "partition"], weakened: false }],
///     ..System::new("echo", start)
/// };
///
/// assert!(ECHO.claim_under(&["partition"]).is_some());
/// assert!(ECHO.claim_under(&["partition", "crash"]).is_none());
/// ```
#[derive(Clone, Copy)]
pub struct System {
    /// The system's name on the command line.
    pub name: &'static str,
    /// A one-line description of the system.
    pub about: &'static str,
    /// A one-line description of the trade-off that the system makes for its guarantees.
    pub gives_up: &'static str,
    /// The paper or documentation that describes the system's algorithm.
    pub source: &'static str,
    /// The features that the system supports.
    pub offers: &'static [Offer],
    /// The sync policy of the Redis host that the system uses, or `None` if it needs no Redis host.
    pub redis: Option<FsyncPolicy>,
    /// Whether the system has a leader that reports each of its terms to the
    /// [`crate::node::monitor::InvariantMonitor`]. If this is `false`, faults that target the leader hit an arbitrary
    /// node.
    pub leads: bool,
    /// The system's guarantees, with the strongest first.
    pub claims: &'static [Claim],
    /// An explanation of how the system works and how it fails, for use in reports.
    pub story: SystemDescription,
    /// Starts a node. This function is called again after every crash.
    pub start: fn(Node) -> NodeFuture,
}

impl System {
    /// Creates a system with no features and only a minimal claim. Use it as a base, as in `System { name, offers,
    /// claims, ..System::new(name, start) }`.
    pub const fn new(name: &'static str, start: fn(Node) -> NodeFuture) -> System {
        System {
            name,
            about: "",
            gives_up: "",
            source: "",
            offers: &[],
            redis: None,
            leads: false,
            claims: &[Claim { level: Level::Eventual, under: &["none"], weakened: false }],
            story: SystemDescription::NONE,
            start,
        }
    }

    /// Returns the name without parameters, which is `quorum` for `quorum:r=1`.
    pub fn base_name(&self) -> &'static str {
        self.name.split_once(':').map_or(self.name, |(base, _)| base)
    }

    /// Returns the strongest claim that applies under all of these fault families, or `None` if no claim covers them
    /// all.
    pub fn claim_under(&self, families: &[&str]) -> Option<&'static Claim> {
        self.claims.iter().find(|claim| families.iter().all(|family| claim.covers(family)))
    }
}

#[cfg(test)]
mod tests {
    use super::{BASELINE_FAULTS, baseline_faults_without};

    #[test]
    fn baseline_faults_without_removes_one_family_and_keeps_the_order() {
        for family in BASELINE_FAULTS {
            let expected: Vec<&str> = BASELINE_FAULTS.iter().copied().filter(|other| other != family).collect();
            assert_eq!(baseline_faults_without(family).to_vec(), expected);
        }
    }
}
