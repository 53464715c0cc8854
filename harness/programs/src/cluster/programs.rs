//! What each node runs: the texts of the file with the values of their placeholders.

use std::collections::BTreeMap;
use std::path::Path;

use netsplit_nemesis::CLIENTS;
use netsplit_workloads::Workload;

use super::node_program::{CLIENTS_ADDRESS, NodeProgram, address, listening_address};
use super::nodes::{ASKED, split};
use super::template::{OfNode, Template};
use super::words::Words;
use super::workloads::serves;
use super::{ClusterView, ExtraNodes, NodeOverride, ProgramCluster};

/// What a program calls its node's folder: it starts there.
const FOLDER: &str = ".";

/// What Erlang's virtual machine is told where nobody sets this variable: a node has one processor, and there spinning only costs time.
const ERL_FLAGS: &str = "+S 1 +sbwt none +sbwtdcpu none +sbwtdio none";

/// Whether a program starts Erlang's virtual machine: one of Erlang's and Elixir's own, or that of a release.
fn is_beam(program: &str) -> bool {
    let path = Path::new(program);
    let is_own = ["erl", "elixir", "iex", "mix"].iter().any(|name| path.file_name().is_some_and(|file| file == *name));
    let release = path.parent().and_then(Path::parent).filter(|folder| !folder.as_os_str().is_empty());
    is_own || release.is_some_and(|folder| folder.join("releases/start_erl.data").is_file())
}

/// The values of the placeholders that depend on the run.
#[derive(Clone, Copy)]
pub(crate) struct Run<'a> {
    pub(crate) nodes: &'a [String],
    pub(crate) seed: u64,
    /// The path at which programs see the config file's directory.
    pub(crate) here: &'a Path,
}

/// The texts that a program is started with.
struct Texts<'c> {
    command: &'c Words<OfNode>,
    prepare: Option<&'c Words<OfNode>>,
    environment: &'c BTreeMap<String, Template<OfNode>>,
    files: &'c BTreeMap<String, Template<OfNode>>,
}

impl ClusterView<'_> {
    /// Returns the program of each of `nodes` with its placeholders filled in. `{here}` is the config file's directory on the host.
    pub(crate) fn programs(&self, nodes: &[String], seed: u64) -> BTreeMap<String, NodeProgram> {
        self.programs_in(Run { nodes, seed, here: &self.here() })
    }

    pub(crate) fn programs_in(&self, run: Run<'_>) -> BTreeMap<String, NodeProgram> {
        run.nodes.iter().map(|node| (node.clone(), self.program(run, node))).collect()
    }

    fn program(&self, run: Run<'_>, node: &str) -> NodeProgram {
        let Texts { command, prepare, environment, files } = self.texts(node);
        let nothing = NodeOverride::default();
        let instead = self.node.get(node).unwrap_or(&nothing);
        let fill = |template: &Template<OfNode>| template.fill(|name| self.value(run, node, name));
        let filled = |texts: &BTreeMap<String, Template<OfNode>>, own: &BTreeMap<String, Template<OfNode>>| {
            texts.iter().chain(own).map(|(name, text)| (name.clone(), fill(text))).collect()
        };
        let command = instead.command.as_ref().unwrap_or(command);
        let managed = self.managed(command[0].as_str());
        let on_host = self.words(command, Run { here: &self.here(), ..run }, node);
        let command = self.words(command, run, node);
        let mut environment: BTreeMap<String, String> = filled(environment, &instead.environment);
        if let Some(folder) = managed.as_deref().and_then(Path::parent) {
            environment
                .entry("PATH".to_owned())
                .or_insert_with(|| format!("{}:/usr/local/bin:/usr/bin:/bin", folder.display()));
        }
        if on_host.first().is_some_and(|program| is_beam(program)) {
            environment.entry("ERL_FLAGS".to_owned()).or_insert_with(|| ERL_FLAGS.to_owned());
        }
        NodeProgram {
            prepare: instead.prepare.as_ref().or(prepare).map(|words| self.words(words, run, node)).unwrap_or_default(),
            files: filled(files, &instead.files),
            command,
            environment,
        }
    }

    /// The program of each of so many clients with its arguments, if programs do this workload.
    pub(crate) fn client_programs(&self, workload: &Workload, run: Run<'_>, clients: usize) -> Vec<Vec<String>> {
        let Some(program) = self.client.as_ref().filter(|client| serves(client, workload)) else {
            return Vec::new();
        };
        (1..=clients).map(|number| self.words(&program.command, run, &format!("{CLIENTS}{number}"))).collect()
    }

    /// A command as `node` runs it. A word with `{peers:each}` is there once for each peer, and split at its spaces.
    fn words(&self, command: &Words<OfNode>, run: Run<'_>, node: &str) -> Vec<String> {
        let value = |name: &str| self.value(run, node, name);
        let mut words = Vec::new();
        for word in command.iter() {
            let Some(list) = word.names().find(|name| name.ends_with(":each")) else {
                words.push(word.fill(value));
                continue;
            };
            for peer in self.list(run.nodes, node, list) {
                let filled = word.fill(|name| if name == list { peer.clone() } else { value(name) });
                words.extend(filled.split_whitespace().map(str::to_owned));
            }
        }
        if let Some(program) = self.managed(command[0].as_str()) {
            words[0] = program.display().to_string();
        }
        words
    }

    fn texts(&self, node: &str) -> Texts<'_> {
        if let Some(ExtraNodes { command, prepare, environment, files, .. }) = self.also.get(split(node).0) {
            return Texts { command, prepare: prepare.as_ref(), environment, files };
        }
        let ProgramCluster { command, prepare, environment, files, .. } = self.0;
        Texts { command, prepare: prepare.as_ref(), environment, files }
    }

    /// What stands for `name` at `node`.
    fn value(&self, Run { nodes, seed, here }: Run<'_>, node: &str, name: &str) -> String {
        match name {
            "peers" | "cluster" => self.list(nodes, node, name).join(&self.separator),
            "peers:each" | "cluster:each" => self.list(nodes, node, name).join("\n"),
            "peers:json" | "cluster:json" => serde_json::json!(self.list(nodes, node, name)).to_string(),
            "seed" => seed.to_string(),
            "folder" => FOLDER.to_owned(),
            "here" => here.display().to_string(),
            "address" if self.real_time && split(node).0 != CLIENTS => listening_address(nodes, node).to_string(),
            "advertised" => self.of(nodes, node, "address"),
            "name" | "number" | "address" | "port" => self.of(nodes, node, name),
            // One that was left out of a plan leaves its address behind: nobody answers there.
            other if nodes.iter().any(|node| node == other) => address(nodes, other).to_string(),
            _ => "10.255.255.1".to_owned(),
        }
    }

    /// The nodes of the kind of `node`, each as `peer` shows it; without `node` itself if `list` is one of peers.
    fn list(&self, nodes: &[String], node: &str, list: &str) -> Vec<String> {
        let kind = if split(node).0 == CLIENTS { ASKED } else { split(node).0 };
        let shown =
            nodes.iter().filter(|other| split(other).0 == kind && (*other != node || list.starts_with("cluster")));
        shown.map(|node| self.peer.fill(|name| self.of(nodes, node, name))).collect()
    }

    /// What every node has of its own.
    fn of(&self, nodes: &[String], node: &str, name: &str) -> String {
        match name {
            "name" => node.to_owned(),
            "number" => split(node).1.to_owned(),
            "address" if split(node).0 == CLIENTS => CLIENTS_ADDRESS.to_string(),
            "address" => address(nodes, node).to_string(),
            _ => self.port.to_string(),
        }
    }
}
