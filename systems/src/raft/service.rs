//! Lets any node serve any request by forwarding it to the leader and retrying until a timeout. Retries are safe
//! because the state machine deduplicates commands (`super::state_machine`).

use std::sync::{Arc, MutexGuard};
use std::time::Duration;

use netsplit_runtime::causes::ItemOperations;
use netsplit_runtime::sometimes;
use tokio::time::{Instant, sleep, timeout_at};

use super::node::{ClientRequest, EventSender, Reply, Request, submit_request};
use super::parameters::ReadKind;
use crate::annotations::failures::FailureReason;
use crate::net::call::CallError;
use crate::net::call::Unavailable;
use crate::net::peers::Peers;
use crate::node::monitor::states::StateLog;
use crate::node::watched::{Subscriber, WatchedValue};
use crate::node::{Node, spawn};
use crate::shortener::commands::{CommandExecutor, unexpected_outcome};
use crate::shortener::session::SequenceNumbers;
use crate::shortener::state_machine::{Command, Outcome, Proposal, StateMachine};
use crate::sync::Mutex;

/// The total time for which a request is retried. It is shorter than the client's timeout and longer than most
/// elections.
const REQUEST_TIMEOUT: Duration = Duration::from_millis(850);

/// The timeout for a single attempt.
const ATTEMPT_TIMEOUT: Duration = Duration::from_millis(400);

/// The delay before retrying after a failed attempt.
const RETRY_DELAY: Duration = Duration::from_millis(20);

/// Forwards requests to the current leader. Clones share the same state.
#[derive(Clone)]
pub(super) struct Service {
    node_id: Arc<str>,
    incarnation: u64,
    peers: Peers<Request, Reply>,
    event_sender: EventSender,
    current_leader: WatchedValue<Option<Arc<str>>>,
    sequence_numbers: SequenceNumbers,
    proposals: ItemOperations,
    state_log: StateLog,
}

impl Service {
    pub(super) fn new(
        node: &Node,
        incarnation: u64,
        peers: Peers<Request, Reply>,
        event_sender: EventSender,
        current_leader: WatchedValue<Option<Arc<str>>>,
    ) -> Service {
        Service {
            node_id: node.id.clone(),
            incarnation,
            peers,
            event_sender,
            current_leader,
            sequence_numbers: SequenceNumbers::default(),
            proposals: node.net.item_operations(),
            state_log: node.state_log(),
        }
    }

    /// Replicates a command through the leader and returns its outcome.
    async fn run_command(&self, command: Command) -> Result<Outcome, Unavailable> {
        let (pending_command, settled_below) = self.sequence_numbers.next();
        let session = (self.node_id.clone(), self.incarnation);
        let proposal = Proposal { session, number: pending_command.number, settled: settled_below, command };
        self.proposals.record(&proposal.session, proposal.number);
        self.forward_to_leader(ClientRequest::Exec(proposal)).await
    }

    /// Forwards a request to the current leader, retrying until it gets an outcome or times out.
    ///
    /// A failed request is known to have had no effect only if it was never sent. A node that replies that it is no
    /// longer the leader may have appended an earlier copy, which the next leader can still commit.
    async fn forward_to_leader(&self, request: ClientRequest) -> Result<Outcome, Unavailable> {
        let timeout = REQUEST_TIMEOUT * self.peers.timeout_scale();
        let deadline = Instant::now() + timeout;
        let mut leader_updates = self.current_leader.subscribe();
        let mut was_sent = false;
        while let Some(leader) = wait_for_leader(&mut leader_updates, deadline).await {
            let attempt_deadline = deadline.min(Instant::now() + ATTEMPT_TIMEOUT * self.peers.timeout_scale());
            // Abandon the attempt if the leader changes, because the new leader will respond sooner than the old
            // leader.
            let response = tokio::select! {
                biased;
                response = self.send_to_leader(&leader, request.clone(), attempt_deadline) => response,
                () = leader_updates.changed() => Err(CallError::Lost("another node leads".into())),
            };
            match response {
                Ok(Reply::Outcome(outcome)) => return Ok(outcome),
                Err(CallError::NotSent(_)) => {}
                Ok(_) | Err(_) => was_sent = true,
            }
            if Instant::now() + RETRY_DELAY >= deadline {
                break;
            }
            sometimes!(was_sent, "a node sends a request to the leader again");
            sleep(RETRY_DELAY).await;
        }
        let reason = FailureReason::Design("the node found no leader with a majority")
            .sent_as(format!("{} found no leader with a majority within {timeout:?}", self.node_id));
        Err(if was_sent { Unavailable::MayTakeEffect(reason) } else { Unavailable::NoEffect(reason) })
    }

    async fn send_to_leader(
        &self,
        leader: &Arc<str>,
        client_request: ClientRequest,
        deadline: Instant,
    ) -> Result<Reply, CallError> {
        tracing::debug!("passes the request to the leader, {leader}");
        let request = Request::Client(client_request);
        if *leader == self.node_id {
            let local_reply = submit_request(self.event_sender.clone(), self.node_id.clone(), request);
            return timeout_at(deadline, local_reply)
                .await
                .map_err(|_| CallError::Lost("no majority has it yet".into()));
        }
        self.peers.request(leader, request, deadline - Instant::now()).await
    }
}

/// Waits until a leader is known. Returns `None` if the deadline passes first.
async fn wait_for_leader(leader_updates: &mut Subscriber<Option<Arc<str>>>, deadline: Instant) -> Option<Arc<str>> {
    timeout_at(deadline, leader_updates.wait_for(Clone::clone)).await.ok()
}

/// A link store backed by the replicated log.
#[derive(Clone)]
pub(crate) struct RaftLinks {
    pub(super) service: Service,
    pub(super) read_kind: ReadKind,
    /// The node's own state machine.
    pub(super) local_state: Arc<Mutex<StateMachine>>,
}

impl RaftLinks {
    /// Returns this node's own state, for a read of the link `code`.
    fn read_locally(&self, code: &str) -> MutexGuard<'_, StateMachine> {
        self.service.state_log.report_read(code);
        self.local_state.lock()
    }

    /// Returns this node's ID and incarnation number.
    pub(crate) fn local_identity(&self) -> (&Arc<str>, u64) {
        (&self.service.node_id, self.service.incarnation)
    }

    /// Returns the current incarnation number of `node`, or an error if the node does not respond.
    pub(crate) async fn incarnation_of(&self, node: &Arc<str>) -> Result<u64, CallError> {
        let Service { node_id, incarnation, peers, .. } = &self.service;
        if node == node_id {
            return Ok(*incarnation);
        }
        match peers.request(node, Request::Incarnation, ATTEMPT_TIMEOUT * peers.timeout_scale()).await? {
            Reply::Incarnation(incarnation) => Ok(incarnation),
            unexpected_reply => Err(CallError::Lost(format!("{node} answered {unexpected_reply:?}"))),
        }
    }
}

impl CommandExecutor for RaftLinks {
    /// Executes a command through the log. Following a link increments a counter, so it is as linearizable as any other
    /// command, unless the node serves reads from its local state.
    async fn execute(&self, command: Command) -> Result<Outcome, Unavailable> {
        let local_target = |code| Outcome::Target(self.read_locally(code).target(code));
        match (self.read_kind, &command) {
            (ReadKind::ReadIndex | ReadKind::Lease, Command::Look { code }) => {
                self.service.forward_to_leader(ClientRequest::Target(code.clone())).await
            }
            (ReadKind::Local, Command::Look { code }) => Ok(local_target(code)),
            (ReadKind::Local | ReadKind::BeforeLog, Command::Follow { code } | Command::Look { code }) => {
                let (service, click) = (self.service.clone(), command.clone());
                spawn(async move {
                    // The client already has its response. If the command fails, the redirect is not counted.
                    let _result = service.run_command(click).await;
                });
                Ok(local_target(code))
            }
            _ => self.service.run_command(command).await,
        }
    }

    async fn redirects(&self, code: &str) -> Result<u64, Unavailable> {
        if matches!(self.read_kind, ReadKind::Local | ReadKind::BeforeLog) {
            return Ok(self.read_locally(code).redirects(code));
        }
        match self.service.forward_to_leader(ClientRequest::Redirects(code.into())).await? {
            Outcome::Redirects(redirect_count) => Ok(redirect_count),
            outcome => Err(unexpected_outcome(&outcome)),
        }
    }
}
