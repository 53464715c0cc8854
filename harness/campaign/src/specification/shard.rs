//! Splits a campaign into shards so that several machines can share it. Every run belongs to exactly one shard.

use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Serialize};

/// The maximum number of shards.
const MAX_SHARDS: u64 = 10_000;

/// GitLab's environment variables for the job index and the job count, and the index of the first job.
const GITLAB_VARS: (&str, &str, u64) = ("CI_NODE_INDEX", "CI_NODE_TOTAL", 1);

/// Returns the name of the current job if it belongs to a GitLab `parallel: matrix`.
///
/// GitLab numbers matrix jobs in the same way as `parallel: 5` jobs, but each matrix job has its own variables and must
/// run the whole campaign. Only the job name distinguishes them: `test: [a, b]` versus `test 1/5`.
pub fn gitlab_matrix_job(get_env: impl Fn(&str) -> Option<String>) -> Option<String> {
    let (index, total, name) = (get_env(GITLAB_VARS.0)?, get_env(GITLAB_VARS.1)?, get_env("CI_JOB_NAME")?);
    (!name.ends_with(&format!(" {}/{}", index.trim(), total.trim()))).then_some(name)
}

/// One shard of a campaign. Shards are numbered from 1.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct Shard {
    /// The shard's number, starting at 1.
    part: u64,
    /// The total number of shards.
    of: u64,
}

/// The default is a single shard that covers the whole campaign.
impl Default for Shard {
    fn default() -> Shard {
        Shard { part: 1, of: 1 }
    }
}

/// Formats the shard as, for example, `3/8`.
impl fmt::Display for Shard {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.part, self.of)
    }
}

impl From<Shard> for String {
    fn from(shard: Shard) -> String {
        shard.to_string()
    }
}

impl TryFrom<String> for Shard {
    type Error = String;

    fn try_from(text: String) -> Result<Shard, String> {
        text.parse()
    }
}

impl FromStr for Shard {
    type Err = String;

    fn from_str(text: &str) -> Result<Shard, String> {
        let parts = text.split_once('/').and_then(|(index, count)| Some((index.parse().ok()?, count.parse().ok()?)));
        match parts {
            Some((index, count)) => Shard::new(index, count),
            None => Err(format!("invalid shard `{text}`; write 3/8 for the third of eight shards")),
        }
    }
}

impl Shard {
    /// Creates shard number `index` out of `count` shards. Numbering starts at 1. Fails if either number is out of
    /// range.
    pub fn new(index: u64, count: u64) -> Result<Shard, String> {
        if count > MAX_SHARDS {
            return Err(format!("too many shards: {count} (the maximum is {MAX_SHARDS})"));
        }
        if index < 1 || index > count {
            return Err(format!("shard {index}/{count} is out of range; shards are numbered from 1 to {count}"));
        }
        Ok(Shard { part: index, of: count })
    }

    /// Returns the shard's number, starting at 1.
    pub fn index(self) -> u64 {
        self.part
    }

    /// Returns the total number of shards.
    pub fn count(self) -> u64 {
        self.of
    }

    /// Returns `true` if the campaign is split into more than one shard.
    pub fn is_partial(self) -> bool {
        self.of > 1
    }

    /// Returns `true` if work item `number` is assigned to this shard.
    pub fn owns(self, number: u64) -> bool {
        number % self.of == self.part - 1
    }

    /// Reads the shard from a CI scheduler's environment variables. Returns the shard and the name of the variable that
    /// specified it.
    ///
    /// - Kubernetes indexed jobs count from 0 and do not provide the total.
    /// - GitLab parallel jobs count from 1. GitLab matrix jobs are not shards.
    /// - Buildkite and `CircleCI` jobs count from 0.
    /// - A GitHub matrix passes the variables that its workflow defines.
    pub fn from_environment(get_env: impl Fn(&str) -> Option<String>) -> Result<Option<(Shard, &'static str)>, String> {
        const SCHEDULER_VARS: [(&str, &str, u64); 5] = [
            ("NETSPLIT_SHARD_INDEX", "NETSPLIT_SHARD_TOTAL", 0),
            GITLAB_VARS,
            ("BUILDKITE_PARALLEL_JOB", "BUILDKITE_PARALLEL_JOB_COUNT", 0),
            ("CIRCLE_NODE_INDEX", "CIRCLE_NODE_TOTAL", 0),
            ("JOB_COMPLETION_INDEX", "JOB_COMPLETIONS", 0),
        ];
        if let Some(text) = get_env("NETSPLIT_SHARD") {
            return Ok(Some((text.parse()?, "NETSPLIT_SHARD")));
        }
        let is_matrix_job = gitlab_matrix_job(&get_env).is_some();
        for (index_var, total_var, first_index) in
            SCHEDULER_VARS.into_iter().filter(|(index_var, ..)| !(is_matrix_job && *index_var == GITLAB_VARS.0))
        {
            let Some(job_index) = get_env(index_var) else { continue };
            let Some(job_count) = get_env(total_var).or_else(|| get_env("NETSPLIT_SHARD_TOTAL")) else {
                // GitLab always sets both variables. For a Kubernetes indexed job, the user must pass the total.
                return Err(format!(
                    "{index_var} is set, but {total_var} is not; set {total_var} to the number of shards, or pass --shard"
                ));
            };
            let parse_number = |name: &str, text: &str| {
                text.trim().parse::<u64>().map_err(|error| format!("{name} is `{}`: {error}", text.escape_debug()))
            };
            let job_index = parse_number(index_var, &job_index)?;
            let shard = Shard::new(
                job_index.saturating_add(1).saturating_sub(first_index),
                parse_number(total_var, &job_count)?,
            );
            return Ok(Some((shard.map_err(|error| format!("{index_var} is {job_index}: {error}"))?, index_var)));
        }
        Ok(None)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn shard_from_env(variables: &[(&str, &str)]) -> Result<Option<String>, String> {
        let get_env = |name: &str| variables.iter().find(|(key, _)| *key == name).map(|(_, value)| (*value).to_owned());
        Ok(Shard::from_environment(get_env)?.map(|(shard, _)| shard.to_string()))
    }

    #[test]
    fn every_run_belongs_to_exactly_one_shard() {
        for number in 0..100 {
            let owner_count =
                (1..=8).filter(|index| Shard::new(*index, 8).expect("the shard is valid").owns(number)).count();
            assert_eq!(owner_count, 1);
        }
        assert!((0..9).all(|number| Shard::default().owns(number)));
    }

    #[test]
    fn rejects_invalid_shards() {
        assert_eq!("3/8".parse::<Shard>().map(|shard| shard.to_string()), Ok("3/8".into()));
        for invalid_shard in ["0/8", "9/8", "3", "a/b", "1/0", "1/10001", "-1/2"] {
            assert!(invalid_shard.parse::<Shard>().is_err(), "{invalid_shard}");
        }
    }

    #[test]
    fn gitlab_matrix_job_runs_the_whole_campaign() {
        let job_env = |name| [("CI_NODE_INDEX", "2"), ("CI_NODE_TOTAL", "5"), ("CI_JOB_NAME", name)];
        assert_eq!(shard_from_env(&job_env("test 2/5")), Ok(Some("2/5".into())));
        for name in ["test: [a, b]", "test: [2/5]", "test"] {
            assert_eq!(shard_from_env(&job_env(name)), Ok(None), "{name}");
        }
        let [index, total, name] = job_env("test: [a, b]");
        assert_eq!(
            shard_from_env(&[index, total, name, ("NETSPLIT_SHARD", "2/5")]),
            Ok(Some("2/5".into())),
            "NETSPLIT_SHARD takes precedence"
        );
    }

    #[test]
    fn reads_the_index_variables_of_each_scheduler() {
        assert_eq!(shard_from_env(&[]), Ok(None));
        assert_eq!(shard_from_env(&[("CI_NODE_INDEX", "1"), ("CI_NODE_TOTAL", "4")]), Ok(Some("1/4".into())));
        assert_eq!(shard_from_env(&[("CI_NODE_INDEX", "4"), ("CI_NODE_TOTAL", "4")]), Ok(Some("4/4".into())));
        assert_eq!(shard_from_env(&[("JOB_COMPLETION_INDEX", "0"), ("JOB_COMPLETIONS", "4")]), Ok(Some("1/4".into())));
        assert_eq!(
            shard_from_env(&[("JOB_COMPLETION_INDEX", "3"), ("NETSPLIT_SHARD_TOTAL", "4")]),
            Ok(Some("4/4".into()))
        );
        assert_eq!(
            shard_from_env(&[("BUILDKITE_PARALLEL_JOB", "0"), ("BUILDKITE_PARALLEL_JOB_COUNT", "5")]),
            Ok(Some("1/5".into()))
        );
        assert_eq!(shard_from_env(&[("CIRCLE_NODE_INDEX", "3"), ("CIRCLE_NODE_TOTAL", "4")]), Ok(Some("4/4".into())));
        assert_eq!(
            shard_from_env(&[("NETSPLIT_SHARD_INDEX", "2"), ("NETSPLIT_SHARD_TOTAL", "4")]),
            Ok(Some("3/4".into()))
        );
        assert_eq!(shard_from_env(&[("NETSPLIT_SHARD", "2/3"), ("CI_NODE_INDEX", "1")]), Ok(Some("2/3".into())));
        assert!(shard_from_env(&[("JOB_COMPLETION_INDEX", "3")]).is_err_and(|error| error.contains("JOB_COMPLETIONS")));
        assert!(shard_from_env(&[("JOB_COMPLETION_INDEX", "4"), ("JOB_COMPLETIONS", "4")]).is_err());
        assert!(shard_from_env(&[("CI_NODE_INDEX", "x"), ("CI_NODE_TOTAL", "4")]).is_err());
    }
}
