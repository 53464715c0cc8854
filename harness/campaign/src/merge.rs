//! Joining the folders of the shards of a campaign to that of the whole, as one machine would have written it. Of a shard that was torn
//! counts what is whole: it is no reason to lose the others.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use super::accepted::Accepted;
use super::clock::Clock;
use super::finish::Finish;
use super::folder::{self, CAMPAIGN, RESULTS, RUNS};
use super::lock::lock;
use super::outcome::{Gaps, Known, Outcome};
use super::regressions::Regression;
use super::run::Event;
use super::shard::Shard;
use super::since::Earlier;
use super::spec::Spec;
use super::{CampaignError, earlier, journal};
use crate::jobs::Jobs;
use crate::untrusted;

/// Joins `shards` in the folder `out`, where these findings are `accepted`; shards that are missing are named in what it comes to, and
/// what is new since the campaign in the folder `since`, or else since the last one in the same place.
pub fn merge(
    shards: &[PathBuf],
    out: &Path,
    accepted: Vec<Accepted>,
    since: Option<&Path>,
    jobs: &Jobs<'_>,
    watch: &mut dyn FnMut(Event<'_>),
) -> Result<Outcome, CampaignError> {
    let mut whole = Vec::new();
    for shard in shards {
        match torn(shard) {
            Some(why) => watch(Event::LeftOut(shard, &why)),
            None => whole.push(shard.clone()),
        }
    }
    if let (true, Some(first)) = (whole.is_empty(), shards.first()) {
        folder::read(first)?;
    }
    let (spec, parts) = parts(&whole)?;
    if shards.iter().any(|shard| is_same(shard, out)) {
        let what = format!("{} is one of the shards; choose a different --out", out.display());
        return Err(CampaignError::Unusable(what));
    }
    let since = since.map(Earlier::read).transpose()?;
    let _lock = lock(out)?;
    earlier::set_aside(out)?;
    let runs: Vec<PathBuf> = whole.iter().map(|shard| shard.join(RUNS)).collect();
    let cut = journal::join(&runs, &out.join(RUNS)).map_err(|error| CampaignError::Unusable(error.to_string()))?;
    folder::put(out, CAMPAIGN, &folder::json(&spec))?;
    let mut gaps = Gaps { shards: missing(&parts), cut_short: cut.iter().map(ToString::to_string).collect() };
    let regressions = results(&parts, &spec, &mut gaps);
    let clock = Clock::new(&spec);
    let finish = Finish { spec: &spec, folder: out, others: &whole, jobs, clock: &clock, since, interrupted: None };
    finish.run(Known { regressions, accepted }, gaps, watch)
}

fn is_same(one: &Path, other: &Path) -> bool {
    match (one.canonicalize(), other.canonicalize()) {
        (Ok(one), Ok(other)) => one == other,
        _ => false,
    }
}

/// A shard, and its folder.
type Part<'a> = (Shard, &'a Path);

/// Why nobody knows which shard is in a folder: what says it is not there, or cut off.
fn torn(folder: &Path) -> Option<String> {
    let named = untrusted::json::<serde_json::Value>(&folder.join(CAMPAIGN));
    named.err().filter(|_| folder.is_dir()).map(|error| format!("{CAMPAIGN}: {error}"))
}

/// The campaign that all are shards of, each another one; and which each is.
fn parts(folders: &[PathBuf]) -> Result<(Spec, Vec<Part<'_>>), CampaignError> {
    let mut whole: Option<(Spec, u64)> = None;
    let mut parts: Vec<Part<'_>> = Vec::new();
    for folder in folders {
        let spec = folder::read(folder)?;
        let named = |what: String| CampaignError::Unusable(format!("{}: {what}", folder.display()));
        if parts.iter().any(|(known, _)| known.part() == spec.shard.part()) {
            return Err(named(format!("shard {} was given twice", spec.shard)));
        }
        parts.push((spec.shard, folder));
        let (of, spec) = (spec.shard.of(), Spec { shard: Shard::default(), ..spec });
        match &whole {
            None => whole = Some((spec, of)),
            Some((known, parts)) if known.is_same_as(&spec) && *parts == of => {}
            Some(_) => {
                return Err(named(format!("this shard and {} belong to different campaigns", folders[0].display())));
            }
        }
    }
    let (spec, _) =
        whole.ok_or_else(|| CampaignError::Unusable("none of these directories contains a campaign".into()))?;
    Ok((spec, parts))
}

/// The shards that are not there.
fn missing(parts: &[Part<'_>]) -> Vec<String> {
    let there: BTreeSet<u64> = parts.iter().map(|(shard, _)| shard.part()).collect();
    let of = parts.first().map_or(0, |(shard, _)| shard.of());
    (1..=of).filter(|part| !there.contains(part)).map(|part| format!("{part}/{of}")).collect()
}

/// What the kept capsules came to, which were replayed with the first shard. A shard that did not come to its end is reported, unless that
/// its runs are missing says so.
fn results(parts: &[Part<'_>], spec: &Spec, gaps: &mut Gaps) -> Vec<Regression> {
    let mut regressions = Vec::new();
    for (shard, folder) in parts {
        let path = folder.join(RESULTS);
        let is_first = shard.part() == 1;
        match untrusted::json::<Outcome>(&path) {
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
