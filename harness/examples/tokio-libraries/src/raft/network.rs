//! openraft's messages on the simulated network.

use std::sync::Arc;

use netsplit_testing::prelude::{Node, NodeError};
use netsplit_testing::runtime::net::peers::{self, Peers};
use openraft::errors::{NetworkError, RPCError, RaftError, ReplicationClosed, StreamingError, Unreachable};
use openraft::network::{RPCOption, RaftNetworkV2};
use openraft::raft::{
    AppendEntriesRequest, AppendResult, SnapshotResponse, StreamAppendError, VoteRequest, VoteResponse,
};
use openraft::type_config::alias::{SnapshotOf, VoteOf};
use openraft::{EmptyNode, RaftNetworkFactory};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::registers::no_snapshots;
use super::{Raft, Types, host_name};

type CallResult<T> = Result<T, RPCError<Types>>;

#[derive(Serialize, Deserialize)]
enum Request {
    Append(AppendEntriesRequest<Types>),
    Vote(VoteRequest<Types>),
}

pub async fn serve(node: &Node, raft: Raft) -> Result<(), NodeError> {
    peers::serve(node, move |_sender, request| handle(request, raft.clone())).await
}

async fn handle(request: Request, raft: Raft) -> Value {
    match request {
        // `AppendError` does not implement `Serialize`.
        Request::Append(request) => {
            json!(raft.append_entries(request).await.map(|result| result.map_err(StreamAppendError::from)))
        }
        Request::Vote(request) => json!(raft.vote(request).await),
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
    async fn call<T: DeserializeOwned>(&self, request: Request, option: RPCOption) -> CallResult<T> {
        // The link must time out before openraft cancels the call, because only then does it reconnect.
        let reply = self.peers.request(&self.host, request, option.soft_ttl()).await;
        let reply = reply.map_err(|error| Unreachable::new(&error))?;

        let result: Result<T, RaftError<Types>> =
            serde_json::from_value(reply).map_err(|error| NetworkError::new(&error))?;
        result.map_err(|error| Unreachable::new(&error).into())
    }
}

impl RaftNetworkV2<Types> for Peer {
    type SnapshotData = ();

    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<Types>,
        option: RPCOption,
    ) -> CallResult<AppendResult<Types>> {
        let result: Result<_, StreamAppendError<Types>> = self.call(Request::Append(request), option).await?;
        Ok(result.map_err(Into::into))
    }

    async fn vote(&mut self, request: VoteRequest<Types>, option: RPCOption) -> CallResult<VoteResponse<Types>> {
        self.call(Request::Vote(request), option).await
    }

    async fn full_snapshot(
        &mut self,
        _: VoteOf<Types>,
        _: SnapshotOf<Types, ()>,
        _: impl Future<Output = ReplicationClosed> + Send + 'static,
        _: RPCOption,
    ) -> Result<SnapshotResponse<Types>, StreamingError<Types>> {
        Err(Unreachable::new(&no_snapshots()).into())
    }
}
