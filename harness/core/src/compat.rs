//! Hidden aliases that keep the names of earlier releases compiling. New code should not use these names.

/// Old names of items in `crate::judge::convergence`.
pub(crate) mod in_judge_convergence {
    pub use crate::judge::convergence::{FinalRead as Read, convergence_time as took, final_reads as reads};
}

/// Old names of items in `crate::plan::default_mix`.
pub(crate) mod in_plan_default_mix {
    pub use crate::plan::default_mix::{
        campaign_nemeses as of_campaign, choose_workload_and_nemeses as choose, rotated_workloads as workloads,
    };
}

/// Old names of items in `crate::plan::schedule`.
pub(crate) mod in_plan_schedule {
    pub use crate::plan::schedule::{ScheduleError as BadSchedule, ScheduleFile as ByHand};
}

/// Old names of items in `crate::recording::digest`.
pub(crate) mod in_recording_digest {
    pub use crate::recording::digest::{canonical_history as history, compute as of};
}

/// Old names of items in `crate::regressions`.
pub(crate) mod in_regressions {
    pub use crate::regressions::{
        BugTrigger as Witness, DEFAULT_DIR as FOLDER, RegressionStatus as Kept, ReplayResult as Replayed,
        RequiredOperation as Needed, list_capsules as capsules, plan_variation as shifted,
        replay_with_variations as replayed, rerecord as renew, save as keep,
    };
}

impl crate::capsule::Capsule {
    #[doc(hidden)]
    pub fn of(
        plan: &crate::plan::Plan,
        results: &crate::judge::Results,
        redis_version: Option<String>,
    ) -> crate::capsule::Capsule {
        Self::new(plan, results, redis_version)
    }
}

#[doc(hidden)]
impl crate::judge::coverage::Coverage {
    pub fn add(&mut self, other: &crate::judge::coverage::Coverage) {
        self.merge(other);
    }

    pub fn missing(&self) -> Vec<String> {
        self.uncovered_goals()
    }

    pub fn of(
        case: &crate::plan::case::Case,
        recording: &crate::recording::Recording,
    ) -> crate::judge::coverage::Coverage {
        Self::from_run(case, recording)
    }

    pub fn lines(&self) -> Vec<String> {
        self.summary_lines()
    }
}

impl crate::judge::Overall {
    #[doc(hidden)]
    pub fn word(self) -> &'static str {
        self.as_str()
    }
}

impl crate::pipeline::Trial {
    #[doc(hidden)]
    pub fn of(case: crate::plan::case::Case) -> Result<crate::pipeline::Trial, crate::simulate::SimulationError> {
        Self::run(case)
    }
}

#[doc(hidden)]
impl crate::plan::case::Case {
    pub fn draw(
        seed: u64,
        config: &crate::plan::Config,
        registry: &crate::registry::Registry,
    ) -> Result<crate::plan::case::Case, crate::plan::BadConfig> {
        Self::generate(seed, config, registry)
    }

    pub fn of(
        plan: crate::plan::Plan,
        registry: &crate::registry::Registry,
    ) -> Result<crate::plan::case::Case, crate::plan::BadConfig> {
        Self::from_plan(plan, registry)
    }

    pub fn with(&self, plan: crate::plan::Plan) -> Result<crate::plan::case::Case, crate::plan::BadConfig> {
        self.with_plan(plan)
    }

    pub fn promised(&self) -> &'static netsplit_runtime::system::Claim {
        self.applicable_claim()
    }

    pub fn is_beyond(&self) -> bool {
        self.has_unclaimed_faults()
    }

    pub fn beyond(&self) -> Vec<&str> {
        self.unclaimed_families()
    }

    pub fn cannot_repeat(&self) -> bool {
        self.is_nondeterministic()
    }
}

impl crate::plan::Config {
    #[doc(hidden)]
    pub fn first_of(registry: &crate::registry::Registry) -> Option<crate::plan::Config> {
        Self::for_first_system(registry)
    }
}

#[doc(hidden)]
impl crate::registry::Registry {
    pub fn nemeses_named(
        &self,
        names: &str,
    ) -> Result<Vec<&'static netsplit_nemesis::Nemesis>, crate::registry::UnknownNameError> {
        self.parse_nemesis_list(names)
    }

    pub fn workload_for(
        &self,
        system: &netsplit_runtime::system::System,
    ) -> Option<&'static netsplit_workloads::Workload> {
        self.first_supported_workload(system)
    }

    pub fn of(systems: &'static [netsplit_runtime::system::System]) -> crate::registry::Registry {
        Self::new(systems)
    }

    #[must_use]
    pub fn with_only(self, workload: &'static netsplit_workloads::Workload) -> crate::registry::Registry {
        self.with_only_workload(workload)
    }

    pub fn ready_made(&self) -> &'static [crate::config::built_in::BuiltInServer] {
        self.builtin_servers()
    }

    pub fn weakened(&self) -> &[&'static netsplit_runtime::system::System] {
        self.buggy_variants()
    }

    pub fn served(
        &self,
        workload: &netsplit_workloads::Workload,
        system: &netsplit_runtime::system::System,
    ) -> Result<(), crate::registry::UnsupportedWorkloadError> {
        self.check_supported(workload, system)
    }
}

#[doc(hidden)]
impl crate::regressions::BugTrigger {
    pub fn of(
        plan: &crate::plan::Plan,
        history: &netsplit_checker::History,
        signature: crate::judge::signature::Signature,
        evidence: Option<&netsplit_checker::Evidence>,
    ) -> crate::regressions::BugTrigger {
        Self::new(plan, history, signature, evidence)
    }

    pub fn in_run(
        trial: &crate::pipeline::Trial,
        expected: Option<&crate::judge::signature::Signature>,
    ) -> Option<crate::regressions::BugTrigger> {
        Self::from_trial(trial, expected)
    }
}

#[doc(hidden)]
impl crate::capsule::Bug {
    pub fn of(
        trial: &crate::pipeline::Trial,
        trigger: Option<crate::regressions::BugTrigger>,
        commit: Option<String>,
    ) -> crate::capsule::Bug {
        Self::from_trial(trial, trigger, commit)
    }

    pub fn witness(self) -> Option<crate::regressions::BugTrigger> {
        self.into_trigger()
    }

    pub fn is_shown(&self, trial: &crate::pipeline::Trial) -> bool {
        self.is_reproduced_by(trial)
    }

    pub fn lacks(&self, trial: &crate::pipeline::Trial) -> Vec<String> {
        self.unmet_conditions(trial)
    }
}

impl crate::regressions::RegressionStatus {
    #[doc(hidden)]
    pub fn word(self) -> &'static str {
        self.label()
    }
}

impl crate::regressions::ReplayResult {
    #[doc(hidden)]
    pub fn why(&self, file: &std::path::Path) -> String {
        self.explain(file)
    }
}

impl crate::shrink::Size {
    #[doc(hidden)]
    pub fn of(plan: &crate::plan::Plan) -> crate::shrink::Size {
        Self::from_plan(plan)
    }
}

/// Old names of items in `crate::judge::misconfiguration_hint`.
pub(crate) mod in_judge_misconfiguration_hint {
    pub use crate::judge::misconfiguration_hint::misconfiguration_hint as hint;
}

/// Old names of items in `crate::recording::transcript`.
pub(crate) mod in_recording_transcript {
    pub use crate::recording::transcript::render_transcript as transcript;
}

/// Old names of items in `crate::simulate::redis_server`.
pub(crate) mod in_simulate_redis_server {
    pub use crate::simulate::redis_server::installed_version as version;
}

impl crate::judge::signature::Signature {
    #[doc(hidden)]
    pub fn all(plan: &crate::plan::Plan, results: &crate::judge::Results) -> Vec<crate::judge::signature::Signature> {
        Self::from_results(plan, results)
    }
}

impl crate::recording::transcript::Difference {
    #[doc(hidden)]
    pub fn first(left: &str, right: &str) -> Option<crate::recording::transcript::Difference> {
        Self::find_first(left, right)
    }
}
