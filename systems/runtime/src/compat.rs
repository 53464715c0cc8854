//! Names and paths of earlier releases.
//!
//! The crate root re-exports the top-level items. Each `*_aliases` module is re-exported by the module that it names.

use std::sync::Arc;
use std::time::Duration;

use crate::net::conditions::{LinkConditions, MessageFaultCounts};
use crate::net::peers::{Message, Peers};
use crate::node::Node;
use crate::node::journal::JournalError;
use crate::node::monitor::{InvariantMonitor, Violation};

pub use crate::net::{call, conditions as weather, http, json, message_log as wire, peers, rpc};
pub use crate::node::{clock, disk, journal, monitor, pause as gate, rng as dice};
pub use crate::redis::host as redis_host;
pub use crate::system::description as story;

/// Earlier names in `net::conditions`.
pub(crate) mod conditions_aliases {
    use crate::net::conditions::{LinkConditions, MessageFaultCounts};

    /// The earlier name of [`LinkConditions`].
    #[deprecated(since = "0.2.0", note = "renamed to `LinkConditions`")]
    pub type Weather = LinkConditions;

    /// The earlier name of [`MessageFaultCounts`].
    #[deprecated(since = "0.2.0", note = "renamed to `MessageFaultCounts`")]
    pub type Mishaps = MessageFaultCounts;
}

/// Earlier names in `net::message_log`.
pub(crate) mod message_log_aliases {
    use crate::net::message_log::{MessageEvent, MessageLog};

    /// The earlier name of [`MessageLog`].
    #[deprecated(since = "0.2.0", note = "renamed to `MessageLog`")]
    pub type Record = MessageLog;

    /// The earlier name of [`MessageEvent`].
    #[deprecated(since = "0.2.0", note = "renamed to `MessageEvent`")]
    pub type What = MessageEvent;
}

/// Earlier names in `node::disk`.
pub(crate) mod disk_aliases {
    use crate::node::disk::SimulatedDisk;

    /// The earlier name of [`SimulatedDisk`].
    #[deprecated(since = "0.2.0", note = "renamed to `SimulatedDisk`")]
    pub type Platter = SimulatedDisk;
}

/// Earlier names in `node::monitor`.
pub(crate) mod monitor_aliases {
    use crate::node::monitor::{Invariant, InvariantMonitor, Observation, Violation};

    /// The earlier name of [`InvariantMonitor`].
    #[deprecated(since = "0.2.0", note = "renamed to `InvariantMonitor`")]
    pub type Board = InvariantMonitor;

    /// The earlier name of [`Observation`].
    #[deprecated(since = "0.2.0", note = "renamed to `Observation`")]
    pub type Notice = Observation;

    /// The earlier name of [`Invariant`].
    #[deprecated(since = "0.2.0", note = "renamed to `Invariant`")]
    pub type Promise = Invariant;

    /// The earlier name of [`Violation`].
    #[deprecated(since = "0.2.0", note = "renamed to `Violation`")]
    pub type Contradiction = Violation;
}

/// Earlier names in `node::pause`.
pub(crate) mod pause_aliases {
    use crate::node::pause::PauseGate;

    /// The earlier name of [`PauseGate`].
    #[deprecated(since = "0.2.0", note = "renamed to `PauseGate`")]
    pub type Gate = PauseGate;
}

#[doc(hidden)]
impl LinkConditions {
    /// The earlier name of [`LinkConditions::without_faults`].
    #[deprecated(since = "0.2.0", note = "renamed to `without_faults`")]
    pub fn fair(seed: u64) -> LinkConditions {
        LinkConditions::without_faults(seed)
    }

    /// The earlier name of [`LinkConditions::fault_counts`].
    #[deprecated(since = "0.2.0", note = "renamed to `fault_counts`")]
    pub fn mishaps(&self, from: &str, to: &str) -> MessageFaultCounts {
        self.fault_counts(from, to)
    }
}

impl Node {
    /// The earlier name of [`Node::begin_incarnation`].
    #[doc(hidden)]
    #[deprecated(since = "0.2.0", note = "renamed to `begin_incarnation`")]
    pub async fn begin_life(&self, journal: &'static str) -> Result<u64, JournalError> {
        self.begin_incarnation(journal).await
    }
}

#[doc(hidden)]
impl InvariantMonitor {
    /// The earlier name of [`InvariantMonitor::begin_incarnation`].
    #[deprecated(since = "0.2.0", note = "renamed to `begin_incarnation`")]
    pub fn live(&self, node: &Arc<str>, journal: &'static str, life: u64) {
        self.begin_incarnation(node, journal, life);
    }

    /// The earlier name of [`InvariantMonitor::violations`].
    #[deprecated(since = "0.2.0", note = "renamed to `violations`")]
    pub fn contradictions(&self) -> Vec<Violation> {
        self.violations()
    }
}

/// Old names of items in `crate::clients::mailbox`.
pub(crate) mod in_clients_mailbox {
    pub use crate::clients::mailbox::list_received as arrived;
}

/// Old names of items in `crate::clients::supervisor`.
pub(crate) mod in_clients_supervisor {
    pub use crate::clients::supervisor::{completed_jobs as done, submit_job as work};
}

/// Old names of items in `crate::drop_in`.
pub(crate) mod in_drop_in {
    pub use crate::drop_in::run_as_client as asking;
}

/// Old names of items in `crate::net::call`.
pub(crate) mod in_net_call {
    pub use crate::net::call::EFFECT_HEADER as EFFECT;
}

/// Old names of items in `crate::net::message_text`.
pub(crate) mod in_net_message_text {
    pub use crate::net::message_text::format_message as text;
}

/// Old names of items in `crate::net::peers`.
pub(crate) mod in_net_peers {
    pub use crate::net::peers::request_all as ask_each;
}

/// Old names of items in `crate::node::rng`.
pub(crate) mod in_node_dice {
    pub use crate::node::rng::labeled_rng as dice;
}

/// Old names of items in `crate::node::disk`.
pub(crate) mod in_node_disk {
    pub use crate::node::disk::DiskFault as Trouble;
    pub use crate::node::disk::StorageBackend as Medium;
}

/// Old names of items in `crate::node::journal`.
pub(crate) mod in_node_journal {
    pub use crate::node::journal::JournalError as BadJournal;
}

/// Old names of items in `crate::node::monitor::states`.
pub(crate) mod in_node_monitor_states {
    pub use crate::node::monitor::states::StateChange as Says;
}

/// Old names of items in `crate::redis`.
pub(crate) mod in_redis {
    pub use crate::redis::CommandOutput as Answer;
    pub use crate::redis::EmbeddedRedis as Embedded;
}

/// Old names of items in `crate::redis::aof`.
pub(crate) mod in_redis_aof {
    pub use crate::redis::aof::CorruptLogError as BadLog;
    pub use crate::redis::aof::{
        ReplayOutcome as Replayed, TornTransactionPolicy as TornTransaction, replay_with_policy as replay_with,
    };
}

/// Old names of items in `crate::system::description`.
pub(crate) mod in_system_description {
    pub use crate::system::description::{ANY_CYCLE_ANOMALY as CYCLE, FailureMode as Failure};
    pub use crate::system::description::{
        DUPLICATE_EXECUTION_ANOMALIES as DONE_TWICE, LOST_WRITE_ANOMALIES as LOST_WRITES,
        STALE_READ_ANOMALIES as OLD_READS, SystemDescription as Story, TORN_TRANSACTION_ANOMALIES as TORN,
    };
}

impl crate::net::conditions::Conditions {
    #[doc(hidden)]
    #[must_use]
    pub fn worse(self, other: crate::net::conditions::Conditions) -> crate::net::conditions::Conditions {
        self.combine(other)
    }
}

#[doc(hidden)]
impl LinkConditions {
    pub fn perfect(seed: u64) -> LinkConditions {
        Self::without_faults(seed)
    }

    pub fn set_passage(&self, from: &str, to: &str, state: crate::net::packets::Passage, delay: Duration) {
        self.set_link_state(from, to, state, delay);
    }
}

#[doc(hidden)]
impl crate::net::contents::MessageContents {
    pub fn whole(&self, position: usize) -> Option<&[u8]> {
        self.full_payload(position)
    }

    pub fn of<'a>(
        &'a self,
        messages: &'a [crate::net::message_log::Message],
    ) -> impl Iterator<Item = (&'a crate::net::message_log::Message, &'a [u8])> {
        self.pair_with_prefixes(messages)
    }
}

impl crate::net::message_log::MessageEvent {
    #[doc(hidden)]
    pub fn departs(self) -> bool {
        self.is_departure()
    }
}

#[doc(hidden)]
impl crate::net::Net {
    pub async fn datagrams(&self, port: u16) -> std::io::Result<crate::net::datagram::DatagramSocket> {
        self.bind_datagram_socket(port).await
    }

    #[must_use]
    pub fn with_page(self, page: &str) -> crate::net::Net {
        self.with_index_page(page)
    }

    pub fn passage(&self, from: &str, to: &str) -> crate::net::packets::Passage {
        self.link_state(from, to)
    }

    pub fn is_narrow(&self, from: &str, to: &str) -> bool {
        self.is_throttled(from, to)
    }

    pub fn packet_arrived(&self, now: Duration, packet: &crate::net::packets::Packet<'_>) {
        self.record_packet_arrival(now, packet);
    }
}

#[doc(hidden)]
impl crate::net::traffic::TrafficTracker {
    pub fn seldom_hit(&self) -> Option<(String, String)> {
        self.least_targeted_message()
    }

    pub fn hit(&self) {
        self.mark_targeted();
    }

    pub fn look_again(&self) {
        self.reset_recent_messages();
    }
}

#[doc(hidden)]
impl crate::node::clock::Clock {
    pub fn ahead_ms(&self) -> i64 {
        self.skew_ms()
    }

    pub fn drift(&self, ppm: i64, now: Duration) {
        self.set_drift(ppm, now);
    }

    pub fn reading(time_source: fn() -> Duration) -> crate::node::clock::Clock {
        Self::from_time_source(time_source)
    }

    pub fn correct(&self) {
        self.reset_skew();
    }
}

impl crate::node::disk::Disk {
    #[doc(hidden)]
    pub fn on(medium: Arc<dyn crate::node::disk::StorageBackend>) -> crate::node::disk::Disk {
        Self::new(medium)
    }
}

#[doc(hidden)]
impl crate::node::disk::SimulatedDisk {
    pub fn with_syncs_of(sync_latency: Duration) -> crate::node::disk::SimulatedDisk {
        Self::with_sync_latency(sync_latency)
    }

    pub fn forget(&self) -> usize {
        self.wipe()
    }

    pub fn take_troubled(&self) -> u64 {
        self.take_faulted_op_count()
    }

    pub fn stand_for(&self, faulted_ops: u64, is_syncing: bool) {
        self.mirror_real_disk(faulted_ops, is_syncing);
    }

    pub fn trouble(&self, trouble: crate::node::disk::DiskFault) {
        self.set_fault(trouble);
    }

    pub fn present_trouble(&self) -> crate::node::disk::DiskFault {
        self.current_fault()
    }
}

impl Node {
    #[doc(hidden)]
    pub fn everyone(&self) -> Vec<Arc<str>> {
        self.all_nodes()
    }
}

#[doc(hidden)]
impl InvariantMonitor {
    pub fn lead(&self, node: &Arc<str>, term: u64) {
        self.record_leader(node, term);
    }

    pub fn elected(&self, node: &Arc<str>, term: u64, majority: usize) {
        self.record_election(node, term, majority);
    }

    pub fn chosen(&self, node: &Arc<str>, term: u64, majority: usize) {
        self.record_election_without_self_vote(node, term, majority);
    }

    pub fn follow(&self, node: &Arc<str>) {
        self.record_follower(node);
    }

    pub fn commit(&self, node: &Arc<str>, index: u64, term: u64) {
        self.record_commit(node, index, term);
    }

    pub fn vote(&self, voter: &Arc<str>, term: u64, candidate: &Arc<str>) {
        self.record_vote(voter, term, candidate);
    }

    pub fn remember(&self, voter: &Arc<str>, term: u64, candidate: Option<&Arc<str>>) {
        self.check_recovered_vote(voter, term, candidate);
    }

    pub fn agree(&self, node: &Arc<str>, kind: &'static str, key: String, value: &str) {
        self.check_agreement(node, kind, key, value);
    }

    pub fn rely(&self, node: &Arc<str>, kind: &'static str, key: &str, version: (u64, u64)) {
        self.record_acknowledged(node, kind, key, version);
    }

    pub fn commit_in(&self, node: &Arc<str>, index: u64, term: u64, current_term: u64) {
        self.record_commit_in_term(node, index, term, current_term);
    }

    pub fn ended(&self, node: &Arc<str>) {
        self.record_process_reset(node);
    }

    pub fn role(&self, node: &Arc<str>, role: impl Into<String>) {
        self.record_role(node, role);
    }

    pub fn holds(&self, node: &Arc<str>, key: impl Into<String>, value: Option<String>) {
        self.record_value(node, key, value);
    }

    pub fn log_of(&self, node: &Arc<str>, term: u64, last_index: u64, term_at: impl Fn(u64) -> Option<u64>) {
        self.check_log(node, term, last_index, term_at);
    }

    pub fn leads_with(&self, node: &Arc<str>, term: u64, term_at: impl Fn(u64) -> Option<u64>) {
        self.check_leader_log(node, term, term_at);
    }

    pub fn recover(&self, node: &Arc<str>, kind: &'static str, version: impl Fn(&str) -> Option<(u64, u64)>) {
        self.check_recovered(node, kind, version);
    }
}

#[doc(hidden)]
impl crate::node::pause::PauseGate {
    pub fn of(host: &str) -> crate::node::pause::PauseGate {
        Self::for_host(host)
    }

    pub fn present_host() -> Option<Arc<str>> {
        Self::current_host()
    }

    pub fn shut(&self) {
        self.pause();
    }

    pub fn open(&self) {
        self.resume();
    }

    pub fn is_shut(&self) -> bool {
        self.is_paused()
    }

    pub async fn guard<T>(self, process: futures::future::LocalBoxFuture<'static, T>) -> T {
        self.run_gated(process).await
    }
}

#[doc(hidden)]
impl crate::redis::EmbeddedRedis {
    pub fn load_with(
        disk: crate::node::disk::Disk,
        torn_policy: crate::redis::aof::TornTransactionPolicy,
    ) -> Result<crate::redis::EmbeddedRedis, crate::node::NodeError> {
        Self::load_with_policy(disk, torn_policy)
    }

    #[must_use]
    pub fn shown_on(self, monitor: &InvariantMonitor, host: &Arc<str>) -> crate::redis::EmbeddedRedis {
        self.with_monitor(monitor, host)
    }
}

impl crate::system::Level {
    #[doc(hidden)]
    pub fn word(self) -> &'static str {
        self.description()
    }
}

#[doc(hidden)]
impl crate::system::Offer {
    pub fn word(self) -> &'static str {
        self.description()
    }

    pub const WHOLE_SHORTENER: &'static [crate::system::Offer] = Self::ALL_SHORTENER_FEATURES;
}

impl crate::system::FsyncPolicy {
    #[doc(hidden)]
    pub fn torn(self) -> crate::redis::aof::TornTransactionPolicy {
        self.torn_transaction_policy()
    }
}

#[doc(hidden)]
impl crate::system::description::SystemDescription {
    pub fn explains(&self, anomaly: &str) -> Option<&'static crate::system::description::FailureMode> {
        self.best_explanation(anomaly)
    }

    pub fn explaining<'a>(
        &self,
        anomaly: &'a str,
    ) -> impl Iterator<Item = &'static crate::system::description::FailureMode> + use<'a> {
        self.explanations(anomaly)
    }
}

/// Old names of items in `crate::clients::leader`.
pub(crate) mod in_clients_leader {
    pub use crate::clients::leader::run_job as act;
}

/// Old names of items in `crate::clients::map_reduce`.
pub(crate) mod in_clients_map_reduce {
    pub use crate::clients::map_reduce::job_result as result;
}

/// Old names of items in `crate::net::datagram`.
pub(crate) mod in_net_datagram {
    pub use crate::net::datagram::DatagramSocket as Datagrams;
}

/// Old names of items in `crate::net::rpc`.
pub(crate) mod in_net_rpc {
    pub use crate::net::rpc::RpcClient as Caller;
}

/// Old names of items in `crate::net::traffic`.
pub(crate) mod in_net_traffic {
    pub use crate::net::traffic::TrafficTracker as Traffic;
}

/// Old names of items in `crate::node`.
pub(crate) mod in_node {
    pub use crate::node::{REDIS_HOST as REDIS, rng as dice};
}

/// Old names of items in `crate::node::clock`.
pub(crate) mod in_node_clock {
    pub use crate::node::clock::START_TIME as START;
}

impl crate::clients::shortener::LinkClient<'_> {
    #[doc(hidden)]
    pub async fn redirects(&mut self, node: &Arc<str>, code: &str) -> Result<u64, crate::net::call::CallError> {
        self.redirect_count(node, code).await
    }
}

#[doc(hidden)]
impl crate::net::http::Client {
    #[must_use]
    pub fn on_port(self, port: u16) -> crate::net::http::Client {
        self.with_port(port)
    }

    #[must_use]
    pub fn fork(&self) -> crate::net::http::Client {
        self.clone_without_connections()
    }
}

#[doc(hidden)]
impl<Q: Message, R: Message> Peers<Q, R> {
    pub fn of(node: &Node) -> Self {
        Self::new(node)
    }

    pub async fn ask(&self, peer: &Arc<str>, request: Q, timeout: Duration) -> Result<R, call::CallError> {
        self.request(peer, request, timeout).await
    }

    pub async fn tell(&self, peer: &Arc<str>, message: Q, timeout: Duration) {
        self.send_one_way(peer, message, timeout).await;
    }
}
