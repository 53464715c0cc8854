//! openraft's messages on the simulated network.

use std::error::Error;
use std::sync::Arc;

use netsplit_testing::prelude::{Node, NodeError};
use netsplit_testing::runtime::net::peers::{self, Peers};
use openraft::error::{InstallSnapshotError, NetworkError, RPCError, RaftError, RemoteError, Unreachable};
use openraft::network::RPCOption;
use openraft::raft::{
    AppendEntriesRequest, AppendEntriesResponse, InstallSnapshotRequest, InstallSnapshotResponse, VoteRequest,
    VoteResponse,
};
use openraft::{EmptyNode, RaftNetwork, RaftNetworkFactory};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::{Raft, Types, host_name, raft_id};

type CallResult<T, E = RaftError<u64>> = Result<T, RPCError<u64, EmptyNode, E>>;

#[derive(Serialize, Deserialize)]
enum Request {
    Append(AppendEntriesRequest<Types>),
    Vote(VoteRequest<u64>),
    Snapshot(InstallSnapshotRequest<Types>),
}

pub async fn serve(node: &Node, raft: Raft) -> Result<(), NodeError> {
    peers::serve(node, move |_sender, request| handle(request, raft.clone())).await
}

async fn handle(request: Request, raft: Raft) -> Value {
    match request {
        Request::Append(request) => json!(raft.append_entries(request).await),
        Request::Vote(request) => json!(raft.vote(request).await),
        Request::Snapshot(request) => json!(raft.install_snapshot(request).await),
    }
}

pub struct Network(Peers<Request, Value>);

impl Network {
    pub fn new(node: &Node) -> Network {
        Network(Peers::new(node))
    }
}

impl RaftNetworkFactory<Types> for Network {
    type Network = Peer;

    async fn new_client(&mut self, target: u64, _node: &EmptyNode) -> Peer {
        Peer { peers: self.0.clone(), host: host_name(target) }
    }
}

pub struct Peer {
    peers: Peers<Request, Value>,
    host: Arc<str>,
}

impl Peer {
    async fn call<T, E>(&self, request: Request, option: RPCOption) -> CallResult<T, E>
    where
        T: DeserializeOwned,
        E: DeserializeOwned + Error,
    {
        // The link must time out before openraft cancels the call, because only then does it reconnect.
        let reply = self.peers.request(&self.host, request, option.soft_ttl()).await;
        let reply = reply.map_err(|error| Unreachable::new(&error))?;

        let result: Result<T, E> = serde_json::from_value(reply).map_err(|error| NetworkError::new(&error))?;
        result.map_err(|error| RemoteError::new(raft_id(&self.host), error).into())
    }
}

impl RaftNetwork<Types> for Peer {
    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<Types>,
        option: RPCOption,
    ) -> CallResult<AppendEntriesResponse<u64>> {
        self.call(Request::Append(request), option).await
    }

    async fn vote(&mut self, request: VoteRequest<u64>, option: RPCOption) -> CallResult<VoteResponse<u64>> {
        self.call(Request::Vote(request), option).await
    }

    async fn install_snapshot(
        &mut self,
        request: InstallSnapshotRequest<Types>,
        option: RPCOption,
    ) -> CallResult<InstallSnapshotResponse<u64>, RaftError<u64, InstallSnapshotError>> {
        self.call(Request::Snapshot(request), option).await
    }
}
