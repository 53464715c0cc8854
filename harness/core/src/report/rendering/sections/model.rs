//! The report section that defines the checked consistency model, compares it with other models, and links to further
//! reading.

use netsplit_runtime::system::Level;

use crate::report::facts::context::ReportContext;
use crate::report::rendering::document::{Block, Section};
use crate::report::sentences::{formatting, guarantee};

/// The URL of Jepsen's overview of consistency models.
pub(crate) const MODELS_URL: &str = "https://jepsen.io/consistency";

/// The single-object consistency models, from strongest to weakest. Each model implies all later models.
const MODEL_HIERARCHY: [Level; 4] = [Level::Linearizable, Level::Sequential, Level::Causal, Level::Fifo];

/// Returns the section, or `None` if the checked guarantee is not a consistency model.
pub(crate) fn section(context: &ReportContext<'_>) -> Option<Section> {
    let level = guarantee::for_run(context).level?;
    let rank = MODEL_HIERARCHY.iter().position(|candidate| *candidate == level);
    let names = MODEL_HIERARCHY.map(Level::name);
    let weaker_models = rank.map_or(&[][..], |rank| &names[rank + 1..]);
    let stronger_models = &names[..rank.unwrap_or(0)];
    let mut lines = vec![format!("{}.", level.definition())];
    if !weaker_models.is_empty() {
        lines.push(format!("It implies {}.", formatting::format_list(weaker_models)));
    }
    if !stronger_models.is_empty() {
        lines.push(format!("Stronger models: {}.", formatting::format_list(stronger_models)));
    }
    lines.extend(comparison_note(level).map(str::to_owned));
    let blocks = vec![Block::List(lines), Block::Link("Consistency models at jepsen.io", url(level))];
    Some(Section::new("model", format!("Consistency model: {}", level.name()), blocks).collapsed())
}

/// Compares a model with related models. Returns `None` for the models in [`MODEL_HIERARCHY`].
fn comparison_note(level: Level) -> Option<&'static str> {
    match level {
        Level::Linearizable | Level::Sequential | Level::Causal | Level::Fifo => None,
        Level::Timeline => Some("Sequential consistency is stronger, and eventual consistency is weaker."),
        Level::Serializable => Some(
            "Strict serializability is stronger, because it also respects real-time order. Snapshot isolation \
             is weaker.",
        ),
        Level::Eventual => {
            Some("This is the weakest model. Until the nodes converge, a read may return any value that was written.")
        }
    }
}

fn url(level: Level) -> String {
    let page = match level {
        Level::Linearizable => "linearizable",
        Level::Sequential => "sequential",
        Level::Causal => "causal",
        Level::Serializable => "serializable",
        Level::Fifo => "pram",
        Level::Timeline | Level::Eventual => return MODELS_URL.to_owned(),
    };
    format!("{MODELS_URL}/models/{page}")
}
