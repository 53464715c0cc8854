//! Defines [`Case`], a validated plan whose names have been resolved.
//!
//! A plan is plain data and may come from a file. A case guarantees that the plan's names are registered, that its
//! sizes are within the limits, and that its system supports its workload.

use std::collections::BTreeSet;
use std::ops::Deref;
use std::time::Duration;

use netsplit_checker::Checker;
use netsplit_nemesis::lull::{self, LULL};
use netsplit_nemesis::uneven_disks::UNEVEN_DISKS;
use netsplit_nemesis::{CLIENTS, Cluster, Step};
use netsplit_runtime::net::Net;
use netsplit_runtime::node::REDIS;
use netsplit_runtime::node::dice::labeled_rng;
use netsplit_runtime::system::{Claim, System};
use netsplit_workloads::{Client, ConsistencyGuarantee, Planned, Shape, Workload};

use crate::cluster::{PROGRAMS_FORMAT, ProgramCluster};
use crate::deployment::{self, Deployment, Settings};
use crate::plan::DEFAULT_SYNC_LATENCY;
use crate::plan::faults::Faults;
use crate::plan::limits::{self, MAX_CLIENTS, MAX_LENGTH_MS, MAX_NODES, MAX_OPERATIONS, MAX_STEPS, check_range};
use crate::plan::{BadConfig, Config, FORMAT, Plan};
use crate::recording::error_kinds::ErrorKinds;
use crate::registry::Registry;

/// A validated plan with its system and workload resolved. It dereferences to the [`Plan`].
#[derive(Clone)]
pub struct Case {
    /// The plan. To run a modified plan, validate it with [`Case::with_plan`].
    pub plan: Plan,
    /// The system under test.
    pub system: &'static System,
    /// The workload that the clients run.
    pub workload: &'static Workload,
    /// The registry in which the names were resolved.
    pub registry: Registry,
}

impl Deref for Case {
    type Target = Plan;

    fn deref(&self) -> &Plan {
        &self.plan
    }
}

/// Prints only the plan, because the other fields contain code.
impl std::fmt::Debug for Case {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.plan.fmt(f)
    }
}

fn to_millis(duration: Duration) -> u64 {
    u64::try_from(duration.as_millis()).unwrap_or(u64::MAX)
}

impl Case {
    /// Generates the case for `seed`.
    pub fn generate(seed: u64, config: &Config, registry: &Registry) -> Result<Case, BadConfig> {
        let length_ms = to_millis(config.time_limit);
        check_range("the number of nodes", config.nodes as u64, 1, MAX_NODES)?;
        check_range("the number of clients", config.clients as u64, 1, MAX_CLIENTS)?;
        check_range("the duration in milliseconds", length_ms, 100, MAX_LENGTH_MS)?;
        check_range("the rate", u64::from(config.rate), 1, 100_000)?;
        let operations = u64::from(config.rate) * length_ms / 1000;
        check_range("the number of operations", operations, 0, MAX_OPERATIONS)?;
        // A cluster that was built in code or read from a campaign directory has not been validated yet.
        if let Some(reason) = registry.deployment().flaw() {
            return Err(BadConfig::Inconsistent(reason));
        }
        let steps = operations * registry.cluster().map_or(1, ProgramCluster::max_steps_per_operation);
        check_range("operations × the maximum transaction length", steps, 0, MAX_STEPS)?;
        let system = registry.system(&config.system)?;
        let workload = registry.workload(&config.workload)?;
        let deployment = registry.deployment();
        let nodes = deployment::node_names(registry.cluster(), config.nodes);
        let target_nodes = deployment::client_facing_nodes(registry.cluster(), &nodes);
        let shape = Shape {
            nodes: target_nodes.clone(),
            clients: config.clients,
            length: config.time_limit,
            rate: config.rate,
        };
        let cluster = cluster(system, &nodes);
        let mut scripts = deployment.scripts(workload, seed, &shape);
        if registry.nemeses_named(&config.nemesis)?.iter().any(|nemesis| nemesis.name == LULL.name) {
            let lulls = lull::generate_lulls(&mut labeled_rng(seed, LULL.name), length_ms);
            let is_outside_lulls = |planned: &Planned| !lulls.iter().any(|lull| lull.contains(&planned.at_ms));
            for script in &mut scripts {
                script.retain(is_outside_lulls);
            }
        }
        let setup = (workload.setup)(&scripts);
        let timing = deployment.timing(config.rate, config.clients, !setup.is_empty());
        let start_ms = to_millis(timing.start);
        for planned in scripts.iter_mut().flatten() {
            planned.at_ms = planned.at_ms.saturating_add(start_ms);
        }
        let Faults { swarm, mut schedule, dead, syncs_ms } =
            Faults::generate(seed, config, system, &cluster, registry)?;
        for step in &mut schedule {
            step.at_ms = step.at_ms.saturating_add(start_ms);
        }
        let mut latencies = config.latency.generate(seed, &cluster);
        for link in &mut latencies {
            // The clients are always the second host of their links.
            let fixed_ms = if link.b == CLIENTS { timing.client_link_ms } else { timing.node_link_ms };
            link.ms = fixed_ms.unwrap_or(link.ms);
        }
        let plan = Plan {
            format: if registry.cluster().is_some() { PROGRAMS_FORMAT } else { FORMAT },
            seed,
            system: system.name.into(),
            workload: workload.name.into(),
            nemesis: registry.normalize_nemeses(&config.nemesis)?,
            redis: config.redis,
            cluster: registry.cluster().cloned(),
            tick_ms: timing.tick_ms,
            latencies,
            syncs_ms,
            length_ms: start_ms.saturating_add(length_ms),
            setup,
            start_ms,
            quiet_ms: to_millis(timing.quiet),
            recovery_ms: to_millis(timing.recovery),
            deadline_ms: to_millis(timing.deadline),
            swarm,
            schedule,
            finale_nodes: target_nodes.into_iter().filter(|node| !dead.contains(node)).collect(),
            dead,
            finale: (workload.finale)(&scripts),
            scripts,
            nodes,
        };
        Case::from_plan(plan, registry)
    }

    /// Validates a plan from any source. Fails if the plan cannot be run or exceeds the limits.
    pub fn from_plan(plan: Plan, registry: &Registry) -> Result<Case, BadConfig> {
        if let Some(reason) = deployment::for_cluster(plan.cluster.as_ref()).flaw() {
            return Err(BadConfig::Inconsistent(reason));
        }
        let registry = &registry.with_optional_cluster(plan.cluster.as_ref());
        let system = registry.system(&plan.system)?;
        let workload = registry.workload(&plan.workload)?;
        registry.check_supported(workload, system)?;
        limits::check(&plan)?;
        let unsupported_reason =
            |step: &Step| deployment::for_cluster(plan.cluster.as_ref()).spared(step.fault.family());
        if let Some(reason) = plan.schedule.iter().find_map(unsupported_reason) {
            return Err(BadConfig::Inconsistent(reason));
        }
        plan.validate_hosts(&cluster(system, &plan.nodes))?;
        Ok(Case { plan, system, workload, registry: registry.clone() })
    }

    /// Returns the deployment that runs on the nodes.
    #[doc(hidden)]
    pub fn deployment(&self) -> Box<dyn Deployment + '_> {
        deployment::for_cluster(self.plan.cluster.as_ref())
    }

    /// Returns the properties of the case's deployment.
    #[doc(hidden)]
    pub fn settings(&self) -> Settings {
        self.deployment().settings()
    }

    /// Returns the nodes that receive client requests.
    #[doc(hidden)]
    pub fn asked_nodes(&self) -> Vec<String> {
        deployment::client_facing_nodes(self.plan.cluster.as_ref(), &self.nodes)
    }

    /// Returns the command-line arguments that select `system`, which is the case's system or a variant of it.
    #[doc(hidden)]
    pub fn system_flags(&self, system: &str) -> String {
        deployment::format_system_flags(self.plan.cluster.as_ref(), system)
    }

    /// Returns the config of the built-in server `name`, if that server is a variant of the case's server.
    fn variant_config(&self, name: &str) -> Option<ProgramCluster> {
        self.plan.cluster.as_ref()?.variant(name)
    }

    /// Creates a client for the workload. Each request uses the plan's timeout.
    #[doc(hidden)]
    pub fn client(&self, net: Net) -> Box<dyn Client> {
        self.deployment().client(self.workload, &self.nodes, self.format, net, Duration::from_millis(self.deadline_ms))
    }

    /// Returns the checkers that test the history against the given guarantee.
    #[doc(hidden)]
    pub fn checkers(&self, guarantee: ConsistencyGuarantee, errors: &ErrorKinds) -> Vec<Box<dyn Checker>> {
        self.deployment().checkers(self.workload, guarantee, errors)
    }

    /// Validates another plan against the same registry.
    pub fn with_plan(&self, plan: Plan) -> Result<Case, BadConfig> {
        Case::from_plan(plan, &self.registry)
    }

    /// Returns whether `name` is a runnable variant of the system.
    #[doc(hidden)]
    pub fn has_variant(&self, name: &str) -> bool {
        self.registry.system(name).is_ok() || self.variant_config(name).is_some()
    }

    /// Returns a case with the same operations and faults that runs on the variant `name`.
    #[doc(hidden)]
    pub fn on_variant(&self, name: &str) -> Result<Case, BadConfig> {
        self.with_plan(Plan { system: name.to_owned(), cluster: self.variant_config(name), ..self.plan.clone() })
    }

    /// Returns the fault families of the run. These include the families of the requested nemeses, even if they
    /// generated no fault, and those of the scheduled faults and slow disks.
    pub fn families(&self) -> Vec<&str> {
        let requested = self.registry.nemeses_named(&self.nemesis).unwrap_or_default();
        let swarm = self.swarm.iter().filter_map(|member| self.registry.nemesis(&member.nemesis).ok());
        let requested_families =
            requested.into_iter().chain(swarm).flat_map(|nemesis| nemesis.families.iter().copied());
        requested_families.chain(self.present_families()).collect::<BTreeSet<_>>().into_iter().collect()
    }

    /// Returns the families of the faults and slow disks that the plan contains. After shrinking, these may be fewer
    /// than were requested.
    #[doc(hidden)]
    pub fn present_families(&self) -> Vec<&str> {
        let crash_family = (!self.dead.is_empty()).then_some("crash");
        let disk_families = if self.syncs_ms.is_empty() { &[][..] } else { UNEVEN_DISKS.families };
        let scheduled = self.schedule.iter().map(|step| step.fault.family());
        scheduled
            .chain(crash_family)
            .chain(disk_families.iter().copied())
            .collect::<BTreeSet<_>>()
            .into_iter()
            .collect()
    }

    /// Returns the claim that the run is checked against: the claim that covers its fault families, or otherwise the
    /// system's strongest claim.
    pub fn applicable_claim(&self) -> &'static Claim {
        self.system.claim_under(&self.families()).unwrap_or(&self.system.claims[0])
    }

    /// Returns whether the run has faults that the system does not claim to tolerate.
    pub fn has_unclaimed_faults(&self) -> bool {
        self.system.claim_under(&self.families()).is_none()
    }

    /// Returns the run's fault families that the best-matching claim does not cover.
    pub fn unclaimed_families(&self) -> Vec<&str> {
        let families = self.families();
        let uncovered_by = |claim: &Claim| -> Vec<&str> {
            families.iter().copied().filter(|family| !claim.under.contains(family)).collect()
        };
        self.system.claims.iter().map(uncovered_by).min_by_key(Vec::len).unwrap_or(families.clone())
    }

    /// Returns the fsync latency of the disk on `host`.
    pub(crate) fn sync_latency(&self, host: &str) -> Duration {
        self.syncs_ms.get(host).map_or(DEFAULT_SYNC_LATENCY, |ms| Duration::from_millis(*ms))
    }

    /// Describes the disks that are slower than the default, or returns `None` if there are none.
    #[doc(hidden)]
    pub fn describe_slow_disks(&self) -> Option<String> {
        let disks: Vec<String> = self.syncs_ms.iter().map(|(node, ms)| format!("{ms} ms on {node}")).collect();
        let default_ms = DEFAULT_SYNC_LATENCY.as_millis();
        let others_suffix = if disks.len() < self.nodes.len() {
            format!(", {default_ms} ms on the other nodes")
        } else {
            String::new()
        };
        (!disks.is_empty()).then(|| format!("fsync takes {}{others_suffix}", disks.join(", ")))
    }

    /// Returns whether runs of this case are nondeterministic because its programs run in real time.
    pub fn is_nondeterministic(&self) -> bool {
        self.settings().no_replay_reason.is_some()
    }

    /// Returns the hosts that faults can target.
    pub fn cluster(&self) -> Cluster {
        cluster(self.system, &self.nodes)
    }
}

fn cluster(system: &System, nodes: &[String]) -> Cluster {
    Cluster { nodes: nodes.to_vec(), redis: system.redis.map(|_| REDIS.to_owned()), leads: system.leads }
}
