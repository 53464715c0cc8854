//! A study: the designs to compare, the deployment, the workload and the requirements of one TOML file.
//!
//! | Module | Purpose |
//! |---|---|
//! | `entry` | Reads typed values, and locates mistakes. |
//! | `systems`, `deployment`, `situations`, `requirement` | Read the tables of the file. |
//! | `finding`, `evaluation`, `failures`, `decision` | Evaluate each requirement, also under each failure, and decide about each design. |
//! | `needs`, `evidence` | List the runs that a requirement depends on, and execute them. |
//! | `repair` | Looks for a parameter that repairs a miss. |
//! | `ranking`, `recommendation` | Choose a design, and explain the choice. |
//! | `baseline` | Stores the figures, and finds those that have changed since an earlier comparison. |

mod baseline;
mod decision;
mod deployment;
mod entry;
mod evaluation;
mod evidence;
mod failures;
mod finding;
mod needs;
mod ranking;
mod recommendation;
mod repair;
mod requirement;
mod situations;
mod systems;
#[cfg(test)]
mod tests;

use std::path::Path;
use std::time::Duration;

use netsplit_core::deployment::MAX_NODES;
use netsplit_core::untrusted;
use toml::de::DeTable;

use crate::inputs::{NamedSituation, Regions, Situation, Traffic};
pub use baseline::{Baseline, BaselineError, Change, Changes, Direction, METRICS_FILE, metrics_table};
pub use decision::{Decision, decide, exit_code};
use entry::{Entry, Mistake};
pub use evidence::{Investigation, reported_anomalies, unfinished_finalist};
pub use finding::{RequirementResult, Status};
pub use recommendation::recommend;
pub use repair::find_repair;
pub use requirement::Requirement;
pub use systems::{ListedSystem, expand_lists};

/// The size limit of a study file.
const MAX_FILE_BYTES: u64 = 1 << 20;

/// The most seeds of a comparison.
pub const MAX_SEEDS: u64 = 1000;

/// The longest disk sync. Two syncs in a row must fit into the example systems' shortest timeout, of 250 ms.
const MAX_DISK_SYNC: Duration = Duration::from_millis(100);

const KEYS: [&str; 11] = [
    "systems",
    "nodes",
    "seeds",
    "nemeses",
    "situations",
    "disk_sync",
    "failover_delay",
    "regions",
    "round_trip",
    "workload",
    "require",
];

/// The contents of a study file. Every part is optional.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Study {
    /// The designs, with every sweep expanded.
    pub systems: Vec<ListedSystem>,
    /// The number of nodes, which is the sum over the regions if there are any.
    pub nodes: Option<usize>,
    /// The number of times that every measurement is repeated.
    pub seeds: Option<u64>,
    /// The random faults.
    pub nemeses: Vec<String>,
    /// The situations that `situations` and the requirements name.
    pub situations: Vec<NamedSituation>,
    /// The time that a host needs to sync its disk.
    pub disk_sync: Option<Duration>,
    /// Where the nodes and the clients are.
    pub regions: Option<Regions>,
    /// The workload.
    pub traffic: Option<Traffic>,
    /// What a design must achieve.
    pub requirements: Vec<Requirement>,
    /// Remarks about values that can be read in two ways.
    pub notes: Vec<String>,
}

/// A study that cannot be read. The message has the file, the line and the fix.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub struct StudyError(String);

impl Study {
    /// Returns whether `path` is a TOML file with a key that only a study has.
    pub fn is_study_file(path: &Path) -> bool {
        let text = untrusted::read_text(path, MAX_FILE_BYTES).unwrap_or_default();
        let has_study_key = |table: &DeTable<'_>| KEYS.iter().any(|key| *key != "nodes" && table.contains_key(*key));
        DeTable::parse(&text).is_ok_and(|document| has_study_key(document.get_ref()))
    }

    /// Reads a study file.
    pub fn read(path: &Path) -> Result<Study, StudyError> {
        let located = |message: String| StudyError(format!("{}: {message}", path.display()));
        let text = untrusted::read_text(path, MAX_FILE_BYTES).map_err(|error| located(error.to_string()))?;
        if DeTable::parse(&text).is_ok_and(|document| document.get_ref().is_empty()) {
            return Err(located("the study is empty; list its `systems` or its requirements".to_owned()));
        }
        let mut study = Study::parse(&text).map_err(located)?;

        for named in &mut study.situations {
            if let Situation::Schedule(name) = &named.situation {
                let schedule_path = path.parent().unwrap_or(Path::new("")).join(name);
                named.schedule_text = untrusted::read_text(&schedule_path, MAX_FILE_BYTES)
                    .map_err(|error| located(format!("{}: {error}", untrusted::sanitize(name, 200))))?;
            }
        }
        Ok(study)
    }

    /// Parses a study. The error starts with the number of the line.
    fn parse(text: &str) -> Result<Study, String> {
        let document = DeTable::parse(text).map_err(|error| untrusted::format_toml_error(text, &error))?;
        Study::from_entries(&Entry::all_in(document.get_ref(), text))
            .map_err(|Mistake { line, message }| format!("line {line}: {}", untrusted::sanitize(&message, 1000)))
    }

    fn from_entries(entries: &[Entry<'_>]) -> Result<Study, Mistake> {
        entries.iter().try_for_each(|entry| entry.check_key(&KEYS))?;
        let find = |key: &str| entries.iter().find(|entry| entry.key == key);
        let regions = deployment::read_regions(find("regions"), find("round_trip"), find("failover_delay"))?;
        let nodes = match (find("nodes"), regions.as_ref().filter(|_| find("regions").is_some())) {
            (Some(nodes), Some(_)) => {
                return Err(nodes.mistake("`[regions]` already gives the number of nodes; remove `nodes`"));
            }
            (Some(nodes), None) => Some(nodes.integer(1..=MAX_NODES)?),
            (None, regions) => regions.map(Regions::node_count),
        };
        let traffic = find("workload").map(deployment::read_traffic).transpose()?;
        let nemeses = find("nemeses").map_or_default(Entry::items);
        let with_comma = nemeses.iter().filter(|entry| entry.scalar().is_some_and(|text| text.contains(',')));
        let to_note = |entry: &Entry<'_>| {
            format!("line {}: a comma in `nemeses` separates entries; use `+` to combine faults", entry.line())
        };

        let requirements = find("require")
            .map(|table| requirement::read(table, regions.as_ref(), traffic))
            .transpose()?
            .unwrap_or_default();
        let mut situations: Vec<NamedSituation> =
            requirements.iter().filter_map(Requirement::situation).map(NamedSituation::new).collect();
        let region_count = regions.as_ref().map_or(0, |regions| regions.list.len());
        for item in find("situations").map_or_default(Entry::items) {
            let name = item.text("a list of situations, such as [\"two-node-loss\"]")?;
            situations.push(NamedSituation::new(situations::read_situation(&item, name, region_count)?));
        }

        Ok(Study {
            notes: with_comma.take(1).map(to_note).collect(),
            systems: find("systems").map(systems::read).transpose()?.unwrap_or_default(),
            nodes,
            seeds: find("seeds").map(|seeds| seeds.integer(1..=MAX_SEEDS)).transpose()?,
            nemeses: nemeses.iter().map(read_nemeses).collect::<Result<Vec<_>, _>>()?.concat(),
            disk_sync: find("disk_sync").map(|time| time.duration(MAX_DISK_SYNC)).transpose()?,
            // The standard mix has no clients in regions.
            traffic: traffic.or_else(|| regions.is_some().then(Traffic::default)),
            requirements,
            situations,
            regions,
        })
    }
}

fn read_nemeses(entry: &Entry<'_>) -> Result<Vec<String>, Mistake> {
    let name = entry.text("a fault, such as \"partition\"")?;
    crate::registry::Registry::builtin().parse_nemesis_list(name).map_err(|error| entry.mistake(error))?;
    // As with `--nemeses`, a comma separates entries and `+` combines faults.
    Ok(name.split(',').map(|name| name.trim().to_owned()).collect())
}
