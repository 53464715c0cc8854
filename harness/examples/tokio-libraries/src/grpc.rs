//! Registers behind a tonic server. Each node has its own registers, so run this system with one node.

use std::collections::HashMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use netsplit_testing::drop_in::grpc;
use netsplit_testing::prelude::*;
use netsplit_testing::runtime::node::journal::Journal;
use tonic::transport::{Channel, Endpoint, Server};
use tonic::{Request, Response, Status};

use registers_client::RegistersClient;
use registers_server::{Registers, RegistersServer};

include!(concat!(env!("OUT_DIR"), "/example.Registers.rs"));

const PORT: u16 = 50051;

pub const STORE: System = System {
    offers: &[REGISTERS],
    claims: &[Claim { level: Level::Linearizable, under: &["none", "pause", "crash"], weakened: false }],
    ..System::new("tonic", |node| Box::pin(serve(node)))
};

pub const WORKLOAD: Workload = read_write(|_net, timeout| Box::new(StoreClient { timeout, channels: HashMap::new() }));

/// A read if `number` is `None`, and otherwise a write.
#[derive(Clone, prost::Message)]
pub struct Command {
    #[prost(string, tag = "1")]
    key: String,
    #[prost(int64, optional, tag = "2")]
    number: Option<i64>,
}

#[derive(Clone, prost::Message)]
pub struct Reply {
    #[prost(int64, optional, tag = "1")]
    number: Option<i64>,
}

struct Store {
    journal: Journal<(String, i64)>,
    numbers: Mutex<HashMap<String, i64>>,
}

async fn serve(node: Node) -> Result<(), NodeError> {
    let (journal, writes) = Journal::open(&node.disk, "registers")?;
    let store = Store { journal, numbers: Mutex::new(writes.into_iter().collect()) };

    let incoming = grpc::incoming(("0.0.0.0", PORT)).await?;
    Server::builder().add_service(RegistersServer::new(store)).serve_with_incoming(incoming).await?;
    Ok(())
}

#[tonic::async_trait]
impl Registers for Store {
    async fn execute(&self, request: Request<Command>) -> Result<Response<Reply>, Status> {
        let Command { key, number } = request.into_inner();
        let mut numbers = self.numbers.lock().expect("the mutex is not poisoned");

        if let Some(number) = number {
            self.journal.append(&(key.clone(), number)).map_err(|error| Status::internal(error.to_string()))?;
            numbers.insert(key.clone(), number);
        }
        Ok(Response::new(Reply { number: numbers.get(&key).copied() }))
    }
}

struct StoreClient {
    timeout: Duration,
    channels: HashMap<Arc<str>, Channel>,
}

impl Client for StoreClient {
    fn invoke<'a>(&'a mut self, node: &'a Arc<str>, op: &'a Op) -> Invocation<'a> {
        Box::pin(async move {
            // A connection that has lost a segment stalls forever, so only a channel that has just worked is kept.
            let channel = self.channels.remove(node).unwrap_or_else(|| connect(node));
            let mut client = RegistersClient::new(channel.clone());
            let call = client.execute(Command { key: op.key().into(), number: op.number(0) });

            match tokio::time::timeout(self.timeout, call).await {
                Ok(Ok(reply)) => {
                    self.channels.insert(node.clone(), channel);
                    Ok(to_history_value(reply.into_inner().number))
                }
                Ok(Err(status)) => Err(CallError::Lost(status.message().into())),
                Err(_) => Err(CallError::Lost(format!("{node} did not answer"))),
            }
        })
    }
}

fn connect(node: &str) -> Channel {
    let endpoint = Endpoint::from_shared(format!("http://{node}:{PORT}")).expect("the URL is valid");
    endpoint.connect_with_connector_lazy(grpc::connector())
}
