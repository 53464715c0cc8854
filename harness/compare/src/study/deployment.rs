//! Reads the regions, the round trips and the workload of a study.

use std::time::Duration;

use netsplit_core::deployment::MAX_NODES;
use netsplit_core::suggestions::unknown_name_message;
use netsplit_core::variant::is_region_name;

use super::entry::{Entry, Mistake};
use crate::inputs::regions::{Jitter, Region};
use crate::inputs::{Regions, Traffic};

const MAX_REGIONS: usize = 20;
const MAX_CLIENTS: u64 = 100_000_000;

/// This is longer than the round trip over a geostationary satellite.
const MAX_ROUND_TRIP: Duration = Duration::from_secs(1);

const MAX_JITTER: Duration = Duration::from_millis(200);
const MAX_FAILOVER_DELAY: Duration = Duration::from_mins(1);

/// The keys of `[round_trip]` that are not regions.
const LOCAL: &str = "local";
const JITTER: &str = "jitter";

/// Reads the tables that describe the regions. Without `regions`, the others describe a single region, which gets all nodes.
pub(super) fn read_regions(
    regions: Option<&Entry<'_>>,
    round_trip: Option<&Entry<'_>>,
    failover_delay: Option<&Entry<'_>>,
) -> Result<Option<Regions>, Mistake> {
    let list = match (regions, round_trip, failover_delay) {
        (Some(regions), ..) => read_list(regions)?,
        (None, None, None) => return Ok(None),
        (None, ..) => vec![Region { name: LOCAL.to_owned(), nodes: 1, clients: 1 }],
    };
    let mut network = Network {
        one_way_ms: vec![vec![None; list.len()]; list.len()],
        local_ms: 1,
        rounding: Duration::ZERO,
        jitter: Jitter::Relative(0.0),
    };
    for entry in round_trip.map(|table| table.table("{ local = \"2ms\" }")).transpose()?.unwrap_or_default() {
        network.add(&entry, &list)?;
    }
    let one_way_ms = |a: usize, b: usize| {
        let given_ms = if a == b { Some(network.local_ms) } else { network.one_way_ms[a][b] };
        given_ms.ok_or_else(|| {
            let (a, b) = (&list[a].name, &list[b].name);
            let message =
                format!("the round trip between {a} and {b} is missing; add `{a}.{b} = \"90ms\"` to `[round_trip]`");
            round_trip.or(regions).expect("there are several regions").mistake(message)
        })
    };
    let row = |a| (0..list.len()).map(|b| one_way_ms(a, b)).collect();
    let one_way_ms: Vec<Vec<u64>> = (0..list.len()).map(row).collect::<Result<_, _>>()?;
    let failover_delay =
        failover_delay.map(|delay| delay.duration(MAX_FAILOVER_DELAY)).transpose()?.unwrap_or_default();
    Ok(Some(Regions { list, one_way_ms, rounding: network.rounding, jitter: network.jitter, failover_delay }))
}

fn read_list(table: &Entry<'_>) -> Result<Vec<Region>, Mistake> {
    let list: Vec<Region> =
        table.table("{ virginia = { nodes = 2, clients = 1 } }")?.iter().map(read_region).collect::<Result<_, _>>()?;
    let node_count: usize = list.iter().map(|region| region.nodes).sum();
    let message = if list.len() > MAX_REGIONS {
        format!("there are {} regions, and the limit is {MAX_REGIONS}; merge some", list.len())
    } else if !(1..=MAX_NODES).contains(&(node_count as u64)) {
        format!("the regions have {node_count} nodes; give them from 1 to {MAX_NODES} in total")
    } else if list.iter().all(|region| region.clients == 0) {
        "no region has clients; set `clients = 1` in one".to_owned()
    } else {
        return Ok(list);
    };
    Err(table.mistake(message))
}

fn read_region(entry: &Entry<'_>) -> Result<Region, Mistake> {
    if !is_region_name(entry.key) || [LOCAL, JITTER].contains(&entry.key) {
        return Err(entry.mistake(format_args!(
            "`{}` cannot be the name of a region; use up to 32 letters, digits, `-` and `_`, but not `{LOCAL}` or `{JITTER}`",
            entry.key
        )));
    }
    let mut region = Region { name: entry.key.to_owned(), nodes: 1, clients: 1 };
    for field in entry.table("{ nodes = 2, clients = 1 }")? {
        field.check_key(&["nodes", "clients"])?;
        match field.key {
            "nodes" => region.nodes = field.integer(0..=MAX_NODES)?,
            _ => region.clients = field.integer(0..=MAX_CLIENTS)?,
        }
    }
    Ok(region)
}

/// The entries of `[round_trip]` so far.
struct Network {
    one_way_ms: Vec<Vec<Option<u64>>>,
    local_ms: u64,
    rounding: Duration,
    jitter: Jitter,
}

impl Network {
    fn add(&mut self, entry: &Entry<'_>, regions: &[Region]) -> Result<(), Mistake> {
        match entry.key {
            LOCAL => self.local_ms = self.read_one_way_ms(entry)?,
            JITTER => self.jitter = read_jitter(entry)?,
            _ => {
                let a = find_region(entry, regions)?;
                for destination in
                    entry.table(&format!("{{ other-region = \"90ms\" }}, or `{}.other-region`", entry.key))?
                {
                    let (b, ms) = (find_region(&destination, regions)?, self.read_one_way_ms(&destination)?);
                    if a == b {
                        return Err(destination.mistake("set the round trip within a region with `local`"));
                    }
                    if self.one_way_ms[a][b].is_some_and(|earlier_ms| earlier_ms != ms) {
                        return Err(
                            destination.mistake("the other direction has a different round trip; keep one of them")
                        );
                    }
                    self.one_way_ms[a][b] = Some(ms);
                    self.one_way_ms[b][a] = Some(ms);
                }
            }
        }
        Ok(())
    }

    /// Halves a round trip, and rounds it up to the simulation's resolution.
    fn read_one_way_ms(&mut self, entry: &Entry<'_>) -> Result<u64, Mistake> {
        let round_trip = entry.duration(MAX_ROUND_TRIP)?;
        let one_way_ms = u64::try_from(round_trip.as_nanos().div_ceil(2_000_000).max(1)).expect("it is limited");
        self.rounding = self.rounding.max(Duration::from_millis(2 * one_way_ms).saturating_sub(round_trip));
        Ok(one_way_ms)
    }
}

pub(super) fn find_region(entry: &Entry<'_>, regions: &[Region]) -> Result<usize, Mistake> {
    let names: Vec<&str> = regions.iter().map(|region| region.name.as_str()).collect();
    let index = names.iter().position(|name| *name == entry.key);
    index.ok_or_else(|| entry.mistake(unknown_name_message(("region", "regions"), entry.key, &names)))
}

fn read_jitter(entry: &Entry<'_>) -> Result<Jitter, Mistake> {
    let relative = entry.percentage().filter(|factor| *factor <= 1.0).map(Jitter::Relative);
    let jitter = relative.or_else(|| entry.duration(MAX_JITTER).ok().map(Jitter::Fixed));
    jitter.ok_or_else(|| entry.unexpected("a time of at most 200ms, such as \"5ms\", or a percentage, such as \"10%\""))
}

pub(super) fn read_traffic(table: &Entry<'_>) -> Result<Traffic, Mistake> {
    let mut traffic = Traffic::default();
    for entry in table.table("{ reads = \"95%\" }")? {
        entry.check_key(&["reads", "keys", "distribution", "rate"])?;
        match entry.key {
            "reads" => traffic.reads = entry.share()?,
            "keys" => traffic.keys = entry.integer(1..=10_000_000)?,
            "distribution" => traffic.is_zipfian = entry.choice(&[("uniform", false), ("zipfian", true)])?,
            _ => traffic.rate = entry.integer(5..=1000)?,
        }
    }
    Ok(traffic)
}
