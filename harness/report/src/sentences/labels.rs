//! The names of a run, of its system and of its requests.

use netsplit_checker::Operation;

use super::formatting;
use crate::facts::context::ReportContext;

impl ReportContext<'_> {
    /// Formats the request of an operation. An action also shows whose login it uses, as in `buy (login 2): POST /buy`.
    pub(crate) fn format_request(&self, operation: &Operation<'_>) -> String {
        formatting::format_request_with_login(operation, self.logins.find(operation))
    }

    /// Returns the name of the whole system in a sentence. The default name of an application is that of one service,
    /// which may not be at fault.
    pub(crate) fn subject(&self) -> &'static str {
        let name = self.case.system.name;
        let is_default_name = self.case.deployment().has(|cluster| cluster.name.is_none());
        if is_default_name && self.has_several_services() { "the application" } else { name }
    }

    /// Returns a label that identifies the run, such as `redis · register · crash · seed 7`.
    pub fn run_label(&self) -> String {
        let plan = &self.case.plan;
        format!(
            "{} · {} · {} · seed {}",
            plan.system,
            plan.workload,
            formatting::truncate(&plan.nemesis.replace(',', "+")),
            plan.seed
        )
    }
}
