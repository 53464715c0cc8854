//! The table of built-in nemeses. Each entry also specifies where the nemesis is selected by default.

use netsplit_nemesis::Nemesis;

/// The built-in nemeses, each with its role.
pub(crate) const NEMESIS_ENTRIES: &[(Role, Nemesis)] = &[
    (Role::Family, netsplit_nemesis::NONE),
    (Role::Variant, netsplit_nemesis::swarm::SWARM),
    (Role::Family, netsplit_nemesis::partition::PARTITION),
    (Role::Variant, netsplit_nemesis::partition::HALVES),
    (Role::Variant, netsplit_nemesis::partition::ISOLATE_ONE),
    (Role::Variant, netsplit_nemesis::partition::UNIFORM_SIZE),
    (Role::Variant, netsplit_nemesis::partition::UNIFORM_BLOCK),
    (Role::Variant, netsplit_nemesis::partition::BRIDGE),
    (Role::Variant, netsplit_nemesis::partition::MAJORITIES_RING),
    (Role::Standalone, netsplit_nemesis::mid_write::MID_WRITE),
    (Role::Standalone, netsplit_nemesis::mid_message::MID_MESSAGE),
    (Role::Standalone, netsplit_nemesis::mid_message::MID_MESSAGE_CRASH),
    (Role::Variant, netsplit_nemesis::swizzle::SWIZZLE),
    (Role::Family, netsplit_nemesis::one_way::ONE_WAY),
    (Role::Variant, netsplit_nemesis::one_way::ONE_WAY_LINK),
    (Role::Family, netsplit_nemesis::flapping::FLAPPING),
    (Role::Family, netsplit_nemesis::crash::CRASH),
    (Role::Family, netsplit_nemesis::crash::ROLLING_RESTART),
    (Role::Standalone, netsplit_nemesis::crash::FAST_RESTART),
    (Role::Standalone, netsplit_nemesis::crash::STAGGERED_RESTART),
    (Role::Family, netsplit_nemesis::power::POWER_LOSS),
    (Role::Standalone, netsplit_nemesis::power::BLACKOUT),
    (Role::Family, netsplit_nemesis::power::AMNESIA),
    (Role::Family, netsplit_nemesis::pause::PAUSE),
    (Role::Family, netsplit_nemesis::leader::LEADER),
    (Role::Standalone, netsplit_nemesis::depose::DEPOSE),
    (Role::Standalone, netsplit_nemesis::interleave::INTERLEAVE),
    (Role::Family, netsplit_nemesis::skew::SKEW),
    (Role::Family, netsplit_nemesis::slow::SLOW),
    (Role::Family, netsplit_nemesis::message_faults::BANDWIDTH),
    (Role::Family, netsplit_nemesis::message_faults::LOSS),
    (Role::Family, netsplit_nemesis::message_faults::DUPLICATION),
    (Role::Family, netsplit_nemesis::message_faults::REORDERING),
    (Role::Standalone, netsplit_nemesis::message_faults::LATE_MESSAGES),
    (Role::Family, netsplit_nemesis::message_faults::CORRUPTION),
    (Role::Family, netsplit_nemesis::disk::DISK_FULL),
    (Role::Family, netsplit_nemesis::disk::FAILED_SYNC),
    (Role::Family, netsplit_nemesis::disk::LYING_SYNC),
    (Role::Family, netsplit_nemesis::disk::SLOW_DISK),
    (Role::Family, netsplit_nemesis::disk::BIT_FLIP),
    (Role::Standalone, netsplit_nemesis::uneven_disks::UNEVEN_DISKS),
    (Role::Standalone, netsplit_nemesis::uneven_disks::BUSY_DISKS),
    (Role::Standalone, netsplit_nemesis::idle_periods::IDLE_PERIODS),
    (Role::Variant, netsplit_nemesis::application::RESET),
    (Role::Variant, netsplit_nemesis::application::BLACK_HOLE),
    (Role::Standalone, netsplit_nemesis::operations::STOP),
    (Role::Standalone, netsplit_nemesis::operations::ROLLING_DEPLOY),
    (Role::Standalone, netsplit_nemesis::operations::REPLACE),
    (Role::Standalone, netsplit_nemesis::operations::RESTORE),
    (Role::Standalone, netsplit_nemesis::operations::RESIZE),
    (Role::Standalone, netsplit_nemesis::application::KILL_CHILD),
    (Role::Standalone, netsplit_nemesis::application::CALLS),
    (Role::Standalone, netsplit_nemesis::application::CLOCK_STEP),
    (Role::Standalone, netsplit_nemesis::application::COMMAND),
    (Role::Standalone, netsplit_nemesis::application::UPGRADE),
    (Role::Standalone, netsplit_nemesis::application::DNS),
    (Role::Standalone, netsplit_nemesis::application::NEW_ADDRESS),
    (Role::Standalone, netsplit_nemesis::each_node::ISOLATE_EACH),
    (Role::Standalone, netsplit_nemesis::each_node::POWER_OFF_EACH),
    (Role::Standalone, netsplit_nemesis::application::APPLICATION),
    (Role::Standalone, netsplit_nemesis::chain::CHAIN),
    (Role::Standalone, netsplit_nemesis::disk_speeds::DISK_SPEEDS),
    (Role::Standalone, netsplit_nemesis::hooks::THRESHOLDS),
];

/// The built-in nemeses.
pub const NEMESES: &[Nemesis] = &{
    let mut nemeses = [netsplit_nemesis::NONE; NEMESIS_ENTRIES.len()];
    let mut index = 0;
    while index < nemeses.len() {
        nemeses[index] = NEMESIS_ENTRIES[index].1;
        index += 1;
    }
    nemeses
};

/// Decides where a nemesis is selected when the user does not choose one.
#[derive(PartialEq)]
pub(crate) enum Role {
    /// A fault family, or its default nemesis. Swarms can select it, and the comparison has a row for it for each system.
    Family,
    /// A mix of faults, or a special case of a family. Swarms can select it, but a comparison row would duplicate the
    /// family's row.
    Variant,
    /// A nemesis that runs only on request, unless [`crate::plan::default_mix`] lists it.
    Standalone,
}

#[cfg(test)]
mod tests {
    use super::NEMESES;
    use crate::suggestions::{FAULT_ALIASES, did_you_mean};

    #[test]
    fn fault_aliases_resolve_and_do_not_shadow_nemeses() {
        for (alias, name) in FAULT_ALIASES {
            assert!(NEMESES.iter().any(|nemesis| nemesis.name == *name && nemesis.families.contains(name)), "{name}");
            assert!(NEMESES.iter().all(|nemesis| nemesis.name != *alias), "{alias}");
        }
    }

    #[test]
    fn suggests_a_fault_for_a_synonym_or_a_misspelled_alias() {
        for (name, expected) in [("kil", "crash"), ("clock_skew", "skew"), ("freeze", "pause"), ("Crash", "crash")] {
            let suggestion = did_you_mean(name, NEMESES.iter().map(|nemesis| nemesis.name));
            assert_eq!(suggestion, format!(" (did you mean `{expected}`?)"), "{name}");
        }
    }
}
