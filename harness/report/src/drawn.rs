//! The command that draws the plan of a run, for other systems and other seeds too.

use std::time::Duration;

use crate::again::Caller;
use crate::deployment::Runs;
use crate::plan::case::Case;
use crate::plan::{Config, LinkLatency};

/// What a command of other runs has in common with the run that is described.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Likeness {
    /// All but what the command changes.
    Same,
    /// Its workload and its families of faults: the plan itself was cut down, or written by hand, and no command draws it.
    OfItsKind,
}

/// The command that draws this plan for another system or other seeds, or where none does, plans of its kind; `None` if an
/// untrusted plan says of its faults what no command could.
pub(super) fn command(case: &Case, system: &str, seeds: &str) -> Option<(Likeness, String)> {
    let nemeses = case.registry.nemeses_named(&case.nemesis).ok()?;
    let nemeses: Vec<&str> = nemeses.iter().map(|nemesis| nemesis.name).collect();
    let config = config(case);
    let likeness = if config.is_some() { Likeness::Same } else { Likeness::OfItsKind };
    let size = config.as_ref().map(|config| (config.time_limit, config.rate, config.clients));
    let deployment = case.deployment();
    let runs = Runs { size, nemesis: &nemeses.join(","), seeds };
    if let Some(line) = deployment.message_protocol().and_then(|protocol| protocol.command(&runs)) {
        return Some((likeness, line));
    }
    let kind =
        format!("run {} --workload {} --nemesis {}", case.system_flags(system), case.workload.name, nemeses.join(","));
    let caller = Caller::of(system);
    let flags = config.map(|config| config.flags(&case.registry)).unwrap_or_default();
    Some((likeness, caller.run(&format!("{kind}{flags}"), seeds)))
}

/// The configuration that a plan was drawn from; `None` if drawing does not give the plan.
fn config(case: &Case) -> Option<Config> {
    let length_ms = case.length_ms.checked_sub(case.start_ms).filter(|length_ms| *length_ms > 0)?;
    let (operations, asked_ms) = asked(case);
    let rate = |operations: u64| u32::try_from((operations * 1000 + asked_ms / 2) / asked_ms.max(1)).ok();
    let config = Config {
        system: case.system.name.into(),
        workload: case.workload.name.into(),
        nemesis: case.nemesis.clone(),
        nodes: case.asked_nodes().len(),
        clients: case.scripts.len(),
        time_limit: Duration::from_millis(length_ms),
        rate: rate(operations)?,
        redis: case.redis,
        beyond: false,
        core: !case.dead.is_empty(),
        latency: latency(case),
    };
    // A gap between two operations is whole microseconds long, so that there may be one more than the rate says.
    let slower = Config { rate: rate(operations.saturating_sub(1))?, ..config.clone() };
    let usual = Config { rate: Config::default().rate, ..config.clone() };
    let of_seed = Config { clients: config.clients, ..config.clone().with_load_of(case.seed, &case.registry) };
    let all = case.scripts.iter().map(Vec::len).sum::<usize>() as u64;
    let steady = Config { rate: u32::try_from(all * 1000 / length_ms).ok()?, ..config.clone() };
    let beyond = |config: &Config| Config { beyond: !case.swarm.is_empty(), ..config.clone() };
    let within = [usual, of_seed, steady, config, slower];
    let unclaimed = within.each_ref().map(beyond);
    within
        .into_iter()
        .chain(unclaimed)
        .find(|config| Case::draw(case.seed, config, &case.registry).is_ok_and(|drawn| drawn.plan == case.plan))
}

/// How many operations there are, and for how long clients ask, in milliseconds: where they rest now and then, all gaps but the long ones.
fn asked(case: &Case) -> (u64, u64) {
    let mut times: Vec<u64> = case.scripts.iter().flatten().map(|planned| planned.at_ms).collect();
    times.sort_unstable();
    let mut gaps: Vec<u64> = times.windows(2).map(|pair| pair[1] - pair[0]).collect();
    gaps.sort_unstable();
    let longest = gaps.get(gaps.len() / 2).map_or(0, |usual| 4 * usual + 1);
    gaps.retain(|gap| *gap <= longest);
    (gaps.len() as u64, gaps.iter().sum())
}

/// The usual one, if all links are as if drawn from it, else the narrowest that has all.
fn latency(case: &Case) -> LinkLatency {
    let usual = LinkLatency::default();
    let taken = || case.latencies.iter().map(|link| link.ms);
    let (least_ms, most_ms) = (taken().min().unwrap_or(usual.least_ms), taken().max().unwrap_or(usual.most_ms));
    if least_ms >= usual.least_ms && most_ms <= usual.most_ms { usual } else { LinkLatency { least_ms, most_ms } }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::registry::Registry;

    #[test]
    fn a_drawn_plan_has_the_command_that_draws_it_and_a_changed_one_has_not() {
        for (workload, nemesis, core, seconds) in [
            ("register", "partition", false, 3),
            ("retarget", "swarm", true, 3),
            ("register", "partition,lull", false, 5),
        ] {
            let time_limit = Duration::from_secs(seconds);
            let config =
                Config { workload: workload.into(), nemesis: nemesis.into(), time_limit, core, ..Config::default() };
            let mut case = Case::draw(4, &config, &Registry::builtin()).unwrap();
            let (likeness, shown) = command(&case, "redis", "4").unwrap();
            assert_eq!(likeness, Likeness::Same);
            assert!(shown.contains(&format!("--duration {seconds}s")) && shown.contains("--core") == core, "{shown}");
            assert!(
                !shown.contains("--nodes") && !shown.contains("--rate"),
                "default options must be omitted: {shown}"
            );
            case.plan.scripts[0].pop();
            let kind = format!("netsplit run redis --workload {workload} --nemesis {nemesis} --seed 4");
            assert_eq!(command(&case, "redis", "4"), Some((Likeness::OfItsKind, kind)));
        }
    }
}
