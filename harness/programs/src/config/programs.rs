//! Builds the program that each node runs by expanding the placeholders in the config's templates.

use std::collections::BTreeMap;
use std::net::Ipv4Addr;
use std::path::Path;

use netsplit_nemesis::CLIENTS;
use netsplit_workloads::Workload;

use crate::config_types::words::Words;
use crate::config_types::{
    CLIENTS_ADDRESS, NodeContext, NodeOverride, NodeProgram, ProgramCluster, RunContext, Template, listening_address,
    split_node_name,
};
use crate::workloads::implements_workload;

/// The value of the `{folder}` placeholder. A program starts in its node's directory.
const NODE_DIR: &str = ".";

/// The address of a node that was removed from the plan. No host responds at this address.
const UNUSED_ADDRESS: Ipv4Addr = Ipv4Addr::new(10, 255, 255, 1);

/// The default flags for the Erlang VM if the config does not set the `ERL_FLAGS` environment variable. A node has a
/// single CPU, so busy waiting only wastes time.
const DEFAULT_ERL_FLAGS: &str = "+S 1 +sbwt none +sbwtdcpu none +sbwtdio none";

/// Returns whether `program` starts the Erlang VM, either as a standard Erlang or Elixir command or as the start script
/// of a release.
fn starts_erlang_vm(program: &str) -> bool {
    let path = Path::new(program);
    let is_standard_command =
        ["erl", "elixir", "iex", "mix"].iter().any(|name| path.file_name().is_some_and(|file| file == *name));
    let release_dir = path.parent().and_then(Path::parent).filter(|dir| !dir.as_os_str().is_empty());
    is_standard_command || release_dir.is_some_and(|dir| dir.join("releases/start_erl.data").is_file())
}

impl ProgramCluster {
    pub(crate) fn programs_for_run(&self, run: RunContext<'_>) -> BTreeMap<String, NodeProgram> {
        run.nodes.iter().map(|node| (node.clone(), self.build_program(run, node))).collect()
    }

    fn build_program(&self, run: RunContext<'_>, node: &str) -> NodeProgram {
        if let Some(service) = self.service_definition(node) {
            return self.service_program(service, &self.mounts());
        }
        let (command, prepare, environment, files) = match self.also.get(split_node_name(node).0) {
            Some(service) => (&service.command, &service.prepare, &service.environment, &service.files),
            None => (&self.command, &self.prepare, &self.environment, &self.files),
        };
        let no_overrides = NodeOverride::default();
        let overrides = self.node.get(node).unwrap_or(&no_overrides);
        let expand_entry = |(name, template): (&String, &Template<NodeContext>)| {
            (name.clone(), template.expand(|name| self.placeholder_value(run, node, name)))
        };
        let command = overrides.command.as_ref().unwrap_or(command);
        let managed_program = self.resolve_managed_program(command[0].as_str());
        let host_command = self.expand_command(command, RunContext { config_dir: &self.config_dir(), ..run }, node);
        let command = self.expand_command(command, run, node);
        let mut environment: BTreeMap<String, String> =
            environment.iter().chain(&overrides.environment).map(expand_entry).collect();
        if let Some(dir) = managed_program.as_deref().and_then(Path::parent) {
            environment
                .entry("PATH".to_owned())
                .or_insert_with(|| format!("{}:/usr/local/bin:/usr/bin:/bin", dir.display()));
        }
        if host_command.first().is_some_and(|program| starts_erlang_vm(program)) {
            environment.entry("ERL_FLAGS".to_owned()).or_insert_with(|| DEFAULT_ERL_FLAGS.to_owned());
        }
        NodeProgram {
            prepare: overrides
                .prepare
                .as_ref()
                .or(prepare.as_ref())
                .map_or_default(|words| self.expand_command(words, run, node)),
            files: files.iter().chain(&overrides.files).map(expand_entry).collect(),
            command,
            environment,
        }
    }

    /// Returns the command line for each of `client_count` client programs. The result is empty unless a client program
    /// implements this workload.
    pub(crate) fn client_programs(
        &self,
        workload: &Workload,
        run: RunContext<'_>,
        client_count: usize,
    ) -> Vec<Vec<String>> {
        let Some(client_program) = self.client.as_ref().filter(|client| implements_workload(client, workload)) else {
            return Vec::new();
        };
        (1..=client_count)
            .map(|number| self.expand_command(&client_program.command, run, &format!("{CLIENTS}{number}")))
            .collect()
    }

    /// Expands a command for `node`. A word that contains `{peers:each}` is repeated for each peer and then split on
    /// whitespace.
    fn expand_command(&self, command: &Words<NodeContext>, run: RunContext<'_>, node: &str) -> Vec<String> {
        let lookup = |name: &str| self.placeholder_value(run, node, name);
        let mut words = Vec::new();
        for word in command.iter() {
            let Some(list_name) = word.placeholder_names().find(|name| name.ends_with(":each")) else {
                words.push(word.expand(lookup));
                continue;
            };
            for peer in self.format_node_list(run.nodes, node, list_name) {
                let expanded_word = word.expand(|name| if name == list_name { peer.clone() } else { lookup(name) });
                words.extend(expanded_word.split_whitespace().map(str::to_owned));
            }
        }
        if let Some(program) = self.resolve_managed_program(command[0].as_str()) {
            words[0] = program.display().to_string();
        }
        words
    }

    /// Returns the value of the placeholder `name` for `node`.
    fn placeholder_value(
        &self,
        RunContext { nodes, seed, config_dir, .. }: RunContext<'_>,
        node: &str,
        name: &str,
    ) -> String {
        match name {
            "peers" | "cluster" => self.format_node_list(nodes, node, name).join(&self.separator),
            "peers:each" | "cluster:each" => self.format_node_list(nodes, node, name).join("\n"),
            "peers:json" | "cluster:json" => serde_json::json!(self.format_node_list(nodes, node, name)).to_string(),
            "seed" => seed.to_string(),
            "folder" => NODE_DIR.to_owned(),
            "here" => config_dir.display().to_string(),
            "address" if self.real_time && split_node_name(node).0 != CLIENTS => {
                listening_address(nodes, node).to_string()
            }
            "advertised" => self.node_attribute(nodes, node, "address"),
            "name" | "number" | "address" | "port" => self.node_attribute(nodes, node, name),
            node_name => self.node_attribute(nodes, node_name, "address"),
        }
    }

    /// Returns the nodes of the same service as `node`, each formatted with the `peer` template. A `peers` list
    /// excludes `node` itself. For a client, the list contains the nodes that receive its requests.
    fn format_node_list(&self, nodes: &[String], node: &str, list_placeholder: &str) -> Vec<String> {
        let service = self.service_name_of(node).or(self.client_service());
        let members = nodes.iter().filter(|other_node| {
            self.service_name_of(other_node) == service
                && (*other_node != node || list_placeholder.starts_with("cluster"))
        });
        members.map(|node| self.peer.expand(|name| self.node_attribute(nodes, node, name))).collect()
    }

    /// Returns the name, number, address or port of `node`, as selected by `attribute`.
    fn node_attribute(&self, nodes: &[String], node: &str, attribute: &str) -> String {
        match attribute {
            "name" => node.to_owned(),
            "number" => split_node_name(node).1.to_owned(),
            "address" if split_node_name(node).0 == CLIENTS => CLIENTS_ADDRESS.to_string(),
            "address" => self.node_ip(nodes, node).unwrap_or(UNUSED_ADDRESS).to_string(),
            _ => self.port.to_string(),
        }
    }
}
