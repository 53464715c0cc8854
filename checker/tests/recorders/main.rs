//! Simulates correct and buggy objects, records them as home-made recorders would, and checks the files.
//!
//! The expected verdict comes from a search of every order. `NETSPLIT_RANDOM_HISTORIES` sets the number of files.

mod damaged_results;
mod oracle;
mod random;
mod recorder;
mod simulation;

use netsplit_checker::Verdict;
use netsplit_checker::formats::{Limits, Reading, Records, Source};
use netsplit_checker::judge::readings::Readings;
use netsplit_checker::linearizable::Options;

use self::random::Random;
use self::recorder::Recorder;
use self::simulation::{Object, Operation};

fn file_count() -> u64 {
    std::env::var("NETSPLIT_RANDOM_HISTORIES").ok().and_then(|count| count.parse().ok()).unwrap_or(300)
}

/// A recorded run, and whether it is linearizable.
struct Case {
    object: Object,
    recorder: Recorder,
    text: String,
    is_valid: bool,
}

impl Case {
    fn generate(seed: u64, uses_documented_names: bool) -> Case {
        let mut random = Random(seed);
        let object = random.pick(&[Object::Register, Object::Register, Object::Counter, Object::Set]);
        let recorder = Recorder::generate(&mut random, uses_documented_names);
        let mut operations: Vec<Operation> = simulation::run(object, &mut random);
        recorder.round_times(&mut operations);

        let text = recorder.record(&operations, &mut random);
        Case { object, recorder, text, is_valid: oracle::is_linearizable(&operations) }
    }

    /// Returns whether the file is valid, or else the question or the refusal.
    fn check(&self, settings: &[String]) -> Result<bool, String> {
        let merge = |reading: Reading, setting: &String| reading.merged(&setting.parse().expect("a valid setting"));
        let records =
            Records::parse(self.text.as_bytes(), None, Limits::default()).map_err(|error| error.to_string())?;
        let source = Source::new(records, settings.iter().fold(Reading::default(), merge));
        let readings = Readings::new(source).map_err(|error| error.to_string())?;
        if let Some(defect) = readings.first().find_defect(true) {
            return Err(defect);
        }

        let decision = readings.decide(self.object.model(), None, |history| history.judge(Options::default()));
        match decision.expect("the model exists").result.verdict {
            Verdict::Valid { .. } => Ok(true),
            Verdict::Invalid(_) => Ok(false),
            Verdict::Unknown(cause) => Err(cause.to_string()),
        }
    }
}

/// Asserts that no case has a problem, and that valid and invalid cases are both common.
fn assert_no_problems(uses_documented_names: bool, find_problem: impl Fn(&Case) -> Option<String>) {
    let mut valid_count = 0;
    let mut problems = Vec::new();
    for seed in 0..file_count() {
        let case = Case::generate(seed, uses_documented_names);
        valid_count += u64::from(case.is_valid);
        let describe = |problem| format!("seed {seed}, valid: {}, but {problem}\n{}", case.is_valid, case.text);
        problems.extend(find_problem(&case).map(describe));
    }

    problems.sort_by_key(String::len);
    assert!(problems.is_empty(), "{} problems:\n{}", problems.len(), problems[..problems.len().min(6)].join("\n"));
    assert!((file_count() / 5..file_count() * 4 / 5).contains(&valid_count), "{valid_count} are valid");
}

#[test]
fn documented_spellings_always_get_the_right_verdict() {
    assert_no_problems(true, |case| {
        Some(case.check(&[])).filter(|result| *result != Ok(case.is_valid)).map(|result| format!("{result:?}"))
    });
}

#[test]
fn no_verdict_is_wrong_in_any_spelling() {
    assert_no_problems(false, |case| (case.check(&[]) == Ok(!case.is_valid)).then(|| "the opposite".to_owned()));
}

#[test]
fn a_stated_reading_always_gets_the_right_verdict() {
    assert_no_problems(false, |case| {
        let settings = case.recorder.settings(&case.text);
        let result = case.check(&settings);
        (result != Ok(case.is_valid)).then(|| format!("{result:?} with {settings:?}"))
    });
}
