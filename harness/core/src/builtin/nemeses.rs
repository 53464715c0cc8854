//! The table of built-in nemeses. Each entry also specifies where the nemesis is selected by default.

use netsplit_nemesis::Nemesis;

/// The built-in nemeses, each with flags that specify where it is selected by default.
pub(crate) const NEMESIS_ENTRIES: &[NemesisEntry] = &[
    family_entry(netsplit_nemesis::NONE),
    variant_entry(netsplit_nemesis::swarm::SWARM),
    family_entry(netsplit_nemesis::partition::PARTITION),
    variant_entry(netsplit_nemesis::partition::HALVES),
    variant_entry(netsplit_nemesis::partition::ISOLATE_ONE),
    variant_entry(netsplit_nemesis::partition::UNIFORM_SIZE),
    variant_entry(netsplit_nemesis::partition::UNIFORM_BLOCK),
    variant_entry(netsplit_nemesis::partition::BRIDGE),
    variant_entry(netsplit_nemesis::partition::MAJORITIES_RING),
    standalone_entry(netsplit_nemesis::mid_write::MID_WRITE),
    standalone_entry(netsplit_nemesis::mid_message::MID_MESSAGE),
    standalone_entry(netsplit_nemesis::mid_message::MID_MESSAGE_CRASH),
    variant_entry(netsplit_nemesis::swizzle::SWIZZLE),
    family_entry(netsplit_nemesis::one_way::ONE_WAY),
    variant_entry(netsplit_nemesis::one_way::ONE_WAY_LINK),
    family_entry(netsplit_nemesis::flapping::FLAPPING),
    family_entry(netsplit_nemesis::crash::CRASH),
    family_entry(netsplit_nemesis::crash::ROLLING_RESTART),
    standalone_entry(netsplit_nemesis::crash::FAST_RESTART),
    standalone_entry(netsplit_nemesis::crash::STAGGERED_RESTART),
    family_entry(netsplit_nemesis::power::POWER_LOSS),
    standalone_entry(netsplit_nemesis::power::BLACKOUT),
    family_entry(netsplit_nemesis::power::AMNESIA),
    family_entry(netsplit_nemesis::pause::PAUSE),
    family_entry(netsplit_nemesis::leader::LEADER),
    standalone_entry(netsplit_nemesis::depose::DEPOSE),
    standalone_entry(netsplit_nemesis::interleave::INTERLEAVE),
    family_entry(netsplit_nemesis::skew::SKEW),
    family_entry(netsplit_nemesis::slow::SLOW),
    family_entry(netsplit_nemesis::message_faults::BANDWIDTH),
    family_entry(netsplit_nemesis::message_faults::LOSS),
    family_entry(netsplit_nemesis::message_faults::DUPLICATION),
    family_entry(netsplit_nemesis::message_faults::REORDERING),
    standalone_entry(netsplit_nemesis::message_faults::LATE_MESSAGES),
    family_entry(netsplit_nemesis::message_faults::CORRUPTION),
    family_entry(netsplit_nemesis::disk::DISK_FULL),
    family_entry(netsplit_nemesis::disk::FAILED_SYNC),
    family_entry(netsplit_nemesis::disk::LYING_SYNC),
    family_entry(netsplit_nemesis::disk::SLOW_DISK),
    family_entry(netsplit_nemesis::disk::BIT_FLIP),
    standalone_entry(netsplit_nemesis::uneven_disks::UNEVEN_DISKS),
    standalone_entry(netsplit_nemesis::uneven_disks::BUSY_DISKS),
    standalone_entry(netsplit_nemesis::idle_periods::IDLE_PERIODS),
    variant_entry(netsplit_nemesis::application::RESET),
    variant_entry(netsplit_nemesis::application::BLACK_HOLE),
    standalone_entry(netsplit_nemesis::application::STOP),
    standalone_entry(netsplit_nemesis::application::ROLLING_DEPLOY),
    standalone_entry(netsplit_nemesis::application::KILL_CHILD),
    standalone_entry(netsplit_nemesis::application::CALLS),
    standalone_entry(netsplit_nemesis::application::CLOCK_STEP),
    standalone_entry(netsplit_nemesis::application::COMMAND),
    standalone_entry(netsplit_nemesis::application::UPGRADE),
    standalone_entry(netsplit_nemesis::application::DNS),
    standalone_entry(netsplit_nemesis::application::NEW_ADDRESS),
    standalone_entry(netsplit_nemesis::each_node::ISOLATE_EACH),
    standalone_entry(netsplit_nemesis::each_node::POWER_OFF_EACH),
    standalone_entry(netsplit_nemesis::application::APPLICATION),
    standalone_entry(netsplit_nemesis::chain::CHAIN),
    standalone_entry(netsplit_nemesis::disk_speeds::DISK_SPEEDS),
    standalone_entry(netsplit_nemesis::hooks::THRESHOLDS),
];

/// The built-in nemeses.
pub const NEMESES: &[Nemesis] = &{
    let mut nemeses = [netsplit_nemesis::NONE; NEMESIS_ENTRIES.len()];
    let mut index = 0;
    while index < nemeses.len() {
        nemeses[index] = NEMESIS_ENTRIES[index].nemesis;
        index += 1;
    }
    nemeses
};

/// A nemesis, with flags that specify where it is selected when the user does not choose a nemesis.
#[derive(Clone, Copy)]
pub(crate) struct NemesisEntry {
    pub(crate) nemesis: Nemesis,
    /// Whether swarm runs can select this nemesis.
    pub(crate) in_swarms: bool,
    /// Whether the comparison of systems has a row for this nemesis.
    pub(crate) in_comparison: bool,
}

/// Creates the entry for a fault family, or for the family's default nemesis. Swarms can select it, and the comparison
/// has a row for it for each system.
const fn family_entry(nemesis: Nemesis) -> NemesisEntry {
    NemesisEntry { nemesis, in_swarms: true, in_comparison: true }
}

/// Creates the entry for a mix of faults, or for a special case of a family. Swarms can select it, but a comparison row
/// would duplicate the family's row.
const fn variant_entry(nemesis: Nemesis) -> NemesisEntry {
    NemesisEntry { nemesis, in_swarms: true, in_comparison: false }
}

/// Creates the entry for a nemesis that runs only on request, unless [`crate::plan::default_mix`] lists it.
const fn standalone_entry(nemesis: Nemesis) -> NemesisEntry {
    NemesisEntry { nemesis, in_swarms: false, in_comparison: false }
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
