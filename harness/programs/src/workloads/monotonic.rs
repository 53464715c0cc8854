//! Reads per-node numbers that must never decrease, such as a node's term or commit index.

use std::sync::Arc;

use futures::future::LocalBoxFuture;

use crate::config_types::{NumberReader, Request};
use crate::requests::{RequestArgs, Requester, excerpt, to_plain_text};

/// Reads a number by sending the same request to the same node each time.
pub(crate) struct RequestNumberReader {
    pub(crate) requester: Requester,
    pub(crate) node: Arc<str>,
    pub(crate) request: Request,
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
