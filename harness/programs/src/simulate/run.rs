//! Performs a run that has real programs, or that a replay inspects.

use std::ops::ControlFlow;
use std::rc::Rc;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use netsplit_core::plan::case::Case;
use netsplit_core::recording::{EarlyEnd, EarlyTermination, Recording, log_capture};
use netsplit_core::simulate::main_loop::Driver;
use netsplit_core::simulate::{RunState, UnfinishedRun, on_run_thread};
use turmoil::Sim;

use super::clients::start as start_clients;
use super::debug::core_dumps::{CrashCollector, explain_error};
use super::debug::{DebugOptions, DebugOutput, Inspector};
use super::hosts::ProgramHosts;
use super::leader::LeaderTracker;
use super::oversized_results::OversizedResults;
use super::probes::startup_probe::MeasuredStartup;
use super::processes::Programs;
use super::redis_keys;
use crate::application::checks::context::{CheckProgress, start as start_checks};
use crate::config_types::ProgramConfig;
use crate::config_types::application::calls::ObservedCall;
use crate::diagnosis::records::checks::{take as take_checks, take_guesses};
use crate::diagnosis::records::crashes::ProgramCrash;
use crate::diagnosis::records::node_errors;
use crate::secrets::Secrets;
use crate::simulate::ProgramError;

/// The reason for a run.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Purpose {
    /// The run gets a verdict.
    Test,
    /// The run only makes [`Observations`], so it evaluates no rules.
    Probe,
}

/// What a probe learns about the programs.
#[derive(Default)]
pub(crate) struct Observations {
    pub(super) startup: Option<MeasuredStartup>,
    pub(super) calls: Vec<ObservedCall>,
}

/// Everything that a run produces.
pub(crate) struct RunOutcome {
    pub(crate) result: Result<Recording, UnfinishedRun>,
    pub(super) observations: Observations,
    debug_output: DebugOutput,
}

/// Executes a case on a new thread. A run with real programs always records everything.
pub(crate) fn run(case: &Case, cancel_flag: &AtomicBool) -> Result<Recording, UnfinishedRun> {
    on_run_thread(|| record(case, Purpose::Test, &DebugOptions::default(), cancel_flag)).result
}

/// Runs and inspects a case. The recording is partial if the run stopped at [`DebugOptions::stop_at`].
pub fn run_with_debugging(case: &Case, options: &DebugOptions) -> (Result<Recording, UnfinishedRun>, DebugOutput) {
    let outcome = on_run_thread(|| record(case, Purpose::Test, options, &AtomicBool::new(false)));
    (outcome.result, outcome.debug_output)
}

/// Executes a case on the current thread, and masks the project's secrets in the outcome.
pub(crate) fn record(case: &Case, purpose: Purpose, options: &DebugOptions, cancel_flag: &AtomicBool) -> RunOutcome {
    let secrets = Rc::new(Secrets::read(case.program_config()));
    let state = RunState::new(case.clone());

    let mut run = ProgramRun {
        state: &state,
        purpose,
        programs: None,
        inspector: Inspector::new(&state, options),
        oversized_results: OversizedResults::default(),
    };
    let result = run.execute(secrets.clone(), cancel_flag);
    let observations = run.programs.take().map_or_default(|programs| programs.take_observations(case));

    run.inspector.mask_files(&secrets);
    let result = match result {
        Ok(mut recording) => {
            secrets.mask_recording(&mut recording);
            Ok(recording)
        }
        Err(error) => Err(mask_failure(&secrets, error, state.log.take().to_string())),
    };

    RunOutcome { result, observations, debug_output: run.inspector.into_output() }
}

/// A run in progress.
struct ProgramRun<'a> {
    state: &'a RunState,
    purpose: Purpose,
    programs: Option<Programs>,
    inspector: Inspector<'a>,
    oversized_results: OversizedResults,
}

impl ProgramRun<'_> {
    fn execute(&mut self, secrets: Rc<Secrets>, cancel_flag: &AtomicBool) -> Result<Recording, ProgramError> {
        let state = self.state;
        self.programs = Programs::new(&state.case, &state.hosts.machines, self.purpose, secrets)?;
        let crash_collector = CrashCollector::new(self.programs.as_ref(), &self.inspector);
        self.inspector.start_traces(self.programs.as_ref());

        let end = state.simulate(self, cancel_flag);

        self.inspector.finish(self.programs.as_ref());
        let crashes = crash_collector.finish(self.programs.as_ref());
        match &self.programs {
            Some(programs) => take_recording(state, programs, end, crashes),
            None => Ok(state.take_recording(end, &[])),
        }
    }
}

impl Driver for ProgramRun<'_> {
    type Machines = ProgramHosts;

    fn start(&mut self, sim: &mut Sim<'_>, state: &RunState) -> ProgramHosts {
        let hosts = ProgramHosts {
            state: state.clone(),
            programs: self.programs.clone(),
            leader_tracker: LeaderTracker::default(),
        };
        hosts.start(sim);

        if state.case.program_config().is_none() {
            netsplit_core::simulate::clients::start(sim, state);
            return hosts;
        }

        let checks = CheckProgress::default();
        start_clients(sim, hosts.clone(), checks.clone());
        if self.purpose == Purpose::Test {
            start_checks(sim, state, checks);
        }

        hosts
    }

    fn before_step(&mut self, now: Duration) -> ControlFlow<()> {
        self.inspector.poll_gdb(now, self.programs.as_ref());
        if !self.inspector.is_stop_due(now) {
            return ControlFlow::Continue(());
        }

        self.inspector.stop(now, self.programs.as_ref());
        ControlFlow::Break(())
    }

    fn after_step(&mut self, now: Duration, is_last: bool) -> Result<(), String> {
        if let Some(programs) = &self.programs {
            log_capture::set_time_between_steps(now);
            let counted = self.state.history.inspect(|history| self.oversized_results.count_new_events(history));
            if let Err((node, limit)) = counted {
                programs.fail_on_limit(&node, limit);
            }
            programs.advance_to(now)?;
        }

        // A replay can also stop at the very end, where no further step begins.
        if is_last && self.inspector.is_stop_due(now) {
            self.inspector.stop(now, self.programs.as_ref());
        }
        Ok(())
    }

    fn restarts(&self, host: &str) -> bool {
        !self.programs.as_ref().is_some_and(|programs| programs.stays_down(host))
    }
}

/// Completes the recording with the data of the programs. Fails if the run ended for a reason that is not a finding.
fn take_recording(
    state: &RunState,
    programs: &Programs,
    mut end: Result<Duration, EarlyTermination>,
    crashes: Vec<ProgramCrash>,
) -> Result<Recording, ProgramError> {
    if let Some(error) = programs.take_error() {
        let finding = error.into_finding().map_err(|error| explain_error(error, &crashes, &state.log))?;
        end = Err(finding);
    } else if let Err(panic) = &end
        && panic.end == EarlyEnd::Panic
    {
        state.log.append(&panic.to_string());
        return Err(ProgramError::Panicked { message: panic.message.clone(), location: panic.location.clone() });
    }

    let case = &state.case;
    let stopped_services: Vec<String> = case.nodes.iter().filter(|node| programs.stays_down(node)).cloned().collect();
    let mut recording = Recording { mistakes: node_errors::take(), ..state.take_recording(end, &stopped_services) };

    programs.add_to_recording(case, &mut recording)?;

    let mut checks = take_checks(case.main_phase().end);
    redis_keys::accept_used_keys(&mut checks, case, &recording.record, &recording.contents);

    let annotations = &mut recording.annotations;
    annotations.checks = checks;
    annotations.guesses = take_guesses();
    annotations.crashes = crashes;
    annotations.stopped_services = stopped_services;
    Ok(recording)
}

fn mask_failure(secrets: &Secrets, mut error: ProgramError, mut log: String) -> UnfinishedRun {
    match &mut error {
        ProgramError::NotReady { answer, log, .. } => {
            secrets.mask(answer);
            secrets.mask(log);
        }
        ProgramError::Client(message) | ProgramError::Panicked { message, .. } => secrets.mask(message),
        _ => {}
    }

    secrets.mask(&mut log);
    UnfinishedRun { reason: error.into(), log }
}
