//! Reads the requirements of a study.

use std::time::Duration;

use netsplit_runtime::system::Level;

use super::deployment::find_region;
use super::entry::{Entry, Mistake};
use crate::measure::estimate::to_ms;
use crate::measure::figures::{FIGURES, Figure, Scope, Unit};
use crate::measure::regions::Region;
use crate::measure::{Regions, Traffic};

const CONSISTENCY: &str = "consistency";
const UNIQUE_ALIASES: &str = "unique_aliases";
const SURVIVES: &str = "survives";

pub(super) const LEVELS: [(&str, Level); 5] = [
    ("linearizable", Level::Linearizable),
    ("sequential", Level::Sequential),
    ("causal", Level::Causal),
    ("timeline", Level::Timeline),
    ("eventual", Level::Eventual),
];

pub(super) const FAILURES: [(&str, Failure); 5] = [
    ("node-loss", Failure::NodeLoss),
    ("partition", Failure::Partition),
    ("power-loss", Failure::PowerLoss),
    ("region-loss", Failure::RegionLoss),
    ("region-isolation", Failure::RegionIsolation),
];

/// Something that a design must achieve.
#[derive(Clone, Debug)]
pub struct Requirement {
    /// The requirement as the study states it, such as `read_p99 = 100ms`.
    pub(super) text: String,
    pub(super) condition: Condition,
}

#[derive(Clone, Copy, Debug)]
pub(super) enum Condition {
    /// The figure must be at most the limit, or at least the limit if it is an availability.
    Limit {
        figure: &'static Figure,
        region: Option<usize>,
        limit: f64,
    },
    Consistency(Level),
    UniqueAliases,
    Survives(Failure),
}

/// A failure that a design can be required to survive.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Failure {
    /// Reads and writes resume while any one host is down.
    NodeLoss,
    /// The majority side of a partition serves reads and writes.
    Partition,
    /// No acknowledged write is lost when all hosts lose power.
    PowerLoss,
    /// The reads and writes of all clients resume after any one region is lost.
    RegionLoss,
    /// The other regions serve reads and writes while any one region is isolated.
    RegionIsolation,
}

pub(super) fn read(
    table: &Entry<'_>,
    regions: Option<&Regions>,
    traffic: Option<Traffic>,
) -> Result<Vec<Requirement>, Mistake> {
    let list = regions.map_or(&[][..], |regions| &regions.list);
    let mut requirements = Vec::new();
    for entry in table.table("{ read_p99 = \"100ms\" }")? {
        if !entry.is_table() {
            let keys: Vec<&str> =
                FIGURES.iter().map(|figure| figure.key).chain([CONSISTENCY, UNIQUE_ALIASES, SURVIVES]).collect();
            entry.check_key(&keys)?;
            check_has_requests(&entry, None, traffic)?;
            for item in if entry.key == SURVIVES { entry.items() } else { vec![entry] } {
                requirements.push(Requirement::new("", &item, read_condition(&item, list.len())?));
            }
            continue;
        }
        let region = find_region(&entry, list)?;
        let is_regional = |figure: &&Figure| matches!(figure.scope, Scope::Clients | Scope::Region);
        let keys: Vec<&str> = FIGURES.iter().filter(is_regional).map(|figure| figure.key).collect();
        for item in entry.table("")? {
            item.check_key(&keys)?;
            check_has_requests(&item, Some(&list[region]), traffic)?;
            requirements.push(Requirement::new(
                &format!("{}.", entry.key),
                &item,
                read_limit(&item, Some(region), list.len())?,
            ));
        }
    }
    Ok(requirements)
}

/// Refuses a requirement about requests that no client of the study sends.
fn check_has_requests(entry: &Entry<'_>, region: Option<&Region>, traffic: Option<Traffic>) -> Result<(), Mistake> {
    let reads = traffic.unwrap_or_default().reads;
    let is_for_clients = entry.key.starts_with("isolated_")
        || FIGURES.iter().any(|figure| figure.key == entry.key && figure.scope == Scope::Clients);
    let reason = match (entry.key, region) {
        ("read_p50" | "read_p99", _) if reads <= 0.0 => "the workload has no reads".to_owned(),
        ("write_p50" | "write_p99", _) if reads >= 1.0 => "the workload has no writes".to_owned(),
        (_, Some(region)) if is_for_clients && region.clients == 0 => format!("{} has no clients", region.name),
        _ => return Ok(()),
    };
    Err(entry.mistake(format_args!("`{}` cannot be measured, because {reason}; add some, or remove it", entry.key)))
}

impl Requirement {
    fn new(prefix: &str, entry: &Entry<'_>, condition: Condition) -> Requirement {
        Requirement { text: format!("{prefix}{} = {}", entry.key, entry.scalar().unwrap_or_default()), condition }
    }
}

fn read_condition(entry: &Entry<'_>, region_count: usize) -> Result<Condition, Mistake> {
    match entry.key {
        CONSISTENCY => entry.choice(&LEVELS).map(Condition::Consistency),
        UNIQUE_ALIASES if entry.value.as_bool() == Some(true) => Ok(Condition::UniqueAliases),
        UNIQUE_ALIASES => Err(entry.unexpected("true; remove the key if aliases may be given twice")),
        SURVIVES => match entry.choice(&FAILURES)? {
            Failure::RegionLoss | Failure::RegionIsolation if region_count < 2 => Err(needs_regions(entry)),
            failure => Ok(Condition::Survives(failure)),
        },
        _ => read_limit(entry, None, region_count),
    }
}

fn read_limit(entry: &Entry<'_>, region: Option<usize>, region_count: usize) -> Result<Condition, Mistake> {
    let figure = FIGURES.iter().find(|figure| figure.key == entry.key).expect("the key has been checked");
    if matches!(figure.scope, Scope::Region | Scope::BetweenRegions) && region_count < 2 {
        return Err(needs_regions(entry));
    }
    let limit = match figure.unit {
        Unit::Time => to_ms(entry.duration(Duration::from_hours(1))?),
        Unit::Share | Unit::Anomalies | Unit::Availability => entry.share()?,
        Unit::PerRequest => {
            entry.number().filter(|limit| *limit >= 0.0).ok_or_else(|| entry.unexpected("a number, such as 10"))?
        }
    };
    Ok(Condition::Limit { figure, region, limit })
}

fn needs_regions(entry: &Entry<'_>) -> Mistake {
    entry.mistake("this requirement needs at least two regions; list them under `[regions]`")
}
