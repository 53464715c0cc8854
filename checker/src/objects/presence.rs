//! Checks group membership. After the quiet period, every node must list the same members, including all live members
//! and no dead members.
//!
//! A member joins once, on one node. It stays alive until it leaves or until a fault in the `deadly` families stops
//! that node. Only reads invoked after the quiet period are checked, because earlier reads may be stale.

use std::collections::{BTreeMap, BTreeSet};

use crate::finding::processes::{MemberAnomaly, MemberProblem};
use crate::registers::monotonic::stop_positions_by_node;
use crate::{Checker, Evidence, History, Operation, Outcome, Value, Verdict};

/// A checker for group membership, with one group per key. `join` and `leave` take a member, and `leave` returns
/// whether the member was present. `read` returns the list of members.
#[derive(Clone, Copy, Debug, Default)]
pub struct Presence {
    /// The history index at which the quiet period ended. Only reads from this index on are checked.
    pub settled_from: u64,
    /// The fault families that stop a node and kill its members.
    pub deadly: &'static [&'static str],
}

/// The expected status of a member after the quiet period.
enum MemberStatus {
    /// The member must be listed.
    Alive,
    /// The member must not be listed, for this reason.
    Gone(MemberProblem),
    /// The member may or may not be listed.
    Unknown,
}

/// The join and leave operations of one member.
#[derive(Default)]
struct Member<'h> {
    join: Option<Operation<'h>>,
    leave: Option<Operation<'h>>,
}

impl<'h> Member<'h> {
    fn status(&self, stops_by_node: &BTreeMap<&str, Vec<usize>>) -> MemberStatus {
        let Some(join) = self.join.filter(|join| join.outcome() != Outcome::Fail) else {
            let attempts = self.operations().map(|op| op.index()).collect();
            return MemberStatus::Gone(MemberProblem::NeverJoined { attempts });
        };
        if let Some(leave) = self.leave.filter(|leave| leave.response() == Some(&Value::Bool(true))) {
            return MemberStatus::Gone(MemberProblem::Left { join: join.index(), leave: leave.index() });
        }
        if !join.is_ok() {
            return MemberStatus::Unknown;
        }

        let last_stop = stops_by_node.get(join.node()).and_then(|positions| positions.last().copied());
        if last_stop > join.completed_at() {
            let node = join.invocation().node.unwrap_or("its node").to_owned();
            MemberStatus::Gone(MemberProblem::Died { join: join.index(), node })
        } else if last_stop > Some(join.invoked_at())
            || self.leave.is_some_and(|leave| leave.outcome() == Outcome::Info)
        {
            MemberStatus::Unknown
        } else {
            MemberStatus::Alive
        }
    }

    fn operations(&self) -> impl Iterator<Item = Operation<'h>> {
        self.join.into_iter().chain(self.leave)
    }
}

/// The members of each group, indexed by group key and member name.
type Groups<'h> = BTreeMap<&'h Value, BTreeMap<&'h Value, Member<'h>>>;

fn collect_groups<'h>(operations: &[Operation<'h>]) -> Result<Groups<'h>, String> {
    let mut groups = Groups::new();
    for operation in operations.iter().filter(|operation| matches!(operation.f(), "join" | "leave")) {
        let member = groups.entry(operation.key()).or_default().entry(operation.argument()).or_default();
        let slot = if operation.f() == "join" { &mut member.join } else { &mut member.leave };
        if let Some(previous) = slot.replace(*operation) {
            let (f, member, previous) = (operation.f(), operation.argument(), previous.index());
            return Err(format!(
                "#{}: a second {f} of {member} after #{previous}; each member may join and leave only once",
                operation.index()
            ));
        }
    }
    Ok(groups)
}

/// A read after the quiet period, with the members that it returned.
struct FinalRead<'h> {
    operation: Operation<'h>,
    members: BTreeSet<&'h Value>,
}

impl Presence {
    fn check_read<'h>(
        read: &FinalRead<'h>,
        members: &BTreeMap<&'h Value, Member<'h>>,
        stops_by_node: &BTreeMap<&str, Vec<usize>>,
    ) -> Option<Evidence> {
        if let Some(unknown_member) = read.members.iter().find(|member| !members.contains_key(*member)) {
            return Some(build_evidence(
                "phantom",
                unknown_member,
                MemberProblem::NeverJoined { attempts: Vec::new() },
                &[],
                read,
            ));
        }
        members.iter().find_map(|(name, member)| {
            let (anomaly_name, problem) = match (member.status(stops_by_node), read.members.contains(*name)) {
                (MemberStatus::Alive, false) => {
                    let leave = member.leave.map(|leave| leave.index());
                    ("lost-member", MemberProblem::Missing { join: member.join?.index(), leave })
                }
                (MemberStatus::Gone(reason), true) => ("dead-member", reason),
                _ => return None,
            };
            Some(build_evidence(anomaly_name, name, problem, &member.operations().collect::<Vec<_>>(), read))
        })
    }
}

fn build_evidence(
    anomaly_name: &str,
    member: &Value,
    problem: MemberProblem,
    related_ops: &[Operation<'_>],
    read: &FinalRead<'_>,
) -> Evidence {
    let death_step = match &problem {
        MemberProblem::Died { node, .. } => Some(format!("{node} was then stopped, which killed {member}")),
        _ => None,
    };
    let describe = |op: &Operation<'_>| {
        let node = op.invocation().node.unwrap_or("a node");
        format!("#{}: {} {} at {node}", op.index(), op.f(), op.argument())
    };
    let operations = related_ops.iter().chain([&read.operation]).map(Operation::index);
    let evidence = Evidence {
        steps: related_ops.iter().map(describe).chain(death_step).collect(),
        ..Evidence::new(anomaly_name, read.operation.key(), operations)
    };
    evidence.with_anomaly(MemberAnomaly { member: member.clone(), read: read.operation.index(), problem })
}

impl Checker for Presence {
    fn name(&self) -> &'static str {
        "presence"
    }

    fn check(&self, history: &History) -> Verdict {
        let operations = try_verdict!(history.operations());
        let groups = try_verdict!(collect_groups(&operations).map_err(Verdict::undecided));
        let stops_by_node = stop_positions_by_node(history, self.deadly, &operations);
        let (empty_group, mut violations, mut decode_error) = (BTreeMap::new(), Vec::new(), None);
        let mut first_reads: BTreeMap<&Value, FinalRead<'_>> = BTreeMap::new();
        for operation in operations.iter().filter(|op| op.f() == "read" && op.index() >= self.settled_from) {
            let Some(response) = operation.response() else { continue };
            let Some(listed_members) = response.as_list() else {
                let reason = || format!("#{} returned {response}, which is not a list of members", operation.index());
                decode_error.get_or_insert_with(reason);
                continue;
            };
            let key = operation.key();
            let read = FinalRead { operation: *operation, members: listed_members.iter().collect() };
            let violation = Presence::check_read(&read, groups.get(key).unwrap_or(&empty_group), &stops_by_node);
            let differing_read = first_reads.get(key).filter(|earlier_read| earlier_read.members != read.members);
            let find_divergence = || {
                let differing_read = differing_read?;
                let member = differing_read.members.symmetric_difference(&read.members).next()?;
                let problem = MemberProblem::ReadsDisagree {
                    other_read: differing_read.operation.index(),
                    is_in_other_read: differing_read.members.contains(member),
                };
                Some(build_evidence("divergence", member, problem, &[differing_read.operation], &read))
            };
            violations.extend(violation.or_else(find_divergence));
            first_reads.entry(key).or_insert(read);
        }
        let pass = Verdict::vacuous_if(first_reads.is_empty(), "no group was read after the settle time");
        Verdict::from_violations(violations, decode_error, || pass)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::history::notation::parse_history;
    use crate::{Event, Kind};

    /// Returns the verdict for the history `prefix`, followed by a read on node `b` that returns `members`. Each
    /// successful leave is treated as having found its member.
    fn check(prefix: &str, members: &str) -> String {
        let mut history = parse_history(&format!("{prefix}\n9@b invoke read g=nil\n9@b ok read g=[{members}]"));
        for position in 0..history.len() {
            if matches!(history.event(position), Event { f: "leave", kind: Kind::Ok, .. }) {
                history.set_value(position, &Value::Bool(true));
            }
        }
        match (Presence { settled_from: 0, deadly: &["crash"] }).check(&history) {
            Verdict::Valid { .. } => "valid".into(),
            Verdict::Unknown(_) => "unknown".into(),
            Verdict::Invalid(evidence) => evidence[0].anomaly.clone(),
        }
    }

    const ACKED_JOIN: &str = "1@a invoke join g=m\n1@a ok join g=m";

    #[test]
    fn a_read_lists_exactly_the_live_members() {
        assert_eq!(check(ACKED_JOIN, "m"), "valid");
        assert_eq!(check(ACKED_JOIN, ""), "lost-member");
        assert_eq!(check(ACKED_JOIN, "m n"), "phantom");
        assert_eq!(check("1@a invoke join g=m\n1@a fail join g=m", "m"), "dead-member");
        for members in ["", "m"] {
            assert_eq!(check("1@a invoke join g=m\n1@a info join g=m", members), "valid");
        }
        assert_eq!(check(&format!("{ACKED_JOIN}\n{ACKED_JOIN}"), "m"), "unknown");
    }

    #[test]
    fn a_member_that_left_or_crashed_is_not_listed() {
        let after_leave = format!("{ACKED_JOIN}\n2@a invoke leave g=m\n2@a ok leave g=m");
        assert_eq!(check(&after_leave, ""), "valid");
        assert_eq!(check(&after_leave, "m"), "dead-member");
        for members in ["", "m"] {
            assert_eq!(check(&after_leave.replace("2@a ok", "2@a info"), members), "valid");
        }
        let join_then_crash = |node: &str| format!("{ACKED_JOIN}\n~ info crash 0:{node}");
        assert_eq!(check(&join_then_crash("a"), "m"), "dead-member");
        assert_eq!(check(&join_then_crash("a"), ""), "valid");
        assert_eq!(check(&join_then_crash("b"), ""), "lost-member");
        for members in ["", "m"] {
            let crash_during_join = "1@a invoke join g=m\n~ info crash 0:a\n1@a ok join g=m";
            assert_eq!(check(crash_during_join, members), "valid");
        }
    }

    #[test]
    fn all_nodes_list_the_same_members() {
        let timed_out_join = "1@a invoke join g=m\n1@a info join g=m\n8@a invoke read g=nil\n8@a ok read g=[m]";
        assert_eq!(check(timed_out_join, "m"), "valid");
        assert_eq!(check(timed_out_join, ""), "divergence");
    }

    #[test]
    fn an_undecodable_read_does_not_hide_a_violation() {
        let undecodable_read = format!("{ACKED_JOIN}\n8@a invoke read g=nil\n8@a ok read g=soon");
        assert_eq!(check(&undecodable_read, "m"), "unknown");
        assert_eq!(check(&undecodable_read, "m n"), "phantom");
    }
}
