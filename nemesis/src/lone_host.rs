//! Cuts in a cluster of one host, which has nobody but the clients to be cut off from.
//!
//! Nemeses cut the hosts of a system off from one another. A server without peers would never be hit, and every run under cuts alone
//! would be vacuous.

use crate::{CLIENTS, Fault, Schedule, Step};

/// The same faults, with every cut between `host`, the only one of its cluster, and the clients.
pub fn cut_from_clients(schedule: Schedule, host: &str) -> Schedule {
    let turned = |step: Step| match between_clients_and(host, &step.fault) {
        // A cut between sides aims at nobody whose write it could wait for.
        Some(fault) => Step { mid_sync: false, fault, ..step },
        None => step,
    };
    schedule.into_iter().map(turned).collect()
}

fn between_clients_and(host: &str, fault: &Fault) -> Option<Fault> {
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
        Fault::Crash { .. }
        | Fault::PowerLoss { .. }
        | Fault::Amnesia { .. }
        | Fault::Pause { .. }
        | Fault::Interleave { .. }
        | Fault::Skew { .. }
        | Fault::Slow { .. }
        | Fault::Weather { .. }
        | Fault::Throttle { .. }
        | Fault::Disk { .. }
        | Fault::FlipBit { .. } => return None,
    })
}

#[cfg(test)]
mod tests {
    use super::cut_from_clients;
    use crate::tests::{ALL, cluster, rng, seconds};
    use crate::{CLIENTS, Cluster};

    #[test]
    fn every_cut_of_a_lone_host_is_between_it_and_the_clients_and_other_faults_stay() {
        let cluster = Cluster { redis: None, leads: false, ..cluster(1) };
        for nemesis in ALL {
            let drawn = (nemesis.schedule)(&mut rng(1), &cluster, seconds(30));
            for (before, after) in drawn.iter().zip(cut_from_clients(drawn.clone(), "n1")) {
                assert_eq!(after.fault.flaw(&cluster), None, "{}: {}", nemesis.name, after.fault);
                assert_eq!(after.fault.family(), before.fault.family());
                if before.fault.cut_kind().is_none() {
                    assert_eq!(after, *before);
                    continue;
                }
                let blocks = |from, to| after.fault.blocks(&[], from, to);
                assert!(blocks("n1", CLIENTS) || blocks(CLIENTS, "n1"), "{}: {}", nemesis.name, after.fault);
            }
        }
    }
}
