//! Measures a new matrix. All runs finish before the first file changes, so an interrupt leaves the saved results whole.

use netsplit_core::output_dir::Claim;
use netsplit_core::registry::Registry;
use netsplit_core::report::table::Table;
use netsplit_learn::matrix::counterexamples::{self, Counterexample, GALLERY_DIR};
use netsplit_learn::matrix::gallery::{self, ShrunkExample};
use netsplit_learn::matrix::row::MatrixRow;
use netsplit_learn::matrix::{Scope, messages, stored};

use super::settings::{self, ScopeFlags};
use super::{Arguments, GALLERY_CSV_FILE, GALLERY_README_FILE};
use crate::cli::progress_bar::with_bar;
use crate::cli::{Result, prepare_output_dir, saved_results, write_error, write_file};

/// The maximum number of shrink candidates to try for each counterexample, in a full comparison and with `--quick`.
const MAX_SHRINK_CANDIDATES: (usize, usize) = (2000, 16);

/// The files that hold the figures of a matrix.
const TABLE_FILES: [&str; 6] =
    ["matrix.csv", "matrix.md", "matrix.html", settings::FILE, messages::CSV_FILE, GALLERY_CSV_FILE];

struct Measurements {
    rows: Vec<MatrixRow>,
    examples: Vec<(Counterexample, ShrunkExample)>,
    message_counts: Table,
}

pub(super) fn measure_and_write(arguments: &Arguments, scope: &Scope, registry: &Registry) -> Result<u8> {
    let out_dir = arguments.out_dir();
    prepare_output_dir(out_dir, &arguments.output_names())?;

    let Measurements { rows, examples, message_counts } = measure(arguments, scope)?;
    let csv_table = stored::to_table(&rows);
    let command = arguments.regenerate_command(scope);
    let pages = super::generate_pages(arguments, &csv_table, &message_counts, &command, scope)?;

    if arguments.differs_from_saved_matrix(scope) {
        saved_results::keep_tables(out_dir, "matrix", &TABLE_FILES)?;
    }
    write_gallery(arguments, examples, &scope.registry)?;
    write_file(&out_dir.join("matrix.csv"), &csv_table.csv())?;
    ScopeFlags::new(arguments, scope).write(out_dir)?;
    pages.iter().try_for_each(|(name, text)| write_file(&out_dir.join(name), text))?;
    if !arguments.quick {
        write_file(&out_dir.join(messages::CSV_FILE), &message_counts.csv())?;
        super::write_lessons(out_dir, registry)?;
    }
    super::write_index(out_dir)?;

    super::print_summary(&rows, out_dir);
    Ok(0)
}

fn measure(arguments: &Arguments, scope: &Scope) -> Result<Measurements> {
    let first_seed = arguments.seeds().start;
    let max_candidates = if arguments.quick { MAX_SHRINK_CANDIDATES.1 } else { MAX_SHRINK_CANDIDATES.0 };
    let gallery_dir = arguments.out_dir().join(GALLERY_DIR);

    with_bar(arguments.jobs.count(), |jobs, _| {
        let aggregates = scope.measure_from(first_seed, &scope.cells(), jobs)?;
        let examples = gallery::find_examples(scope, first_seed, &aggregates, !arguments.quick, jobs)?;
        let shrunk_examples =
            gallery::shrink_examples(scope, first_seed, &examples, max_candidates, &gallery_dir, jobs)?;
        let message_counts = if arguments.quick {
            super::check::read_optional_table(arguments.out_dir(), messages::CSV_FILE)?
        } else {
            messages::measure(scope, &messages::CLUSTER_SIZES, jobs)?
        };

        Ok(Measurements {
            rows: aggregates.iter().map(MatrixRow::from).collect(),
            examples: examples.into_iter().zip(shrunk_examples).collect(),
            message_counts,
        })
    })
}

/// Only the full matrix deletes earlier examples.
fn write_gallery(
    arguments: &Arguments,
    examples: Vec<(Counterexample, ShrunkExample)>,
    registry: &Registry,
) -> Result<()> {
    let out_dir = arguments.out_dir();
    let claim = Claim::new(out_dir, &[GALLERY_DIR]).map_err(|error| write_error(out_dir, &error))?;
    if !arguments.has_explicit_scope() {
        claim.clear().map_err(|error| write_error(out_dir, &error))?;
    }

    let mut sizes = Vec::new();
    for (example, shrunk_example) in examples {
        sizes.push((example, shrunk_example.write()?));
    }

    let table = counterexamples::data_table(&sizes);
    write_file(&out_dir.join(GALLERY_CSV_FILE), &table.csv())?;
    write_file(&out_dir.join(GALLERY_README_FILE), &counterexamples::render_markdown(&table, registry))
}
