//! Finds the leader by sending the config's `leader` request and interpreting the response.

use std::sync::Arc;
use std::time::Duration;

use netsplit_core::config::ClientVersion;
use netsplit_runtime::net::Net;

use crate::requests::requester::{RequestArgs, Requester};
use crate::requests::route::{RedirectTarget, Routes};
use crate::requests::values::to_plain_text;
use crate::view::ClusterView;

/// The responses with which a node reports that it is the leader.
const IS_LEADER_RESPONSES: [&str; 6] = ["true", "t", "1", "leader", "master", "primary"];

impl ClusterView<'_> {
    /// Returns the member of `nodes` that `node` considers the leader, or `None` if `node` does not report a known
    /// leader.
    pub(crate) async fn query_leader(
        &self,
        net: &Net,
        nodes: &[String],
        node: &Arc<str>,
        timeout: Duration,
    ) -> Option<Arc<str>> {
        let response =
            Requester::new(net, self.port, timeout).read(node, self.leader.as_ref()?, RequestArgs::default()).await;
        let response = to_plain_text(&response.ok()??).trim().to_lowercase();
        if IS_LEADER_RESPONSES.contains(&response.as_str()) {
            return Some(node.clone());
        }
        // A number is not treated as a node name, because `1` could mean either "true" or node 1.
        Routes::new(self, nodes, ClientVersion::Current)
            .resolve_node(&RedirectTarget::parse(&response).host.filter(|host| host.parse::<u64>().is_err())?)
    }
}
