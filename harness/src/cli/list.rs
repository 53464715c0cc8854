//! `netsplit list`: lists the available systems, workloads, nemeses and models.

mod overview;

use std::iter;

use clap::ValueEnum;
use netsplit_checker::judge;
use netsplit_core::judge::claims::{actual_claims, is_trade_off};
use netsplit_core::model::{MODELS, Model};
use netsplit_core::registry::Registry;
use netsplit_core::rerun_command::Launcher;
use netsplit_core::variant::{declared_parameters, describe_values};
use netsplit_nemesis::Nemesis;
use netsplit_programs::ProgramRegistry;
use netsplit_runtime::system::parameters::Parameter;
use netsplit_runtime::system::{BASELINE_FAULTS, Claim, Offer, System};
use netsplit_workloads::Workload;
use serde_json::json;

use super::config::find_server;
use super::output::{self, print_info};
use super::{CliError, Result, ignored_flags, wrap};

/// Arguments of `list`.
#[derive(clap::Args)]
#[command(after_help = "Examples:
  netsplit list faults
  netsplit list raft crdt")]
pub(super) struct Arguments {
    /// One of `systems`, `workloads`, `faults`, `models` and `all`, or the name of a system [default: the main systems and
    /// faults]
    #[arg(value_name = "CATEGORY")]
    what: Option<String>,
    /// Systems to describe in detail, including their guarantees and parameters
    #[arg(value_name = "SYSTEM")]
    systems: Vec<String>,
}

#[derive(Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Category {
    Systems,
    Workloads,
    #[value(alias = "faults")]
    Nemeses,
    Models,
    All,
}

pub(super) fn list(arguments: &Arguments, registry: &Registry) -> Result<u8> {
    if output::is_json() {
        ignored_flags::warn(&["CATEGORY", "SYSTEM"], "to JSON output, which lists everything");
    }

    match arguments.what.as_deref().map(|word| Category::from_str(word, false).map_err(|_| word)) {
        None => overview::print(registry),
        Some(Ok(category)) if arguments.systems.is_empty() => print_category(category, registry),
        Some(Ok(Category::Systems)) => print_system_details(&arguments.systems, registry)?,
        Some(Ok(_)) => {
            return Err(CliError::usage("details are available only for systems; use `netsplit list SYSTEM`"));
        }
        Some(Err(name)) => {
            let names = [&[name.to_owned()], &arguments.systems[..]].concat();
            let categories = "the categories are systems, workloads, faults, models and all";
            print_system_details(&names, registry)
                .map_err(|error| CliError::usage(format!("{}; {categories}", error.message)))?;
        }
    }
    output::emit_json("list", &to_json(registry));
    Ok(0)
}

fn print_category(selected: Category, registry: &Registry) {
    let is_selected = |category| selected == category || selected == Category::All;
    let print_separator = || {
        if selected == Category::All {
            print_info("");
        }
    };
    if is_selected(Category::Systems) {
        let command = Launcher::current().command("list NAME");
        print_info(&format!("Simulated systems (use `{command}` for details):"));
        for system in registry.systems() {
            print_row(system.name, &summarize(system));
        }
        print_info("");
        print_info("Parameters (write them after the name, as in `quorum:r=1:w=3`):");
        for design in registry.systems().iter().filter_map(|system| registry.design(system.name)) {
            print_row(design.system, &summarize_parameters(design.parameters));
        }
        print_row("every simulated system", &summarize_parameters(&declared_parameters(None)));
        print_info("");
        if !registry.buggy_variants().is_empty() {
            print_info("More variants (used by `netsplit planted-bugs`):");
        }
        for system in registry.buggy_variants() {
            print_row(system.name, &summarize(system));
        }
        if !registry.builtin_servers().is_empty() {
            print_info("");
            print_info("Built-in servers (real programs that must be installed separately):");
            for server in registry.builtin_servers() {
                let install_hint = server.install_hint().map(|hint| format!(". {hint}"));
                let description = format!("{}; gives up {}", server.about, server.gives_up);
                print_row(server.name, &format!("{description}{}", install_hint.unwrap_or_default()));
            }
        }
    }
    if is_selected(Category::Workloads) {
        print_separator();
        print_info("Workloads:");
        for workload in registry.workloads() {
            print_row(workload.name, workload.about);
        }
    }
    if is_selected(Category::Nemeses) {
        print_separator();
        print_info("Faults for `--nemesis` (combine them with `+`, as in `partition+crash`):");
        for nemesis in registry.nemeses() {
            print_row(nemesis.name, nemesis.about);
        }
    }
    if is_selected(Category::Models) {
        print_separator();
        print_info("Consistency models for `--model`:");
        print_row("", &MODELS.map(Model::word).join(", "));
        print_info("Data types for `netsplit check --model`:");
        print_row("", &judge::model_names().collect::<Vec<_>>().join(", "));
        print_row(
            "MODEL/LEVEL",
            "checks transactions at an isolation level, such as list-append/serializable; the default level is strict \
             serializability",
        );
        print_row("independent-MODEL", "checks each key separately; values must be [key value] pairs");
    }
}

/// Prints the details of each named system.
fn print_system_details(names: &[String], registry: &Registry) -> Result<()> {
    let systems: Vec<&System> = names
        .iter()
        .map(|name| match find_server(name, registry) {
            Some(server) => Ok(server.cluster().system()),
            None => registry.system(name),
        })
        .collect::<Result<_, _>>()?;
    for system in systems {
        print_system(system, registry);
        if registry.system(system.name).is_ok() {
            print_parameters(system, registry);
        }
        print_info("");
    }
    let standard_faults =
        BASELINE_FAULTS.iter().filter(|family| **family != "none").copied().collect::<Vec<_>>().join(", ");
    print_wrapped("  The standard faults are: ", &standard_faults);
    Ok(())
}

/// Builds the JSON output. It always includes every category, regardless of the arguments.
fn to_json(registry: &Registry) -> serde_json::Value {
    let claim =
        |claim: &Claim| json!({ "level": claim.level.description(), "under": claim.under, "weakened": claim.weakened });
    let parameter = |parameter: Parameter| {
        let Parameter { name, about, default, .. } = parameter;
        json!({ "name": name, "about": about, "values": describe_values(&parameter), "default": default })
    };
    let system = |system: &&System| {
        json!({
            "name": system.name, "about": system.about, "gives_up": system.gives_up, "source": system.source,
            "offers": offer_names(system.offers), "claims": system.claims.iter().map(claim).collect::<Vec<_>>(),
            "parameters": parameters_of(system, registry).into_iter().map(parameter).collect::<Vec<_>>(),
            "preset_for": registry.preset(system.name),
        })
    };
    let workload_to_json =
        |entry: &&Workload| json!({ "name": entry.name, "about": entry.about, "needs": offer_names(entry.needs) });
    let nemesis_to_json =
        |entry: &&Nemesis| json!({ "name": entry.name, "about": entry.about, "families": entry.families });
    json!({
        "systems": registry.systems().iter().map(&system).collect::<Vec<_>>(),
        "real_programs": registry.builtin_servers().iter().map(|entry| json!({
            "name": entry.name, "about": entry.about, "gives_up": entry.gives_up, "missing": entry.first_missing_dependency(),
        })).collect::<Vec<_>>(),
        "zoo": registry.buggy_variants().iter().map(system).collect::<Vec<_>>(),
        "workloads": registry.workloads().iter().map(workload_to_json).collect::<Vec<_>>(),
        "nemeses": registry.nemeses().iter().map(nemesis_to_json).collect::<Vec<_>>(),
        "models": judge::model_names().collect::<Vec<_>>(),
    })
}

/// Returns the description of a system, and says if its runs are expected to fail.
fn summarize(system: &System) -> String {
    if system.claims.iter().all(|claim| !claim.weakened) {
        return system.about.to_owned();
    }
    let kind = if is_trade_off(system.base_name()) { "trade-off" } else { "bug" };
    format!("{} [{kind}]", system.about)
}

fn print_system(system: &System, registry: &Registry) {
    print_row(system.name, &summarize(system));
    let describe = |claim: &Claim| format!("{} {}", claim.level.description(), format_families(claim));
    for claim in &actual_claims(registry, system) {
        print_property("guarantees", &describe(claim));
    }
    for claim in system.claims.iter().filter(|claim| claim.weakened) {
        if is_trade_off(system.base_name()) {
            print_property("tested as", &format!("{}, to show the cost of the trade-off", describe(claim)));
        } else {
            print_property("violates", &format!("{}; anomalies: {}", describe(claim), format_anomalies(system)));
        }
    }
    print_property("gives up", system.gives_up);
    print_property("supports", &offer_names(system.offers).join(", "));
    if let Some(fsync) = registry.variant(system.name, None).ok().and_then(|variant| variant.appendfsync()) {
        print_property("storage", &format!("Redis, appendfsync {}", fsync.as_str()));
    }
    print_property("source", system.source);
    if let Some(server) = netsplit_programs::servers::BUILT_IN_CLUSTERS.iter().find(|server| server.name == system.name)
    {
        let documented_source = iter::once(("documented", server.promised));
        for (label, source) in documented_source.chain(server.published.map(|published| ("published", published))) {
            print_property(label, &format!("{} ({})", source.says, source.link));
        }
        print_property("install", server.server.install);
    }
}

fn print_parameters(system: &System, registry: &Registry) {
    if let Some(variant) = registry.preset(system.name) {
        print_property("preset for", &variant);
    }
    for action in &registry.hooks(system).actions {
        print_property("action", action);
    }
    for parameter in parameters_of(system, registry) {
        let Parameter { name, about, default, .. } = parameter;
        print_property("parameter", &format!("{name} ({}; default: {default}). {about}", describe_values(&parameter)));
    }
}

fn parameters_of(system: &System, registry: &Registry) -> Vec<Parameter> {
    let mut parameters = declared_parameters(registry.design(system.base_name()));
    parameters.extend(registry.hooks(system).thresholds.iter().map(|threshold| threshold.parameter));
    parameters
}

/// Lists parameters with their valid values and defaults.
fn summarize_parameters(parameters: &[Parameter]) -> String {
    let summarize = |parameter: &Parameter| {
        format!("{} ({}; default: {})", parameter.name, describe_values(parameter), parameter.default)
    };
    parameters.iter().map(summarize).collect::<Vec<_>>().join(", ")
}

/// Formats the fault families that a claim covers, abbreviating the standard set as "the standard faults".
fn format_families(claim: &Claim) -> String {
    // The faults of programs and of their connections follow from the other families.
    let mut faults = claim.under.to_vec();
    faults.retain(|family| *family != "none" && !netsplit_nemesis::family::Family::is_implied(family));
    if faults.is_empty() {
        return "without faults".into();
    }
    if !BASELINE_FAULTS.iter().all(|standard_family| claim.under.contains(standard_family)) {
        return format!("under {}", faults.join(", "));
    }
    faults.retain(|family| !BASELINE_FAULTS.contains(family));
    if faults.is_empty() {
        "under the standard faults".into()
    } else {
        format!("under the standard faults plus {}", faults.join(", "))
    }
}

/// Returns the system's known anomalies as a comma-separated list without duplicates.
fn format_anomalies(system: &System) -> String {
    let mut names: Vec<&str> = Vec::new();
    for anomaly in system.story.failures.iter().flat_map(|failure| failure.anomalies) {
        if !names.contains(anomaly) {
            names.push(anomaly);
        }
    }
    names.join(", ")
}

fn offer_names(offers: &[Offer]) -> Vec<&'static str> {
    offers.iter().map(|offer| offer.description()).collect()
}

/// Prints a labeled property of a system.
fn print_property(label: &str, text: &str) {
    print_wrapped(&format!("      {label:<13}"), text);
}

/// The width of the name column. A longer name is printed on its own line.
const NAME_WIDTH: usize = 24;

/// Prints a name and its description in two columns.
fn print_row(name: &str, description: &str) {
    print_columns(name, NAME_WIDTH, description);
}

fn print_columns(name: &str, name_width: usize, description: &str) {
    if name.len() > name_width {
        print_info(&format!("  {name}"));
        return print_columns("", name_width, description);
    }
    print_wrapped(&format!("  {name:<name_width$} "), description);
}

/// Prints `prefix` followed by `text`, wrapped with a hanging indent.
fn print_wrapped(prefix: &str, text: &str) {
    let columns = output::terminal_width().unwrap_or(output::DEFAULT_COLUMNS).clamp(60, 110);
    output::print_verbatim(&wrap::with_indent(&format!("{prefix}{text}"), columns, prefix.len()));
}
