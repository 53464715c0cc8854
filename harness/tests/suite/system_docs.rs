//! Checks that the manual lists every simulated system.

use std::collections::BTreeSet;

use netsplit::registry::Registry;
use netsplit::sweep::planted_bugs::bugs::BUGS;

const SYSTEMS_PAGE: &str = include_str!("../../docs/systems.md");
const VARIANTS_PAGE: &str = include_str!("../../docs/buggy-variants.md");

/// Returns the table row of `page` whose first cell is `name`.
fn find_row<'a>(page: &'a str, name: &str) -> Option<&'a str> {
    let first_cell = format!("| `{name}` |");
    page.lines().find(|line| line.starts_with(&first_cell))
}

#[test]
fn the_manual_lists_and_counts_every_simulated_system() {
    let registry = Registry::builtin();
    let (mut correct_systems, mut buggy_systems) = (BTreeSet::new(), BTreeSet::new());
    for system in registry.systems().iter().chain(registry.buggy_variants()) {
        let (names, page, page_file_name) = if system.claims.iter().any(|claim| claim.weakened) {
            (&mut buggy_systems, VARIANTS_PAGE, "buggy-variants.md")
        } else {
            (&mut correct_systems, SYSTEMS_PAGE, "systems.md")
        };
        assert!(find_row(page, system.name).is_some(), "add a row for `{}` to docs/{page_file_name}", system.name);
        names.insert(system.name);
    }
    for (page, count_phrase) in [
        (SYSTEMS_PAGE, format!("{} small distributed systems", correct_systems.len() + buggy_systems.len())),
        (SYSTEMS_PAGE, format!("{} correct implementations", correct_systems.len())),
        (SYSTEMS_PAGE, format!("{} are [buggy variants]", buggy_systems.len())),
        (VARIANTS_PAGE, format!("The {} variants", buggy_systems.len())),
    ] {
        assert!(page.replace('\n', " ").contains(&count_phrase), "the manual should say \"{count_phrase}\"");
    }
}

#[test]
fn each_buggy_variant_is_documented_with_options_and_an_anomaly_that_the_suite_tests() {
    for name in BUGS.iter().map(|bug| bug.system) {
        let row = find_row(VARIANTS_PAGE, name).unwrap_or_else(|| panic!("`{name}` has no row"));
        let is_tested = BUGS.iter().filter(|bug| bug.system == name).any(|bug| {
            let options = format!("--workload {} --nemesis {} ", bug.workload, bug.nemesis.replace(',', "+"));
            row.contains(&options) && bug.anomalies.iter().any(|anomaly| row.contains(&format!("| `{anomaly}` |")))
        });
        assert!(is_tested, "this row does not match an entry of `BUGS`: {row}");
    }
}
