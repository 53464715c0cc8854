//! Reads the requirements of a study.

use std::time::Duration;

use netsplit_runtime::system::Level;

use super::deployment::find_region;
use super::entry::{Entry, Mistake};
use super::situations::read_situation;
use crate::inputs::regions::Region;
use crate::inputs::situation::REGION_ISOLATION;
use crate::inputs::{Regions, Situation, Traffic};
use crate::statistics::to_ms;
use crate::table::figures::{FIGURES, Figure, RPO, RTO, SITUATION_FIGURES, Scope, Unit};

const CONSISTENCY: &str = "consistency";
const UNIQUE_ALIASES: &str = "unique_aliases";
const SURVIVES: &str = "survives";
const DURING: &str = "during";

pub(super) const LEVELS: [(&str, Level); 5] = [
    ("linearizable", Level::Linearizable),
    ("sequential", Level::Sequential),
    ("causal", Level::Causal),
    ("timeline", Level::Timeline),
    ("eventual", Level::Eventual),
];

/// Something that a design must achieve.
#[derive(Clone, Debug)]
pub struct Requirement {
    /// The requirement as the study states it, such as `read_p99 = 100ms`.
    pub(super) text: String,
    pub(super) condition: Condition,
}

/// A figure must be at most `value`, or at least `value` if it is an availability.
#[derive(Clone, Copy, Debug)]
pub(super) struct Limit {
    pub(super) figure: &'static Figure,
    pub(super) region: Option<usize>,
    pub(super) value: f64,
}

#[derive(Clone, Debug)]
pub(super) enum Condition {
    Limit(Limit),
    /// The limit applies in one situation.
    During(Situation, Limit),
    Consistency(Level),
    UniqueAliases,
    Survives(Situation),
    /// The other regions are served in [`Situation::Partition`], whichever side has the majority.
    SurvivesIsolation,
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
            let keys: Vec<&str> = FIGURES
                .iter()
                .map(|figure| figure.key)
                .chain([CONSISTENCY, UNIQUE_ALIASES, SURVIVES, DURING])
                .collect();
            entry.check_key(&keys)?;
            check_has_requests(&entry, None, traffic)?;
            for item in if entry.key == SURVIVES { entry.items() } else { vec![entry] } {
                requirements.push(Requirement::new("", &item, read_condition(&item, list.len())?));
            }
            continue;
        }

        if entry.key == DURING && list.iter().all(|region| region.name != DURING) {
            for situation in entry.table("")? {
                requirements.extend(read_during(&situation, list, traffic)?);
            }
            continue;
        }

        let region = find_region(&entry, list)?;
        let is_regional = |figure: &&Figure| matches!(figure.scope, Scope::Clients | Scope::Region);
        for item in entry.table("")? {
            let limit = read_limit(&item, FIGURES.iter().filter(is_regional), Some(region))?;
            check_has_requests(&item, Some(&list[region]), traffic)?;
            check_has_regions(&item, limit, list.len())?;
            requirements.push(Requirement::new(&format!("{}.", entry.key), &item, Condition::Limit(limit)));
        }
    }
    Ok(requirements)
}

/// Reads the limits in one situation.
fn read_during(table: &Entry<'_>, regions: &[Region], traffic: Option<Traffic>) -> Result<Vec<Requirement>, Mistake> {
    let situation = read_situation(table, table.key, regions.len())?;
    let mut requirements = Vec::new();
    for entry in table.table("{ write_p99 = \"200ms\" }")? {
        let mut prefix = format!("{}: ", table.key);
        let mut items = vec![entry];
        let mut region = None;
        if entry.is_table() {
            prefix = format!("{prefix}{}.", entry.key);
            items = entry.table("")?;
            region = Some(find_region(&entry, regions)?);
        }

        for item in items {
            let figures = SITUATION_FIGURES.iter().filter(|figure| region.is_none() || figure.scope != Scope::System);
            let limit = read_limit(&item, figures, region)?;
            check_has_requests(&item, region.map(|region| &regions[region]), traffic)?;
            requirements.push(Requirement::new(&prefix, &item, Condition::During(situation.clone(), limit)));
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
        ("read_p50" | "read_p99" | "redirect_p50" | "redirect_p99", _) if reads <= 0.0 => {
            "the workload has no reads".to_owned()
        }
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

    pub(super) fn situation(&self) -> Option<Situation> {
        match &self.condition {
            Condition::Survives(situation) | Condition::During(situation, _) => Some(situation.clone()),
            Condition::SurvivesIsolation => Some(Situation::Partition),
            _ => None,
        }
    }
}

fn read_condition(entry: &Entry<'_>, region_count: usize) -> Result<Condition, Mistake> {
    match entry.key {
        CONSISTENCY => entry.choice(&LEVELS).map(Condition::Consistency),
        UNIQUE_ALIASES if entry.value.as_bool() == Some(true) => Ok(Condition::UniqueAliases),
        UNIQUE_ALIASES => Err(entry.unexpected("true; remove the key if aliases may be given twice")),
        SURVIVES => {
            let name = entry.text("a situation, such as \"node-loss\"")?;
            let situation = read_situation(entry, name, region_count)?;
            Ok(if name == REGION_ISOLATION { Condition::SurvivesIsolation } else { Condition::Survives(situation) })
        }
        DURING => Err(entry.unexpected("a table, such as { node-loss.write_p99 = \"200ms\" }")),
        _ => {
            let limit = read_limit(entry, FIGURES.iter(), None)?;
            check_has_regions(entry, limit, region_count)?;
            Ok(Condition::Limit(limit))
        }
    }
}

/// Reads a limit on one of `figures`.
fn read_limit(
    entry: &Entry<'_>,
    mut figures: impl Iterator<Item = &'static Figure> + Clone,
    region: Option<usize>,
) -> Result<Limit, Mistake> {
    entry.check_key(&figures.clone().map(|figure| figure.key).collect::<Vec<_>>())?;
    let figure = figures.find(|figure| figure.key == entry.key).expect("the key has been checked");

    let value = match figure.unit {
        Unit::Time => to_ms(entry.duration(Duration::from_hours(1))?),
        Unit::Share | Unit::Anomalies | Unit::Availability => entry.share()?,
        Unit::PerRequest => {
            entry.number().filter(|limit| *limit >= 0.0).ok_or_else(|| entry.unexpected("a number, such as 10"))?
        }
    };
    Ok(Limit { figure, region, value })
}

fn check_has_regions(entry: &Entry<'_>, limit: Limit, region_count: usize) -> Result<(), Mistake> {
    if region_count >= 2 || !matches!(limit.figure.scope, Scope::Region | Scope::BetweenRegions) {
        return Ok(());
    }

    let alternative = match *limit.figure {
        RPO => ", or name a situation, as in `during.power-loss.rpo`",
        RTO => ", or limit the pause after a host failure with `downtime`",
        _ => "",
    };
    Err(entry
        .mistake(format_args!("this requirement needs at least two regions; list them under `[regions]`{alternative}")))
}
