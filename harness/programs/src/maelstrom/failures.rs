//! Checks the requests that did not succeed. The other checkers ignore them, so a node that never responds would pass.

use netsplit_checker::facts::{Facts, Schema};
use netsplit_checker::{Checker, Evidence, History, Operation, Verdict};
use netsplit_nemesis::family::Family;

use crate::recording::error_kinds::{ErrorKind, ErrorKinds};

/// The number of failures, without any success, that neither faults nor chance explain.
const MIN_UNEXPLAINED_FAILURES: usize = 10;

/// A request that did not succeed.
struct Failure<'h> {
    operation: Operation<'h>,
    reason: &'h str,
    /// The kind of the response, or `None` if there was no response.
    response: Option<ErrorKind>,
    /// The families of the faults that were active during the request.
    faults: Vec<&'h str>,
}

impl<'h> Failure<'h> {
    fn find_all(facts: &Facts<'h>, error_kinds: &ErrorKinds) -> Vec<Failure<'h>> {
        let failures = facts.operations.iter().filter(|operation| !operation.is_ok());
        failures.map(|operation| Failure::new(*operation, facts, error_kinds)).collect()
    }

    fn new(operation: Operation<'h>, facts: &Facts<'h>, error_kinds: &ErrorKinds) -> Failure<'h> {
        let error = operation.completion().and_then(|completion| completion.error);
        let active_faults = facts.evidence().faults.iter().filter(|fault| {
            operation.completed_at().is_none_or(|end| fault.began_at < end)
                && fault.ended_at.is_none_or(|end| operation.invoked_at() < end)
        });
        Failure {
            operation,
            reason: error.unwrap_or("the run ended before a response arrived"),
            response: error.and_then(|error| error_kinds.get(error)).map(|details| details.kind),
            faults: active_faults.map(|fault| fault.name).collect(),
        }
    }

    /// Returns a violation for which this failure is the first example.
    fn to_evidence(&self, anomaly: &str, summary: String) -> Evidence {
        let index = self.operation.index();
        Evidence {
            anomaly: anomaly.into(),
            summary,
            operations: vec![index],
            steps: vec![format!("The first such request was #{index}: {}", self.reason)],
            culprit: Some(index),
            ..Evidence::default()
        }
    }
}

fn analyze(history: &History) -> Result<Facts<'_>, Verdict> {
    Ok(Facts::new(history, history.operations()?, Schema::new(None, None)))
}

/// Checks that every `echo` request succeeded, as Maelstrom does. A fault can explain a missing response, but not an
/// error response.
pub(super) struct EchoChecker(pub(super) ErrorKinds);

impl Checker for EchoChecker {
    fn name(&self) -> &'static str {
        "echo"
    }

    fn check(&self, history: &History) -> Verdict {
        let facts = match analyze(history) {
            Ok(facts) => facts,
            Err(verdict) => return verdict,
        };
        // `SuccessChecker` reports this case.
        if !facts.operations.iter().any(Operation::is_ok) {
            return Verdict::vacuous("no `echo` request succeeded");
        }

        // A wrong response is a protocol error of its node, and a request without a completion was cut off by another error.
        let mut failures = Failure::find_all(&facts, &self.0);
        failures.retain(|failure| {
            failure.response != Some(ErrorKind::Unreadable) && failure.operation.completion().is_some()
        });

        let unexplained: Vec<&Failure<'_>> =
            failures.iter().filter(|failure| failure.response.is_some() || failure.faults.is_empty()).collect();
        if let Some(first) = unexplained.first() {
            let summary = format!(
                "{} of {} `echo` requests failed, and no fault explains it",
                unexplained.len(),
                facts.operations.len()
            );
            return Verdict::Invalid(vec![first.to_evidence("not-echoed", summary)]);
        }

        // The history does not show whether a partition separated the clients from a node. Only a custom schedule can.
        let is_doubtful = |failure: &Failure<'_>| failure.faults.iter().all(|name| *name == Family::Partition.name());
        if failures.iter().any(is_doubtful) {
            return Verdict::vacuous("a request got no response during a partition, so the node may drop requests");
        }
        Verdict::VALID
    }
}

/// Checks that each request type succeeded at least once, like Maelstrom's `stats` checker.
pub(super) struct SuccessChecker(pub(super) ErrorKinds);

impl Checker for SuccessChecker {
    fn name(&self) -> &'static str {
        "answers"
    }

    fn check(&self, history: &History) -> Verdict {
        let facts = match analyze(history) {
            Ok(facts) => facts,
            Err(verdict) => return verdict,
        };
        let all_failures = Failure::find_all(&facts, &self.0);

        let mut failed_types: Vec<&str> = Vec::new();
        for failure in &all_failures {
            if !failed_types.contains(&failure.operation.f()) {
                failed_types.push(failure.operation.f());
            }
        }
        failed_types.retain(|f| !facts.operations.iter().any(|operation| operation.is_ok() && operation.f() == *f));

        let mut violations = Vec::new();
        for f in &failed_types {
            let failures: Vec<_> = all_failures.iter().filter(|failure| failure.operation.f() == *f).collect();
            if is_unsupported(f, &failures) {
                let invalid_response = failures.iter().find(|failure| failure.response == Some(ErrorKind::Unreadable));
                let details = invalid_response.and_then(|failure| self.0.get(failure.reason));
                let cause = details.map_or_default(|details| format!(": {}", details.reason));
                let summary = format!("no `{f}` request succeeded on any node{cause}");
                violations.push(failures[0].to_evidence("never-answered", summary));
            }
        }

        match failed_types.first() {
            _ if !violations.is_empty() => Verdict::Invalid(violations),
            Some(f) => Verdict::vacuous(format!("no `{f}` request succeeded")),
            None => Verdict::VALID,
        }
    }
}

/// Returns whether `failures`, which are all requests of the type `f`, show that the nodes cannot serve that type.
fn is_unsupported(f: &str, failures: &[&Failure<'_>]) -> bool {
    let has_response = |kind| failures.iter().any(|failure| failure.response == Some(kind));
    let are_many = failures.len() >= MIN_UNEXPLAINED_FAILURES;
    if has_response(ErrorKind::Unreadable) {
        true
    } else if f == "cas" {
        // A correct node may reject every compare-and-set.
        are_many && !has_response(ErrorKind::Mismatch)
    } else {
        are_many || failures.iter().any(|failure| failure.faults.is_empty())
    }
}
