//! The link shortener's frontend, which forwards each operation to the node that it believes is the primary. Each
//! operation is one request, and requests are never retried. With `reads=replica`, reads stay on the node.

use std::time::Duration;

use async_trait::async_trait;

use super::operation::{Operation, Outcome};
use super::server::Server;
use super::{Reply, Request};
use crate::annotations::failures::FailureReason;
use crate::net::peers::Peers;
use crate::shortener::link_write::Write;
use crate::shortener::{Links, Target, Unavailable, WriteResult, look_with_compare_and_set, unsupported};

/// The timeout for a request to the primary, which may itself wait for its replicas. This is shorter than the client's
/// timeout.
const PRIMARY_TIMEOUT: Duration = Duration::from_millis(600);

/// A node's HTTP frontend.
pub(super) struct Frontend {
    pub(super) server: Server,
    pub(super) peers: Peers<Request, Reply>,
}

impl Frontend {
    async fn execute_on_primary(&self, operation: Operation) -> Result<Outcome, Unavailable> {
        let primary = self.server.leadership().primary;
        let reply = if primary == self.server.node_id {
            self.server.execute(&operation).await
        } else {
            self.peers
                .request(&primary, Request::Execute(operation), PRIMARY_TIMEOUT * self.peers.timeout_scale())
                .await?
        };
        match reply {
            Reply::Executed(outcome) => Ok(outcome),
            Reply::NotPrimary(current_primary) => {
                Err(Unavailable::NoEffect(format!("{primary} is not the primary any more: {current_primary} is")))
            }
            Reply::NoReplicas => Err(Unavailable::NoEffect(
                FailureReason::Design("the primary has too few replicas")
                    .sent_as(format!("{primary} has too few replicas to accept a write")),
            )),
            Reply::Uncertain(reason) => Err(Unavailable::MayTakeEffect(reason)),
            reply => Err(unexpected_reply(&reply)),
        }
    }
}

/// Returns the error for a reply that does not match the request.
fn unexpected_reply(reply: &impl std::fmt::Debug) -> Unavailable {
    Unavailable::MayTakeEffect(format!("the primary answered {reply:?}"))
}

#[async_trait]
impl Links for Frontend {
    async fn create(&self, code: &str, url: &str) -> Result<WriteResult, Unavailable> {
        self.write_link(Write::Create { code: code.into(), url: url.into() }).await
    }

    async fn write_link(&self, write: Write) -> Result<WriteResult, Unavailable> {
        match self.execute_on_primary(Operation::Write(write)).await? {
            Outcome::Answered(result) => Ok(result),
            outcome => Err(unexpected_reply(&outcome)),
        }
    }

    async fn follow(&self, code: &str) -> Result<Option<Target>, Unavailable> {
        if self.server.variant.reads_from_replicas {
            return self.look(code).await;
        }
        match self.execute_on_primary(Operation::Follow { code: code.into() }).await? {
            Outcome::Leads(url) => Ok(url.map(Target::from)),
            outcome => Err(unexpected_reply(&outcome)),
        }
    }

    async fn look(&self, code: &str) -> Result<Option<Target>, Unavailable> {
        if !self.server.variant.reads_from_replicas {
            return look_with_compare_and_set(self, code).await;
        }
        let url = self.server.read_locally(code).await.map_err(|error| Unavailable::NoEffect(error.to_string()))?;
        Ok(url.map(Target::from))
    }

    async fn redirects(&self, code: &str) -> Result<u64, Unavailable> {
        if self.server.variant.reads_from_replicas {
            return unsupported("counting redirects");
        }
        match self.execute_on_primary(Operation::Redirects { code: code.into() }).await? {
            Outcome::Followed(count) => Ok(count),
            outcome => Err(unexpected_reply(&outcome)),
        }
    }
}
