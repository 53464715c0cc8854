//! Validates faults. A schedule can come from an untrusted file, so it must be checked before it is injected.

use crate::{CLIENTS, Cluster, Delay, DiskFaultKind, Fault, Skew, Target};

/// The maximum period or clock offset in a fault, in milliseconds (one day).
const MAX_TIME_MS: u64 = 24 * 60 * 60 * 1000;

/// The allowed periods of a flapping partition or a strobing clock, in milliseconds.
const PERIOD_RANGE_MS: std::ops::RangeInclusive<u64> = 10..=MAX_TIME_MS;

/// The maximum delay of a link or a sync, in milliseconds.
const MAX_DELAY_MS: u64 = 60_000;

impl Fault {
    /// Returns the reason why the fault cannot be injected into `cluster`, or `None` if the fault is valid.
    pub fn validation_error(&self, cluster: &Cluster) -> Option<String> {
        self.host_error(cluster).or_else(|| self.range_error()).or_else(|| self.program_fault_error(cluster))
    }

    fn host_error(&self, cluster: &Cluster) -> Option<String> {
        let is_network_only = self.class().is_network_only();
        let valid_hosts = if is_network_only { cluster.hosts_with_clients() } else { cluster.hosts() };
        let groups = self.partition_groups();
        let named_hosts = groups.iter().flatten().chain(self.targets().iter().filter_map(|target| match target {
            Target::Host(name) => Some(name),
            Target::Leader | Target::NextLeader | Target::Sender | Target::Receiver => None,
        }));
        for host in named_hosts {
            if host == CLIENTS && !is_network_only {
                return Some(format!("targets `{host}`, which supports only network faults"));
            }
            if !valid_hosts.contains(host) {
                return Some(format!("names the unknown host `{}`", host.escape_debug()));
            }
        }
        for (index, group) in groups.iter().enumerate() {
            if let Some(host) = group.iter().find(|host| groups[index + 1..].iter().any(|other| other.contains(host))) {
                return Some(format!("partitions `{host}` from itself"));
            }
        }
        match self {
            Fault::Leave { .. } => {
                let leaving = self.resolve_targets(None);
                if let Some(host) = leaving.iter().find(|host| !cluster.nodes.contains(host)) {
                    return Some(format!("removes `{host}`, which is not a node"));
                }
                let keeps_a_node = cluster.nodes.iter().any(|node| !leaving.contains(node));
                (!keeps_a_node).then(|| "removes every node; a cluster needs one member".to_owned())
            }
            Fault::CutLinks { links, .. } => links.iter().find_map(|(a, b)| {
                let unknown_host = [a, b].into_iter().find(|host| !valid_hosts.contains(host));
                unknown_host
                    .map(|host| format!("names the unknown host `{}`", host.escape_debug()))
                    .or_else(|| (a == b).then(|| format!("partitions `{a}` from itself")))
            }),
            _ => None,
        }
    }

    /// Returns the groups of hosts that a partition separates.
    fn partition_groups(&self) -> Vec<Vec<String>> {
        match self {
            Fault::Cut { sides, .. } | Fault::Flap { sides, .. } => sides.clone(),
            Fault::OneWay { from, to } => vec![from.clone(), to.clone()],
            _ => Vec::new(),
        }
    }

    fn range_error(&self) -> Option<String> {
        let (parameter, value, min, max) = match self {
            Fault::Flap { period_ms, .. } | Fault::Skew { clock: Skew::Strobe(_, period_ms), .. }
                if !PERIOD_RANGE_MS.contains(period_ms) =>
            {
                ("the period in milliseconds", *period_ms, *PERIOD_RANGE_MS.start(), *PERIOD_RANGE_MS.end())
            }
            Fault::Skew { clock: Skew::Strobe(ms, _) | Skew::Jump(ms), .. } => {
                ("the skew in milliseconds", ms.unsigned_abs(), 0, MAX_TIME_MS)
            }
            Fault::Skew { clock: Skew::Drift(ppm), .. } => ("the drift in ppm", ppm.unsigned_abs(), 0, 1_000_000),
            Fault::Slow { delay: Delay::Uniform(min, max), .. } => {
                ("the delay in milliseconds", *max, *min, MAX_DELAY_MS)
            }
            Fault::Slow { delay: Delay::Constant(ms) | Delay::Exponential(ms), .. } => {
                ("the delay in milliseconds", *ms, 0, MAX_DELAY_MS)
            }
            Fault::Disk { trouble: DiskFaultKind::Slow(ms), .. } => {
                ("the sync time in milliseconds", *ms, 0, MAX_DELAY_MS)
            }
            Fault::Weather { permille, .. } => ("`permille`", u64::from(*permille), 0, 1000),
            Fault::Throttle { bytes_per_s, .. } => ("`bytes_per_s`", u64::from(*bytes_per_s), 10, u64::from(u32::MAX)),
            Fault::PowerLoss { torn_permille, .. } => ("`torn_permille`", u64::from(*torn_permille), 0, 1000),
            Fault::FlipBit { at_permille, .. } => ("`at_permille`", u64::from(*at_permille), 0, 999),
            _ => return None,
        };
        let is_in_range = (min..=max).contains(&value);
        (!is_in_range).then(|| format!("sets {parameter} to {value}; it must be between {min} and {max}"))
    }
}
