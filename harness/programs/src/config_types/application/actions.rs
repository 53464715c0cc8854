//! The config of an action: something that a user of the application does.

use std::collections::BTreeMap;
use std::time::Duration;

use netsplit_core::recording::action_record::{CLIENT_SETUP, SETUP};
use serde_json::Value as Json;

use super::Application;
use super::command::UserCommand;
use super::request::{Period, with_request_keys};
use crate::config_types::request_config::Matchers;

/// The name of the workload that performs a config's actions.
pub const ACTIONS_WORKLOAD: &str = "actions";

/// The longest delay before a step is sent again.
pub const MAX_RETRY_DELAY: Duration = Duration::from_secs(2);

/// The time that a setup request and a repeated setup command are expected to take.
const TYPICAL_REQUEST_TIME: Duration = Duration::from_millis(250);
const TYPICAL_COMMAND_TIME: Duration = Duration::from_secs(1);

with_request_keys! {
    /// An `[actions.NAME]` table, a setup table, or one of their steps.
    pub struct Action {
        /// A command to run instead of a request.
        pub run: Option<UserCommand>,
        /// The requests and commands to perform in order, instead of a single request.
        pub steps: Vec<Action>,
        /// The relative frequency of the action. Defaults to 1.
        pub weight: Option<u32>,
        /// The number of times that `[setup]` runs. Defaults to 1.
        pub repeat: Option<u32>,
        /// The named values that the steps share. Each is a constant, a string with placeholders or a list of choices.
        pub values: BTreeMap<String, Json>,
        /// The template of the id that `contains` checks look for. The config parser fills in the default.
        pub id: Option<String>,
        /// The locations of the values to take from the response, keyed by the name of the value.
        pub capture: BTreeMap<String, String>,
        /// The responses that acknowledge the request, in addition to the default responses.
        pub ok: Matchers,
        /// The expected responses that mean that the request had no effect.
        pub refused: Matchers,
        /// The responses that leave the outcome unknown.
        pub unknown: Matchers,
        /// The exit codes with which a command reports that it had no effect.
        pub refused_exit_codes: Vec<u8>,
        /// The number of times that a step is sent again, with the same values, if it gets no response.
        pub retries: Option<u32>,
        /// The time limit of each attempt. Defaults to `request_timeout`.
        pub timeout: Option<Period>,
    }
}

impl Action {
    /// Returns whether the action has an id that a `contains` check can look for.
    pub fn has_id(&self) -> bool {
        self.id.is_some()
    }

    /// Returns the steps. An action without `steps` is its own single step.
    pub fn all_steps(&self) -> &[Action] {
        if self.steps.is_empty() { std::slice::from_ref(self) } else { &self.steps }
    }

    /// Returns the time that the action takes if every attempt times out.
    fn max_time(&self, default_timeout: Duration) -> Duration {
        let step_time = |step: &Action| {
            let timeout = step.timeout.or(self.timeout).map_or(default_timeout, |timeout| timeout.0);
            let retries = step.retries.or(self.retries).unwrap_or(0);
            timeout.saturating_add(timeout.saturating_add(MAX_RETRY_DELAY).saturating_mul(retries))
        };
        self.all_steps().iter().map(step_time).fold(Duration::ZERO, Duration::saturating_add)
    }
}

impl Application {
    /// Returns the setup tables and then the actions, each with the name of its operations.
    pub fn all_actions(&self) -> impl Iterator<Item = (&str, &Action)> {
        let setups = [(SETUP, &self.setup), (CLIENT_SETUP, &self.client_setup)];
        let setups = setups.into_iter().filter_map(|(name, setup)| Some((name, setup.as_deref()?)));
        setups.chain(self.actions.iter().map(|(name, action)| (name.as_str(), action)))
    }

    /// Returns the commands that the actions run.
    pub fn action_commands(&self) -> impl Iterator<Item = Vec<String>> {
        let steps = self.all_actions().flat_map(|(_, action)| action.all_steps());
        steps.filter_map(|step| Some(step.run.as_ref()?.argv()))
    }

    /// Returns the time to reserve for the steps of the setup tables. A command, or a request with its own `timeout`,
    /// may be slow, so it gets its whole timeout once.
    pub fn setup_time(&self, default_timeout: Duration) -> Duration {
        let mut total = Duration::ZERO;
        for setup in self.setup.iter().chain(&self.client_setup) {
            for step in setup.all_steps() {
                let typical_time = if step.run.is_some() { TYPICAL_COMMAND_TIME } else { TYPICAL_REQUEST_TIME };
                let timeout = step.timeout.or(setup.timeout).map(|timeout| timeout.0);
                let slow_time = timeout.or(step.run.is_some().then_some(default_timeout)).unwrap_or_default();
                total = total.saturating_add(typical_time * setup.repeat.unwrap_or(1)).saturating_add(slow_time);
            }
        }
        total
    }

    /// Returns the longest time that one operation can take, including a repeated client setup.
    pub fn max_action_time(&self, default_timeout: Duration) -> Duration {
        let max_time = self.all_actions().map(|(_, action)| action.max_time(default_timeout)).max();
        max_time.unwrap_or_default().saturating_mul(2)
    }
}
