//! The parts of a plan that depend on its Antithesis test commands.

use super::Plan;
use crate::config::application::test_commands::{TEST_COMMANDS_WORKLOAD, TestCommands};

impl Plan {
    /// Returns the test commands if they are the workload of this plan.
    pub(crate) fn test_commands(&self) -> Option<&TestCommands> {
        self.cluster.as_ref()?.application.test_commands.as_ref().filter(|_| self.workload == TEST_COMMANDS_WORKLOAD)
    }

    /// Returns an upper bound on the time that test commands add after the main phase. The drivers and then the last
    /// command can each reach the timeout.
    pub(super) fn max_test_command_ms(&self) -> u64 {
        let timeout_ms = self.test_commands().map_or(0, |tests| tests.timeout.as_millis());
        u64::try_from(2 * timeout_ms).unwrap_or(u64::MAX)
    }
}
