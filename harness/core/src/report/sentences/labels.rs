//! The names of a run, of its system and of its requests.

use netsplit_checker::Operation;

use super::formatting;
use crate::report::facts::context::ReportContext;

impl ReportContext<'_> {
    /// Formats the request of an operation. An action also shows whose login it uses, as in `buy (login 2): POST /buy`.
    pub(crate) fn format_request(&self, operation: &Operation<'_>) -> String {
        formatting::format_request_with_login(operation, self.logins.find(operation))
    }

    /// Returns the name of the whole system in a sentence.
    pub fn subject(&self) -> &'static str {
        self.case.deployment.subject(self.case.system.name)
    }

    /// Returns a label that identifies the run, such as `redis · register · crash · seed 7`.
    pub fn run_label(&self) -> String {
        let plan = &self.case.plan;
        format!(
            "{} · {} · {} · seed {}",
            plan.system,
            plan.workload,
            formatting::truncate(&plan.nemeses_and_thresholds().replace(',', "+")),
            plan.seed
        )
    }
}
