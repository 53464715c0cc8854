//! Lists and moves the *events* of a plan: the starts and ends of its faults, and the starts of its operations.

use netsplit_workloads::Op;

use super::Plan;

impl Plan {
    /// Returns the number of operations in the scripts.
    pub(crate) fn scripted_op_count(&self) -> usize {
        self.scripts.iter().map(Vec::len).sum()
    }

    /// Returns the operations of the scripts.
    pub(crate) fn scripted_ops(&self) -> impl Iterator<Item = &Op> {
        self.scripts.iter().flatten().map(|planned| &planned.op)
    }

    /// Returns the node of each operation in the scripts, followed by the nodes that receive the final reads.
    pub(crate) fn destinations(&self) -> impl Iterator<Item = &String> {
        self.scripts.iter().flatten().map(|planned| &planned.node).chain(&self.finale_nodes)
    }

    /// Returns the start time of each operation in the scripts.
    pub(crate) fn op_starts_ms(&self) -> impl Iterator<Item = u64> {
        self.scripts.iter().flatten().map(|planned| planned.at_ms)
    }

    /// Returns the times of all events, in order.
    pub(crate) fn event_times_ms(&self) -> Vec<u64> {
        let fault_times = self.schedule.iter().flat_map(|step| [step.at_ms, step.ends_ms().min(self.length_ms)]);
        let mut times_ms: Vec<u64> = fault_times.chain(self.op_starts_ms()).collect();
        times_ms.sort_unstable();
        times_ms
    }

    /// Gives each event, and the end of the main phase, the time that `new_time` returns for it. The faults come first.
    pub(crate) fn retime(&mut self, mut new_time: impl FnMut(u64) -> u64) {
        for step in &mut self.schedule {
            let ends_ms = step.ends_ms().min(self.length_ms);
            step.at_ms = new_time(step.at_ms);
            step.lasts_ms = new_time(ends_ms).saturating_sub(step.at_ms);
        }
        self.scripts.iter_mut().flatten().for_each(|planned| planned.at_ms = new_time(planned.at_ms));
        self.length_ms = new_time(self.length_ms);
    }

    /// Moves the main phase, with its operations and faults, so that it starts at `start_ms`.
    pub fn move_main_phase(&mut self, start_ms: u64) {
        let op_times = self.scripts.iter_mut().flatten().map(|planned| &mut planned.at_ms);
        // A step that adds nodes keeps its start at 0, so its end moves instead.
        let fault_times =
            self.schedule.iter_mut().map(|step| if step.adds_nodes() { &mut step.lasts_ms } else { &mut step.at_ms });
        for ms in op_times.chain(fault_times).chain([&mut self.length_ms]) {
            *ms = ms.saturating_add(start_ms).saturating_sub(self.start_ms);
        }
        self.start_ms = start_ms;
    }
}
