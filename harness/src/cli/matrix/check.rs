//! `netsplit matrix --check`: whether the committed comparison is what this program gives, byte for byte. Some of its rows
//! are measured again, every counterexample is run again, and what is described of them is described again.

use std::collections::BTreeSet;
use std::path::Path;

use super::{Arguments, GALLERY_PAGE, GALLERY_TABLE, of_servers};
use crate::browse::index;
use crate::capsule;
use crate::cli::bar::with_bar;
use crate::cli::planted_bugs::write;
use crate::cli::replay::rerun;
use crate::cli::{Failure, say, unwritten};
use crate::judge::signature::Signature;
use crate::registry::Registry;
use crate::report::{Frequency, count};
use crate::shrink::with_experiments;
use netsplit_campaign::cell::Cell;
use netsplit_compare::comparison::aggregate::Aggregate;
use netsplit_compare::comparison::{Scope, counterexamples, describe, messages, stored};
use netsplit_compare::lessons;
use netsplit_report::table::{Row, Table};

/// What is committed.
struct Committed {
    csv: Table,
    markdown: String,
    html: String,
    gallery: Table,
}

/// The exit code is 1 if anything differs.
pub(super) fn check(arguments: &Arguments, registry: &Registry, sample: usize) -> Result<u8, Failure> {
    let out = arguments.out();
    let markdown = text(out, "matrix.md")?;
    let arguments = &arguments.in_scope_of(&markdown)?;
    let scope = &arguments.scope(registry)?;
    let committed = Committed {
        csv: table(out, "matrix.csv")?,
        markdown,
        html: text(out, "matrix.html")?,
        gallery: table(out, GALLERY_TABLE)?,
    };
    let mut differs = committed.scope(scope, &arguments.command(scope));
    if differs.is_empty() {
        differs.extend(committed.rows(scope, sample, arguments.jobs())?);
        differs.extend(messages_differ(scope, out, arguments.jobs())?);
    }
    differs.extend(committed.gallery(scope, out)?);
    differs.extend(lessons_differ(out, registry)?);
    differs.extend(committed.describe(out, &scope.registry)?);
    for one in &differs {
        say(one);
    }
    if differs.is_empty() {
        let (rows, counterexamples) = (committed.csv.rows.len(), count(committed.gallery.rows.len(), "counterexample"));
        let sampled = sampled(rows, sample).len();
        say(&format!("{}: up to date (checked {sampled} of {rows} rows and {counterexamples})", out.display()));
        return Ok(0);
    }
    say(&format!("{} is out of date. Regenerate it with `{}`", out.display(), arguments.command(scope)));
    Ok(1)
}

/// Runs every counterexample again and tells it as this program tells it, without looking for another one.
pub(super) fn render_again(arguments: &Arguments, registry: &Registry) -> Result<u8, Failure> {
    let out = arguments.out();
    let gallery = table(out, GALLERY_TABLE)?;
    let scope = render_pages(arguments, registry)?;
    for row in gallery.rows() {
        let name = row.text("exhibit");
        let folder = out.join(counterexamples::FOLDER).join(name);
        let files = rendered_again(row, &scope, &folder)?;
        capsule::write(&folder, &files).map_err(|error| unwritten(&folder, &error))?;
    }
    write(&out.join(GALLERY_PAGE), &counterexamples::markdown(&gallery, &scope.registry))?;
    if out.join(lessons::FOLDER).is_dir() {
        super::write_lessons(out, registry)?;
    }
    super::write_index(out)?;
    say(&format!("{}: regenerated the pages and {}", out.display(), count(gallery.rows.len(), "counterexample")));
    Ok(0)
}

/// Makes the pages from the tables that are there; with the scope that these were made of.
pub(super) fn render_pages(arguments: &Arguments, registry: &Registry) -> Result<Scope, Failure> {
    let out = arguments.out();
    let made_by = text(out, "matrix.md")?;
    let scope = arguments.in_scope_of(&made_by)?.scope(registry)?;
    let command = describe::command_in(&made_by).unwrap_or("netsplit matrix");
    super::write_pages(out, &table(out, "matrix.csv")?, command, &scope.registry)?;
    Ok(scope)
}

/// Runs a counterexample again; its files as they are described now.
fn rendered_again(row: Row<'_>, scope: &Scope, folder: &Path) -> Result<Vec<(&'static str, Vec<u8>)>, Failure> {
    let (_, trial) = rerun(&folder.join("capsule.json"), &scope.registry)?;
    let [system, checker, anomaly] = ["system", "checker", "anomaly"].map(|column| row.text(column).to_owned());
    let trial = with_experiments(trial, &Signature { system, checker, anomaly }).map_err(Failure::harness)?;
    let count = |column| row.text(column).parse().unwrap_or_default();
    let frequency = Frequency { alike: count("alike"), runs: count("runs") };
    let cell = Cell::new(row.text("system"), row.text("workload"), row.text("nemesis"));
    let command = scope.draw(&cell, 0).command_for(&format!("0..{}", frequency.runs));
    trial.files_counted_by(folder, frequency, &command).map_err(Failure::harness)
}

/// What the smallest clusters send is measured again.
fn messages_differ(scope: &Scope, out: &Path, jobs: usize) -> Result<Vec<String>, Failure> {
    let then = super::sent(out)?;
    if then.rows.is_empty() {
        return Ok(Vec::new());
    }
    let now = with_bar(jobs, |jobs, _| messages::measure(scope, &messages::NODES[..1], jobs))?;
    let differs = now.rows.iter().filter(|row| !then.rows.contains(row));
    Ok(differs.map(|row| format!("{}: the row for {} should be {}", messages::FILE, row[0], row.join(","))).collect())
}

/// The lessons are made again, where there are any: the index says whether there should be.
fn lessons_differ(out: &Path, registry: &Registry) -> Result<Vec<String>, Failure> {
    let folder = out.join(lessons::FOLDER);
    if !folder.is_dir() {
        return Ok(Vec::new());
    }
    let files = lessons::files(registry).map_err(Failure::harness)?;
    let is_other =
        |(name, now): &&(String, String)| !std::fs::read(folder.join(name)).is_ok_and(|there| there == now.as_bytes());
    let differs = files.iter().filter(is_other);
    Ok(differs
        .map(|(name, _)| format!("{}/{name}: out of date; run `netsplit matrix --lessons`", lessons::FOLDER))
        .collect())
}

pub(super) fn text(out: &Path, name: &str) -> Result<String, Failure> {
    let path = out.join(name);
    let refused =
        |error| Failure::wrong_use(format!("{}: {error}; run `netsplit matrix` to generate it", path.display()));
    std::fs::read_to_string(&path).map_err(refused)
}

pub(super) fn table(out: &Path, name: &str) -> Result<Table, Failure> {
    let refused = |error| Failure::wrong_use(format!("{}: {error}", out.join(name).display()));
    Table::from_csv(&text(out, name)?).map_err(refused)
}

/// The places of so many of `all` rows, spread evenly.
fn sampled(all: usize, sample: usize) -> BTreeSet<usize> {
    let sample = sample.min(all);
    (0..sample).map(|nth| (2 * nth + 1) * all / (2 * sample)).collect()
}

impl Committed {
    /// Whether the rows are those of the systems and nemeses that there are now, and the command is printed.
    fn scope(&self, scope: &Scope, command: &str) -> Vec<String> {
        let mut now: Vec<(String, String)> =
            scope.cells().into_iter().map(|cell| (cell.system, cell.nemesis)).collect();
        now.dedup();
        let then = |row: Row<'_>| (row.text("system").to_owned(), row.text("nemesis").to_owned());
        let then: Vec<(String, String)> = self.csv.rows().map(then).collect();
        let absent = |all: &[(String, String)], what: &str, among: &[(String, String)]| -> Vec<String> {
            let absent = all.iter().filter(|one| !among.contains(one));
            absent.map(|(system, nemesis)| format!("matrix.csv: {system} under {nemesis} {what}")).collect()
        };
        let mut differs = absent(&now, "is missing", &then);
        differs.extend(absent(&then, "is obsolete", &now));
        if differs.is_empty() && now != then {
            differs.push("matrix.csv: the rows are in the wrong order".to_owned());
        }
        // Version 0.2.0 wrote the old name of the flag.
        if !self.markdown.replace(" --cluster ", " --config ").contains(&format!("`{command}`")) {
            differs.push(format!("matrix.md: not generated by `{command}`"));
        }
        differs
    }

    /// Measures some rows again.
    fn rows(&self, scope: &Scope, sample: usize, jobs: usize) -> Result<Vec<String>, Failure> {
        let wanted = sampled(self.csv.rows.len(), sample);
        let pairs: Vec<(&str, &str)> = self.csv.rows().map(|row| (row.text("system"), row.text("nemesis"))).collect();
        let mut cells = scope.cells();
        cells.retain(|cell| wanted.iter().any(|at| pairs[*at] == (&*cell.system, &*cell.nemesis)));
        let aggregates = with_bar(jobs, |jobs, _| scope.measure(&cells, jobs))?;
        Ok(wanted.iter().zip(&aggregates).flat_map(|(at, aggregate)| self.row(*at, aggregate)).collect())
    }

    fn row(&self, at: usize, aggregate: &Aggregate) -> Vec<String> {
        let mut differs = Vec::new();
        let mut differ = |name: &str, difference: String| {
            differs.push(format!("{name}: {} under {}{difference}", aggregate.system, aggregate.nemesis));
        };
        let now = describe::programs(std::slice::from_ref(aggregate));
        for ((column, now), then) in now.head.iter().zip(&now.rows[0]).zip(&self.csv.rows[at]) {
            if now != then {
                differ("matrix.csv", format!(": {column} is {then} but should be {now}"));
            }
        }
        differs
    }

    fn gallery(&self, scope: &Scope, out: &Path) -> Result<Vec<String>, Failure> {
        let mut differs = Vec::new();
        for row in self.gallery.rows() {
            let name = row.text("exhibit");
            let folder = out.join(counterexamples::FOLDER).join(name);
            let is_other =
                |(file, bytes): &&(&str, Vec<u8>)| !std::fs::read(folder.join(file)).is_ok_and(|there| there == *bytes);
            let files = rendered_again(row, scope, &folder)?;
            differs
                .extend(files.iter().filter(is_other).map(|(file, _)| format!("gallery/{name}/{file}: out of date")));
        }
        Ok(differs)
    }

    /// Whether what is said of the rows and counterexamples as a whole is what they say, and every link has a target.
    fn describe(&self, out: &Path, registry: &Registry) -> Result<Vec<String>, Failure> {
        let mut differs = Vec::new();
        let linked: BTreeSet<&str> = self.csv.rows().map(|row| row.text("counterexample")).collect();
        let absent = linked.iter().filter(|name| !name.is_empty() && !out.join(name).join("report.html").is_file());
        differs
            .extend(absent.map(|name| format!("{name}: matrix.csv links to this counterexample, but it is missing")));
        let aggregates = stored::aggregates(&self.csv);
        let command = describe::command_in(&self.markdown).unwrap_or_default();
        let servers = super::servers::stored(out)?;
        for (name, is_same) in [
            (
                of_servers::PAGE,
                servers.rows.is_empty() || text(out, of_servers::PAGE)? == of_servers::markdown(&servers),
            ),
            ("matrix.md", self.markdown == describe::markdown(&aggregates, command, registry)),
            ("matrix.html", self.html == super::html(out, &aggregates, command, registry)?),
        ] {
            if !is_same {
                differs.push(format!("{name}: does not match matrix.csv; run `netsplit matrix --render-only`"));
            }
        }
        if text(out, GALLERY_PAGE)? != counterexamples::markdown(&self.gallery, registry) {
            differs.push(format!("{GALLERY_PAGE}: does not match {GALLERY_TABLE}"));
        }
        if text(out, index::FILE)? != index::text(out, &[counterexamples::FOLDER]).map_err(Failure::harness)? {
            differs.push(format!("{}: does not match the gallery", index::FILE));
        }
        Ok(differs)
    }
}
