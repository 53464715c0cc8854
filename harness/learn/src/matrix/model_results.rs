//! Finds the strongest consistency model that held in every run of a group.

use netsplit_checker::Verdict;

/// The result of checking one consistency model.
///
/// The variants are ordered so that the maximum combines several runs: one violation refutes the model, and one
/// undecided run leaves it unknown.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ModelStatus {
    /// The history could not have violated the model.
    Vacuous,
    /// The history satisfies the model.
    Holds,
    /// The checker reached no conclusion.
    Unknown,
    /// The history violates the model.
    Broken,
}

impl ModelStatus {
    /// Converts a checker's verdict.
    pub fn from_verdict(verdict: &Verdict) -> ModelStatus {
        match verdict {
            Verdict::Valid { vacuous: Some(_) } => ModelStatus::Vacuous,
            Verdict::Valid { vacuous: None } => ModelStatus::Holds,
            Verdict::Unknown(_) => ModelStatus::Unknown,
            Verdict::Invalid(_) => ModelStatus::Broken,
        }
    }
}

/// The name of a consistency model and the result of checking it.
pub type ModelResult = (String, ModelStatus);

/// The number of leading models that form a chain, in which each model implies the next. The remaining models are
/// session guarantees, which are independent of each other.
const CHAIN_LEN: usize = 3;

/// The names of all models, as the checker reports them, from strongest to weakest.
const MODELS: [&str; 7] = [
    "linearizable",
    "sequential",
    "causal",
    "read-your-writes",
    "monotonic-reads",
    "monotonic-writes",
    "writes-follow-reads",
];

/// The combined result of several runs for each consistency model.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ModelResults(Vec<ModelResult>);

impl ModelResults {
    /// Merges in the results of one run. A run without a register workload has no results and changes nothing.
    pub fn add(&mut self, run_results: &[ModelResult]) {
        if self.0.is_empty() {
            self.0 = run_results.to_vec();
        }
        for ((_, status), (_, run_status)) in self.0.iter_mut().zip(run_results) {
            *status = (*status).max(*run_status);
        }
    }

    /// Returns the rank of the strongest model that held: 4 for linearizable, 3 for sequential, 2 for causal, 1 for a
    /// session guarantee and 0 for none. Returns `None` if no run used a register workload.
    pub fn strongest_rank(&self) -> Option<u8> {
        let (chain, session_guarantees) = self.split_chain()?;
        let strongest_index = chain.iter().position(|(_, status)| *status == ModelStatus::Holds);
        let has_session_guarantee = session_guarantees.iter().any(|(_, status)| *status == ModelStatus::Holds);
        Some(strongest_index.map_or(u8::from(has_session_guarantee), |index| {
            u8::try_from(CHAIN_LEN + 1 - index).expect("the chain is short")
        }))
    }

    /// Formats the strongest model that held, followed by any stronger models that were undecided. For example:
    /// `causal (unknown: sequential)`.
    pub fn describe(&self) -> Option<String> {
        let (chain, session_guarantees) = self.split_chain()?;
        let strongest_index = chain.iter().position(|(_, status)| *status == ModelStatus::Holds);
        let names_with_status = |models: &[ModelResult], expected: ModelStatus| {
            let names = models.iter().filter(|(_, status)| *status == expected).map(|(name, _)| name.as_str());
            names.collect::<Vec<_>>().join(", ")
        };
        let (strongest_names, stronger_models) = match strongest_index {
            Some(index) => (chain[index].0.clone(), &chain[..index]),
            None => (names_with_status(session_guarantees, ModelStatus::Holds), self.0.as_slice()),
        };
        let strongest_names = if strongest_names.is_empty() { "none".to_owned() } else { strongest_names };
        let undecided_names = names_with_status(stronger_models, ModelStatus::Unknown);
        Some(if undecided_names.is_empty() {
            strongest_names
        } else {
            format!("{strongest_names} (unknown: {undecided_names})")
        })
    }

    /// Parses the output of [`ModelResults::describe`]. An empty string yields no results.
    pub fn parse(text: &str) -> ModelResults {
        if text.is_empty() {
            return ModelResults::default();
        }
        let (strongest_names, undecided_names) = text.split_once(" (unknown: ").unwrap_or((text, ""));
        let list_contains = |list: &str, name: &str| list.trim_end_matches(')').split(", ").any(|entry| entry == name);
        let status_of = |name: &str| match (list_contains(strongest_names, name), list_contains(undecided_names, name))
        {
            (true, _) => ModelStatus::Holds,
            (false, true) => ModelStatus::Unknown,
            (false, false) => ModelStatus::Broken,
        };
        ModelResults(MODELS.iter().map(|name| ((*name).to_owned(), status_of(name))).collect())
    }

    fn split_chain(&self) -> Option<(&[ModelResult], &[ModelResult])> {
        self.0.split_at_checked(CHAIN_LEN)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Builds results from one string per run. Each character is a model's status, from linearizable down: `h`olds,
    /// `v`acuous, `u`nknown or `b`roken.
    fn combine(runs: &[&str]) -> ModelResults {
        let mut results = ModelResults::default();
        for run in runs {
            let parse_status = |c| match c {
                'h' => ModelStatus::Holds,
                'v' => ModelStatus::Vacuous,
                'u' => ModelStatus::Unknown,
                _ => ModelStatus::Broken,
            };
            let names = ["linearizable", "sequential", "causal", "monotonic-reads", "read-your-writes"];
            let run: Vec<_> = names.into_iter().map(str::to_owned).zip(run.chars().map(parse_status)).collect();
            results.add(&run);
        }
        results
    }

    fn describe(runs: &[&str]) -> String {
        combine(runs).describe().expect("there are runs")
    }

    #[test]
    fn the_weakest_run_decides() {
        assert_eq!(describe(&["hhhhh", "bhhhh"]), "sequential");
        assert_eq!(describe(&["bbhhh", "hhhhh"]), "causal");
        assert_eq!(describe(&["hhhhh", "hhhhh"]), "linearizable");
        assert_eq!(describe(&["bbbbb", "hhhhh"]), "none");
        assert_eq!(describe(&["bbbhb"]), "monotonic-reads");
    }

    #[test]
    fn undecided_models_are_listed_and_never_count_as_held() {
        assert_eq!(describe(&["buhhh", "hhhhh"]), "causal (unknown: sequential)");
        assert_eq!(describe(&["bbuuu"]), "none (unknown: causal, monotonic-reads, read-your-writes)");
        assert_eq!(describe(&["vvvvv"]), "none");
        assert_eq!(combine(&["buuhh"]).strongest_rank(), Some(1));
        assert_eq!((ModelResults::default().describe(), ModelResults::default().strongest_rank()), (None, None));
    }
}
