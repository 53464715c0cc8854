//! `netsplit list`: lists the available systems, workloads, nemeses and models.

use std::iter;

use clap::ValueEnum;
use netsplit_checker::judge;
use netsplit_core::config::plugin::built_in_servers;
use netsplit_core::judge::claims::actual_claims;
use netsplit_core::variant::{declared_parameters, describe_values, split_name};
use netsplit_nemesis::Nemesis;
use netsplit_report::AnomalyClass;
use netsplit_runtime::system::parameters::Parameter;
use netsplit_systems::system::{BASELINE_FAULTS, Claim, System};
use netsplit_workloads::Workload;
use serde_json::json;
use textwrap::{Options, WordSplitter, fill};

use super::CliError;
use super::ignored_flags;
use super::output::{self, print_info};
use crate::registry::Registry;
use crate::rerun_command::Launcher;

/// Arguments of `list`.
#[derive(clap::Args)]
#[command(after_help = "Examples:
  netsplit list nemeses
  netsplit list systems raft crdt")]
pub(super) struct Arguments {
    /// The category to list [default: all categories]
    #[arg(value_name = "CATEGORY")]
    what: Option<Category>,
    /// Systems to describe in detail, including their guarantees and trade-offs. Requires the `systems` category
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
}

pub(super) fn list(arguments: &Arguments, registry: &Registry) -> Result<u8, CliError> {
    let is_selected = |category| arguments.what.is_none_or(|selected| selected == category);
    if output::is_json() {
        ignored_flags::warn(&["CATEGORY", "SYSTEM"], "to JSON output, which lists everything");
    }
    if !arguments.systems.is_empty() {
        return print_system_details(arguments, registry);
    }
    let print_separator = || {
        if arguments.what.is_none() {
            print_info("");
        }
    };
    output::emit_json("list", &to_json(registry));
    if is_selected(Category::Systems) {
        let command = Launcher::current().command("list systems NAME");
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
    }
    if is_selected(Category::Systems) && !registry.builtin_servers().is_empty() {
        print_info("");
        print_info("Built-in servers (real programs that must be installed separately):");
        for server in registry.builtin_servers() {
            let install_hint = server.install_hint().map(|hint| format!(". {hint}"));
            let description = format!("{}; gives up {}", server.about, server.gives_up);
            print_row(server.name, &format!("{description}{}", install_hint.unwrap_or_default()));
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
        print_info("Nemeses (the faults to inject; combine them with `+`, as in `partition+crash`):");
        for nemesis in registry.nemeses() {
            print_row(nemesis.name, nemesis.about);
        }
    }
    if is_selected(Category::Models) {
        print_separator();
        print_info("Models for `netsplit check --model`:");
        print_row("", &judge::model_names().collect::<Vec<_>>().join(", "));
        print_row(
            "MODEL/LEVEL",
            "checks transactions at an isolation level, such as list-append/serializable; the default level is strict \
             serializability",
        );
        print_row("independent-MODEL", "checks each key separately; values must be [key value] pairs");
    }
    Ok(0)
}

/// Prints the details of each system named on the command line.
fn print_system_details(arguments: &Arguments, registry: &Registry) -> Result<u8, CliError> {
    if arguments.what != Some(Category::Systems) {
        return Err(CliError::usage("details are available only for systems; use `netsplit list systems NAME`"));
    }
    let systems: Vec<&System> = arguments
        .systems
        .iter()
        .map(|name| match registry.builtin_servers().iter().find(|server| server.name == name) {
            Some(server) => Ok(server.cluster().system()),
            None => registry.system(name),
        })
        .collect::<Result<_, _>>()
        .map_err(CliError::usage)?;
    output::emit_json("list", &to_json(registry));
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
    Ok(0)
}

/// Builds the JSON output. It always includes every category, regardless of the arguments.
fn to_json(registry: &Registry) -> serde_json::Value {
    let claim =
        |claim: &Claim| json!({ "level": claim.level.description(), "under": claim.under, "weakened": claim.weakened });
    let offers_to_json = |system: &System| system.offers.iter().map(|offer| offer.description()).collect::<Vec<_>>();
    let parameter = |parameter: Parameter| {
        let Parameter { name, about, default, .. } = parameter;
        json!({ "name": name, "about": about, "values": describe_values(&parameter), "default": default })
    };
    let system = |system: &&System| {
        json!({
            "name": system.name, "about": system.about, "gives_up": system.gives_up, "source": system.source,
            "offers": offers_to_json(system), "claims": system.claims.iter().map(claim).collect::<Vec<_>>(),
            "parameters": parameters_of(system, registry).into_iter().map(parameter).collect::<Vec<_>>(),
            "preset_for": registry.preset(system.name),
        })
    };
    let workload_to_json = |entry: &&Workload| json!({ "name": entry.name, "about": entry.about, "needs": entry.needs.iter().map(|requirement| requirement.description()).collect::<Vec<_>>() });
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
    let kind = if AnomalyClass::of_variant(system.name) == AnomalyClass::Bug { "bug" } else { "trade-off" };
    format!("{} [{kind}]", system.about)
}

fn print_system(system: &System, registry: &Registry) {
    print_row(system.name, &summarize(system));
    let describe = |claim: &Claim| format!("{} {}", claim.level.description(), format_families(claim));
    for claim in &actual_claims(registry, system) {
        print_property("guarantees", &describe(claim));
    }
    for claim in system.claims.iter().filter(|claim| claim.weakened) {
        if AnomalyClass::of_variant(system.name) == AnomalyClass::Bug {
            print_property("violates", &format!("{}; anomalies: {}", describe(claim), format_anomalies(system)));
        } else {
            print_property("tested as", &format!("{}, to show the cost of the trade-off", describe(claim)));
        }
    }
    print_property("gives up", system.gives_up);
    print_property("supports", &system.offers.iter().map(|offer| offer.description()).collect::<Vec<_>>().join(", "));
    if let Some(fsync) = registry.variant(system.name, None).ok().and_then(|variant| variant.appendfsync()) {
        print_property("storage", &format!("Redis, appendfsync {}", fsync.as_str()));
    }
    print_property("source", system.source);
    if let Some(server) = built_in_servers().iter().find(|server| server.name == system.name) {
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
    for parameter in parameters_of(system, registry) {
        let Parameter { name, about, default, .. } = parameter;
        print_property("parameter", &format!("{name} ({}; default: {default}). {about}", describe_values(&parameter)));
    }
}

fn parameters_of(system: &System, registry: &Registry) -> Vec<Parameter> {
    declared_parameters(registry.design(split_name(system.name).0))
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
    let join_names =
        |families: &mut dyn Iterator<Item = &&'static str>| families.copied().collect::<Vec<_>>().join(", ");
    // The faults of programs and of their connections follow from the other families.
    let faults =
        claim.under.iter().filter(|family| **family != "none" && !netsplit_nemesis::family::Family::is_implied(family));
    if faults.clone().next().is_none() {
        return "without faults".into();
    }
    if !BASELINE_FAULTS.iter().all(|standard_family| claim.under.contains(standard_family)) {
        return format!("under {}", join_names(&mut faults.into_iter()));
    }
    let extra_families = join_names(&mut faults.filter(|family| !BASELINE_FAULTS.contains(family)));
    if extra_families.is_empty() {
        "under the standard faults".into()
    } else {
        format!("under the standard faults plus {extra_families}")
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

/// Prints a labeled property of a system.
fn print_property(label: &str, text: &str) {
    print_wrapped(&format!("      {label:<13}"), text);
}

/// The width of the name column. A longer name is printed on its own line.
const NAME_WIDTH: usize = 24;

/// Prints a name and its description in two columns.
fn print_row(name: &str, description: &str) {
    if name.len() > NAME_WIDTH {
        print_info(&format!("  {name}"));
        return print_row("", description);
    }
    print_wrapped(&format!("  {name:<NAME_WIDTH$} "), description);
}

/// Prints `prefix` followed by `text`, wrapped with a hanging indent.
fn print_wrapped(prefix: &str, text: &str) {
    let indent = " ".repeat(prefix.len());
    let width = output::terminal_width().unwrap_or(110).clamp(60, 110);
    let wrap_options = Options::new(width).initial_indent(prefix).subsequent_indent(&indent).break_words(false);
    print_info(&fill(text, wrap_options.word_splitter(WordSplitter::NoHyphenation)));
}
