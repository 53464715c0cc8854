//! Tries the alternatives to the guesses of one rule, to see whether its result depends on them.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use super::context::CheckContext;
use super::deletes::{Deleters, is_write};
use super::ids::IdLedger;
use super::no_data;
use super::page_limit::{PageLimit, Suspicion};
use super::query::Reply;
use super::session::Session;
use crate::config_types::{Action, Application, Check, Condition, PlannedAction};
use crate::diagnosis::checks::describe::code;
use crate::diagnosis::guesses;
use crate::diagnosis::records::checks::{Assumption, Inconclusive};

/// The state that shows whether a different guess would have changed the result of a rule.
pub(super) struct Doubts {
    /// The state of a user who has not read the list yet.
    initial_page_limit: PageLimit,
    /// Each user may see another list. The key is the position of the user's login.
    page_limits: BTreeMap<usize, PageLimit>,
    /// The last query that returned a list without any sign of pages.
    last_query: String,
    /// The operations as they would be if every write that uses an ID deleted it. `None` if the config says which do.
    lenient_ledger: Option<IdLedger>,
}

impl Doubts {
    pub(super) fn new(check: &Check, application: &Application, context: &CheckContext) -> Doubts {
        let writes = |(_, action): &(&str, &Action)| is_write(action);
        let writing_actions = application.all_actions().filter(writes).map(|(name, _)| name.to_owned()).collect();
        let fault_times = context.case.schedule.iter().map(|step| Duration::from_millis(step.at_ms)).collect();
        let creator = check.contains.as_deref().filter(|_| check.deleted_by.is_none());

        let mut initial_page_limit = PageLimit::new(writing_actions, fault_times);
        if application.client_setup.is_some() {
            let actions =
                context.case.scripts.iter().flatten().filter_map(|planned| PlannedAction::from_op(&planned.op));
            initial_page_limit =
                initial_page_limit.with_clients(actions.map(|action| (action.number, action.client)).collect());
        }
        Doubts {
            initial_page_limit,
            page_limits: BTreeMap::new(),
            last_query: String::new(),
            lenient_ledger: creator.map(|action| IdLedger::new(action, Deleters::all_writes(check, application))),
        }
    }

    /// Adds a response that counts as a whole list. The history had `query_start` events when the query started.
    pub(super) fn add_list(&mut self, session: &Session<'_>, query_start: usize, reply: &Reply, length: usize) {
        let page_limit = self.page_limits.entry(session.user).or_insert_with(|| self.initial_page_limit.clone());
        session.context.with_history(|history| page_limit.add(history, query_start, &session.list_text, length));
        self.last_query.clone_from(&reply.query);
    }

    fn most_suspicious_list(&self) -> Option<&PageLimit> {
        self.page_limits.values().max_by_key(|page_limit| page_limit.suspicion)
    }

    /// Returns the guess that the list is complete, if the latest result casts doubt on it.
    pub(super) fn about_list(&self, condition: Condition<'_>, is_broken: bool) -> Option<Assumption> {
        // More rows could repair a comparison, and could only break any other condition.
        let is_comparison = matches!(condition, Condition::Contains(_) | Condition::SameAs(_));
        let is_affected = match self.most_suspicious_list()?.suspicion {
            Suspicion::None => false,
            Suspicion::Weak => is_comparison == is_broken,
            Suspicion::Strong => is_comparison && is_broken,
        };
        is_affected.then_some(Assumption::ListIsComplete)
    }

    /// Returns the reason if a pass would cover only the first page of a list.
    pub(super) fn find_gap(&self, condition: Condition<'_>) -> Option<Inconclusive> {
        let list = self.most_suspicious_list()?;
        if list.suspicion != Suspicion::Strong || matches!(condition, Condition::Contains(_)) {
            return None;
        }
        let length = list.last_length;
        let reason = format!(
            "{} returned {length} rows but omitted other acknowledged writes, so it is probably not the whole list. {}",
            code(&self.last_query),
            guesses::PAGING_ADVICE
        );
        Some(no_data(reason))
    }

    /// Returns the guess that no other action deletes IDs, if the IDs in `present` would otherwise satisfy the rule.
    pub(super) fn about_missing_ids(
        &mut self,
        context: &CheckContext,
        query_start: u64,
        present: &BTreeSet<String>,
    ) -> Option<Assumption> {
        let ledger = self.lenient_ledger.as_mut()?;
        context.with_history(|history| ledger.update(history));
        ledger.excuse(&context.excused_completions());
        let actions = ledger.excusing_actions(query_start, present);
        (ledger.compare(query_start, present).is_none() && !actions.is_empty())
            .then_some(Assumption::DoesNotDelete(actions))
    }
}
