//! Counts the kinds of requests that the nodes send to each other during the main phase of a run.

use std::collections::BTreeMap;

use netsplit_core::plan::Plan;
use netsplit_nemesis::CallPhase;

use super::error_responses::build_error;
use super::requests::{Batch, Protocol};
use super::responses::ResponseReader;
use crate::config_types::application::calls::{CallKind, ObservedCall};

/// The requests of a run, keyed by caller, server, request name and kind.
#[derive(Default)]
pub(super) struct CallCounts(BTreeMap<(String, String, String, CallKind), CallCount>);

#[derive(Default)]
struct CallCount {
    count: u64,
    error_phases: Vec<CallPhase>,
}

/// The maximum number of kinds of calls that a run counts. Paths that contain user names can have any number of forms.
const MAX_COUNTED_KINDS: usize = 500;

impl CallCounts {
    /// Returns the calls that the run of `plan` made during its main phase.
    pub(super) fn into_calls(self, plan: &Plan) -> Vec<ObservedCall> {
        let main_phase_ms = plan.length_ms - plan.start_ms;
        let to_call = |((caller, server, request, kind), CallCount { count, error_phases })| ObservedCall {
            caller,
            server,
            request,
            kind,
            interval_ms: main_phase_ms / count,
            error_phases,
        };
        self.0.into_iter().map(to_call).collect()
    }

    /// Counts the most significant request of a batch. `responses` must not expect the batch yet.
    pub(super) fn add(&mut self, caller: &str, server: &str, batch: &Batch, bytes: &[u8], responses: &ResponseReader) {
        let counts = &mut self.0;
        let request = batch.requests.iter().min_by_key(|request| request.kind);
        let Some(request) = request else { return };
        let key = (caller.to_owned(), server.to_owned(), request.name.clone(), request.kind);
        if counts.len() >= MAX_COUNTED_KINDS && !counts.contains_key(&key) {
            return;
        }
        let CallCount { count, error_phases } = counts.entry(key).or_default();
        *count += 1;
        for phase in [CallPhase::Request, CallPhase::Response] {
            // Without a proxy, a program may rely on a Redis error to mean that the command was not executed.
            let needs_redis_proxy = phase == CallPhase::Response && batch.protocol == Some(Protocol::Redis);
            if !needs_redis_proxy
                && !error_phases.contains(&phase)
                && build_error(phase, batch, bytes, responses).is_some()
            {
                error_phases.push(phase);
            }
        }
    }
}
