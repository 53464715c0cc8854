//! Replaying a kept plan and its shifts, and what all those runs together say of the bug.

use std::path::Path;
use std::sync::Mutex;

use super::Kept;
use super::shifts::{count, names, shifted};
use crate::again::Caller;
use crate::capsule::Bug;
use crate::capsule::Capsule;
use crate::judge::Overall;
use crate::judge::signature::Signature;
use crate::pipeline::Trial;
use crate::plan::case::Case;
use crate::simulate::redis_kind::NoRedis;

/// A kept plan that was run with its shifts.
#[derive(Clone, Debug)]
pub struct Replayed {
    /// What became of it.
    pub kept: Kept,
    /// The run of the plan itself.
    pub own: Trial,
    /// The first shift that shows the bug, and its run; 0 is the plan itself.
    pub shown: Option<(u64, Trial)>,
    /// What that run shows: the bug that the capsule is kept for, or else the first that breaks a promise.
    pub signature: Option<Signature>,
    /// How many runs there are, the plan's own among them.
    pub runs: u64,
    /// What the run that came the furthest lacks of the state in which the bug appeared.
    lacks: Vec<String>,
    verdicts: (Overall, Overall),
    commit: Option<String>,
}

/// Runs a kept capsule's plan and its shifts, `jobs` at a time, until one shows the bug; `alive` is called after every run.
/// The result is the same for any number of jobs.
pub fn replayed(capsule: &Capsule, case: &Case, jobs: usize, alive: &(dyn Fn() + Sync)) -> Result<Replayed, NoRedis> {
    let own = Trial::of(case.clone())?;
    alive();
    // Earlier versions kept a plan without saying for what: then all that breaks a promise counts.
    let bug = capsule.bug.clone().unwrap_or_default();
    let (was, is) = (capsule.verdict, own.results.overall);
    let is_same = was == is && own.results.digest == capsule.digest;
    let is_worse = is > was && matches!(is, Overall::Invalid | Overall::Liveness);
    let (mut shown, mut lacks) = (None, if is_same { Vec::new() } else { bug.lacks(&own) });
    let mut runs = 1;
    if bug.is_shown(&own) || is_worse {
        shown = Some((0, own.clone()));
    } else {
        let ticks = u64::try_from(own.results.simulated.as_millis()).unwrap_or(u64::MAX) / case.tick_ms;
        runs = count(ticks.saturating_mul(case.nodes.len() as u64).saturating_add(own.results.messages));
        for (number, run) in shifts(case, &bug, runs, jobs, alive)? {
            match run {
                Run::Shows(trial) => shown = Some((number, *trial)),
                Run::Lacks(less) if less.len() < lacks.len() => lacks = less,
                Run::Lacks(_) => {}
            }
        }
    }
    let kept = match shown {
        Some(_) => Kept::Broken,
        None if is_same => Kept::Same,
        None if lacks.is_empty() => Kept::Differs,
        None => Kept::Unreached,
    };
    let signature = shown.as_ref().and_then(|(_, trial)| {
        let all = trial.signatures();
        all.iter().find(|one| Some(*one) == bug.signature.as_ref()).or(all.first()).cloned()
    });
    Ok(Replayed { kept, own, shown, signature, runs, lacks, verdicts: (was, is), commit: bug.commit })
}

/// What a shifted run comes to.
enum Run {
    Shows(Box<Trial>),
    Lacks(Vec<String>),
}

/// What the workers share.
struct Shared {
    next: u64,
    is_shown: bool,
    ended: Vec<(u64, Run)>,
    error: Option<NoRedis>,
}

/// The runs of the shifts from 1 on, in their order, up to the first that shows the bug. They are handed out in order, and none
/// after the first success: all before it are then under way.
fn shifts(
    case: &Case,
    bug: &Bug,
    count: u64,
    jobs: usize,
    alive: &(dyn Fn() + Sync),
) -> Result<Vec<(u64, Run)>, NoRedis> {
    let shared = Mutex::new(Shared { next: 1, is_shown: false, ended: Vec::new(), error: None });
    let work = || {
        loop {
            let number = {
                let mut shared = shared.lock().expect("no worker panics");
                if shared.is_shown || shared.error.is_some() || shared.next >= count {
                    return;
                }
                shared.next += 1;
                shared.next - 1
            };
            // A shift that no plan may have is none.
            let Ok(case) = case.with(shifted(case, number)) else { continue };
            let names = names(&case, number);
            let ended = Trial::of(case);
            alive();
            let mut shared = shared.lock().expect("no worker panics");
            match ended {
                Ok(trial) if bug.is_shown(&trial) => {
                    shared.is_shown = true;
                    shared.ended.push((number, Run::Shows(Box::new(trial))));
                }
                Ok(trial) => shared.ended.push((number, Run::Lacks(bug.of_others(&names).lacks(&trial)))),
                Err(error) => shared.error = Some(error),
            }
        }
    };
    std::thread::scope(|scope| {
        for _ in 0..jobs.max(1) {
            scope.spawn(work);
        }
    });
    let Shared { mut ended, error, .. } = shared.into_inner().expect("no worker panics");
    if let Some(error) = error {
        return Err(error);
    }
    ended.sort_by_key(|(number, _)| *number);
    let first = ended.iter().position(|(_, run)| matches!(run, Run::Shows(_)));
    ended.truncate(first.map_or(ended.len(), |first| first + 1));
    Ok(ended)
}

impl Replayed {
    /// What there is to say of the capsule in `file`, and what to do; nothing if it is as it was.
    pub fn why(&self, file: &Path) -> String {
        let (file, (was, is)) = (file.display(), self.verdicts);
        let since = self.commit.as_ref().map(|commit| format!(" (recorded at commit {commit})")).unwrap_or_default();
        match (&self.shown, self.kept) {
            (Some((number, _)), _) => {
                let what = self.signature.as_ref().map_or_else(|| is.label().to_owned(), ToString::to_string);
                let place = if *number == 0 { String::new() } else { format!(" in variation {number}") };
                let see = Caller::here().command(&format!("replay {file} --shift {number}"));
                format!("{what} reproduces{place}{since}; to see it, run `{see}`")
            }
            (None, Kept::Unreached) => format!(
                "none of {} runs reached the conditions that triggered the bug{since}: {}. If this change is intended, \
                 run `netsplit campaign --renew`. Otherwise, record a new regression test",
                self.runs,
                self.lacks.join("; ")
            ),
            (None, Kept::Differs) => {
                let verdict = if was == is {
                    String::new()
                } else {
                    format!(" and the verdict went from {} to {}", was.label(), is.label())
                };
                format!("the trace has changed{since}{verdict}, but the bug did not reproduce in {} runs", self.runs)
            }
            (None, _) => String::new(),
        }
    }
}
