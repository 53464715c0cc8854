//! Exploring seeds from a `#[test]`: what is found is shrunk, stored, and reported with the commands that do it again.
//!
//! | variable | what it does |
//! |---|---|
//! | `NETSPLIT_SEED` | explores this seed, or this range (`3..9`), in place of the test's, and replays no kept capsule |
//! | `NETSPLIT_SEEDS` | explores so many seeds from the first on |
//! | `NETSPLIT_REPLAY` | runs this capsule in place of any seed, and says if it differs |
//!
//! Before any seed, the bugs that the crate keeps in `netsplit-regressions/` for the same system and workload are looked for
//! again, as [`regressions`] has it: `netsplit replay FOUND --keep netsplit-regressions/NAME.json` puts one there.

use std::fmt;
use std::ops::Range;
use std::path::PathBuf;
use std::time::Duration;

use netsplit_checker::Evidence;
use netsplit_runtime::system::System;
use netsplit_workloads::Workload;

use netsplit_core::again::Caller;
use netsplit_core::capsule::{self, Capsule};
use netsplit_core::judge::Overall;
use netsplit_core::judge::hint::hint;
use netsplit_core::judge::signature::Signature;
use netsplit_core::pipeline::Trial;
use netsplit_core::plan::Config;
use netsplit_core::plan::case::Case;
use netsplit_core::plan::seeds;
use netsplit_core::registry::Registry;
use netsplit_core::regressions::{self, Kept};
use netsplit_core::shrink::{Options, Size, limits, shrink_within, work};
use netsplit_core::untrusted::escaped;

/// Creates a test of `system`. By default it runs seeds 0 to 9 with five nodes and ten clients, for 30 simulated seconds each, under
/// partitions and crashes.
///
/// ```
/// # mod netsplit { pub use netsplit_systems as systems; pub use netsplit_testing::test; }
/// use std::time::Duration;
/// use netsplit::systems::shortener::redis::weakened::STALE_CACHE;
///
/// let exploration = netsplit::test(&STALE_CACHE).nemesis("none").time_limit(Duration::from_secs(3)).seeds(0..5);
/// let explored = exploration.out(std::env::temp_dir().join("netsplit-explored")).explore();
/// let found = explored.found.expect("a cache that is never invalidated returns stale values");
/// assert_eq!(found.signature.to_string(), "redis-stale-cache/linearizable/stale-read");
/// assert!(found.to_string().contains("NETSPLIT_SEED=0 cargo test"));
/// assert!(found.folder.join("capsule.json").is_file());
/// ```
pub fn test(system: &'static System) -> Exploration {
    let registry = Registry::of(std::slice::from_ref(system));
    let workload = registry.workload_for(system).map(|workload| workload.name.to_owned());
    Exploration {
        config: Config { system: system.name.into(), workload: workload.unwrap_or_default(), ..Config::default() },
        registry,
        seeds: 0..10,
        budget: None,
        out: target().join("netsplit"),
        regressions: crate_folder().join(regressions::FOLDER),
    }
}

/// The settings of a test. Create it with [`test()`], and start it with [`Exploration::run`] or [`Exploration::explore`].
#[derive(Clone, Debug)]
#[must_use = "the test does not start until you call `run` or `explore`"]
pub struct Exploration {
    config: Config,
    registry: Registry,
    seeds: Range<u64>,
    budget: Option<Duration>,
    out: PathBuf,
    regressions: PathBuf,
}

impl Exploration {
    /// Sets the workload. The default is the first built-in workload that the system supports.
    pub fn workload(mut self, workload: &'static Workload) -> Exploration {
        self.config.workload = workload.name.into();
        self.registry = self.registry.with_only(workload);
        self
    }

    /// Sets the faults to inject, such as `"partition+crash"`. `netsplit list nemeses` prints the names.
    pub fn nemesis(mut self, names: &str) -> Exploration {
        self.config.nemesis = names.into();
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
    pub fn time_limit(mut self, length: Duration) -> Exploration {
        self.config.time_limit = length;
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
        self.budget = Some(budget);
        self
    }

    /// Sets the directory for failing runs. The default is `netsplit/` in Cargo's target directory.
    pub fn out(mut self, folder: impl Into<PathBuf>) -> Exploration {
        self.out = folder.into();
        self
    }

    /// Sets the directory of the regression tests. The default is `netsplit-regressions/` next to the crate's `Cargo.toml`.
    pub fn regressions(mut self, folder: impl Into<PathBuf>) -> Exploration {
        self.regressions = folder.into();
        self
    }

    /// Runs the test. Panics if a run fails, or if every run is vacuous.
    #[track_caller]
    pub fn run(self) {
        let explored = self.explore();
        if let Some(found) = explored.found {
            panic!("{found}");
        }
        assert!(explored.valid > 0, "every run was inconclusive: {}", escaped(&explored.empty.unwrap_or_default()));
    }

    /// Replays the regression tests, then runs the seeds until one fails, and returns the outcome. Panics if a setting is invalid, a
    /// regression test cannot run, a file cannot be written, or two runs of the same plan differ.
    #[track_caller]
    pub fn explore(self) -> Explored {
        let variable = |name: &str| std::env::var(name).ok();
        if let Some(capsule) = variable("NETSPLIT_REPLAY") {
            return self.replay(&PathBuf::from(capsule));
        }
        let asked = seeds::asked(self.seeds.clone(), variable("NETSPLIT_SEED"), variable("NETSPLIT_SEEDS"));
        let mut explored = Explored::default();
        if variable("NETSPLIT_SEED").is_none() {
            explored.found = self.kept();
        }
        if explored.found.is_some() {
            return explored;
        }
        for seed in asked.unwrap_or_else(|error| panic!("{error}")) {
            let case = Case::draw(seed, &self.config, &self.registry).unwrap_or_else(|error| panic!("{error}"));
            if explored.takes(trial(case), |trial, signature| self.keep(trial, signature)) {
                break;
            }
        }
        explored
    }

    /// The first kept bug of this system and workload that shows again. What else there is to say of a capsule is printed.
    #[track_caller]
    fn kept(&self) -> Option<Found> {
        let files = regressions::capsules(&self.regressions);
        let files = files.unwrap_or_else(|error| panic!("cannot read {}: {error}", self.regressions.display()));
        let own = (self.config.system.clone(), self.config.workload.clone());
        for file in files.iter().filter(|file| capsule::names(file).as_ref() == Some(&own)) {
            let refused = |error: &dyn fmt::Display| -> ! {
                panic!("cannot run the regression test {}: {error}", file.display())
            };
            let (capsule, case) = Capsule::read(file, &self.registry).unwrap_or_else(|error| refused(&error));
            let replayed =
                regressions::replayed(&capsule, &case, cores(), &|| ()).unwrap_or_else(|error| refused(&error));
            let why = format!("{}: {}", file.display(), replayed.why(file));
            match (replayed.kept, replayed.shown) {
                (_, Some((_, trial))) => {
                    let signature = replayed.signature;
                    return Some(Found { kept: Some(why), ..self.store(trial, signature, None) });
                }
                (Kept::Same, None) => {}
                (_, None) => eprintln!("{}", escaped(&why)),
            }
        }
        None
    }

    /// Runs a capsule again; what it shows is stored as it is.
    #[track_caller]
    fn replay(&self, path: &std::path::Path) -> Explored {
        let read = Capsule::read(path, &self.registry);
        let (capsule, case) = read.unwrap_or_else(|error| panic!("{}: {error}", path.display()));
        let trial = self::trial(case);
        let digest = &trial.results.digest;
        assert!(
            *digest == capsule.digest,
            "the replay of {} differs from the stored run: its digest is {digest} instead of {}",
            path.display(),
            capsule.digest
        );
        let mut explored = Explored::default();
        explored.takes(trial, |trial, signature| self.store(trial, signature, None));
        explored
    }

    /// Shrinks and stores a finding.
    fn keep(&self, trial: Trial, signature: Option<Signature>) -> Found {
        let Some(signature) = signature else { return self.store(trial, None, None) };
        let hint = hint(&trial.recording.history);
        let (budget, max_work) = limits(&trial.case, self.budget, Duration::from_secs(30), work::DEFAULT_LIMIT);
        let options = Options { jobs: cores(), budget, stop: &|| false, progress: &|_, _| () };
        let before = Size::of(&trial.case);
        let found = match shrink_within(trial.clone(), &signature, &options, max_work) {
            Ok(shrunk) => self.store(shrunk.trial, Some(signature), Some((before, shrunk.is_minimal))),
            // What was found is as true as before; only its smallest run is not known.
            Err(error) => Found { not_shrunk: Some(error.to_string()), ..self.store(trial, Some(signature), None) },
        };
        Found { hint, ..found }
    }

    fn store(&self, trial: Trial, signature: Option<Signature>, shrunk: Option<(Size, bool)>) -> Found {
        let ending = if shrunk.is_some() { "-shrunk" } else { "" };
        // Several tests may find other things with one seed.
        let anomaly = signature.as_ref().map_or_else(String::new, |signature| format!("-{}", signature.anomaly));
        let anomaly: String = anomaly.chars().filter(|c| c.is_ascii_alphanumeric() || *c == '-').collect();
        let folder = self.out.join(format!("{}{anomaly}{ending}", capsule::name(&trial.case)));
        let written = std::fs::create_dir_all(&self.out)
            .and_then(|()| capsule::write(&folder, &trial.files(&folder, None, None)?));
        written.unwrap_or_else(|error| panic!("cannot write {}: {error}", folder.display()));
        let signature = signature.unwrap_or_else(|| Signature {
            system: trial.case.system.name.into(),
            checker: "harness".into(),
            anomaly: trial.results.overall.word().into(),
        });
        Found { trial, signature, folder, shrunk, not_shrunk: None, hint: None, kept: None, caller: Caller::test() }
    }
}

fn trial(case: Case) -> Trial {
    Trial::of(case).unwrap_or_else(|error| panic!("{}", escaped(&error.to_string())))
}

fn cores() -> usize {
    std::thread::available_parallelism().map_or(1, usize::from)
}

/// The folder of the crate that is tested, as Cargo says.
fn crate_folder() -> PathBuf {
    std::env::var_os("CARGO_MANIFEST_DIR").map(PathBuf::from).unwrap_or_default()
}

/// Cargo's target folder, which it marks as a cache, and in which the program of a test is.
fn target() -> PathBuf {
    let program = std::env::current_exe().unwrap_or_default();
    let marked = program.ancestors().find(|folder| folder.join("CACHEDIR.TAG").is_file());
    marked.map_or_else(|| "target".into(), PathBuf::from)
}

/// What an exploration showed.
#[derive(Clone, Debug, Default)]
pub struct Explored {
    /// Runs that kept every promise, and could have broken it.
    pub valid: u64,
    /// Why the first run that tested nothing did not, if one did.
    pub empty: Option<String>,
    /// The first run that broke a promise, or that nobody could decide about.
    pub found: Option<Found>,
}

impl Explored {
    /// Counts a run; whether it was the one that was looked for.
    fn takes(&mut self, trial: Trial, keep: impl FnOnce(Trial, Option<Signature>) -> Found) -> bool {
        match trial.results.overall {
            Overall::Valid => self.valid += 1,
            Overall::Vacuous => {
                let reason = format!("seed {}: {}", trial.case.seed, trial.results.vacuous.unwrap_or_default());
                self.empty.get_or_insert(reason);
            }
            Overall::Unknown | Overall::Liveness | Overall::Invalid => {
                let signature = trial.signatures().into_iter().next();
                self.found = Some(keep(trial, signature));
            }
        }
        self.found.is_some()
    }
}

/// A finding, shrunk and stored.
#[derive(Clone, Debug)]
pub struct Found {
    /// The smallest run that was found to show it.
    pub trial: Trial,
    /// What it is.
    pub signature: Signature,
    /// Where its report, its history and its `capsule.json` are.
    pub folder: PathBuf,
    /// How large the plan was before, and whether nothing more can be left out; `None` if it was not shrunk.
    shrunk: Option<(Size, bool)>,
    /// What to look at first, if the test may be wrong.
    hint: Option<&'static str>,
    /// Why there is no smaller run.
    not_shrunk: Option<String>,
    /// What is said of the kept capsule that it was found with, if it was.
    kept: Option<String>,
    /// The test that found it.
    caller: Caller,
}

impl Found {
    /// What contradicts the promise, if a checker found it.
    pub fn evidence(&self) -> Option<&Evidence> {
        self.trial.results.evidence_of(&self.signature)
    }
}

/// What was found, in words, and how to see it again.
impl fmt::Display for Found {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut text = String::new();
        self.write_unescaped(&mut text)?;
        f.write_str(&escaped(&text))
    }
}

impl Found {
    fn write_unescaped(&self, f: &mut impl fmt::Write) -> fmt::Result {
        let case = &self.trial.case;
        writeln!(f, "{} under {}, seed {}: {}", case.system.name, case.nemesis, case.seed, self.signature.anomaly)?;
        if let Some(evidence) = self.evidence() {
            writeln!(f, "  {}", evidence.summary)?;
            evidence.steps.iter().try_for_each(|step| writeln!(f, "    - {step}"))?;
        }
        self.trial.results.stuck.iter().try_for_each(|stuck| writeln!(f, "  {stuck}"))?;
        if let Some((before, is_minimal)) = &self.shrunk {
            let change = Size::of(case).change_from(before);
            let change = change.as_deref().unwrap_or("no fault or operation was removed");
            writeln!(f, "shrunk  {change} ({})", if *is_minimal { "minimal" } else { "stopped at the limit" })?;
        }
        if let Some(hint) = self.hint {
            writeln!(f, "hint    {hint}")?;
        }
        if let Some(why) = &self.not_shrunk {
            writeln!(f, "shrinking failed: {why}")?;
        }
        match &self.kept {
            Some(kept) => writeln!(f, "source  regression test {kept}")?,
            None => writeln!(f, "seed    {}", self.caller.run("", &case.seed.to_string()))?,
        }
        writeln!(f, "replay  {}", self.caller.replay(&self.folder.join("capsule.json")))?;
        write!(f, "report  {}", self.folder.join("report.html").display())
    }
}
