//! Generates `docs/catalog.md` from the registries. The checker has no descriptions of its models, so that section is
//! written by hand and only checked for completeness.

use netsplit_checker::judge;
use netsplit_core::judge::claims::is_trade_off;
use netsplit_core::registry::Registry;
use netsplit_core::variant::{declared_parameters, describe_values};
use netsplit_learn::planted_bugs::bugs::BUGS;
use netsplit_nemesis::Nemesis;
use netsplit_nemesis::family::Family;
use netsplit_programs::ProgramRegistry;
use netsplit_runtime::system::parameters::{Design, Parameter};
use netsplit_runtime::system::{BASELINE_FAULTS, Claim, System};

use super::{bullets, check_page, code_list, group, read};

const PAGE: &str = "docs/catalog.md";

/// Returns the fault families in `families` that apply to simulated systems and are not in `excluded`.
fn faults_except(families: &[&'static str], excluded: &[&str]) -> Vec<&'static str> {
    let faults = families.iter().copied().filter(|family| *family != "none" && !Family::is_implied(family));
    faults.filter(|family| !excluded.contains(family)).collect()
}

/// Describes a claim. Its faults are mentioned only if they differ from the standard faults.
fn guarantee(claim: &Claim) -> String {
    let level = claim.level.description();
    let missing = faults_except(BASELINE_FAULTS, claim.under);
    let extra = faults_except(claim.under, BASELINE_FAULTS);
    match (&missing[..], &extra[..]) {
        ([], []) => level.to_owned(),
        ([], _) => format!("{level}, also under {}", code_list(extra)),
        ([family], []) => format!("{level}, except under `{family}`"),
        _ => format!("{level}, only under {}", code_list(faults_except(claim.under, &[]))),
    }
}

fn is_buggy(system: &System) -> bool {
    system.claims.iter().any(|claim| claim.weakened)
}

fn system_entry(system: &System) -> String {
    let guarantees: Vec<String> = system.claims.iter().map(guarantee).collect();
    format!("`{}` ({}): {}.", system.name, guarantees.join("; "), system.about)
}

fn variant_entry(system: &System) -> String {
    let bug = BUGS.iter().find(|bug| bug.system == system.name).expect("every buggy variant is in `BUGS`");
    let nodes = bug.nodes.map_or_default(|count| format!(", {count} nodes"));
    format!("`{}` (`{}`, `{}`{nodes}): {}.", system.name, bug.workload, bug.nemesis.replace(',', "+"), system.about)
}

fn nemesis_entry(nemesis: &Nemesis) -> String {
    let Nemesis { name, about, families, .. } = *nemesis;
    let families =
        if families.is_empty() || families == [name] { String::new() } else { format!(" ({})", code_list(families)) };
    format!("`{name}`{families}: {about}.")
}

fn parameters(registry: &Registry) -> String {
    let designs: Vec<&Design> = registry.systems().iter().filter_map(|system| registry.design(system.name)).collect();
    // Two designs can give the same name to parameters with different values.
    let key = |parameter: &Parameter| (parameter.name, parameter.about);
    let owners =
        designs.iter().flat_map(|design| design.parameters.iter().map(|parameter| (key(parameter), design.system)));
    let common = declared_parameters(None);
    let entry = |parameter: &Parameter, systems: String| {
        let Parameter { name, about, default, .. } = parameter;
        format!("`{name}` ({systems}): {about} Values: {}. Default: {default}.", describe_values(parameter))
    };
    let design_entries = group(owners).into_iter().map(|(wanted, systems)| {
        let parameter = designs.iter().flat_map(|design| design.parameters).find(|parameter| key(parameter) == wanted);
        entry(parameter.expect("a design has the parameter"), code_list(systems))
    });
    let entries = common.iter().map(|parameter| entry(parameter, "all systems".to_owned())).chain(design_entries);
    let presets = designs
        .iter()
        .flat_map(|design| design.presets)
        .map(|(preset, _)| format!("`{preset}`: `{}`", registry.preset(preset).expect("the preset is registered")));
    format!(
        "{}\n\nThese [trade-offs](#trade-offs) are *presets*. Each runs like a system with parameters, but is tested for more:\n\n{}",
        bullets(entries),
        bullets(presets)
    )
}

fn servers(registry: &Registry) -> String {
    let configs = registry.builtin_servers().iter().map(|config| {
        let heading = format!("**{}**: {}", config.server.name, config.server.install);
        (heading, format!("`{}`: {}.", config.name, config.about))
    });
    let sections = group(configs).into_iter().map(|(heading, entries)| format!("{heading}\n\n{}", bullets(entries)));
    sections.collect::<Vec<_>>().join("\n\n")
}

#[test]
fn the_page_is_current_and_has_every_model() {
    let registry = Registry::builtin();
    let systems = registry.systems().iter().chain(registry.buggy_variants()).copied();
    let (mut variants, systems): (Vec<&System>, Vec<&System>) = systems.partition(|system| is_buggy(system));
    variants.sort_by_key(|system| system.name);
    variants.dedup_by_key(|system| system.name);
    let (bugs, trade_offs): (Vec<&System>, Vec<&System>) =
        variants.into_iter().partition(|system| !is_trade_off(system.base_name()));
    check_page(PAGE, |block| match block {
        "systems" => format!(
            "The standard faults are {}.\n\n{}",
            code_list(faults_except(BASELINE_FAULTS, &[])),
            bullets(systems.iter().copied().map(system_entry))
        ),
        "parameters" => parameters(&registry),
        "trade-offs" => bullets(trade_offs.iter().copied().map(variant_entry)),
        "variants" => bullets(bugs.iter().copied().map(variant_entry)),
        "workloads" => bullets(registry.workloads().iter().map(|entry| format!("`{}`: {}.", entry.name, entry.about))),
        "nemeses" => bullets(registry.nemeses().iter().copied().map(nemesis_entry)),
        "servers" => servers(&registry),
        _ => panic!("unknown block `{block}`"),
    });

    let page = read(PAGE);
    let models = page.split("\n## ").find(|section| section.starts_with("Models")).expect("the section exists");
    for name in judge::model_names().chain(judge::isolation_levels("list-append")) {
        assert!(models.contains(&format!("`{name}`")), "describe `{name}` under Models in {PAGE}");
    }
}
