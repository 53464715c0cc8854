//! The keys of a Compose file. Unknown keys are errors, and valid keys that netsplit does not use are reported.
//!
//! Each list of keys is a string in which spaces separate the keys.

use crate::compose::diagnostic::did_you_mean;
use crate::compose::node::Node;
use crate::compose::{Location, Result};

const TOP_LEVEL: &str = "version name include services models networks volumes secrets configs";

pub(crate) const SERVICE_USED: &str = "build command configs container_name depends_on deploy entrypoint env_file \
    environment expose extra_hosts healthcheck hostname image links networks ports profiles restart scale secrets \
    stop_grace_period stop_signal tmpfs volumes volumes_from working_dir";

pub(crate) const SERVICE_UNUSED: &str = "annotations attach blkio_config cap_add cap_drop cgroup cgroup_parent \
    cpu_count cpu_percent cpu_period cpu_quota cpu_rt_period cpu_rt_runtime cpu_shares cpus cpuset credential_spec \
    develop device_cgroup_rules devices dns dns_opt dns_search domainname external_links gpus group_add init ipc \
    isolation label_file labels logging mac_address mem_limit mem_reservation mem_swappiness memswap_limit models \
    network_mode oom_kill_disable oom_score_adj pid pids_limit platform post_start pre_start pre_stop privileged \
    provider pull_policy pull_refresh_after read_only runtime security_opt shm_size stdin_open storage_opt sysctls tty \
    ulimits use_api_socket user userns_mode uts";

pub(crate) const BUILD_UNUSED: &str = "additional_contexts cache_from cache_to entitlements extra_hosts isolation \
    labels network no_cache no_cache_filter platforms privileged provenance pull sbom secrets shm_size ssh tags \
    ulimits";

pub(crate) const DEPLOY_UNUSED: &str = "endpoint_mode labels mode placement resources rollback_config update_config";

pub(crate) const NETWORK_UNUSED: &str =
    "driver_opts gw_priority interface_name ipv6_address link_local_ips mac_address priority";

/// A valid setting that has no effect when a service runs as a local program.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UnusedSetting {
    /// The name of the setting, such as `logging` or `deploy.resources`.
    pub name: String,
    /// The location of the setting.
    pub location: Location,
}

pub(crate) fn check_top_level(document: &Node) -> Result<()> {
    let looks_like_service = |node: &Node| node.get("image").or(node.get("build")).is_some();
    let misplaced = document
        .entries()?
        .into_iter()
        .find(|(key, node)| !key.starts_with("x-") && !contains(TOP_LEVEL, key) && looks_like_service(node));
    match misplaced {
        Some((key, node)) => Err(node.error(format!("unknown key `{key}`; indent services below the key `services:`"))),
        None => check(document, TOP_LEVEL),
    }
}

/// Checks that `node` is a mapping and has only `valid_keys` and extension keys, which start with `x-`.
pub(crate) fn check(node: &Node, valid_keys: &str) -> Result<()> {
    for (key, value) in node.entries()? {
        if !key.starts_with("x-") && !contains(valid_keys, key) {
            let suggestion = did_you_mean(key, &mut valid_keys.split(' '));
            return Err(value.error(format!("unknown key `{key}`{suggestion}; check its spelling and indentation")));
        }
    }
    Ok(())
}

/// Checks the keys of `node`, and returns those that are in `unused_keys`, with `prefix` before their names.
pub(crate) fn find_unused(node: &Node, prefix: &str, used_keys: &str, unused_keys: &str) -> Result<Vec<UnusedSetting>> {
    check(node, &format!("{used_keys} {unused_keys}"))?;
    let unused = node.entries()?.into_iter().filter(|(key, _)| contains(unused_keys, key));
    Ok(unused
        .map(|(key, value)| UnusedSetting { name: format!("{prefix}{key}"), location: value.location() })
        .collect())
}

fn contains(keys: &str, key: &str) -> bool {
    keys.split(' ').any(|candidate| candidate == key)
}
