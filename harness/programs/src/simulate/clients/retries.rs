//! Sends the failed actions of a run again, and records the ones that keep failing for [`crate::diagnosis::recovery`].
//!
//! A failed action may have taken effect, so a retry can apply it twice. The retries therefore run after the rules have
//! been decided, and they are not operations in the history.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use netsplit_core::plan::Plan;
use netsplit_core::recording::action_record::ActionRecord;
use netsplit_core::simulate::clients::{ClientTask, RETRY_DELAY};
use netsplit_core::simulate::shared_history::SharedHistory;
use netsplit_core::untrusted::sanitize;
use netsplit_runtime::net::message_log::now;
use netsplit_workloads::Op;
use tokio::time::sleep;

use super::final_phase::{MAX_ERROR_CHARS, is_crash_looping};
use crate::diagnosis::records::checks::{Assumption, Subject, record_guess};
use crate::diagnosis::recovery::events::{RecoveryEvent, Retry};
use crate::diagnosis::recovery::retries::{FailedAction, RefusalMeaning, with_new_unique_values};

/// Sends failed actions through one client.
pub(super) struct Retrier<'r> {
    plan: &'r Plan,
    client: &'r mut ClientTask,
    history: &'r SharedHistory,
    /// The time for which one action may keep failing.
    timeout: Duration,
    /// Whether the application responds if it receives an acknowledged request again, keyed by action.
    accepts_duplicates: BTreeMap<String, bool>,
    /// The actions and keys whose retry has succeeded. That retry may have used up the object, such as the last item.
    recovered_objects: BTreeSet<(String, Option<String>)>,
    /// The number of requests that were sent with new unique values.
    renewed_count: u32,
}

impl<'r> Retrier<'r> {
    pub(super) fn new(
        plan: &'r Plan,
        client: &'r mut ClientTask,
        history: &'r SharedHistory,
        timeout: Duration,
    ) -> Retrier<'r> {
        client.history_writer = SharedHistory::default();
        Retrier {
            plan,
            client,
            history,
            timeout,
            accepts_duplicates: BTreeMap::new(),
            recovered_objects: BTreeSet::new(),
            renewed_count: 0,
        }
    }

    /// Retries the actions in order, until one of them does not recover or the timeout has passed.
    pub(super) async fn run(mut self, actions: &[FailedAction<'_>]) {
        let deadline = now() + self.timeout;
        for action in actions.iter().filter(|action| !self.plan.dead.contains(&action.planned_op.node)) {
            if now() >= deadline {
                return;
            }
            if let Some(retry) = self.retry(action).await {
                let has_recovered = retry.error.is_none() && retry.refusal.is_none();
                RecoveryEvent::Retry(retry).record(self.history);
                if !has_recovered {
                    return;
                }
            }
        }
    }

    /// Repeats an action until it gets a response or the timeout has passed. Returns `None` if one attempt was enough.
    async fn retry(&mut self, action: &FailedAction<'_>) -> Option<Retry> {
        let (node, op) = (&action.planned_op.node, &action.planned_op.op);
        let started_at = now();
        let has_failed = self.send(node, op).await.is_some();
        let is_refused = self.new_refusal(action, op).is_some();
        if !has_failed && !is_refused {
            return None;
        }
        let request = ActionRecord::from_value(&self.client.client.invocation_value(op))?.display_request();

        // Many applications respond to a duplicate ID with a server error, which says nothing about their recovery.
        let needs_new_values =
            with_new_unique_values(op, 0) != *op && (is_refused || !self.accepts_duplicates(action).await);
        let (error, refusal) = loop {
            sleep(RETRY_DELAY.max(now().saturating_sub(started_at) / 8)).await;
            let is_last = now() >= started_at + self.timeout || is_crash_looping(self.plan, self.history);
            let op = if needs_new_values { self.renew(op) } else { op.clone() };
            let error = self.send(node, &op).await;
            // With the old unique values, a refusal may only report a duplicate.
            let refusal =
                self.new_refusal(action, &op).filter(|_| needs_new_values || with_new_unique_values(&op, 0) == op);
            if error.is_none() && refusal.is_none() || is_last {
                break (error, refusal);
            }
        };
        Some(Retry {
            index: action.index,
            node: node.clone(),
            operation: op.f.clone(),
            request,
            started_at,
            error,
            refusal,
        })
    }

    async fn accepts_duplicates(&mut self, FailedAction { acknowledged_op, .. }: &FailedAction<'_>) -> bool {
        if let Some(&accepts) = self.accepts_duplicates.get(&acknowledged_op.op.f) {
            return accepts;
        }
        // The application may have lost the original request, so only the second repetition is certainly a duplicate.
        let (node, op) = (&acknowledged_op.node, &acknowledged_op.op);
        let accepts = self.send(node, op).await.is_none() && self.send(node, op).await.is_none();
        self.accepts_duplicates.insert(op.f.clone(), accepts);
        accepts
    }

    /// Returns the response to the last attempt if it is a refusal that `action` must not get. Records a
    /// guess if the history does not show that.
    fn new_refusal(&self, action: &FailedAction<'_>, op: &Op) -> Option<String> {
        let record = ActionRecord::from_value(&self.client.client.failure_value(op))?;
        // Another action may have deleted the object.
        let is_deleted = matches!(record.status, Some(404 | 410));
        if !record.refused
            || record.listed
            || is_deleted
            || self.recovered_objects.contains(&(op.f.clone(), op.key.clone()))
        {
            return None;
        }

        match action.interpret_refusal(&record) {
            RefusalMeaning::Expected => None,
            RefusalMeaning::ProbablyExpected => {
                record_guess(&Subject::Action(op.f.clone()), Assumption::RefusalIsRecovery(record.status));
                None
            }
            RefusalMeaning::NotRecovered => Some(sanitize(&record.display_response()?, MAX_ERROR_CHARS)),
        }
    }

    fn renew(&mut self, op: &Op) -> Op {
        self.renewed_count += 1;
        with_new_unique_values(op, self.renewed_count)
    }

    /// Returns the error if the action was sent and got no response. A refusal is a response.
    async fn send(&mut self, node: &str, op: &Op) -> Option<String> {
        if !self.client.client.prepare(op).await {
            return None;
        }
        if let Err(error) = self.client.invoke(&Arc::from(node), op).await {
            return Some(sanitize(&error, MAX_ERROR_CHARS));
        }
        if !ActionRecord::from_value(&self.client.client.failure_value(op)).is_some_and(|record| record.refused) {
            self.recovered_objects.insert((op.f.clone(), op.key.clone()));
        }
        None
    }
}
