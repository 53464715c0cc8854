//! Anomalies of name registries, process groups, supervised processes, mailboxes and jobs.

use super::context::{format_indices, format_list, format_node, format_times, format_value, truncate_text};
use super::{Anomaly, Context, Title};
use crate::Value;

/// The period during which a process held a name, given by the first and last operation that observed the process
/// holding it.
#[derive(Debug)]
pub(crate) struct HoldingPeriod {
    pub(crate) process: Value,
    pub(crate) first_seen_by: u64,
    pub(crate) last_seen_by: u64,
}

/// A violation of the guarantees of a name registry, which maps each name to at most one live process.
#[derive(Debug)]
pub(crate) enum NameAnomaly {
    /// Two processes held the name at the same time: each process held it before the other process was last seen
    /// holding it.
    TwoHolders([HoldingPeriod; 2]),
    /// `read` returned a process after its node had been stopped. The operation `observed_by` had observed the process
    /// before
    /// the node stopped.
    DeadHolder { process: Value, node: String, observed_by: u64, read: u64 },
    /// The operation `observed_by` observed `process` holding the name. While that process was still alive, the
    /// operation
    /// `later_op` returned `returned_holder`, which is nil or another process.
    Lost { process: Value, observed_by: u64, later_op: u64, returned_holder: Value },
}

impl Anomaly for NameAnomaly {
    fn title(&self, _: &Context<'_>) -> Title {
        match self {
            NameAnomaly::Lost { returned_holder: Value::Nil, .. } => {
                Title::new("Lost name", "forgot the name of a live process")
            }
            NameAnomaly::TwoHolders(_) | NameAnomaly::Lost { .. } => {
                Title::new("Two name holders", "gave the same name to two processes")
            }
            NameAnomaly::DeadHolder { .. } => Title::new("Dead name holder", "kept the name of a dead process"),
        }
    }

    fn describe(&self, key: &str, context: &Context<'_>) -> String {
        let (name, format_op) = (context.format_object("name", key), |index: &u64| context.format_op(*index));
        match self {
            NameAnomaly::TwoHolders([first_period, second_period]) => {
                let describe_period =
                    |HoldingPeriod { process, first_seen_by: first, last_seen_by: last }: &HoldingPeriod| {
                        let mut observing_ops = vec![format_op(first.min(last)), format_op(first.max(last))];
                        observing_ops.dedup();
                        format!("Process {} held it in {}", format_value(process), format_list(observing_ops))
                    };
                format!(
                    "Two processes held {name} at the same time. {}. {}. A process never regains a name, so they cannot \
                     have taken turns",
                    describe_period(first_period),
                    describe_period(second_period)
                )
            }
            NameAnomaly::DeadHolder { process, node, observed_by, read } => format!(
                "Operation {} showed that process {} held {name}. The process then died when {node} was stopped. \
                 Operation {} started after that but still returned the dead process",
                format_op(observed_by),
                format_value(process),
                format_op(read)
            ),
            NameAnomaly::Lost { process, observed_by, later_op: later, returned_holder: found } => format!(
                "Operation {} showed that process {} held {name}. Operation {} started {} but {}, although the node of \
                 {} had not been stopped",
                format_op(observed_by),
                format_value(process),
                format_op(later),
                context.format_delay(*observed_by, *later),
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
    /// The read and the `other_read` read disagree about whether the member is in the group.
    ReadsDisagree { other_read: u64, is_in_other_read: bool },
}

impl Anomaly for MemberAnomaly {
    fn title(&self, _: &Context<'_>) -> Title {
        let (name, predicate) = match self.problem {
            MemberProblem::NeverJoined { .. } => ("Unexpected member", "listed a member that never joined"),
            MemberProblem::Missing { .. } => ("Lost member", "dropped a live member from its group"),
            MemberProblem::Left { .. } => ("Stale member", "kept listing a member that had left"),
            MemberProblem::Died { .. } => ("Dead member", "kept listing a member that had died"),
            MemberProblem::ReadsDisagree { .. } => ("Divergence", "still gave different results after the settle time"),
        };
        Title::new(name, predicate)
    }

    fn describe(&self, key: &str, context: &Context<'_>) -> String {
        let (member, group) = (format_value(&self.member), context.format_object("group", key));
        let describe_join = |join: &u64| format!("Member {member} joined {group} in {}", context.format_op(*join));
        let read = format!("Read {} started after the settle time", context.format_op(self.read));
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
                format!("{} and left in {}. {read} but still listed it", describe_join(join), context.format_op(*leave))
            }
            MemberProblem::Died { join, node } => {
                format!("{}. The member died when {node} was stopped. {read} but still listed it", describe_join(join))
            }
            MemberProblem::ReadsDisagree { other_read: other, is_in_other_read: is_in_other } => {
                let (read_with_member, read_without_member) =
                    if *is_in_other { (*other, self.read) } else { (self.read, *other) };
                format!(
                    "Read {} listed {member} in {group}, but read {} did not. Both started after the settle time, when \
                     all nodes must agree",
                    context.format_op(read_with_member),
                    context.format_op(read_without_member)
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
    LookupsDisagree([(u64, Vec<Value>); 2]),
}

impl Anomaly for PlacementAnomaly {
    fn title(&self, _: &Context<'_>) -> Title {
        match self {
            PlacementAnomaly::NotRunning { .. } => Title::new("Lost process", "stopped running a supervised process"),
            PlacementAnomaly::RunsTwice { .. } => {
                Title::new("Duplicate process", "kept a process running on several nodes")
            }
            PlacementAnomaly::LookupsDisagree(_) => Title::new("Divergence", "disagreed about where a process runs"),
        }
    }

    fn describe(&self, key: &str, context: &Context<'_>) -> String {
        let process = context.format_object("process", key);
        let format_nodes = |nodes: &[Value]| match nodes {
            [] => "no node".to_owned(),
            _ => format_list(nodes.iter().map(format_node)),
        };
        match self {
            PlacementAnomaly::NotRunning { start, lookup } => format!(
                "Request {} started {process} and was acknowledged. After the settle time, lookup {} found it on no node",
                context.format_op(*start),
                context.format_op(*lookup)
            ),
            PlacementAnomaly::RunsTwice { lookup, nodes } => format!(
                "After the settle time, lookup {} found {process} running on {}. It must run on only one node by then",
                context.format_op(*lookup),
                format_nodes(nodes)
            ),
            PlacementAnomaly::LookupsDisagree([(first, first_nodes), (second, second_nodes)]) => format!(
                "Lookup {} found {process} on {}, but lookup {} found it on {}. Both started after the settle time, when \
                 all nodes must agree",
                context.format_op(*first),
                format_nodes(first_nodes),
                context.format_op(*second),
                format_nodes(second_nodes)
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
            MailboxAnomaly::Reordered { read, sender, sends: [(first, first_message), (second, second_message)] } => {
                let (first_message, second_message) = (format_value(first_message), format_value(second_message));
                format!(
                    "Node {sender} sent {first_message} to {owner} (#{first}). After that send was acknowledged, {sender} sent {second_message} \
                     (#{second}). Read #{read} found {second_message} before {first_message} in the mailbox of {owner}"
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
    /// `read` did not find the job. `earlier_read` is an earlier read that returned the job, or `None` if `submit` was
    /// acknowledged before `read` started.
    Lost { submit: u64, earlier_read: Option<u64>, read: u64 },
    /// `read` returned a wrong count for a word.
    Miscounted { submit: u64, read: u64, word: String, expected_count: i64, actual_count: i64 },
}

impl Anomaly for WordCountAnomaly {
    fn title(&self, _: &Context<'_>) -> Title {
        let (name, predicate) = match self {
            WordCountAnomaly::Phantom { .. } => ("Unexpected job", "returned a job that no client had submitted"),
            WordCountAnomaly::Lost { .. } => ("Lost job", "dropped a job that it had accepted"),
            WordCountAnomaly::Miscounted { expected_count: expected, actual_count: counted, .. }
                if counted > expected =>
            {
                ("Overcount", "counted a word more often than it occurs")
            }
            WordCountAnomaly::Miscounted { .. } => ("Undercount", "counted a word less often than it occurs"),
        };
        Title::new(name, predicate)
    }

    fn describe(&self, key: &str, context: &Context<'_>) -> String {
        let (job, format_op) = (context.format_object("job", key), |index: &u64| context.format_op(*index));
        match self {
            WordCountAnomaly::Phantom { read } => {
                format!(
                    "Read {} returned word counts for {job}, which no client had submitted successfully",
                    format_op(read)
                )
            }
            WordCountAnomaly::Lost { submit, earlier_read, read } => format!(
                "Request {} submitted {job}{}. Read {} started {} but did not find the job",
                format_op(submit),
                earlier_read.map_or_else(
                    || " and was acknowledged".to_owned(),
                    |earlier_read| format!(", and read #{earlier_read} returned it")
                ),
                format_op(read),
                context.format_delay(earlier_read.unwrap_or(*submit), *read)
            ),
            WordCountAnomaly::Miscounted { submit, read, word, expected_count: expected, actual_count: counted } => {
                format!(
                    "Request {} submitted {job}, whose text contains the word {} {}. Read {} returned a count of {counted} \
                 for that word",
                    format_op(submit),
                    truncate_text(format!("{word:?}")),
                    format_times(*expected),
                    format_op(read)
                )
            }
        }
    }
}
