//! Hidden aliases that keep the names of earlier releases compiling. New code should not use these names.

/// Old names of items in `crate::template`.
pub(crate) mod in_cluster_template {
    pub use crate::template::{
        NodeContext as OfNode, PeerContext as OfPeer, RequestContext as OfRequest, TemplateContext as Place,
    };
}

/// Old names of items in `crate::maelstrom::options`.
pub(crate) mod in_cluster_maelstrom_options {
    pub use crate::maelstrom::options::{LatencyDistribution as Spread, WorkloadKind as Kind};
}

impl crate::ProgramCluster {
    #[doc(hidden)]
    pub fn asked(&self, nodes: &[String]) -> Vec<String> {
        self.client_facing_nodes(nodes)
    }
}

impl crate::built_in::BuiltInServer {
    #[doc(hidden)]
    pub fn missing(&self) -> Option<String> {
        self.first_missing_dependency()
    }
}

impl crate::maelstrom::Maelstrom {
    #[doc(hidden)]
    pub fn cluster(self, command: &[String], nodes: usize) -> crate::ProgramCluster {
        self.into_cluster(command, nodes)
    }
}

#[doc(hidden)]
impl<P: crate::template::TemplateContext> crate::template::Template<P> {
    pub fn names(&self) -> impl Iterator<Item = &str> {
        self.placeholder_names()
    }

    pub fn nodes(&self) -> impl Iterator<Item = &str> {
        self.referenced_nodes()
    }

    pub fn fill(&self, lookup: impl Fn(&str) -> String) -> String {
        self.expand(lookup)
    }
}
