//! Process pauses, such as those caused by `SIGSTOP`, a long garbage collection or a VM migration.
//!
//! The process does not notice the pause. When it resumes, its timers and leases have expired, but it may still believe
//! that it is the leader.

use crate::episodes::fault_per_episode_mid_sync;
use crate::target::TargetSpec;
use crate::{Fault, Nemesis};

/// Pauses processes and later resumes them.
pub const PAUSE: Nemesis = Nemesis {
    name: "pause",
    about: "pauses and resumes the processes on one host, the leader, a minority, a majority, all nodes, or Redis",
    families: &["pause"],
    schedule: |rng, cluster, phase| {
        let target_specs = [
            TargetSpec::AnyHost,
            TargetSpec::AnyHost,
            TargetSpec::Leader,
            TargetSpec::Minority,
            TargetSpec::Majority,
            TargetSpec::AllNodes,
        ];
        fault_per_episode_mid_sync(rng, phase, |rng| Fault::Pause {
            hosts: TargetSpec::select_from_any(&target_specs, rng, cluster),
        })
    },
};
