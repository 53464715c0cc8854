//! Which node a client asks: the one of its script, the one that a refusal names, the one that it discovers, or the next.
//!
//! **Invariant:** a request is sent again only if it surely had no effect, and only to nodes of the cluster.

use std::net::Ipv4Addr;
use std::sync::Arc;

pub use netsplit_core::cluster::clients::{Discover, Retry};
use netsplit_runtime::net::call::CallError;

use super::node_program::node_address;
use super::nodes::split;
use super::request::Request;
use super::{ClientVersion, ProgramCluster};

/// A request that was not done as it was meant.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Miss {
    /// It may have had an effect, or every node would refuse it.
    Final(CallError),
    /// It had no effect, and another node may do it.
    Unavailable(CallError),
    /// The same, of a node that is well and does not serve such requests: a follower that names no leader.
    Misdirected(CallError),
    /// It was refused for this reason, and is to be sent there.
    Moved(String, Place),
}

/// Where a refusal points to; what is left out stays as it was.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Place {
    pub(super) host: Option<String>,
    pub(super) port: Option<u16>,
    pub(super) path: Option<String>,
    /// Redis' `ASK`: the command has to follow an `ASKING`.
    pub(super) is_asking: bool,
}

impl Place {
    /// That of `http://n2:80/kv`, `10.0.0.2:6379`, `n2` or `/kv`.
    pub(super) fn of(text: &str) -> Place {
        let text = text.strip_prefix("http://").or(text.strip_prefix("//")).unwrap_or(text);
        let (authority, path) = text.split_at(text.find('/').unwrap_or(text.len()));
        let (host, port) = authority.split_once(':').unwrap_or((authority, ""));
        let given = |part: &str| (!part.is_empty()).then(|| part.to_owned());
        Place { host: given(host), port: port.parse().ok(), path: given(path), is_asking: false }
    }
}

impl From<CallError> for Miss {
    fn from(error: CallError) -> Miss {
        if matches!(error, CallError::NotSent(_)) { Miss::Unavailable(error) } else { Miss::Final(error) }
    }
}

impl From<Miss> for CallError {
    fn from(miss: Miss) -> CallError {
        match miss {
            Miss::Final(error) | Miss::Unavailable(error) | Miss::Misdirected(error) => error,
            Miss::Moved(reason, _) => CallError::Refused(reason),
        }
    }
}

/// What clients know of their cluster. The default knows nothing, and asks nobody else.
#[derive(Default)]
pub(super) struct Routes {
    pub(super) retry: Retry,
    /// The request that discovers a node, and who answers it.
    pub(super) discover: Option<(Request, Vec<Arc<str>>)>,
    /// All, in the order of their addresses.
    nodes: Vec<Arc<str>>,
    pub(super) asked: Vec<Arc<str>>,
    real_time: bool,
}

impl Routes {
    pub(super) fn of(cluster: &ProgramCluster, nodes: &[String], version: ClientVersion) -> Routes {
        let shared = |nodes: &[String]| nodes.iter().map(|node| node.as_str().into()).collect::<Vec<Arc<str>>>();
        let (asked, nodes) = (shared(&cluster.asked(nodes)), shared(nodes));
        let discover = cluster.discover.as_ref().map(|Discover { at, ask }| {
            let of_kind = |kind: &str| nodes.iter().filter(|node| split(node).0 == kind).cloned().collect();
            (ask.clone(), at.as_deref().map_or_else(|| asked.clone(), of_kind))
        });
        let usual = if version == ClientVersion::Format4Undated { Retry::Never } else { Retry::AnyNode };
        Routes { retry: cluster.retry.unwrap_or(usual), discover, nodes, asked, real_time: cluster.real_time }
    }

    /// The node of this name, number or address.
    pub(super) fn node(&self, host: &str) -> Option<Arc<str>> {
        let Ok(address) = host.parse::<Ipv4Addr>() else {
            let by_number = self.asked.iter().find(|node| split(node).1 == host);
            return self.nodes.iter().find(|node| &***node == host).or(by_number).cloned();
        };
        let address = match address.octets() {
            // Both addresses of a node in real time end with its number.
            [127, 1..=255, 1 | 2, number] if self.real_time => Ipv4Addr::new(10, 0, 0, number),
            _ => address,
        };
        (0..self.nodes.len()).find(|at| node_address(*at) == address).map(|at| self.nodes[at].clone())
    }

    /// The next node after the first of `tried` that is not among them.
    pub(super) fn untried(&self, tried: &[Arc<str>]) -> Option<Arc<str>> {
        let from = self.asked.iter().position(|node| tried.first() == Some(node)).unwrap_or_default();
        self.asked.iter().cycle().skip(from).take(self.asked.len()).find(|node| !tried.contains(node)).cloned()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_nodes_of_the_cluster_are_found() {
        let nodes: Vec<Arc<str>> = vec!["n1".into(), "n3".into()];
        let routes = Routes { asked: nodes.clone(), nodes, real_time: true, ..Routes::default() };
        let found = |text| routes.node(&Place::of(text).host?);
        for text in ["n3", "3", "10.0.0.2:7000", "http://n3:80/kv?a=b", "127.9.1.2:80"] {
            assert_eq!(found(text).as_deref(), Some("n3"), "{text}");
        }
        for text in ["n2", "10.0.0.3", "http://example.com/n1", "127.0.0.1", "https://n1/", ""] {
            assert_eq!(found(text), None, "{text}");
        }
    }
}
