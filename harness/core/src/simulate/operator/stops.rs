//! Sends the stop signal to Rust nodes, and ends each process when it has drained or its grace period is over.

use netsplit_nemesis::inject::ProgramFaultEvent;
use netsplit_nemesis::{Fault, Step};
use netsplit_runtime::node::lifecycle::operated::RunningNode;

use crate::plan::shutdown::DEFAULT_GRACE_MS;

/// The hosts that have had the stop signal, and that are still running.
#[derive(Clone, Default)]
pub(in crate::simulate) struct GracefulStops(Vec<GracefulStop>);

#[derive(Clone)]
struct GracefulStop {
    step_id: u32,
    host: String,
    kill_at_ms: u64,
}

impl GracefulStops {
    /// Signals the `hosts` of `step`, if it is a stop.
    pub(in crate::simulate) fn begin(&mut self, step: &Step, hosts: &[String], now_ms: u64) {
        let Fault::Stop { grace_ms, .. } = step.fault else { return };
        for host in hosts {
            RunningNode::on_host(host).inspect(RunningNode::signal_stop);
            let kill_at_ms = now_ms + grace_ms.unwrap_or(DEFAULT_GRACE_MS);
            self.0.push(GracefulStop { step_id: step.id, host: host.clone(), kill_at_ms });
        }
    }

    /// Ends the grace period of a step.
    pub(in crate::simulate) fn end(&mut self, step_id: u32) {
        self.0.iter_mut().filter(|stop| stop.step_id == step_id).for_each(|stop| stop.kill_at_ms = 0);
    }

    pub(in crate::simulate) fn is_shutting_down(&self, step_id: u32) -> bool {
        self.0.iter().any(|stop| stop.step_id == step_id)
    }

    /// Returns the events for the processes that must end now.
    pub(in crate::simulate) fn poll(&mut self, now_ms: u64) -> Vec<ProgramFaultEvent> {
        let mut events = Vec::new();
        self.0.retain(|GracefulStop { step_id, host, kill_at_ms }| {
            let is_draining = RunningNode::on_host(host).is_some_and(|node| node.is_draining());
            if is_draining && now_ms < *kill_at_ms {
                return true;
            }

            let label = if is_draining { "processes killed after the grace period" } else { "processes stopped" };
            events.push(ProgramFaultEvent::Effect { step_id: *step_id, label });
            events.push(ProgramFaultEvent::Down { step_id: *step_id, host: host.clone() });
            false
        });
        events
    }
}
