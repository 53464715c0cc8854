//! Detects runs of real programs in which the test is misconfigured. Such a run proves nothing about the programs, so
//! its checker results are discarded.
//!
//! A symptom counts only if it holds for the entire run and no fault explains it. A single correct read rules the
//! symptom out.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use netsplit_checker::Operation;
use netsplit_core::plan::case::Case;
use netsplit_core::recording::Recording;
use netsplit_core::recording::error_kinds::ErrorKind;
use netsplit_core::recording::log::Log;
use netsplit_core::untrusted::sanitize;
use netsplit_nemesis::CLIENTS;
use netsplit_runtime::net::message_log::MessageEvent;
use netsplit_runtime::system::Offer;

use crate::diagnosis::accesses::{Access, Accesses};
use crate::diagnosis::disturbances::Disturbances;

/// The minimum number of writes needed to rule out a coincidence. It is also more than a shrunk run contains.
const MIN_WRITES: usize = 10;

/// The minimum number of writes for a node that never exchanged any data with another node.
const MIN_WRITES_WITHOUT_PEER_TRAFFIC: usize = 3;

/// Keywords that identify a log line as an error message.
const ERROR_KEYWORDS: &[&str] = &[
    "error",
    "fail",
    "refused",
    "unable",
    "cannot",
    "can't",
    "could not",
    "denied",
    "mismatch",
    "not in the cluster",
    "not found",
    "no such",
];

/// Returns the reason if the test appears to be misconfigured. `has_violation` is true if a checker found a violation.
pub(super) fn find_misconfiguration(
    case: &Case,
    recording: &Recording,
    operations: &[Operation<'_>],
    has_violation: bool,
) -> Option<String> {
    // A history that cannot be paired has no operations, which would look like a setup that created no links.
    if operations.is_empty() && recording.history.operations().is_err() {
        return None;
    }

    let analysis = RunAnalysis {
        accesses: Accesses::from_operations(operations),
        disturbances: Disturbances::from_run(case, recording),
        recording,
        has_links: case.workload.needs.contains(&Offer::Links),
    };
    if analysis.has_links
        && let Some(reason) =
            crate::diagnosis::link_requests::find_mistake(case, recording, operations, &analysis.disturbances)
    {
        return Some(reason);
    }
    analysis.diagnose_failed_writes().or_else(|| analysis.diagnose_unobserved_writes()).or_else(|| {
        if has_violation { analysis.diagnose_unformed_cluster() } else { analysis.diagnose_unreadable_final_reads() }
    })
}

/// Reports a response that exceeded a limit before any fault. The client then closes the connection, which can crash
/// the server.
pub(super) fn find_oversized_response(
    case: &Case,
    recording: &Recording,
    operations: &[Operation<'_>],
) -> Option<String> {
    let (completion, error) = operations.iter().find_map(|operation| {
        let completion = operation.completion()?;
        Some((completion, recording.error_details(completion).filter(|error| error.kind == ErrorKind::Oversized)?))
    })?;
    let reason = format!("a `{}` request received an {}", completion.f, error.reason);
    Disturbances::from_run(case, recording).is_undisturbed_until(completion.time).then_some(reason)
}

/// Returns a sentence about the most frequently logged error, to append to a reason. Returns an empty string if no
/// error was logged. The error may be unrelated.
pub(super) fn most_frequent_log_error(run_log: &Log) -> String {
    let mut error_counts = BTreeMap::new();
    for line in run_log.host_lines() {
        // Remove digits, because timestamps and addresses differ between otherwise identical lines.
        let normalized_line = line.text.to_lowercase().replace(|c: char| c.is_ascii_digit(), "");
        // A keyword inside a name, such as `add_error_column` or `web/errors.py`, reports nothing.
        let prose = normalized_line
            .split([' ', '"', '=', ':'])
            .filter(|word| !word.contains(['_', '/']))
            .collect::<Vec<_>>()
            .join(" ");
        // Redis logs this warning at every start, because a node's limit on descriptors is fixed.
        if ERROR_KEYWORDS.iter().any(|word| prose.contains(word)) && !prose.contains("can't set maximum open files") {
            error_counts.entry(normalized_line).or_insert((0_usize, line)).0 += 1;
        }
    }
    let top_error = error_counts.into_values().max_by_key(|(count, line)| (*count, line.time));
    top_error.map_or_default(|(_, line)| {
        format!(
            ". The most frequent error in the logs may be related. {} logged: {}",
            line.host,
            sanitize(line.text, 300)
        )
    })
}

/// The data of a run that is examined for signs of misconfiguration.
struct RunAnalysis<'r> {
    accesses: Accesses<'r>,
    disturbances: Disturbances,
    recording: &'r Recording,
    /// Whether the requests are those of `[links]`.
    has_links: bool,
}

impl RunAnalysis<'_> {
    /// Returns when and why a read failed, if its response could not be interpreted.
    fn parse_failure(&self, read: &Access<'_>) -> Option<(Duration, &str)> {
        let completion = read.operation.completion()?;
        let error = self.recording.error_details(completion)?;
        matches!(error.kind, ErrorKind::Unreadable | ErrorKind::Oversized).then_some((completion.time, &error.reason))
    }

    fn diagnose_failed_writes(&self) -> Option<String> {
        let writes = &self.accesses.writes;
        let first_completion = writes.first()?.operation.completion()?;
        let all_writes_failed = writes.len() >= MIN_WRITES
            && !writes.iter().any(Access::is_ok)
            && self.disturbances.is_undisturbed_until(first_completion.time);
        // The recorded error ends with a space if the response has no body.
        let error = first_completion.error.filter(|_| all_writes_failed)?.trim_end();
        // The errors of `[links]` include their own advice.
        let advice = if self.has_links {
            ""
        } else {
            ". Check that the nodes form a cluster, and that the write request and its `ok` key are correct"
        };
        Some(format!("no write was acknowledged. The first write failed: {error}{advice}"))
    }

    fn diagnose_unobserved_writes(&self) -> Option<String> {
        let reads = &self.accesses.reads;
        if self.accesses.observed_writes().next().is_some() {
            return None;
        }
        if let Some((_, error)) = reads.iter().find_map(|read| self.parse_failure(read)).filter(|_| !self.has_links) {
            return Some(format!(
                "no read returned a written value: {error}. Check the `value` key of the read request"
            ));
        }
        let last_read = reads.iter().rev().find_map(|read| read.operation.response())?;
        let advice = if self.has_links {
            "Links keep their first target. If a cache keeps it, set `settle_time` above the cache's lifetime. \
             Otherwise, check the URL of `links.update` and the name of its field that has `{url}`"
        } else {
            "Check that reads and writes use the same location, and that the `value` key of the read request is correct"
        };
        self.has_observable_writes(MIN_WRITES, |_, _| true).then(|| {
            format!(
                "no read returned a written value. The last read returned {}. {advice}",
                sanitize(&last_read.to_string(), 100)
            )
        })
    }

    /// Reports nodes that appear stuck only because their responses cannot be parsed. This applies only if parsing
    /// already failed before the first fault.
    fn diagnose_unreadable_final_reads(&self) -> Option<String> {
        let parse_failure = |read: &Access<'_>| self.parse_failure(read);
        let (reads, stuck) = (&self.accesses.reads, &self.recording.stuck);
        let is_last_read_unreadable =
            |node: &str| reads.iter().rfind(|read| read.node() == node).and_then(parse_failure).is_some();
        let (time, error) = reads.iter().find_map(parse_failure)?;
        let is_config_error = !stuck.is_empty()
            && stuck.iter().all(|stuck| is_last_read_unreadable(&stuck.node))
            && self.disturbances.is_undisturbed_until(time);
        is_config_error.then(|| {
            format!("the final reads could not be interpreted: {error}. Check the `value` key of the read request")
        })
    }

    /// Reports nodes that never joined the cluster. A node that communicated with its peers and then fell behind is a
    /// real finding, and is not reported here.
    fn diagnose_unformed_cluster(&self) -> Option<String> {
        let cross_node_reads = self
            .accesses
            .observed_writes()
            .filter(|(write, read)| write.value.is_some() && write.node() != read.node());
        let replicating_nodes: BTreeSet<&str> =
            cross_node_reads.flat_map(|(write, read)| [write.node(), read.node()]).collect();
        // A counter value does not identify which node's increments it includes.
        let nothing_replicated =
            replicating_nodes.is_empty() && self.accesses.writes.iter().all(|write| write.value.is_some());
        let nodes: BTreeSet<&str> = self.accesses.reads.iter().map(Access::node).collect();
        // Clients may carry counter values between nodes. In that case, a lack of traffic between nodes proves nothing.
        let sees_remote_increments = |node: &str| {
            self.accesses.reads.iter().any(|read| read.node() == node && self.accesses.includes_remote_increments(read))
        };
        if nodes.iter().any(|node| !self.has_peer_traffic(node) && sees_remote_increments(node)) {
            return None;
        }
        let is_isolated = |node: &&str| {
            let is_remote_write = |write: &Access<'_>, read: &Access<'_>| write.node() != *node && read.node() == *node;
            if !self.has_peer_traffic(node) {
                return self.has_observable_writes(MIN_WRITES_WITHOUT_PEER_TRAFFIC, is_remote_write);
            }
            // If one node serves all clients, a second node takes over only after a failover. Data lost in a failover
            // is a real finding, so count only reads before the first fault.
            let is_before_faults =
                |read: &Access<'_>| self.disturbances.is_undisturbed_until(read.operation.invocation().time);
            nothing_replicated
                && self.has_observable_writes(MIN_WRITES, |write, read| {
                    is_remote_write(write, read) && is_before_faults(read)
                })
        };
        let isolated_nodes: Vec<&str> = nodes.difference(&replicating_nodes).copied().filter(is_isolated).collect();
        (!isolated_nodes.is_empty()).then(|| {
            format!(
                "the nodes never formed a cluster: reads at {} never returned a value that was written at \
                 another node. Check that each node receives its peers in the format that it expects, or raise \
                 `startup_timeout`",
                isolated_nodes.join(", ")
            )
        })
    }

    /// Returns whether `node` exchanged any data with another node.
    fn has_peer_traffic(&self, node: &str) -> bool {
        let message_log = &self.recording.record;
        message_log
            .messages
            .iter()
            .filter(|message| message.what == MessageEvent::Deliver && message.size_bytes > 0)
            .any(|message| {
                let hosts = [message.from, message.to].map(|host| &*message_log.hosts[usize::from(host)]);
                hosts.contains(&node) && !hosts.contains(&CLIENTS)
            })
    }

    /// Returns whether at least `min_writes` successful writes were followed by a read that should have observed them,
    /// because no fault interfered. Only write-read pairs that match `pair_filter` are considered.
    fn has_observable_writes(&self, min_writes: usize, pair_filter: impl Fn(&Access<'_>, &Access<'_>) -> bool) -> bool {
        let is_observable = |write: &&Access<'_>| {
            let Some(write_completion) = write.operation.completion().filter(|_| write.is_ok()) else {
                return false;
            };
            let is_later_read = |read: &&Access<'_>| {
                read.key == write.key
                    && read.is_ok()
                    && write_completion.index < read.operation.index()
                    && pair_filter(write, read)
            };
            let read = self.accesses.reads.iter().find(is_later_read).and_then(|read| read.operation.completion());
            read.is_some_and(|read| {
                self.disturbances.is_undisturbed_between(write.operation.invocation().time, read.time)
            })
        };
        self.accesses.writes.iter().filter(is_observable).nth(min_writes - 1).is_some()
    }
}

#[cfg(test)]
mod tests {
    use netsplit_core::recording::log::{Log, LogLine};

    use super::most_frequent_log_error;

    #[test]
    fn reports_a_missing_program_without_calling_it_the_cause() {
        let line_at = |ms, host, text| LogLine { time: std::time::Duration::from_millis(ms), host, text };
        let log = &Log::from_iter([
            line_at(5, "n1", "can't set maximum open files"),
            line_at(5, "operator1", "sh: 6: cli: not found"),
            line_at(1005, "operator1", "sh: 6: cli: not found"),
        ]);
        let message = most_frequent_log_error(log);
        assert!(
            message.ends_with("operator1 logged: sh: 6: cli: not found") && !message.contains("cause"),
            "{message}"
        );
    }
}
