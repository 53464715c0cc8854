//! The injector's part in the faults of real programs. These faults take time: a program exits some time after its stop
//! signal, and a call fault waits for its request.

use turmoil::Sim;

use super::{Injector, Machines, ProgramFaultEvent};
use crate::Step;
use crate::durations::to_ms;

/// The label that counts the time by which a slow shutdown extended a step.
pub const OVERRUN_LABEL: &str = "extra milliseconds of shutdown";

impl<M: Machines> Injector<M> {
    /// Applies the results that the program faults have had since the previous call. Call this between any two steps.
    pub fn poll_program_faults(&mut self, sim: &mut Sim<'_>) {
        for event in self.machines.poll_program_faults() {
            match event {
                ProgramFaultEvent::Effect { step_id, label } => self.impacts.add_count(step_id, label, 1),
                ProgramFaultEvent::Down { step_id, host } => self.take_down(sim, step_id, host),
            }
        }
    }

    /// Returns `false` if `step` must be extended, because one of its programs is still shutting down.
    pub fn try_finish(&mut self, step: &Step) -> bool {
        let is_shutting_down = self.machines.is_shutting_down(step.id);
        if is_shutting_down {
            self.extended_steps.insert(step.id);
        }
        !is_shutting_down
    }

    /// Ends the program fault of `step`, which is still in the set of active faults.
    pub(super) fn end_program_fault(&mut self, sim: &mut Sim<'_>, step: &Step) {
        self.machines.end_program_fault(step.id);
        self.poll_program_faults(sim);
        if self.extended_steps.remove(&step.id) {
            let now_ms = to_ms(sim.elapsed());
            self.impacts.add_count(step.id, OVERRUN_LABEL, now_ms.saturating_sub(step.ends_ms()));
        }
    }

    /// Kills the processes on `host`, and keeps them down while the step is active.
    pub(super) fn take_down(&mut self, sim: &mut Sim<'_>, step_id: u32, host: String) {
        let mut down_hosts = self.state.down_hosts();
        if down_hosts.insert(host.clone()) {
            self.kill(sim, &host, false);
        }
        match self.state.faults.get_mut(&step_id) {
            Some(fault) => fault.down_hosts.push(host),
            None => self.restart_recovered_hosts(sim, &down_hosts),
        }
    }
}
