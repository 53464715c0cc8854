//! `netsplit matrix`: runs every system under every fault family with many seeds, and writes a comparison.

mod check;
mod new_matrix;
mod servers;
mod settings;

use std::ops::Range;
use std::path::{Path, PathBuf};
use std::time::Duration;

use clap::Args;
use netsplit_campaign::specification::cell::RunSize;
use netsplit_core::output_dir;
use netsplit_core::plan::LinkLatency;
use netsplit_core::registry::Registry;
use netsplit_core::report::table::Table;
use netsplit_learn::lessons::{self, LESSONS_DIR};
use netsplit_learn::matrix::counterexamples::GALLERY_DIR;
use netsplit_learn::matrix::design_table::Designs;
use netsplit_learn::matrix::row::MatrixRow;
use netsplit_learn::matrix::{Scope, describe, literature, messages, page, stored};
use netsplit_learn::servers::describe as of_servers;
use netsplit_programs::config_types::{ProgramCluster, ProgramConfig};
use settings::{SavedScope, ScopeFlags};

use super::arguments::{JobsArgument, OpenArgument, SeedArguments, SystemArguments, with_default};
use super::config::config_path;
use super::output::{emit_json_rows, print_verbatim};
use super::progress_bar::with_bar;
use super::{
    CliError, Result, ignored_flags, interrupt, prepare_output_dir, print_info, saved_results, write_error, write_file,
};
use crate::browse::index;

const EXAMPLES: &str = "\
For a short comparison of a few systems, use `netsplit compare`.

Examples:
  netsplit matrix redis raft quorum --quick
      Compare three systems with short runs and four types of faults.
  netsplit matrix ./netsplit.toml --quick
      Add your own server to the comparison.
  netsplit matrix
      Run every system under every type of fault. This is slow.
  netsplit matrix --check
      Verify that the files in results/ match this version of netsplit.
  netsplit matrix --servers --only nats,mongodb
      Try to reproduce publicly reported bugs in two real servers.

The exit code is 0 if the files were written, and 1 if --check found a difference.";

const MAX_SEEDS: u64 = 100_000;

/// The fault families that `--quick` uses.
const QUICK_NEMESES: [&str; 4] = ["none", "partition", "crash", "power-loss"];

/// The gallery's index as CSV.
const GALLERY_CSV_FILE: &str = "gallery/gallery.csv";
/// The gallery's index as Markdown.
const GALLERY_README_FILE: &str = "gallery/README.md";

/// Arguments of `matrix`.
#[derive(Clone, Args)]
#[command(after_help = EXAMPLES)]
#[command(mut_arg("names", with_default("all example systems")))]
#[command(mut_arg("seeds", with_default("0..10; 0..6 with --quick; up to 0..50 with --servers")))]
#[expect(clippy::struct_excessive_bools, reason = "each field is an independent flag")]
pub(super) struct Arguments {
    #[command(flatten)]
    seeds: SeedArguments,
    /// Use shorter runs, inject only four types of faults, and spend less time shrinking failures
    #[arg(long)]
    quick: bool,
    #[command(flatten)]
    systems: SystemArguments,
    /// Faults to inject: `+` joins the faults of one run, and a comma separates runs [default: all]
    #[arg(long, aliases = ["nemesis", "faults"], value_name = "FAULTS", value_delimiter = ',')]
    nemeses: Vec<String>,
    /// The config file among the positional arguments.
    #[arg(skip)]
    cluster: Option<PathBuf>,
    /// Number of nodes
    #[arg(long, default_value_t = RunSize::default().nodes)]
    nodes: usize,
    /// One-way network latency: a fixed value such as `20ms`, or a range such as `5ms..15ms`
    #[arg(long, value_name = "TIME", default_value_t)]
    latency: LinkLatency,
    #[command(flatten)]
    jobs: JobsArgument,
    /// Verify the saved results without changing them. netsplit measures a sample of the table's rows again, and
    /// replays every example failure in the gallery directory. ROWS is the size of the sample (6 by default)
    #[arg(long, value_name = "ROWS", num_args = 0..=1, default_missing_value = "6")]
    check: Option<u16>,
    /// Regenerate the result pages from matrix.csv and the saved example failures, without searching for new anomalies
    #[arg(long = "render-only", alias = "retell", conflicts_with = "check")]
    render_only: bool,
    /// Measure only the number of messages per operation in clusters of 5, 25 and 50 nodes, and regenerate the result
    /// pages
    #[arg(long, conflicts_with_all = ["check", "render_only", "quick"])]
    messages: bool,
    /// Regenerate only the interactive lessons for students
    #[arg(long, conflicts_with_all = ["check", "render_only", "quick", "messages"])]
    lessons: bool,
    /// Try to reproduce publicly reported bugs in the built-in servers, such as etcd, and write the results to
    /// servers.md and servers.csv
    #[arg(long, conflicts_with_all = ["check", "render_only", "quick", "messages", "lessons"])]
    servers: bool,
    /// Measure only these systems or faults again, or these servers with --servers. The other saved results are kept, and the
    /// gallery keeps its examples
    #[arg(long, value_name = "NAMES", value_delimiter = ',', conflicts_with_all = ["check", "render_only", "messages", "lessons"])]
    only: Vec<String>,
    /// With --servers, the CPU time to spend on each server. The time is divided equally among three steps: searching
    /// for the bug, shrinking the failing run, and testing a safer configuration of the server
    #[arg(long, value_name = "TIME", default_value = "5m", value_parser = netsplit_core::real_duration::parse, requires = "servers")]
    budget: Duration,
    /// Output directory [default: results; results/quick with --quick; results/partial if results has a matrix with
    /// other options]
    #[arg(short, long, alias = "output", value_name = "DIR")]
    out: Option<PathBuf>,
    #[command(flatten)]
    open: OpenArgument,
}

impl Arguments {
    fn scope(&self, registry: &Registry) -> Result<Scope> {
        let systems = self.systems.names().iter().map(|name| registry.system(name)).collect::<Result<Vec<_>, _>>()?;
        let nemeses: Vec<&str> = match self.nemeses.as_slice() {
            [] if self.quick => QUICK_NEMESES.into(),
            [] => registry.comparison_nemeses().iter().map(|nemesis| nemesis.name).collect(),
            explicit_names => explicit_names.iter().map(|name| name.trim()).collect(),
        };
        let nemeses = nemeses.iter().map(|names| registry.normalize_nemeses(names)).collect::<Result<_, _>>()?;
        let config = self.cluster.as_deref().map(netsplit_programs::config::read_with_warnings).transpose();
        let cluster = config.map_err(CliError::usage)?.and_then(|(cluster, _)| {
            cluster.allow();
            super::programs::with_observed_timeouts(registry.with_cluster(&cluster)).program_config().cloned()
        });
        let custom_system = cluster.as_ref().map(ProgramCluster::system);
        let systems = if systems.is_empty() { registry.systems().to_vec() } else { systems };
        let (length_secs, rate) = if self.quick { (5, 30) } else { (15, 50) };
        let default_size = RunSize::with_length(Duration::from_secs(length_secs));
        Ok(Scope {
            registry: custom_system.map_or_else(|| registry.clone(), |system| registry.clone().with_system(system)),
            systems: custom_system.into_iter().chain(systems).collect(),
            nemeses,
            seeds: self.seeds().end - self.seeds().start,
            size: RunSize { nodes: self.nodes, latency: self.latency, rate, ..default_size },
            cluster,
        })
    }

    fn seeds(&self) -> Range<u64> {
        self.seeds.given().unwrap_or(if self.quick { 0..6 } else { 0..10 })
    }

    /// Moves the path of a config file from the list of systems to its own field.
    fn with_config_apart(&self) -> Result<Arguments> {
        let mut names = self.systems.names();
        let mut paths: Vec<PathBuf> = names.iter().filter_map(|name| config_path(name)).collect();
        if paths.len() > 1 {
            return Err(CliError::usage("a matrix takes one config file; `netsplit compare` takes several"));
        }

        names.retain(|name| config_path(name).is_none());
        Ok(Arguments { systems: names.into(), cluster: paths.pop(), ..self.clone() })
    }

    /// Returns whether the command measures a new matrix, instead of working on the saved one.
    fn measures_all(&self) -> bool {
        !(self.lessons || self.servers || self.messages || self.render_only) && self.only.is_empty()
    }

    /// Returns whether the flags select other runs than those of the matrix in the output directory.
    fn differs_from_saved_matrix(&self, scope: &Scope) -> bool {
        let is_same = |saved: SavedScope| saved.is_generated_by(&self.regenerate_command(scope));
        let has_matrix = self.out_dir().join("matrix.csv").is_file();
        self.has_explicit_scope() && has_matrix && !SavedScope::read(self.out_dir()).is_ok_and(is_same)
    }

    /// Returns the output directory. `--quick` has a separate default, so that it does not overwrite a full comparison.
    fn out_dir(&self) -> &Path {
        self.out.as_deref().unwrap_or(Path::new(if self.quick { "results/quick" } else { "results" }))
    }

    /// Returns the entries of the output directory that the command may replace.
    fn output_names(&self) -> Vec<&'static str> {
        let mut names = Vec::new();
        let out_dir = self.out_dir();
        let measures_all = self.measures_all();
        let writes_gallery = !(self.lessons || self.servers || self.messages);
        let has_lessons = out_dir.join(LESSONS_DIR).is_dir();
        if self.lessons || measures_all && !self.quick || writes_gallery && !measures_all && has_lessons {
            names.push(LESSONS_DIR);
        }
        if self.lessons || writes_gallery {
            names.push(index::FILE);
        }
        if writes_gallery {
            names.push(GALLERY_DIR);
        }
        if writes_gallery && !self.render_only {
            names.push("matrix.csv");
        }
        if measures_all {
            names.push(settings::FILE);
        }
        if self.messages || measures_all && !self.quick {
            names.push(messages::CSV_FILE);
        }
        if !self.lessons && (!self.servers || out_dir.join("matrix.md").is_file()) {
            names.extend(["matrix.md", "matrix.html"]);
        }
        if self.servers || !self.lessons && out_dir.join(of_servers::TABLE_FILE).is_file() {
            names.push(of_servers::PAGE_FILE);
        }
        names
    }

    /// Returns whether any flag selects what to measure.
    fn has_explicit_scope(&self) -> bool {
        self.quick
            || self.seeds.given().is_some()
            || !(self.systems.names().is_empty() && self.nemeses.is_empty())
            || self.cluster.is_some()
            || self.nodes != RunSize::default().nodes
            || !self.latency.is_default()
    }

    /// Returns the arguments without the flags that select the measurements. The output directory stays the same.
    fn without_scope(&self) -> Arguments {
        Arguments {
            seeds: SeedArguments::default(),
            quick: false,
            systems: SystemArguments::default(),
            nemeses: Vec::new(),
            cluster: None,
            nodes: RunSize::default().nodes,
            latency: LinkLatency::default(),
            out: Some(self.out_dir().to_owned()),
            ..self.clone()
        }
    }

    /// Warns about the flags that the selected mode does not read.
    fn warn_about_ignored_flags(&self) {
        if self.lessons {
            ignored_flags::warn_except(&["--lessons", "--out", "--open"], "with `--lessons`");
        } else if self.servers {
            ignored_flags::warn_except(
                &["--servers", "--only", "--seeds", "--seed", "--budget", "--out"],
                "with `--servers`",
            );
        } else if self.render_only {
            ignored_flags::warn(&["SYSTEM", "--nemeses"], "with `--render-only`, which shows every saved row");
        } else if self.messages {
            ignored_flags::warn(&["--nemeses"], "with `--messages`, which measures without faults");
        }
    }

    /// Returns the command that regenerates the same files.
    fn regenerate_command(&self, scope: &Scope) -> String {
        ScopeFlags::new(self, scope).command()
    }
}

pub(super) fn matrix(arguments: &Arguments, registry: &Registry) -> Result<u8> {
    interrupt::install_handlers("stopping after the current runs; no table will be written");
    arguments.seeds.validate(MAX_SEEDS)?;
    arguments.warn_about_ignored_flags();
    let mut arguments = arguments.with_config_apart()?;

    let exit_code = if let Some(sample_size) = arguments.check {
        check::check(&arguments, registry, sample_size.into())?
    } else if arguments.measures_all() {
        let scope = arguments.scope(registry)?;
        if arguments.out.is_none() && !arguments.quick && arguments.differs_from_saved_matrix(&scope) {
            arguments.out = Some(saved_results::partial_results_dir());
        }
        new_matrix::measure_and_write(&arguments, &scope, registry)?
    } else {
        update_saved_matrix(&arguments, registry)?
    };

    if !arguments.servers {
        arguments.open.show_file(&arguments.out_dir().join(if arguments.lessons {
            index::FILE
        } else {
            "matrix.html"
        }));
    }
    Ok(exit_code)
}

fn update_saved_matrix(arguments: &Arguments, registry: &Registry) -> Result<u8> {
    output_dir::require_replaceable(arguments.out_dir(), &arguments.output_names()).map_err(CliError::usage)?;
    if arguments.render_only {
        let arguments = Arguments { systems: SystemArguments::default(), nemeses: Vec::new(), ..arguments.clone() };
        return check::regenerate(&arguments, registry);
    }
    if arguments.servers {
        return servers::measure(arguments, registry);
    }
    if !arguments.only.is_empty() {
        return check::measure_again(arguments, registry);
    }
    if arguments.messages {
        return measure_messages(arguments, registry);
    }

    prepare_output_dir(arguments.out_dir(), &[index::FILE])?;
    write_lessons(arguments.out_dir(), registry)?;
    write_index(arguments.out_dir())?;
    Ok(0)
}

fn measure_messages(arguments: &Arguments, registry: &Registry) -> Result<u8> {
    let out_dir = arguments.out_dir();
    let saved_scope = SavedScope::read(out_dir)?;
    let scope = saved_scope.apply_to(arguments)?.scope(registry)?;
    let message_counts =
        with_bar(arguments.jobs.count(), |jobs, _| messages::measure(&scope, &messages::CLUSTER_SIZES, jobs))?;

    let mut table = message_counts.clone();
    if arguments.has_explicit_scope() {
        let is_measured = |row: &Vec<String>| message_counts.rows.iter().any(|new_row| new_row[0] == row[0]);
        let saved_rows = check::read_optional_table(out_dir, messages::CSV_FILE)?.rows.into_iter();
        table.rows.extend(saved_rows.filter(|row| row.len() == message_counts.head.len() && !is_measured(row)));
    }
    write_file(&out_dir.join(messages::CSV_FILE), &table.csv())?;

    check::render_pages(&arguments.without_scope(), registry)?;
    print_verbatim(message_counts.to_plain_text().trim_end());
    Ok(0)
}

/// Returns the name and the text of each page, including any server results and analyses in the output directory.
fn generate_pages(
    arguments: &Arguments,
    csv_table: &Table,
    message_counts: &Table,
    command: &str,
    scope: &Scope,
) -> Result<Vec<(&'static str, String)>> {
    let out_dir = arguments.out_dir();
    let rows = stored::parse_rows(csv_table);
    let designs =
        with_bar(arguments.jobs.count(), |jobs, _| Designs::measure_from(arguments.seeds().start, &rows, scope, jobs));
    let designs = designs.map_err(|error| interrupt::jobs_error(error, CliError::internal))?;
    let servers_table = check::read_optional_table(out_dir, of_servers::TABLE_FILE)?;
    let has_analyses = out_dir.join(page::ANALYSES_PATH).is_file();
    let mut pages = vec![
        ("matrix.md", describe::markdown_page(&rows, &designs, command)),
        ("matrix.html", page::html_page(&rows, &designs, message_counts, &servers_table, has_analyses, command)),
    ];
    if !servers_table.rows.is_empty() {
        pages.push((of_servers::PAGE_FILE, of_servers::render_markdown(&servers_table)));
    }
    Ok(pages)
}

/// Writes the lessons that the index links to, and deletes the earlier lessons.
fn write_lessons(out_dir: &Path, registry: &Registry) -> Result<()> {
    let files = lessons::generate_files(registry).map_err(CliError::internal)?;
    let dir = out_dir.join(LESSONS_DIR);
    let result = output_dir::claim_and_clear(&dir).and_then(|claim| {
        files.iter().try_for_each(|(name, text)| claim.write(&format!("{LESSONS_DIR}/{name}"), text))
    });
    result.map_err(|error| write_error(&dir, &error))
}

fn write_index(out_dir: &Path) -> Result<()> {
    index::write(out_dir, &[GALLERY_DIR]).map_err(|error| write_error(&out_dir.join(index::FILE), &error))
}

fn print_summary(rows: &[MatrixRow], out_dir: &Path) {
    let table = stored::to_table(rows);
    emit_json_rows("matrix", &table);
    describe::short_table(rows).to_plain_text().lines().for_each(print_verbatim);
    print_info("");
    if rows.iter().any(|row| !row.has_claim()) {
        print_info("Parentheses mark faults that the system does not claim to tolerate.");
    }
    let violated_count = rows.iter().filter(|row| row.violates_claim()).count();
    print_info(&format!("Rows with a violated guarantee: {violated_count} of {}", rows.len()));
    for result in literature::check_expectations(&table).iter().filter(|result| !result.is_met()) {
        print_info(&format!("Unconfirmed published result: {}", result.describe()));
    }
    print_info(&format!("Charts  {}", out_dir.join("matrix.html").display()));
    print_info(&format!("Tables  {}, {}", out_dir.join("matrix.md").display(), out_dir.join("matrix.csv").display()));
}
