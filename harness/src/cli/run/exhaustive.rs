//! `netsplit run --exhaustive`: tries every placement of one fault, and reports a run that fails.

use netsplit_core::exhaustive::placements::{all_families, supported_families};
use netsplit_core::exhaustive::{self, Attempt, Search, SearchError};
use netsplit_core::judge::Overall;
use netsplit_core::judge::assessment::Assessment;
use netsplit_core::pipeline::Trial;
use netsplit_core::plan::case::Case;
use netsplit_core::report::formatting::{format_duration, format_list};
use netsplit_core::report::{assessment_text, format_count};
use netsplit_nemesis::Fault;
use serde_json::json;

use super::seed_output::describe_failure;
use super::{Batch, format_size};
use crate::cli::output::{self, print_important, print_info};
use crate::cli::progress_bar::with_bar;
use crate::cli::summary::{Summary, print_rows};
use crate::cli::{CliError, Result, auto_shrink, interrupt, prepare_indexed_runs_dir};

/// The result of one run, or the worst result among the runs of one placement.
struct AttemptResult<'s> {
    attempt: Attempt<'s>,
    verdict: Overall,
    stops_service: bool,
    assessment: Assessment,
}

impl Batch<'_> {
    /// Runs the search with the first seed, prints the results, and returns the exit code.
    pub(super) fn search(&self, first_case: &Case) -> Result<u8> {
        let search = self.source.search(first_case).map_err(to_cli_error)?;
        prepare_indexed_runs_dir(self.out_dir, |name| {
            name.starts_with(&self.dir_prefix()) && name.contains("-schedule-")
        })?;
        interrupt::install_handlers("stopping after the current runs finish");
        print_header(&search, first_case);

        let attempts = search.attempts();
        let is_last = |run: &AttemptResult<'_>| self.fail_fast && run.verdict.is_failure();
        let runs = with_bar(self.jobs.count(), |jobs, _| {
            jobs.try_map_until(&attempts, |attempt| run(&search, *attempt), is_last)
        });
        let runs = runs.map_err(|error| interrupt::jobs_error(error, to_cli_error))?;

        // `max_by_key` returns the last maximum, and the first run is the simplest.
        let severity = |run: &&AttemptResult<'_>| (run.assessment.porcupine.disagreed, run.verdict);
        let worst = runs.iter().rev().max_by_key(severity).expect("a search has a run");
        print_results(&search, first_case, &runs, worst.verdict);
        if worst.verdict != Overall::Valid || worst.assessment.porcupine.disagreed > 0 {
            self.report(search.plan(worst.attempt)?)?;
        }
        Ok(worst.verdict.exit_code())
    }

    /// Repeats a run that did not pass, saves it and explains it.
    fn report(&self, case: Case) -> Result<()> {
        let mut run = self.run_case(case).map_err(|error| CliError::internal(error.into_message()))?;
        self.save_after_verdict(&mut run)?;
        run.require_agreement()?;
        if run.failure.is_none() {
            for line in describe_failure(&run) {
                print_important(&line);
            }
        }

        let finished_runs = std::slice::from_ref(&run);
        let shrunk_runs = auto_shrink::shrink_each_finding(finished_runs, self)?;
        let summary = Summary {
            finished_runs,
            error_count: 0,
            skipped_seeds: &(0..0),
            requested_runs: 1,
            shrunk_runs: &shrunk_runs,
        };
        self.explain(&summary)
    }
}

fn to_cli_error(error: SearchError) -> CliError {
    if let SearchError::Plan(error) = error { error.into() } else { CliError::internal(error) }
}

fn run<'s>(search: &Search, attempt: Attempt<'s>) -> Result<AttemptResult<'s>, SearchError> {
    let trial = Trial::outline(search.plan(attempt)?)?;
    let verdict = exhaustive::verdict(&trial);
    Ok(AttemptResult {
        attempt,
        verdict,
        stops_service: exhaustive::stops_service(&trial),
        assessment: trial.assessment().clone(),
    })
}

fn print_header(search: &Search, case: &Case) {
    print_info(&format!(
        "{}{} · every placement of one fault · seed {}",
        case.system.name,
        format_size(case),
        case.seed
    ));

    let mut writes: Vec<&str> = search.loads.iter().flat_map(|load| &load.writes).map(|write| write.name()).collect();
    writes.dedup();
    let (length, step) = search.lead_in();
    print_info(&if writes.is_empty() {
        "The requests are the workload's own, so each fault meets them at one moment only.".to_owned()
    } else {
        let [length, step] = [length, step].map(format_duration);
        format!("Each node starts each write ({}) every {step} in the {length} before the fault.", writes.join(", "))
    });
}

fn print_results(search: &Search, case: &Case, runs: &[AttemptResult<'_>], verdict: Overall) {
    let (pairs, single_faults): (Vec<_>, Vec<_>) = runs.iter().partition(|run| run.attempt.second_fault.is_some());
    let groups = single_faults.chunk_by(|a, b| a.attempt.fault == b.attempt.fault);
    let results: Vec<&AttemptResult<'_>> =
        groups.filter_map(|runs| runs.iter().copied().max_by_key(|run| (run.verdict, run.stops_service))).collect();
    let (without_fault, placements) = results.split_first().expect("a search has a run");

    let mut assessment = Assessment::default();
    for run in runs {
        assessment.add(&run.assessment);
    }

    let mut rows = vec![("no fault".to_owned(), without_fault.verdict.label().to_owned())];
    let mut left_out: Vec<String> =
        search.untried_features().iter().map(|offer| offer.description().to_owned()).collect();
    for family in all_families() {
        let mut of_family = placements.to_vec();
        of_family.retain(|run| run.attempt.fault.is_some_and(|fault| fault.family() == family));
        if !of_family.is_empty() {
            rows.push((family.to_owned(), describe_family(&of_family)));
        } else if supported_families(case).any(|other| other == family) && case.system.claim_under(&[family]).is_none()
        {
            left_out.push(format!("{family} faults (not claimed)"));
        }
    }
    if !pairs.is_empty() {
        rows.push(("pairs".to_owned(), describe_family(&pairs)));
    }
    print_rows(&rows);
    print_rows(&assessment_text::rows(&assessment));
    print_info("");

    let mut counts = vec![(placements, format!("{} of one fault", format_count(placements.len(), "placement")))];
    if !pairs.is_empty() {
        counts.push((&pairs, format!("{} of an operation with a fault", format_count(pairs.len(), "pair"))));
    }
    let totals: Vec<&str> = counts.iter().map(|(_, total)| total.as_str()).collect();
    let failures: Vec<String> = counts
        .iter()
        .map(|(runs, total)| format!("{} of {total}", runs.iter().filter(|run| run.verdict == verdict).count()))
        .collect();
    let label = || assessment_text::verdict(&assessment, verdict);
    let sentence = match verdict {
        Overall::Valid => format!("valid: no violation in {}", totals.join(" and ")),
        _ if without_fault.verdict == verdict => format!("{} (even without a fault)", label()),
        _ => format!("{} (in {})", label(), failures.join(" and ")),
    };
    output::print_verdict(verdict, &sentence);

    let skipped_count = search.placements.faults.len() - placements.len();
    let untried_count = search.placements.left_out + skipped_count as u128;
    let untried_pair_count = search.pairs.left_out + search.pairs.tried.len() - pairs.len();
    if untried_pair_count > 0 {
        left_out.insert(0, format!("{} of an operation with a fault", format_count(untried_pair_count, "pair")));
    }
    if untried_count > 0 {
        left_out.insert(0, format!("{untried_count} more placements"));
    }
    if !left_out.is_empty() {
        print_important(&format!("Not tried: {}.", format_list(&left_out)));
    }
    print_info("");

    let to_json = |run: &&AttemptResult<'_>| json!({ "fault": run.attempt.fault, "verdict": run.verdict, "stops_service": run.stops_service });
    let pair_to_json = |run: &&AttemptResult<'_>| json!({ "operation": run.attempt.fault, "fault": run.attempt.second_fault, "verdict": run.verdict });
    let document = json!({
        "system": case.system.name, "seed": case.seed, "verdict": verdict, "exit_code": verdict.exit_code(),
        "placements": placements.iter().map(to_json).collect::<Vec<_>>(),
        "pairs": pairs.iter().map(pair_to_json).collect::<Vec<_>>(), "not_tried": left_out, "assessment": assessment,
    });
    output::emit_json("search", &document);
}

/// Counts the worst verdict among the placements of one family, and names the first that has it.
fn describe_family(placements: &[&AttemptResult<'_>]) -> String {
    let total = placements.len();
    let worst = placements.iter().rev().max_by_key(|run| run.verdict).expect("the family has a placement");
    let count = placements.iter().filter(|run| run.verdict == worst.verdict).count();
    let stop_count = placements.iter().filter(|run| run.stops_service).count();

    match worst.verdict {
        Overall::Valid if stop_count > 0 => format!("{total} valid, but the service stops in {stop_count}"),
        Overall::Valid => format!("{total} valid"),
        verdict => {
            let faults = [worst.attempt.fault, worst.attempt.second_fault].into_iter().flatten();
            let example = faults.map(Fault::to_string).collect::<Vec<_>>().join(", and ");
            format!("{count} of {total} {}, such as: {example}", verdict.label())
        }
    }
}
