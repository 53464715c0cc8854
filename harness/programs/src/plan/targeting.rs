//! Applies the config keys `never_crash`, `never_fault` and `fault_targets` to generated faults.
//!
//! Nemeses do not know about these keys. Each generated fault is narrowed to the hosts that it may affect, moved to
//! another host, or removed. Hand-written schedules are not changed.

use netsplit_nemesis::{CLIENTS, Fault, Schedule, Step, Target, program_fault};
use rand::seq::IndexedRandom;
use rand_chacha::ChaCha8Rng;

use crate::config_types::ProgramCluster;

/// The nodes that generated faults may affect.
#[derive(Clone, Debug, Default)]
pub(crate) struct Targeting {
    nodes: Vec<String>,
    client_facing: Vec<String>,
    never_crash: Vec<String>,
    never_fault: Vec<String>,
    /// The only nodes that faults are aimed at, or `None` if the config has no `fault_targets`.
    only: Option<Vec<String>>,
}

impl Targeting {
    /// Resolves the service names in `config` to the members of `nodes`.
    pub(crate) fn new(config: &ProgramCluster, nodes: &[String]) -> Targeting {
        let resolve = |names: &[String]| names.iter().flat_map(|name| config.service_nodes(name, nodes)).collect();
        let application = &config.application;
        Targeting {
            nodes: nodes.to_vec(),
            client_facing: config.client_facing_nodes(nodes),
            never_crash: resolve(&application.never_crash),
            never_fault: resolve(&application.never_fault),
            only: (!application.fault_targets.is_empty()).then(|| resolve(&application.fault_targets)),
        }
    }

    /// Returns whether a fault may be aimed at `host`.
    pub(crate) fn may_target(&self, host: &str) -> bool {
        !self.is_exempt(host) && self.only.as_ref().is_none_or(|only| only.iter().any(|node| node == host))
    }

    /// Returns whether a fault may stop the processes of `host`.
    pub(crate) fn may_stop(&self, host: &str) -> bool {
        self.may_target(host) && !self.never_crash.iter().any(|node| node == host)
    }

    /// Returns whether a fault may be aimed at the link between two hosts.
    pub(crate) fn may_target_link(&self, a: &str, b: &str) -> bool {
        !self.is_exempt(a) && !self.is_exempt(b) && (self.may_target(a) || self.may_target(b))
    }

    fn is_exempt(&self, host: &str) -> bool {
        self.never_fault.iter().any(|node| node == host)
    }

    /// Returns the faults of `schedule` in a form that the config allows.
    pub(crate) fn restrict(&self, schedule: Schedule, rng: &mut ChaCha8Rng) -> Schedule {
        if self.never_crash.is_empty() && self.never_fault.is_empty() && self.only.is_none() {
            return schedule;
        }
        let steps = schedule.into_iter().map(|step| Step { fault: self.restrict_fault(step.fault, rng), ..step });
        steps.filter(|step| !step.fault.is_noop()).collect()
    }

    fn restrict_fault(&self, mut fault: Fault, rng: &mut ChaCha8Rng) -> Fault {
        let kills_processes = fault.kills_processes();
        let is_allowed = |host: &str| if kills_processes { self.may_stop(host) } else { self.may_target(host) };
        if let Fault::Reset { hosts, peers, .. }
        | Fault::BlackHole { hosts, peers, .. }
        | Fault::Call { hosts, to: peers, .. } = &mut fault
            && !peers.is_empty()
            && hosts.iter().all(|target| matches!(target, Target::Host(_)))
        {
            hosts.retain(|host| {
                let host = host.to_string();
                (!kills_processes || is_allowed(&host)) && peers.iter().any(|peer| self.may_target_link(&host, peer))
            });
            peers.retain(|peer| hosts.iter().all(|host| self.may_target_link(&host.to_string(), peer)));
            return fault;
        }
        match &mut fault {
            Fault::Cut { sides, .. } | Fault::Flap { sides, .. } => self.restrict_sides(sides),
            Fault::CutLinks { links, .. } => links.retain(|(a, b)| self.may_target_link(a, b)),
            Fault::OneWay { from, to } => {
                to.retain(|receiver| from.iter().any(|sender| self.may_target_link(sender, receiver)));
                from.retain(|sender| to.iter().all(|receiver| self.may_target_link(sender, receiver)));
            }
            // These faults can depend on the service, such as a version to start, so they never move to another host.
            program_fault!() => return fault.with_targets(self.allowed_targets(&fault, is_allowed)),
            Fault::Isolate { .. }
            | Fault::Crash { .. }
            | Fault::PowerLoss { .. }
            | Fault::Amnesia { .. }
            | Fault::Replace { .. }
            | Fault::Restore { .. }
            | Fault::Leave { .. }
            | Fault::Pause { .. }
            | Fault::Interleave { .. }
            | Fault::Skew { .. }
            | Fault::Slow { .. }
            | Fault::Weather { .. }
            | Fault::Throttle { .. }
            | Fault::Disk { .. }
            | Fault::FlipBit { .. } => {
                let mut targets = self.allowed_targets(&fault, is_allowed);
                if targets.is_empty() {
                    let candidates: Vec<&String> = self.nodes.iter().filter(|node| is_allowed(node)).collect();
                    targets.extend(candidates.choose(rng).map(|node| Target::Host((*node).clone())));
                }
                return fault.with_targets(targets);
            }
        }
        fault
    }

    /// Returns the allowed targets of `fault`. A target that is resolved during the run is allowed only if every node
    /// that it can resolve to is allowed.
    fn allowed_targets(&self, fault: &Fault, is_allowed: impl Fn(&str) -> bool) -> Vec<Target> {
        let is_safe = |target: &&Target| match target {
            Target::Host(host) => is_allowed(host),
            Target::Leader | Target::NextLeader => self.client_facing.iter().all(|node| is_allowed(node)),
            Target::Sender | Target::Receiver => self.nodes.iter().all(|node| is_allowed(node)),
        };
        fault.targets().iter().filter(is_safe).cloned().collect()
    }

    /// Narrows a partition so that every blocked link is an allowed link. A host on no side reaches every host.
    fn restrict_sides(&self, sides: &mut Vec<Vec<String>>) {
        for side in sides.iter_mut() {
            side.retain(|host| !self.is_exempt(host));
        }
        if self.only.is_none() {
            return;
        }
        let has_target = |side: &Vec<String>| side.iter().any(|host| host != CLIENTS && self.may_target(host));
        let mut targets = sides.iter().position(has_target).map_or_default(|index| sides.remove(index));
        targets.retain(|host| self.may_target(host));
        *sides = vec![targets, sides.concat()];
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use netsplit_core::registry::NEMESES;
    use netsplit_nemesis::{Cluster, Phase};
    use netsplit_runtime::node::rng::labeled_rng;

    use super::*;

    fn names(names: &[&str]) -> Vec<String> {
        names.iter().map(|name| (*name).to_owned()).collect()
    }

    #[test]
    fn no_nemesis_affects_a_protected_host() {
        let nodes = names(&["api", "db", "metrics", "payments", "worker"]);
        let cluster = Cluster { nodes: nodes.clone(), redis: None, leads: true };
        let phase = Phase { length: Duration::from_secs(30), calm_permille: 1000 };
        for only in [None, Some(names(&["db", "payments"]))] {
            let targeting = Targeting {
                nodes: nodes.clone(),
                client_facing: names(&["payments"]),
                never_crash: names(&["payments"]),
                never_fault: names(&["metrics"]),
                only: only.clone(),
            };
            let is_target = |host: &str| only.is_none() || ["db", "payments"].contains(&host);
            let mut fault_count = 0;
            for (nemesis, seed) in NEMESES.iter().flat_map(|nemesis| (0..5).map(move |seed| (nemesis, seed))) {
                let rng = &mut labeled_rng(seed, nemesis.name);
                for Step { fault, .. } in targeting.restrict((nemesis.schedule)(rng, &cluster, phase), rng) {
                    fault_count += 1;
                    assert_eq!(fault.validation_error(&cluster), None);
                    let message = ("metrics".to_owned(), "metrics".to_owned());
                    let hosts = fault.resolve_targets_with_message(Some("payments"), Some(&message));
                    assert!(!hosts.contains(&"metrics".to_owned()), "{fault}");
                    assert!(!fault.kills_processes() || hosts.iter().all(|host| host != "payments" && is_target(host)));
                    for (a, b) in nodes.iter().flat_map(|a| nodes.iter().map(move |b| (a, b))) {
                        let is_allowed = a != "metrics" && b != "metrics" && (is_target(a) || is_target(b));
                        assert!(is_allowed || !fault.blocks(&[], a, b), "{fault}");
                    }
                }
            }
            assert!(fault_count > 500, "only {fault_count} faults remain");
        }
    }
}
