//! Swarm testing: each seed gets a different mix of fault families, each at a different rate.
//!
//! Omitting some features finds more bugs than always using all of them, because one feature can hide the bugs of
//! another (Groce, Zhang, Eide, Chen & Regehr, "Swarm Testing", ISSTA 2012). For example, a cluster that is always
//! partitioned never makes enough progress to lose a write in a crash.

use std::collections::BTreeSet;
use std::time::Duration;

use rand::RngExt;
use rand::seq::IndexedRandom;
use rand_chacha::ChaCha8Rng;
use serde::{Deserialize, Serialize};

use crate::{Nemesis, Schedule};

/// Selects a different mix of nemeses for each seed. The mix depends on the system, so this nemesis has no schedule of
/// its own.
pub const SWARM: Nemesis = Nemesis {
    name: "swarm",
    about: "a different mix of the tolerated fault families for each seed, at varying rates (all families with \
         `--unclaimed-faults`)",
    families: &[],
    schedule: |_, _, _| Schedule::new(),
};

/// The range for the fault-free time between faults of one family, in thousandths of the default. It favors long gaps
/// because several families are active at once.
const GAP_SCALE_PERMILLE: std::ops::RangeInclusive<u32> = 500..=5000;

/// One nemesis in a swarm, and its fault rate.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct SwarmMember {
    /// The name of the nemesis.
    pub nemesis: String,
    /// The scale of the fault-free periods between its faults, in thousandths of the default.
    pub calm_permille: u32,
}

impl SwarmMember {
    /// Returns the approximate number of seconds from one fault to the next: a mean duration of 3 s plus a scaled mean
    /// gap of 2.5 s.
    pub fn mean_interval_secs(&self) -> u32 {
        3 + 25 * self.calm_permille / 10_000
    }
}

/// Enables a random subset of the `allowed_families` families. For each enabled family, chooses a nemesis from
/// `nemeses` that generates only faults of enabled families.
pub fn generate_mix(rng: &mut ChaCha8Rng, allowed_families: &BTreeSet<&str>, nemeses: &[&Nemesis]) -> Vec<SwarmMember> {
    let enabled_families = choose_families(rng, allowed_families);
    let mut members = Vec::new();
    for family in &enabled_families {
        let candidates: Vec<&Nemesis> = nemeses
            .iter()
            .copied()
            .filter(|nemesis| nemesis.families.first() == Some(family))
            .filter(|nemesis| nemesis.families.iter().all(|family| enabled_families.contains(family)))
            .collect();
        let calm_permille = rng.random_range(GAP_SCALE_PERMILLE);
        members.extend(
            candidates.choose(rng).map(|nemesis| SwarmMember { nemesis: nemesis.name.to_owned(), calm_permille }),
        );
    }
    members
}

/// Returns the time at the start of a phase of `length` in which `mix` injects no fault.
///
/// The faults of a large mix overlap without a break, so a system that one fault can stop would never get to work.
pub fn lead_in(mix: &[SwarmMember], length: Duration) -> Duration {
    if mix.len() > MAX_SMALL_MIX_FAMILIES { length / 4 } else { Duration::ZERO }
}

/// With at least this many allowed families, a mix contains either a few of them or most of them.
const MIN_FAMILIES_FOR_BIMODAL_MIX: usize = 5;

/// The maximum number of families in a small mix.
const MAX_SMALL_MIX_FAMILIES: usize = 3;

/// Chooses the enabled families, so that each family is enabled for about half of the seeds.
///
/// With many families, independent coin flips would almost always enable about half of them, and the system would do
/// little but restart. A mix therefore contains either a few families or most of them.
fn choose_families<'f>(rng: &mut ChaCha8Rng, allowed_families: &BTreeSet<&'f str>) -> BTreeSet<&'f str> {
    let candidates: Vec<&str> = allowed_families.iter().copied().collect();
    if candidates.len() <= 1 {
        return candidates.into_iter().collect();
    }
    if candidates.len() < MIN_FAMILIES_FOR_BIMODAL_MIX {
        return candidates.into_iter().filter(|_| rng.random()).collect();
    }
    if rng.random() {
        let count = rng.random_range(1..=MAX_SMALL_MIX_FAMILIES);
        return candidates.sample(rng, count).copied().collect();
    }
    // A small mix has two families on average. This rate enables each family for 45% of all seeds.
    let enable_percent = 90 - 200 / u32::try_from(candidates.len()).unwrap_or(u32::MAX);
    candidates.into_iter().filter(|_| rng.random_ratio(enable_percent, 100)).collect()
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;
    use crate::tests::{ALL_NEMESES, rng};

    #[test]
    fn each_allowed_family_appears_in_about_half_of_the_seeds() {
        let few_families: BTreeSet<&str> = ["partition", "crash", "pause", "skew", "loss"].into();
        // Exclude families whose nemeses all generate faults of a second family, because they appear less often.
        let many_families: BTreeSet<&str> = ALL_NEMESES
            .iter()
            .filter(|nemesis| nemesis.families.len() == 1)
            .map(|nemesis| nemesis.families[0])
            .collect();
        assert!(many_families.len() > 12);
        for allowed_families in [few_families, many_families] {
            assert_each_family_is_enabled_for_about_half_of_seeds(&allowed_families);
        }
    }

    #[test]
    fn single_allowed_family_is_always_enabled() {
        let mix_for_seed = |seed| generate_mix(&mut rng(seed), &["partition"].into(), &[&crate::partition::HALVES]);
        assert!((0..20).all(|seed| mix_for_seed(seed).len() == 1));
    }

    fn assert_each_family_is_enabled_for_about_half_of_seeds(allowed_families: &BTreeSet<&str>) {
        let family = |name: &str| {
            ALL_NEMESES.iter().find(|nemesis| nemesis.name == name).expect("the family was selected").families
        };
        let mut counts: BTreeMap<&str, usize> = BTreeMap::new();
        for seed in 0..1000 {
            let members = generate_mix(&mut rng(seed), allowed_families, &ALL_NEMESES.iter().collect::<Vec<_>>());
            let families: BTreeSet<&str> = members.iter().flat_map(|member| family(&member.nemesis)).copied().collect();
            assert!(families.is_subset(allowed_families), "{families:?}");
            for family in families {
                *counts.entry(family).or_default() += 1;
            }
        }
        for family in allowed_families {
            assert!((400..=600).contains(&counts[family]), "{family} appears in {} of 1000 mixes", counts[family]);
        }
    }
}
