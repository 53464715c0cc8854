//! Defines [`Case`], a validated plan whose names have been resolved.
//!
//! A plan is plain data and may come from a file. A case guarantees that the plan's names are registered, that its
//! sizes are within the limits, and that its system supports its workload.

use std::collections::BTreeSet;
use std::ops::Deref;
use std::time::Duration;

use netsplit_checker::Checker;
use netsplit_nemesis::family::Family;
use netsplit_nemesis::uneven_disks::UNEVEN_DISKS;
use netsplit_nemesis::{Cluster, Fault, NONE};
use netsplit_runtime::net::Net;
use netsplit_runtime::node::REDIS_HOST;
use netsplit_runtime::system::parameters::Parameter;
use netsplit_runtime::system::{Claim, Level, System};
use netsplit_workloads::ping::{PING, PING_API};
use netsplit_workloads::{Client, ConsistencyGuarantee, Workload};

use super::MANUAL_NEMESIS;
use super::schedule::ScheduleFile;
use crate::deployment::{ClientRun, NodeKind, PlannedDeployment};
use crate::hooks::Hooks;
use crate::model::Model;
use crate::plan::generate::generate_plan;
use crate::plan::latency::scale_for_timeout;
use crate::plan::{BadConfig, Config, DEFAULT_SYNC_LATENCY, Plan, limits};
use crate::recording::error_kinds::ErrorKinds;
use crate::registry::Registry;
use crate::suggestions::unknown_name_message;
use crate::variant::Variant;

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
    variant: Variant,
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

impl Case {
    /// Generates the case for `seed`.
    pub fn generate(seed: u64, config: &Config, registry: &Registry) -> Result<Case, BadConfig> {
        let mut config = config.for_seed(seed, registry);
        let manual_faults = config.schedule.take();
        if manual_faults.is_some() {
            config.nemesis = NONE.name.into();
        }

        let plan = generate_plan(seed, &config, registry)?;
        let case = registry.deployment().finish_case(Case::from_plan(plan, registry)?)?;

        let Some(ScheduleFile { schedule, syncs_ms }) = manual_faults else { return Ok(case) };
        case.with_plan(Plan { schedule, syncs_ms, nemesis: MANUAL_NEMESIS.into(), ..case.plan.clone() })
    }

    /// Validates a plan from any source. Fails if the plan cannot be run or exceeds the limits.
    pub fn from_plan(mut plan: Plan, registry: &Registry) -> Result<Case, BadConfig> {
        plan.deployment = registry.deploy(&plan)?;
        if let Some(reason) = plan.deployment.node_kind().validation_error() {
            return Err(BadConfig::Inconsistent(reason));
        }

        let registry = registry.with_deployment(&plan.deployment);
        let variant = registry.variant(&plan.system, Some(plan.nodes.len()))?;
        let system = variant.system;
        let workload = registry.workload(&plan.workload)?;
        registry.check_supported(workload, system)?;

        limits::check_plan(&plan)?;
        let unsupported_fault = find_unsupported_fault(&plan, registry.hooks(system));
        if let Some(reason) = unsupported_fault.or_else(|| find_unsupported_operation(&plan, system, &registry)) {
            return Err(BadConfig::Inconsistent(reason));
        }
        plan.validate_hosts(&build_cluster(system, &plan.nodes)).map_err(BadConfig::Inconsistent)?;

        Ok(Case { plan, system, workload, registry, variant })
    }

    /// Returns the parameters of the system, and what follows from them.
    pub fn variant(&self) -> Variant {
        self.variant
    }

    /// Returns the system's thresholds that the plan makes small, each with its value.
    pub(crate) fn small_thresholds(&self) -> impl Iterator<Item = (&'static Parameter, usize)> {
        let declared = self.registry.hooks(self.system).thresholds.iter().map(|threshold| &threshold.parameter);
        declared.filter_map(|parameter| Some((parameter, *self.thresholds.get(parameter.name)?)))
    }

    /// Like [`Plan::timeout_scale`], but a request timeout in the system's name determines the factor.
    pub fn node_timeout_scale(&self) -> u32 {
        let timeout = self.variant().request_timeout();
        timeout.map_or_else(|| self.timeout_scale(), |timeout| scale_for_timeout(timeout, &self.latencies))
    }

    /// Returns the kind of the nodes.
    pub fn node_kind(&self) -> Box<dyn NodeKind + '_> {
        self.deployment.node_kind()
    }

    /// Returns the nodes that receive client requests.
    pub fn client_facing_nodes(&self) -> Vec<String> {
        self.deployment.client_facing_nodes(&self.nodes)
    }

    /// Returns the command-line arguments that select `system`, which is the case's system or a variant of it, and the
    /// case's model.
    pub fn system_flags(&self, system: &str) -> String {
        self.deployment.system_flags(system, self.model)
    }

    /// Returns the hosts that can fail. A job is not a host.
    pub fn fallible_hosts(&self) -> Vec<String> {
        self.cluster().hosts().into_iter().filter(|host| !self.deployment.is_job(host)).collect()
    }

    /// Creates a client for the workload. Each request uses the plan's timeout.
    pub fn create_client(&self, net: Net) -> Box<dyn Client> {
        self.node_kind().create_client(self.workload, &self.client_run(), net)
    }

    /// Returns the parts of the plan that its clients need.
    pub fn client_run(&self) -> ClientRun<'_> {
        ClientRun {
            nodes: &self.nodes,
            setup: &self.setup,
            client_count: self.scripts.len(),
            start_time: self.main_phase().start,
            request_timeout: self.request_timeout(),
        }
    }

    /// Returns the checkers that test the history against the given guarantee.
    pub fn checkers(&self, guarantee: ConsistencyGuarantee, error_kinds: &ErrorKinds) -> Vec<Box<dyn Checker>> {
        self.node_kind().checkers(self.workload, guarantee, error_kinds)
    }

    /// Returns whether the run is simulated and small enough to show step by step, as a shrunk run usually is.
    pub fn fits_playground(&self) -> bool {
        let step_count = self.schedule.len() + self.scripted_op_count();
        let is_simulated = self.deployment.has_no_config() && self.redis == super::RedisKind::Embedded;
        is_simulated && self.nodes.len() <= 7 && step_count <= 100 && self.length_ms <= 120_000
    }

    /// Validates another plan against the same registry.
    pub fn with_plan(&self, plan: Plan) -> Result<Case, BadConfig> {
        Case::from_plan(plan, &self.registry)
    }

    /// Returns a case with the same operations and faults that runs on the variant `name`.
    pub fn on_variant(&self, name: &str) -> Result<Case, BadConfig> {
        let deployment = PlannedDeployment::Loaded(self.deployment.for_variant(name));
        self.with_plan(Plan { system: name.to_owned(), deployment, ..self.plan.clone() })
    }

    /// Returns the same run, checked against `model`.
    #[must_use]
    pub fn with_model(&self, model: impl Into<Model>) -> Case {
        let mut case = self.clone();
        case.plan.model = Some(model.into());
        case
    }

    /// Returns the fault families of the run. These include the families of the requested nemeses, even if they
    /// generated no fault, and those of the scheduled faults and slow disks.
    pub fn families(&self) -> Vec<&str> {
        // A schedule that was written by hand has no registered nemesis.
        let mut nemeses = self.registry.find_nemeses(&self.nemesis).unwrap_or_default();
        nemeses.extend(self.swarm.iter().filter_map(|member| self.registry.find_nemesis(&member.nemesis)));

        let mut families = BTreeSet::from_iter(self.families_in_plan());
        families.extend(nemeses.iter().flat_map(|nemesis| nemesis.families));
        families.into_iter().collect()
    }

    /// Returns the families of the faults and slow disks that the plan contains. After shrinking, these may be fewer
    /// than were requested.
    pub fn families_in_plan(&self) -> Vec<&str> {
        let mut families: BTreeSet<&str> = self.schedule.iter().map(|step| family_for_claims(&step.fault)).collect();
        if !self.dead.is_empty() {
            families.insert("crash");
        }
        if !self.syncs_ms.is_empty() {
            families.extend(UNEVEN_DISKS.families);
        }
        families.into_iter().collect()
    }

    /// Returns the model that the history is checked against.
    pub fn checked_model(&self) -> Model {
        self.model.unwrap_or_else(|| self.claimed_level().into())
    }

    /// Returns the consistency that the checked model demands of reads.
    pub fn checked_level(&self) -> Level {
        self.checked_model().level().unwrap_or(Level::Eventual)
    }

    /// Returns whether the chosen model may demand more than the system claims.
    pub fn has_stricter_model(&self) -> bool {
        self.checked_model().level().is_none_or(|level| !self.claimed_level().implies(level))
    }

    /// Returns the model that the system claims for this run.
    pub fn claimed_level(&self) -> Level {
        self.level_of(self.applicable_claim())
    }

    /// Returns the level of `claim` for the workload. The API of ping-pong lets a consumer lag behind its producers.
    pub(crate) fn level_of(&self, claim: &Claim) -> Level {
        if [PING.name, PING_API.name].contains(&self.workload.name) { Level::Eventual } else { claim.level }
    }

    /// Returns the claim that covers the run's fault families, or otherwise the system's strongest claim. The run is
    /// checked against this claim, unless its plan names a model.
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
        let uncovered_by =
            |claim: &Claim| -> Vec<&str> { families.iter().copied().filter(|family| !claim.covers(family)).collect() };
        self.system.claims.iter().map(uncovered_by).min_by_key(Vec::len).unwrap_or(families.clone())
    }

    /// Returns the fsync latency of the disk on `host`.
    pub fn sync_latency(&self, host: &str) -> Duration {
        self.syncs_ms.get(host).map_or(self.normal_sync_latency(), |ms| Duration::from_millis(*ms))
    }

    fn normal_sync_latency(&self) -> Duration {
        self.normal_sync_ms.map_or(DEFAULT_SYNC_LATENCY, Duration::from_millis)
    }

    /// Describes the disks that are slower than normal, or returns `None` if there are none.
    pub fn describe_slow_disks(&self) -> Option<String> {
        let disk_descriptions: Vec<String> =
            self.syncs_ms.iter().map(|(host, ms)| format!("{ms} ms on {host}")).collect();
        let others_suffix = if disk_descriptions.len() < self.nodes.len() {
            format!(", {} ms on the other nodes", self.normal_sync_latency().as_millis())
        } else {
            String::new()
        };
        (!disk_descriptions.is_empty()).then(|| format!("fsync takes {}{others_suffix}", disk_descriptions.join(", ")))
    }

    /// Returns whether runs of this case are nondeterministic because its programs run in real time.
    pub fn is_nondeterministic(&self) -> bool {
        self.settings().no_replay_reason.is_some()
    }

    /// Returns the hosts that faults can target.
    pub fn cluster(&self) -> Cluster {
        build_cluster(self.system, &self.nodes)
    }
}

pub(super) fn build_cluster(system: &System, nodes: &[String]) -> Cluster {
    Cluster { nodes: nodes.to_vec(), redis: system.redis.map(|_| REDIS_HOST.to_owned()), leads: system.leads }
}

/// Returns the reason if a fault of `plan` cannot be applied to its nodes.
fn find_unsupported_fault(plan: &Plan, hooks: &Hooks) -> Option<String> {
    let node_kind = plan.deployment.node_kind();
    let reason = plan.schedule.iter().find_map(|step| match &step.fault {
        Fault::Exec { command, .. } if hooks.actions.contains(&command.as_str()) => None,
        Fault::Exec { command, .. } if !hooks.actions.is_empty() => {
            Some(unknown_name_message(("action", "actions"), &command.escape_debug().to_string(), &hooks.actions))
        }
        fault => node_kind.unsupported_reason(fault.family()),
    });
    reason.or_else(|| plan.deployment.find_undefined_name(&plan.schedule, &plan.nodes))
}

/// Returns the family that a claim must cover. A design that survives the loss of one disk at a time may not survive two.
fn family_for_claims(fault: &Fault) -> &'static str {
    match fault {
        Fault::Replace { hosts } if hosts.len() > 1 => "simultaneous-replace",
        Fault::Restore { hosts } if hosts.len() > 1 => "simultaneous-restore",
        _ => fault.family(),
    }
}

/// Returns the reason if an operation of `plan` could never complete.
fn find_unsupported_operation(plan: &Plan, system: &System, registry: &Registry) -> Option<String> {
    let has = |family: Family| plan.schedule.iter().any(|step| step.fault.family() == family.name());
    let is_resizable = |system: &System| system.claim_under(&[Family::Resize.name()]).is_some();
    if has(Family::Resize) && !is_resizable(system) {
        let reason = if registry.system(system.base_name()).is_ok_and(is_resizable) {
            format!("only other parameters support that, such as the defaults of `{}`", system.base_name())
        } else {
            "its claims do not name the fault `resize`".to_owned()
        };
        return Some(format!("`{}` cannot be resized, because {reason}", system.name));
    }

    let needs_every_node = [Family::Replace, Family::Restore, Family::Resize].into_iter().find(|family| has(*family));
    let family = needs_every_node.filter(|_| !plan.dead.is_empty())?;
    Some(format!("a `{}` cannot complete while nodes stay down; remove `--core`", family.name()))
}
