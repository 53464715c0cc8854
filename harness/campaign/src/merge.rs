//! Merges the directories of a campaign's shards into the output that a single machine would have produced. A truncated
//! shard contributes its complete runs, and does not prevent the other shards from being merged.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use super::accepted::KnownIssue;
use super::clock::BudgetClock;
use super::finish::Finalizer;
use super::folder::{self, JOURNAL_FILE, RESULTS_FILE, SPEC_FILE};
use super::lock::lock;
use super::outcome::{Gaps, KnownBugs, Outcome};
use super::regressions::Regression;
use super::run::Event;
use super::shard::Shard;
use super::since::EarlierCampaign;
use super::spec::Spec;
use super::{CampaignError, archives, journal};
use crate::jobs::Jobs;
use crate::untrusted;

/// Merges `shards` into the directory `out`. `accepted` lists the known issues.
///
/// The outcome names any missing shards. It also lists the changes since the campaign in the directory `since`, which
/// defaults to the previous campaign in the same location.
pub fn merge(
    shards: &[PathBuf],
    out: &Path,
    accepted: Vec<KnownIssue>,
    since: Option<&Path>,
    jobs: &Jobs<'_>,
    on_event: &mut dyn FnMut(Event<'_>),
) -> Result<Outcome, CampaignError> {
    let mut usable_shards = Vec::new();
    for shard in shards {
        match spec_error(shard) {
            Some(reason) => on_event(Event::LeftOut(shard, &reason)),
            None => usable_shards.push(shard.clone()),
        }
    }
    if let (true, Some(first)) = (usable_shards.is_empty(), shards.first()) {
        folder::read_spec(first)?;
    }
    let (spec, parts) = read_shards(&usable_shards)?;
    if shards.iter().any(|shard| is_same_path(shard, out)) {
        let message = format!("{} is one of the shards; choose a different --out", out.display());
        return Err(CampaignError::Unusable(message));
    }
    let since = since.map(EarlierCampaign::read).transpose()?;
    let _lock = lock(out)?;
    archives::archive(out)?;
    let runs: Vec<PathBuf> = usable_shards.iter().map(|shard| shard.join(JOURNAL_FILE)).collect();
    let read_errors =
        journal::join(&runs, &out.join(JOURNAL_FILE)).map_err(|error| CampaignError::Unusable(error.to_string()))?;
    folder::write_atomic(out, SPEC_FILE, &folder::spec_json(&spec))?;
    let mut gaps =
        Gaps { shards: missing_shards(&parts), cut_short: read_errors.iter().map(ToString::to_string).collect() };
    let regressions = collect_regressions(&parts, &spec, &mut gaps);
    let clock = BudgetClock::new(&spec);
    let finish = Finalizer {
        spec: &spec,
        dir: out,
        shard_dirs: &usable_shards,
        jobs,
        clock: &clock,
        baseline: since,
        interrupted: None,
    };
    finish.run(KnownBugs { regressions, accepted }, gaps, on_event)
}

fn is_same_path(path: &Path, other: &Path) -> bool {
    match (path.canonicalize(), other.canonicalize()) {
        (Ok(path), Ok(other)) => path == other,
        _ => false,
    }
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
fn read_shards(folders: &[PathBuf]) -> Result<(Spec, Vec<ShardDir<'_>>), CampaignError> {
    let mut campaign: Option<(Spec, u64)> = None;
    let mut parts: Vec<ShardDir<'_>> = Vec::new();
    for dir in folders {
        let spec = folder::read_spec(dir)?;
        let shard_error = |reason: String| CampaignError::Unusable(format!("{}: {reason}", dir.display()));
        if parts.iter().any(|(existing, _)| existing.index() == spec.shard.index()) {
            return Err(shard_error(format!("shard {} was given twice", spec.shard)));
        }
        parts.push((spec.shard, dir));
        let (shard_count, spec) = (spec.shard.count(), Spec { shard: Shard::default(), ..spec });
        match &campaign {
            None => campaign = Some((spec, shard_count)),
            Some((existing, parts)) if existing.is_same_as(&spec) && *parts == shard_count => {}
            Some(_) => {
                return Err(shard_error(format!(
                    "this shard and {} belong to different campaigns",
                    folders[0].display()
                )));
            }
        }
    }
    let (spec, _) =
        campaign.ok_or_else(|| CampaignError::Unusable("none of these directories contains a campaign".into()))?;
    Ok((spec, parts))
}

/// Returns the names of the missing shards, such as `2/3`.
fn missing_shards(parts: &[ShardDir<'_>]) -> Vec<String> {
    let present_parts: BTreeSet<u64> = parts.iter().map(|(shard, _)| shard.index()).collect();
    let shard_count = parts.first().map_or(0, |(shard, _)| shard.count());
    (1..=shard_count).filter(|part| !present_parts.contains(part)).map(|part| format!("{part}/{shard_count}")).collect()
}

/// Returns the regression test results, which come from the first shard.
///
/// Also adds unfinished shards to `gaps`, unless their missing runs already reveal that they did not finish.
fn collect_regressions(parts: &[ShardDir<'_>], spec: &Spec, gaps: &mut Gaps) -> Vec<Regression> {
    let mut regressions = Vec::new();
    for (shard, dir) in parts {
        let path = dir.join(RESULTS_FILE);
        let is_first = shard.index() == 1;
        match untrusted::read_json::<Outcome>(&path) {
            Ok(outcome) if is_first => regressions = outcome.regressions,
            Err(_) if is_first => {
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
