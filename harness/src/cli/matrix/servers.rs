//! `netsplit matrix --servers`: tries to reproduce published findings in the built-in servers.

use std::path::Path;

use netsplit_core::capsule;
use netsplit_core::registry::Registry;
use netsplit_core::report::table::Table;
use netsplit_learn::servers::describe::{self, PAGE_FILE, TABLE_FILE};
use netsplit_learn::servers::{self, Budget, ServerResult};
use netsplit_programs::servers::BuiltInServer;

use super::{Arguments, check};
use crate::cli::output::emit_json_rows;
use crate::cli::programs::require_engine;
use crate::cli::{
    CliError, Result, interrupt, prepare_output_dir, prepare_runs_dir, print_info, write_error, write_file,
};

/// The default maximum number of seeds for each server configuration.
const DEFAULT_MAX_SEEDS: u64 = 50;

/// The directory for the failing runs, below the output directory.
const RUNS_DIR: &str = "runs";

/// Tests the servers one at a time, and saves each server's row as soon as that server finishes.
pub(super) fn measure(arguments: &Arguments, registry: &Registry) -> Result<u8> {
    let (out_dir, selected_servers) = (arguments.out_dir(), select_servers(&arguments.only)?);
    let seeds = arguments.seeds.given().unwrap_or(0..DEFAULT_MAX_SEEDS);
    if seeds.start > 0 {
        return Err(CliError::usage("`--servers` searches from seed 0; for other seeds, use `netsplit run SERVER`"));
    }
    let budget = Budget { seeds: seeds.end, cpu: arguments.budget, stop: &interrupt::stop_requested };
    require_engine()?;
    prepare_output_dir(out_dir, &[TABLE_FILE])?;
    let runs_dir = out_dir.join(RUNS_DIR);
    capsule::require_replaceable_latest(&runs_dir).map_err(CliError::usage)?;
    prepare_runs_dir(&runs_dir, |name| selected_servers.iter().any(|server| name.starts_with(server.name)))?;
    let mut new_rows = Table::default();
    for server in selected_servers {
        if let Some(program) = server.first_missing_dependency() {
            print_info(&format!(
                "{}: skipped because `{program}` is not installed. To install it: {}",
                server.name, server.server.install
            ));
            continue;
        }
        let result = servers::reproduce_finding(server, budget, registry)?;
        if interrupt::stop_requested() {
            let message = format!("interrupted. Completed results are in {}", out_dir.join(TABLE_FILE).display());
            return Err(CliError::interrupted(message));
        }
        let row = describe::single_row_table(&result);
        let table = describe::merge_tables(&check::read_optional_table(out_dir, TABLE_FILE)?, &row);
        write_file(&out_dir.join(TABLE_FILE), &table.csv())?;
        write_file(&out_dir.join(PAGE_FILE), &describe::render_markdown(&table))?;
        write_runs(&result, out_dir)?;
        new_rows = describe::merge_tables(&new_rows, &row);
    }
    if out_dir.join("matrix.md").is_file() {
        // The flags are about the servers, so the pages keep the scope of the saved matrix.
        check::render_pages(&arguments.without_scope(), registry)?;
    }
    emit_json_rows("servers", &new_rows);
    print_info(describe::display_table(&new_rows).to_plain_text().trim_end());
    print_info(&format!("table   {}", out_dir.join(PAGE_FILE).display()));
    Ok(0)
}

/// Writes the failing runs and the shrunk run to the `runs` directory under `out_dir`.
fn write_runs(result: &ServerResult, out_dir: &Path) -> Result<()> {
    let safer_config_failures = result.holds.iter().flat_map(|(_, runs)| &runs.first);
    let full_runs = result.runs.first.iter().chain(safer_config_failures).map(|(trial, _)| (trial, ""));
    for (trial, suffix) in full_runs.chain(result.smallest.iter().map(|shrunk| (&shrunk.trial, "-shrunk"))) {
        let dir = out_dir.join(RUNS_DIR).join(capsule::run_dir_name(&trial.case) + suffix);
        trial
            .write(&dir)
            .and_then(|()| netsplit_core::capsule::update_latest_link(&dir))
            .map_err(|error| write_error(&dir, &error))?;
        print_info(&format!("report  {}", dir.join("report.html").display()));
    }
    Ok(())
}

/// Returns the servers with the given names, or all servers with a published finding if `names` is empty.
fn select_servers(names: &[String]) -> Result<Vec<&'static BuiltInServer>> {
    let known_names: Vec<&str> = servers::servers_with_findings().map(|server| server.name).collect();
    if let Some(unknown_name) = names.iter().find(|name| !known_names.contains(&name.as_str())) {
        let unknown_name = unknown_name.escape_debug();
        return Err(CliError::usage(format!(
            "--only: no server named `{unknown_name}` has a published finding. Choose from: {}",
            known_names.join(", ")
        )));
    }
    Ok(servers::servers_with_findings()
        .filter(|server| names.is_empty() || names.iter().any(|name| name == server.name))
        .collect())
}
