//! Property tests of Raft's safety guarantees (figure 3 of the paper), with random network faults and crashes and no
//! real I/O.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use proptest::collection::vec;
use proptest::prelude::*;
use proptest::strategy::ValueTree;
use proptest::test_runner::{RngSeed, TestError, TestRunner};

use super::consensus::{Raft, Reply, Request};
use super::durable::{PersistentState, Record};
use super::log::Entry;
use super::rule_tests::founders;
use crate::node::lifecycle::{Member, MemberList};
use crate::node::rng::labeled_rng;

/// One step of a test scenario. An index is taken modulo the number of messages or nodes.
#[derive(Clone, Copy, Debug)]
enum Event {
    Deliver(usize),
    Duplicate(usize),
    Lose(usize),
    /// Advances the clock by this many milliseconds.
    Wait(u64),
    Propose(usize),
    Read(usize),
    Crash(usize),
    Compact(usize),
    /// The operator removes or adds the nodes whose bits are set, if the last operation is complete.
    Resize(usize),
    /// The operator's list reaches a node.
    DeliverList(usize),
    /// The operator replaces a node, if the last operation is complete.
    Replace(usize),
}

fn event_strategy_with_operations() -> impl Strategy<Value = Event> {
    prop_oneof![
        100 => event_strategy(),
        3 => any::<usize>().prop_map(Event::Resize),
        6 => any::<usize>().prop_map(Event::DeliverList),
        1 => any::<usize>().prop_map(Event::Replace),
    ]
}

fn event_strategy() -> impl Strategy<Value = Event> {
    prop_oneof![
        60 => any::<usize>().prop_map(Event::Deliver),
        3 => any::<usize>().prop_map(Event::Duplicate),
        5 => any::<usize>().prop_map(Event::Lose),
        12 => (1..150_u64).prop_map(Event::Wait),
        10 => any::<usize>().prop_map(Event::Propose),
        3 => any::<usize>().prop_map(Event::Read),
        2 => any::<usize>().prop_map(Event::Crash),
        3 => any::<usize>().prop_map(Event::Compact),
    ]
}

/// A message in the network. The first two fields are the sender and the receiver.
enum InFlightMessage {
    Request(usize, usize, Request<u64>),
    Reply(Member, usize, Reply),
}

/// A cluster whose messages stay in flight until an event selects them.
struct TestCluster {
    node_names: Vec<Arc<str>>,
    nodes: Vec<Raft<u64>>,
    /// The time at which each node last started.
    start_times: Vec<Duration>,
    disks: Vec<Vec<Record<u64>>>,
    /// Whether a crash erases the node's disk.
    wipe_disk_on_crash: bool,
    in_flight_messages: Vec<InFlightMessage>,
    now: Duration,
    last_op_id: u64,
    leader_by_term: BTreeMap<u64, usize>,
    /// The first entry that any node committed at each log index.
    committed_entries: BTreeMap<u64, Arc<Entry<u64>>>,
    /// For each pending read, the highest index that was committed on any node when the read started.
    pending_reads: BTreeMap<u64, u64>,
    completed_read_count: usize,
    disk_numbers: Vec<u64>,
    member_list: Arc<MemberList>,
}

impl TestCluster {
    fn new(node_count: usize, wipe_disk_on_crash: bool) -> TestCluster {
        let names: Vec<Arc<str>> = (1..=node_count).map(|number| format!("n{number}").into()).collect();
        let mut cluster = TestCluster {
            nodes: Vec::new(),
            start_times: vec![Duration::ZERO; node_count],
            disks: vec![Vec::new(); node_count],
            node_names: names,
            wipe_disk_on_crash,
            in_flight_messages: Vec::new(),
            now: Duration::ZERO,
            last_op_id: 0,
            leader_by_term: BTreeMap::new(),
            committed_entries: BTreeMap::new(),
            pending_reads: BTreeMap::new(),
            completed_read_count: 0,
            disk_numbers: vec![0; node_count],
            member_list: Arc::new(founders(node_count)),
        };
        cluster.nodes = (0..node_count).map(|node| cluster.recover_node(node)).collect();
        cluster
    }

    fn recover_node(&self, node: usize) -> Raft<u64> {
        let node_id = self.node_names[node].clone();
        let mut recovered_state = PersistentState::default();
        recovered_state.extend(self.disks[node].iter().cloned());
        Raft::start(
            Member { name: node_id.clone(), disk: self.disk_numbers[node] },
            &founders(self.node_names.len()),
            labeled_rng(self.now.as_secs(), &node_id),
            recovered_state,
            super::consensus::ElectionTimeout::DEFAULT,
        )
    }

    fn apply_event(&mut self, event: Event) {
        let pick_message_index = |selector: usize| selector.checked_rem(self.in_flight_messages.len());
        match event {
            Event::Deliver(selector) => {
                if let Some(selector) = pick_message_index(selector) {
                    let message = self.in_flight_messages.swap_remove(selector);
                    self.deliver(message);
                }
            }
            Event::Duplicate(selector) => {
                if let Some(InFlightMessage::Request(from, to, request)) =
                    pick_message_index(selector).map(|selector| &self.in_flight_messages[selector])
                {
                    let copy = InFlightMessage::Request(*from, *to, request.clone());
                    self.in_flight_messages.push(copy);
                }
            }
            Event::Lose(selector) => {
                if let Some(selector) = pick_message_index(selector) {
                    self.in_flight_messages.swap_remove(selector);
                }
            }
            Event::Wait(duration_ms) => {
                self.now += Duration::from_millis(duration_ms);
                for node in 0..self.nodes.len() {
                    self.nodes[node].tick(self.now.saturating_sub(self.start_times[node]));
                    self.flush_and_check(node);
                }
            }
            Event::Propose(selector) => {
                self.last_op_id += 1;
                let node = selector % self.nodes.len();
                self.nodes[node].propose(self.last_op_id);
                self.flush_and_check(node);
            }
            Event::Read(selector) => {
                self.last_op_id += 1;
                let node = selector % self.nodes.len();
                if self.nodes[node].start_read(self.last_op_id) {
                    let highest_committed_index =
                        self.committed_entries.last_key_value().map_or(0, |(index, _)| *index);
                    self.pending_reads.insert(self.last_op_id, highest_committed_index);
                }
                self.flush_and_check(node);
            }
            Event::Compact(selector) => {
                let node = selector % self.nodes.len();
                let raft = &mut self.nodes[node];
                let mut entries = whole_log(raft);
                entries.retain(|index, _| *index <= raft.commit_index);
                self.disks[node] = raft.compact(raft.commit_index, serde_json::to_string(&entries).unwrap());
            }
            Event::Crash(selector) => {
                let node = selector % self.nodes.len();
                if self.wipe_disk_on_crash {
                    self.disks[node].clear();
                }
                self.restart(node);
            }
            Event::Resize(bits) => self.resize(bits),
            Event::DeliverList(selector) => {
                let node = selector % self.nodes.len();
                self.nodes[node].member_list = self.member_list.clone();
                self.flush_and_check(node);
            }
            Event::Replace(selector) if self.is_operation_complete() && self.member_list.members.len() >= 3 => {
                let node = selector % self.nodes.len();
                self.disks[node].clear();
                self.disk_numbers[node] += 1;
                self.restart(node);
            }
            Event::Replace(_) => {}
        }
    }

    fn restart(&mut self, node: usize) {
        let member_list = self.nodes[node].member_list.clone();
        self.start_times[node] = self.now;
        self.nodes[node] = Raft { member_list, ..self.recover_node(node) };
    }

    fn resize(&mut self, bits: usize) {
        let members = self.node_names.iter().enumerate().filter(|(index, _)| bits >> index & 1 == 1);
        let members: BTreeSet<Arc<str>> = members.map(|(_, name)| name.clone()).collect();
        if self.is_operation_complete() && !members.is_empty() {
            self.member_list = Arc::new(MemberList { number: self.member_list.number + 1, members, previous: None });
        }
    }

    /// Returns whether the last committed configuration has the listed members, with their current disks.
    fn is_operation_complete(&self) -> bool {
        let committed = self.committed_entries.values().rev().find_map(|entry| entry.voters.as_ref());
        let members =
            self.nodes.iter().map(|node| &node.member).filter(|member| self.member_list.members.contains(&member.name));
        let wanted: BTreeMap<Arc<str>, u64> = members.map(|member| (member.name.clone(), member.disk)).collect();
        committed.unwrap_or(&self.nodes[0].founders).disks == wanted
    }

    fn deliver(&mut self, message: InFlightMessage) {
        match message {
            InFlightMessage::Request(from, to, request) => {
                let sender = self.node_names[from].clone();
                let reply = self.nodes[to].handle_request(&sender, request);
                self.flush_and_check(to);
                self.in_flight_messages.push(InFlightMessage::Reply(self.nodes[to].member.clone(), from, reply));
            }
            InFlightMessage::Reply(sender, to, reply) => {
                self.nodes[to].handle_reply(&sender, &reply);
                self.flush_and_check(to);
            }
        }
    }

    /// Performs the node's pending effects, and then checks the safety properties.
    fn flush_and_check(&mut self, node: usize) {
        self.nodes[node].reconfigure();
        self.nodes[node].replicate();
        let effects = self.nodes[node].take_effects();
        self.disks[node].extend(effects.records);
        self.nodes[node].mark_persisted();
        for (peer, request) in effects.requests {
            let to = self.node_names.iter().position(|name| *name == peer).expect("the peer is in the list of names");
            self.in_flight_messages.push(InFlightMessage::Request(node, to, request));
        }
        self.check_safety(node);
    }

    fn check_safety(&mut self, node_index: usize) {
        let node = &self.nodes[node_index];
        let log = whole_log(node);
        if node.is_leader() {
            let leader = *self.leader_by_term.entry(node.term()).or_insert(node_index);
            assert_eq!(leader, node_index, "election safety: two leaders in term {}", node.term());
            if self.leader_by_term.last_key_value() == Some((&node.term(), &node_index)) {
                for (index, entry) in &self.committed_entries {
                    assert_eq!(log.get(index), Some(entry), "leader completeness: index {index}");
                }
            }
        }
        for index in 1..=node.commit_index {
            let entry = log.get(&index).expect("a committed entry is in the log");
            let first_committed_entry = self.committed_entries.entry(index).or_insert_with(|| entry.clone());
            assert_eq!(first_committed_entry, entry, "state machine safety: index {index} is committed twice");
        }
        for read_id in self.nodes[node_index].take_ready_reads() {
            let required_commit_index = self.pending_reads.remove(&read_id).expect("each read completes once");
            assert!(
                self.nodes[node_index].commit_index >= required_commit_index,
                "a read missed an entry that was committed before it started"
            );
            self.completed_read_count += 1;
        }
    }

    /// Checks the log matching property: if two logs have an entry with the same index and term, all earlier entries
    /// match.
    fn check_log_matching(&self) {
        for (left, right) in self.nodes.iter().zip(self.nodes.iter().skip(1)) {
            let common_len = left.log.last_position().index.min(right.log.last_position().index);
            let last_matching_index =
                (1..=common_len).rev().find(|index| left.log.term_at(*index) == right.log.term_at(*index));
            let [left_log, right_log] = [left, right].map(whole_log);
            for index in 1..=last_matching_index.unwrap_or(0) {
                assert_eq!(left_log[&index], right_log[&index], "log matching: index {index}");
            }
        }
    }
}

/// Returns all entries by index. In these tests, the state of a snapshot consists of the entries that it replaces.
fn whole_log(node: &Raft<u64>) -> BTreeMap<u64, Arc<Entry<u64>>> {
    let mut entries = BTreeMap::new();
    if node.log.compacted_index() > 0 {
        entries = serde_json::from_str(&node.log.snapshot().state).unwrap();
    }
    entries.extend(node.log.entries().map(|(index, entry)| (index, entry.clone())));

    assert!(entries.iter().all(|(index, entry)| node.log.term_at(*index) == Some(entry.term)));
    entries
}

fn run_and_check_safety(node_count: usize, events: &[Event], wipe_disk_on_crash: bool) -> TestCluster {
    let mut cluster = TestCluster::new(node_count, wipe_disk_on_crash);
    for event in events {
        cluster.apply_event(*event);
    }
    cluster.check_log_matching();
    cluster
}

proptest! {
    #![proptest_config(ProptestConfig {
        cases: 300,
        rng_seed: RngSeed::Fixed(1),
        failure_persistence: None,
        ..ProptestConfig::default()
    })]

    #[test]
    fn three_nodes_stay_safe_under_random_events(events in vec(event_strategy(), 0..600)) {
        run_and_check_safety(3, &events, false);
    }

    #[test]
    fn a_changing_cluster_stays_safe(node_count in 3..=5_usize, events in vec(event_strategy_with_operations(), 0..1000)) {
        run_and_check_safety(node_count, &events, false);
    }

    #[test]
    fn five_nodes_stay_safe_under_random_events(events in vec(event_strategy(), 0..600)) {
        run_and_check_safety(5, &events, false);
    }
}

#[test]
fn random_scenarios_make_progress() {
    let (mut commit_count, mut term_count, mut read_count) = (0, 0, 0);
    let mut runner = TestRunner::deterministic();
    for _ in 0..20 {
        let events = vec(event_strategy(), 600).new_tree(&mut runner).expect("the strategy has no filters").current();
        let cluster = run_and_check_safety(3, &events, false);
        commit_count += cluster.committed_entries.len();
        term_count += cluster.leader_by_term.len();
        read_count += cluster.completed_read_count;
    }
    assert!(
        commit_count > 100 && term_count > 40 && read_count > 20,
        "{commit_count} commits, {term_count} terms, {read_count} reads"
    );
}

#[test]
fn random_scenarios_change_the_voters() {
    let mut runner = TestRunner::deterministic();
    let mut configurations = Vec::new();
    for _ in 0..20 {
        let events = vec(event_strategy_with_operations(), 1000).new_tree(&mut runner).unwrap().current();
        let cluster = run_and_check_safety(4, &events, false);
        configurations.extend(cluster.committed_entries.values().filter_map(|entry| entry.voters.clone()));
    }

    assert!(configurations.len() > 20, "{} changes", configurations.len());
    assert!(
        configurations.iter().any(|voters| voters.disks.values().any(|disk| *disk > 0)),
        "a replacement became a voter"
    );
}

#[test]
fn detects_a_safety_violation_when_crashes_wipe_the_disk() {
    let mut runner = TestRunner::deterministic();
    let search_result = runner.run(&vec(event_strategy(), 0..600), |events| {
        let is_unsafe = std::panic::catch_unwind(|| drop(run_and_check_safety(3, &events, true))).is_err();
        if is_unsafe { Err(TestCaseError::fail("broken")) } else { Ok(()) }
    });
    assert!(matches!(search_result, Err(TestError::Fail(..))), "the random search should find the deliberate bug");
}

#[test]
fn healthy_cluster_elects_one_leader_and_commits_on_all_nodes() {
    let mut cluster = TestCluster::new(5, false);
    for _ in 0..40 {
        cluster.apply_event(Event::Wait(50));
        cluster.apply_event(Event::Propose(0));
        while !cluster.in_flight_messages.is_empty() {
            cluster.apply_event(Event::Deliver(0));
        }
    }
    assert_eq!(cluster.leader_by_term.len(), 1, "exactly one election should succeed");
    let leader = cluster.leader_by_term.values().next().copied().expect("a leader was elected");
    cluster.apply_event(Event::Propose(leader));
    for _ in 0..4 {
        while !cluster.in_flight_messages.is_empty() {
            cluster.apply_event(Event::Deliver(0));
        }
        cluster.apply_event(Event::Wait(100));
    }
    let last_index = cluster.nodes[leader].log.last_position().index;
    assert!(
        last_index >= 2 && cluster.nodes.iter().all(|node| node.commit_index == last_index),
        "all nodes should have committed up to {last_index}"
    );
}
