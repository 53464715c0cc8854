//! Performs the last steps of the startup: waits for `setup_complete`, and then runs the `first_` test command.
//!
//! These steps count as one more health check, so a measured startup time includes them.

use std::time::Duration;

use netsplit_core::plan::case::Case;
use netsplit_core::untrusted::sanitize;
use tokio::time::{Instant, sleep};

use super::ProgramError;
use super::engine::Programs;
use crate::config_types::ProgramConfig;
use crate::exec::ExecError;
use crate::simulate::tasks::spawn_task;
use crate::simulate::test_commands::Template;

const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// How long before the main phase the steps must be complete. A node that does not start is reported earlier.
const DEADLINE_MARGIN: Duration = Duration::from_millis(30);

/// The maximum number of characters that an error quotes from a command.
const MAX_QUOTE_CHARS: usize = 500;

impl Programs {
    /// Starts the steps that the config of `case` needs. The run fails if they do not succeed before the main phase.
    pub(super) fn start_test_setup(&self, case: &Case) {
        let waits_for_signal = case.program_config().is_some_and(|config| config.application.wait_for_setup_complete);
        let template = Template::select(case).filter(|template| template.first_command().is_some());
        if !waits_for_signal && template.is_none() {
            return;
        }
        self.0.borrow_mut().services.pending_request_checks += 1;
        let deadline = Instant::now() + case.main_phase().start.saturating_sub(DEADLINE_MARGIN);
        let programs = self.clone();
        spawn_task(async move {
            let result = programs.run_test_setup(waits_for_signal, template, deadline).await;
            let state = &mut *programs.0.borrow_mut();
            match result {
                Ok(()) => state.record_passed_request_check(),
                Err(message) => state.fail(ProgramError::Client(message)),
            }
        });
    }

    async fn run_test_setup(
        &self,
        waits_for_signal: bool,
        template: Option<Template>,
        deadline: Instant,
    ) -> Result<(), String> {
        while waits_for_signal && !self.0.borrow().assertions.is_setup_complete {
            if Instant::now() >= deadline {
                return Err("no program called `setup_complete` during startup. Look for errors in log.txt, raise \
                            `startup_timeout`, or remove `wait_for_setup_complete`"
                    .to_owned());
            }
            sleep(POLL_INTERVAL).await;
        }
        let Some((template, command)) = template.as_ref().and_then(|t| Some((t, t.first_command()?))) else {
            return Ok(());
        };
        // The only pending check is then this function.
        while !self.0.borrow().are_services_ready(1) && Instant::now() < deadline {
            sleep(POLL_INTERVAL).await;
        }
        let node = template.choose_node(command);
        let name = sanitize(&command.name, MAX_QUOTE_CHARS);
        let reason = match template.run(command, node.as_deref(), deadline.duration_since(Instant::now())).await {
            Ok(output) if output.is_success() => return Ok(()),
            Ok(output) => output.summary(),
            Err(ExecError::TimedOut { .. }) => {
                return Err(format!(
                    "the test command `{name}` did not finish during startup. Raise `startup_timeout`"
                ));
            }
            Err(error) => error.to_string(),
        };
        let advice = if waits_for_signal {
            ""
        } else {
            ". If it must wait for `setup_complete`, set `wait_for_setup_complete = true`"
        };
        Err(format!("the test command `{name}` failed ({}){advice}", sanitize(&reason, MAX_QUOTE_CHARS)))
    }
}
