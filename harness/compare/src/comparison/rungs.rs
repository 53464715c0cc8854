//! The strongest model that held in every one of several runs.

#[doc(hidden)]
pub use crate::compat::in_comparison_rungs::*;
use netsplit_checker::Verdict;

/// How a model fared. The order is that of what several runs show together: one broken run breaks it, one undecided run
/// leaves it open.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ModelStatus {
    /// Nothing could have refuted it.
    Vacuous,
    /// It was proven.
    Holds,
    /// It was not decided.
    Unknown,
    /// It was refuted.
    Broken,
}

impl ModelStatus {
    /// How a verdict leaves it.
    pub fn from_verdict(verdict: &Verdict) -> ModelStatus {
        match verdict {
            Verdict::Valid { vacuous: Some(_) } => ModelStatus::Vacuous,
            Verdict::Valid { vacuous: None } => ModelStatus::Holds,
            Verdict::Unknown(_) => ModelStatus::Unknown,
            Verdict::Invalid(_) => ModelStatus::Broken,
        }
    }
}

/// A model, and how it fared.
pub type ModelResult = (String, ModelStatus);

/// The models that each imply the next; those after them, the guarantees of sessions, only stand side by side.
const CHAIN_LEN: usize = 3;

/// All of them, as the ladder of models names them.
const MODELS: [&str; 7] = [
    "linearizable",
    "sequential",
    "causal",
    "read-your-writes",
    "monotonic-reads",
    "monotonic-writes",
    "writes-follow-reads",
];

/// What several runs show of each model.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ModelResults(Vec<ModelResult>);

impl ModelResults {
    /// Takes a run in; nothing if it was not one of registers.
    pub fn add(&mut self, run: &[ModelResult]) {
        if self.0.is_empty() {
            self.0 = run.to_vec();
        }
        for ((_, status), (_, run_status)) in self.0.iter_mut().zip(run) {
            *status = (*status).max(*run_status);
        }
    }

    /// How high the strongest is that held: 4 linearizable, 3 sequential, 2 causal, 1 a guarantee of sessions, 0 none;
    /// `None` if no run was one of registers.
    pub fn strongest_rank(&self) -> Option<u8> {
        let (chain, sessions) = self.split_chain()?;
        let strongest_index = chain.iter().position(|(_, status)| *status == ModelStatus::Holds);
        let has_session_guarantee = sessions.iter().any(|(_, status)| *status == ModelStatus::Holds);
        Some(strongest_index.map_or(u8::from(has_session_guarantee), |index| {
            u8::try_from(CHAIN_LEN + 1 - index).expect("the chain is short")
        }))
    }

    /// The strongest, and above it what was not decided: `causal (unknown: sequential)`.
    pub fn describe(&self) -> Option<String> {
        let (chain, sessions) = self.split_chain()?;
        let strongest_index = chain.iter().position(|(_, status)| *status == ModelStatus::Holds);
        let names_with_status = |models: &[ModelResult], expected: ModelStatus| {
            let names = models.iter().filter(|(_, status)| *status == expected).map(|(name, _)| name.as_str());
            names.collect::<Vec<_>>().join(", ")
        };
        let strongest = match strongest_index {
            Some(index) => chain[index].0.clone(),
            None => names_with_status(sessions, ModelStatus::Holds),
        };
        let strongest = if strongest.is_empty() { "none".to_owned() } else { strongest };
        let undecided = match strongest_index {
            Some(index) => names_with_status(&chain[..index], ModelStatus::Unknown),
            None => names_with_status(&self.0, ModelStatus::Unknown),
        };
        Some(if undecided.is_empty() { strongest } else { format!("{strongest} (unknown: {undecided})") })
    }

    /// Models that [`ModelResults::describe`] describes like this; none where the text is empty.
    pub fn parse(text: &str) -> ModelResults {
        if text.is_empty() {
            return ModelResults::default();
        }
        let (strongest, unknown) = text.split_once(" (unknown: ").unwrap_or((text, ""));
        let list_contains = |list: &str, name: &str| list.trim_end_matches(')').split(", ").any(|entry| entry == name);
        let status_of = |name: &str| match (list_contains(strongest, name), list_contains(unknown, name)) {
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

    /// `h`olds, `v`acuous, `u`nknown or `b`roken, from linearizable down.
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
