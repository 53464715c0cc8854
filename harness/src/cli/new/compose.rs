//! `netsplit new --compose`: converts a Docker Compose file to a config file, and lists the steps that remain to be
//! done by hand.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use toml::Value as Toml;

use super::service::Service;
use super::{CliError, print_info, write_file, yaml};
use crate::cluster::MAX_NODES;
use crate::cluster::template::{NodeContext, Template};
use crate::untrusted::{self, sanitize, shell_quote};

const MAX_COMPOSE_BYTES: u64 = 1 << 20;

/// The maximum size of all service definitions, where each service counts once for each replica.
const MAX_SERVICES_BYTES: usize = 2 << 20;

/// The maximum distance between a user name and the `@` of its URL.
const MAX_USER_INFO_CHARS: usize = 256;

const HTTP_REGISTER_REQUESTS: &str =
    "read = { get = \"/kv/{key}\" }\nwrite = { put = \"/kv/{key}\", body = \"{value}\" }";
const REDIS_REGISTER_REQUESTS: &str = "read = { redis = \"GET {key}\" }\nwrite = { redis = \"SET {key} {value}\" }";

pub(super) fn convert(compose_path: &Path) -> Result<u8, CliError> {
    let file_error =
        |reason: String| CliError::usage(format!("{}: {}", compose_path.display(), sanitize(&reason, 300)));
    let text = untrusted::read_text(compose_path, MAX_COMPOSE_BYTES).map_err(|error| file_error(error.to_string()))?;
    let document = yaml::read(&text).map_err(file_error)?;
    let services =
        document["services"].as_object().into_iter().flatten().map(|(name, definition)| Service { name, definition });
    let services: Vec<_> = services.filter(|service| service.replicas() > 0).collect();
    check_limits(&services).map_err(file_error)?;
    let layout = NodeLayout::from_services(&services).ok_or_else(|| file_error("the file has no `services`".into()))?;
    let path = compose_path.with_file_name("netsplit.toml");
    if path.symlink_metadata().is_ok() {
        return Err(CliError::usage(format!("{} already exists; rename or delete it first", path.display())));
    }
    let mut todos = layout.manual_steps(&services);
    todos.extend(document.get("include").map(|_| "`include` was not converted".to_owned()));
    let comments = todos.iter().map(|note| format!("# To do: {note}"));
    write_file(&path, &(comments.chain(layout.config_lines()).collect::<Vec<_>>().join("\n") + "\n"))?;
    print_info(&format!("created {}", path.display()));
    for note in &todos {
        print_info(&format!("to do   {note}"));
    }
    if let Err(error) = crate::cluster::read(&path) {
        print_info(&format!("to do   {error}"));
    }
    print_info(&format!("run     netsplit run --config {} --nemesis none", shell_quote(&path.display().to_string())));
    Ok(0)
}

fn check_limits(services: &[Service<'_>]) -> Result<(), String> {
    let (mut node_count, mut total_bytes) = (0_u64, 0);
    for service in services {
        node_count = node_count.saturating_add(service.replicas() as u64);
        if node_count > MAX_NODES {
            return Err(format!(
                "service `{}` brings the cluster to more than {MAX_NODES} nodes; lower `replicas`",
                service.name
            ));
        }
        total_bytes += service.definition.to_string().len() * service.replicas();
        if total_bytes > MAX_SERVICES_BYTES {
            return Err(format!(
                "the services are too large: more than {} MiB for all replicas",
                MAX_SERVICES_BYTES >> 20
            ));
        }
    }
    Ok(())
}

/// The assignment of Compose services to cluster nodes.
struct NodeLayout<'c> {
    /// The service of each node that receives client requests (n1, n2 and so on). Never empty.
    main_nodes: Vec<Service<'c>>,
    /// The remaining services, keyed by the name of their `[services.NAME]` table.
    other_services: BTreeMap<String, Service<'c>>,
}

impl<'c> NodeLayout<'c> {
    /// Assigns services to nodes. To choose the service that receives client requests, prefers a service that has a
    /// port, then one that is built from source, and then the one with the most nodes.
    fn from_services(services: &[Service<'c>]) -> Option<NodeLayout<'c>> {
        let nodes_with_same_program = |target: Service<'c>| {
            services
                .iter()
                .filter(move |candidate| target.is_same_program(**candidate))
                .flat_map(|candidate| std::iter::repeat_n(*candidate, candidate.replicas()))
        };
        let rank = |candidate: &&Service<'c>| {
            (
                candidate.port().is_some(),
                !candidate.definition["build"].is_null(),
                nodes_with_same_program(**candidate).count(),
            )
        };
        let main_service = *services.iter().rev().max_by_key(rank)?;
        let mut other_services = BTreeMap::new();
        for service in services.iter().filter(|candidate| !main_service.is_same_program(**candidate)) {
            // A node name consists of letters followed by the node's number, so keep only the letters.
            let mut name: String =
                service.name.to_lowercase().chars().filter(char::is_ascii_lowercase).take(16).collect();
            while other_services.contains_key(&name) || ["", "n", "clients", "leader"].contains(&name.as_str()) {
                name.push('x');
            }
            other_services.insert(name, *service);
        }
        Some(NodeLayout { main_nodes: nodes_with_same_program(main_service).collect(), other_services })
    }

    fn config_lines(&self) -> Vec<String> {
        let main_service = self.main_nodes[0];
        let health_check = main_service.health_check();
        let port = main_service.port().or(health_check.as_ref().and_then(|health_check| health_check.2)).unwrap_or(80);
        let mut lines = vec![format!("\nnodes = {}\nport = {port}", self.main_nodes.len())];
        if let Some((request_type, request_text, check_port)) = &health_check {
            let port_override = check_port
                .filter(|number| *number != port)
                .map(|number| format!(", port = {number}"))
                .unwrap_or_default();
            lines.push(format!(
                "health_check = {{ {request_type} = {}{port_override} }}",
                Toml::from(request_text.as_str())
            ));
        }
        let start_period = main_service.definition["healthcheck"]["start_period"].as_str();
        lines.extend(start_period.map(|start_period| format!("startup_timeout = {}", Toml::from(start_period))));
        let lines_by_node: Vec<Vec<String>> =
            self.main_nodes.iter().map(|service| self.program_lines(*service)).collect();
        let line_sets: Vec<BTreeSet<&String>> = lines_by_node.iter().map(BTreeSet::from_iter).collect();
        let is_shared =
            |line: &String| *line == lines_by_node[0][0] || line_sets.iter().all(|lines| lines.contains(line));
        lines.extend(lines_by_node[0].iter().filter(|line| is_shared(line)).cloned());
        for (index, node_lines) in
            lines_by_node.iter().enumerate().filter(|(_, node_lines)| !node_lines.iter().all(is_shared))
        {
            lines.push(format!("\n[node.n{}]", index + 1));
            lines.extend(node_lines.iter().filter(|line| !is_shared(line)).cloned());
        }
        for (name, service) in &self.other_services {
            lines.push(format!("\n[services.{name}]\nnodes = {}", service.replicas()));
            lines.extend(self.program_lines(*service));
        }
        let is_redis = port == 6379 || matches!(health_check, Some(("redis", ..)));
        lines.push(format!(
            "\n[registers]\n{}",
            if is_redis { REDIS_REGISTER_REQUESTS } else { HTTP_REGISTER_REQUESTS }
        ));
        lines
    }

    /// Returns the config lines for a service's program: the command, and one line for each environment variable.
    fn program_lines(&self, service: Service<'_>) -> Vec<String> {
        let args = service.command();
        let preceding_flags =
            [""].into_iter().chain(args.iter().map(|arg| if arg.starts_with('-') { arg } else { "" }));
        let command: Vec<String> =
            args.iter().zip(preceding_flags).map(|(arg, flag)| self.substitute_hosts(arg, flag)).collect();
        let variables = service.environment().into_iter().map(|(name, value)| {
            let value = Toml::from(self.substitute_hosts(&value, &name));
            format!("environment.{}", toml::Table::from_iter([(name, value)]).to_string().trim_end())
        });
        [format!("command = {}", Toml::from(command))].into_iter().chain(variables).collect()
    }

    /// Replaces the host names in `text` with node address placeholders. `text` is the value of the flag or environment
    /// variable `setting_name`.
    ///
    /// A name is replaced only where it is used as a host. In `redis://redis` and `a=http://a`, only the second
    /// occurrence is replaced.
    fn substitute_hosts(&self, text: &str, setting_name: &str) -> String {
        let literal = Template::<NodeContext>::literal(text);
        let text = literal.as_str();
        let flag = text
            .split_once('=')
            .filter(|_| text.starts_with('-'))
            .map_or(setting_name, |(flag, _)| flag)
            .to_lowercase();
        let takes_hosts =
            ["host", "addr", "peer", "join", "seed", "servers", "replicaof"].iter().any(|word| flag.contains(word));
        let is_name_delimiter = |c: char| !c.is_ascii_alphanumeric() && !"-_.".contains(c);
        let (mut output, mut offset) = (String::new(), 0);
        for token in text.split_inclusive(is_name_delimiter) {
            let name = token.trim_end_matches(is_name_delimiter);
            let (text_before, text_after) = (&text[..offset], &text[offset + name.len()..]);
            let has_port =
                text_after.strip_prefix(':').is_some_and(|rest| rest.starts_with(|c: char| c.is_ascii_digit()));
            let is_url_username =
                || text_after.chars().take(MAX_USER_INFO_CHARS).find(|c| "/, @".contains(*c)) == Some('@');
            let is_in_host_list = takes_hosts && !text_before.ends_with('/') && !text_after.starts_with(['=', ':']);
            let is_host = has_port || is_in_host_list || text_before.ends_with("//") || text_before.ends_with('@');
            match is_host.then(|| self.node_for_host(name)).flatten().filter(|_| !is_url_username()) {
                Some(node) => output.extend(["{", &node, "}", &token[name.len()..]]),
                None => output.push_str(token),
            }
            offset += token.len();
        }
        output
    }

    /// Returns the name of the first node of the service that has this host name.
    fn node_for_host(&self, host: &str) -> Option<String> {
        let has_host = |service: &Service<'_>| service.hosts().any(|name| name == host);
        let other_service_node =
            || self.other_services.iter().find(|(_, service)| has_host(service)).map(|(name, _)| format!("{name}1"));
        self.main_nodes.iter().position(has_host).map(|index| format!("n{}", index + 1)).or_else(other_service_node)
    }

    /// Returns the manual steps that remain after the conversion, one line each.
    fn manual_steps(&self, services: &[Service<'_>]) -> Vec<String> {
        let mut services_by_note: BTreeMap<String, Vec<&str>> = BTreeMap::new();
        for service in services {
            for note in service.manual_steps() {
                services_by_note.entry(note).or_default().push(service.name);
            }
        }
        let main_service = self.main_nodes[0];
        let host_mappings: Vec<String> = services
            .iter()
            .filter_map(|candidate| Some(format!("{} is {{{}}}", candidate.name, self.node_for_host(candidate.name)?)))
            .collect();
        let mut steps = vec![
            format!("clients send requests to {}: replace the example requests in [registers]", main_service.name),
            format!("check the host names in commands, environment variables and files: {}", host_mappings.join(", ")),
        ];
        steps.extend(main_service.port().is_none().then(|| "no port is published: check `port`".into()));
        steps.extend(
            main_service
                .health_check()
                .is_none()
                .then(|| "no health check could be converted: add a `health_check` request".into()),
        );
        steps.extend(services_by_note.iter().map(|(note, services)| format!("{}: {note}", services.join(", "))));
        steps.iter().map(|note| sanitize(&note.replace(char::is_control, " "), 500)).collect()
    }
}
