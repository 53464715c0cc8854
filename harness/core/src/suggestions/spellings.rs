//! Alternative names: the names that are accepted as aliases, and the names that only lead to a suggestion.

/// Keys of TOML files that have two accepted spellings, as `(old, documented)`.
///
/// Capsules store the old spelling. Messages and suggestions use the documented spelling.
pub const RENAMED_KEYS: &[(&str, &str)] = &[
    ("deadline", "request_timeout"),
    ("start", "startup_timeout"),
    ("ready", "health_check"),
    ("quiet", "settle_time"),
    ("also", "services"),
    ("cluster", "config"),
    ("time-limit", "duration"),
    ("beyond", "unclaimed-faults"),
];

/// Aliases of nemeses and fault families, as `(alias, name)`. Plans and signatures only contain the name.
pub const FAULT_ALIASES: &[(&str, &str)] = &[
    ("kill", "crash"),
    ("clock-skew", "skew"),
    ("clock", "skew"),
    ("network-partition", "partition"),
    ("asymmetric-partition", "one-way"),
    ("packet-loss", "loss"),
    ("latency", "slow"),
    ("delay", "slow"),
    ("duplicate", "duplication"),
    ("reorder", "reordering"),
    ("corrupt", "corruption"),
    ("power-failure", "power-loss"),
    ("disk-loss", "amnesia"),
    ("membership", "resize"),
    ("fsync-failure", "failed-sync"),
    ("bitflip", "bit-flip"),
];

/// Returns the canonical name for a fault alias. Any other name is returned unchanged.
pub fn resolve_fault_alias(name: &str) -> &str {
    FAULT_ALIASES.iter().find(|(alias, _)| *alias == name).map_or(name, |(_, canonical_name)| canonical_name)
}

/// Words from other tools, and the names to suggest for them. The first name that is valid in the context is suggested.
///
/// The words are in lowercase and have no `-` or `_`.
pub(super) const SYNONYMS: &[(&[&str], &[&str])] = &[
    // Config files.
    (&["timeout", "clienttimeout", "readtimeout", "optimeout"], &["request_timeout", "run-timeout"]),
    (&["starttimeout", "startperiod", "readytimeout", "boottimeout"], &["startup_timeout"]),
    (&["health", "readiness", "readinessprobe", "probe"], &["health_check"]),
    (&["grace", "graceperiod", "recoverytime", "quietperiod", "cooldown"], &["settle_time"]),
    (&["env", "envs", "envvars", "vars", "variables"], &["environment"]),
    (&["cmd", "args", "entrypoint", "exec", "run", "bin", "binary", "program", "image"], &["command"]),
    (&["init", "setup", "prestart", "bootstrap"], &["prepare"]),
    (&["replicas", "instances", "count", "size", "scale", "nodecount"], &["nodes"]),
    (&["sidecar", "sidecars", "dependson", "dependencies"], &["services"]),
    (&["volumes", "mount", "mounts"], &["share"]),
    (&["consistency", "model", "consistencymodel", "guarantee", "guarantees"], &["promises", "consistency_models"]),
    (&["faults", "nemesis", "nemeses"], &["nemeses", "tolerates", "under", "fault"]),
    (&["username"], &["user"]),
    (&["db", "dbname"], &["database"]),
    (&["url", "path", "method", "http"], &["get"]),
    (&["query", "postgres", "postgresql"], &["sql"]),
    (&["json", "data", "payload"], &["body"]),
    (&["kv"], &["registers"]),
    (&["workload", "workloads"], &["does", "workloads", "workload"]),
    // Placeholders.
    (&["host", "hostname", "ip"], &["address", "hosts"]),
    (&["id", "index"], &["number"]),
    (&["dir", "directory", "datadir"], &["folder"]),
    // Fault schedules.
    (&["start", "time", "after"], &["at"]),
    (&["duration", "length"], &["for", "duration", "time-limit"]),
    (&["node", "nodes", "target", "targets"], &["hosts"]),
    (&["loss", "packetloss", "duplication", "reordering", "corruption"], &["weather"]),
    (&["diskfull", "failedsync", "lyingsync", "slowdisk"], &["disk"]),
    // Nemeses.
    (&["restart", "reboot", "sigkill"], &["crash"]),
    (&["stop", "freeze", "suspend", "sigstop"], &["pause"]),
    (&["cut", "split", "netsplit", "splitbrain"], &["partition", "cut"]),
    (&["drift", "clockdrift"], &["skew"]),
    (&["deploy", "redeploy", "rollout"], &["rolling-deploy"]),
    (&["backup", "snapshot"], &["restore"]),
    // Campaign files and known issues.
    (&["concurrency"], &["clients"]),
    (&["issue", "issues", "knownissue"], &["finding"]),
    (&["expires", "expiry", "expiration"], &["until"]),
    (&["comment", "description", "why"], &["reason"]),
];
