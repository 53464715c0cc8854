//! `netsplit matrix --servers`: what was published of well-known servers, and what shows of it here.

use std::path::Path;

use super::{Arguments, check};
use crate::capsule;
use crate::cli::planted_bugs::{tell_rows, write};
use crate::cli::{Failure, interrupt, make_folder, say, unwritten};
use crate::cluster::ready_made::ReadyMade;
use crate::registry::Registry;
use crate::simulate::require_engine;
use netsplit_compare::servers::describe::{self, PAGE, TABLE};
use netsplit_compare::servers::{self, Budget, ServerResult};
use netsplit_report::table::Table;

/// The most seeds of one setting, if nobody says it.
const SEEDS: u64 = 50;

/// One server after another, and its row is written as soon as it is known.
pub(super) fn measure(arguments: &Arguments, registry: &Registry) -> Result<u8, Failure> {
    let (out, wanted) = (arguments.out(), wanted(&arguments.only)?);
    let budget = Budget { seeds: arguments.seeds.unwrap_or(SEEDS), cpu: arguments.budget, stop: &interrupt::came };
    require_engine().map_err(Failure::harness)?;
    make_folder(out)?;
    let mut made = Table::default();
    for server in wanted {
        if let Some(program) = server.missing() {
            say(&format!(
                "{}: skipped because `{program}` is not installed. To install it: {}",
                server.name, server.server.install
            ));
            continue;
        }
        let result = servers::look_for(server, budget, registry)?;
        if interrupt::came() {
            let message = format!("interrupted. Completed results are in {}", out.join(TABLE).display());
            return Err(Failure { exit_code: interrupt::INTERRUPTED, message });
        }
        let row = describe::row(&result);
        let table = describe::renewed(&stored(out)?, &row);
        write(&out.join(TABLE), &table.csv())?;
        write(&out.join(PAGE), &describe::markdown(&table))?;
        write_runs(&result, out)?;
        made = describe::renewed(&made, &row);
    }
    if out.join("matrix.md").is_file() {
        check::render_pages(arguments, registry)?;
    }
    tell_rows("servers", &made);
    say(describe::people(&made).plain().trim_end());
    say(&format!("table   {}", out.join(PAGE).display()));
    Ok(0)
}

/// The table that is there; one without rows if there is none.
pub(super) fn stored(out: &Path) -> Result<Table, Failure> {
    if out.join(TABLE).is_file() { check::table(out, TABLE) } else { Ok(Table::default()) }
}

/// What was found goes where other runs do.
fn write_runs(result: &ServerResult, out: &Path) -> Result<(), Failure> {
    let of_other = result.holds.iter().flat_map(|(_, runs)| &runs.first);
    let whole = result.runs.first.iter().chain(of_other).map(|(trial, _)| (trial, ""));
    for (trial, suffix) in whole.chain(result.smallest.iter().map(|shrunk| (&shrunk.trial, "-shrunk"))) {
        let folder = out.join("runs").join(capsule::name(&trial.case) + suffix);
        make_folder(&out.join("runs"))?;
        trial.write(&folder, None).map_err(|error| unwritten(&folder, &error))?;
        say(&format!("report  {}", folder.join("report.html").display()));
    }
    Ok(())
}

/// The servers of these names; all, if none is named.
fn wanted(names: &[String]) -> Result<Vec<&'static ReadyMade>, Failure> {
    if let Some(unknown) = names.iter().find(|name| !servers::servers().any(|server| server.name == name.as_str())) {
        let all: Vec<&str> = servers::servers().map(|server| server.name).collect();
        let unknown = unknown.escape_debug();
        return Err(Failure::wrong_use(format!(
            "--only: no server named `{unknown}` has a published finding. Choose from: {}",
            all.join(", ")
        )));
    }
    Ok(servers::servers().filter(|server| names.is_empty() || names.iter().any(|name| name == server.name)).collect())
}
