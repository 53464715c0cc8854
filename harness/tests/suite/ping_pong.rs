//! Tests the ping-pong exercises of the training course, including the exact counts that every consumer must report.

use std::collections::BTreeMap;
use std::time::Duration;

use netsplit::judge::{self, Overall, Results};
use netsplit::plan::Config;
use netsplit::simulate;
use netsplit_checker::{Actor, Kind, Value};
use netsplit_core::plan::case::Case;
use netsplit_core::simulate::Recording;
use netsplit_nemesis::{CutKind, DiskFaultKind, Fault, Step, Target};
use netsplit_workloads::{Op, PlannedOp};

use crate::cluster::run_scenario_with_cookies;
use crate::generate_builtin_case;

/// A scripted three-node scenario that consists of one client's requests and a fault schedule.
struct Scenario {
    case: Case,
}

impl Scenario {
    fn new(system: &str) -> Scenario {
        let config = Config {
            system: system.into(),
            workload: "ping".into(),
            nemesis: "none".into(),
            nodes: 3,
            clients: 1,
            time_limit: Duration::from_secs(10),
            ..Config::default()
        };
        let mut case = generate_builtin_case(1, &config);
        case.plan.scripts[0].clear();
        case.plan.clear_final_ops();
        Scenario { case }
    }

    /// Schedules one ping at each of `nodes` at time `at_ms`.
    fn ping(mut self, at_ms: u64, nodes: &[&str]) -> Scenario {
        for node in nodes {
            self.add_request(at_ms, node, Op::on(node, "add", &[]));
        }
        self
    }

    /// Schedules a read of every node's total at time `at_ms`.
    fn read_totals(mut self, at_ms: u64) -> Scenario {
        for node in ["n1", "n2", "n3"] {
            self.add_request(at_ms, node, Op::new::<&str>("total", []));
        }
        self
    }

    fn add_request(&mut self, at_ms: u64, node: &str, op: Op) {
        self.case.plan.scripts[0].push(PlannedOp { at_ms, node: node.into(), op });
    }

    fn with_fault(mut self, at_ms: u64, until_ms: u64, fault: Fault) -> Scenario {
        let id = u32::try_from(self.case.plan.schedule.len()).expect("a story is short");
        self.case.plan.schedule.push(Step { id, at_ms, lasts_ms: until_ms - at_ms, mid_sync: false, fault });
        self
    }

    /// Partitions n1 from n2. Node n3 can still reach both.
    fn partition(self, at_ms: u64, until_ms: u64) -> Scenario {
        let sides = vec![vec!["n1".to_owned()], vec!["n2".to_owned()]];
        self.with_fault(at_ms, until_ms, Fault::Cut { kind: CutKind::Drop, sides })
    }

    fn crash(self, at_ms: u64, until_ms: u64, host: &str) -> Scenario {
        self.with_fault(at_ms, until_ms, Fault::Crash { hosts: vec![Target::Host(host.into())] })
    }

    fn simulate(&self) -> Recording {
        let case = self.case.with_plan(self.case.plan.clone()).expect("the story can be run");
        let recording = simulate::run(&case).expect("nothing real is needed");
        assert!(recording.panicked.is_none(), "{:?}", recording.panicked);
        recording
    }

    /// Runs the scenario and returns the results of the successful operations named `op_name`, in order.
    fn run_for_responses(&self, op_name: &str) -> Vec<Value> {
        let history = self.simulate().history;
        let responses = history
            .events()
            .filter(|event| matches!(event.process, Actor::Process(_)) && event.kind == Kind::Ok && event.f == op_name);
        responses.map(|event| event.value.clone()).collect()
    }

    /// Runs the scenario and returns the totals of n1, n2 and n3 for each round of reads.
    fn run_for_totals(&self) -> Vec<Vec<i64>> {
        let totals: Vec<i64> = self.run_for_responses("total").iter().filter_map(Value::as_int).collect();
        totals.chunks(3).map(<[i64]>::to_vec).collect()
    }
}

const ALL_NODES: &[&str] = &["n1", "n2", "n3"];

#[test]
fn exercise_1_every_consumer_counts_the_pings_of_all_nodes() {
    assert_eq!(Scenario::new("ping-pong").ping(1000, ALL_NODES).read_totals(1500).run_for_totals(), [[3, 3, 3]]);
}

#[test]
fn a_ping_that_outlasts_its_client_still_reaches_every_consumer() {
    let slow_disk = Fault::Disk { hosts: vec![Target::Host("n1".into())], trouble: DiskFaultKind::Slow(1500) };
    let scenario = Scenario::new("ping-pong-durable").with_fault(900, 1100, slow_disk).ping(1000, &["n1"]);
    assert_eq!(scenario.read_totals(4000).run_for_totals(), [[1, 1, 1]]);
}

#[test]
fn exercise_2_producer_collects_the_count_of_every_consumer() {
    let mut scenario = Scenario::new("ping-pong").ping(1000, ALL_NODES);
    scenario.add_request(1500, "n2", Op::new::<&str>("counts", []));
    let expected_entry = |node: &&str| (Value::text(*node), Value::from(3));
    assert_eq!(scenario.run_for_responses("counts"), [Value::map(ALL_NODES.iter().map(expected_entry))]);
}

#[test]
fn exercise_2_only_a_crashed_consumer_has_no_count() {
    let mut scenario = Scenario::new("ping-pong").ping(1000, ALL_NODES).crash(1500, 3000, "n3");
    scenario.add_request(2000, "n2", Op::new::<&str>("counts", []));
    let counts = BTreeMap::from([("n1", Value::from(3)), ("n2", Value::from(3)), ("n3", Value::Nil)]);
    assert_eq!(
        scenario.run_for_responses("counts"),
        [Value::map(counts.into_iter().map(|(node, count)| (Value::text(node), count)))]
    );
}

#[test]
fn exercise_3_restarted_consumer_recovers_its_counts_from_the_producers() {
    let scenario = Scenario::new("ping-pong").ping(1000, &["n1"]).ping(1100, &["n1"]).read_totals(1500);
    assert_eq!(scenario.crash(2000, 2500, "n3").read_totals(3500).run_for_totals(), [[2, 2, 2], [2, 2, 2]]);
}

/// Returns the scenario of exercise 4 up to the point where the partition heals: one ping each at n1 and n2, a
/// partition between them, and one more ping each.
fn partition_scenario(system: &str) -> Scenario {
    let scenario = Scenario::new(system).ping(1000, &["n1", "n2"]).read_totals(1500);
    scenario.partition(2000, 6000).ping(3000, &["n1", "n2"]).read_totals(4500)
}

#[test]
fn exercise_4_counts_are_not_relayed_and_producers_resend_them_after_the_heal() {
    for system in ["ping-pong", "ping-pong-durable"] {
        assert_eq!(
            partition_scenario(system).read_totals(7500).run_for_totals(),
            [[2, 2, 2], [3, 3, 4], [4, 4, 4]],
            "{system}"
        );
    }
}

#[test]
fn consumer_crash_during_a_partition_loses_remote_counts_unless_they_are_durable() {
    let totals_for_system = |system| {
        partition_scenario(system).crash(4600, 4900, "n1").read_totals(5500).read_totals(7500).run_for_totals()
    };
    assert_eq!(totals_for_system("ping-pong"), [[2, 2, 2], [3, 3, 4], [2, 3, 4], [4, 4, 4]]);
    assert_eq!(totals_for_system("ping-pong-durable"), [[2, 2, 2], [3, 3, 4], [3, 3, 4], [4, 4, 4]]);
}

#[test]
fn producer_crash_during_a_partition_keeps_a_durable_count() {
    let totals_for_system = |system| {
        partition_scenario(system).crash(4600, 4900, "n1").ping(5500, &["n1"]).read_totals(7500).run_for_totals()
    };
    assert_eq!(totals_for_system("ping-pong"), [[2, 2, 2], [3, 3, 4], [5, 5, 5]]);
    // After the restart, n1 numbers its third ping as 1. The consumer on n1 has forgotten the two earlier pings. Node
    // n3 keeps the higher count of 2. Node n2 has been partitioned from n1 since the first ping, so its count for n1
    // stays at 1.
    assert_eq!(totals_for_system("ping-pong-volatile"), [[2, 2, 2], [3, 3, 4], [3, 3, 4]]);
}

#[test]
fn producer_count_survives_a_crash_only_if_it_is_durable() {
    let totals_for_system = |system| {
        let scenario = Scenario::new(system).ping(1000, &["n1"]).ping(1100, &["n1"]).read_totals(1500);
        scenario.crash(2000, 2500, "n1").ping(3500, &["n1"]).read_totals(4500).run_for_totals()
    };
    assert_eq!(totals_for_system("ping-pong"), [[2, 2, 2], [3, 3, 3]]);
    // The restarted producer's count is 1. Consumers that have already seen 2 keep that count, so the ping is lost.
    assert_eq!(totals_for_system("ping-pong-volatile"), [[2, 2, 2], [1, 2, 2]]);
}

#[test]
fn node_that_restarts_while_its_seed_node_is_down_is_found_by_its_peers() {
    // n1 is the seed node of the whole cluster.
    let scenario = Scenario::new("ping-pong").ping(1000, ALL_NODES).read_totals(1500).crash(2000, 5000, "n1");
    let totals =
        scenario.crash(2500, 3000, "n3").ping(4000, &["n3"]).read_totals(4800).read_totals(7000).run_for_totals();
    // n3 does not learn about n1's ping until n1 restarts. n1 does not respond to the first read while it is down.
    assert_eq!(totals.concat(), [3, 3, 3, 4, 3, 4, 4, 4]);
}

#[test]
fn monitor_is_notified_when_a_node_goes_down_and_comes_back_up() {
    let log = Scenario::new("ping-pong").crash(2000, 4000, "n3").read_totals(6000).simulate().log.to_string();
    for (observer, peer) in [("n1", "n3"), ("n2", "n3")] {
        let statuses: Vec<&str> = log
            .lines()
            .filter(|line| line.contains(&format!("{observer}  INFO marks {peer} as ")))
            .map(|line| if line.ends_with(" as up") { "up" } else { "down" })
            .collect();
        assert_eq!(statuses, ["up", "down", "up"], "the status of {peer} at {observer}:\n{log}");
    }
}

#[test]
fn node_with_a_different_cookie_is_rejected_and_counts_only_its_own_pings() {
    let system = netsplit::registry::Registry::builtin().system("ping-pong").expect("it is registered");
    let cookie_for_node = |node: &str| if node == "n3" { "another" } else { "cookie" };
    let totals = run_scenario_with_cookies(system, cookie_for_node, async |cluster| {
        for node in ALL_NODES {
            assert_eq!(cluster.request(node, "POST", "/ping", &[], "").await.status, 200);
        }
        cluster.sleep_ms(1000).await;
        let mut totals = Vec::new();
        for node in ALL_NODES {
            totals.push(cluster.request(node, "GET", "/total", &[], "").await.body);
        }
        totals
    });
    assert_eq!(totals, ["2", "2", "1"]);
}

fn run_and_check(system: &str, nemesis: &str, seed: u64) -> Results {
    let config = Config {
        system: system.into(),
        workload: "ping".into(),
        nemesis: nemesis.into(),
        time_limit: Duration::from_secs(20),
        ..Config::default()
    };
    let case = generate_builtin_case(seed, &config);
    judge::check_run(&case, &simulate::run(&case).expect("nothing real is needed"))
}

#[test]
fn counts_converge_after_partitions_crashes_and_power_losses() {
    for (system, seed) in [("ping-pong", 0), ("ping-pong", 1), ("ping-pong-durable", 2)] {
        let results = run_and_check(system, "partition,crash,power-loss", seed);
        assert_eq!(results.overall, Overall::Valid, "{system}, seed {seed}: {:?}", results.evidence().next());
    }
}

#[test]
fn detects_lost_pings_when_the_producer_count_is_volatile() {
    let results = run_and_check("ping-pong-volatile", "crash", 0);
    assert_eq!(results.overall, Overall::Invalid);
    assert!(results.evidence().any(|(_, evidence)| evidence.anomaly == "below-lower-bound"), "{:?}", results.verdicts);
}
