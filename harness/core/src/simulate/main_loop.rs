//! The main loop, which steps the simulation until the clients finish. Faults start and end between steps.

use std::ops::ControlFlow;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use netsplit_nemesis::Fault;
use netsplit_nemesis::inject::{Injector, Machines, VaryingLink};
use netsplit_runtime::node::process::Process;
use netsplit_runtime::node::rng::labeled_rng;
use rand::seq::IndexedRandom;
use turmoil::Sim;

use super::fault_queue::{FaultQueue, apply_due_faults};
use super::{RunState, dependencies, panics};
use crate::plan::{Plan, to_millis};
use crate::recording::log_capture;

/// Starts the hosts of a run, and advances whatever runs outside of turmoil.
pub trait Driver {
    /// The hosts, as the nemesis sees them.
    type Machines: Machines;

    /// Registers the hosts and the clients. turmoil steps them in this order, so the order affects the digest.
    fn start(&mut self, sim: &mut Sim<'_>, state: &RunState) -> Self::Machines;

    /// Runs before the faults that are due at `now`. A break ends the run normally.
    fn before_step(&mut self, _now: Duration) -> ControlFlow<()> {
        ControlFlow::Continue(())
    }

    /// Runs after the hosts have reached `now`. An error aborts the run.
    fn after_step(&mut self, _now: Duration, _is_last: bool) -> Result<(), String> {
        Ok(())
    }

    /// Returns whether the process of `host` is restarted after it has exited on its own.
    fn restarts(&self, _host: &str) -> bool {
        true
    }
}

/// Runs the simulation to completion and returns its simulated duration. The error explains why it did not complete.
pub(super) fn run_main_loop<D: Driver>(
    sim: &mut Sim<'_>,
    state: &RunState,
    mut injector: Injector<D::Machines>,
    driver: &mut D,
    cancel_flag: &AtomicBool,
) -> Result<Duration, String> {
    let plan = &state.case.plan;
    let mut fault_queue = FaultQueue::new(&plan.schedule, plan.length_ms, plan.faults_end_ms());
    let mut nodes_to_kill = plan.dead.iter();
    let resolve_link = |((a, b), choices_ms)| (VaryingLink::new(sim, a, b), choices_ms);
    let varying_links: Vec<(VaryingLink, Vec<u64>)> = plan.varying_links().into_iter().map(resolve_link).collect();
    let mut latency_rng = labeled_rng(plan.seed, "varying latencies");
    let latest_end_ms = plan.latest_end_ms();

    while !cancel_flag.load(Ordering::Relaxed) {
        let now = sim.elapsed();
        let now_ms = to_millis(now);
        log_capture::set_time_between_steps(now);
        if driver.before_step(now).is_break() {
            return Ok(now);
        }

        handle_exits(sim, state, &mut injector, driver);
        apply_due_faults(sim, &mut fault_queue, &mut injector, &state.hosts.operator, &state.history);

        // TCP can back off for two minutes. A lost request must not arrive in the middle of the final reads.
        if (plan.length_ms..plan.length_ms + plan.tick_ms).contains(&now_ms) {
            let hosts = state.case.cluster().hosts_with_clients();
            hosts.iter().filter_map(|host| state.hosts.kernel(host)).for_each(|kernel| kernel.retransmit_now());
        }

        // With `--core`, a minority stays down, so the final reads show whether a majority is enough.
        if now_ms >= plan.length_ms {
            for node in nodes_to_kill.by_ref() {
                state.history.record_permanent_crash(now, node);
                injector.kill_permanently(sim, node);
            }
        }

        for (link, choices_ms) in &varying_links {
            let latency_ms = choices_ms.choose(&mut latency_rng).expect("a link has a latency");
            injector.set_base_latency(sim, link, *latency_ms);
        }

        Process::enforce_pauses(plan.tick(), || max_pause_duration(plan, now_ms))?;

        // One step delivers the messages that are due, and runs every host for one tick.
        let is_finished = sim.step().map_err(|error| format!("the simulation ended: {error}"))?;
        panics::check_no_panic()?;
        if dependencies::has_stuck_job() {
            return Err(
                "a job of `spawn_blocking` waits, which stops the simulated clock; make it an async task".into()
            );
        }
        driver.after_step(sim.elapsed(), is_finished)?;

        if is_finished {
            return Ok(sim.elapsed());
        }
        if now_ms > latest_end_ms {
            return Err("the clients did not end in time".into());
        }
    }

    Err("the run was canceled".into())
}

/// Returns the time from `now_ms` until no pause can be in effect. Pauses that overlap or touch count as one.
fn max_pause_duration(plan: &Plan, now_ms: u64) -> Duration {
    let mut pauses: Vec<_> = plan.schedule.iter().filter(|step| matches!(step.fault, Fault::Pause { .. })).collect();
    pauses.sort_by_key(|step| step.at_ms);

    let mut end_ms = now_ms;
    for pause in pauses {
        if pause.at_ms <= end_ms + plan.tick_ms {
            end_ms = end_ms.max(pause.ends_ms().min(plan.length_ms));
        }
    }
    Duration::from_millis(end_ms - now_ms)
}

/// Records the processes that have exited on their own, and restarts those whose delay has passed.
fn handle_exits<D: Driver>(sim: &mut Sim<'_>, state: &RunState, injector: &mut Injector<D::Machines>, driver: &D) {
    let supervisor = &state.hosts.supervisor;

    for exit in supervisor.take_new_exits() {
        state.history.record_exit(sim.elapsed(), &exit);
        injector.mark_exited(sim, &exit.host);
    }

    for host in supervisor.take_due_restarts(to_millis(sim.elapsed())) {
        if driver.restarts(&host) {
            injector.restart_exited(sim, &host);
        }
    }
}
