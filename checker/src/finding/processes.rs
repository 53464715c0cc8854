//! Anomalies of name registries, process groups, supervised processes, mailboxes and jobs.

use super::context::{format_indices, format_list, format_node, format_times, format_value, truncate_text};
use super::{Anomaly, Context, Title};
use crate::Value;

/// The period during which a process held a name, given by the first and last operation that observed the process
/// holding it.
#[derive(Debug)]
pub(crate) struct Tenure {
    pub(crate) process: Value,
    pub(crate) first: u64,
    pub(crate) last: u64,
}

/// A violation of the guarantees of a name registry, which maps each name to at most one live process.
#[derive(Debug)]
pub(crate) enum NameAnomaly {
    /// Two processes held the name at the same time: each process held it before the other process was last seen
    /// holding it.
    TwoHolders([Tenure; 2]),
    /// `read` returned a process after its node had been stopped. The operation `seen` had observed the process before
    /// the node stopped.
    DeadHolder { process: Value, node: String, seen: u64, read: u64 },
    /// The operation `seen` observed `process` holding the name. While that process was still alive, the operation
    /// `later` returned `found`, which is nil or another process.
    Lost { process: Value, seen: u64, later: u64, found: Value },
}

impl Anomaly for NameAnomaly {
    fn title(&self, _: &Context<'_>) -> Title {
        match self {
            NameAnomaly::Lost { found: Value::Nil, .. } => Title::new("Lost name", "forgot the name of a live process"),
            NameAnomaly::TwoHolders(_) | NameAnomaly::Lost { .. } => {
                Title::new("Two name holders", "gave the same name to two processes")
            }
            NameAnomaly::DeadHolder { .. } => Title::new("Dead name holder", "kept the name of a dead process"),
        }
    }

    fn describe(&self, key: &str, context: &Context<'_>) -> String {
        let (name, op) = (context.format_object("name", key), |index: &u64| context.op(*index));
        match self {
            NameAnomaly::TwoHolders([a, b]) => {
                let describe_tenure = |Tenure { process, first, last }: &Tenure| {
                    let mut observations = vec![op(first.min(last)), op(first.max(last))];
                    observations.dedup();
                    format!("Process {} held it in {}", format_value(process), format_list(&observations))
                };
                format!(
                    "Two processes held {name} at the same time. {}. {}. A process never regains a name, so they cannot \
                     have taken turns",
                    describe_tenure(a),
                    describe_tenure(b)
                )
            }
            NameAnomaly::DeadHolder { process, node, seen: observations, read } => format!(
                "Operation {} showed that process {} held {name}. The process then died when {node} was stopped. \
                 Operation {} started after that but still returned the dead process",
                op(observations),
                format_value(process),
                op(read)
            ),
            NameAnomaly::Lost { process, seen: observations, later, found } => format!(
                "Operation {} showed that process {} held {name}. Operation {} started {} but {}, although the node of \
                 {} had not been stopped",
                op(observations),
                format_value(process),
                op(later),
                context.format_delay(*observations, *later),
                if found.is_nil() {
                    "found no holder".to_owned()
                } else {
                    format!("returned process {}", format_value(found))
                },
                format_value(process)
            ),
        }
    }
}

/// A wrong entry in a list of group members that was read after the settle time.
#[derive(Debug)]
pub(crate) struct MemberAnomaly {
    pub(crate) member: Value,
    pub(crate) read: u64,
    pub(crate) problem: MemberProblem,
}

/// The ways in which a read can be wrong about a member of a group.
#[derive(Debug)]
pub(crate) enum MemberProblem {
    /// The read lists a member that never joined successfully. `attempts` holds the indices of the requests for that
    /// member.
    NeverJoined { attempts: Vec<u64> },
    /// The read omits a live member. `leave` is a request to leave that had no effect.
    Missing { join: u64, leave: Option<u64> },
    /// The read lists a member that left.
    Left { join: u64, leave: u64 },
    /// The read lists a member whose node was stopped.
    Died { join: u64, node: String },
    /// The read and the `other` read disagree about whether the member is in the group.
    Disputed { other: u64, is_in_other: bool },
}

impl Anomaly for MemberAnomaly {
    fn title(&self, _: &Context<'_>) -> Title {
        match self.problem {
            MemberProblem::NeverJoined { .. } => Title::new("Unexpected member", "listed a member that never joined"),
            MemberProblem::Missing { .. } => Title::new("Lost member", "dropped a live member from its group"),
            MemberProblem::Left { .. } => Title::new("Stale member", "kept listing a member that had left"),
            MemberProblem::Died { .. } => Title::new("Dead member", "kept listing a member that had died"),
            MemberProblem::Disputed { .. } => {
                Title::new("Divergence", "still gave different results after the settle time")
            }
        }
    }

    fn describe(&self, key: &str, context: &Context<'_>) -> String {
        let (member, group) = (format_value(&self.member), context.format_object("group", key));
        let describe_join = |join: &u64| format!("Member {member} joined {group} in {}", context.op(*join));
        let read = format!("Read {} started after the settle time", context.op(self.read));
        match &self.problem {
            MemberProblem::NeverJoined { attempts } if attempts.is_empty() => {
                format!("{read} and listed {member} in {group}, but that member never joined")
            }
            MemberProblem::NeverJoined { attempts } => format!(
                "{read} and listed {member} in {group}, but no request for that member ({}) was a successful join",
                format_indices(attempts)
            ),
            MemberProblem::Missing { join, leave } => format!(
                "{}. {}, and its node was not stopped. {read} but did not list it",
                describe_join(join),
                leave.map_or_else(|| "It never left".to_owned(), |leave| format!("Its leave #{leave} had no effect"))
            ),
            MemberProblem::Left { join, leave } => {
                format!("{} and left in {}. {read} but still listed it", describe_join(join), context.op(*leave))
            }
            MemberProblem::Died { join, node } => {
                format!("{}. The member died when {node} was stopped. {read} but still listed it", describe_join(join))
            }
            MemberProblem::Disputed { other, is_in_other } => {
                let (read_with_member, read_without_member) =
                    if *is_in_other { (*other, self.read) } else { (self.read, *other) };
                format!(
                    "Read {} listed {member} in {group}, but read {} did not. Both started after the settle time, when \
                     all nodes must agree",
                    context.op(read_with_member),
                    context.op(read_without_member)
                )
            }
        }
    }
}

/// A lookup after the settle time that returned a wrong location for a process.
#[derive(Debug)]
pub(crate) enum PlacementAnomaly {
    /// The process is not running on any node, although `start` was acknowledged.
    NotRunning { start: u64, lookup: u64 },
    /// The process runs on several nodes.
    RunsTwice { lookup: u64, nodes: Vec<Value> },
    /// Two lookups returned different nodes.
    Disputed([(u64, Vec<Value>); 2]),
}

impl Anomaly for PlacementAnomaly {
    fn title(&self, _: &Context<'_>) -> Title {
        match self {
            PlacementAnomaly::NotRunning { .. } => Title::new("Lost process", "stopped running a supervised process"),
            PlacementAnomaly::RunsTwice { .. } => {
                Title::new("Duplicate process", "kept a process running on several nodes")
            }
            PlacementAnomaly::Disputed(_) => Title::new("Divergence", "disagreed about where a process runs"),
        }
    }

    fn describe(&self, key: &str, context: &Context<'_>) -> String {
        let process = context.format_object("process", key);
        let format_nodes = |nodes: &[Value]| match nodes {
            [] => "no node".to_owned(),
            _ => format_list(&nodes.iter().map(format_node).collect::<Vec<_>>()),
        };
        match self {
            PlacementAnomaly::NotRunning { start, lookup } => format!(
                "Request {} started {process} and was acknowledged. After the settle time, lookup {} found it on no node",
                context.op(*start),
                context.op(*lookup)
            ),
            PlacementAnomaly::RunsTwice { lookup, nodes } => format!(
                "After the settle time, lookup {} found {process} running on {}. It must run on only one node by then",
                context.op(*lookup),
                format_nodes(nodes)
            ),
            PlacementAnomaly::Disputed([(first, a), (second, b)]) => format!(
                "Lookup {} found {process} on {}, but lookup {} found it on {}. Both started after the settle time, when \
                 all nodes must agree",
                context.op(*first),
                format_nodes(a),
                context.op(*second),
                format_nodes(b)
            ),
        }
    }
}

/// A mailbox that contains an unexpected message or messages in the wrong order.
#[derive(Debug)]
pub(crate) enum MailboxAnomaly {
    /// The mailbox contains a message that `sender` had not sent to the mailbox's owner.
    Phantom { read: u64, sender: String, message: Value },
    /// The mailbox contains the two `sends` in reverse order, although the first send was acknowledged before the
    /// second started.
    Reordered { read: u64, sender: String, sends: [(u64, Value); 2] },
}

impl Anomaly for MailboxAnomaly {
    fn title(&self, _: &Context<'_>) -> Title {
        match self {
            MailboxAnomaly::Phantom { .. } => {
                Title::new("Unexpected message", "delivered a message that was never sent")
            }
            MailboxAnomaly::Reordered { .. } => {
                Title::new("Reordered messages", "delivered two messages from one sender out of order")
            }
        }
    }

    fn describe(&self, owner: &str, _: &Context<'_>) -> String {
        let owner = if owner.is_empty() { "the receiver" } else { owner };
        match self {
            MailboxAnomaly::Phantom { read, sender, message } => format!(
                "Read #{read} found {} from {sender} in the mailbox of {owner}, but {sender} had not sent that message \
                 to {owner}",
                format_value(message)
            ),
            MailboxAnomaly::Reordered { read, sender, sends: [(first, a), (second, b)] } => {
                let (a, b) = (format_value(a), format_value(b));
                format!(
                    "Node {sender} sent {a} to {owner} (#{first}). After that send was acknowledged, {sender} sent {b} \
                     (#{second}). Read #{read} found {b} before {a} in the mailbox of {owner}"
                )
            }
        }
    }
}

/// A wrong result of a word count job.
#[derive(Debug)]
pub(crate) enum WordCountAnomaly {
    /// `read` returned counts for a job that no client had submitted.
    Phantom { read: u64 },
    /// `read` did not find the job. `seen` is an earlier read that returned the job, or `None` if `submit` was
    /// acknowledged before `read` started.
    Lost { submit: u64, seen: Option<u64>, read: u64 },
    /// `read` returned a wrong count for a word.
    Miscounted { submit: u64, read: u64, word: String, expected: i64, counted: i64 },
}

impl Anomaly for WordCountAnomaly {
    fn title(&self, _: &Context<'_>) -> Title {
        match self {
            WordCountAnomaly::Phantom { .. } => {
                Title::new("Unexpected job", "returned a job that no client had submitted")
            }
            WordCountAnomaly::Lost { .. } => Title::new("Lost job", "dropped a job that it had accepted"),
            WordCountAnomaly::Miscounted { expected, counted, .. } if counted > expected => {
                Title::new("Overcount", "counted a word more often than it occurs")
            }
            WordCountAnomaly::Miscounted { .. } => Title::new("Undercount", "counted a word less often than it occurs"),
        }
    }

    fn describe(&self, key: &str, context: &Context<'_>) -> String {
        let (job, op) = (context.format_object("job", key), |index: &u64| context.op(*index));
        match self {
            WordCountAnomaly::Phantom { read } => {
                format!("Read {} returned word counts for {job}, which no client had submitted successfully", op(read))
            }
            WordCountAnomaly::Lost { submit, seen, read } => format!(
                "Request {} submitted {job}{}. Read {} started {} but did not find the job",
                op(submit),
                seen.map_or_else(
                    || " and was acknowledged".to_owned(),
                    |seen| format!(", and read #{seen} returned it")
                ),
                op(read),
                context.format_delay(seen.unwrap_or(*submit), *read)
            ),
            WordCountAnomaly::Miscounted { submit, read, word, expected, counted } => format!(
                "Request {} submitted {job}, whose text contains the word {} {}. Read {} returned a count of {counted} \
                 for that word",
                op(submit),
                truncate_text(format!("{word:?}")),
                format_times(*expected),
                op(read)
            ),
        }
    }
}
