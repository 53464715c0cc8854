//! Lists the placements of one fault.

use netsplit_nemesis::family::Family;
use netsplit_nemesis::operations::ROLLING_DEPLOY;
use netsplit_nemesis::{CutKind, Fault, NONE, Nemesis, Skew, Target};

use super::operations;
use crate::plan::BadConfig;
use crate::plan::case::Case;
use crate::plan::default_mix::claimed_operations;

/// The fault families that have placements, apart from the operations.
pub const FAMILIES: [&str; 5] = ["partition", "crash", "power-loss", "pause", "skew"];

/// The most nodes that get every placement. Each further node doubles the number of splits.
const MAX_EXHAUSTIVE_NODES: usize = 7;

/// The placements for a larger cluster.
const LARGE_CLUSTER_LIMIT: usize = 100;

/// The placements for real programs, whose runs are slow. Three hosts have 19.
const REAL_PROGRAM_LIMIT: usize = 20;

/// The step of a clock. It exceeds the time between any two requests for a key.
const SKEW_MS: i64 = 60_000;

/// An odd factor, which therefore permutes the splits. Its bits are those of the golden ratio, which mix the hosts well.
const SPLIT_FACTOR: u128 = 0x9e37_79b9_7f4a_7c15_f39c_c060_5ced_c835;

/// The faults that a search tries.
#[derive(Clone, Debug, Default)]
pub struct Placements {
    /// The faults, with the families in turn.
    pub faults: Vec<Fault>,
    /// The number of further placements, which exceed the limit.
    pub left_out: u128,
}

impl Placements {
    /// Lists the placements of `families` on the hosts of `case`.
    pub fn new(case: &Case, families: &[&str]) -> Placements {
        let hosts = case.fallible_hosts();
        let limit = match case.nodes.len() {
            _ if case.settings().has_expensive_runs => REAL_PROGRAM_LIMIT,
            ..=MAX_EXHAUSTIVE_NODES => usize::MAX,
            _ => LARGE_CLUSTER_LIMIT,
        };

        let mut faults = Vec::new();
        let mut total: u128 = 0;
        for &family in families {
            let of_family = match Family::from_name(family) {
                Some(Family::Partition) => splits(&hosts, limit),
                Some(operation) if Family::OPERATIONS.contains(&operation) => operations::placements(case, operation),
                _ => host_faults(family, &hosts),
            };
            let count = if family == "partition" { count_splits(&hosts) } else { of_family.len() as u128 };
            total = total.saturating_add(count);
            faults.extend(of_family.into_iter().enumerate());
        }

        // The families take turns, so that the limit drops none of them.
        faults.sort_by_key(|(turn, _)| *turn);
        faults.truncate(limit);
        Placements {
            left_out: total - faults.len() as u128,
            faults: faults.into_iter().map(|(_, fault)| fault).collect(),
        }
    }
}

/// Returns the families that can be injected into the nodes of `case`.
pub fn supported_families(case: &Case) -> impl Iterator<Item = &'static str> {
    FAMILIES.into_iter().filter(|family| case.node_kind().unsupported_reason(family).is_none())
}

/// Returns the families that `nemeses` names, or else those that the design of `case` claims to tolerate.
pub fn choose_families(case: &Case, nemeses: Option<&str>) -> Result<Vec<&'static str>, BadConfig> {
    let Some(nemeses) = nemeses else {
        let faults = supported_families(case).filter(|family| case.system.claim_under(&[family]).is_some());
        let is_operated = case.settings().varies_default_mix && case.dead.is_empty();
        let operations = claimed_operations(case.system).into_iter().filter(|_| is_operated);
        return Ok(faults.chain(operations.map(|nemesis| nemesis.families[0])).collect());
    };

    let names: Vec<&str> = case.registry.parse_nemesis_list(nemeses)?.into_iter().map(family_name).collect();
    let families: Vec<&str> = all_families().collect();
    if let Some(name) = names.iter().find(|name| **name != NONE.name && !families.contains(name)) {
        let reason = format!("the exhaustive search cannot place `{name}`; choose from {}", families.join(", "));
        return Err(BadConfig::Inconsistent(reason));
    }
    Ok(all_families().filter(|family| names.contains(family)).collect())
}

/// Returns every family that has placements.
pub fn all_families() -> impl Iterator<Item = &'static str> {
    FAMILIES.into_iter().chain(Family::OPERATIONS.map(Family::name))
}

/// Returns the name under which a search knows the faults of `nemesis`.
fn family_name(nemesis: &Nemesis) -> &'static str {
    if nemesis.name == ROLLING_DEPLOY.name { Family::Stop.name() } else { nemesis.name }
}

/// Returns the fault that powers `hosts` off.
pub fn power_loss(hosts: &[String]) -> Fault {
    Fault::PowerLoss { hosts: hosts.iter().cloned().map(Target::Host).collect(), torn_permille: 0 }
}

fn host_faults(family: &str, hosts: &[String]) -> Vec<Fault> {
    let mut faults = Vec::from_iter((family == "power-loss" && hosts.len() > 1).then(|| power_loss(hosts)));
    for host in hosts {
        let hosts = vec![Target::Host(host.clone())];
        match family {
            "crash" => faults.push(Fault::Crash { hosts }),
            "power-loss" => faults.push(Fault::PowerLoss { hosts, torn_permille: 0 }),
            "amnesia" => faults.push(Fault::Amnesia { hosts }),
            "pause" => faults.push(Fault::Pause { hosts }),
            _ => {
                faults
                    .extend([SKEW_MS, -SKEW_MS].map(|ms| Fault::Skew { hosts: hosts.clone(), clock: Skew::Jump(ms) }));
            }
        }
    }
    faults
}

/// A split is a nonempty set of hosts without the last one, as the bits of a number.
fn count_splits(hosts: &[String]) -> u128 {
    (1..hosts.len()).fold(0, |bits: u128, _| bits << 1 | 1)
}

/// Returns at most `limit` splits of `hosts` into two sides, starting with the smallest minorities.
fn splits(hosts: &[String], limit: usize) -> Vec<Fault> {
    let count = count_splits(hosts);
    let to_sides = |number: u128| {
        let mut bits = number.wrapping_mul(SPLIT_FACTOR) & count;
        let mut sides = vec![Vec::new(), Vec::new()];
        for host in hosts {
            sides[usize::from(bits & 1 == 0)].push(host.clone());
            bits >>= 1;
        }
        sides.sort_by_key(Vec::len);
        sides
    };

    let mut splits: Vec<Vec<Vec<String>>> = (1..=count).take(limit).map(to_sides).collect();
    splits.sort_by_key(|sides| (sides[0].len(), sides[0].clone()));
    splits.into_iter().map(|sides| Fault::Cut { kind: CutKind::Drop, sides }).collect()
}
