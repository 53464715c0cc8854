//! The base latency of network links, without any fault, and the timeout scale that follows from it.

use std::collections::BTreeMap;
use std::fmt;
use std::str::FromStr;
use std::time::Duration;

use netsplit_nemesis::Cluster;
use netsplit_runtime::node::rng::labeled_rng;
use rand::RngExt;
use serde::{Deserialize, Serialize};

use super::{Plan, to_millis};
use crate::deployment::{DEFAULT_TICK_MS, LOCAL_REQUEST_TIMEOUT};

/// The maximum link latency. It exceeds the latency of a geostationary satellite link.
const MAX_LATENCY_MS: u64 = 500;

/// The latency between two hosts, which is the same in both directions.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Latency {
    /// The host at one end of the link.
    pub a: String,
    /// The host at the other end of the link.
    pub b: String,
    /// The one-way latency.
    pub ms: Delay,
}

/// A one-way latency in milliseconds, which is a multiple of the tick length.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(untagged, expecting = "a latency must be a number or a list of numbers")]
pub enum Delay {
    /// Every message has this latency.
    Fixed(u64),
    /// Each message gets a random one of these latencies.
    Jitter(Vec<u64>),
}

impl Delay {
    /// Returns the latencies that a message can have.
    pub fn choices(&self) -> &[u64] {
        match self {
            Delay::Fixed(ms) => std::slice::from_ref(ms),
            Delay::Jitter(choices_ms) => choices_ms,
        }
    }

    /// Returns the lowest latency.
    pub fn min(&self) -> u64 {
        self.choices().iter().copied().min().unwrap_or_default()
    }

    /// Returns the highest latency.
    pub fn max(&self) -> u64 {
        self.choices().iter().copied().max().unwrap_or_default()
    }

    /// Returns the latency that the link has before the first random choice.
    pub fn initial(&self) -> u64 {
        self.choices().last().copied().unwrap_or_default()
    }
}

/// A single choice gives a fixed latency.
impl FromIterator<u64> for Delay {
    fn from_iter<I: IntoIterator<Item = u64>>(choices_ms: I) -> Delay {
        let choices_ms = Vec::from_iter(choices_ms);
        if let [ms] = choices_ms[..] { Delay::Fixed(ms) } else { Delay::Jitter(choices_ms) }
    }
}

/// A range of one-way latencies. Each link gets a random latency from this range.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct LinkLatency {
    /// The minimum latency in milliseconds. It is a multiple of the tick length.
    pub least_ms: u64,
    /// The maximum latency in milliseconds. It is a multiple of the tick length.
    pub most_ms: u64,
}

impl Default for LinkLatency {
    fn default() -> LinkLatency {
        LinkLatency { least_ms: DEFAULT_TICK_MS, most_ms: 3 * DEFAULT_TICK_MS }
    }
}

impl LinkLatency {
    /// Returns whether this is the default range.
    pub fn is_default(&self) -> bool {
        *self == LinkLatency::default()
    }

    /// Generates a latency for every link between the cluster's hosts, including the client host.
    pub fn generate(self, seed: u64, cluster: &Cluster) -> Vec<Latency> {
        let mut rng = labeled_rng(seed, "latencies");
        let (min_ticks, max_ticks) = (self.least_ms / DEFAULT_TICK_MS, self.most_ms / DEFAULT_TICK_MS);
        let mut sample_ms = || DEFAULT_TICK_MS * rng.random_range(min_ticks..=max_ticks);
        let hosts = cluster.hosts_with_clients();
        let host_pairs = hosts.iter().enumerate().flat_map(|(index, a)| hosts[index + 1..].iter().map(move |b| (a, b)));
        host_pairs.map(|(a, b)| Latency { a: a.clone(), b: b.clone(), ms: Delay::Fixed(sample_ms()) }).collect()
    }
}

/// Returns how many times slower the slowest link is than the slowest default link, rounded up.
pub(super) fn required_timeout_scale(links: &[Latency]) -> u32 {
    slowest_link_in_units(links, LinkLatency::default().most_ms)
}

/// Returns the latency of the slowest link in multiples of `unit_ms`, rounded up to at least 1.
fn slowest_link_in_units(links: &[Latency], unit_ms: u64) -> u32 {
    let units = links.iter().map(|link| link.ms.max().div_ceil(unit_ms)).fold(1, u64::max);
    u32::try_from(units).unwrap_or(u32::MAX)
}

/// Returns the smallest factor with which the example systems work on these links. Their shortest timeout, of 250 ms,
/// must outlast three round trips.
pub fn min_timeout_scale(links: &[Latency]) -> u32 {
    slowest_link_in_units(links, 40)
}

/// Returns the factor for the timeouts of nodes whose clients wait for `request_timeout`.
pub(super) fn scale_for_timeout(request_timeout: Duration, links: &[Latency]) -> u32 {
    let client_scale = to_millis(request_timeout) / to_millis(LOCAL_REQUEST_TIMEOUT);
    u32::try_from(client_scale).unwrap_or(u32::MAX).max(min_timeout_scale(links))
}

impl Plan {
    /// Returns the lowest one-way latency between two hosts.
    pub fn min_latency(&self, from: &str, to: &str) -> Duration {
        let connects_hosts = |a: &str, b: &str| (a, b) == (from, to) || (a, b) == (to, from);
        let links = self.latencies.iter().filter(|link| connects_hosts(&link.a, &link.b));
        Duration::from_millis(links.map(|link| link.ms.min()).min().unwrap_or(self.tick_ms))
    }

    /// Returns the latencies of each link that has jitter.
    pub fn varying_links(&self) -> BTreeMap<(&str, &str), Vec<u64>> {
        let mut links = BTreeMap::new();
        for Latency { a, b, ms } in &self.latencies {
            if let Delay::Jitter(choices_ms) = ms {
                links.insert((a.as_str(), b.as_str()), choices_ms.clone());
            }
        }
        links
    }

    /// Returns the factor by which the example systems multiply their timeouts. It is the latency of the slowest link
    /// divided by 15 ms, rounded up. Real programs have their own timeouts, so their factor is 1.
    ///
    /// A node must respond before its client gives up, so the factor is at most the request timeout in seconds.
    pub fn timeout_scale(&self) -> u32 {
        if !self.settings().has_parameters {
            return 1;
        }
        let client_scale = u32::try_from(self.deadline_ms / to_millis(LOCAL_REQUEST_TIMEOUT)).unwrap_or(u32::MAX);
        required_timeout_scale(&self.latencies).min(client_scale).max(1)
    }
}

/// Formats the range as `5ms..15ms`, or as `20ms` if both ends are equal.
impl fmt::Display for LinkLatency {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let LinkLatency { least_ms, most_ms } = self;
        if least_ms == most_ms { write!(f, "{least_ms}ms") } else { write!(f, "{least_ms}ms..{most_ms}ms") }
    }
}

impl FromStr for LinkLatency {
    type Err = String;

    fn from_str(text: &str) -> Result<LinkLatency, String> {
        let time = |text: &str| {
            let time = humantime::parse_duration(text.trim()).map_err(|error| format!("`{text}`: {error}"))?;
            let ms = to_millis(time);
            let is_whole_ticks = time == Duration::from_millis(ms) && ms.is_multiple_of(DEFAULT_TICK_MS);
            if is_whole_ticks && (DEFAULT_TICK_MS..=MAX_LATENCY_MS).contains(&ms) {
                return Ok(ms);
            }
            Err(format!(
                "`{text}`: the latency must be from {DEFAULT_TICK_MS}ms to {MAX_LATENCY_MS}ms, in steps of {DEFAULT_TICK_MS}ms"
            ))
        };
        let (min_text, max_text) = text.split_once("..").unwrap_or((text, text));
        let latency = LinkLatency { least_ms: time(min_text)?, most_ms: time(max_text)? };
        if latency.least_ms > latency.most_ms {
            return Err(format!("the range `{text}` is reversed; write `{max_text}..{min_text}`"));
        }
        Ok(latency)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn round_trips_and_rejects_invalid_latencies() {
        for text in ["20ms", "5ms..15ms", "100ms..500ms"] {
            assert_eq!(text.parse::<LinkLatency>().unwrap().to_string(), text);
        }
        assert!("5ms..15ms".parse::<LinkLatency>().unwrap().is_default());
        for (text, expected_error) in
            [("0ms", "steps of 5ms"), ("7ms", "steps of 5ms"), ("505ms", "500ms"), ("x", "number")]
        {
            assert!(text.parse::<LinkLatency>().is_err_and(|error| error.contains(expected_error)), "{text}");
        }
        assert!("20ms..5ms".parse::<LinkLatency>().is_err_and(|error| error.contains("write `5ms..20ms`")));
    }

    #[test]
    fn every_link_latency_is_within_the_range() {
        let cluster = Cluster { nodes: vec!["n1".into(), "n2".into()], redis: None, leads: false };
        let latency: LinkLatency = "50ms..60ms".parse().unwrap();
        let latencies = latency.generate(3, &cluster);
        assert_eq!(latencies.len(), 3, "two nodes and the clients");
        assert!(
            latencies.iter().all(|link| (50..=60).contains(&link.ms.max()) && link.ms.max() % DEFAULT_TICK_MS == 0),
            "{latencies:?}"
        );
    }
}
