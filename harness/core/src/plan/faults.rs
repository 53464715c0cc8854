//! The faults of a plan: drawn by the nemeses that were asked for, or by a swarm of those that the system tolerates.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use netsplit_nemesis::leader::LEADER;
use netsplit_nemesis::lone_host::cut_from_clients;
use netsplit_nemesis::message_faults::{DUPLICATION, LOSS, REORDERING};
use netsplit_nemesis::swarm::{self, Member, SWARM};
use netsplit_nemesis::target::some;
use netsplit_nemesis::uneven_disks::{self, BUSY_DISKS, UNEVEN_DISKS};
use netsplit_nemesis::{Cluster, Nemesis, Phase, Schedule, lengths};
use netsplit_runtime::node::dice::dice;
use netsplit_runtime::system::System;
use rand::seq::IndexedRandom;

use crate::deployment::Server;
use crate::plan::Config;
use crate::registry::{Registry, Unknown};

/// What is drawn for a plan.
pub(crate) struct Faults {
    /// The members of its swarm, if it has one.
    pub(crate) swarm: Vec<Member>,
    /// The faults, in milliseconds since the beginning of the main phase.
    pub(crate) schedule: Schedule,
    /// The nodes that never come back.
    pub(crate) dead: Vec<String>,
    /// How long a sync takes on nodes whose disks are slower than usual, in milliseconds.
    pub(crate) syncs_ms: BTreeMap<String, u64>,
}

impl Faults {
    /// The faults of `seed`.
    pub(crate) fn draw(
        seed: u64,
        config: &Config,
        system: &System,
        cluster: &Cluster,
        registry: &Registry,
    ) -> Result<Faults, Unknown> {
        let named = registry.nemeses_named(&config.nemesis)?;
        let swarms = named.iter().any(|nemesis| nemesis.name == SWARM.name);
        let swarm = if swarms { draw_swarm(seed, system, config.beyond, registry) } else { Vec::new() };
        let calm_permille = registry.deployment().settings().calm_permille;
        let usual = |nemesis: &&'static Nemesis| (*nemesis, calm_permille);
        let member = |member: &Member| {
            let nemesis = registry.nemesis(&member.nemesis).expect("the swarm only has registered nemeses");
            (nemesis, member.calm_permille)
        };
        let nemeses: Vec<(&Nemesis, u32)> = named.iter().map(usual).chain(swarm.iter().map(member)).collect();
        let timeouts = registry.deployment().server().map(Server::timeouts);
        let schedule = schedule(seed, &nemeses, cluster, config.time_limit, timeouts.as_deref());
        let dead = if config.core { draw_dead(seed, cluster) } else { Vec::new() };
        let disks = named.iter().find(|nemesis| [UNEVEN_DISKS.name, BUSY_DISKS.name].contains(&nemesis.name));
        let draw_syncs = |disks: &&Nemesis| uneven_disks::draw(&mut dice(seed, disks.name), cluster, disks);
        let syncs_ms = disks.map(draw_syncs).unwrap_or_default();
        Ok(Faults { swarm, schedule, dead, syncs_ms })
    }
}

/// Inside what the system tolerates: the families of one of its claims. Beyond it: all families.
fn draw_swarm(seed: u64, system: &System, beyond: bool, registry: &Registry) -> Vec<Member> {
    let mut dice = dice(seed, SWARM.name);
    let allowed: BTreeSet<&str> = if beyond {
        registry.nemeses().iter().flat_map(|nemesis| nemesis.families.iter().copied()).collect()
    } else {
        let claim = system.claims.choose(&mut dice);
        claim.into_iter().flat_map(|claim| claim.under.iter().copied()).collect()
    };
    let allowed: BTreeSet<&str> = allowed.into_iter().filter(|family| *family != "none").collect();
    let mut members = swarm::draw(&mut dice, &allowed, &registry.nemeses_of_swarms());
    let is_hidden = |member: &Member| HIDDEN_BY_TCP.iter().any(|hidden| hidden.name == member.nemesis);
    if system.redis.is_some() && !members.is_empty() && members.iter().all(is_hidden) && allowed.contains(LOSS.name) {
        members.push(Member { nemesis: LOSS.name.to_owned(), calm_permille: 1000 });
    }
    members
}

/// What nobody sees of TCP, over which nodes speak to Redis: a run under these alone could show nothing.
const HIDDEN_BY_TCP: [Nemesis; 2] = [DUPLICATION, REORDERING];

/// All nodes but a random least majority.
fn draw_dead(seed: u64, cluster: &Cluster) -> Vec<String> {
    let nodes = cluster.nodes.len();
    some(&mut dice(seed, "core"), &cluster.nodes, nodes - (nodes / 2 + 1))
}

/// Every nemesis draws from its own stream, so that adding one leaves the others' faults as they are. With `timeouts` they last
/// as long as real servers need.
pub(crate) fn schedule(
    seed: u64,
    nemeses: &[(&Nemesis, u32)],
    cluster: &Cluster,
    length: Duration,
    timeouts: Option<&[Duration]>,
) -> Schedule {
    let mut schedule: Schedule = nemeses
        .iter()
        .flat_map(|(nemesis, calm_permille)| {
            let phase = Phase { length, calm_permille: *calm_permille };
            let rng = &mut dice(seed, nemesis.name);
            // Of a server that can't be asked who leads, it is the node that last acknowledged a write.
            let leads = cluster.leads || timeouts.is_some() && cluster.nodes.len() > 1 && nemesis.name == LEADER.name;
            let drawn = (nemesis.schedule)(rng, &Cluster { leads, ..cluster.clone() }, phase);
            match timeouts {
                Some(timeouts) => lengths::varied(rng, nemesis, drawn, timeouts, length),
                None => drawn,
            }
        })
        .collect();
    if let [host] = cluster.hosts().as_slice() {
        schedule = cut_from_clients(schedule, host);
    }
    schedule.sort_by_key(|step| step.at_ms);
    for (id, step) in schedule.iter_mut().enumerate() {
        step.id = u32::try_from(id).expect("a schedule is short");
    }
    schedule
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;
    use std::time::Duration;

    use crate::plan::case::Case;
    use crate::plan::{Config, Plan};
    use crate::registry::Registry;
    use crate::simulate;

    #[test]
    fn no_mix_of_a_system_on_redis_is_of_what_tcp_hides_alone() {
        let registry = Registry::builtin();
        let mixes =
            (0..300).map(|seed| super::draw_swarm(seed, &netsplit_systems::shortener::redis::REDIS, false, &registry));
        let mut mended = 0;
        for mix in mixes {
            let names: Vec<&str> = mix.iter().map(|member| member.nemesis.as_str()).collect();
            let hidden = names.iter().filter(|name| ["reordering", "duplication"].contains(name)).count();
            assert!(hidden == 0 || hidden < names.len(), "{names:?}");
            mended += u32::from(hidden > 0 && hidden + 1 == names.len() && names.last() == Some(&"loss"));
        }
        assert!(mended > 0, "no seed needed the extra `loss` nemesis");
    }

    #[test]
    fn who_writes_to_redis_waits_for_its_disk() {
        let quickest_ms = |redis_ms: u64| {
            let config = Config {
                workload: "set".into(),
                nemesis: "none".into(),
                time_limit: Duration::from_secs(2),
                ..Config::default()
            };
            let case = Case::draw(1, &config, &Registry::builtin()).expect("the names are known");
            let syncs_ms = BTreeMap::from([("redis".to_owned(), redis_ms)]);
            let case = case.with(Plan { syncs_ms, ..case.plan.clone() }).expect("a slow disk is valid");
            let history = simulate::run(&case).expect("the simulated Redis needs no engine").history;
            let operations = history.operations().expect("every completion has an invocation");
            let adds = operations.iter().filter(|operation| &*operation.invocation.f == "add");
            let took =
                adds.filter_map(|add| Some(add.completion?.time.saturating_sub(add.invocation.time).as_millis()));
            took.min().expect("the workload has adds")
        };
        let (fast_ms, slow_ms) = (quickest_ms(6), quickest_ms(50));
        assert!(fast_ms < 50 && slow_ms >= 50, "{fast_ms} and {slow_ms} ms");
    }

    #[test]
    fn a_node_with_a_slower_disk_answers_writes_later_and_no_other_does() {
        let config = Config {
            system: "crdt".into(),
            workload: "set".into(),
            nemesis: "uneven-disks".into(),
            time_limit: Duration::from_secs(3),
            ..Config::default()
        };
        let case = Case::draw(1, &config, &Registry::builtin()).expect("the names are known");
        assert!(!case.syncs_ms.is_empty(), "`uneven-disks` slows some disks");
        let syncs_ms = BTreeMap::from([("n2".to_owned(), 60)]);
        let case = case.with(Plan { syncs_ms, ..case.plan.clone() }).expect("a slow disk is valid");
        let recording = simulate::run(&case).expect("the system needs no engine");
        let operations = recording.history.operations().expect("every completion has an invocation");
        let mut quickest: BTreeMap<&str, Duration> = BTreeMap::new();
        for operation in operations.iter().filter(|operation| &*operation.invocation.f == "add") {
            let (Some(node), Some(completion)) = (&operation.invocation.node, operation.completion) else { continue };
            let took = completion.time.saturating_sub(operation.invocation.time);
            quickest.entry(node).and_modify(|least| *least = took.min(*least)).or_insert(took);
        }
        for node in &case.nodes {
            let (took, slow) = (quickest[node.as_str()], case.syncs_ms.get(node).copied());
            // A request takes at most three ticks each way.
            let usual = Duration::from_millis(slow.unwrap_or(6))..Duration::from_millis(slow.unwrap_or(6) + 40);
            assert!(usual.contains(&took), "{node}, with an fsync latency of {slow:?} ms, responded after {took:?}");
        }
    }
}
