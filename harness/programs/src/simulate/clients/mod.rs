//! Runs the clients of real programs. They wait for the programs to start, and are more patient after the faults.

mod final_phase;
mod retries;

use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use netsplit_core::plan::case::Case;
use netsplit_core::plan::{CLIENTS, Plan};
use netsplit_core::recording::action_record::ActionRecord;
use netsplit_core::simulate::clients::{ClientTask, RETRY_DELAY};
use netsplit_workloads::Op;
use tokio::task::spawn_local;
use tokio::time::{Instant, sleep, sleep_until};
use turmoil::Sim;

use super::clients::final_phase::{RecoveryPhase, is_crash_looping, reads_between_faults};
use crate::application::checks::context::CheckProgress;
use crate::config_types::ProgramPlan;
use crate::simulate::hosts::ProgramHosts;
use crate::simulate::tasks::spawn_task;
use crate::simulate::test_commands::TestRun;

/// The factor by which the timeout grows when a final read of a real server is retried. Such a read may fetch thousands
/// of elements one at a time.
const FINAL_READ_TIMEOUT_FACTOR: u32 = 10;

/// The delays before a final action is repeated after an unexpected refusal. The client may have to log in again, or the
/// service may have to replace a broken connection.
const REFUSAL_DELAYS: [Duration; 4] = [RETRY_DELAY, RETRY_DELAY, Duration::from_secs(2), Duration::from_secs(30)];

/// Registers the client host.
pub(crate) fn start(sim: &mut Sim<'_>, hosts: ProgramHosts, checks: CheckProgress) {
    let ProgramHosts { state, programs, leader_tracker } = hosts;
    let net = state.hosts.net(CLIENTS);

    state.hosts.clone().start_client(sim, CLIENTS, async move {
        let case = &state.case;
        let mut start_time = Instant::now();
        if let Some(programs) = &programs {
            programs.start_health_checks(case, &net);
            programs.start_polling_counters(case, &net);
            start_time = programs.wait_for_services(case, start_time).await;
        }
        if case.settings().infers_leader && case.system.leads {
            spawn_task(leader_tracker.poll_for_leader(Case::clone(case), net.clone()));
        }

        let test_run = TestRun::new(case, start_time);
        let mut tasks = Vec::new();
        for index in 0..case.scripts.len() {
            let program_client = programs.as_ref().and_then(|programs| programs.client(case, index, &net));
            let client = test_run.as_ref().map(TestRun::client).or(program_client);
            let client = client.unwrap_or_else(|| case.create_client(net.clone()));
            tasks.push(spawn_local(run_client(ClientTask::new(&state, index, client, start_time), case.clone())));
        }

        let mut clients = Vec::new();
        for task in tasks {
            clients.extend(task.await?);
        }

        if let Some((settings, programs)) = case.recovery_settings().zip(programs) {
            let history = state.history.clone();
            let watch = programs.recovery_watch();
            RecoveryPhase { case, settings, clients, history, watch, programs, checks: &checks }.run(net).await;
        } else if let Some(client) = clients.first_mut() {
            client.run_quiet_phase(case, net).await;
        }
        checks.finish().await;
        if let Some(test_run) = test_run {
            test_run.finish().await;
        }
        Ok(())
    });
}

/// Runs the client's script. If the plan uses the recovery checks, the client is returned for the [`RecoveryPhase`].
/// Otherwise it performs its final reads itself, and is returned only for the quiet phase.
async fn run_client(mut task: ClientTask, case: Rc<Case>) -> Option<ClientTask> {
    let mut script = case.scripts[task.index].clone();
    let extra_reads = if task.index == 0 { reads_between_faults(&case) } else { Vec::new() };
    if !extra_reads.is_empty() {
        script.extend(extra_reads);
        script.sort_by_key(|op| op.at_ms);
    }

    task.run_setup(&case).await;
    task.run_main_phase(&case, &script).await;
    task.client.stop_failover();
    if case.recovery_settings().is_some() {
        return Some(task);
    }

    sleep_until(task.instant_at(case.settled_ms())).await;
    run_final_reads(&mut task, &case, case.settled_ms()).await;
    task.finish_final_reads(&case).await
}

/// Retries each of the client's final reads until it succeeds or the recovery time has passed since `start_ms`.
async fn run_final_reads(task: &mut ClientTask, case: &Case, start_ms: u64) {
    let deadline = task.instant_at(start_ms + case.recovery_ms);

    for (node, op) in task.final_reads(case) {
        let mut is_retry = false;
        while task.client.can_send(&node, op)
            && let Err(reason) = invoke_final(task, case, &node, op).await
        {
            let is_overdue = Instant::now() + RETRY_DELAY >= deadline || is_crash_looping(case, &task.history_writer);
            if is_overdue && task.tracker.try_abandon(&node, reason, is_retry) {
                break;
            }

            is_retry = true;
            if case.settings().may_miss_deadlines {
                task.client.wait_longer(case.request_timeout() * FINAL_READ_TIMEOUT_FACTOR);
            }

            // The recovery checks wait for minutes, so the pauses grow to keep the history short.
            let backoff = case.recovery_settings().map(|_| task.instant_at(start_ms).elapsed() / 8);
            let time_left = deadline.saturating_duration_since(Instant::now());
            sleep(backoff.unwrap_or_default().min(time_left).max(RETRY_DELAY)).await;
        }
    }
}

/// Performs a final operation, and repeats it a few times if it is an action that is refused unexpectedly.
async fn invoke_final(task: &mut ClientTask, plan: &Plan, node: &Arc<str>, op: &Op) -> Result<(), String> {
    task.invoke(node, op).await?;
    if !plan.runs_actions() {
        return Ok(());
    }

    for delay in REFUSAL_DELAYS {
        let record = ActionRecord::from_value(&task.client.failure_value(op));
        if !record.is_some_and(|record| record.is_unexpected_refusal()) {
            break;
        }
        sleep(delay).await;
        task.invoke(node, op).await?;
    }
    Ok(())
}
