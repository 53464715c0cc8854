//! Compares the availability of every quorum of up to five nodes with the result of counting the live replicas.

use std::time::Duration;

use netsplit::checker::Kind;
use netsplit::nemesis::{Fault, Step, Target};
use netsplit::plan::{Config, Plan};
use netsplit::registry::Registry;
use netsplit::systems::shortener::short_code;
use netsplit::workloads::{Op, PlannedOp};
use netsplit_core::plan::case::Case;

const URL: &str = "https://example.com/0";

/// Powers off the nodes in the bit set `failed`. Returns the number of other nodes that then serve a read, and a write.
fn count_served(case: &Case, failed: usize) -> [usize; 2] {
    let nodes = |is_failed: bool| {
        case.nodes.iter().enumerate().filter(move |(index, _)| (failed >> index & 1 == 1) == is_failed)
    };
    let code = short_code(URL);
    let requests = |(index, node): (usize, &String)| {
        let write = Op::on(&code, "write", &[&format!("{URL}/{index}")]);
        [(300, Op::on(&code, "read", &[])), (700, write)]
            .map(|(at_ms, op)| PlannedOp { at_ms, node: node.clone(), op })
            .to_vec()
    };
    let hosts: Vec<Target> = nodes(true).map(|(_, node)| Target::Host(node.clone())).collect();
    let has_fault = !hosts.is_empty();
    let step = Step {
        id: 0,
        at_ms: 250,
        lasts_ms: 1150,
        mid_sync: false,
        fault: Fault::PowerLoss { hosts, torn_permille: 0 },
    };
    let plan = Plan {
        setup: vec![Op::on(&code, "create", &[URL])],
        start_ms: 250,
        length_ms: 1400,
        quiet_ms: 0,
        retries_requests: false,
        schedule: has_fault.then_some(step).into_iter().collect(),
        scripts: nodes(false).map(requests).collect(),
        finale: Vec::new(),
        quiet_phase: Vec::new(),
        ..case.plan.clone()
    };
    let history = netsplit::simulate::run(&case.with_plan(plan).expect("the plan is valid")).expect("it runs").history;
    ["read", "write"].map(|f| history.events().filter(|event| event.kind == Kind::Ok && event.f == f).count())
}

#[test]
fn a_request_succeeds_exactly_if_enough_replicas_are_up() {
    for (n, r, w) in (1..=5).flat_map(|n| (1..=n).flat_map(move |r| (1..=n).map(move |w| (n, r, w)))) {
        for (versions, write_needs) in [("counter", r.max(w)), ("timestamp", w)] {
            let config = Config {
                system: format!("quorum:r={r}:w={w}:versions={versions}:nodes={n}"),
                workload: "retarget".into(),
                nemesis: "none".into(),
                time_limit: Duration::from_secs(1),
                rate: 1,
                ..Config::default()
            };
            let case = Case::generate(0, &config, &Registry::builtin()).unwrap();
            for failed in 0..(1_usize << n) - 1 {
                let up = n - failed.count_ones() as usize;
                let expected = [r, write_needs].map(|needed| if up >= needed { up } else { 0 });
                assert_eq!(count_served(&case, failed), expected, "{} without {failed:05b}", config.system);
            }
        }
    }
}
