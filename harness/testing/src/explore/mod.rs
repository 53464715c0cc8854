//! Runs a range of seeds from a `#[test]`. A failing run is shrunk, saved and reported with the commands that reproduce
//! it.
//!
//! | Environment variable | Effect |
//! |---|---|
//! | `NETSPLIT_SEED` | Runs this seed or range (`3..9`) instead of the test's seeds, and skips the regression tests. |
//! | `NETSPLIT_SEEDS` | Runs this many seeds, starting at the first seed. |
//! | `NETSPLIT_REPLAY` | Replays this capsule instead of running any seed, and fails if the trace differs. |
//!
//! Before running any seed, the test replays the crate's regression tests for the same system and workload (see
//! [`regressions`]). They are stored in `netsplit-regressions/`. To add one, pass `replay FOUND --keep
//! netsplit-regressions/NAME.json` to the crate's own command line.

mod exits;
mod failure;
mod search;

use std::fmt;
use std::ops::Range;
use std::path::PathBuf;
use std::time::Duration;

use netsplit_runtime::system::{Level, System};
use netsplit_workloads::Workload;

pub use failure::TestFailure;
use netsplit_core::capsule::{self, Capsule};
use netsplit_core::judge::misconfiguration_hint::misconfiguration_hint;
use netsplit_core::judge::{Overall, Signature};
use netsplit_core::model;
use netsplit_core::pipeline::Trial;
use netsplit_core::plan::case::Case;
use netsplit_core::plan::{Config, seeds};
use netsplit_core::recording::EarlyEnd;
use netsplit_core::registry::Registry;
use netsplit_core::regressions::{self, RegressionStatus};
use netsplit_core::rerun_command::Launcher;
use netsplit_core::shrink::{Options, Size, check_rerun, search_limits, shrink, work};
use netsplit_core::simulate::dependencies;
use netsplit_core::untrusted::escape_for_terminal;
use netsplit_nemesis::hooks::THRESHOLDS;

/// The number of seeds that a test runs twice. A source of nondeterminism may not show in every run.
const REPEATED_SEED_COUNT: usize = 3;

/// Creates a test of `system`. By default it runs seeds 0 to 9 with five nodes and ten clients, for 30 simulated
/// seconds each, under partitions and crashes.
///
/// ```
/// # mod netsplit { pub use netsplit_systems as systems; pub use netsplit_testing::test; }
/// use std::time::Duration;
/// use netsplit::systems::shortener::redis::buggy::STALE_CACHE;
///
/// let exploration = netsplit::test(&STALE_CACHE).nemesis("none").time_limit(Duration::from_secs(3)).seeds(0..5);
/// let result = exploration.out(std::env::temp_dir().join("netsplit-explored")).explore();
/// let failure = result.found.expect("a cache that is never invalidated returns stale values");
/// assert_eq!(failure.signature.to_string(), "redis-stale-cache/linearizable/stale-read");
/// assert!(failure.to_string().contains("NETSPLIT_SEED=0 cargo test"));
/// assert!(failure.folder.join("capsule.json").is_file());
/// ```
pub fn test(system: &'static System) -> Exploration {
    let registry = with_programs(&Registry::new(std::slice::from_ref(system)));
    let workload = registry.first_supported_workload(system).map(|workload| workload.name.to_owned());
    Exploration {
        config: Config { system: system.name.into(), workload: workload.unwrap_or_default(), ..Config::default() },
        search_registry: Some(registry.clone()),
        registry,
        named_faults: None,
        is_exhaustive: false,
        seeds: 0..10,
        shrink_budget: None,
        out_dir: target_dir().join("netsplit"),
        regressions_dir: crate_dir().join(regressions::DEFAULT_DIR),
    }
}

/// The settings of a test. Create it with [`test()`], and start it with [`Exploration::run`] or
/// [`Exploration::explore`].
#[derive(Clone, Debug)]
#[must_use = "the test does not start until you call `run` or `explore`"]
pub struct Exploration {
    config: Config,
    registry: Registry,
    /// The same with all of its workloads, unless the test names one.
    search_registry: Option<Registry>,
    named_faults: Option<String>,
    is_exhaustive: bool,
    seeds: Range<u64>,
    /// The wall-clock time limit for shrinking, or `None` to use the default limit.
    shrink_budget: Option<Duration>,
    out_dir: PathBuf,
    regressions_dir: PathBuf,
}

impl Exploration {
    /// Sets the workload. The default is the first built-in workload that the system supports.
    pub fn workload(mut self, workload: &'static Workload) -> Exploration {
        self.config.workload = workload.name.into();
        self.registry = self.registry.with_only_workload(workload);
        self.search_registry = None;
        self
    }

    /// Takes the nemeses, and the parameters of the system, from `registry`.
    pub fn registry(mut self, registry: Registry) -> Exploration {
        let mut registry = with_programs(&registry.with_only_system(self.registry.systems()[0]));
        self.search_registry = self.search_registry.map(|_| registry.clone());
        if let Ok(workload) = self.registry.workload(&self.config.workload) {
            registry = registry.with_only_workload(workload);
        }
        self.registry = registry;
        self
    }

    /// Sets the faults to inject, such as `"partition+crash"`. `netsplit list nemeses` prints the names. The default
    /// is `"partition+crash"`, with `thresholds` if the system declares any.
    pub fn nemesis(mut self, names: &str) -> Exploration {
        self.config.nemesis = names.into();
        self.named_faults = Some(names.into());
        self
    }

    /// Tries every placement of one fault instead of random faults, like `netsplit run --exhaustive`.
    ///
    /// The search sends each write that the system offers, and injects each fault that it claims to tolerate, unless the test
    /// names a workload or a nemesis. It uses only the first seed, and chooses its own clients and times.
    ///
    /// ```
    /// # mod netsplit { pub use netsplit_systems as systems; pub use netsplit_testing::test; }
    /// use netsplit::systems::shortener::crdt::CRDT;
    ///
    /// let test = netsplit::test(&CRDT).nodes(2).durable().exhaustive();
    /// # let test = test.out(std::env::temp_dir().join("netsplit-exhaustive"));
    /// let failure = test.explore().found.expect("a CRDT keeps only one claim of an alias");
    /// assert_eq!(failure.trial.case.plan.workload, "claim");
    /// ```
    pub fn exhaustive(mut self) -> Exploration {
        self.is_exhaustive = true;
        self
    }

    /// Checks the runs against `model` instead of the system's own guarantee. The runs themselves stay the same.
    ///
    /// ```
    /// # mod netsplit { pub use netsplit_systems as systems; pub use netsplit_testing::{prelude, test}; }
    /// use std::time::Duration;
    /// use netsplit::prelude::Level;
    /// use netsplit::systems::shortener::crdt::CRDT;
    ///
    /// let test = netsplit::test(&CRDT).nodes(3).time_limit(Duration::from_secs(2)).seeds(0..1);
    /// let test = test.workload(&netsplit_workloads::retarget::RETARGET).out(std::env::temp_dir().join("netsplit-model"));
    /// assert!(test.clone().explore().found.is_none());
    ///
    /// let failure = test.model(Level::Linearizable).explore().found.expect("a CRDT returns stale values");
    /// assert_eq!(failure.signature.to_string(), "crdt/linearizable/stale-read");
    /// ```
    pub fn model(mut self, model: Level) -> Exploration {
        self.config.model = Some(model.into());
        self
    }

    /// Fails on a lost write and allows stale reads, like `--model durable`.
    ///
    /// ```
    /// # mod netsplit { pub use netsplit_systems as systems; pub use netsplit_testing::test; }
    /// let test = netsplit::test(&netsplit::systems::shortener::crdt::CRDT).workload(&netsplit_workloads::claim::CLAIM);
    /// # let test = test.nodes(2).time_limit(std::time::Duration::from_secs(2));
    /// # let test = test.out(std::env::temp_dir().join("netsplit-durable"));
    /// let failure = test.durable().explore().found.expect("a CRDT keeps only one claim of an alias");
    /// assert_eq!(failure.signature.to_string(), "crdt/durable/lost");
    /// ```
    pub fn durable(mut self) -> Exploration {
        self.config.model = Some(model::Model::Durable);
        self
    }

    /// Sets the seeds to run. `NETSPLIT_SEED` and `NETSPLIT_SEEDS` override this range.
    pub fn seeds(mut self, seeds: Range<u64>) -> Exploration {
        self.seeds = seeds;
        self
    }

    /// Sets the number of nodes.
    pub fn nodes(mut self, nodes: usize) -> Exploration {
        self.config.nodes = nodes;
        self
    }

    /// Sets the number of clients.
    pub fn clients(mut self, clients: usize) -> Exploration {
        self.config.clients = clients;
        self
    }

    /// Sets how long the clients send requests, in simulated time.
    pub fn time_limit(mut self, duration: Duration) -> Exploration {
        self.config.time_limit = duration;
        self
    }

    /// Sets the total number of operations per simulated second.
    pub fn rate(mut self, rate: u32) -> Exploration {
        self.config.rate = rate;
        self
    }

    /// Limits the real time spent on shrinking, which makes the result depend on the speed of the machine.
    ///
    /// By default, simulated systems have a deterministic work limit, and real programs get 30 seconds.
    pub fn budget(mut self, budget: Duration) -> Exploration {
        self.shrink_budget = Some(budget);
        self
    }

    /// Sets the directory for failing runs. The default is `netsplit/` in Cargo's target directory.
    pub fn out(mut self, dir: impl Into<PathBuf>) -> Exploration {
        self.out_dir = dir.into();
        self
    }

    /// Sets the directory of the regression tests. The default is `netsplit-regressions/` next to the crate's
    /// `Cargo.toml`.
    pub fn regressions(mut self, dir: impl Into<PathBuf>) -> Exploration {
        self.regressions_dir = dir.into();
        self
    }

    /// Runs the test. Panics if a run fails, or if every run is vacuous.
    #[track_caller]
    pub fn run(self) {
        let result = self.explore();
        if let Some(failure) = result.found {
            panic!("{failure}");
        }
        assert!(
            result.valid > 0,
            "every run was inconclusive: {}",
            escape_for_terminal(&result.empty.unwrap_or_default())
        );
    }

    /// Replays the regression tests, then runs the seeds until one fails, and returns the outcome. Panics if a setting
    /// is invalid, a regression test cannot run, or a file cannot be written.
    ///
    /// The first seeds run twice. If the runs differ, this panics with the Cargo feature `deterministic-deps`, and
    /// prints a warning without it.
    #[track_caller]
    pub fn explore(mut self) -> ExplorationResult {
        if let Some(registry) = self.search_registry.take().filter(|_| self.is_exhaustive) {
            self.registry = registry;
        }

        let has_thresholds = !self.registry.hooks(self.registry.systems()[0]).thresholds.is_empty();
        if has_thresholds && self.named_faults.is_none() && !self.is_exhaustive {
            self.config.nemesis = format!("{},{}", self.config.nemesis, THRESHOLDS.name);
        }

        let env_var = |name: &str| std::env::var(name).ok();
        if let Some(capsule_path) = env_var("NETSPLIT_REPLAY") {
            return self.replay(&PathBuf::from(capsule_path));
        }
        let selected_seeds =
            seeds::from_env_values(self.seeds.clone(), env_var("NETSPLIT_SEED"), env_var("NETSPLIT_SEEDS"));
        let mut result = ExplorationResult::default();
        if env_var("NETSPLIT_SEED").is_none() {
            result.found = self.run_regression_tests();
        }
        if result.found.is_some() {
            return result;
        }

        let selected_seeds = selected_seeds.unwrap_or_else(|error| panic!("{error}"));
        if self.is_exhaustive {
            return self.search(selected_seeds.start).unwrap_or_else(|error| panic!("{error}"));
        }

        let mut is_deterministic = true;
        for (index, seed) in selected_seeds.enumerate() {
            let case = Case::generate(seed, &self.config, &self.registry).unwrap_or_else(|error| panic!("{error}"));
            let trial = run_case(case);
            // A run that was aborted ends the test anyway, and may have taken long to give up.
            let is_aborted = trial.recording.panicked.as_ref().is_some_and(|end| end.end == EarlyEnd::CutOff);
            if is_deterministic && index < REPEATED_SEED_COUNT && !is_aborted {
                is_deterministic = check_determinism(&trial);
            }

            if result.record_run(trial, |trial, signature| self.shrink_and_save(trial, signature)) {
                break;
            }
        }
        result
    }

    /// Replays the regression tests for this system and workload, and returns the first that fails. Prints the notes
    /// of the other tests, and panics if a test is inconclusive.
    #[track_caller]
    fn run_regression_tests(&self) -> Option<TestFailure> {
        let files = regressions::list_capsules(&self.regressions_dir);
        let files = files.unwrap_or_else(|error| panic!("cannot read {}: {error}", self.regressions_dir.display()));
        let system = self.config.system.as_str();
        let is_own = |(name, workload): (String, String)| {
            name == system
                && (workload == self.config.workload || self.is_exhaustive && self.registry.workload(&workload).is_ok())
        };
        let (own_files, other_files): (Vec<_>, Vec<_>) =
            files.iter().partition(|file| capsule::read_system_and_workload(file).is_some_and(is_own));
        // Such a file may belong to another test of the crate, so it cannot be an error.
        let unknown_file =
            other_files.iter().find(|file| own_files.is_empty() && Capsule::read(file, &self.registry).is_err());
        if let Some(file) = unknown_file {
            print_warning(&format!(
                "the test of `{system}` skips {}, whose system or workload it does not know. After a rename, \
                 replace the old name in that file.",
                file.display()
            ));
        }
        for file in own_files {
            let panic_with_error = |error: &dyn fmt::Display| -> ! {
                panic!("cannot run the regression test {}: {error}", file.display())
            };
            let (capsule, case) = Capsule::read(file, &self.registry).unwrap_or_else(|error| panic_with_error(&error));
            let result = regressions::replay_with_variations(&capsule, &case, core_count(), &|| ())
                .unwrap_or_else(|error| panic_with_error(&error));
            let message = format!("{}: {}", file.display(), result.explain(file));
            match (result.kept, result.shown) {
                (_, Some((_, trial))) => {
                    let signature = result.signature;
                    return Some(TestFailure {
                        regression_message: Some(message),
                        ..self.save_failure(trial, signature, None)
                    });
                }
                (RegressionStatus::Same, None) => {}
                (RegressionStatus::Unreached, None) => {
                    panic!("inconclusive regression test {}", escape_for_terminal(&message))
                }
                (_, None) => eprintln!("{}", escape_for_terminal(&message)),
            }
        }
        None
    }

    /// Replays a capsule. A failure is saved without shrinking.
    #[track_caller]
    fn replay(&self, path: &std::path::Path) -> ExplorationResult {
        let (capsule, case) =
            Capsule::read(path, &self.registry).unwrap_or_else(|error| panic!("{}: {error}", path.display()));
        let trial = run_case(case);
        let digest = &trial.results.digest;
        if capsule.is_from_other_revision() {
            eprintln!("Another revision of the simulator recorded {}, so the replay may differ.", path.display());
        }
        assert!(
            *digest == capsule.digest || capsule.is_from_other_revision(),
            "the replay of {} differs from the stored run: its digest is {digest} instead of {}",
            path.display(),
            capsule.digest
        );
        let mut result = ExplorationResult::default();
        result.record_run(trial, |trial, signature| self.save_failure(trial, signature, None));
        result
    }

    /// Shrinks a failing run and saves it.
    fn shrink_and_save(&self, trial: Trial, signature: Option<Signature>) -> TestFailure {
        let Some(signature) = signature else { return self.save_failure(trial, None, None) };
        let hint = misconfiguration_hint(&trial.recording.history);
        let original_exits = exits::describe(&trial.recording.exits);
        let (budget, max_work) =
            search_limits(&trial.case, self.shrink_budget, Duration::from_secs(30), work::DEFAULT_WORK_LIMIT);
        let options = Options { jobs: core_count(), budget, max_work, ..Options::default() };
        let original_size = Size::from_plan(&trial.case);
        let failure = match shrink(trial.clone(), &signature, &options) {
            Ok(shrunk) => self.save_failure(shrunk.trial, Some(signature), Some((original_size, shrunk.is_minimal))),
            // The failure is still real even though shrinking failed, so save the original run.
            Err(error) => {
                TestFailure { shrink_error: Some(error.to_string()), ..self.save_failure(trial, Some(signature), None) }
            }
        };

        // A shrunk run can end before a slow startup fails.
        let exits = if failure.exits.is_empty() { original_exits } else { failure.exits.clone() };
        TestFailure { hint, exits, ..failure }
    }

    fn save_failure(
        &self,
        trial: Trial,
        signature: Option<Signature>,
        shrink_info: Option<(Size, bool)>,
    ) -> TestFailure {
        let suffix = if shrink_info.is_some() { "-shrunk" } else { "" };
        // Include the anomaly in the directory name, because several tests may find different anomalies with the same
        // seed.
        let anomaly_suffix = signature.as_ref().map_or_else(String::new, |signature| format!("-{}", signature.anomaly));
        let anomaly_suffix: String =
            anomaly_suffix.chars().filter(|c| c.is_ascii_alphanumeric() || *c == '-').collect();
        let dir = self.out_dir.join(format!("{}{anomaly_suffix}{suffix}", capsule::run_dir_name(&trial.case)));
        std::fs::create_dir_all(&self.out_dir)
            .and_then(|()| trial.write(&dir))
            .unwrap_or_else(|error| panic!("cannot write {}: {error}", dir.display()));
        let signature = signature.unwrap_or_else(|| Signature {
            system: trial.case.system.name.into(),
            checker: "harness".into(),
            anomaly: trial.results.overall.as_str().into(),
        });
        TestFailure {
            exits: exits::describe(&trial.recording.exits),
            trial,
            signature,
            folder: dir,
            shrink_info,
            shrink_error: None,
            hint: None,
            regression_message: None,
            launcher: Launcher::current_test(),
        }
    }
}

fn run_case(case: Case) -> Trial {
    Trial::run(case).unwrap_or_else(|error| panic!("{}", escape_for_terminal(&error.to_string())))
}

/// Runs the plan of `trial` again, and returns whether the two runs are equal.
#[track_caller]
fn check_determinism(trial: &Trial) -> bool {
    let Err(error) = check_rerun(trial) else { return true };

    let message = format!("{}, seed {}: {error}", trial.case.system.name, trial.case.seed);
    assert!(!dependencies::are_deterministic(), "{}", escape_for_terminal(&message));
    print_warning(&message);
    false
}

fn print_warning(message: &str) {
    let line = format!("warning: {}\n", escape_for_terminal(message));
    // The test harness hides the output of `eprintln!` if the test passes. A closed stream is harmless.
    let _ = std::io::Write::write_all(&mut std::io::stderr(), line.as_bytes());
}

fn core_count() -> usize {
    std::thread::available_parallelism().map_or(1, usize::from)
}

/// Returns the directory of the crate under test, from `CARGO_MANIFEST_DIR`.
fn crate_dir() -> PathBuf {
    std::env::var_os("CARGO_MANIFEST_DIR").map_or_default(PathBuf::from)
}

/// Returns Cargo's target directory, which is the nearest ancestor of the test executable that contains `CACHEDIR.TAG`.
fn target_dir() -> PathBuf {
    let test_exe = std::env::current_exe().unwrap_or_default();
    let tagged_dir = test_exe.ancestors().find(|dir| dir.join("CACHEDIR.TAG").is_file());
    tagged_dir.map_or_else(|| "target".into(), PathBuf::from)
}

/// The result of running a test's seeds.
#[derive(Clone, Debug, Default)]
pub struct ExplorationResult {
    /// The number of runs that passed and were capable of detecting a violation.
    pub valid: u64,
    /// The reason why the first vacuous run tested nothing, if any run was vacuous.
    pub empty: Option<String>,
    /// The first run that violated a guarantee, failed to recover or could not be decided.
    pub found: Option<TestFailure>,
}

impl ExplorationResult {
    /// Records the result of a run, and calls `save_failure` to save it if it failed. Returns `true` if a failure has
    /// been found.
    fn record_run(&mut self, trial: Trial, save_failure: impl FnOnce(Trial, Option<Signature>) -> TestFailure) -> bool {
        match trial.results.overall {
            Overall::Valid => self.valid += 1,
            Overall::Vacuous => {
                let reason = format!("seed {}: {}", trial.case.seed, trial.results.vacuous.unwrap_or_default());
                let mut lines = vec![reason];
                lines.extend(exits::describe(&trial.recording.exits));
                self.empty.get_or_insert(lines.join("\n"));
            }
            Overall::Unknown | Overall::Liveness | Overall::Invalid => {
                let signature = trial.signatures().into_iter().next();
                self.found = Some(save_failure(trial, signature));
            }
        }
        self.found.is_some()
    }
}

/// Lets `registry` read the capsules of real programs, which may be among the regression tests of a project.
fn with_programs(registry: &Registry) -> Registry {
    cfg_select! {
        feature = "programs" => netsplit_programs::ProgramRegistry::with_programs(registry),
        _ => registry.clone(),
    }
}
