//! The regions of a study, and the placement of a cluster's hosts in them.

use std::time::Duration;

use netsplit_core::plan::Delay;
use netsplit_runtime::node::REDIS_HOST;

use crate::plan::case::Case;
use crate::plan::latency::min_timeout_scale;
use crate::plan::{BadConfig, Latency, LinkLatency, Plan, to_millis};
use crate::statistics::{to_f64, to_u64};

/// The number of equally likely latencies that represent a link with jitter.
const JITTER_QUANTILES: u32 = 100;

/// A place that has nodes, clients or both.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Region {
    pub(crate) name: String,
    pub(crate) nodes: usize,
    /// The region's weight in the traffic.
    pub(crate) clients: u32,
}

/// The mean of the random time that is added to each message. The time has an exponential distribution.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Jitter {
    Fixed(Duration),
    /// A multiple of the link's one-way latency.
    Relative(f64),
}

/// The regions of a deployment, and the network between them.
#[derive(Clone, Debug, PartialEq)]
pub struct Regions {
    pub(crate) list: Vec<Region>,
    /// The latency between each two regions. The diagonal is the latency within a region.
    pub(crate) one_way_ms: Vec<Vec<u64>>,
    /// The most that rounding has added to a round trip.
    pub(crate) rounding: Duration,
    pub(crate) jitter: Jitter,
    /// The time until clients stop using a node that is lost or unreachable.
    pub(crate) failover_delay: Duration,
}

impl Regions {
    /// Returns a single region in which every message takes `one_way_ms`.
    pub fn uniform(one_way_ms: u64) -> Regions {
        Regions {
            list: vec![Region { name: "local".to_owned(), nodes: 1, clients: 1 }],
            one_way_ms: vec![vec![one_way_ms]],
            rounding: Duration::ZERO,
            jitter: Jitter::Relative(0.0),
            failover_delay: Duration::ZERO,
        }
    }

    /// Returns the total number of nodes.
    pub fn node_count(&self) -> usize {
        self.list.iter().map(|region| region.nodes).sum()
    }

    /// Returns the uniform latency for which a plan gets timeouts and phases that suit these regions.
    pub fn equivalent_latency(&self) -> LinkLatency {
        let slowest_link = Latency { a: String::new(), b: String::new(), ms: Delay::Fixed(self.slowest_ms()) };
        let ms = LinkLatency::default().most_ms * u64::from(min_timeout_scale(&[slowest_link]));
        LinkLatency { least_ms: ms, most_ms: ms }
    }

    pub(crate) fn failover_delay_ms(&self) -> u64 {
        to_millis(self.failover_delay)
    }

    /// Returns the longest time that a message can take.
    fn slowest_ms(&self) -> u64 {
        let pairs = (0..self.list.len()).flat_map(|a| (0..=a).map(move |b| (a, b)));
        pairs.flat_map(|(a, b)| self.latencies_ms(a, b)).max().unwrap_or_default()
    }

    /// Returns the equally likely latencies of a message between two regions.
    pub(crate) fn latencies_ms(&self, a: usize, b: usize) -> Vec<u64> {
        let base_ms = self.one_way_ms[a][b];
        let mean_ms = match self.jitter {
            Jitter::Fixed(mean) => mean.as_secs_f64() * 1000.0,
            Jitter::Relative(factor) => factor * to_f64(base_ms),
        };
        let quantile = |index| -mean_ms * (1.0 - (f64::from(index) + 0.5) / f64::from(JITTER_QUANTILES)).ln();
        let latencies: Vec<u64> = (0..JITTER_QUANTILES).map(|index| base_ms + to_u64(quantile(index))).collect();
        if latencies.last() == Some(&base_ms) { vec![base_ms] } else { latencies }
    }

    pub(crate) fn client_count(&self) -> u32 {
        self.list.iter().map(|region| region.clients).sum()
    }

    /// Returns the share of the requests that come from `region`.
    pub(crate) fn client_share(&self, region: usize) -> f64 {
        f64::from(self.list[region].clients) / f64::from(self.client_count())
    }

    /// Returns the region of a client, when the clients are numbered region by region.
    pub(crate) fn region_of_client(&self, client: u64) -> usize {
        let mut clients_so_far = 0;
        let has_client = |region: &Region| {
            clients_so_far += u64::from(region.clients);
            client < clients_so_far
        };
        self.list.iter().position(has_client).expect("every client is in a region")
    }

    /// Returns the indexes of the regions that have clients.
    pub(crate) fn with_clients(&self) -> Vec<usize> {
        (0..self.list.len()).filter(|region| self.list[*region].clients > 0).collect()
    }

    /// Returns the number of nodes in each region. A cluster of another size is dealt out to the regions that have nodes.
    fn node_counts(&self, total: usize) -> Vec<usize> {
        if total == self.node_count() {
            return self.list.iter().map(|region| region.nodes).collect();
        }
        let mut counts = vec![0; self.list.len()];
        let sites = (0..self.list.len()).filter(|region| self.list[*region].nodes > 0);
        sites.cycle().take(total).for_each(|region| counts[region] += 1);
        counts
    }
}

/// The region of each host of one cluster. A comparison without regions has one nameless region.
#[derive(Clone, Debug)]
pub(crate) struct Placement {
    pub(crate) regions: Regions,
    /// The nodes that serve clients, with their regions.
    pub(crate) nodes: Vec<(String, usize)>,
    /// The other hosts, such as Redis, with their regions.
    supporting_hosts: Vec<(String, usize)>,
}

impl Placement {
    /// Places the hosts of `case`. The first node and the Redis server are in the region that the system's name gives,
    /// or else in the first region that has nodes.
    pub(crate) fn new(case: &Case, regions: Option<&Regions>) -> Result<Placement, BadConfig> {
        let node_names = case.client_facing_nodes();
        let regions = regions.cloned().unwrap_or_else(|| Regions {
            list: vec![Region { name: String::new(), nodes: node_names.len(), clients: 1 }],
            ..Regions::uniform(0)
        });
        let counts = regions.node_counts(node_names.len());
        let central_region = central_region(case, &regions, &counts)?;
        let mut sites: Vec<usize> = (0..counts.len()).flat_map(|region| vec![region; counts[region]]).collect();
        sites.sort_by_key(|region| *region != central_region);
        let other_hosts = case.cluster().hosts().into_iter().filter(|host| !node_names.contains(host));
        let assign_region = |(host, site): (String, &usize)| {
            let region = if host == REDIS_HOST { central_region } else { *site };
            (host, region)
        };
        let supporting_hosts = other_hosts.zip(sites.iter().cycle()).map(assign_region).collect();
        Ok(Placement { regions, nodes: node_names.into_iter().zip(sites).collect(), supporting_hosts })
    }

    fn hosts(&self) -> impl Iterator<Item = &(String, usize)> {
        self.nodes.iter().chain(&self.supporting_hosts)
    }

    pub(crate) fn region_of(&self, host: &str) -> Option<usize> {
        self.hosts().find(|(name, _)| name == host).map(|(_, region)| *region)
    }

    fn hosts_in(&self, region: usize) -> Vec<String> {
        self.hosts().filter(|(_, site)| *site == region).map(|(host, _)| host.clone()).collect()
    }

    /// Returns the hosts of each region that has any.
    pub(crate) fn sites(&self) -> Vec<Vec<String>> {
        (0..self.regions.list.len()).map(|region| self.hosts_in(region)).filter(|hosts| !hosts.is_empty()).collect()
    }

    /// Returns whether `hosts` are all hosts of one of several regions.
    pub(crate) fn is_whole_region(&self, hosts: &[String]) -> bool {
        let sites = self.sites();
        sites.len() > 1 && sites.iter().any(|site| site == hosts)
    }

    /// Counts the nodes on one side of the partition that cuts off `minority`.
    pub(crate) fn count_side(&self, minority: &[String], is_cut_off: bool) -> usize {
        self.nodes.iter().filter(|(node, _)| minority.contains(node) == is_cut_off).count()
    }

    /// Returns the usable nodes that are closest to the clients of `region`.
    pub(crate) fn nearest_nodes(&self, region: usize, is_usable: impl Fn(&String) -> bool) -> Vec<&String> {
        let distance = |site: usize| (site != region, self.regions.one_way_ms[region][site]);
        let usable_nodes = || self.nodes.iter().filter(|(node, _)| is_usable(node));
        let shortest = usable_nodes().map(|(_, site)| distance(*site)).min();
        usable_nodes().filter(|(_, site)| Some(distance(*site)) == shortest).map(|(node, _)| node).collect()
    }

    /// Returns whether the clients of `region` have to go to another region for every request.
    pub(crate) fn is_distant(&self, region: usize) -> bool {
        self.nodes.iter().all(|(_, site)| *site != region)
    }

    /// Sets the latency of every link of `plan`. Without a `client_region`, the simulated clients are next to every node,
    /// and their distance is added to the history.
    pub(crate) fn set_latencies(&self, plan: &mut Plan, has_jitter: bool, client_region: Option<usize>) {
        for link in &mut plan.latencies {
            let ends = [&link.a, &link.b].map(|host| self.region_of(host).or(client_region));
            let latencies_ms = match ends {
                [Some(a), Some(b)] if has_jitter => self.regions.latencies_ms(a, b),
                [Some(a), Some(b)] => vec![self.regions.one_way_ms[a][b]],
                _ => vec![self.regions.one_way_ms[0][0]],
            };
            link.ms = Delay::from_iter(latencies_ms);
        }
    }
}

fn central_region(case: &Case, regions: &Regions, node_counts: &[usize]) -> Result<usize, BadConfig> {
    let Some(name) = case.variant().region() else {
        return Ok(node_counts.iter().position(|count| *count > 0).unwrap_or(0));
    };
    let reason = match regions.list.iter().position(|region| region.name == name) {
        Some(region) if node_counts[region] > 0 || case.system.redis.is_some() => return Ok(region),
        Some(_) => format!("the region `{name}` has no node that could lead; choose another region"),
        None => format!("there is no region `{name}`; list it under `[regions]` in a study"),
    };
    Err(BadConfig::Inconsistent(reason))
}
