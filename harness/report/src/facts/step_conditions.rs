//! Conditions on the steps of a failure mode, which keep a report from describing a fault that its run did not have.
//!
//! A step that mentions a fault starts with a tag, and may have alternatives. Each alternative is a complete text:
//!
//! ```text
//! [if pause] The leader is paused. [else if partition] The leader is partitioned. [else] The leader falls behind.
//! ```
//!
//! A report uses the first alternative whose condition holds. If none holds, the failure mode does not explain the run.

use std::collections::BTreeSet;

use netsplit_nemesis::family::Family;

/// The entry among the fault families of a run that represents a recorded change of leadership.
pub(crate) const FAILOVER: &str = "failover";

/// The entry among the fault families of a run whose anomaly is allowed by the system's own guarantee.
pub(crate) const ALLOWED: &str = "allowed";

/// The kind of fault that an alternative needs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Condition {
    /// The `[else]` alternative needs no fault.
    Always,
    Partition,
    Reordering,
    Delay,
    Crash,
    PowerLoss,
    Pause,
    Skew,
    Duplication,
    Failover,
    Allowed,
}

impl Condition {
    fn from_name(name: &str) -> Option<Condition> {
        Some(match name {
            "partition" => Condition::Partition,
            "reordering" => Condition::Reordering,
            "delay" => Condition::Delay,
            "crash" => Condition::Crash,
            "power-loss" => Condition::PowerLoss,
            "pause" => Condition::Pause,
            "skew" => Condition::Skew,
            "duplication" => Condition::Duplication,
            FAILOVER => Condition::Failover,
            ALLOWED => Condition::Allowed,
            _ => return None,
        })
    }

    /// Returns whether a run with faults of these families meets the condition.
    fn is_met_by(self, families: &BTreeSet<&str>) -> bool {
        match self {
            Condition::Always => true,
            Condition::Failover => families.contains(FAILOVER),
            Condition::Allowed => families.contains(ALLOWED),
            _ => {
                families.iter().filter_map(|name| Family::from_name(name)).any(|family| met_by(family).contains(&self))
            }
        }
    }
}

fn met_by(family: Family) -> &'static [Condition] {
    match family {
        Family::Partition | Family::OneWay | Family::Flapping => &[Condition::Partition, Condition::Delay],
        Family::Slow => &[Condition::Reordering, Condition::Delay],
        Family::Reordering => &[Condition::Reordering],
        Family::Duplication => &[Condition::Duplication, Condition::Reordering],
        Family::Crash | Family::Amnesia => &[Condition::Crash],
        Family::PowerLoss => &[Condition::Crash, Condition::PowerLoss],
        Family::Pause => &[Condition::Pause, Condition::Delay],
        Family::Skew => &[Condition::Skew],
        Family::Interleave
        | Family::Loss
        | Family::Corruption
        | Family::DiskFull
        | Family::FailedSync
        | Family::LyingSync
        | Family::SlowDisk
        | Family::BitFlip
        | Family::Connection
        | Family::Stop
        | Family::KillChild
        | Family::Call
        | Family::CallCrash
        | Family::Command
        | Family::Upgrade
        | Family::Dns
        | Family::NewAddress => &[],
    }
}

/// Splits a step into its alternatives. Returns `None` if the step has no tags or a tag is malformed.
fn parse(step: &str) -> Option<Vec<(Condition, &str)>> {
    let mut alternatives = Vec::new();
    for (index, part) in step.strip_prefix('[')?.split(" [else").enumerate() {
        let (tag, text) = part.split_once("] ")?;
        let condition = match tag.trim_start().strip_prefix("if ") {
            Some(name) => Condition::from_name(name)?,
            None if tag.is_empty() && index > 0 => Condition::Always,
            None => return None,
        };
        alternatives.push((condition, text));
    }
    Some(alternatives)
}

/// Returns the text of `step` for a run with faults of these families, or `None` if the step needs another fault.
pub(crate) fn select_alternative<'s>(step: &'s str, families: &BTreeSet<&str>) -> Option<&'s str> {
    let Some(alternatives) = parse(step) else { return Some(step) };
    alternatives.into_iter().find(|(condition, _)| condition.is_met_by(families)).map(|(_, text)| text)
}

/// Returns whether `step` can only occur in a run with a failover.
pub(crate) fn needs_failover(step: &str) -> bool {
    matches!(parse(step).as_deref(), Some([(Condition::Failover, _)]))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::facts::unclaimed_faults;
    use crate::registry::Registry;
    use netsplit_programs::servers::BUILT_IN_CLUSTERS;

    #[test]
    fn selects_the_first_alternative_whose_fault_occurred() {
        let select = |step, family| select_alternative(step, &BTreeSet::from([family]));
        let step = "[if pause] Paused. [else if partition] Partitioned. [else] Late.";
        assert_eq!(select(step, "pause"), Some("Paused."));
        assert_eq!(select(step, "flapping"), Some("Partitioned."));
        assert_eq!(select(step, "skew"), Some("Late."));
        assert_eq!(select("[if skew] A clock jumps.", "crash"), None);
        assert_eq!(select("[1, 2] is read after a crash.", "skew"), Some("[1, 2] is read after a crash."));
    }

    #[test]
    fn built_in_steps_have_valid_tags_and_mention_no_other_faults() {
        let registry = Registry::builtin();
        let servers = BUILT_IN_CLUSTERS.iter().map(|server| server.cluster().system());
        let systems = registry.systems().iter().chain(registry.buggy_variants()).copied().chain(servers);
        let failures = systems.flat_map(|system| system.story.failures);
        let steps = failures
            .chain(unclaimed_faults::GENERIC_FAILURES.iter().map(|(_, failure)| failure))
            .flat_map(|failure| failure.steps);
        for step in steps {
            let Some(text) = select_alternative(step, &BTreeSet::new()) else { continue };
            for word in ["[if", "[else", "partition", "crash", "power", "paused", "overtake"] {
                assert!(!text.contains(word), "this step is shown for a run without faults: {step}");
            }
        }
    }
}
