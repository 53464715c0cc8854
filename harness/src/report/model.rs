//! The consistency model that was promised, where it stands among the others, and where to read on.

use netsplit_systems::system::Level;
use netsplit_workloads::mutex::MUTEXES;
use netsplit_workloads::queue::QUEUES;

use super::document::{Block, Section};
use super::story::Story;
use super::{summary, words};
use crate::judge::monotonic;

/// The page that has them all.
pub(super) const MODELS: &str = "https://jepsen.io/consistency";

/// What keeps one of these models keeps those after it, too.
const SINGLE_OBJECTS: [Level; 4] = [Level::Linearizable, Level::Sequential, Level::Causal, Level::Fifo];

/// What is judged, and what that means, where the checker of a workload, or that of the finding, knows no consistency model.
pub(super) fn of_workload(story: &Story<'_>) -> Option<(&'static str, &'static str)> {
    if story.witness().is_some_and(|(checker, _)| checker == monotonic::CHECKER) {
        return Some(("monotonic numbers", "none that `[monotonic]` names goes down while a node's process lives"));
    }
    let workload = story.case.workload;
    if workload.needs.contains(&MUTEXES) {
        return Some(("mutual exclusion", "nobody gets a lock while another client holds it"));
    }
    workload.needs.contains(&QUEUES).then_some(if workload.name == "exactly-once-queue" {
        ("exactly-once delivery", "what was acknowledged comes out once, in any order, and nothing is made up")
    } else {
        ("at-least-once delivery", "what was acknowledged comes out, in any order, and nothing is made up")
    })
}

/// The part; `None` where no model is judged.
pub(super) fn section(story: &Story<'_>) -> Option<Section> {
    if of_workload(story).is_some() {
        return None;
    }
    let level = story.case.promised().level;
    let word = level.word();
    let place = SINGLE_OBJECTS.iter().position(|known| *known == level);
    let weaker = place.map_or(&[][..], |place| &SINGLE_OBJECTS[place + 1..]);
    let stronger = place.map_or(&[][..], |place| &SINGLE_OBJECTS[..place]);
    let listed = |levels: &[Level]| words::listed(&levels.iter().map(|level| level.word()).collect::<Vec<_>>());
    let mut lines = vec![format!("{}: {}.", words::capitalised(word), summary::meaning(level))];
    if !weaker.is_empty() {
        lines.push(format!("Whoever is {word} is also {}.", listed(weaker)));
    }
    if !stronger.is_empty() {
        lines.push(format!("Stronger: {}.", listed(stronger)));
    }
    lines.extend(beside(level).map(str::to_owned));
    let blocks = vec![Block::List(lines), Block::Link("The map of consistency models at jepsen.io", url(level))];
    Some(Section::new("model", format!("What {word} means"), blocks).folded())
}

/// Where a model stands that has no place in that row.
fn beside(level: Level) -> Option<&'static str> {
    match level {
        Level::Linearizable | Level::Sequential | Level::Causal | Level::Fifo => None,
        Level::Timeline => Some("Sequential consistency is stronger, and eventual consistency weaker."),
        Level::Serializable => Some(
            "Strict serializability is stronger, which also keeps the order of real time; snapshot isolation is weaker.",
        ),
        Level::Eventual => {
            Some("It is the weakest of all: until the nodes agree, a read may show anything that was written.")
        }
    }
}

fn url(level: Level) -> &'static str {
    match level {
        Level::Linearizable => "https://jepsen.io/consistency/models/linearizable",
        Level::Sequential => "https://jepsen.io/consistency/models/sequential",
        Level::Causal => "https://jepsen.io/consistency/models/causal",
        Level::Serializable => "https://jepsen.io/consistency/models/serializable",
        Level::Fifo => "https://jepsen.io/consistency/models/pram",
        Level::Timeline | Level::Eventual => MODELS,
    }
}
