//! Applies `--config` and `--env` to the programs of a recorded run. The operations and the faults do not change.

use std::path::{Path, PathBuf};

use netsplit_core::deployment::PlannedDeployment;
use netsplit_core::plan::Plan;
use netsplit_core::plan::case::Case;
use netsplit_programs::config_types::nodes::CLIENT_FACING_PREFIX;
use netsplit_programs::config_types::template::Template;
use netsplit_programs::config_types::{ProgramCluster, ProgramConfig};

use crate::cli::config::{config_path, resolve_registry};
use crate::cli::{CliError, Result, output};

/// The flags that change the programs of a replay.
#[derive(clap::Args)]
#[group(skip)]
#[command(next_help_heading = "Debugging")]
pub(super) struct ChangeFlags {
    /// Set an environment variable for all services, or for one service with `SERVICE:NAME=VALUE`. Can be repeated
    #[arg(long, value_name = "NAME=VALUE", value_parser = parse_variable, conflicts_with = "keep")]
    env: Vec<Variable>,
    /// Take the services, commands and environment variables from this config file and its Compose file. The recorded
    /// operations, checks and faults are kept
    #[arg(long, value_name = "FILE", conflicts_with = "keep")]
    config: Option<PathBuf>,
}

/// The value of one `--env` flag.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Variable {
    /// The service or the node that gets the variable, or `None` for all of them.
    target: Option<String>,
    name: String,
    value: String,
}

fn parse_variable(text: &str) -> Result<Variable, String> {
    let syntax_error = || "expected NAME=VALUE or SERVICE:NAME=VALUE".to_owned();
    let (key, value) = text.split_once('=').ok_or_else(syntax_error)?;
    let (target, name) = key.split_once(':').map_or((None, key), |(target, name)| (Some(target), name));
    if name.is_empty() || target == Some("") {
        return Err(syntax_error());
    }
    Ok(Variable { target: target.map(str::to_owned), name: name.to_owned(), value: value.to_owned() })
}

impl ChangeFlags {
    /// Returns whether any flag is set.
    pub(super) fn is_used(&self) -> bool {
        !self.env.is_empty() || self.config.is_some()
    }

    /// Returns `case` with the requested changes.
    pub(super) fn apply(&self, mut case: Case) -> Result<Case> {
        if self.is_used() && case.program_config().is_none() {
            return Err(CliError::usage(format!(
                "--env and --config apply only to real programs, but {} is a simulated system; change its code, \
                 rebuild it and replay with --out DIR",
                case.system.name
            )));
        }
        if let Some(file) = &self.config {
            let file = file.to_str().and_then(config_path).unwrap_or_else(|| file.clone());
            let current_registry = resolve_registry(Some(&file), None, &case.registry)?;
            let current = current_registry.program_config().expect("a config file registers its cluster");
            case = change_cluster(case, |recorded| take_programs(recorded, current, &file))?;
        }
        for variable in &self.env {
            let nodes = case.nodes.clone();
            case = change_cluster(case, |cluster| set_variable(cluster, &nodes, variable))?;
        }
        Ok(case)
    }
}

/// Changes the config of a case. The result is approved only if the original was, because it still contains commands
/// from the capsule.
fn change_cluster(case: Case, change: impl FnOnce(&mut ProgramCluster) -> Result<()>) -> Result<Case> {
    let Some(mut cluster) = case.program_config().cloned() else { return Ok(case) };
    change(&mut cluster)?;
    // By default, a system is named after its program, which may have changed.
    if cluster.system().name != case.plan.system {
        cluster.name = Some(case.plan.system.clone());
    }
    if is_approved(&case) {
        cluster.allow();
    }
    Ok(case.with_plan(Plan { deployment: PlannedDeployment::new(cluster), ..case.plan.clone() })?)
}

fn is_approved(case: &Case) -> bool {
    case.program_config().is_none_or(|cluster| cluster.check_allowed().is_ok())
}

/// Replaces everything in `recorded` that defines the programs with the settings of `current`, which was read from
/// `file`.
fn take_programs(recorded: &mut ProgramCluster, current: &ProgramCluster, file: &Path) -> Result<()> {
    if recorded.maelstrom.is_some() {
        return Err(CliError::usage("--config does not apply to a Maelstrom run, which has no config file"));
    }
    let (recorded_nodes, current_nodes) = (recorded.all_nodes(), current.node_names(recorded.default_node_count()));
    if recorded_nodes != current_nodes {
        return Err(CliError::usage(format!(
            "{} has the nodes {}, but the recorded run has {}; a replay cannot add or remove nodes, so start a new \
             run with `netsplit run`",
            file.display(),
            current_nodes.join(", "),
            recorded_nodes.join(", ")
        )));
    }
    if !has_same_test(recorded, current) {
        output::print_progress(&format!(
            "note: the requests or checks in {} have changed; the replay keeps the recorded ones",
            file.display()
        ));
    }
    let ProgramCluster {
        file,
        command,
        prepare,
        environment,
        files,
        copy,
        share,
        node,
        also,
        peer,
        separator,
        port,
        ready,
        client,
        application: mut current_application,
        ..
    } = current.clone();
    let application = &mut recorded.application;
    for (name, service) in &mut current_application.services {
        // Jobs are detected in a run without faults, which a replay does not repeat.
        service.job |= application.services.get(name).is_some_and(|recorded_service| recorded_service.job);
    }
    application.services = current_application.services;
    application.external.extend(current_application.external);
    application.versions.extend(current_application.versions);
    application.fault_commands.extend(current_application.fault_commands);
    let client = recorded.client.clone().map(|recorded_client| client.unwrap_or(recorded_client));
    *recorded = ProgramCluster {
        file,
        command,
        prepare,
        environment,
        files,
        copy,
        share,
        node,
        also,
        peer,
        separator,
        port,
        ready,
        client,
        ..recorded.clone()
    };
    Ok(())
}

/// Returns whether two configs have the same requests and checks.
fn has_same_test(a: &ProgramCluster, b: &ProgramCluster) -> bool {
    let (x, y) = (&a.application, &b.application);
    (&a.registers, &a.set, &a.counter, &a.lists, &a.transactions, &a.monotonic, a.promises)
        == (&b.registers, &b.set, &b.counter, &b.lists, &b.transactions, &b.monotonic, b.promises)
        && (&x.actions, &x.setup, &x.client_setup, &x.values) == (&y.actions, &y.setup, &y.client_setup, &y.values)
        && (&x.always, &x.eventually, &x.sometimes) == (&y.always, &y.eventually, &y.sometimes)
}

fn set_variable(cluster: &mut ProgramCluster, nodes: &[String], variable: &Variable) -> Result<()> {
    let Variable { target, name, value } = variable;
    let targets = target.as_ref().map_or_else(|| nodes.to_vec(), |target| cluster.service_nodes(target, nodes));
    if let Some(target) = target.as_ref().filter(|_| targets.is_empty()) {
        return Err(CliError::usage(format!("--env: {}", cluster.unknown_service_message(target))));
    }
    for node in &targets {
        let service_name = cluster.service_name_of(node).unwrap_or(CLIENT_FACING_PREFIX).to_owned();
        let is_whole_service = cluster.service_nodes(&service_name, nodes).iter().all(|node| targets.contains(node));
        if let Some(service) = cluster.application.services.get_mut(&service_name) {
            if !is_whole_service {
                return Err(CliError::usage(format!(
                    "--env: the replicas of a service share their environment; use `{service_name}` instead of `{node}`"
                )));
            }
            service.environment.insert(name.clone(), value.clone());
            continue;
        }
        let environment = match (is_whole_service, cluster.also.get_mut(&service_name)) {
            (false, _) => &mut cluster.node.entry(node.clone()).or_default().environment,
            (true, Some(service)) => &mut service.environment,
            (true, None) => &mut cluster.environment,
        };
        environment.insert(name.clone(), Template::literal(value));
        // A node's own value would take precedence over the value of its service.
        if let Some(overrides) = cluster.node.get_mut(node).filter(|_| is_whole_service) {
            overrides.environment.remove(name);
        }
    }
    Ok(())
}
