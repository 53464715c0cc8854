//! Adapts partitions to a single-host cluster, which can be partitioned only from its clients.
//!
//! Nemeses normally partition a system's hosts from each other. A server without peers would never be affected, so
//! every run with only partitions would be vacuous.

use crate::{CLIENTS, Fault, Schedule, Step};

/// Replaces every partition in `schedule` with a partition between the clients and `host`, the cluster's only host.
pub fn partition_from_clients(schedule: Schedule, host: &str) -> Schedule {
    let convert_step = |step: Step| match client_partition(host, &step.fault) {
        // A partition between sides has no target host, so it cannot wait for a sync.
        Some(fault) => Step { mid_sync: false, fault, ..step },
        None => step,
    };
    schedule.into_iter().map(convert_step).collect()
}

fn client_partition(host: &str, fault: &Fault) -> Option<Fault> {
    let (host, clients) = (vec![host.to_owned()], vec![CLIENTS.to_owned()]);
    Some(match fault {
        Fault::Cut { kind, .. } | Fault::CutLinks { kind, .. } | Fault::Isolate { kind, .. } => {
            Fault::Cut { kind: *kind, sides: vec![host, clients] }
        }
        Fault::Flap { kind, period_ms, .. } => {
            Fault::Flap { kind: *kind, sides: vec![host, clients], period_ms: *period_ms }
        }
        Fault::OneWay { from, .. } if *from == host => Fault::OneWay { from: host, to: clients },
        Fault::OneWay { .. } => Fault::OneWay { from: clients, to: host },
        _ => return None,
    })
}

#[cfg(test)]
mod tests {
    use super::partition_from_clients;
    use crate::tests::{ALL_NEMESES, cluster, rng, seconds};
    use crate::{CLIENTS, Cluster};

    #[test]
    fn converts_partitions_to_client_partitions_and_keeps_other_faults() {
        let cluster = Cluster { redis: None, leads: false, ..cluster(1) };
        for nemesis in ALL_NEMESES {
            let schedule = (nemesis.schedule)(&mut rng(1), &cluster, seconds(30));
            for (original_step, converted_step) in schedule.iter().zip(partition_from_clients(schedule.clone(), "n1")) {
                assert_eq!(
                    converted_step.fault.validation_error(&cluster),
                    None,
                    "{}: {}",
                    nemesis.name,
                    converted_step.fault
                );
                assert_eq!(converted_step.fault.family(), original_step.fault.family());
                if original_step.fault.partition_kind().is_none() {
                    assert_eq!(converted_step, *original_step);
                    continue;
                }
                let blocks = |from, to| converted_step.fault.blocks(&[], from, to);
                assert!(blocks("n1", CLIENTS) || blocks(CLIENTS, "n1"), "{}: {}", nemesis.name, converted_step.fault);
            }
        }
    }
}
