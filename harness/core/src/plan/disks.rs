//! Separates the normal speed of a plan's disks, which is a condition of the run, from its slow disks, which belong to
//! the `slow` fault family.

use crate::plan::case::Case;
use crate::plan::{DEFAULT_SYNC_LATENCY, Plan, to_millis};

/// A disk with at least this fsync latency is slow even if all other disks match it. The disk nemeses generate no
/// shorter latency, so their disks stay slow when shrinking removes the other nodes.
const MIN_SLOW_SYNC_MS: u64 = 30;

/// The fsync latency of the disks that are not slow.
pub(crate) struct NormalDisks {
    /// The latency if every host has an entry in [`Plan::syncs_ms`]. Otherwise, normal disks have no entry.
    listed_ms: Option<u64>,
}

impl NormalDisks {
    pub(crate) fn of(case: &Case) -> NormalDisks {
        let fastest_ms = case.syncs_ms.values().copied().min();
        let lists_every_host = || case.cluster().hosts().iter().all(|host| case.syncs_ms.contains_key(host));
        NormalDisks { listed_ms: fastest_ms.filter(|ms| *ms < MIN_SLOW_SYNC_MS && lists_every_host()) }
    }

    pub(crate) fn sync_ms(&self) -> u64 {
        self.listed_ms.unwrap_or(to_millis(DEFAULT_SYNC_LATENCY))
    }

    /// Returns the hosts of `plan` whose disks are slow.
    pub(crate) fn slow_hosts(&self, plan: &Plan) -> Vec<String> {
        let slow_disks = plan.syncs_ms.iter().filter(|(_, ms)| self.listed_ms != Some(**ms));
        slow_disks.map(|(host, _)| host.clone()).collect()
    }

    /// Returns `plan` with normal disks on `hosts`.
    pub(crate) fn restore(&self, plan: &Plan, hosts: &[String]) -> Plan {
        let mut plan = plan.clone();
        for host in hosts {
            match self.listed_ms {
                None => plan.syncs_ms.remove(host),
                Some(ms) => plan.syncs_ms.insert(host.clone(), ms),
            };
        }
        plan
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::plan::Config;
    use crate::registry::Registry;

    /// Returns a case without faults that gives `n1`, `n2` and `redis`, in this order, the listed latencies.
    fn case_with_disks(syncs_ms: &[u64]) -> Case {
        let config = Config { system: "redis".into(), nemesis: "none".into(), nodes: 2, ..Config::default() };
        let case = Case::generate(1, &config, &Registry::builtin()).unwrap();
        let syncs_ms = ["n1", "n2", "redis"].map(String::from).into_iter().zip(syncs_ms.iter().copied()).collect();
        case.with_plan(Plan { syncs_ms, ..case.plan.clone() }).unwrap()
    }

    #[test]
    fn equal_disks_of_ordinary_speed_are_not_a_fault() {
        for (syncs_ms, expected) in [
            (&[][..], None),
            (&[1, 1, 1], None),
            (&[29, 29, 29], None),
            (&[30, 30, 30], Some("fsync takes 30 ms on n1, 30 ms on n2, 30 ms on redis")),
            (&[20, 20], Some("fsync takes 20 ms on n1, 20 ms on n2")),
            (&[80], Some("fsync takes 80 ms on n1, 6 ms on the other nodes")),
            (&[80, 1, 1], Some("fsync takes 80 ms on n1, 1 ms on the other nodes")),
        ] {
            let case = case_with_disks(syncs_ms);
            assert_eq!(case.describe_slow_disks().as_deref(), expected);
            assert_eq!(case.families().contains(&"slow"), expected.is_some(), "{syncs_ms:?}");
        }
    }

    #[test]
    fn a_restored_disk_is_as_fast_as_the_other_disks() {
        for (before, after) in [(&[80, 1, 1][..], &[1, 1, 1][..]), (&[80, 80, 80], &[])] {
            let case = case_with_disks(before);
            let normal_disks = NormalDisks::of(&case);
            let restored = normal_disks.restore(&case, &normal_disks.slow_hosts(&case));
            assert_eq!(restored.syncs_ms, case_with_disks(after).syncs_ms);
        }
    }
}
