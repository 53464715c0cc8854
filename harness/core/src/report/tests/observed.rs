//! Checks the report title and the Observed line of simulated runs against their histories.

use std::path::Path;

use netsplit_checker::{Operation, Outcome};

use crate::capsule::Capsule;
use crate::plan::Config;
use crate::plan::case::Case;
use crate::registry::Registry;
use crate::report::facts::context::ReportContext;
use crate::report::facts::counterexample;
use crate::report::rendering::document::{TextFragment, split_references};
use crate::report::sentences::headline;
use crate::report::tests::shared_runs::GALLERY;
use crate::trial::Trial;

/// Counterexamples with at most this many operations must be described completely.
const MAX_FULLY_DESCRIBED_OPERATIONS: usize = 6;

/// Checks the Observed line of a run, and returns the title and that line. Returns `None` if the run is valid.
fn check_observed_line(trial: &Trial) -> Option<(String, String)> {
    let context = ReportContext::of_trial(trial);
    let (_, evidence) = context.counterexample()?;
    let (title, observed_line) = (headline::heading(&context), headline::observed_line(&context));
    assert!(!title.ends_with("failed a check"), "{title}");
    let mentioned_ops = mentioned_operations(&context, &observed_line);
    if evidence.operations.len() <= MAX_FULLY_DESCRIBED_OPERATIONS {
        for index in &evidence.operations {
            assert!(
                mentioned_ops.iter().any(|operation| operation.index() == *index),
                "#{index} is missing: {observed_line}"
            );
        }
    }
    let counterexample_operations = counterexample::counterexample_operations(&context, evidence);
    for index in mentioned_ops.iter().map(Operation::index) {
        assert!(
            counterexample_operations.iter().any(|operation| operation.index() == index),
            "#{index} is not in the counterexample: {observed_line}"
        );
    }
    if !mentioned_ops.is_empty() {
        check_values(&mentioned_ops, &observed_line);
        observed_line.split(". ").for_each(|sentence| check_sentence(&context, &mentioned_ops, sentence));
    }
    Some((title, observed_line))
}

/// Returns the operations that `text` mentions. For each phrase such as `#4 at n1`, asserts that the operation ran on
/// that node.
fn mentioned_operations<'a>(context: &ReportContext<'a>, text: &str) -> Vec<Operation<'a>> {
    let fragments = split_references(text);
    let mut operations = Vec::new();
    for (position, fragment) in fragments.iter().enumerate() {
        let TextFragment::Operation(index) = fragment else { continue };
        let operation = *context.operation(*index).unwrap_or_else(|| panic!("#{index} does not exist: {text}"));
        if let Some(TextFragment::Text(rest)) = fragments.get(position + 1)
            && let Some(rest) = rest.strip_prefix(" at n")
        {
            let node = format!("n{}", rest.chars().take_while(char::is_ascii_digit).collect::<String>());
            assert_eq!(operation.invocation().node, Some(node.as_str()), "#{index}: {text}");
        }
        operations.push(operation);
    }
    operations
}

/// Checks that every quoted value is part of a request or response that the text mentions.
fn check_values(mentioned_ops: &[Operation<'_>], text: &str) {
    let events =
        mentioned_ops.iter().flat_map(|operation| [Some(operation.invocation()), operation.completion()]).flatten();
    let recorded_events: Vec<String> = events.map(|event| format!("{} {}", event.key, event.value)).collect();
    for quoted_value in text.split('"').skip(1).step_by(2).map(|value| format!("\"{value}\"")) {
        let is_word_of = |event: &str| {
            text.contains(&format!("the word {quoted_value}"))
                && event.split([' ', '"']).any(|word| word == quoted_value.trim_matches('"'))
        };
        assert!(
            recorded_events.iter().any(|event| event.contains(&quoted_value) || is_word_of(event)),
            "{quoted_value} was not recorded: {text}"
        );
    }
}

/// Checks the outcome and the start time that a sentence states for its first operation.
fn check_sentence(context: &ReportContext<'_>, mentioned_ops: &[Operation<'_>], sentence: &str) {
    let Some(subject) = self::mentioned_operations(context, sentence).first().copied() else { return };
    if sentence.ends_with("and was acknowledged") {
        assert!(matches!(subject.outcome(), Outcome::Ok(result) if result.as_refused().is_none()), "{sentence}");
    }
    let Some((prefix, _)) = sentence.split_once(" later but") else { return };
    let [unit, amount] = prefix.rsplit(' ').take(2).collect::<Vec<_>>()[..] else { panic!("no time: {sentence}") };
    let amount: f64 = amount.parse().expect("the time is a number");
    let (stated_secs, tolerance_secs) = if unit == "s" { (amount, 0.0501) } else { (amount / 1000.0, 0.001) };
    let mut gaps =
        mentioned_ops.iter().filter_map(|other| subject.invocation().time.checked_sub(other.completion()?.time));
    assert!(gaps.any(|gap| (gap.as_secs_f64() - stated_secs).abs() < tolerance_secs), "{sentence}");
}

fn check_seeded_run(system: &str, workload: &str, nemesis: &str, seed: u64) -> (String, String) {
    let config =
        Config { system: system.into(), workload: workload.into(), nemesis: nemesis.into(), ..Config::default() };
    let case = Case::generate(seed, &config, &Registry::builtin()).expect("the config is valid");
    check_observed_line(&Trial::run(case).expect("the run needs no external program")).expect("the run is invalid")
}

#[test]
fn every_gallery_run_is_described_completely_and_accurately() {
    let described_count = GALLERY.iter().filter_map(|(_, trial)| check_observed_line(trial)).count();
    assert!(described_count >= 30, "only {described_count} runs of the gallery are invalid");
}

#[test]
fn reads_that_disagree_are_described_with_both_concurrent_writes() {
    for (title, observed_line) in [
        check_seeded_run("quorum-tied", "crowd", "swarm", 6820),
        check_seeded_run("tables-local-lock", "register", "power-loss,skew", 31),
    ] {
        assert!(title.starts_with("Inconsistent reads: "), "{title}");
        assert!(observed_line.starts_with("Two concurrent writes set link "), "{observed_line}");
        assert_eq!(observed_line.matches("Read #").count(), 2, "{observed_line}");
    }
}

#[test]
fn a_double_claim_is_reported_as_two_clients_winning_one_alias() {
    let (title, observed_line) = check_seeded_run("tables-local-lock", "claim", "none", 1706);
    assert_eq!(title, "Double claim: tables-local-lock gave the same alias away twice");
    assert!(observed_line.starts_with("Two claims both won alias "), "{observed_line}");
}

#[test]
fn a_missing_fence_is_reported_as_two_leaders() {
    // This is the shrunk run of `netsplit run leader-no-fence --seed 833`.
    let path = Path::new(concat!(env!("CARGO_MANIFEST_DIR"), "/src/report/tests/two_leaders.json"));
    let (_, case) = Capsule::read(path, &Registry::builtin()).expect("the capsule is valid");
    let (title, observed_line) = check_observed_line(&Trial::run(case).unwrap()).expect("the run is invalid");
    assert!(title.starts_with("Two leaders: leader-no-fence "), "{title}");
    assert!(observed_line.starts_with("Two leaders ran the job: "), "{observed_line}");
}

#[test]
fn a_stale_read_under_timeline_consistency_is_a_final_read() {
    let (_, observed_line) = check_seeded_run("redis-cache-deaf", "register", "mid-write,uneven-disks", 7677);
    assert!(observed_line.ends_with("was a final read after the settle time"), "{observed_line}");
}
