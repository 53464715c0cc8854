//! Finds the flags that do not change the plans of a command, by generating the plans again without each flag. This
//! needs no knowledge of which system, config file or schedule overrides which flag.

use std::ops::Range;
use std::time::Duration;

use netsplit_core::plan::case::Case;
use netsplit_core::plan::{Config, Plan};

use super::PlanSource;
use crate::cli::{ignored_flags, output};

/// The maximum number of seeds whose plans are compared.
const MAX_COMPARED_SEEDS: usize = 64;

/// A flag that sets a field of [`Config`].
struct PlanFlag {
    name: &'static str,
    /// Gives the field its default value.
    reset: fn(&mut Config),
    /// The end of the warning.
    context: &'static str,
}

const PLAN_FLAGS: [PlanFlag; 6] = [
    PlanFlag {
        name: "--clients",
        reset: |config| config.clients = Config::default().clients,
        context: "to this test, which sets the number of clients",
    },
    PlanFlag {
        name: "--duration",
        reset: |config| config.time_limit = Config::default().time_limit,
        context: "to this test, which sets the duration",
    },
    PlanFlag {
        name: "--rate",
        reset: |config| config.rate = Config::default().rate,
        context: "to this test, which has the same operations at the default rate",
    },
    PlanFlag {
        name: "--latency",
        reset: |config| config.latency = Config::default().latency,
        context: "to this test, which has the same link latencies without it",
    },
    PlanFlag {
        name: "--unclaimed-faults",
        reset: |config| config.beyond = false,
        context: "to these faults; it adds faults only to `--nemesis swarm`",
    },
    PlanFlag {
        name: "--core",
        reset: |config| config.core = false,
        context: "to a cluster that has no minority to stop",
    },
];

impl PlanSource {
    /// Warns about each flag that changes nothing in the runs of `seeds`. `first_case` is the case of the first seed.
    pub(in crate::cli) fn warn_about_ignored_flags(&self, first_case: &Case, seeds: Range<u64>) {
        if first_case.system.redis.is_none() {
            ignored_flags::warn(&["--redis"], "to a system that does not use Redis");
        }
        if self.config.schedule.is_some() {
            warn_about_early_fault(first_case);
        }

        for flag in PLAN_FLAGS.iter().filter(|flag| ignored_flags::is_given(flag.name)) {
            if seeds.clone().take(MAX_COMPARED_SEEDS).all(|seed| self.has_same_plan_without(flag, seed)) {
                ignored_flags::warn(&[flag.name], flag.context);
            }
        }
    }

    /// Returns `false` if the flag has its default value, because the comparison then shows nothing.
    fn has_same_plan_without(&self, flag: &PlanFlag, seed: u64) -> bool {
        let config = Config { schedule: None, ..self.config_for_seed(seed) };
        let mut reset_config = config.clone();
        (flag.reset)(&mut reset_config);
        if reset_config == config {
            return false;
        }

        let plan =
            |config| Case::generate(seed, config, &self.registry).ok().map(|case| Plan { config: None, ..case.plan });
        plan(&config).is_some_and(|given_plan| Some(given_plan) == plan(&reset_config))
    }
}

fn warn_about_early_fault(case: &Case) {
    let Some(step) = case.schedule.iter().find(|step| step.ends_ms() <= case.start_ms) else { return };
    let [end, start] = [step.ends_ms(), case.start_ms].map(|ms| Duration::from_millis(ms).as_secs_f64());
    output::warn(&format!(
        "warning: a {} fault ends at {end} s, but the load starts at {start} s; give it a later `at`",
        step.fault.family()
    ));
}
