//! Looks up systems, workloads and nemeses by name. The built-in entries are listed in the `builtin` module. Users
//! define additional entries in their own crate and build a [`Registry`] from them.

use std::collections::BTreeSet;
use std::sync::{Arc, LazyLock};

use netsplit_nemesis::Nemesis;
use netsplit_runtime::catalog::Catalog;
use netsplit_runtime::system::parameters::Design;
use netsplit_runtime::system::{Level, System};
use netsplit_workloads::Workload;

pub use crate::builtin::{NEMESES, WORKLOADS};
use crate::builtin::{NEMESIS_ENTRIES, Role};
use crate::deployment::{Deployment, Loader, NodeKind, PlannedDeployment};
use crate::hooks::Hooks;
use crate::model::Model;
pub use crate::suggestions::UnknownNameError;
use crate::suggestions::{did_you_mean, find_by_name, format_names, resolve_fault_alias};
use crate::system_name::{SystemName, split_model};
use crate::variant::{Variant, suggest_colons};

/// The error returned when a system lacks a capability that a workload needs.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("workload `{workload}` needs {missing}, which system `{system}` does not provide; try {instead}")]
pub struct UnsupportedWorkloadError {
    workload: String,
    /// The capabilities that the workload needs and the system lacks, separated by commas.
    missing: String,
    system: String,
    /// Suggestions: the workloads that the system supports, and the systems that support the workload.
    instead: String,
}

/// Looks up systems, workloads and nemeses by name. A registry can contain built-in entries, your own entries, or both.
/// Clones share the same tables.
///
/// ```
/// # mod netsplit { pub use netsplit_core::registry; pub use netsplit_systems as systems; }
/// use netsplit::registry::Registry;
/// use netsplit::systems::shortener::redis::REDIS;
/// use netsplit::systems::system::System;
///
/// const MINE: System = System { name: "mine", about: "a custom shortener", ..REDIS };
///
/// let registry = Registry::new(&[MINE]);
/// assert_eq!(registry.system("mine").unwrap().about, "a custom shortener");
/// assert!(registry.system("redis").is_err());
/// ```
#[derive(Clone)]
pub struct Registry(Arc<Tables>);

#[derive(Clone, Default)]
struct Tables {
    systems: Vec<&'static System>,
    buggy_variants: Vec<&'static System>,
    /// Systems that can be run by name but do not appear in any listing.
    unlisted_systems: Vec<&'static System>,
    designs: Vec<&'static Design>,
    workloads: Vec<&'static Workload>,
    nemeses: Vec<&'static Nemesis>,
    deployment: PlannedDeployment,
    loader: Option<&'static dyn Loader>,
    /// Whether the built-in servers of the loader can be run by name.
    offers_servers: bool,
}

impl Tables {
    fn all_systems(&self) -> impl Iterator<Item = &'static System> {
        self.systems.iter().chain(&self.buggy_variants).chain(&self.unlisted_systems).copied()
    }
}

impl Registry {
    /// Creates a registry with all built-in systems, workloads and nemeses.
    pub fn builtin() -> Registry {
        static BUILTIN: LazyLock<Registry> = LazyLock::new(|| {
            let catalog = Catalog::linked();
            Registry::new(catalog.systems).modify(|tables| {
                tables.buggy_variants.extend(catalog.buggy_variants);
                tables.unlisted_systems.extend(catalog.unlisted);
                tables.designs.extend(catalog.designs);
                tables.offers_servers = true;
            })
        });
        BUILTIN.clone()
    }

    /// Creates a registry with `systems` and the built-in workloads and nemeses. The first system is the default.
    pub fn new(systems: &'static [System]) -> Registry {
        let tables = Tables {
            systems: systems.iter().collect(),
            workloads: WORKLOADS.iter().collect(),
            nemeses: NEMESES.iter().collect(),
            ..Tables::default()
        };
        Registry(Arc::new(tables)).modify(|_| ())
    }

    /// Adds `workloads` in front of the existing workloads. Panics if a name is duplicated.
    #[must_use]
    pub fn with_workloads(self, workloads: &'static [Workload]) -> Registry {
        self.modify(|tables| drop(tables.workloads.splice(0..0, workloads)))
    }

    /// Adds `nemeses` after the existing nemeses. Panics if a name is duplicated.
    #[must_use]
    pub fn with_nemeses(self, nemeses: &'static [Nemesis]) -> Registry {
        self.modify(|tables| tables.nemeses.extend(nemeses))
    }

    /// Replaces all workloads with `workload`.
    #[must_use]
    pub fn with_only_workload(self, workload: &'static Workload) -> Registry {
        self.modify(|tables| tables.workloads = vec![workload])
    }

    /// Replaces all systems with `system`, whose name may have parameters.
    #[must_use]
    pub fn with_only_system(self, system: &'static System) -> Registry {
        self.modify(|tables| {
            tables.systems = vec![system];
            tables.buggy_variants.clear();
            tables.unlisted_systems.clear();
        })
    }

    /// Adds `system` after the existing systems, unless its name is already registered.
    #[must_use]
    pub fn with_system(self, system: &'static System) -> Registry {
        if self.system(system.name).is_ok() { self } else { self.modify(|tables| tables.systems.push(system)) }
    }

    /// Adds a system with parameters, and makes it the default. Panics if its name is duplicated.
    #[must_use]
    pub fn with_design(self, design: crate::design::Design) -> Registry {
        let (system, design) = design.leak();
        self.modify(|tables| {
            tables.systems.insert(0, system);
            tables.designs.push(design);
        })
    }

    /// Returns the listed systems that are not built in.
    pub fn own_systems(&self) -> impl Iterator<Item = &'static System> {
        let is_builtin = |name| Catalog::linked().systems.iter().any(|system| system.name == name);
        self.0.systems.iter().copied().filter(move |system| !is_builtin(system.name))
    }

    /// Adds the support for real programs. The command line and the tests of `netsplit` do this themselves.
    #[must_use]
    pub fn with_loader(self, loader: &'static dyn Loader) -> Registry {
        self.modify(|tables| tables.loader = Some(loader))
    }

    /// Returns a registry whose only system is `cluster`, and whose workloads are those that the cluster's clients
    /// support.
    #[must_use]
    pub fn with_cluster(&self, cluster: &(impl Deployment + Clone)) -> Registry {
        self.with_deployment(&PlannedDeployment::new(cluster.clone()))
    }

    /// Returns the registry for runs of `deployment`. It is this registry, unless the deployment has its own system.
    #[must_use]
    pub fn with_deployment(&self, deployment: &PlannedDeployment) -> Registry {
        let Some((system, workloads)) = deployment.own_system() else { return self.clone() };

        let overrides = deployment.node_kind().settings().nemesis_overrides;
        let apply_override = |nemesis: &&'static Nemesis| {
            overrides.iter().find(|replacement| replacement.name == nemesis.name).unwrap_or(nemesis)
        };
        Registry(Arc::new(Tables {
            systems: vec![system],
            workloads,
            nemeses: self.0.nemeses.iter().map(apply_override).collect(),
            deployment: deployment.clone(),
            loader: deployment.loader(),
            ..Tables::default()
        }))
    }

    fn modify(mut self, change: impl FnOnce(&mut Tables)) -> Registry {
        let tables = Arc::make_mut(&mut self.0);
        change(tables);
        assert_distinct("system", tables.all_systems().map(|system| system.name));
        assert_distinct("workload", tables.workloads.iter().map(|workload| workload.name));
        assert_distinct("nemesis", tables.nemeses.iter().map(|nemesis| nemesis.name));
        self
    }

    /// Returns the deployment of this registry's systems.
    pub fn deployment(&self) -> &PlannedDeployment {
        &self.0.deployment
    }

    pub(crate) fn loader(&self) -> Option<&'static dyn Loader> {
        self.0.loader
    }

    /// Returns the kind of the nodes of this registry's systems.
    pub fn node_kind(&self) -> Box<dyn NodeKind + '_> {
        self.deployment().node_kind()
    }

    /// Returns whether the built-in configurations for well-known servers can be run by name.
    pub fn offers_servers(&self) -> bool {
        self.0.offers_servers
    }

    /// Returns the systems that appear in the main listing.
    pub fn systems(&self) -> &[&'static System] {
        &self.0.systems
    }

    /// Returns the buggy variants, which `netsplit planted-bugs` tests. They are listed separately from the other
    /// systems.
    pub fn buggy_variants(&self) -> &[&'static System] {
        &self.0.buggy_variants
    }

    /// Returns all workloads.
    pub fn workloads(&self) -> &[&'static Workload] {
        &self.0.workloads
    }

    /// Returns all nemeses.
    pub fn nemeses(&self) -> &[&'static Nemesis] {
        &self.0.nemeses
    }

    /// Returns the nemeses that a swarm can select, including user-defined nemeses.
    pub(crate) fn swarm_nemeses(&self) -> Vec<&'static Nemesis> {
        self.nemeses_except(&[Role::Standalone])
    }

    /// Returns the nemeses that have a row in the comparison of systems, including user-defined nemeses.
    pub fn comparison_nemeses(&self) -> Vec<&'static Nemesis> {
        self.nemeses_except(&[Role::Variant, Role::Standalone])
    }

    fn nemeses_except(&self, roles: &[Role]) -> Vec<&'static Nemesis> {
        let is_excluded = |nemesis: &&&Nemesis| {
            NEMESIS_ENTRIES.iter().any(|(role, builtin)| builtin.name == nemesis.name && roles.contains(role))
        };
        self.0.nemeses.iter().filter(|nemesis| !is_excluded(nemesis)).copied().collect()
    }

    /// Returns the system with the given name. The name of a simulated system can have parameters, as in
    /// `quorum:r=1:nodes=3`. Without `nodes`, the claims are those for the default number of nodes.
    pub fn system(&self, name: &str) -> Result<&'static System, UnknownNameError> {
        self.variant(name, None).map(|variant| variant.system)
    }

    /// Returns the design whose parameters the system with this name has, besides the common parameters.
    pub fn design(&self, system: &str) -> Option<&'static Design> {
        self.0.designs.iter().find(|design| design.system == system).copied()
    }

    /// Returns the thresholds, marks and actions of `system`. Real programs have none.
    pub fn hooks(&self, system: &System) -> &'static Hooks {
        const NO_HOOKS: &Hooks = &Hooks { thresholds: Vec::new(), marks: Vec::new(), actions: Vec::new() };
        if self.node_kind().settings().has_parameters { Hooks::of(system) } else { NO_HOOKS }
    }

    /// Returns the full name of the variant that the preset with this name stands for.
    pub fn preset(&self, name: &str) -> Option<String> {
        self.0.designs.iter().find_map(|design| {
            let (_, parameters) = design.presets.iter().find(|(preset, _)| *preset == name)?;
            Some(format!("{}{parameters}", design.system))
        })
    }

    /// Returns the model that a preset gets without `--model`, because it claims less under some faults.
    pub fn implied_model(&self, system: &System) -> Option<Model> {
        self.preset(system.base_name())?;
        system.claims.iter().any(|claim| claim.level != Level::Linearizable).then_some(Model::LINEARIZABLE)
    }

    /// Resolves a name with or without parameters, for a cluster of `node_count` nodes if that number is known.
    pub fn variant(&self, name: &str, node_count: Option<usize>) -> Result<Variant, UnknownNameError> {
        let registered = self.find_system(name);
        // A user's own system can have a colon in its name.
        let is_plain = !self.node_kind().settings().has_parameters || registered.is_some() && !name.contains('=');
        if let Some(advice) = suggest_colons(name).filter(|_| registered.is_none() && !is_plain) {
            return Err(UnknownNameError::invalid_parameters(name, advice));
        }
        let parts = SystemName::parse(name);
        // A model is not part of a variant, so a name that has one is unknown.
        let (base_name, assignments) = if is_plain || split_model(name).1.is_some() {
            (name, Vec::new())
        } else {
            (parts.base, parts.assignments())
        };
        let base = registered.map_or_else(|| self.registered_system(base_name), Ok)?;
        let variant = Variant::new(base, self.design(base_name), &assignments, node_count).map_err(|reason| {
            let hint = self.preset(base_name).map(|variant| format!(". `{base_name}` is a preset for `{variant}`"));
            UnknownNameError::invalid_parameters(name, reason + &hint.unwrap_or_default())
        })?;
        Ok(Variant { system: registered.filter(|_| !is_plain).unwrap_or(variant.system), ..variant })
    }

    fn find_system(&self, name: &str) -> Option<&'static System> {
        self.0.all_systems().find(|system| system.name == name)
    }

    fn registered_system(&self, name: &str) -> Result<&'static System, UnknownNameError> {
        self.find_system(name).ok_or_else(|| {
            let servers = self.0.loader.filter(|_| self.0.offers_servers).map_or_default(Loader::server_names);
            let known_names = self.0.systems.iter().map(|system| system.name).chain(servers);
            let is_typo = !did_you_mean(name, known_names.clone()).is_empty();

            let error = UnknownNameError::new("system", name, known_names);
            if self.0.loader.is_none() && !is_typo {
                return error.with_hint("Servers such as etcd need the Cargo feature `programs`");
            }
            error
        })
    }

    /// Returns the workload with the given name.
    pub fn workload(&self, name: &str) -> Result<&'static Workload, UnknownNameError> {
        find_by_name("workload", name, &self.0.workloads, |workload| workload.name)
    }

    /// Returns the nemesis with this name or alias, such as `kill` for `crash`.
    pub fn nemesis(&self, name: &str) -> Result<&'static Nemesis, UnknownNameError> {
        self.find_nemesis(name)
            .ok_or_else(|| UnknownNameError::new("nemesis", name, self.0.nemeses.iter().map(|nemesis| nemesis.name)))
    }

    /// Like [`Registry::nemesis`], without the cost of suggesting another name.
    pub(crate) fn find_nemesis(&self, name: &str) -> Option<&'static Nemesis> {
        if let Some(nemesis) = self.deployment().unlisted_nemeses().iter().find(|nemesis| nemesis.name == name) {
            return Some(nemesis);
        }

        let mut thresholds = self.0.systems.iter().flat_map(|system| &self.hooks(system).thresholds);
        if let Some(threshold) = thresholds.find(|threshold| threshold.nemesis.name == name) {
            return Some(&threshold.nemesis);
        }

        let lookup = |name| self.0.nemeses.iter().copied().find(|nemesis| nemesis.name == name);
        // A user's own nemesis takes precedence over an alias.
        lookup(name).or_else(|| lookup(resolve_fault_alias(name)))
    }

    /// Returns the nemeses in a list of names that are joined by `+` or `,`.
    pub fn parse_nemesis_list(&self, names: &str) -> Result<Vec<&'static Nemesis>, UnknownNameError> {
        split_nemesis_list(names).map(|name| self.nemesis(name)).collect()
    }

    /// Like [`Registry::parse_nemesis_list`], without the cost of suggesting another name.
    pub(crate) fn find_nemeses(&self, names: &str) -> Option<Vec<&'static Nemesis>> {
        split_nemesis_list(names).map(|name| self.find_nemesis(name)).collect()
    }

    /// Rewrites a list of nemeses in the form that plans store: `partition+kill` becomes `partition,crash`.
    pub fn normalize_nemeses(&self, names: &str) -> Result<String, UnknownNameError> {
        Ok(self.parse_nemesis_list(names)?.iter().map(|nemesis| nemesis.name).collect::<Vec<_>>().join(","))
    }

    /// Returns the first workload that `system` supports.
    pub fn first_supported_workload(&self, system: &System) -> Option<&'static Workload> {
        self.supported_workloads(system).next()
    }

    pub(crate) fn supported_workloads(&self, system: &System) -> impl Iterator<Item = &'static Workload> {
        self.0.workloads.iter().copied().filter(|workload| missing_capabilities(workload, system).is_empty())
    }

    /// Checks that `system` provides every capability that `workload` needs.
    pub fn check_supported(&self, workload: &Workload, system: &System) -> Result<(), UnsupportedWorkloadError> {
        let unmet_needs = missing_capabilities(workload, system);
        if unmet_needs.is_empty() {
            return Ok(());
        }
        let supporting_systems =
            self.0.systems.iter().filter(|candidate| missing_capabilities(workload, candidate).is_empty());
        let suggestions: Vec<String> = [
            ("workload", self.supported_workloads(system).map(|workload| workload.name).collect()),
            ("system", supporting_systems.map(|system| system.name).collect()),
        ]
        .into_iter()
        .filter(|(_, names): &(_, Vec<_>)| !names.is_empty())
        .map(|(kind, names)| format!("{kind} {}", format_names(names.into_iter().take(MAX_SUGGESTIONS))))
        .collect();
        Err(UnsupportedWorkloadError {
            workload: workload.name.into(),
            missing: unmet_needs.join(", "),
            system: system.name.into(),
            instead: suggestions.join(", or "),
        })
    }
}

/// Prints only the system names, because the entries themselves contain code.
impl std::fmt::Debug for Registry {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_list().entries(self.0.systems.iter().map(|system| system.name)).finish()
    }
}

fn missing_capabilities(workload: &Workload, system: &System) -> Vec<&'static str> {
    workload.needs.iter().filter(|need| !system.offers.contains(need)).map(|need| need.description()).collect()
}

/// The maximum number of workloads, and of systems, that an error suggests as alternatives.
const MAX_SUGGESTIONS: usize = 5;

fn assert_distinct(kind: &str, names: impl Iterator<Item = &'static str>) {
    let mut seen_names = BTreeSet::new();
    for name in names {
        assert!(seen_names.insert(name), "duplicate name in the registry: {kind} `{name}`");
    }
}

fn split_nemesis_list(names: &str) -> impl Iterator<Item = &str> {
    names.split([',', '+']).map(str::trim)
}

#[cfg(test)]
mod tests {
    use netsplit_runtime::system::Offer;

    use super::*;

    #[test]
    fn unknown_name_error_suggests_a_match_and_the_list_command() {
        let lookup_error = |name| Registry::builtin().system(name).err().expect("no such system").to_string();
        let error = lookup_error("rediss");
        assert!(error.contains("did you mean `redis`") && error.contains("run `netsplit list systems`"), "{error}");
        assert!(!lookup_error("zzz").contains("mean"));
        assert!(lookup_error("etcd").contains("feature `programs`") && !error.contains("feature"));
    }

    #[test]
    fn an_alias_or_a_plus_sign_gives_the_same_plan() {
        use crate::plan::Config;
        use crate::plan::case::Case;

        let plan_for = |nemesis: &str| {
            let config = Config { nemesis: nemesis.into(), rate: 1, ..Config::default() };
            Case::generate(3, &config, &Registry::builtin()).expect("the names are known").plan
        };
        assert_eq!(plan_for("partition+kill"), plan_for("partition,crash"));
        for (alias, name) in crate::suggestions::FAULT_ALIASES {
            assert_eq!(plan_for(alias), plan_for(name), "{alias}");
        }
    }

    #[test]
    fn a_custom_nemesis_takes_precedence_over_an_alias() {
        const KILL: &[Nemesis] = &[Nemesis { name: "kill", ..netsplit_nemesis::NONE }];
        let registry = Registry::builtin().with_nemeses(KILL);
        assert_eq!(registry.normalize_nemeses("kill+clock-skew"), Ok("kill,skew".to_owned()));
    }

    #[test]
    fn custom_registry_contains_only_custom_systems() {
        const CUSTOM_SYSTEM: System =
            System { name: "mine", offers: &[Offer::Other("a lottery")], ..netsplit_systems::shortener::redis::REDIS };
        const CUSTOM_WORKLOAD: Workload =
            Workload { name: "draw", needs: &[Offer::Other("a lottery")], ..netsplit_workloads::register::REGISTER };
        let registry = Registry::new(&[CUSTOM_SYSTEM]).with_workloads(&[CUSTOM_WORKLOAD]);
        assert!(registry.system("mine").is_ok() && registry.system("redis").is_err());
        assert_eq!(registry.first_supported_workload(&CUSTOM_SYSTEM).map(|workload| workload.name), Some("draw"));
        let register = registry.workload("register").expect("the built-in workloads are registered");
        let error =
            registry.check_supported(register, &CUSTOM_SYSTEM).expect_err("the system has no link API").to_string();
        assert!(error.ends_with("system `mine` does not provide; try workload `draw`"), "{error}");
    }

    #[test]
    fn duplicate_names_panic() {
        const DUPLICATE_WORKLOADS: &[Workload] = &[netsplit_workloads::register::REGISTER];
        let message = std::panic::catch_unwind(|| Registry::builtin().with_workloads(DUPLICATE_WORKLOADS)).err();
        let message = message.and_then(|panic| panic.downcast::<String>().ok()).expect("the panic has a message");
        assert_eq!(*message, "duplicate name in the registry: workload `register`");
    }
}
