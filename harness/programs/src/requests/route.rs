//! Chooses the node that receives a client's request. The target is the node in the client's script, the node named in
//! a redirect, a discovered node, or the next untried node.
//!
//! **Invariant:** a request is retried only if it definitely had no effect, and only on nodes of the cluster.

use std::net::Ipv4Addr;
use std::sync::Arc;

use netsplit_runtime::net::call::CallError;

pub(crate) use crate::config_types::clients::{Discover, Retry};
use crate::config_types::{ProgramCluster, Request, node_address, split_node_name};

/// A failed attempt to send a request, classified by whether and where the request can be retried.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum AttemptError {
    /// The request must not be retried, because it may have taken effect or because every node would reject it.
    Final(CallError),
    /// The request had no effect, and another node may accept it.
    Unavailable(CallError),
    /// Like `Unavailable`, but the node is healthy and does not serve this kind of request. An example is a follower
    /// that does not name the leader.
    Misdirected(CallError),
    /// The node rejected the request with a redirect. Holds the reason and the redirect target.
    Redirected(String, RedirectTarget),
}

/// The target of a redirect. A field that is `None` keeps its value from the previous attempt.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct RedirectTarget {
    pub(crate) host: Option<String>,
    pub(crate) port: Option<u16>,
    pub(crate) path: Option<String>,
    /// Whether this is a Redis `ASK` redirect, which requires sending `ASKING` before the command.
    pub(crate) is_ask_redirect: bool,
}

impl RedirectTarget {
    /// Parses a redirect target such as `http://n2:80/kv`, `10.0.0.2:6379`, `n2` or `/kv`.
    pub(crate) fn parse(text: &str) -> RedirectTarget {
        let text = text.strip_prefix("http://").or(text.strip_prefix("//")).unwrap_or(text);
        let (authority, path) = text.split_at(text.find('/').unwrap_or(text.len()));
        let (host, port) = authority.split_once(':').unwrap_or((authority, ""));
        let non_empty = |part: &str| (!part.is_empty()).then(|| part.to_owned());
        RedirectTarget { host: non_empty(host), port: port.parse().ok(), path: non_empty(path), is_ask_redirect: false }
    }
}

impl From<CallError> for AttemptError {
    fn from(error: CallError) -> AttemptError {
        if matches!(error, CallError::NotSent(_)) {
            AttemptError::Unavailable(error)
        } else {
            AttemptError::Final(error)
        }
    }
}

impl From<AttemptError> for CallError {
    fn from(attempt_error: AttemptError) -> CallError {
        match attempt_error {
            AttemptError::Final(error) | AttemptError::Unavailable(error) | AttemptError::Misdirected(error) => error,
            AttemptError::Redirected(reason, _) => CallError::Refused(reason),
        }
    }
}

/// The routing information that clients have about the cluster. The default value has no nodes, so it never routes a
/// request to another node.
#[derive(Default)]
pub(crate) struct Routes {
    /// The policy that determines whether and where a failed request is retried.
    pub(crate) retry_policy: Retry,
    /// The discovery request, and the nodes that can respond to it.
    pub(crate) discovery: Option<(Request, Vec<Arc<str>>)>,
    /// All nodes, in address order.
    nodes: Vec<Arc<str>>,
    /// The nodes that clients send requests to.
    pub(crate) client_facing_nodes: Vec<Arc<str>>,
    /// Whether the cluster runs in real-time mode, in which nodes have loopback addresses.
    is_real_time: bool,
}

impl Routes {
    pub(crate) fn new(cluster: &ProgramCluster, nodes: &[String]) -> Routes {
        let to_shared_names =
            |nodes: &[String]| nodes.iter().map(|node| node.as_str().into()).collect::<Vec<Arc<str>>>();
        let (client_facing_nodes, nodes) =
            (to_shared_names(&cluster.client_facing_nodes(nodes)), to_shared_names(nodes));
        let discovery = cluster.discover.as_ref().map(|Discover { at, ask }| {
            let nodes_of_kind =
                |kind: &str| nodes.iter().filter(|node| cluster.service_name_of(node) == Some(kind)).cloned().collect();
            (ask.clone(), at.as_deref().map_or_else(|| client_facing_nodes.clone(), nodes_of_kind))
        });
        Routes {
            retry_policy: cluster.retry.unwrap_or(Retry::AnyNode),
            discovery,
            nodes,
            client_facing_nodes,
            is_real_time: cluster.real_time,
        }
    }

    /// Finds the node with the given name, number or IP address. Returns `None` if `host` is not a node of the cluster.
    pub(crate) fn resolve_node(&self, host: &str) -> Option<Arc<str>> {
        let Ok(address) = host.parse::<Ipv4Addr>() else {
            let node_with_number = self.client_facing_nodes.iter().find(|node| split_node_name(node).1 == host);
            return self.nodes.iter().find(|node| &***node == host).or(node_with_number).cloned();
        };
        let address = match address.octets() {
            // In real-time mode, a node has two loopback addresses. The last octet of both is the node's number.
            [127, 1..=255, 1 | 2, number] if self.is_real_time => Ipv4Addr::new(10, 0, 0, number),
            _ => address,
        };
        (0..self.nodes.len()).find(|index| node_address(*index) == address).map(|index| self.nodes[index].clone())
    }

    /// Returns the next node that has not been tried. The search starts at the first node that was tried and wraps
    /// around.
    pub(crate) fn next_untried_node(&self, tried_nodes: &[Arc<str>]) -> Option<Arc<str>> {
        let start_index =
            self.client_facing_nodes.iter().position(|node| tried_nodes.first() == Some(node)).unwrap_or_default();
        self.client_facing_nodes
            .iter()
            .cycle()
            .skip(start_index)
            .take(self.client_facing_nodes.len())
            .find(|node| !tried_nodes.contains(node))
            .cloned()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn resolves_only_nodes_of_the_cluster() {
        let nodes: Vec<Arc<str>> = vec!["n1".into(), "n3".into()];
        let routes = Routes { client_facing_nodes: nodes.clone(), nodes, is_real_time: true, ..Routes::default() };
        let resolve = |text| routes.resolve_node(&RedirectTarget::parse(text).host?);
        for text in ["n3", "3", "10.0.0.2:7000", "http://n3:80/kv?a=b", "127.9.1.2:80"] {
            assert_eq!(resolve(text).as_deref(), Some("n3"), "{text}");
        }
        for text in ["n2", "10.0.0.3", "http://example.com/n1", "127.0.0.1", "https://n1/", ""] {
            assert_eq!(resolve(text), None, "{text}");
        }
    }
}
