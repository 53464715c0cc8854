//! Starts a node: recovers its journal, and connects the event loop to its peers, its clients and the operator.

use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use netsplit_runtime::annotations::storage::Place;
use netsplit_runtime::causes::Parents;
use netsplit_runtime::{sometimes, threshold};
use tokio::sync::mpsc;

use super::causes::BatchCauses;
use super::consensus::Raft;
use super::durable::{PersistentState, Record};
use super::node::{PendingRequests, Replica, report_entry, submit_request};
use super::operations::{self, ClusterStatus};
use super::parameters::{self, ReadKind};
use super::replication::MAX_ENTRIES;
use super::service::{RaftLinks, Service};
use super::snapshot::SNAPSHOT_INTERVAL;
use super::{SafetyRule, SafetyRules};
use crate::net::http;
use crate::net::peers::{self, Peers};
use crate::node::journal::Journal;
use crate::node::watched::WatchedValue;
use crate::node::{Node, NodeFuture, spawn};
use crate::shortener::api;
use crate::shortener::state_machine::{Proposal, StateMachine};
use crate::sync::Mutex;

/// Starts a link shortener node that follows `rules`.
pub(super) fn start(node: Node, rules: SafetyRules) -> NodeFuture {
    start_serving(node, rules, api::router)
}

/// Starts a Raft node that serves clients with the router from `build_router`. Startup fails if the journal is
/// corrupted.
pub(super) fn start_serving(node: Node, rules: SafetyRules, build_router: fn(RaftLinks) -> Router) -> NodeFuture {
    Box::pin(async move {
        let (journal, records) = Journal::<Record<Proposal>>::open(&node.disk, "raft")?;
        let mut recovered_state = PersistentState::default();
        recovered_state.extend(records);
        sometimes!(recovered_state.log.compacted_index() > 0, "a node restarts from a snapshot");
        let is_first_start = recovered_state.last_incarnation == 0;
        let incarnation = node.next_incarnation(recovered_state.last_incarnation);
        journal.write(&Record::Incarnation(incarnation)).await?;
        node.board.begin_incarnation(&node.id, "raft", incarnation);

        let (event_sender, event_receiver) = mpsc::unbounded_channel();
        let leader = WatchedValue::new(None);
        // Deliberate bug in `raft-repeats`.
        let state_machine = if rules.is_enabled(SafetyRule::DeduplicateCommands) {
            StateMachine::default()
        } else {
            StateMachine::without_deduplication()
        };
        let state_machine = Arc::new(Mutex::new(state_machine));
        let peers = Peers::new(&node);
        let service = Service::new(&node, incarnation, peers.clone(), event_sender.clone(), leader.clone());
        // Trade-off in `raft-stale-read`.
        let read_kind = if rules.is_enabled(SafetyRule::ReadFromLeader) {
            ReadKind::new(node.parameters)
        } else {
            ReadKind::BeforeLog
        };
        let links = RaftLinks { service, read_kind, local_state: state_machine.clone() };
        let mut member = node.lifecycle.member().clone();
        // Deliberate bug in `raft-empty-votes`.
        if !rules.is_enabled(SafetyRule::LearnBeforeVoting) {
            member.disk = 0;
        }
        node.board.record_member(&member);
        node.board.check_recovered_vote(&node.id, recovered_state.ballot.term, recovered_state.ballot.vote.as_ref());
        let mut raft = Raft::start(
            member.clone(),
            node.lifecycle.founders(),
            node.rng.clone(),
            recovered_state,
            parameters::election_timeout(&node),
        )
        .with_reads(read_kind);
        raft.member_list = node.lifecycle.members();
        let status = ClusterStatus { leader, committed_voters: WatchedValue::new(raft.committed_voters().clone()) };
        operations::take_part(&node, member, status.clone(), &event_sender);
        if is_first_start && parameters::yields_first_election(&node) {
            raft.election_deadline += 2 * raft.election_timeout.minimum();
        }
        node.board.check_log(&node.id, raft.term(), raft.log.last_position().index, |index| raft.log.term_at(index));
        let state_log = node.state_log();
        let causes = BatchCauses::new(node.net.item_operations());
        for (index, entry) in state_log.while_recording(raft.log.entries()) {
            let parents = causes.for_entry(Parents::of_start(), entry);
            parents.in_scope(|| report_entry(&state_log.in_place(Place::Recovered), index, entry));
        }
        let replica = Replica {
            raft: Raft {
                rules,
                max_entries: threshold!(&node, "append-entries", usual = MAX_ENTRIES, small = 3),
                ..raft
            },
            clock: node.clock.clone(),
            journal: journal.clone(),
            peers,
            event_sender: event_sender.clone(),
            status,
            monitor: node.board.clone(),
            state_log,
            reported_role: None,
            incarnation,
            applied_index: 0,
            snapshot_interval: threshold!(&node, "snapshot-entries", usual = SNAPSHOT_INTERVAL, small = 5) as u64,
            max_batch_events: threshold!(&node, "batch-events", usual = 256, small = 8),
            state_machine,
            pending_requests: PendingRequests::default(),
            speculative_state: None,
            causes,
        };
        if !rules.is_enabled(SafetyRule::SyncBeforeSend) {
            spawn(sync_periodically(journal));
        }
        let handler = move |from, request| submit_request(event_sender.clone(), from, request);
        tokio::select! {
            biased;
            result = replica.run(event_receiver) => Ok(result?),
            result = peers::serve(&node, handler) => result,
            result = http::serve(&node.net, build_router(links)) => result,
        }
    })
}

async fn sync_periodically(journal: Journal<Record<Proposal>>) {
    loop {
        tokio::time::sleep(Duration::from_secs(1)).await;
        if let Err(error) = journal.sync().await {
            tracing::error!("journal sync failed, so acknowledged entries may not be durable: {error}");
        }
    }
}
