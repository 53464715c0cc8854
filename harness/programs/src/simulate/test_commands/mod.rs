//! Runs Antithesis test commands according to their scheduling rules, and checks their exit statuses.
//!
//! The drivers and the `anytime_` commands are the operations of the plan, so replay and shrinking apply to them. One
//! `first_` command runs during startup, and one `eventually_` or `finally_` command ends the run.
//!
//! The rules are described at <https://antithesis.com/docs/test_templates/test_composer_reference/>.

mod template;

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use futures::FutureExt;
use futures::future::LocalBoxFuture;
use netsplit_checker::Value;
use netsplit_core::plan::Plan;
use netsplit_core::recording::log_capture;
use netsplit_runtime::net::call::CallError;
use netsplit_workloads::{Client, Invocation, Op};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::{Instant, timeout_at};

use crate::config_types::application::test_commands::{TestCommand, TestCommandKind as Kind};
use crate::diagnosis::records::checks::{
    CheckKind, CheckRecord, CheckViolation, Inconclusive, Mismatch, Observation, record_check,
};
use crate::exec::{COMMAND_HOST, ExecError, ExecResult};

pub(super) use template::Template;

/// The number of permits to run a driver. A parallel driver takes one permit, and the other drivers take all permits.
const DRIVER_PERMITS: u16 = u16::MAX;

/// The exit statuses with which `env` and the shell report a program that is not executable or not found.
const LAUNCH_FAILURE_STATUSES: [i32; 2] = [126, 127];

/// The number of lines of output that a finding quotes.
const MAX_QUOTED_LINES: usize = 10;

/// The test commands of a run. All clients share this state.
pub(super) struct TestRun {
    template: Template,
    main_phase_end: Instant,
    driver_permits: Arc<Semaphore>,
    /// The results of each command that has been attempted, keyed by name.
    records: RefCell<BTreeMap<String, CheckRecord>>,
    has_started: Cell<bool>,
    has_killed_command: Cell<bool>,
}

impl TestRun {
    /// Returns `None` if the plan has another workload. The times in the plan are measured from `start_time`.
    pub(super) fn new(plan: &Plan, start_time: Instant) -> Option<Rc<TestRun>> {
        Some(Rc::new(TestRun {
            template: Template::select(plan)?,
            main_phase_end: start_time + plan.main_phase().end,
            driver_permits: Arc::new(Semaphore::new(DRIVER_PERMITS.into())),
            records: RefCell::default(),
            has_started: Cell::new(false),
            has_killed_command: Cell::new(false),
        }))
    }

    /// Creates a client that runs one command at a time.
    pub(super) fn client(self: &Rc<TestRun>) -> Box<dyn Client> {
        Box::new(TestClient { run: Rc::clone(self), permit: None, last_node: None })
    }

    /// Runs the last command. Nothing may follow it, because it is allowed to destroy the system's state.
    pub(super) async fn finish(&self) {
        if let Some(command) = self.last_command().filter(|_| self.has_started.get()) {
            let node = self.template.choose_node(command);
            let _recorded = self.run(command, node.as_deref(), self.template.timeout).await;
        } else if let Some(command) = self.template.choose(&[Kind::Finally]).filter(|_| self.has_killed_command.get()) {
            let record = CheckRecord::new(CheckKind::Eventually, &format!("{} succeeds", command.name));
            record_check(&CheckRecord { inconclusive: Some(Inconclusive::Skipped), ..record });
        }
        let records = &mut *self.records.borrow_mut();
        // Faults can kill a driver in every attempt. That matters only if no other command has been checked either.
        let has_evaluation = records.values().any(|record| record.evaluation_count > 0);
        for record in records.values_mut().filter(|record| has_evaluation && record.kind != CheckKind::Eventually) {
            record.inconclusive.take_if(|reason| matches!(reason, Inconclusive::NeverEvaluated(_)));
            record_check(record);
        }
    }

    /// Chooses the command that ends the run. A `finally_` command requires that no command has been killed.
    fn last_command(&self) -> Option<&TestCommand> {
        let command = self.template.choose(&[Kind::Eventually, Kind::Finally])?;
        if command.kind == Kind::Finally && self.has_killed_command.get() {
            return self.template.choose(&[Kind::Eventually]);
        }
        Some(command)
    }

    /// Returns the time that a command of the main phase may run if it starts now.
    fn time_left(&self, command: &TestCommand) -> Duration {
        // A singleton driver is often a whole test, which makes its own checks only at the end.
        let is_killed_at_end = command.kind != Kind::SingletonDriver
            && self
                .template
                .choose(&[Kind::Eventually, Kind::Finally])
                .is_some_and(|last| last.kind == Kind::Eventually);
        let extra_time = if is_killed_at_end { Duration::ZERO } else { self.template.timeout };
        self.main_phase_end.duration_since(Instant::now()) + extra_time
    }

    /// Runs a command, and records its result as an evaluation of the rule that it exits with status 0.
    async fn run(&self, command: &TestCommand, node: Option<&str>, timeout: Duration) -> ExecResult {
        let result = self.template.run(command, node, timeout).await;
        let is_killed = result.as_ref().is_err_and(ExecError::may_have_run);
        self.has_started.set(self.has_started.get() || is_killed || result.is_ok());
        self.has_killed_command.set(self.has_killed_command.get() || is_killed);
        let kind = if command.kind.is_operation() { CheckKind::AlwaysOrUnreachable } else { CheckKind::Eventually };
        let records = &mut *self.records.borrow_mut();
        let record = records
            .entry(command.name.clone())
            .or_insert_with_key(|name| CheckRecord::new(kind, &format!("{name} succeeds")));
        update_record(record, command, node, &result);
        record_check(record);
        result
    }
}

/// Adds the result of one attempt to the record of a command.
fn update_record(record: &mut CheckRecord, command: &TestCommand, node: Option<&str>, result: &ExecResult) {
    match result {
        Ok(output) if LAUNCH_FAILURE_STATUSES.contains(&output.status) => {
            record.inconclusive = Some(Inconclusive::Misconfigured(output.summary()));
        }
        Err(error @ ExecError::NotStarted { .. }) => {
            record.inconclusive = Some(Inconclusive::Misconfigured(error.to_string()));
        }
        Ok(output) => {
            if !output.is_success() && record.violation.is_none() {
                let lines = template::last_lines(output, MAX_QUOTED_LINES);
                let observation = Observation {
                    query: command.path.clone(),
                    node: node.map(str::to_owned),
                    key: None,
                    mismatch: Mismatch::ExitStatus { status: output.status, output: lines },
                    identifiers: Vec::new(),
                };
                let last_held_at = record.last_held_at;
                record.violation = Some(CheckViolation { at: log_capture::now(), last_held_at, observation });
            }
            record.sample = Some(format!("exit status {}", output.status));
            record.count_evaluation(log_capture::now(), output.is_success());
        }
        Err(error) => {
            record.error_count += 1;
            record.inconclusive.get_or_insert_with(|| Inconclusive::NeverEvaluated(error.to_string()));
        }
    }
}

/// A client whose operations are test commands. The name of an operation is the name of its command.
struct TestClient {
    run: Rc<TestRun>,
    /// The permits that `prepare` has acquired for the next command.
    permit: Option<OwnedSemaphorePermit>,
    last_node: Option<Arc<str>>,
}

impl Client for TestClient {
    fn prepare<'a>(&'a mut self, op: &'a Op) -> LocalBoxFuture<'a, bool> {
        async move {
            let permit_count = match self.run.template.find(&op.f).map(|command| command.kind) {
                Some(Kind::Anytime) => return true,
                Some(Kind::ParallelDriver) => 1,
                Some(Kind::SerialDriver | Kind::SingletonDriver) => DRIVER_PERMITS,
                Some(Kind::First | Kind::Eventually | Kind::Finally) | None => return false,
            };
            // The semaphore is fair, so parallel drivers cannot starve a serial driver.
            let permit = Arc::clone(&self.run.driver_permits).acquire_many_owned(permit_count.into());
            let permit = timeout_at(self.run.main_phase_end, permit).await.ok().and_then(Result::ok);
            self.permit = permit.filter(|_| Instant::now() < self.run.main_phase_end);
            self.permit.is_some()
        }
        .boxed_local()
    }

    fn invoke<'a>(&'a mut self, node: &'a Arc<str>, op: &'a Op) -> Invocation<'a> {
        async move {
            let _permit = self.permit.take();
            let command = self.run.template.find(&op.f);
            let command = command.ok_or_else(|| CallError::NotSent("there is no such test command".into()))?;
            let node = command.service.as_ref().map(|_| &**node);
            self.last_node = Some(node.unwrap_or(COMMAND_HOST).into());
            match self.run.run(command, node, self.run.time_left(command)).await {
                Ok(output) if output.is_success() => Ok(Value::Nil),
                // The output is omitted, because the history is part of the digest and output often contains paths.
                Ok(output) => Err(CallError::Lost(format!("exit status {}", output.status))),
                Err(ExecError::TimedOut { .. }) => Err(CallError::Lost("killed at the end of the run".into())),
                Err(error) if error.may_have_run() => Err(CallError::Lost(error.to_string())),
                Err(error) => Err(CallError::NotSent(error.to_string())),
            }
        }
        .boxed_local()
    }

    fn ended_at(&self) -> Option<Arc<str>> {
        self.last_node.clone()
    }
}
