//! The part of a capsule that describes the contents of a run of real programs and the recording machine. A replay uses
//! this data to compare contents, and to name the likely cause of a difference.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;

use serde::{Deserialize, Serialize};

use crate::recording::Recording;
use crate::recording::content_digest::ContentDigest;
use crate::untrusted::sanitize;

/// The prefixes of the flags in `/proc/cpuinfo` that name instructions which programs can use.
const CPU_FEATURE_PREFIXES: [&str; 21] = [
    "abm", "adx", "aes", "amx", "avx", "bmi", "erms", "f16c", "fma", "fsrm", "gfni", "movbe", "pclmul", "popcnt",
    "rdrand", "rdseed", "rtm", "sha", "sse", "vaes", "vpclmul",
];

/// The maximum length of a described difference, in characters.
const MAX_DIFFERENCE_CHARS: usize = 600;

/// The contents of a recorded run, and the machine that ran it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Provenance {
    /// The digest of the run's message contents and program output.
    pub contents: ContentDigest,
    host: Host,
    /// The `PATH` of each service's node. The empty name denotes the commands that run on a separate machine.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub search_paths: BTreeMap<String, String>,
}

/// The properties of a machine that the engine cannot hide completely.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Host {
    kernel: String,
    cpu: String,
    /// The CPU's features, separated by spaces.
    cpu_features: String,
    /// Whether address space layout randomization could be turned off.
    fixed_addresses: bool,
}

impl Provenance {
    /// Describes a run that this machine has recorded. `fixed_addresses` is whether it could turn off the randomization of
    /// memory addresses.
    pub fn new(recording: &Recording, fixed_addresses: bool) -> Provenance {
        Provenance {
            contents: ContentDigest::new(recording),
            host: Host::current(fixed_addresses),
            search_paths: recording.annotations.search_paths.clone(),
        }
    }

    /// Describes each way in which the machine of a `replay` differs from the machine that recorded the run. The texts are
    /// safe to print.
    pub fn host_differences(&self, replay: &Provenance) -> Vec<String> {
        let mut differences = self.host.differences(&replay.host);
        let current_paths = &replay.search_paths;
        differences.extend(self.search_paths.iter().find_map(|(node, recorded_path)| {
            let current_path = current_paths.get(node).filter(|current_path| *current_path != recorded_path)?;
            let owner = if node.is_empty() { "commands" } else { node };
            Some(format!("the PATH of {owner} was `{recorded_path}`, and is now `{current_path}`"))
        }));
        differences.iter().map(|difference| sanitize(difference, MAX_DIFFERENCE_CHARS)).collect()
    }
}

impl Host {
    fn current(fixed_addresses: bool) -> Host {
        let read = |path| fs::read_to_string(path).unwrap_or_default();
        let cpuinfo = read("/proc/cpuinfo");
        let field = |name: &str| {
            let mut fields = cpuinfo.lines().filter_map(|line| line.split_once(':'));
            fields.find(|(key, _)| key.trim() == name).map_or("", |(_, value)| value.trim())
        };
        let is_feature = |flag: &&str| CPU_FEATURE_PREFIXES.iter().any(|prefix| flag.starts_with(prefix));
        Host {
            kernel: read("/proc/sys/kernel/osrelease").trim().to_owned(),
            cpu: field("model name").to_owned(),
            cpu_features: field("flags").split(' ').filter(is_feature).collect::<Vec<_>>().join(" "),
            fixed_addresses,
        }
    }

    /// Describes how `current` differs from this recorded host.
    fn differences(&self, current: &Host) -> Vec<String> {
        let mut differences = Vec::new();
        for (name, recorded, current) in [("kernel", &self.kernel, &current.kernel), ("CPU", &self.cpu, &current.cpu)] {
            differences
                .extend((recorded != current).then(|| format!("the {name} was {recorded}, and is now {current}")));
        }
        let [recorded_features, current_features] =
            [self, current].map(|host| host.cpu_features.split_whitespace().collect::<BTreeSet<_>>());
        for (verb, left, right) in
            [("lacks", &recorded_features, &current_features), ("also has", &current_features, &recorded_features)]
        {
            let features: Vec<&str> = left.difference(right).copied().collect();
            differences.extend((!features.is_empty()).then(|| format!("this CPU {verb} {}", features.join(", "))));
        }
        let randomizers = match (self.fixed_addresses, current.fixed_addresses) {
            (true, true) => return differences,
            (false, true) => "the recording machine randomizes",
            (true, false) => "this machine randomizes",
            (false, false) => "each run has other addresses, because both machines randomize",
        };
        differences.push(format!("{randomizers} memory addresses"));
        differences
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_each_difference_between_hosts() {
        let host = |kernel: &str, features: &str| Host {
            kernel: kernel.into(),
            cpu: "EPYC".into(),
            cpu_features: features.into(),
            fixed_addresses: true,
        };
        let recorded = host("6.1", "aes avx rdrand");
        assert_eq!(recorded.differences(&recorded), [""; 0]);
        assert_eq!(
            recorded.differences(&host("6.8", "avx avx512f")),
            ["the kernel was 6.1, and is now 6.8", "this CPU lacks aes, rdrand", "this CPU also has avx512f"]
        );
    }
}
