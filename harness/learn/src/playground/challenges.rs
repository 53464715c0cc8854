//! The challenges. A challenge is solved if the run of its design has had the requested anomaly.

use super::run::DesignRun;
use super::scenario::PageState;
use super::{Playground, Result, plan};
use netsplit_compare::metrics::anomaly::{Anomaly, DUPLICATE_ALIAS, LOST_WRITE, STALE_READ};

pub(super) struct Challenge {
    /// The name in an address.
    pub(super) name: &'static str,
    pub(super) title: &'static str,
    pub(super) system: &'static str,
    /// How the design works, and what the student has to achieve.
    pub(super) task: &'static str,
    anomaly: &'static str,
    /// The only fault family that a solution may use, if the task names one.
    only_family: Option<&'static str>,
    pub(super) hint: &'static str,
    /// The solution, or the best attempt if there is none. `LINK` is the link to the page `soup`.
    pub(super) steps: &'static [&'static str],
    /// Why the steps work, or why no steps can.
    pub(super) explanation: &'static str,
    pub(super) is_possible: bool,
}

impl Challenge {
    /// Returns whether the run has a kind of fault that the task rules out.
    pub(super) fn is_cheated_by(&self, run: &DesignRun) -> bool {
        let mut families = run.trial.case.schedule.iter().map(|step| step.fault.family());
        self.only_family.is_some_and(|allowed| families.any(|family| family != allowed))
    }

    /// Simulates the first `step_count` steps of a scenario, and returns whether they solve the challenge.
    pub(super) fn is_solved_after(
        &self,
        playground: &Playground,
        scenario: &PageState,
        step_count: usize,
    ) -> Result<bool> {
        let beginning = scenario.with_steps(scenario.steps.iter().take(step_count).cloned().collect());
        if beginning.requests().next().is_none() {
            return Ok(false);
        }

        let case = plan::cases(playground, &beginning)?.remove(0);
        Ok(self.is_solved_by(&beginning, &DesignRun::new(playground, case)?))
    }

    /// Returns whether the anomaly has happened by the end of the steps. The run continues after them.
    pub(super) fn is_solved_by(&self, scenario: &PageState, run: &DesignRun) -> bool {
        let now_ms = DesignRun::now_ms(scenario, std::slice::from_ref(run));
        let is_solution = |anomaly: &Anomaly| {
            anomaly.name == self.anomaly && anomaly.key.is_some() && run.has_happened(anomaly, now_ms)
        };
        !self.is_cheated_by(run) && run.anomalies.iter().any(is_solution)
    }
}

pub(super) static CHALLENGES: [Challenge; 8] = [
    Challenge {
        name: "stale-quorum",
        title: "Get a stale read from a quorum",
        system: "quorum:r=1:w=1",
        task: "Every node stores every link, but a read or a write waits for only one node. Make a read miss a write \
               that was acknowledged.",
        anomaly: STALE_READ,
        only_family: None,
        hint: "A node that the update cannot reach still serves reads.",
        steps: &["create n1 soup", "partition n3", "update n1 LINK pizza", "read n3 LINK"],
        explanation: "The write waited only for n1, and the read asked only n3. A read is sure to meet a write only if R + W \
                      is greater than the number of nodes. Compare with the design quorum, where both are 2.",
        is_possible: true,
    },
    Challenge {
        name: "stale-cache",
        title: "Get a stale read from a cache",
        system: "redis-cache",
        task: "One Redis server stores the links, and every node caches them. Make a read miss a write that was \
               acknowledged.",
        anomaly: STALE_READ,
        only_family: None,
        hint: "A node learns about an update from a message. What does it return if it is cut off?",
        steps: &["create n1 soup", "read n3 LINK", "partition n3", "update n1 LINK pizza", "read n3 LINK"],
        explanation: "n3 missed the update and could not ask Redis, so it served its cached page. The design redis has no \
                      cache, and refuses this read instead.",
        is_possible: true,
    },
    Challenge {
        name: "lost-write",
        title: "Lose an acknowledged write",
        system: "redis-everysec",
        task: "Redis acknowledges a write at once, and syncs its file to the disk once per second. Make it forget a write \
               that it has acknowledged.",
        anomaly: LOST_WRITE,
        only_family: None,
        hint: "A crash is not enough, because the operating system still has the file in its memory.",
        steps: &["create n1 soup", "power-off redis"],
        explanation: "The write was only in memory when the power failed. The design redis syncs before it responds, so it \
                      survives the same steps.",
        is_possible: true,
    },
    Challenge {
        name: "alias-twice",
        title: "Give one alias to two users",
        system: "crdt",
        task: "Every node answers from its own copy, and the nodes merge their copies later. Get two claims of the same \
               alias acknowledged.",
        anomaly: DUPLICATE_ALIAS,
        only_family: None,
        hint: "Each side of a partition believes that the alias is free.",
        steps: &["partition n3", "claim n1 lunch soup", "claim n3 lunch pizza"],
        explanation: "A unique name needs the agreement of all nodes or a majority. Compare with the design redis: it keeps \
                      the alias unique by refusing the second request. No design can avoid both.",
        is_possible: true,
    },
    Challenge {
        name: "lost-ping",
        title: "Lose a ping",
        system: "ping-pong-volatile",
        task: "Each node counts its own pings in memory, and sends the count to the others. Make every node forget a ping \
               that was acknowledged.",
        anomaly: LOST_WRITE,
        only_family: None,
        hint: "The other nodes remember a count once they have received it.",
        steps: &["partition n1", "ping n1", "crash n1"],
        explanation: "The only copy of the count was in the memory of n1. The design ping-pong writes it to the disk first.",
        is_possible: true,
    },
    Challenge {
        name: "failover",
        title: "Lose a write without a crash",
        system: "redis-failover",
        task: "One node is the primary. It acknowledges a write before the replicas have it, and they elect a new primary \
               if it is unreachable. Lose an acknowledged write with a partition alone.",
        anomaly: LOST_WRITE,
        only_family: Some("partition"),
        hint: "For a while after a partition, the old primary still accepts writes. Let the other nodes take over, \
               and heal.",
        steps: &["create n1 soup", "partition n1", "update n1 LINK pizza", "wait", "wait", "heal", "wait"],
        explanation: "The majority promoted a replica that never saw the update. After the partition, n1 became a replica \
                      and discarded its own data.",
        is_possible: true,
    },
    Challenge {
        name: "clock",
        title: "Lose a write with a wrong clock",
        system: "quorum-lww",
        task: "A write goes to a majority, and the write with the highest timestamp wins. Lose an acknowledged write with \
               clock skew alone.",
        anomaly: LOST_WRITE,
        only_family: Some("skew"),
        hint: "A write gets its timestamp from the clock of the node that receives it.",
        steps: &["create n1 soup", "skew n3", "update n3 LINK pizza", "update n1 LINK bread"],
        explanation: "The earlier update has a timestamp in the future, so every node ignores the later update. The design \
                      quorum uses version numbers instead.",
        is_possible: true,
    },
    Challenge {
        name: "stale-raft",
        title: "Get a stale read from Raft",
        system: "raft",
        task: "A leader orders all requests, and needs a majority for each. Can you make a read miss a write that was \
               acknowledged?",
        anomaly: STALE_READ,
        only_family: None,
        hint: "Try the steps that worked for the quorum, and look at what the node on the small side answers.",
        steps: &["create n1 soup", "partition n3", "wait", "update n1 LINK pizza", "read n3 LINK"],
        explanation: "This challenge is impossible. An acknowledged update is on a majority, and a leader confirms with a \
                      majority before it answers a read. Any two majorities share a node, so the read meets the update. A \
                      node without a majority refuses to answer: Raft gives up availability instead.",
        is_possible: false,
    },
];
