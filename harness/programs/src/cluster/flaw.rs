//! What can't be, though every part of a cluster's description is well formed. A capsule's may be untrusted: it is asked too.

use std::path::{Component, Path};

use netsplit_nemesis::CLIENTS;
use netsplit_nemesis::target::LEADER;

use super::ClusterView;
use super::request::Request;
use super::template::{OfNode, Template};
use crate::builtin;
use crate::unknown::unknown_name;

/// Something that can't be.
pub(crate) struct Flaw {
    /// A text of the file that it is about.
    pub(crate) about: String,
    /// What, and what to do.
    pub(crate) reason: String,
}

fn flaw(about: &str, reason: String) -> Flaw {
    Flaw { about: about.to_owned(), reason }
}

impl ClusterView<'_> {
    /// The first thing that can't be.
    pub(crate) fn flaw(&self) -> Option<Flaw> {
        self.workload_flaw().or_else(|| self.node_flaw()).or_else(|| self.text_flaw()).or_else(|| self.promise_flaw())
    }

    fn workload_flaw(&self) -> Option<Flaw> {
        if self.workloads().is_empty() {
            let example =
                "add [registers] with `read` and `write`, or [set], [counter], [lists], [transactions] or [client]";
            return Some(flaw("", format!("the config defines no workload; {example}")));
        }
        let names: Vec<&str> = self.workloads().iter().map(|workload| workload.name).collect();
        if let Some(name) = (1..names.len()).find_map(|at| names[..at].contains(&names[at]).then_some(names[at])) {
            return Some(flaw(
                "does",
                format!("the workload `{name}` is defined twice; remove it from `does` or remove its table"),
            ));
        }
        if let Some(at) = self.discover.iter().filter_map(|it| it.at.as_ref()).find(|at| !self.also.contains_key(*at)) {
            return Some(flaw(
                "discover",
                format!("`discover.at` names `{at}`, but there is no `[services.{at}]` table"),
            ));
        }
        if let Some(invalid) = self.request_tables().find_map(|(name, table)| Some(flaw(name, table.validate().err()?)))
        {
            return Some(invalid);
        }
        if self.ready.as_ref().is_some_and(Request::has_placeholder) {
            return Some(flaw(
                "health_check",
                "`health_check` cannot use placeholders, because it has no key or value".into(),
            ));
        }
        let (name, _) = self.monotonic.iter().find(|(_, request)| request.has_key() || request.has_placeholder())?;
        Some(flaw(
            &format!("monotonic.{name}"),
            format!("`monotonic.{name}` cannot use placeholders, because it has no key or value"),
        ))
    }

    fn node_flaw(&self) -> Option<Flaw> {
        if !(1..=128).contains(&self.nodes) {
            return Some(flaw("nodes", format!("`nodes` is {}; it must be from 1 to 128", self.nodes)));
        }
        for name in self.also.keys() {
            let plain = name.len() <= 24 && name.bytes().all(|byte| byte.is_ascii_lowercase() || byte == b'-');
            if !plain || ["", "n", CLIENTS, LEADER].contains(&name.as_str()) {
                return Some(flaw(
                    &format!("services.{name}"),
                    format!(
                        "invalid service name `{name}`; use up to 24 lowercase letters and hyphens (`n`, `clients` and `leader` are reserved)"
                    ),
                ));
            }
        }
        if let Err(flaw) = self.check_limits() {
            return Some(flaw);
        }
        let nodes = self.node_names(self.nodes);
        let unknown = |name: &str| format!("unknown node `{name}`; valid nodes: {}", nodes.join(", "));
        if let Some(name) = self.node.keys().find(|name| !nodes.contains(name)) {
            return Some(flaw(&format!("node.{name}"), unknown(name)));
        }
        let name =
            self.texts_of_nodes().flat_map(Template::nodes).find(|name| !nodes.iter().any(|node| node == name))?;
        Some(flaw(&format!("{{{name}"), unknown(name)))
    }

    fn text_flaw(&self) -> Option<Flaw> {
        let of_nodes = self.node.values().map(|node| (&node.environment, &node.files));
        let of_others = self.also.values().map(|also| (&also.environment, &also.files));
        let all: Vec<_> = [(&self.environment, &self.files)].into_iter().chain(of_nodes).chain(of_others).collect();
        let mut variables = all.iter().flat_map(|(environment, _)| environment.keys());
        if let Some(name) = variables.find(|name| name.is_empty() || name.contains(['=', '\0'])) {
            return Some(flaw(name, format!("invalid environment variable name `{name}`")));
        }
        let is_inside = |name: &str| {
            !name.is_empty() && Path::new(name).components().all(|part| matches!(part, Component::Normal(_)))
        };
        let name = all.iter().flat_map(|(_, files)| files.keys()).chain(&self.copy).find(|name| !is_inside(name))?;
        Some(flaw(
            name,
            format!(
                "the path `{name}` is not inside the node's directory; use a relative path such as `a.conf` or `etc/a.conf`"
            ),
        ))
    }

    fn promise_flaw(&self) -> Option<Flaw> {
        let families = self.tolerates.as_ref()?;
        let known = builtin::fault_families();
        let name = families.iter().find(|name| !known.contains(&name.as_str()))?;
        Some(flaw("tolerates", unknown_name(("fault family", "fault families"), name, &known)))
    }

    /// Every text that a node is started with.
    pub(super) fn texts_of_nodes(&self) -> impl Iterator<Item = &Template<OfNode>> {
        let of_nodes = self.node.values().flat_map(|node| node.environment.values().chain(node.files.values()));
        let of_others = self.also.values().flat_map(|also| also.environment.values().chain(also.files.values()));
        let own = self.environment.values().chain(self.files.values());
        self.all_commands().flat_map(|words| words.iter()).chain(own).chain(of_nodes).chain(of_others)
    }
}
