//! A service of a Compose project, after all files have been merged.

use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;
use std::path::PathBuf;
use std::time::Duration;

use crate::compose::keys::{self, UnusedSetting};
use crate::compose::node::Node;
use crate::compose::session::Session;
use crate::compose::{
    HealthCheck, Location, Port, Result, Variables, Volume, environment, loader, paths, ports, scalars, volumes,
};

const DEFAULT_DOCKERFILE: &str = "Dockerfile";

/// The settings of a service.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Service {
    /// The location of the service's name.
    pub location: Location,
    /// The name of the image.
    pub image: Option<String>,
    /// The instructions for building the image.
    pub build: Option<Build>,
    /// The replacement for the image's entrypoint.
    pub entrypoint: Option<Vec<String>>,
    /// The replacement for the image's command.
    pub command: Option<Vec<String>>,
    /// The environment variables. `None` removes a variable that the image defines.
    pub environment: BTreeMap<String, Option<String>>,
    /// The replacement for the image's working directory.
    pub working_dir: Option<String>,
    /// The ports under `ports`.
    pub ports: Vec<Port>,
    /// The ports under `expose`.
    pub expose: Vec<Port>,
    /// The volumes, secrets and configs, keyed by their absolute path in the container.
    pub volumes: BTreeMap<String, Volume>,
    /// The services whose volumes this service also mounts.
    pub volumes_from: Vec<String>,
    /// The services that must start first, including those that `links` and `volumes_from` name.
    pub depends_on: BTreeMap<String, Dependency>,
    /// The changes to the image's health check.
    pub health_check: HealthCheck,
    /// The networks that the service joins.
    pub networks: BTreeSet<String>,
    /// The service's other host names, from `aliases`, `container_name`, `hostname` and the `links` of other services.
    pub aliases: BTreeSet<String>,
    /// The pairs of a service and the host name under which this service refers to it.
    pub links: Vec<(String, String)>,
    /// The fixed IPv4 addresses.
    pub addresses: Vec<Ipv4Addr>,
    /// The host name of the container.
    pub hostname: Option<String>,
    /// The pairs of a host name and an address from `extra_hosts`.
    pub extra_hosts: Vec<(String, String)>,
    /// The number of containers.
    pub replicas: u32,
    /// The location of the number of containers, or of the service if the number is not given.
    pub replicas_location: Location,
    /// The restart policy.
    pub restart: Restart,
    /// The name or number of the signal that stops the container.
    pub stop_signal: Option<String>,
    /// The time between the stop signal and `SIGKILL`.
    pub stop_grace_period: Option<Duration>,
    /// The valid settings that this struct does not represent.
    pub unused: Vec<UnusedSetting>,
}

/// The `build` section of a service.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Build {
    /// The location of the section.
    pub location: Location,
    /// The absolute path of the build context, or `None` if the context is a URL.
    pub context: Option<PathBuf>,
    /// The path of the Dockerfile, relative to the context.
    pub dockerfile: String,
    /// The text and the location of `dockerfile_inline`.
    pub inline: Option<(String, Location)>,
    /// The stage to build. The default is the last stage.
    pub target: Option<String>,
    /// The values of the Dockerfile's `ARG` variables.
    pub args: Variables,
}

impl Build {
    /// Returns the section that builds the file `Dockerfile` in the directory `context`.
    pub fn new(context: PathBuf, location: Location) -> Build {
        let dockerfile = DEFAULT_DOCKERFILE.to_owned();
        Build { location, context: Some(context), dockerfile, inline: None, target: None, args: Variables::new() }
    }
}

/// An entry of `depends_on`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Dependency {
    /// The state that the dependency must reach.
    pub condition: Condition,
    /// Whether it is an error if the dependency is not active.
    pub required: bool,
    /// The location of the entry.
    pub location: Location,
}

/// The state that a dependency must reach before a service starts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Condition {
    /// The dependency has started.
    Started,
    /// The dependency has passed its health check.
    Healthy,
    /// The dependency has exited with status 0.
    Completed,
}

/// Whether a container is restarted after it exits.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Restart {
    /// The container is not restarted.
    #[default]
    No,
    /// The container is restarted if its exit status is not 0.
    OnFailure {
        /// The maximum number of restarts, if there is a limit.
        max_attempts: Option<u32>,
    },
    /// The container is always restarted.
    Always,
}

impl Service {
    /// Parses the service in `node`. `project` is the top level of the merged document.
    pub(crate) fn parse(node: &Node, project: &Node, session: &mut Session) -> Result<Service> {
        let mut service = Service {
            location: node.location(),
            unused: keys::find_unused(node, "", keys::SERVICE_USED, keys::SERVICE_UNUSED)?,
            image: node.get_text("image")?.filter(|image| !image.is_empty()),
            entrypoint: parse_command(node, "entrypoint", session)?,
            command: parse_command(node, "command", session)?,
            environment: environment::resolve(node, session)?,
            working_dir: node.get_text("working_dir")?.filter(|path| !path.is_empty()),
            ports: ports::parse_list(node.get_list("ports")?, session)?,
            expose: ports::parse_list(node.get_list("expose")?, session)?,
            volumes: volumes::parse_all(node, project, session)?,
            health_check: node.get("healthcheck").map(HealthCheck::parse).transpose()?.unwrap_or_default(),
            hostname: node.get_text("hostname")?.filter(|name| !name.is_empty()),
            stop_signal: node.get_text("stop_signal")?,
            stop_grace_period: scalars::get_duration(node, "stop_grace_period")?,
            ..Service::default()
        };
        service.read_build(node, session)?;
        service.read_dependencies(node)?;
        service.read_networks(node, project)?;
        service.read_deployment(node)?;
        if service.image.is_none() && service.build.is_none() && node.get("provider").is_none() {
            return Err(node.error("the service has neither `image` nor `build`; add one of them"));
        }
        Ok(service)
    }

    fn read_build(&mut self, service: &Node, session: &mut Session) -> Result<()> {
        let Some(node) = service.get("build") else { return Ok(()) };
        let used_keys = "context dockerfile dockerfile_inline target args";
        self.unused.extend(keys::find_unused(node, "build.", used_keys, keys::BUILD_UNUSED)?);
        let context = match node.get("context") {
            Some(context) if loader::is_remote(context.text()?) => None,
            Some(context) => Some(context.path()?),
            None => Some(paths::join(&service.source.directory, ".")),
        };
        let inline = node.get("dockerfile_inline").map(|inline| Ok((inline.text()?.to_owned(), inline.location())));
        let args = environment::assignments(node, "args", session)?;
        let dockerfile = node.get_text("dockerfile")?.filter(|path| !path.is_empty());
        self.build = Some(Build {
            location: node.location(),
            context,
            dockerfile: dockerfile.unwrap_or_else(|| DEFAULT_DOCKERFILE.to_owned()),
            inline: inline.transpose()?,
            target: node.get_text("target")?.filter(|target| !target.is_empty()),
            args: args.into_iter().filter_map(|(name, value)| Some((name, value?))).collect(),
        });
        Ok(())
    }

    fn read_dependencies(&mut self, service: &Node) -> Result<()> {
        for (name, node) in service.get_entries("depends_on")? {
            keys::check(node, "condition required restart")?;
            let condition = match node.get("condition") {
                None => Condition::Started,
                Some(condition) => match condition.text()? {
                    "service_started" => Condition::Started,
                    "service_healthy" => Condition::Healthy,
                    "service_completed_successfully" => Condition::Completed,
                    _ => {
                        let conditions = "`service_started`, `service_healthy` or `service_completed_successfully`";
                        return Err(condition.expected(conditions));
                    }
                },
            };
            let required = node.get("required").map_or(Ok(true), Node::boolean)?;
            self.depends_on.insert(name.to_owned(), Dependency { condition, required, location: node.location() });
        }
        for link in service.get_list("links")? {
            let text = link.text()?;
            let (name, alias) = text.split_once(':').unwrap_or((text, text));
            self.links.push((name.to_owned(), alias.to_owned()));
            self.add_implicit_dependency(name, link);
        }
        for item in service.get_list("volumes_from")? {
            match item.text()?.split(':').next().unwrap_or_default() {
                "container" => {
                    self.unused.push(UnusedSetting { name: "volumes_from".into(), location: item.location() });
                }
                name => {
                    self.volumes_from.push(name.to_owned());
                    self.add_implicit_dependency(name, item);
                }
            }
        }
        for node in ["network_mode", "ipc", "pid"].into_iter().filter_map(|key| service.get(key)) {
            if let Some(name) = node.text()?.strip_prefix("service:") {
                self.add_implicit_dependency(name, node);
            }
        }
        Ok(())
    }

    fn add_implicit_dependency(&mut self, name: &str, node: &Node) {
        let dependency = Dependency { condition: Condition::Started, required: true, location: node.location() };
        self.depends_on.entry(name.to_owned()).or_insert(dependency);
    }

    fn read_networks(&mut self, service: &Node, project: &Node) -> Result<()> {
        for (name, node) in service.get_entries("networks")? {
            if name != "default" {
                volumes::find_definition(node, "networks", name, project)?;
            }
            self.networks.insert(name.to_owned());
            self.unused.extend(keys::find_unused(node, "networks.", "aliases ipv4_address", keys::NETWORK_UNUSED)?);
            self.aliases.extend(scalars::strings(node.get_list("aliases")?)?);
            if let Some(address) = node.get("ipv4_address").filter(|address| address.as_text() != Some("")) {
                let parsed =
                    address.text()?.parse().map_err(|_| address.expected("an address such as `172.28.0.11`"))?;
                self.addresses.push(parsed);
            }
        }
        if self.networks.is_empty() {
            self.networks.insert("default".to_owned());
        }
        self.aliases.extend(service.get_text("container_name")?.into_iter().chain(self.hostname.clone()));
        self.aliases.remove("");
        for item in service.get_list("extra_hosts")? {
            let text = item.text()?;
            let (host, address) = (text.split_once('=').or_else(|| text.split_once(':')))
                .ok_or_else(|| item.expected("a host name and an address, such as `db=10.0.0.5`"))?;
            let entry = (host.to_owned(), address.trim_matches(['[', ']']).to_owned());
            if !self.extra_hosts.contains(&entry) {
                self.extra_hosts.push(entry);
            }
        }
        Ok(())
    }

    /// Reads the number of replicas and the restart policy.
    fn read_deployment(&mut self, service: &Node) -> Result<()> {
        let deploy = service.get("deploy");
        if let Some(deploy) = deploy {
            self.unused.extend(keys::find_unused(deploy, "deploy.", "replicas restart_policy", keys::DEPLOY_UNUSED)?);
        }
        let (scale, replicas) = (service.get("scale"), deploy.and_then(|deploy| deploy.get("replicas")));
        if let (Some(scale), Some(replicas)) = (scale, replicas)
            && scale.count()? != replicas.count()?
        {
            return Err(scale.error("`scale` and `deploy.replicas` have different values; remove one of them"));
        }
        self.replicas = scale.or(replicas).map_or(Ok(1), Node::count)?;
        self.replicas_location = scale.or(replicas).unwrap_or(service).location();
        if let Some(policy) = deploy.and_then(|deploy| deploy.get("restart_policy")) {
            let prefix = "deploy.restart_policy.";
            self.unused.extend(keys::find_unused(policy, prefix, "condition max_attempts", "delay window")?);
            self.restart = policy.get("condition").map_or(Ok(Restart::Always), parse_restart)?;
            if let Restart::OnFailure { max_attempts } = &mut self.restart {
                *max_attempts = policy.get("max_attempts").map(Node::count).transpose()?.filter(|count| *count > 0);
            }
        } else if let Some(restart) = service.get("restart") {
            self.restart = parse_restart(restart)?;
        }
        Ok(())
    }
}

fn parse_command(service: &Node, key: &str, session: &mut Session) -> Result<Option<Vec<String>>> {
    let Some(node) = service.get(key) else { return Ok(None) };
    let (words, discarded) = scalars::command(node)?;
    if let Some(operator) = discarded.split_whitespace().next() {
        session.warnings.push(node.error(format!(
            "`{key}` does not run in a shell, so Docker Compose and netsplit ignore everything from `{operator}`; to \
             use a shell, write `sh -c \"...\"`"
        )));
    }
    Ok(Some(words))
}

fn parse_restart(node: &Node) -> Result<Restart> {
    let invalid = || node.expected("`no`, `always`, `on-failure` or `unless-stopped`");
    let text = node.text()?;
    match text.split_once(':').unwrap_or((text, "0")) {
        ("" | "no" | "none" | "false", _) => Ok(Restart::No),
        ("always" | "unless-stopped" | "any", _) => Ok(Restart::Always),
        ("on-failure", count) => {
            let count: u32 = count.trim().parse().map_err(|_| invalid())?;
            Ok(Restart::OnFailure { max_attempts: (count > 0).then_some(count) })
        }
        _ => Err(invalid()),
    }
}
