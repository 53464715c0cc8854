//! Campaign options, from a TOML file or from command-line flags. Flags override the file, and omitted options have
//! defaults.
//!
//! ```toml
//! name = "nightly"
//! systems = ["raft", "quorum"]
//! nemeses = ["partition+crash", "swarm"]
//! seeds = "0..200"
//! budget = "30m"
//! ```

use std::ops::{Range, RangeInclusive};
use std::path::PathBuf;
use std::time::Duration;

use netsplit_core::model::Model;
use serde::{Deserialize, Deserializer};
use toml::Spanned;
use toml::de::{DeTable, DeValue};

use crate::real_duration;
use crate::untrusted::format_toml_error;

/// The allowed range of the per-run memory limit, in MiB.
const MEMORY_MIB_RANGE: RangeInclusive<u64> = 64..=1_048_576;

/// The allowed range of the number of canary runs.
const CANARY_RUNS_RANGE: RangeInclusive<u64> = 1..=10_000_000;

/// The options of a campaign, as specified in a file or with flags.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, clap::Args)]
#[serde(deny_unknown_fields, rename_all = "kebab-case", default)]
#[command(next_help_heading = "Scenarios")]
pub struct CampaignOptions {
    /// Campaign name, used in reports and in the name of the output directory [default: the name of the campaign file,
    /// or "campaign" if there is no file]
    #[arg(long)]
    pub name: Option<String>,
    /// The config file of the user's own server. On the command line, it is a positional argument.
    #[arg(skip)]
    #[serde(rename = "config", alias = "cluster")]
    pub cluster: Option<PathBuf>,
    /// The systems to test. On the command line, they are positional arguments.
    #[arg(skip)]
    pub systems: Vec<String>,
    /// Workloads to run, separated by commas [default: the workloads that each system supports]
    #[arg(long, value_name = "NAMES", value_delimiter = ',')]
    pub workloads: Vec<String>,
    /// Faults to inject: `+` joins the faults of one run, and a comma separates runs. An example is
    /// `partition+crash,swarm` [default: `swarm` (a random mix of faults), plus a few specific faults
    /// that depend on the system; for an application, `application`]
    #[arg(long, value_name = "FAULTS", value_delimiter = ',')]
    pub nemeses: Vec<String>,
    /// Also inject faults that the system does not claim to tolerate
    #[arg(long = "unclaimed-faults", alias = "beyond")]
    #[serde(rename = "unclaimed-faults", alias = "beyond")]
    pub beyond: bool,
    /// Seeds to run for each scenario. For example, `0..50` runs seeds 0 through 49. An open-ended range such as `17..`
    /// requires --budget [default: 0..8]
    #[arg(long, value_name = "RANGE", value_parser = parse_seeds)]
    #[serde(deserialize_with = "deserialize_seeds")]
    pub seeds: Option<Seeds>,
    /// Wall-clock time limit, such as `30m`. If any run fails, the last quarter of this time is
    /// reserved for shrinking the failing runs to minimal examples
    #[arg(long, value_name = "TIME", value_parser = real_duration::parse)]
    #[serde(deserialize_with = "deserialize_duration")]
    pub budget: Option<Duration>,
    /// Number of nodes [default: 5, or 3 to 5 by seed under the default faults]
    ///
    /// Only the example systems vary in size, and a config file has its own number.
    #[arg(long, value_name = "N")]
    pub nodes: Option<usize>,
    /// Number of clients [default: 10; for an application, the default depends on the seed]
    #[arg(long)]
    pub clients: Option<usize>,
    /// Simulated length of each run [default: 15s; for an application, the default
    /// depends on the seed]
    #[arg(long = "duration", alias = "time-limit", value_name = "TIME", value_parser = real_duration::parse)]
    #[serde(rename = "duration", alias = "time-limit", deserialize_with = "deserialize_duration")]
    pub time_limit: Option<Duration>,
    /// Total operations per simulated second, across all clients [default: 70; for an application, the default depends
    /// on the seed]
    #[arg(long)]
    pub rate: Option<u32>,
    /// Wall-clock time limit for one run. A run that takes longer is killed and reported as a hang [default: 60s, or 5m
    /// for real programs]
    #[arg(help_heading = "Execution", long, value_parser = real_duration::parse)]
    #[serde(deserialize_with = "deserialize_duration")]
    pub run_timeout: Option<Duration>,
    /// Memory limit for one run, in MiB. A run that exceeds the limit is killed [default: 2048]
    #[arg(help_heading = "Execution", long, value_parser = clap::value_parser!(u64).range(MEMORY_MIB_RANGE))]
    #[serde(deserialize_with = "deserialize_memory")]
    pub memory: Option<u64>,
    /// Number of runs for the canary self-check, which confirms that netsplit can detect a rare bug. These runs test a
    /// built-in system with a deliberate bug (the canary) that appears about 1% of the time. A reliable self-check
    /// needs about 1000 runs [default: as many as fit in a tenth of the CPU time, from 1 to 1000]
    #[arg(help_heading = "Execution", long, value_parser = clap::value_parser!(u64).range(CANARY_RUNS_RANGE))]
    #[serde(deserialize_with = "deserialize_canary_runs")]
    pub canary_runs: Option<u64>,
    /// Maximum number of attempts to make when shrinking a failing run to a minimal example [default: 2000, or 200 for
    /// real programs]
    #[arg(help_heading = "Execution", long)]
    pub candidates: Option<usize>,
    /// Directory that contains the regression tests. These tests run at the start of the campaign [default:
    /// netsplit-regressions, if it exists]
    #[arg(help_heading = "Execution", long, value_name = "DIR")]
    pub regressions: Option<PathBuf>,
    /// File that lists known issues. A failure that matches a known issue does not fail the campaign [default:
    /// netsplit-accepted.toml, if it exists]
    #[arg(help_heading = "Execution", long, value_name = "FILE")]
    pub accepted: Option<PathBuf>,
}

/// A range of seeds, which may be unbounded.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Seeds {
    /// The first seed.
    pub first: u64,
    /// The number of seeds, or `None` if the range is unbounded.
    pub count: Option<u64>,
}

impl From<Range<u64>> for Seeds {
    fn from(range: Range<u64>) -> Seeds {
        Seeds { first: range.start, count: Some(range.end - range.start) }
    }
}

impl CampaignOptions {
    /// Parses the text of a campaign file, and returns the value of the key `model` separately. The error includes the
    /// line number and the reason.
    pub fn parse(text: &str) -> Result<(CampaignOptions, Option<Model>), String> {
        let describe = |error| format_toml_error(text, &error);
        let mut table = DeTable::parse(text).map_err(describe)?;

        let model = table.get_mut().remove("model").map(|value| parse_model(text, &value));
        let options = CampaignOptions::deserialize(toml::Deserializer::from(table));
        Ok((options.map_err(describe)?, model.transpose()?))
    }

    /// Merges two sets of options. Values that are set in `self` take precedence over `other`.
    #[must_use]
    pub fn or(self, other: CampaignOptions) -> CampaignOptions {
        let non_empty_or = |preferred: Vec<String>, other| if preferred.is_empty() { other } else { preferred };
        CampaignOptions {
            name: self.name.or(other.name),
            cluster: self.cluster.or(other.cluster),
            systems: non_empty_or(self.systems, other.systems),
            workloads: non_empty_or(self.workloads, other.workloads),
            nemeses: non_empty_or(self.nemeses, other.nemeses),
            beyond: self.beyond || other.beyond,
            seeds: self.seeds.or(other.seeds),
            budget: self.budget.or(other.budget),
            nodes: self.nodes.or(other.nodes),
            clients: self.clients.or(other.clients),
            time_limit: self.time_limit.or(other.time_limit),
            rate: self.rate.or(other.rate),
            run_timeout: self.run_timeout.or(other.run_timeout),
            memory: self.memory.or(other.memory),
            canary_runs: self.canary_runs.or(other.canary_runs),
            candidates: self.candidates.or(other.candidates),
            regressions: self.regressions.or(other.regressions),
            accepted: self.accepted.or(other.accepted),
        }
    }
}

/// Parses a single seed (`7`), a half-open range (`0..50`) or an unbounded range (`17..`).
fn parse_seeds(text: &str) -> Result<Seeds, String> {
    let Some(first_seed) = text.trim().strip_suffix("..") else {
        return crate::plan::seeds::parse(text.trim()).map(Seeds::from);
    };
    let first_seed = first_seed.parse().map_err(|error| format!("invalid seed `{first_seed}`: {error}"))?;
    Ok(Seeds { first: first_seed, count: None })
}

fn deserialize_seeds<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<Seeds>, D::Error> {
    let text = String::deserialize(deserializer)?;
    parse_seeds(&text).map(Some).map_err(serde::de::Error::custom)
}

/// Parses the value of the key `model`. The error includes the line number.
fn parse_model(text: &str, value: &Spanned<DeValue<'_>>) -> Result<Model, String> {
    let line = 1 + text[..value.span().start].matches('\n').count();
    let word = value.get_ref().as_str().ok_or_else(|| "`model` must be a string".to_owned());
    word.and_then(netsplit_core::model::parse).map_err(|reason| format!("line {line}: {reason}"))
}

fn deserialize_duration<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<Duration>, D::Error> {
    let text = String::deserialize(deserializer)?;
    real_duration::parse(&text).map(Some).map_err(serde::de::Error::custom)
}

fn deserialize_memory<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<u64>, D::Error> {
    check_range(u64::deserialize(deserializer)?, &MEMORY_MIB_RANGE)
}

fn deserialize_canary_runs<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<u64>, D::Error> {
    check_range(u64::deserialize(deserializer)?, &CANARY_RUNS_RANGE)
}

fn check_range<E: serde::de::Error>(number: u64, range: &RangeInclusive<u64>) -> Result<Option<u64>, E> {
    if range.contains(&number) { Ok(Some(number)) } else { Err(E::custom(format!("{number} is not in {range:?}"))) }
}

#[cfg(test)]
mod tests {
    use clap::{Args, FromArgMatches};

    use super::*;

    #[test]
    fn config_and_duration_also_accept_their_older_names() {
        let expected = CampaignOptions {
            cluster: Some("a.toml".into()),
            time_limit: Some(Duration::from_secs(3)),
            ..CampaignOptions::default()
        };
        for (config_key, duration_key) in [("config", "duration"), ("cluster", "time-limit")] {
            let file_options = CampaignOptions::parse(&format!("{config_key} = 'a.toml'\n{duration_key} = '3s'"));
            assert_eq!(file_options, Ok((expected.clone(), None)));
            let command = CampaignOptions::augment_args(clap::Command::new("campaign"));
            let arg_matches = command.try_get_matches_from(["campaign", &format!("--{duration_key}=3s")]);
            assert_eq!(
                CampaignOptions::from_arg_matches(&arg_matches.unwrap()).unwrap().time_limit,
                expected.time_limit
            );
        }
    }

    #[test]
    fn flags_override_the_file() {
        let file_options: CampaignOptions = toml::from_str(
            "name = \"nightly\"\nsystems = [\"raft\"]\nnemeses = [\"partition,crash\"]\nseeds = \"5..9\"\nbudget = \"30m\"\n",
        )
        .expect("the TOML is valid");
        assert_eq!(file_options.seeds, Some(Seeds { first: 5, count: Some(4) }));
        assert_eq!(file_options.budget, Some(Duration::from_mins(30)));
        let merged_options =
            CampaignOptions { seeds: Some((0..2).into()), ..CampaignOptions::default() }.or(file_options);
        assert_eq!((merged_options.seeds, merged_options.name.as_deref()), (Some((0..2).into()), Some("nightly")));
        assert_eq!(
            (merged_options.systems, merged_options.nemeses),
            (vec!["raft".to_owned()], vec!["partition,crash".to_owned()])
        );
    }

    #[test]
    fn rejects_invalid_keys_and_values() {
        for (invalid_toml, expected) in [
            ("sedes = \"1\"", "sedes"),
            ("seeds = \"9..5\"", "is empty"),
            ("budget = \"soon\"", "line 1"),
            ("budget = \"500000000000years\"", "the limit is 366 days"),
            ("memory = 0", "0 is not in 64..=1048576"),
            ("canary-runs = 0", "0 is not in 1..=10000000"),
        ] {
            let error = toml::from_str::<CampaignOptions>(invalid_toml).expect_err("the file is invalid").to_string();
            assert!(error.contains(expected), "{error}");
        }
        assert_eq!(parse_seeds("17.."), Ok(Seeds { first: 17, count: None }));
    }

    #[test]
    fn suggests_a_key_in_a_campaign_file() {
        for (key, expected) in [("sedes", "seeds"), ("nemesis", "nemeses"), ("run_timeout", "run-timeout")] {
            let error = CampaignOptions::parse(&format!("name = 'a'\n{key} = '1'")).expect_err("the key is unknown");
            assert!(error.starts_with(&format!("line 2: unknown key `{key}` (did you mean `{expected}`?)")), "{error}");
        }
    }
}
