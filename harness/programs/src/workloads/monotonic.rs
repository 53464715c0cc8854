//! Reads per-node numbers that must never decrease, such as a node's term or commit index.

use std::sync::Arc;
use std::time::Duration;

use futures::future::LocalBoxFuture;
use netsplit_core::config::plugin::NumberReader;
use netsplit_core::config::request::Request;
use netsplit_runtime::net::Net;

use crate::requests::requester::{RequestArgs, Requester};
use crate::requests::values::{excerpt, to_plain_text};
use crate::view::ClusterView;

impl ClusterView<'_> {
    /// Returns a reader that queries only `node` for a number. A failed read returns the reason as an `Err`.
    pub(crate) fn number_reader(
        &self,
        net: &Net,
        node: Arc<str>,
        request: Request,
        timeout: Duration,
    ) -> RequestNumberReader {
        RequestNumberReader { requester: Requester::new(net, self.port, timeout), node, request }
    }
}

/// Reads a number by sending the same request to the same node each time.
pub(crate) struct RequestNumberReader {
    requester: Requester,
    node: Arc<str>,
    request: Request,
}

impl NumberReader for RequestNumberReader {
    fn read(&mut self) -> LocalBoxFuture<'_, Result<i128, String>> {
        let RequestNumberReader { requester, node, request } = self;
        Box::pin(async move {
            let response =
                requester.read(node, request, RequestArgs::default()).await.map_err(|error| error.to_string())?;
            let text = to_plain_text(&response.ok_or("the response has no value")?);
            text.trim().parse().map_err(|_| format!("`{}` is not an integer", excerpt(&text)))
        })
    }
}
