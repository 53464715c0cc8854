//! Starts and ends the faults of a schedule when they are due.

use std::collections::BTreeMap;

use netsplit_nemesis::inject::{Injector, Machines};
use netsplit_nemesis::{Fault, Step, Target};
use turmoil::Sim;

use super::shared_history::SharedHistory;

/// A state change of a scheduled fault. Simultaneous changes are applied in declaration order, so healing comes first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Transition {
    /// The fault is undone, either permanently or until it is next activated.
    Heal,
    /// The fault's schedule step is finished.
    End,
    /// The fault's targets are resolved.
    Begin,
    /// The fault is applied.
    Apply,
}

/// Applies all fault transitions that are due at `now_ms`.
pub(crate) fn apply_due_faults(
    sim: &mut Sim<'_>,
    fault_queue: &mut FaultQueue<'_>,
    now_ms: u64,
    injector: &mut Injector<impl Machines>,
    history_writer: &SharedHistory,
) {
    injector.poll_program_faults(sim);
    while let Some(FaultEvent { transition, step, deadline_ms }) = fault_queue.pop_due(now_ms) {
        let is_ready = match transition {
            // The targets were resolved by the `Begin` transition, which runs earlier at the same instant.
            Transition::Apply => injector.has_begun(step),
            Transition::Begin => injector.is_trigger_met(step),
            Transition::Heal | Transition::End => injector.try_finish(step),
        };
        if now_ms < deadline_ms && !is_ready {
            fault_queue.push(now_ms + 1, FaultEvent { transition, step, deadline_ms });
            continue;
        }
        match transition {
            Transition::Begin => {
                let hosts = injector.resolve_targets(step, now_ms);
                tracing::info!("nemesis: {}", step.fault.describe(&hosts));
                history_writer.record_fault(sim.elapsed(), step, &hosts, true);
            }
            Transition::Apply => injector.begin(sim, step),
            Transition::Heal => injector.heal(sim, step),
            Transition::End => {
                let hosts = injector.resolved_targets(step);
                tracing::info!("nemesis: healed {}", step.fault.describe(&hosts));
                history_writer.record_fault(sim.elapsed(), step, &hosts, false);
            }
        }
    }
    if fault_queue.targets_messages {
        injector.clear_in_flight();
    }
}

/// A pending transition of a schedule step. The transition waits for the step's trigger, such as a sync in progress,
/// but happens no later than `deadline_ms`.
#[derive(Clone, Copy, Debug)]
pub(crate) struct FaultEvent<'p> {
    transition: Transition,
    step: &'p Step,
    deadline_ms: u64,
}

/// The pending fault transitions of a schedule, in chronological order.
#[derive(Debug)]
pub(crate) struct FaultQueue<'p> {
    events: BTreeMap<(u64, Transition, u32), FaultEvent<'p>>,
    /// Whether any step targets the sender or receiver of an in-flight message.
    targets_messages: bool,
}

impl<'p> FaultQueue<'p> {
    /// Creates the queue for `schedule`. Every fault ends no later than the main phase, except that a shutdown can
    /// take until `faults_end_ms`.
    pub(crate) fn new(schedule: &'p [Step], length_ms: u64, faults_end_ms: u64) -> FaultQueue<'p> {
        let targets_messages = schedule.iter().flat_map(|step| step.fault.targets()).any(Target::is_message_endpoint);
        let mut fault_queue = FaultQueue { events: BTreeMap::new(), targets_messages };
        for step in schedule.iter().filter(|step| step.at_ms < length_ms) {
            let max_delay_ms = step.latest_start_ms(length_ms) - step.at_ms;
            // A graceful stop is extended until its programs have exited.
            let max_overrun_ms = if matches!(step.fault, Fault::Stop { .. }) {
                faults_end_ms - step.ends_ms().clamp(step.at_ms + 1, length_ms)
            } else {
                0
            };
            let mut enqueue = |at_ms, transition, max_delay_ms| {
                fault_queue.push(at_ms, FaultEvent { transition, step, deadline_ms: at_ms + max_delay_ms });
            };
            enqueue(step.at_ms, Transition::Begin, max_delay_ms);
            for (from_ms, to_ms) in step.active_intervals(length_ms) {
                enqueue(from_ms, Transition::Apply, if from_ms == step.at_ms { max_delay_ms } else { 0 });
                enqueue(to_ms, Transition::Heal, max_overrun_ms);
            }
            enqueue(step.ends_ms().clamp(step.at_ms + 1, length_ms), Transition::End, max_overrun_ms);
        }
        fault_queue
    }

    fn push(&mut self, at_ms: u64, event: FaultEvent<'p>) {
        self.events.insert((at_ms, event.transition, event.step.id), event);
    }

    fn pop_due(&mut self, now_ms: u64) -> Option<FaultEvent<'p>> {
        let first_entry = self.events.first_entry().filter(|first_entry| first_entry.key().0 <= now_ms)?;
        Some(first_entry.remove())
    }
}
