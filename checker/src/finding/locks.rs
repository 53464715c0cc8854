//! Anomalies of locks, fencing tokens and leader election.

use super::context::format_node;
use super::order::counterexample_ops;
use super::{Anomaly, Context, Evidence, Title};
use crate::{Operation, Value};

/// The index of an operation and the fencing token that the operation carried or received.
pub(crate) type IndexedToken = (u64, i64);

/// A violation of the guarantees of a lock or its fencing tokens.
#[derive(Debug)]
pub(crate) enum LockAnomaly {
    /// Two acquires succeeded, and neither client started a release before both had completed.
    TwoHolders([u64; 2]),
    /// The lock holder's `release` was rejected as if the client did not hold the lock.
    HolderForgotten { acquire: u64, release: u64 },
    /// `acquire` was rejected after the last holder's `release` had succeeded.
    StillHeld { holder: u64, release: u64, acquire: u64 },
    /// The guarded resource treated `stale` as the newest token after it had seen `newest`.
    StaleToken { newest: IndexedToken, stale: IndexedToken },
    /// The `second` acquire received a token that is not greater than the token of the `first`.
    TokenReused { first: IndexedToken, second: IndexedToken },
    /// A write was rejected because of the token `newest`, which is not newer or belongs to another lock.
    WronglyRejected { write: IndexedToken, newest: i64 },
}

/// Classifies a linearizability counterexample for a lock that tracks its owner. Returns `None` if the counterexample
/// matches no known kind of anomaly.
pub(crate) fn classify(operations: &[Operation<'_>], evidence: &Evidence) -> Option<LockAnomaly> {
    let involved_ops = counterexample_ops(operations, evidence);
    let culprit = involved_ops.iter().find(|operation| Some(operation.index()) == evidence.culprit)?;
    // For an `ok` operation, returns whether the request was granted, and the fencing token if the response has one.
    let grant_result =
        |operation: &Operation<'_>| operation.response().map(|response| (!operation.is_refused(), response.as_int()));
    let other_ops_named = |op_name: &'static str| {
        involved_ops
            .iter()
            .filter(move |other| other.f() == op_name && other.index() != culprit.index() && !other.is_refused())
    };
    let release_of = |acquire: &Operation<'_>| {
        other_ops_named("release")
            .find(|release| release.process() == acquire.process() && release.index() > acquire.index())
    };
    let is_held = |acquire: &&Operation<'_>| {
        let is_unreleased = release_of(acquire).is_none_or(|release| culprit.precedes(release));
        acquire.is_ok() && acquire.completed_at() < culprit.completed_at() && is_unreleased
    };
    let index = culprit.index();
    match (culprit.f(), grant_result(culprit)?) {
        ("acquire", (true, token)) => match other_ops_named("acquire").find(is_held) {
            Some(holder) => Some(LockAnomaly::TwoHolders([holder.index(), index])),
            None => other_ops_named("acquire")
                .filter(|earlier| earlier.completed_at() < culprit.completed_at())
                .find_map(|earlier| {
                    let (first, second) = ((earlier.index(), grant_result(earlier)?.1?), (index, token?));
                    (first.1 >= second.1).then_some(LockAnomaly::TokenReused { first, second })
                }),
        },
        ("acquire", (false, _)) => {
            let earlier_release_of = |acquire| release_of(acquire).filter(|release| release.precedes(culprit));
            let holder = other_ops_named("acquire").next_back().filter(|_| {
                other_ops_named("acquire").all(|earlier_acquire| earlier_release_of(earlier_acquire).is_some())
            })?;
            Some(LockAnomaly::StillHeld {
                holder: holder.index(),
                release: earlier_release_of(holder)?.index(),
                acquire: index,
            })
        }
        ("release", (false, _)) => {
            let acquire =
                other_ops_named("acquire").filter(is_held).find(|acquire| acquire.process() == culprit.process())?;
            Some(LockAnomaly::HolderForgotten { acquire: acquire.index(), release: index })
        }
        _ => None,
    }
}

impl Anomaly for LockAnomaly {
    fn title(&self, _: &Context<'_>) -> Title {
        let (name, predicate) = match self {
            LockAnomaly::TwoHolders(_) => ("Two lock holders", "granted a lock that was already held"),
            LockAnomaly::HolderForgotten { .. } => ("Lost lock", "forgot who held a lock"),
            LockAnomaly::StillHeld { .. } => ("Lost release", "refused to grant a lock that was free"),
            LockAnomaly::StaleToken { .. } => ("Stale fencing token", "went back to an outdated token"),
            LockAnomaly::TokenReused { .. } => {
                ("Reused fencing token", "issued a token that was not newer than an earlier token")
            }
            LockAnomaly::WronglyRejected { .. } => ("Wrong rejection", "rejected a write with a valid token"),
        };
        Title::new(name, predicate)
    }

    fn describe(&self, key: &str, context: &Context<'_>) -> String {
        let (lock, format_op) = (context.format_object("lock", key), |index: &u64| context.format_op(*index));
        match self {
            LockAnomaly::TwoHolders([first, second]) => format!(
                "Acquire {} obtained {lock}. Acquire {} obtained the same lock before the first holder had released it",
                format_op(first),
                format_op(second)
            ),
            LockAnomaly::HolderForgotten { acquire, release } => format!(
                "Acquire {} obtained {lock}. The same client started release {} {}, but the release was rejected as \
                 if the client did not hold the lock",
                format_op(acquire),
                format_op(release),
                context.format_delay(*acquire, *release)
            ),
            LockAnomaly::StillHeld { holder, release, acquire } => format!(
                "Acquire {} obtained {lock}, and release {} freed it. Acquire {} started {} but was rejected, although \
                 no client held the lock",
                format_op(holder),
                format_op(release),
                format_op(acquire),
                context.format_delay(*release, *acquire)
            ),
            LockAnomaly::StaleToken { newest: (first, newest), stale: (second, stale) } => format!(
                "Write {} showed that the resource guarded by {lock} had seen fencing token {newest}. Write {} started \
                 {}, but the resource treated the older token {stale} as the newest",
                format_op(first),
                format_op(second),
                context.format_delay(*first, *second)
            ),
            LockAnomaly::TokenReused { first: (first, first_token), second: (second, second_token) } => format!(
                "Acquire {} obtained {lock} with fencing token {first_token}. Acquire {} obtained it with token {second_token}. Each new \
                 holder must receive a greater token than all earlier holders",
                format_op(first),
                format_op(second)
            ),
            LockAnomaly::WronglyRejected { write: (write, token), newest } => format!(
                "Write {} carried fencing token {token} for {lock} and was rejected, although the response reported \
                 {newest}{} as the newest token",
                format_op(write),
                if newest > token { ", which belongs to another lock," } else { "" }
            ),
        }
    }
}

/// A single execution of a job that only the leader may run.
#[derive(Debug)]
pub(crate) struct JobRun {
    pub(crate) index: u64,
    pub(crate) leader: Value,
    /// The fencing token that the leader used.
    pub(crate) token: i64,
    /// The sequence number that the job issued.
    pub(crate) sequence_number: i64,
}

/// The ways in which the second of two job runs can contradict the first.
#[derive(Clone, Copy, Debug)]
pub(crate) enum JobRunConflict {
    /// The second run used an older token, although it started after the first run had completed.
    OlderToken,
    /// The second run used an older token but issued a higher sequence number.
    OlderTokenHigherNumber,
    /// The two runs used the same token on different nodes.
    SameToken,
    /// The two runs issued the same sequence number.
    SameNumber,
    /// The second run issued a lower sequence number, although it started after the first run had completed.
    LowerNumber,
}

/// Two runs of the leader's job that contradict each other.
#[derive(Debug)]
pub(crate) struct LeaderAnomaly {
    pub(crate) conflict: JobRunConflict,
    pub(crate) runs: [JobRun; 2],
}

impl Anomaly for LeaderAnomaly {
    fn title(&self, _: &Context<'_>) -> Title {
        let (name, predicate) = match (self.conflict, self.runs[0].leader == self.runs[1].leader) {
            (JobRunConflict::OlderToken | JobRunConflict::OlderTokenHigherNumber, false) => {
                ("Two leaders", "let an old leader run the job after a new leader had taken over")
            }
            (JobRunConflict::OlderToken | JobRunConflict::OlderTokenHigherNumber, true) => {
                ("Stale fencing token", "ran the job with an outdated token")
            }
            (JobRunConflict::SameToken, _) => ("Two leaders", "gave the same fencing token to two nodes"),
            (JobRunConflict::SameNumber, false) => ("Two leaders", "let two nodes issue the same sequence number"),
            (JobRunConflict::SameNumber, true) => ("Duplicate number", "issued the same sequence number twice"),
            (JobRunConflict::LowerNumber, _) => ("Number went back", "issued sequence numbers out of order"),
        };
        Title::new(name, predicate)
    }

    fn describe(&self, _: &str, _: &Context<'_>) -> String {
        let [first, second] = &self.runs;
        let describe_run = |run: &JobRun| {
            let JobRun { index, leader, token, sequence_number: number } = run;
            let leader = format_node(leader);
            format!(
                "request #{index}, {leader} ran the job with fencing token {token} and issued sequence number {number}"
            )
        };
        let (new_leader, old_leader) = (format_node(&first.leader), format_node(&second.leader));
        let leaders_sentence = match self.conflict {
            JobRunConflict::LowerNumber => String::new(),
            _ if first.leader == second.leader => String::new(),
            _ => format!("Two leaders ran the job: {new_leader} and {old_leader}. "),
        };
        let (first_index, second_index) = (first.index, second.index);
        let problem = match self.conflict {
            JobRunConflict::OlderToken => {
                format!(
                    "#{second_index} started after #{first_index} had completed, so its older token should have been rejected"
                )
            }
            JobRunConflict::OlderTokenHigherNumber => {
                format!(
                    "The higher number shows that #{second_index} ran after #{first_index}, so its older token should have been rejected"
                )
            }
            JobRunConflict::SameToken => format!("Token {} must belong to only one leader", first.token),
            JobRunConflict::SameNumber => "Each number must be issued only once".to_owned(),
            JobRunConflict::LowerNumber => {
                format!("#{second_index} started after #{first_index} had completed, so its number must be higher")
            }
        };
        format!("{leaders_sentence}In {}. In {}. {problem}", describe_run(first), describe_run(second))
    }
}
