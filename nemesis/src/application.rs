//! Nemeses for the faults that occur between an application and its dependencies, and during its deployment.

use rand::RngExt;
use rand::seq::IndexedRandom;
use rand_chacha::ChaCha8Rng;

pub use crate::episodes::fault_per_episode;
use crate::episodes::{Episode, generate_episodes, into_schedule};
use crate::target::TargetSpec;
use crate::target::TargetSpec::{AllNodes, OneNode};
use crate::{Fault, Nemesis, Phase, Schedule, Skew};

/// Resets connections while both ends keep running, as a load balancer or a proxy does when it restarts.
pub const RESET: Nemesis = Nemesis {
    name: "reset",
    about: "resets one or all of a node's connections to other hosts",
    families: &["connection"],
    schedule: |rng, cluster, phase| {
        brief_faults(rng, phase, |rng| Fault::Reset {
            hosts: OneNode.select(rng, cluster),
            peers: Vec::new(),
            connection: random_connection(rng),
        })
    },
};

/// Silently drops the packets of open connections, as a NAT gateway does when it forgets them.
pub const BLACK_HOLE: Nemesis = Nemesis {
    name: "black-hole",
    about: "silently drops the packets of one or all of a node's open connections",
    families: &["connection"],
    schedule: |rng, cluster, phase| {
        fault_per_episode(rng, phase, |rng| Fault::BlackHole {
            hosts: OneNode.select(rng, cluster),
            peers: Vec::new(),
            connection: random_connection(rng),
        })
    },
};

/// Kills one child process, as the kernel does when a machine runs out of memory.
pub const KILL_CHILD: Nemesis = Nemesis {
    name: "kill-child",
    about: "kills one child process of a node (real programs)",
    families: &["kill-child"],
    schedule: |rng, cluster, phase| {
        brief_faults(rng, phase, |rng| Fault::KillChild {
            hosts: OneNode.select(rng, cluster),
            child: rng.random_range(0..12),
        })
    },
};

/// Steps clocks by a large amount, as a wrong time zone or the first correction after a long outage does.
pub const CLOCK_STEP: Nemesis = Nemesis {
    name: "clock-step",
    about: "sets the clock of one node or all nodes ahead or back by a minute to a day",
    families: &["skew"],
    schedule: |rng, cluster, phase| {
        let target_specs = [OneNode, OneNode, AllNodes];
        fault_per_episode(rng, phase, |rng| {
            let step_ms = 60_000 * CLOCK_STEP_MINUTES.choose(rng).expect("the list is not empty");
            let clock = Skew::Jump(if rng.random() { step_ms } else { -step_ms });
            Fault::Skew { hosts: TargetSpec::select_from_any(&target_specs, rng, cluster), clock }
        })
    },
};

/// The sizes of clock steps in minutes. One hour is the most common error in practice.
const CLOCK_STEP_MINUTES: [i64; 5] = [1, 10, 60, 60, 24 * 60];

/// Makes host name lookups fail.
pub const DNS: Nemesis = Nemesis {
    name: "dns",
    about: "makes the host name lookups of one node or all nodes fail (real programs)",
    families: &["dns", "connection"],
    schedule: |rng, cluster, phase| {
        let mut faults = Vec::new();
        for Episode { at_ms, lasts_ms } in generate_episodes(rng, phase) {
            let hosts = TargetSpec::select_from_any(&[OneNode, AllNodes], rng, cluster);
            faults.push((at_ms, lasts_ms, Fault::Dns { hosts: hosts.clone() }));
            // A program with a connection pool looks up a name only when it has to reconnect.
            faults.push((at_ms, lasts_ms, Fault::Reset { hosts, peers: Vec::new(), connection: None }));
        }
        into_schedule(faults)
    },
};

/// Restarts nodes at new IP addresses, as an orchestrator does when it replaces a container.
pub const NEW_ADDRESS: Nemesis = Nemesis {
    name: "new-address",
    about: "gracefully stops one node and restarts it at a new IP address (real programs)",
    families: &["new-address"],
    schedule: |rng, cluster, phase| {
        fault_per_episode(rng, phase, |rng| Fault::Stop {
            hosts: OneNode.select(rng, cluster),
            grace_ms: None,
            version: None,
            new_address: true,
        })
    },
};

/// Runs one scenario of faults per seed. The scenarios depend on the config, so the planner generates the schedule.
pub const APPLICATION: Nemesis = Nemesis {
    name: "application",
    about: "aims a few faults at one service or link of your application, and at a different one for each seed",
    families: &[],
    schedule: |_, _, _| Vec::new(),
};

/// Fails each kind of call between services. The harness generates the faults, because they depend on a fault-free run.
pub const CALLS: Nemesis = Nemesis {
    name: "calls",
    about: "fails each kind of call between services, before and after the server handles it (real programs)",
    families: &["call"],
    schedule: |_, _, _| Schedule::new(),
};

/// Runs the fault commands of the config. The harness generates the faults, because they depend on the config.
pub const COMMAND: Nemesis = Nemesis {
    name: "command",
    about: "runs the actions that a system declares, or the `fault_commands` of a config",
    families: &["command"],
    schedule: |_, _, _| Schedule::new(),
};

/// Deploys the versions of the config. The harness generates the faults, because they depend on the config.
pub const UPGRADE: Nemesis = Nemesis {
    name: "upgrade",
    about: "restarts nodes into a version from the config's `versions` table, and may roll back (real programs)",
    families: &["upgrade"],
    schedule: |_, _, _| Schedule::new(),
};

/// The maximum duration of a fault that acts once, in milliseconds.
const BRIEF_FAULT_MS: u64 = 500;

/// The downtime of a node during a deployment, in milliseconds.
const DEPLOY_DOWNTIME_MS: std::ops::RangeInclusive<u64> = 100..=1000;

/// Schedules `faults` in order, one in each equal slot of the main phase. The last slot stays free, so that the last
/// program has time to exit.
pub fn spread_over_phase(rng: &mut ChaCha8Rng, phase: Phase, faults: Vec<Fault>) -> Schedule {
    let length_ms = phase.length_ms();
    let slot_ms = length_ms / (faults.len() as u64 + 1);
    into_schedule(faults.into_iter().zip(0..).map(|(fault, slot_index)| {
        let at_ms = slot_index * slot_ms + rng.random_range(slot_ms / 4..=slot_ms / 2);
        (at_ms, rng.random_range(DEPLOY_DOWNTIME_MS).min(slot_ms / 2).max(1), fault)
    }))
}

/// Generates a schedule of faults that act once. The rest of each episode is left for recovery.
fn brief_faults(rng: &mut ChaCha8Rng, phase: Phase, generate: impl FnMut(&mut ChaCha8Rng) -> Fault) -> Schedule {
    let mut schedule = fault_per_episode(rng, phase, generate);
    for step in &mut schedule {
        step.lasts_ms = step.lasts_ms.min(BRIEF_FAULT_MS);
    }
    schedule
}

/// Selects all connections, or one of the most recently used connections, which are the most likely to be in use.
fn random_connection(rng: &mut ChaCha8Rng) -> Option<u32> {
    *[None, None, Some(0), Some(0), Some(1), Some(2)].choose(rng).expect("the list is not empty")
}
