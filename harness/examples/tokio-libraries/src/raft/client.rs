//! The protocol between netsplit's clients and the store.

use std::fmt;
use std::sync::Arc;

use netsplit_testing::prelude::*;
use serde::{Deserialize, Serialize};

pub const PORT: u16 = 4000;

pub const WORKLOAD: Workload = read_write(|net, timeout| Box::new(StoreClient(RpcClient::new(net, PORT, timeout))));

/// A read if `number` is `None`, and otherwise a write.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Command {
    pub key: String,
    pub number: Option<i64>,
}

impl fmt::Display for Command {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{self:?}")
    }
}

#[derive(Serialize, Deserialize)]
pub enum Reply {
    Value(Option<i64>),
    /// The command had no effect. The value is the leader, if the node knows one.
    NotLeader(Option<Arc<str>>),
    Unknown(String),
}

struct StoreClient(RpcClient<Command, Reply>);

impl Client for StoreClient {
    fn invoke<'a>(&'a mut self, node: &'a Arc<str>, op: &'a Op) -> Invocation<'a> {
        Box::pin(async move {
            let command = Command { key: op.key().into(), number: op.number(0) };
            let mut reply = self.0.call(node, &command).await?;
            if let Reply::NotLeader(Some(leader)) = reply {
                reply = self.0.call(&leader, &command).await?;
            }

            match reply {
                Reply::Value(number) => Ok(to_history_value(number)),
                Reply::NotLeader(_) => Err(CallError::Refused("not the leader".into())),
                Reply::Unknown(reason) => Err(CallError::Lost(reason)),
            }
        })
    }
}
