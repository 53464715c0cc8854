//! Looks up the systems of a comparison, which the command line or a study names.

use std::path::Path;

use netsplit_compare::experiment::Experiment;
use netsplit_compare::inputs::{ComparedSystem, ComparisonSettings};
use netsplit_compare::study::{Study, expand_lists};
use netsplit_core::registry::Registry;
use netsplit_core::system_name::SystemName;
use netsplit_core::untrusted::shell_quote;
use netsplit_core::variant::parse_value;
use netsplit_programs::config_types::ProgramConfig;
use netsplit_programs::servers::BuiltInServer;
use netsplit_runtime::system::Offer;
use netsplit_runtime::system::parameters::{NODES, Value};

use super::Arguments;
use crate::cli::arguments::starts_with_parameter;
use crate::cli::config::{find_server, resolve_registry};
use crate::cli::programs::with_observed_timeouts;
use crate::cli::{CliError, Result, ignored_flags};

const DEFAULT_SYSTEMS: [&str; 5] = ["ping-pong", "redis", "quorum", "raft", "crdt"];

/// A study compares link shorteners.
const DEFAULT_STUDY_SYSTEMS: [&str; 4] = ["redis", "raft", "quorum", "crdt"];

/// One system of a comparison.
pub(super) struct Column {
    pub(super) system: ComparedSystem,
    /// The number of nodes that the name of a real program gives.
    nodes: Option<usize>,
    /// The file and the line that list the system, as the start of an error message.
    location: String,
}

impl Column {
    /// Returns whether a Compose file sets the number of nodes.
    fn has_fixed_nodes(&self) -> bool {
        self.system.registry.program_config().is_some_and(|cluster| !cluster.has_command_nodes())
    }

    pub(super) fn plan(&self, first_seed: u64, settings: &ComparisonSettings) -> Result<Experiment> {
        let common_nodes = settings.nodes.filter(|_| !self.has_fixed_nodes());
        let settings = ComparisonSettings { nodes: self.nodes.or(common_nodes), ..settings.clone() };
        Experiment::plan(first_seed, self.system.clone(), &settings)
            .map_err(|error| CliError::usage(format!("{}{}: {error}", self.location, self.system.label)))
    }
}

/// The name of a system, and where it comes from.
struct Source<'a> {
    name: String,
    label: Option<&'a str>,
    /// The directory from which a relative path starts.
    dir: &'a Path,
    location: String,
}

/// Looks up the systems. If none is specified, returns the user's own shorteners and the default systems, or all systems
/// of a registry that lacks the defaults.
pub(super) fn resolve(arguments: &Arguments, study: &Study, registry: &Registry) -> Result<Vec<Column>> {
    let plain = |name: &str| Source { name: name.to_owned(), label: None, dir: Path::new(""), location: String::new() };
    let defaults = if arguments.study.is_some() { &DEFAULT_STUDY_SYSTEMS[..] } else { &DEFAULT_SYSTEMS };
    let given = arguments.systems.lists();
    let sources: Vec<Source<'_>> = if !given.is_empty() {
        given.iter().map(|name| plain(name)).collect()
    } else if let Some(path) = arguments.study.as_deref().filter(|_| !study.systems.is_empty()) {
        let dir = path.parent().unwrap_or(Path::new(""));
        let location = |line| format!("{}: line {line}: ", path.display());
        study
            .systems
            .iter()
            .map(|listed| Source {
                name: listed.name.clone(),
                label: listed.label.as_deref(),
                dir,
                location: location(listed.line),
            })
            .collect()
    } else if defaults.iter().all(|name| registry.system(name).is_ok()) {
        let own_shorteners = registry.own_systems().filter(|system| system.offers.contains(&Offer::Links));
        own_shorteners.map(|system| system.name).chain(defaults.iter().copied()).map(plain).collect()
    } else {
        registry.systems().iter().map(|system| plain(system.name)).collect()
    };
    let sources = split_lists(sources, registry)?;
    let mut columns: Vec<Column> = Vec::new();
    for (index, source) in sources.iter().enumerate() {
        let locate = |error: CliError| CliError { message: format!("{}{}", source.location, error.message), ..error };
        if sources[..index].iter().any(|earlier| earlier.name == source.name) {
            return Err(locate(CliError::usage(format!("`{}` is listed twice", source.name))));
        }
        columns.push(resolve_one(source, registry).map_err(locate)?);
    }
    // Two config files can describe systems with the same name, so label such systems by their paths.
    let labels: Vec<String> = columns.iter().map(|column| column.system.label.clone()).collect();
    for (column, source) in columns.iter_mut().zip(sources) {
        if let Some(label) = source.label {
            label.clone_into(&mut column.system.label);
        } else if labels.iter().filter(|label| **label == column.system.label).count() > 1 {
            column.system.label = source.name;
        }
    }

    for (index, Column { system, location, .. }) in columns.iter().enumerate() {
        if columns[..index].iter().any(|earlier| earlier.system.label == system.label) {
            return Err(CliError::usage(format!(
                "{location}two designs have the label `{}`; change one",
                system.label
            )));
        }
    }
    Ok(columns)
}

/// Warns about the flags that the study, or else every system, overrides.
pub(super) fn warn_about_ignored_flags(
    columns: &[Column],
    study: &Study,
    settings: &ComparisonSettings,
    registry: &Registry,
) {
    let overrides_nodes = |column: &Column| {
        let named_count = || registry.variant(column.system.system.name, None).ok()?.node_count();
        column.nodes.or_else(named_count).is_some_and(|count| Some(count) != settings.nodes)
    };
    if columns.iter().all(overrides_nodes) {
        ignored_flags::warn(&["--nodes"], ignored_flags::NODES_IN_NAME);
    } else if columns.iter().all(Column::has_fixed_nodes) {
        ignored_flags::warn(&["--nodes"], "to a Compose file, which sets the `replicas` of each service");
    }

    let is_maelstrom =
        |column: &Column| column.system.registry.program_config().is_some_and(|cluster| cluster.maelstrom.is_some());
    if study.regions.is_some() {
        ignored_flags::warn(&["--latency"], "to a study that gives the round trips");
    } else if columns.iter().all(is_maelstrom) {
        ignored_flags::warn(&["--latency"], "to Maelstrom nodes, whose config file sets the latency");
    }
}

/// Splits lists such as `raft,crdt`, and expands lists of values such as `quorum:w=1,2`. A stray parameter stays with the name
/// before it, so that the error shows both.
fn split_lists<'a>(lists: Vec<Source<'a>>, registry: &Registry) -> Result<Vec<Source<'a>>> {
    let mut sources = Vec::new();
    for Source { name: list, label, dir, location } in lists {
        let mut names: Vec<String> = Vec::new();
        for part in if is_config_path(&list) { vec![list.as_str()] } else { list.split(',').map(str::trim).collect() } {
            match names.last_mut() {
                Some(previous) if is_value(part, previous, registry) => *previous = format!("{previous},{part}"),
                _ => names.push(part.to_owned()),
            }
        }

        for name in names {
            let is_parameter = starts_with_parameter(&name) && !dir.join(&name).exists();
            if let Some(Source { name: previous, .. }) = sources.last_mut().filter(|_| is_parameter) {
                *previous = format!("{previous} {name}");
                continue;
            }

            let names = if is_config_path(&name) { Ok(vec![name]) } else { expand_lists(&name) };
            let names = names.map_err(|reason| CliError::usage(format!("{location}{reason}")))?;
            sources.extend(names.into_iter().map(|name| Source { name, label, dir, location: location.clone() }));
        }
    }
    Ok(sources)
}

/// Returns whether the text after a comma is another value of the last parameter in `previous`. A word such as `leader` can
/// be both a value and a system.
fn is_value(text: &str, previous: &str, registry: &Registry) -> bool {
    let Some((assignment, _)) = previous.rsplit_once('=') else { return false };
    let [word, system] = [text, previous].map(|name| SystemName::parse(name).base);
    let parameter = assignment.rsplit(':').next().unwrap_or_default();

    let fits = registry.system(&format!("{system}:{parameter}={word}")).is_ok();
    let is_system = registry.system(word).is_ok() || find_server(word, registry).is_some();
    !word.contains('=') && (fits || !is_system)
}

/// Splits off the parameters. A path without an equals sign has none, although it can have a colon.
fn split_parameters(name: &str) -> (&str, Option<&str>) {
    match name.split_once('=').and_then(|(before_value, _)| before_value.rfind(':')) {
        Some(colon) => (&name[..colon], Some(&name[colon + 1..])),
        None => (name, None),
    }
}

/// Returns `true` if `name` is the path of a config file. System names contain neither dots nor path separators.
fn is_config_path(name: &str) -> bool {
    split_parameters(name).0.contains(['.', '/', '\\'])
}

fn resolve_one(Source { name, dir, location, .. }: &Source<'_>, registry: &Registry) -> Result<Column> {
    let location = location.clone();
    let (program, parameters) = split_parameters(name);
    let config_path = is_config_path(name).then(|| dir.join(program));
    if let Some(path) = config_path.as_deref().filter(|path| Study::is_study_file(path)) {
        let path = shell_quote(&path.to_string_lossy());
        return Err(CliError::usage(format!("{path} is a study, not a config; run `netsplit compare --study {path}`")));
    }
    let builtin_server = find_server(SystemName::parse(program).base, registry);
    if config_path.is_none() && builtin_server.is_none() {
        let system = registry.system(name)?;
        let system = ComparedSystem { label: system.name.to_owned(), system, registry: registry.clone() };
        return Ok(Column { system, nodes: None, location });
    }
    let nodes =
        parameters.map(parse_node_count).transpose().map_err(|reason| CliError::usage(format!("{name}: {reason}")))?;
    if let Some(install_hint) = builtin_server.and_then(BuiltInServer::install_hint) {
        return Err(CliError::internal(format!("{name}: {install_hint}")));
    }
    let registry = with_observed_timeouts(resolve_registry(config_path.as_deref(), Some(program), registry)?);
    let system = match registry.program_config() {
        Some(cluster) => cluster.system(),
        None => registry.system(name)?,
    };
    let label = nodes.map_or_else(|| system.name.to_owned(), |nodes| format!("{}:nodes={nodes}", system.name));
    Ok(Column { system: ComparedSystem { label, system, registry }, nodes, location })
}

fn parse_node_count(parameters: &str) -> Result<usize, String> {
    let text = parameters.strip_prefix("nodes=").filter(|text| !text.contains(':'));
    match parse_value(
        &NODES,
        text.ok_or("a real program has only the parameter `nodes`; set the rest in a config file")?,
    )? {
        Value::Count(nodes) => Ok(nodes),
        value => unreachable!("{value} is not a number of nodes"),
    }
}
