//! Starts and ends the faults of a schedule when they are due.

use std::collections::BTreeMap;

use netsplit_nemesis::inject::{Injector, Machines};
use netsplit_nemesis::{Fault, Step, Target};
use turmoil::Sim;

use super::operator::Operator;
use super::shared_history::SharedHistory;
use crate::plan::to_millis;

/// A state change of a scheduled fault. Simultaneous changes are applied in declaration order, so healing comes first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Transition {
    /// The fault is undone, either permanently or until it is next activated.
    Heal,
    /// The fault's schedule step is finished.
    End,
    /// The fault's targets are resolved.
    Begin,
    /// The fault is applied.
    Apply,
}

/// Applies all fault transitions that are due.
pub(super) fn apply_due_faults(
    sim: &mut Sim<'_>,
    fault_queue: &mut FaultQueue<'_>,
    injector: &mut Injector<impl Machines>,
    operator: &Operator,
    history_writer: &SharedHistory,
) {
    let now = sim.elapsed();
    let now_ms = to_millis(now);
    injector.poll_program_faults(sim);
    operator.poll(injector.link_conditions(), history_writer, now);

    while let Some((due_ms, event)) = fault_queue.pop_due(now_ms) {
        let FaultEvent { transition, step, deadline_ms, is_postponed } = event;

        // The end of a `leave` step is an operation too, because its nodes join.
        let is_resize = matches!(step.fault, Fault::Leave { .. });
        let waits_for_operator = match transition {
            Transition::Begin => step.fault.is_operation() && !operator.is_idle(),
            Transition::Apply => false,
            Transition::Heal => is_resize && !operator.is_idle(),
            Transition::End => is_resize && injector.is_active(step),
        };
        if transition == Transition::Begin && is_postponed && now_ms >= fault_queue.length_ms {
            injector.impacts().update(step.id, |impact| impact.is_skipped = true);
            continue;
        }
        if waits_for_operator {
            fault_queue.push(now_ms + 1, FaultEvent { is_postponed: true, ..event });
            continue;
        }

        let is_ready = match transition {
            Transition::Begin => injector.is_trigger_met(step),
            Transition::Apply => true,
            Transition::Heal | Transition::End => injector.try_finish(step),
        };
        if now_ms < deadline_ms && !is_ready {
            fault_queue.push(now_ms + 1, event);
            continue;
        }

        match transition {
            Transition::Begin => {
                let hosts = injector.resolve_targets(step, now_ms);
                tracing::info!("nemesis: {}", step.fault.describe(&hosts));
                history_writer.record_fault(now, step, &hosts, true);
                operator.begin(step, hosts);
                if is_postponed {
                    injector.impacts().update(step.id, |impact| impact.is_postponed = true);
                }
                fault_queue.push_rest(step, if is_postponed { now_ms } else { due_ms }, is_postponed);
            }
            Transition::Apply => injector.begin(sim, step),
            Transition::Heal => {
                let hosts = injector.resolved_targets(step);
                if let Fault::Leave { returns_empty, .. } = step.fault {
                    let erased_hosts = operator.add_nodes(step, hosts, returns_empty, history_writer, now);
                    injector.erase_disks(sim, step, &erased_hosts);
                } else {
                    operator.end(step, &hosts, history_writer, now);
                }
                injector.heal(sim, step);
            }
            Transition::End => {
                let hosts = injector.resolved_targets(step);
                tracing::info!("nemesis: healed {}", step.fault.describe(&hosts));
                history_writer.record_fault(now, step, &hosts, false);
                if is_postponed {
                    injector.impacts().update(step.id, |impact| impact.ended_ms = Some(now_ms));
                }
            }
        }
    }

    if fault_queue.events.is_empty() {
        operator.finish_if_idle();
    }
    if fault_queue.targets_messages {
        injector.clear_in_flight();
    }
}

/// A pending transition of a schedule step. The transition waits for the step's trigger, such as a sync in progress,
/// but happens no later than `deadline_ms`. Only the operator can postpone it further.
#[derive(Clone, Copy, Debug)]
struct FaultEvent<'p> {
    transition: Transition,
    step: &'p Step,
    deadline_ms: u64,
    /// Whether the step has waited for another operation.
    is_postponed: bool,
}

/// The pending fault transitions of a schedule, in chronological order.
#[derive(Debug)]
pub(super) struct FaultQueue<'p> {
    events: BTreeMap<(u64, Transition, u32), FaultEvent<'p>>,
    length_ms: u64,
    faults_end_ms: u64,
    /// Whether any step targets the sender or receiver of an in-flight message.
    targets_messages: bool,
}

impl<'p> FaultQueue<'p> {
    /// Creates the queue for `schedule`. Every fault ends no later than the main phase, except that a shutdown can
    /// take until `faults_end_ms`, and that a node joins only when the operator is idle.
    pub(super) fn new(schedule: &'p [Step], length_ms: u64, faults_end_ms: u64) -> FaultQueue<'p> {
        let targets_messages = schedule.iter().flat_map(|step| step.fault.targets()).any(Target::is_message_endpoint);
        let mut fault_queue = FaultQueue { events: BTreeMap::new(), length_ms, faults_end_ms, targets_messages };
        for step in schedule.iter().filter(|step| step.at_ms < length_ms) {
            let deadline_ms = step.latest_start_ms(length_ms);
            fault_queue
                .push(step.at_ms, FaultEvent { transition: Transition::Begin, step, deadline_ms, is_postponed: false });
        }
        fault_queue
    }

    /// Adds the other transitions of a step that has begun at `begun_ms`.
    ///
    /// A postponed operation keeps its duration. A `leave` keeps its end instead, so that its nodes are back before the
    /// operations that were planned to follow.
    fn push_rest(&mut self, step: &'p Step, begun_ms: u64, is_postponed: bool) {
        let timed_step = match step.fault {
            _ if !is_postponed => step.clone(),
            Fault::Leave { .. } => step.with_actual_start(begun_ms),
            _ => Step { at_ms: begun_ms, ..step.clone() },
        };
        let end_ms = timed_step.ends_ms().clamp(timed_step.at_ms + 1, self.length_ms);
        // A graceful stop is extended until its processes have exited.
        let max_overrun_ms = if matches!(step.fault, Fault::Stop { .. }) { self.faults_end_ms - end_ms } else { 0 };
        let intervals = timed_step.active_intervals(self.length_ms);

        let mut enqueue = |at_ms, transition, max_delay_ms| {
            self.push(at_ms, FaultEvent { transition, step, deadline_ms: at_ms + max_delay_ms, is_postponed });
        };
        for (from_ms, to_ms) in intervals {
            enqueue(from_ms.max(begun_ms), Transition::Apply, 0);
            enqueue(to_ms.max(begun_ms + 1), Transition::Heal, max_overrun_ms);
        }
        enqueue(end_ms.max(begun_ms + 1), Transition::End, max_overrun_ms);
    }

    fn push(&mut self, at_ms: u64, event: FaultEvent<'p>) {
        self.events.insert((at_ms, event.transition, event.step.id), event);
    }

    /// Removes the first event if it is due, and returns it with its time.
    fn pop_due(&mut self, now_ms: u64) -> Option<(u64, FaultEvent<'p>)> {
        let first_entry = self.events.first_entry().filter(|first_entry| first_entry.key().0 <= now_ms)?;
        Some((first_entry.key().0, first_entry.remove()))
    }
}
