//! `netsplit run`: from seeds to verdicts and files.

use std::collections::BTreeSet;
use std::io;
use std::ops::Range;
use std::path::{Path, PathBuf};

use super::bar::progress;
use super::config::{PlanArguments, Source, seeds};
use super::output::{self, is_verbose, say, warn};
use super::summary::Summary;
use super::{Failure, HARNESS_FAILED, cores, interrupt, make_folder, smallest, tell_evidence, unwritten, worst};
use serde_json::json;

use crate::capsule::{self, Capsule, Reports};
use crate::cluster::ProgramCluster;
use crate::judge::coverage::Coverage;
use crate::judge::hint::hint;
use crate::judge::signature::Signature;
use crate::judge::{Overall, Results, attempted};
use crate::pipeline::Trial;
use crate::plan::RedisKind;
use crate::plan::case::Case;
use crate::recording::log;
use crate::registry::Registry;
use crate::report::words::about;
use crate::simulate::{NoPrograms, NoRun, Unfinished, redis_server, require_engine};
use crate::untrusted::{escaped, shown};
use netsplit_campaign::jobs::Jobs;
use netsplit_core::deployment::Server;

const EXAMPLES: &str = "\
Examples:
  Test the default system under partitions and crashes:
    netsplit run

  Test Raft with 20 seeds, each with a different mix of faults:
    netsplit run raft --nemesis swarm --seed 0..20

  Show that Redis loses acknowledged writes in a power loss:
    netsplit run redis-everysec --workload set --nemesis power-loss

  Test your own server:
    netsplit run ./netsplit.toml --nemesis partition+crash";

/// Arguments of `run`.
#[derive(clap::Args)]
#[command(after_help = EXAMPLES)]
pub(super) struct Arguments {
    #[command(flatten)]
    plan: PlanArguments,
    /// A seed, or a range of seeds. For example, `0..50` runs seeds 0 through 49
    #[arg(help_heading = "Run options", long, alias = "seeds", default_value = "0", value_parser = seeds)]
    seed: Range<u64>,
    /// Number of runs to execute in parallel [default: number of CPU cores]
    #[arg(help_heading = "Run options", long, value_name = "N")]
    #[arg(value_parser = clap::value_parser!(u16).range(1..=1024))]
    jobs: Option<u16>,
    /// Require the selected faults to affect every possible target (such as each host or network link) in at least one
    /// run. If a target is missed, exit with code 2 (inconclusive)
    #[arg(help_heading = "Run options", long = "require-coverage", alias = "require")]
    require: bool,
    /// Report failures without shrinking them
    #[arg(help_heading = "Run options", long)]
    no_shrink: bool,
    /// Output directory. Each run gets its own subdirectory
    #[arg(help_heading = "Run options", long, value_name = "DIR", default_value = "results/runs")]
    out: PathBuf,
}

/// Why a seed has no files.
enum NotDone {
    /// It could not be run; others may.
    Run(String),
    /// Nor could any other.
    All(String),
    /// Its programs did not come up. If those of no seed before did, none will.
    Start(String),
    /// Its files can't be written, nor can any other's.
    Files(Failure),
}

/// What is kept of a run when its files are written.
pub(super) struct Finished {
    pub(super) case: Case,
    pub(super) results: Results,
    pub(super) folder: PathBuf,
    coverage: Coverage,
    /// What its clients were drawn to do, in lines.
    load: Vec<String>,
    /// What to look at first, if the test may be wrong.
    pub(super) hint: Option<&'static str>,
    /// All of it, if it is the first to show one of its findings: that one is cut down, or described as it is.
    pub(super) trial: Option<Trial>,
}

pub(super) fn run(arguments: &Arguments, registry: &Registry) -> Result<u8, Failure> {
    let source = arguments.plan.source(registry)?;
    // What is wrong with one plan is wrong with all: say it before anything starts.
    let first = source.case(arguments.seed.start).map_err(Failure::wrong_use)?;
    require_server(&first.registry)?;
    if arguments.plan.redis == RedisKind::Server && first.system.redis.is_none() {
        let name = first.system.name;
        return Err(Failure::wrong_use(format!("system `{name}` does not use Redis; remove `--redis server`")));
    }
    let redis_version = match arguments.plan.redis {
        RedisKind::Embedded => None,
        RedisKind::Server => {
            require_engine().map_err(Failure::harness)?;
            Some(redis_server::version().map_err(Failure::wrong_use)?)
        }
    };
    let Arguments { seed, jobs, require, no_shrink, out, .. } = arguments;
    let (seeds, shrinks) = (seed.clone(), !no_shrink);
    Batch { source, seeds, jobs: *jobs, require: *require, redis_version, out, tells_log: false, shrinks }.run()
}

/// Fails with the install command if the system is a built-in server that is not installed.
pub(super) fn require_server(registry: &Registry) -> Result<(), Failure> {
    let hint = registry.cluster().and_then(|cluster| cluster.ready_made()?.install_hint());
    hint.map_or(Ok(()), |hint| Err(Failure::harness(hint)))
}

/// Runs of several seeds.
pub(super) struct Batch<'a> {
    /// Draws their plans.
    pub(super) source: Source,
    /// Which seeds.
    pub(super) seeds: Range<u64>,
    /// How many runs at a time; as many as there are cores if left out.
    pub(super) jobs: Option<u16>,
    /// Whether they fail unless they cover all that their faults can hit.
    pub(super) require: bool,
    /// The version of the real Redis that they run on, if they do.
    pub(super) redis_version: Option<String>,
    /// Where their folders go.
    pub(super) out: &'a Path,
    /// Whether it tells what the nodes log.
    pub(super) tells_log: bool,
    /// Whether what is found is cut down.
    pub(super) shrinks: bool,
}

impl Batch<'_> {
    /// Runs, judges and stores them all, and tells of them.
    pub(super) fn run(&self) -> Result<u8, Failure> {
        let Batch { source, seeds, require, out, .. } = self;
        // What is wrong with one plan is wrong with all: say it before anything starts.
        let first = source.case(seeds.start).map_err(Failure::wrong_use)?;
        make_folder(out)?;
        interrupt::listen("stopping after the current runs finish");
        let total = seeds.end - seeds.start;
        let varies = total > 1 && source.varies();
        say(&header(&first, varies, seeds));
        let timeouts = first.deployment().server().map(Server::timeouts).unwrap_or_default();
        if is_verbose() && !timeouts.is_empty() {
            let timeouts: Vec<String> = timeouts.iter().map(|timeout| format!("{} s", timeout.as_secs_f64())).collect();
            say(&format!("timeouts    {}", timeouts.join(", ")));
        }
        let (finished, failures) = self.each(total, varies);
        // Seeds are begun in order, and what was begun was ended: what is missing is the rest.
        let undone = seeds.start + (finished.len() + failures) as u64..seeds.end;
        let found = finished.iter().filter_map(|run| run.trial.as_ref()).filter(|_| self.shrinks);
        let smallest = smallest::of_each_kind(found, self.redis_version.as_deref(), out)?;
        Summary { finished: &finished, failures, undone: &undone, total, smallest: &smallest }.tell();
        super::index(out)?;
        let starved = tell_coverage(&finished, *require);
        if interrupt::came() && !undone.is_empty() {
            return Err(interrupt::failure(&undone));
        }
        let failed = (0..failures).map(|_| HARNESS_FAILED);
        let failed = failed.chain(starved.then(|| Overall::Vacuous.exit_code()));
        Ok(worst(finished.iter().map(|run| run.results.overall.exit_code()).chain(failed)))
    }

    /// Runs each seed; with how many could not be run.
    fn each(&self, total: u64, varies: bool) -> (Vec<Finished>, usize) {
        let bar = progress(total);
        let (mut finished, mut failures, mut found) = (Vec::new(), 0, BTreeSet::new());
        let mut fatal_errors = BTreeSet::new();
        let at_a_time = self.jobs.map_or_else(cores, usize::from);
        let jobs = Jobs { at_a_time, stop: &interrupt::came, progress: &|_, _| () };
        jobs.in_order(
            self.seeds.clone(),
            |seed| {
                // The first of many valid runs is the one that is shown at the end.
                let keeps_all = total <= MOST_WITH_REPORTS || seed == self.seeds.start || self.tells_log;
                one(seed, &self.source, self.redis_version.as_deref(), self.out, keeps_all)
            },
            |seed, ended| {
                bar.inc(1);
                let (message, goes_on) = match ended {
                    Ok(mut run) => {
                        let known = found.len();
                        found.extend(Signature::all(&run.case, &run.results));
                        run.trial = run.trial.filter(|_| found.len() > known);
                        bar.suspend(|| {
                            tell(&run, varies);
                            if self.tells_log {
                                tell_log(&run);
                            }
                        });
                        finished.push(run);
                        return true;
                    }
                    Err(NotDone::Run(message)) => (message, true),
                    Err(NotDone::All(message)) => (message, false),
                    Err(NotDone::Start(message)) => (message, !finished.is_empty()),
                    Err(NotDone::Files(failure)) => (failure.message, false),
                };
                // Runs that were already in progress repeat the error that stops the batch.
                if goes_on || fatal_errors.insert(message.clone()) {
                    bar.suspend(|| warn(&format!("seed {seed}: {message}")));
                }
                failures += 1;
                goes_on
            },
        );
        bar.finish_and_clear();
        (finished, failures)
    }
}

/// What is run: `redis · register · partition,crash · seed 0`.
fn header(first: &Case, varies: bool, seeds: &Range<u64>) -> String {
    let (workload, nemesis) = (&first.plan.workload, &first.plan.nemesis);
    let what = if varies { "workload and faults vary by seed".to_owned() } else { format!("{workload} · {nemesis}") };
    let seeds = if seeds.end - seeds.start == 1 {
        format!("seed {}", seeds.start)
    } else {
        format!("seeds {}..{}", seeds.start, seeds.end)
    };
    format!("{} · {what} · {seeds}", first.system.name)
}

/// Of so many runs each keeps all files: people read them. Of more, the valid ones keep what the others can be had from.
const MOST_WITH_REPORTS: u64 = 50;

/// What a valid run of many keeps.
const KEPT: [&str; 3] = ["capsule.json", "results.json", "history.jsonl"];

/// Writes what is kept of a run; all of it, or of a valid one what its report can be made from.
fn write(trial: &Trial, folder: &Path, redis_version: Option<&str>, keeps_all: bool) -> io::Result<()> {
    if keeps_all || trial.results.overall != Overall::Valid || trial.case.cannot_repeat() {
        return trial.write(folder, redis_version);
    }
    let Trial { case, recording, results } = trial;
    let capsule = Capsule::of(case, results, redis_version.map(str::to_owned)).having_read(recording);
    let mut files = capsule::files(&capsule, recording, results, Reports::default())?;
    files.retain(|(name, _)| KEPT.contains(name));
    capsule::write(folder, &files)?;
    case.plan.cluster.iter().for_each(ProgramCluster::remember);
    capsule::point_latest(folder)
}

/// Draws, runs, judges and stores one seed.
fn one(
    seed: u64,
    source: &Source,
    redis_version: Option<&str>,
    out: &Path,
    keeps_all: bool,
) -> Result<Finished, NotDone> {
    let case = source.case(seed).map_err(|error| NotDone::Run(error.to_string()))?;
    let folder = out.join(capsule::name(&case));
    let trial = Trial::or_log(case).map_err(|unfinished| not_run(&folder, unfinished))?;
    write(&trial, &folder, redis_version, keeps_all).map_err(|error| NotDone::Files(unwritten(&folder, &error)))?;
    let coverage = Coverage::of(&trial.case, &trial.recording);
    let hint = hint(&trial.recording.history).filter(|_| trial.results.is_judged());
    let (load, case, results) = (source.load(&trial.case), trial.case.clone(), trial.results.clone());
    let trial = Some(trial).filter(|trial| !trial.signatures().is_empty());
    Ok(Finished { case, results, folder, coverage, load, hint, trial })
}

/// Leaves the log of a run that did not come to its end in its folder.
fn not_run(folder: &Path, Unfinished { reason, log }: Unfinished) -> NotDone {
    let not_done = match &reason {
        NoRun::Programs(NoPrograms::NotReady { .. }) => NotDone::Start,
        NoRun::Programs(error) if error.concerns_all() => NotDone::All,
        NoRun::Programs(_) => NotDone::Run,
    };
    let mut message = reason.to_string();
    if !log.is_empty() {
        let text = format!("{log}{}\n", escaped(&message)).into_bytes();
        match capsule::write(folder, &vec![(capsule::LOG, text)]).and_then(|()| capsule::point_latest(folder)) {
            Ok(()) => message = format!("{message}\n            log     {}", folder.join(capsule::LOG).display()),
            Err(error) => return NotDone::Files(unwritten(folder, &error)),
        }
    }
    not_done(message)
}

/// One run: a line for people, a document for programs.
fn tell(run: &Finished, varies: bool) {
    let results = &run.results;
    let overall = &results.stats.overall;
    output::say_verdict(&line(run, varies), results.overall);
    if is_verbose() {
        results.evidence().for_each(|(_, evidence)| tell_evidence(evidence));
        say(&format!("            {}", run.folder.display()));
    }
    let evidence: Vec<_> =
        results.evidence().map(|(checker, evidence)| json!({ "checker": checker, "evidence": evidence })).collect();
    let (case, signatures) = (&run.case, Signature::all(&run.case, results));
    let document = json!({
        "system": case.system.name, "workload": case.workload.name, "nemesis": case.nemesis, "seed": case.seed,
        "verdict": results.overall, "exit_code": results.overall.exit_code(),
        "signatures": signatures.iter().map(ToString::to_string).collect::<Vec<_>>(), "findings": evidence,
        "vacuous": results.vacuous, "stuck": results.stuck, "beyond": case.beyond(),
        "operations": attempted(overall),
        "ok": overall.ok, "fail": overall.fail, "info": overall.info, "messages": results.messages,
        "faults": results.effects.len(), "faults_hit": results.effects.iter().filter(|one| one.is_effective()).count(),
        "simulated_ms": u64::try_from(results.simulated.as_millis()).unwrap_or(u64::MAX), "digest": results.digest,
        "folder": run.folder,
    });
    output::tell("run", &document);
}

/// What its nodes logged.
fn tell_log(run: &Finished) {
    let text = std::fs::read_to_string(run.folder.join("log.txt")).unwrap_or_default();
    for log::Line { at, host, text } in
        log::lines(&text).filter(|line| run.case.nodes.iter().any(|node| node == line.host))
    {
        say(&format!("{:>9.3} s {host} {text}", at.as_secs_f64()));
    }
}

/// `seed 7    valid    2131 operations, 97.2% succeeded, 9 of 9 faults took effect, 34.5 s simulated`; with `varies`, what the clients
/// did and where the faults came from, since other seeds have others.
fn line(run: &Finished, varies: bool) -> String {
    let results = &run.results;
    let overall = &results.stats.overall;
    let hit = results.effects.iter().filter(|effect| effect.is_effective()).count();
    let faults = match results.effects.len() {
        0 => "no faults".to_owned(),
        all => format!("{hit} of {all} faults took effect"),
    };
    let share = overall.availability_permille.unwrap_or(0);
    let mut lines = vec![format!(
        "seed {:<6} {:<9} {} operations, {}.{}% succeeded, {faults}, {:.1} s simulated",
        run.case.seed,
        results.overall.label(),
        attempted(overall),
        share / 10,
        share % 10,
        results.simulated.as_secs_f64(),
    )];
    lines.extend(varies.then(|| format!("workload {}, nemesis {}", run.case.plan.workload, run.case.plan.nemesis)));
    lines.extend(run.load.iter().cloned());
    lines.extend(circumstances(&run.case));
    if let Some((checker, evidence)) = results.evidence().next() {
        let key = if evidence.key.is_empty() { String::new() } else { format!(" on {}", evidence.key) };
        lines.push(format!("the {checker} checker found an anomaly: {}{key}", evidence.anomaly));
    }
    if let (Overall::Vacuous, Some(reason)) = (results.overall, &results.vacuous) {
        lines.push(if results.is_judged() { reason.clone() } else { format!("the history was not checked: {reason}") });
    }
    for stuck in &results.stuck {
        lines.push(stuck.to_string());
    }
    if !results.stuck.is_empty() {
        lines.push(format!(
            "the nodes had {} to respond after the last fault ended",
            about(run.case.time_to_come_back())
        ));
    }
    // A line feed in a quoted error would let the program forge a line of this summary.
    lines.iter().map(|line| shown(line, usize::MAX)).collect::<Vec<_>>().join("\n            ")
}

/// What a run was drawn with that its command does not say.
fn circumstances(case: &Case) -> Vec<String> {
    let mut description = Vec::new();
    if !case.swarm.is_empty() {
        let members = case.swarm.iter().map(|member| format!("{} every {} s", member.nemesis, member.every_s()));
        description.push(format!("swarm: {}", members.collect::<Vec<_>>().join(", ")));
    }
    if !case.dead.is_empty() {
        description.push(format!("{} stayed down after the workload ended", case.dead.join(", ")));
    }
    description.extend(case.slow_disks().map(|disks| format!("slow disks for the entire run: {disks}")));
    let beyond = case.beyond();
    if !beyond.is_empty() {
        description.push(format!(
            "faults that `{}` does not claim to tolerate: {}",
            case.system.name,
            beyond.join(", ")
        ));
    }
    description
}

/// How many of the missing goals are named.
const MOST_NAMED: usize = 12;

/// What the runs covered together, and with `--require-coverage` what they did not. Whether that is required and missing.
fn tell_coverage(finished: &[Finished], require: bool) -> bool {
    let mut all = Coverage::default();
    for run in finished {
        all.add(&run.coverage);
    }
    let lines = if require || is_verbose() { all.lines() } else { Vec::new() };
    for (at, line) in lines.iter().enumerate() {
        say(&format!("{:<8}{line}", if at == 0 { "covered" } else { "" }));
    }
    let missing = all.missing();
    if !require || missing.is_empty() {
        return false;
    }
    let named = missing.iter().take(MOST_NAMED).cloned().collect::<Vec<_>>().join("; ");
    let more = missing.len().saturating_sub(MOST_NAMED);
    let more = if more > 0 { format!("; and {more} more") } else { String::new() };
    say(&format!("missing {named}{more}"));
    say("inconclusive: --require-coverage was not met; run more seeds or choose faults that reach the missing targets");
    true
}
