//! Merges the directories of a campaign's shards into the output that a single machine would have produced. A truncated
//! shard contributes its complete runs, and does not prevent the other shards from being merged.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use crate::event::Event;
use crate::execution::clock::BudgetClock;
use crate::execution::directory::{self, JOURNAL_FILE, RESULTS_FILE, SPEC_FILE};
use crate::execution::lock::lock_dir;
use crate::execution::session::{Ending, Session};
use crate::execution::{archives, journal};
use crate::finalize::Finalizer;
use crate::findings::changes::EarlierCampaign;
use crate::findings::code::Code;
use crate::findings::known_issues::KnownIssue;
use crate::findings::outcome::{KnownBugs, MissingParts, Outcome};
use crate::jobs::Jobs;
use crate::regressions::Regression;
use crate::specification::shard::Shard;
use crate::specification::spec::Spec;
use crate::{CampaignError, Result, untrusted};

/// Merges `shard_dirs` into the directory `output_dir`. `known_issues` lists the known issues.
///
/// The outcome names any missing shards. It also lists the changes since the campaigns in `baseline`, oldest first. The
/// default is the previous campaign in the same location.
pub fn merge(
    shard_dirs: &[PathBuf],
    output_dir: &Path,
    known_issues: Vec<KnownIssue>,
    baseline: &[PathBuf],
    jobs: &Jobs<'_>,
    on_event: &mut dyn FnMut(Event<'_>),
) -> Result<Outcome> {
    let mut usable_shards = Vec::new();
    for shard in shard_dirs {
        match spec_error(shard) {
            Some(reason) => on_event(Event::LeftOut(shard, &reason)),
            None => usable_shards.push(shard.clone()),
        }
    }
    if let (true, Some(first)) = (usable_shards.is_empty(), shard_dirs.first()) {
        directory::read_spec(first)?;
    }
    let code = read_code(&usable_shards)?;
    let (mut spec, loaded_shards) = read_shards(&usable_shards)?;
    spec.cluster.iter_mut().for_each(netsplit_programs::config_types::ProgramCluster::restore_external_values);
    if shard_dirs.iter().any(|shard| is_same_path(shard, output_dir)) {
        let message = format!("{} is one of the shards; choose a different --out", output_dir.display());
        return Err(CampaignError::Unusable(message));
    }
    let baseline = EarlierCampaign::read_baseline(baseline)?;
    let _lock = lock_dir(output_dir)?;
    archives::archive(output_dir)?;
    let _claim = directory::claim(output_dir)?;
    let journal_paths: Vec<PathBuf> = usable_shards.iter().map(|shard| shard.join(JOURNAL_FILE)).collect();
    let read_errors = journal::merge_journals(&journal_paths, &output_dir.join(JOURNAL_FILE))
        .map_err(|error| CampaignError::Unusable(error.to_string()))?;
    directory::write_atomic(output_dir, directory::CODE_FILE, &code.to_json())?;
    directory::write_spec(output_dir, &spec)?;
    let mut gaps = MissingParts {
        shards: missing_shards(&loaded_shards),
        cut_short: read_errors.iter().map(ToString::to_string).collect(),
    };
    let regressions = collect_regressions(&loaded_shards, &spec, &mut gaps);
    let mut session = usable_shards.iter().filter_map(|dir| Session::read(dir)).reduce(|all, one| all.merge(&one));
    if let Some(session) = session.as_mut().filter(|session| {
        !gaps.shards.is_empty() || !gaps.cut_short.is_empty() && session.ending != Ending::Interrupted
    }) {
        session.ending = Ending::Unknown;
    }
    let clock = BudgetClock::new(&spec);
    let finalizer = Finalizer {
        spec: &spec,
        code,
        dir: output_dir,
        shard_dirs: &usable_shards,
        jobs,
        clock: &clock,
        baseline,
        interruption_reason: None,
        session,
        ignore_sometimes: false,
        require_coverage: false,
    };
    finalizer.run(KnownBugs { regressions, accepted: known_issues }, gaps, on_event)
}

/// Returns the identity of the code that all shards tested.
fn read_code(dirs: &[PathBuf]) -> Result<Code> {
    let code = dirs.first().map_or_default(|dir| Code::read(dir));
    for dir in dirs {
        if let Some(difference) = code.source_difference(&Code::read(dir)) {
            return Err(CampaignError::Unusable(format!(
                "{} tested other code than {}: {difference}; run all shards on one commit",
                dir.display(),
                dirs[0].display()
            )));
        }
    }
    Ok(code)
}

fn is_same_path(path: &Path, other: &Path) -> bool {
    path.canonicalize().is_ok_and(|path| other.canonicalize().is_ok_and(|other| path == other))
}

/// A shard and its directory.
type ShardDir<'a> = (Shard, &'a Path);

/// Returns the error message if a shard's directory exists, but its campaign specification is missing or truncated.
fn spec_error(dir: &Path) -> Option<String> {
    let spec_json = untrusted::read_json::<serde_json::Value>(&dir.join(SPEC_FILE));
    spec_json.err().filter(|_| dir.is_dir()).map(|error| format!("{SPEC_FILE}: {error}"))
}

/// Returns the specification of the whole campaign, and the shard in each directory. Fails if a shard is duplicated or
/// belongs to a different campaign.
fn read_shards(dirs: &[PathBuf]) -> Result<(Spec, Vec<ShardDir<'_>>)> {
    let Some((first_dir, other_dirs)) = dirs.split_first() else {
        return Err(CampaignError::Unusable("none of these directories contains a campaign".into()));
    };
    let mut campaign = directory::read_spec(first_dir)?;
    let first_shard = std::mem::take(&mut campaign.shard);

    let mut shards = vec![(first_shard, first_dir.as_path())];
    for dir in other_dirs {
        let mut spec = directory::read_spec(dir)?;
        let shard = std::mem::take(&mut spec.shard);
        if !campaign.is_same_as(&spec) || shard.count() != first_shard.count() {
            let reason = format!("this shard and {} belong to different campaigns", first_dir.display());
            return Err(CampaignError::at(dir, reason));
        }

        if shards.iter().any(|(existing, _)| existing.index() == shard.index()) {
            return Err(CampaignError::at(dir, format!("shard {shard} was given twice")));
        }

        // Shards that started on different days have no common date. Each capsule has its own.
        if let Some((cluster, other)) = campaign.cluster.as_mut().zip(spec.cluster) {
            cluster.date.take_if(|date| other.date.as_ref() != Some(date));
        }
        shards.push((shard, dir));
    }

    Ok((campaign, shards))
}

/// Returns the names of the missing shards, such as `2/3`.
fn missing_shards(shards: &[ShardDir<'_>]) -> Vec<String> {
    let present_indices: BTreeSet<u64> = shards.iter().map(|(shard, _)| shard.index()).collect();
    let shard_count = shards.first().map_or(0, |(shard, _)| shard.count());
    (1..=shard_count)
        .filter(|index| !present_indices.contains(index))
        .map(|index| format!("{index}/{shard_count}"))
        .collect()
}

/// Returns the regression test results, which come from the first shard.
///
/// Also adds unfinished shards to `gaps`, unless their missing runs already reveal that they did not finish.
fn collect_regressions(shards: &[ShardDir<'_>], spec: &Spec, gaps: &mut MissingParts) -> Vec<Regression> {
    let mut regressions = Vec::new();
    for (shard, dir) in shards {
        let path = dir.join(RESULTS_FILE);
        let is_first_shard = shard.index() == 1;

        let mut run_count = 0;
        journal::salvage(&dir.join(JOURNAL_FILE), |record| run_count += u64::from(!record.canary));
        gaps.cut_short.extend(Session::read(dir).and_then(|session| session.describe_missing_runs(dir, run_count)));

        match untrusted::read_json::<Outcome>(&path) {
            Ok(outcome) if is_first_shard => regressions = outcome.regressions,
            Err(_) if is_first_shard => {
                gaps.cut_short
                    .push(format!("shard {shard} did not finish, so the regression test results are missing"));
            }
            Err(_) if spec.budget_seconds.is_some() => {
                gaps.cut_short.push(format!("shard {shard} did not finish"));
            }
            _ => {}
        }
    }
    regressions
}
