//! Decides which [lost writes](netsplit_checker::lost_writes) a design's declared reasons explain.

use std::collections::{BTreeMap, BTreeSet};

use netsplit_checker::data::is_acknowledged;
use netsplit_checker::facts::Facts;
use netsplit_checker::lost_writes::LostWrite;
use netsplit_checker::{Actor, Cause, Operation, Outcome, Value, Verdict};
use netsplit_nemesis::family::Family;
use netsplit_runtime::system::LossReason;

/// The name under which the results list this check.
pub const CHECKER_NAME: &str = "durable";

/// Rejects the lost writes that none of the `excuses` explains. `surviving_writes` has the indexes of the lost
/// writes that an intact disk still had.
pub fn check(facts: &Facts<'_>, excuses: &[LossReason], surviving_writes: &BTreeSet<u64>) -> Verdict {
    let circumstances = Circumstances::new(facts, surviving_writes);
    facts.reject_losses(|loss| circumstances.find_reason(excuses, loss).is_none())
}

/// Like [`check`], for a run in which any lost write may have a surviving copy.
pub(super) fn check_without_copies(facts: &Facts<'_>, excuses: &[LossReason]) -> Verdict {
    let verdict = check(facts, excuses, &BTreeSet::new());
    let all_lost_writes = facts.losses().lost.iter().map(|loss| loss.write.index()).collect();
    if verdict.is_invalid() || !check(facts, excuses, &all_lost_writes).is_invalid() {
        return verdict;
    }

    let reason = "the run is too long to record whether an intact disk had its lost writes; lower --duration or --rate";
    Verdict::Unknown(Cause::Undecided(reason.to_owned()))
}

/// Returns whether the fault with this name can destroy synced data.
pub(super) fn loses_data(name: &str) -> bool {
    const FAMILIES: [Family; 5] =
        [Family::Amnesia, Family::Replace, Family::Restore, Family::LyingSync, Family::BitFlip];
    name == "dead" || FAMILIES.map(Family::name).contains(&name)
}

/// The events of a run that can be the reason for a lost write.
pub(super) struct Circumstances<'h> {
    first_skew: Option<u64>,
    first_fault: Option<u64>,
    has_lost_disk: bool,
    surviving_writes: BTreeSet<u64>,
    /// The claims and deletes that may have taken effect, by key.
    rivals: BTreeMap<&'h Value, Vec<Operation<'h>>>,
}

impl<'h> Circumstances<'h> {
    pub(super) fn new(
        Facts { history, operations, .. }: &Facts<'h>,
        surviving_writes: &BTreeSet<u64>,
    ) -> Circumstances<'h> {
        let faults = || history.events().filter(|event| matches!(event.process, Actor::Other(_)));

        let mut rivals: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for operation in operations.iter().filter(|operation| matches!(operation.f(), "claim" | "delete")) {
            if is_acknowledged(operation) || operation.outcome() == Outcome::Info {
                rivals.entry(operation.key()).or_default().push(*operation);
            }
        }

        Circumstances {
            first_skew: faults().find(|fault| fault.f == Family::Skew.name()).map(|fault| fault.index),
            first_fault: faults().next().map(|fault| fault.index),
            has_lost_disk: faults().any(|fault| loses_data(fault.f)),
            surviving_writes: surviving_writes.clone(),
            rivals,
        }
    }

    /// Returns the first of the `declared` reasons that can explain `loss`.
    pub(super) fn find_reason(&self, declared: &[LossReason], loss: &LostWrite<'_>) -> Option<LossReason> {
        let LostWrite { write, winner, .. } = loss;
        let acknowledged_at = write.completion().map(|completion| completion.index);
        let follows = |fault: Option<u64>| fault.is_some() && fault < acknowledged_at;
        let lost_to_update = winner.is_some_and(|winner| winner.f() == "write");
        let rivals = || self.rivals.get(write.key()).into_iter().flatten();
        let races_with_write = |delete: &Operation<'_>| {
            let is_earlier = is_acknowledged(delete) && delete.completed_at() < Some(write.invoked_at());
            // A create after a delete loses to an update that its node has not seen.
            delete.f() == "delete" && (!is_earlier || write.f() == "create")
        };

        declared.iter().copied().find(|reason| match reason {
            LossReason::AliasRace => {
                winner.is_some()
                    && matches!(write.f(), "claim" | "create")
                    && rivals().any(|rival| rival.f() == "claim")
            }
            LossReason::DeleteRace => winner.is_some() && rivals().any(races_with_write),
            LossReason::ClockSkew => lost_to_update && follows(self.first_skew),
            LossReason::DisjointQuorums => lost_to_update,
            LossReason::SloppyQuorum => lost_to_update && follows(self.first_fault),
            LossReason::LostDisk => self.has_lost_disk && !self.surviving_writes.contains(&write.index()),
            _ => false,
        })
    }
}
