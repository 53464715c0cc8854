//! Tests that every fault affects messages, operations or stored data, and that the system works again after the fault
//! heals.

use std::time::Duration;

use netsplit::judge::{self, Results};
use netsplit::plan::Config;
use netsplit::registry::Registry;
use netsplit::simulate;
use netsplit_checker::{Actor, Kind};
use netsplit_core::plan::case::Case;
use netsplit_core::simulate::Recording;
use netsplit_nemesis::{CutKind, Delay, DiskFaultKind, Fault, MessageFault, Skew, Step, Target};
use netsplit_systems::net::message_log::MessageEvent;

use crate::generate_builtin_case;

/// Runs the `redis` system with a 10 s main phase. Each of the `faults` is active from 2 s to 5 s.
pub(crate) fn run_with_faults(faults: Vec<Fault>) -> (Results, Recording) {
    let config = Config { nemesis: "none".into(), time_limit: Duration::from_secs(10), ..Config::default() };
    let mut case = generate_builtin_case(3, &config);
    let steps =
        faults.into_iter().zip(0..).map(|(fault, id)| Step { id, at_ms: 2000, lasts_ms: 3000, mid_sync: false, fault });
    case.plan.schedule = steps.collect();
    let case = case.with_plan(case.plan.clone()).expect("the faults are sound");
    let recording = simulate::run(&case).expect("embedded Redis needs no setup");
    (judge::check_run(&case, &recording), recording)
}

pub(crate) fn host_targets(names: &[&str]) -> Vec<Target> {
    names.iter().map(|name| Target::Host((*name).to_owned())).collect()
}

fn to_strings(names: &[&str]) -> Vec<String> {
    names.iter().map(|name| (*name).to_owned()).collect()
}

/// Returns the percentage of operations that succeeded, among the operations invoked on `node` between `from_ms` and
/// `to_ms`.
fn success_percent(recording: &Recording, node: &str, from_ms: u64, to_ms: u64) -> usize {
    let window = Duration::from_millis(from_ms)..Duration::from_millis(to_ms);
    let (mut invoked_count, mut ok_count, mut pending_processes) = (0, 0, Vec::new());
    for event in recording.history.events().filter(|event| matches!(event.process, Actor::Process(_))) {
        if event.kind == Kind::Invoke && window.contains(&event.time) && event.node == Some(node) {
            invoked_count += 1;
            pending_processes.push(event.process);
        } else if let Some(index) = pending_processes.iter().position(|process| *process == event.process) {
            pending_processes.swap_remove(index);
            ok_count += usize::from(event.kind == Kind::Ok);
        }
    }
    assert!(invoked_count > 1, "{node} received {invoked_count} requests");
    100 * ok_count / invoked_count
}

/// Asserts that `fault` increments the effect counter `effect_name`, and that every node serves requests again shortly
/// after the fault heals.
fn assert_takes_effect_and_heals(fault: Fault, effect_name: &str) {
    let description = fault.to_string();
    let (results, recording) = run_with_faults(vec![fault]);
    let effect_count = results.effects[0].hits.get(effect_name).copied().unwrap_or(0);
    assert!(effect_count > 0, "{description}: no {effect_name}, but {:?}", results.effects[0].hits);
    assert_eq!(results.stuck, [], "{description}");
    for node in ["n1", "n2", "n3", "n4", "n5"] {
        let success_rate_percent = success_percent(&recording, node, 6500, 10_000);
        assert!(
            success_rate_percent > 90,
            "{description}: {node} serves {success_rate_percent}% of requests after the heal"
        );
    }
}

#[test]
fn every_partition_type_blocks_messages_until_healed() {
    for kind in [CutKind::Stall, CutKind::Drop] {
        let sides = vec![to_strings(&["n1", "n2"]), to_strings(&["n3", "n4", "n5", "redis"])];
        assert_takes_effect_and_heals(Fault::Cut { kind, sides: sides.clone() }, "messages blocked");
        assert_takes_effect_and_heals(Fault::Flap { kind, sides, period_ms: 400 }, "messages blocked");
        assert_takes_effect_and_heals(
            Fault::CutLinks { kind, links: vec![("n1".into(), "redis".into())] },
            "messages blocked",
        );
        assert_takes_effect_and_heals(Fault::Isolate { kind, hosts: host_targets(&["redis"]) }, "messages blocked");
        let sides = vec![to_strings(&["n1", "n2"]), to_strings(&["n3", "n4", "n5", "redis", "clients"])];
        assert_takes_effect_and_heals(Fault::Cut { kind, sides }, "messages blocked");
    }
}

#[test]
fn only_the_partitioned_node_stops_serving_requests() {
    let sides = vec![to_strings(&["n1"]), to_strings(&["redis"])];
    let (_, recording) = run_with_faults(vec![Fault::Cut { kind: CutKind::Drop, sides }]);
    assert_eq!(success_percent(&recording, "n1", 2100, 4800), 0);
    assert!(success_percent(&recording, "n2", 2100, 4800) > 95);
}

#[test]
fn one_way_partition_drops_messages_in_one_direction() {
    for (from, to) in [("n1", "redis"), ("redis", "n1")] {
        let fault = Fault::OneWay { from: to_strings(&[from]), to: to_strings(&[to]) };
        assert_takes_effect_and_heals(fault.clone(), "messages blocked");
        let (_, recording) = run_with_faults(vec![fault]);
        assert_eq!(success_percent(&recording, "n1", 2500, 4800), 0, "{from} to {to}");
    }
}

#[test]
fn stopped_processes_refuse_connections_and_recover() {
    for names in [&["n1"][..], &["n1", "n2", "n3"], &["n1", "n2", "n3", "n4", "n5"], &["redis"]] {
        assert_takes_effect_and_heals(Fault::Crash { hosts: host_targets(names) }, "connections refused");
        assert_takes_effect_and_heals(
            Fault::PowerLoss { hosts: host_targets(names), torn_permille: 500 },
            "connections refused",
        );
    }
}

#[test]
fn crashing_an_idle_process_counts_as_effective() {
    let config = Config { nemesis: "none".into(), time_limit: Duration::from_secs(3), ..Config::default() };
    let case = generate_builtin_case(3, &config);
    let mut plan = case.plan.clone();
    plan.scripts.iter_mut().for_each(Vec::clear);
    let fault = Fault::Crash { hosts: host_targets(&["n1"]) };
    plan.schedule = vec![Step { id: 0, at_ms: 2000, lasts_ms: 500, mid_sync: false, fault }];
    let case = case.with_plan(plan).expect("the plan is sound");
    let results = judge::check_run(&case, &simulate::run(&case).expect("embedded Redis needs no setup"));
    assert!(results.effects[0].is_effective(), "the data in memory is gone");
}

#[test]
fn paused_process_queues_messages_and_resumes() {
    for name in ["n1", "redis"] {
        assert_takes_effect_and_heals(Fault::Pause { hosts: host_targets(&[name]) }, "messages kept waiting");
        let (_, recording) = run_with_faults(vec![Fault::Pause { hosts: host_targets(&[name]) }]);
        assert_eq!(success_percent(&recording, "n1", 2100, 3800), 0, "{name} is paused");
    }
}

#[test]
fn amnesia_discards_synced_data() {
    let (results, _) = run_with_faults(vec![Fault::Amnesia { hosts: host_targets(&["redis"]) }]);
    assert!(results.effects[0].hits["bytes lost"] > 1000);
    assert_eq!(results.overall, judge::Overall::Invalid, "Redis guarantees nothing without its disk");
}

#[test]
fn clock_skew_affects_operations() {
    for skew in [Skew::Jump(-5000), Skew::Drift(1000), Skew::Strobe(200, 100)] {
        assert_takes_effect_and_heals(
            Fault::Skew { hosts: host_targets(&["n1"]), clock: skew },
            "operations under a wrong clock",
        );
    }
}

#[test]
fn slow_links_delay_messages_until_healed() {
    for delay in [Delay::Constant(300), Delay::Uniform(200, 400), Delay::Exponential(300)] {
        let fault = Fault::Slow { hosts: host_targets(&["redis"]), delay };
        assert_takes_effect_and_heals(fault.clone(), "messages delayed");
        let (results, _) = run_with_faults(vec![fault]);
        let slow_p50 = results.stats.windows[0].overall.latency.as_ref().map(|latency| latency.p50);
        let baseline_p50 = results.stats.outside.latency.as_ref().map(|latency| latency.p50);
        assert!(slow_p50 > baseline_p50, "{delay:?}: {slow_p50:?} is not more than {baseline_p50:?}");
    }
}

#[test]
fn throttled_links_queue_messages_until_healed() {
    let fault = Fault::Throttle { hosts: host_targets(&["redis"]), bytes_per_s: 500 };
    assert_takes_effect_and_heals(fault.clone(), "messages queued");
    let (results, _) = run_with_faults(vec![fault]);
    let throttled_p50 = results.stats.windows[0].overall.latency.as_ref().map(|latency| latency.p50);
    let baseline_p50 = results.stats.outside.latency.as_ref().map(|latency| latency.p50);
    assert!(throttled_p50 > baseline_p50, "{throttled_p50:?} is not more than {baseline_p50:?}");
}

#[test]
fn lost_and_corrupted_segments_are_counted_but_faults_hidden_by_tcp_are_not() {
    let network_fault =
        |message_fault| Fault::Weather { hosts: host_targets(&["redis"]), mishap: message_fault, permille: 200 };
    assert_takes_effect_and_heals(network_fault(MessageFault::Loss), "messages lost");
    assert_takes_effect_and_heals(network_fault(MessageFault::Corruption), "messages damaged");
    for message_fault in [MessageFault::Duplication, MessageFault::Reordering] {
        let (results, _) = run_with_faults(vec![network_fault(message_fault)]);
        assert!(!results.effects[0].is_effective(), "{:?}", results.effects[0]);
        assert_eq!(results.overall, judge::Overall::Vacuous);
    }
}

#[test]
fn disk_faults_take_effect_and_redis_exits_instead_of_serving_from_memory() {
    for (disk_fault, effect_name) in [
        (DiskFaultKind::Full, "writes refused"),
        (DiskFaultKind::SyncFails, "syncs failed"),
        (DiskFaultKind::Slow(200), "slow syncs"),
        (DiskFaultKind::SyncLies, "syncs that did nothing"),
    ] {
        let fault = Fault::Disk { hosts: host_targets(&["redis"]), trouble: disk_fault };
        assert_takes_effect_and_heals(fault.clone(), effect_name);
        let (results, recording) = run_with_faults(vec![fault]);
        let should_exit = matches!(disk_fault, DiskFaultKind::Full | DiskFaultKind::SyncFails);
        assert_eq!(!recording.exits.is_empty(), should_exit, "{disk_fault}: {:?}", recording.exits);
        assert_eq!(results.overall, judge::Overall::Valid, "{disk_fault}");
    }
}

#[test]
fn disk_that_ignores_fsync_loses_data_on_power_loss() {
    let ignored_fsync = Fault::Disk { hosts: host_targets(&["redis"]), trouble: DiskFaultKind::SyncLies };
    let config = Config { nemesis: "none".into(), time_limit: Duration::from_secs(10), ..Config::default() };
    let mut case = generate_builtin_case(3, &config);
    let power_loss = Fault::PowerLoss { hosts: host_targets(&["redis"]), torn_permille: 0 };
    case.plan.schedule = vec![
        Step { id: 0, at_ms: 2000, lasts_ms: 3000, mid_sync: false, fault: ignored_fsync },
        Step { id: 1, at_ms: 4000, lasts_ms: 500, mid_sync: false, fault: power_loss },
    ];
    let results = judge::check_run(&case, &simulate::run(&case).expect("embedded Redis needs no setup"));
    assert!(results.effects[1].hits["unsynced bytes lost"] > 0, "{:?}", results.effects);
    assert_eq!(results.overall, judge::Overall::Invalid);
}

/// Runs `system` with a power loss on n2 that is scheduled from 2 s to 5 s. The start of the fault is delayed until a
/// sync is in progress.
fn run_with_mid_sync_power_loss(system: &str, workload: &str) -> (Results, Recording) {
    let config = Config {
        system: system.into(),
        workload: workload.into(),
        nemesis: "none".into(),
        time_limit: Duration::from_secs(10),
        ..Config::default()
    };
    let mut case = generate_builtin_case(3, &config);
    let fault = Fault::PowerLoss { hosts: host_targets(&["n2"]), torn_permille: 0 };
    case.plan.schedule = vec![Step { id: 0, at_ms: 2000, lasts_ms: 3000, mid_sync: true, fault }];
    let recording = simulate::run(&case).expect("embedded Redis needs no setup");
    (judge::check_run(&case, &recording), recording)
}

#[test]
fn mid_sync_fault_interrupts_a_sync_or_starts_halfway_and_ends_on_schedule() {
    let (results, recording) = run_with_mid_sync_power_loss("quorum", "retarget");
    let effect = &results.effects[0];
    assert_eq!(effect.hits["syncs interrupted"], 1);
    assert!((2001..3500).contains(&effect.window_ms.0) && effect.window_ms.1 == 5000, "{effect:?}");
    let nemesis_events = recording.history.events().filter(|event| matches!(event.process, Actor::Other(_)));
    let event_times_ms: Vec<u128> = nemesis_events.map(|event| event.time.as_millis()).collect();
    assert_eq!(event_times_ms, [u128::from(effect.window_ms.0), 5000]);
    let log = recording.log.to_string();
    let nemesis_log_lines: Vec<&str> = log.lines().filter(|line| line.contains("nemesis: ")).collect();
    assert!(nemesis_log_lines[1].trim_start().starts_with("5.000s"), "{nemesis_log_lines:?}");
    assert!(success_percent(&recording, "n2", 6500, 10_000) > 90);
    // These nodes store all of their data in Redis, so n2 never syncs.
    let (results, _) = run_with_mid_sync_power_loss("redis", "register");
    assert_eq!(results.effects[0].hits.get("syncs interrupted"), None);
    assert_eq!(results.effects[0].window_ms, (3500, 5000));
}

#[test]
fn messages_sent_before_a_power_loss_are_still_delivered() {
    let config = Config { nemesis: "none".into(), time_limit: Duration::from_secs(10), ..Config::default() };
    let mut case = generate_builtin_case(3, &config);
    let power_loss_step = |id: u32| {
        let fault = Fault::PowerLoss { hosts: host_targets(&["redis"]), torn_permille: 0 };
        Step { id, at_ms: 1000 + 800 * u64::from(id), lasts_ms: 100, mid_sync: false, fault }
    };
    case.plan.schedule = (0..10).map(power_loss_step).collect();
    let message_record = simulate::run(&case).expect("embedded Redis needs no setup").record;
    let redis_index =
        message_record.hosts.iter().position(|host| &**host == "redis").expect("the node received a request");
    let is_redis_down_at = |time_ns: u64| {
        let is_active = |power_loss_step: &Step| {
            (power_loss_step.at_ms * 1_000_000..power_loss_step.ends_ms() * 1_000_000).contains(&time_ns)
        };
        case.schedule.iter().any(is_active)
    };
    let redis_messages = message_record.messages.iter().filter(|message| usize::from(message.from) == redis_index);
    let events_while_down: Vec<MessageEvent> =
        redis_messages.filter(|message| is_redis_down_at(message.time_ns)).map(|message| message.what).collect();
    assert!(
        events_while_down.contains(&MessageEvent::Deliver) && !events_while_down.contains(&MessageEvent::Send),
        "{events_while_down:?}"
    );
}

#[test]
fn overlapping_partitions_heal_when_the_last_partition_ends() {
    let config = Config { nemesis: "none".into(), time_limit: Duration::from_secs(10), ..Config::default() };
    let mut case = generate_builtin_case(3, &config);
    let isolate_redis = |kind| Fault::Isolate { kind, hosts: host_targets(&["redis"]) };
    case.plan.schedule = vec![
        Step { id: 0, at_ms: 1000, lasts_ms: 3000, mid_sync: false, fault: isolate_redis(CutKind::Drop) },
        Step { id: 1, at_ms: 2000, lasts_ms: 4000, mid_sync: false, fault: isolate_redis(CutKind::Stall) },
        Step {
            id: 2,
            at_ms: 5000,
            lasts_ms: 2000,
            mid_sync: false,
            fault: Fault::Crash { hosts: host_targets(&["redis"]) },
        },
    ];
    let recording = simulate::run(&case).expect("embedded Redis needs no setup");
    assert_eq!(success_percent(&recording, "n1", 1100, 3900), 0, "dropped");
    assert_eq!(success_percent(&recording, "n1", 4100, 4900), 0, "still held by the second");
    assert_eq!(success_percent(&recording, "n1", 6100, 6500), 0, "healed, but down");
    assert!(success_percent(&recording, "n1", 8000, 10_000) > 90);
}

#[test]
fn fault_targeting_the_leader_has_no_effect_in_a_leaderless_system() {
    let (results, _) = run_with_faults(vec![Fault::Crash { hosts: vec![Target::Leader] }]);
    assert!(!results.effects[0].is_effective());
    assert_eq!(results.effects[0].fault, "crash leader (nobody leads)");
}

#[test]
fn system_declares_a_leader_exactly_when_it_has_a_leader() {
    let registry = Registry::builtin();
    for system in registry.systems() {
        let workload = registry.first_supported_workload(system).expect("every system serves a workload").name;
        let config = Config {
            system: system.name.into(),
            workload: workload.into(),
            nemesis: "none".into(),
            time_limit: Duration::from_secs(6),
            ..Config::default()
        };
        let mut case = generate_builtin_case(1, &config);
        let fault = Fault::Crash { hosts: vec![Target::Leader] };
        case.plan.schedule = vec![Step { id: 0, at_ms: 4000, lasts_ms: 1000, mid_sync: false, fault }];
        let recording = simulate::run(&case).expect("embedded Redis needs no setup");
        let description = &judge::check_run(&case, &recording).effects[0].fault;
        assert_eq!(description == "crash leader (nobody leads)", !system.leads, "{}: {description}", system.name);
    }
}

/// Generates the case for `seed` with the `redis` system and the given nemesis. `configure` can modify the config
/// first.
pub(crate) fn generate_case_with(seed: u64, nemesis: &str, configure: impl Fn(&mut Config)) -> Case {
    let mut config = Config { nemesis: nemesis.into(), time_limit: Duration::from_secs(10), ..Config::default() };
    configure(&mut config);
    generate_builtin_case(seed, &config)
}

#[test]
fn swarm_uses_untolerated_faults_only_on_request() {
    let mut untolerated_count = 0;
    for seed in 0..100 {
        let default_case = generate_case_with(seed, "swarm", |_| ());
        assert_eq!(default_case.unclaimed_families(), Vec::<&str>::new(), "seed {seed}: {:?}", default_case.swarm);
        untolerated_count += usize::from(
            !generate_case_with(seed, "swarm", |config| config.beyond = true).unclaimed_families().is_empty(),
        );
    }
    assert!(untolerated_count > 50, "`--beyond` left it in {untolerated_count} of 100 seeds");
    assert_eq!(generate_case_with(1, "amnesia,crash", |_| ()).unclaimed_families(), ["amnesia"]);
}

#[test]
fn swarm_is_deterministic_and_has_no_false_positives() {
    for seed in 0..3 {
        let case = generate_case_with(seed, "swarm", |_| ());
        let run_case = || simulate::run(&case).expect("embedded Redis needs no setup");
        let (first_run, second_run) = (run_case(), run_case());
        assert_eq!(
            netsplit_core::capsule::digest::compute(&first_run),
            netsplit_core::capsule::digest::compute(&second_run),
            "seed {seed}"
        );
        let results = judge::check_run(&case, &first_run);
        assert_eq!(results.stuck, [], "seed {seed}");
        assert!(results.evidence().next().is_none(), "netsplit run --nemesis swarm --time-limit 10s --seed {seed}");
    }
}

/// Runs `raft` under `nemesis`, and asserts that the run is valid and that at least 80% of the faults had an effect.
/// Returns the results and the number of times that a node became leader.
fn run_and_count_elections(nemesis: &str) -> (Results, usize) {
    let case = generate_case_with(1, nemesis, |config| {
        (config.system, config.time_limit) = ("raft".into(), Duration::from_secs(20));
    });
    let recording = simulate::run(&case).expect("the system does not use Redis");
    let results = judge::check_run(&case, &recording);
    assert_eq!((results.overall, results.stuck.as_slice()), (judge::Overall::Valid, [].as_slice()), "{nemesis}");
    let effective_fault_count = results.effects.iter().filter(|effect| effect.is_effective()).count();
    assert!(
        10 * effective_fault_count >= 8 * results.effects.len(),
        "{nemesis}: {effective_fault_count} of {} faults hit",
        results.effects.len()
    );
    (results, recording.log.to_string().matches(" is leader in term ").count())
}

#[test]
fn depose_nemesis_forces_elections_and_blackout_nemesis_interrupts_syncs() {
    let ((_, baseline_elections), (_, depose_elections)) =
        (run_and_count_elections("partition"), run_and_count_elections("depose"));
    assert!(
        depose_elections >= 2 * baseline_elections,
        "{depose_elections} leaders, and {baseline_elections} under the default partitions"
    );
    let (results, _) = run_and_count_elections("blackout,busy-disks");
    let has_interrupted_sync = |effect: &&judge::Effect| effect.hits.contains_key("syncs interrupted");
    let interrupted_count = results.effects.iter().filter(has_interrupted_sync).count();
    assert!(2 * interrupted_count > results.effects.len(), "{interrupted_count} of {}", results.effects.len());
}
