//! Limits on the numbers and sizes in a config file. The limits are checked before any memory is allocated for those
//! values.

use std::ops::RangeInclusive;
use std::time::Duration;

use crate::config_types::{MAX_NODES, NodeContext, ProgramCluster, Template, ValidationError, new_error};

const MAX_RATE: u64 = 100_000;
const MAX_TIMEOUTS: u64 = 100;
const MAX_MONOTONIC_REQUESTS: u64 = 100;
/// The upper limit for the request timeout, the settle time and the lock hold time.
const MAX_WAIT: Duration = Duration::from_hours(1);
/// The upper limit for the startup timeout, each entry of `timeouts` and the nemesis interval.
const MAX_DURATION: Duration = Duration::from_hours(24);
const MAX_MAELSTROM_LATENCY_MS: u64 = 10_000;
/// The upper limit for the Maelstrom options `key_count`, `max_txn_length` and `max_writes_per_key`.
const MAX_MAELSTROM_COUNT: u64 = 10_000;

/// The maximum total size of the commands, environment variables and files after their placeholders are expanded for
/// [`MAX_NODES`] nodes.
const MAX_EXPANDED_BYTES: u64 = 8 << 20;

/// The size that is assumed for the value of a placeholder such as `{address}` or `{name}`.
const PLACEHOLDER_BYTES: u64 = 32;

impl ProgramCluster {
    /// Returns an error for the first number or size that is out of range.
    pub(super) fn check_limits(&self) -> Result<(), ValidationError> {
        self.check_counts()?;
        self.check_durations()?;
        self.check_maelstrom_options()?;
        self.check_expanded_size()
    }

    fn check_counts(&self) -> Result<(), ValidationError> {
        let mut total_nodes = self.nodes as u64;
        for (name, service) in &self.also {
            total_nodes = total_nodes.saturating_add(service.nodes as u64);
            if total_nodes > MAX_NODES {
                let reason =
                    format!("`[services.{name}]` brings the cluster to {total_nodes} nodes; the limit is {MAX_NODES}");
                return Err(new_error(&format!("services.{name}"), reason));
            }
        }
        check_range("rate", "`rate`", self.rate.map_or(1, u64::from), 1..=MAX_RATE)?;
        let timeout_count = self.timeouts.as_ref().map_or(0, Vec::len) as u64;
        check_range("timeouts", "the number of `timeouts`", timeout_count, 0..=MAX_TIMEOUTS)?;
        check_range(
            "monotonic",
            "the number of `[monotonic]` requests",
            self.monotonic.len() as u64,
            0..=MAX_MONOTONIC_REQUESTS,
        )
    }

    fn check_durations(&self) -> Result<(), ValidationError> {
        let required_durations = [
            ("startup_timeout", self.start, MAX_DURATION),
            ("request_timeout", self.deadline, MAX_WAIT),
            ("settle_time", self.quiet, MAX_WAIT),
        ];
        let lock_hold_time = self
            .client
            .as_ref()
            .and_then(|client| client.hold)
            .map(|lock_hold_time| ("hold", lock_hold_time, MAX_WAIT));
        let timeouts = self.timeouts.iter().flatten().map(|timeout| ("timeouts", timeout.0, MAX_DURATION));
        let Some((key, value, max)) =
            required_durations.into_iter().chain(lock_hold_time).chain(timeouts).find(|(_, value, max)| value > max)
        else {
            return Ok(());
        };
        let [value, max] = [value, max].map(humantime::format_duration);
        Err(new_error(key, format!("`{key}` is {value}; the limit is {max}")))
    }

    fn check_maelstrom_options(&self) -> Result<(), ValidationError> {
        let Some(options) = &self.maelstrom else { return Ok(()) };
        let ranges = [
            ("latency_ms", options.latency_ms, 0..=MAX_MAELSTROM_LATENCY_MS),
            ("availability_ppm", options.availability_ppm.map_or(0, u64::from), 0..=1_000_000),
            ("key_count", options.key_count as u64, 1..=MAX_MAELSTROM_COUNT),
            ("max_txn_length", options.max_txn_length as u64, 1..=MAX_MAELSTROM_COUNT),
            ("max_writes_per_key", options.max_writes_per_key as u64, 1..=MAX_MAELSTROM_COUNT),
            ("nemesis_interval_ms", options.nemesis_interval_ms, 0..=MAX_DURATION.as_secs() * 1000),
        ];
        ranges.into_iter().try_for_each(|(key, value, range)| check_range(key, &format!("`{key}`"), value, range))
    }

    /// Checks the total size of the templates after expansion. `--nodes` can raise the number of nodes, so lists of
    /// peers are measured at their maximum length.
    fn check_expanded_size(&self) -> Result<(), ValidationError> {
        let peer_bytes = (self.peer.as_str().len() + self.separator.len()) as u64
            + PLACEHOLDER_BYTES * self.peer.placeholder_names().count() as u64;
        let expanded_bytes = |template: &Template<NodeContext>| {
            let is_list = |name: &str| name.starts_with("peers") || name.starts_with("cluster");
            let value_sizes = template
                .placeholder_names()
                .map(|name| if is_list(name) { MAX_NODES * peer_bytes } else { PLACEHOLDER_BYTES });
            // A word with `{peers:each}` is repeated for every peer, and so is everything else in the word.
            let is_repeated = template.placeholder_names().any(|name| name.ends_with(":each"));
            let bytes = value_sizes.fold(template.as_str().len() as u64, u64::saturating_add);
            if is_repeated {
                bytes.saturating_sub(MAX_NODES * peer_bytes).saturating_add(peer_bytes).saturating_mul(MAX_NODES)
            } else {
                bytes
            }
        };
        if self.node_templates().map(expanded_bytes).fold(0, u64::saturating_add) <= MAX_EXPANDED_BYTES {
            return Ok(());
        }
        let reason = format!(
            "the commands, environment variables and files can exceed {} MiB when their placeholders are expanded; use `{{peers}}` and `{{cluster}}` less often",
            MAX_EXPANDED_BYTES >> 20
        );
        Err(new_error("command", reason))
    }
}

/// Checks a number. `key` locates the line in the file, and `subject` names the number in the message.
fn check_range(key: &str, subject: &str, value: u64, range: RangeInclusive<u64>) -> Result<(), ValidationError> {
    if range.contains(&value) {
        return Ok(());
    }
    let (min, max) = range.into_inner();
    Err(new_error(key, format!("{subject} is {value}; it must be from {min} to {max}")))
}

#[cfg(test)]
mod tests {
    use crate::config::file::parse;

    fn parse_error(extra_toml: &str) -> Option<String> {
        let requests = "registers = { read = { get = '/' }, write = { put = '/' } }";
        parse(&format!("command = 'true'\n{requests}\n{extra_toml}")).err().map(|(_, reason)| reason)
    }

    #[test]
    fn accepts_each_limit_and_rejects_larger_values() {
        for (toml_template, limit) in [
            ("also.x = { command = 'true', nodes = N }", 125),
            ("also.x = { command = 'true', nodes = 100 }\nalso.y = { command = 'true', nodes = N }", 25),
            ("rate = N", 100_000),
            ("start = 'Nh'", 24),
            ("timeouts = ['Nh']", 24),
            ("deadline = 'Ns'", 3600),
            ("quiet = 'Ns'", 3600),
            ("client = { command = 'true', does = ['lock'], hold = 'Ns' }", 3600),
            ("maelstrom = { workload = 'echo', latency_ms = N }", 10_000),
            ("maelstrom = { workload = 'echo', key_count = N }", 10_000),
            ("maelstrom = { workload = 'echo', max_txn_length = N }", 10_000),
            ("maelstrom = { workload = 'echo', max_writes_per_key = N }", 10_000),
            ("maelstrom = { workload = 'echo', nemesis_interval_ms = N }", 86_400_000),
        ] {
            let error_for = |number: i64| parse_error(&toml_template.replace('N', &number.to_string()));
            assert_eq!(error_for(limit), None, "{toml_template}");
            assert!(error_for(limit + 1).is_some() && error_for(i64::MAX).is_some(), "{toml_template}");
        }
    }

    #[test]
    fn rejects_excessive_placeholder_expansion() {
        let config_with_lists =
            |list_count: usize| format!("peer = '{}'\nfiles.a = '{}'", "x".repeat(100), "{cluster}".repeat(list_count));
        assert_eq!(parse_error(&config_with_lists(100)), None);
        assert!(parse_error(&config_with_lists(1000)).is_some_and(|error| error.contains("can exceed 8 MiB")));
        let nested_expansion_config = format!("prepare = ['a', '{{peers:each}}{}']", "{cluster}".repeat(20));
        assert!(parse_error(&nested_expansion_config).is_some_and(|error| error.contains("can exceed 8 MiB")));
    }

    #[test]
    fn rejects_deep_nesting() {
        for extra_toml in [format!("copy = {}", "[".repeat(10_000)), format!("{}a = 1", "a.".repeat(10_000))] {
            assert!(parse_error(&extra_toml).is_some());
        }
    }
}
