//! What the answer to the request `leader` says.

use std::sync::Arc;
use std::time::Duration;

use netsplit_runtime::net::Net;

use super::ask::{About, Asker};
use super::route::{Place, Routes};
use super::values::plain;
use super::{ClientVersion, ClusterView};

/// By these a node says that it leads itself.
const ITSELF: [&str; 6] = ["true", "t", "1", "leader", "master", "primary"];

impl ClusterView<'_> {
    /// Whom `node` takes for the leader among `nodes`.
    pub(crate) async fn ask_leader(
        &self,
        net: &Net,
        nodes: &[String],
        node: &Arc<str>,
        deadline: Duration,
    ) -> Option<Arc<str>> {
        let answer = Asker::new(net, self.port, deadline).read(node, self.leader.as_ref()?, About::default()).await;
        let answer = plain(&answer.ok()??).trim().to_lowercase();
        if ITSELF.contains(&answer.as_str()) {
            return Some(node.clone());
        }
        // A number is no name here: 1 could be either.
        Routes::of(self, nodes, ClientVersion::Current)
            .node(&Place::of(&answer).host.filter(|host| host.parse::<u64>().is_err())?)
    }
}
