//! Which clusters may run their programs on this machine.
//!
//! A capsule is data, and may come from a stranger; one with a cluster names commands that would run with all rights of whoever
//! replays it. So nothing is started but what somebody here has chosen: by naming the cluster's file, or by saying so of a capsule.
//! Clusters that left a run behind are remembered in the user's folder for such things, so that the printed commands work.

use std::collections::BTreeSet;
use std::fs;
use std::path::PathBuf;
use std::sync::{Mutex, PoisonError};

use serde_json::json;
use sha2::{Digest, Sha256};

use super::lines::ClientProgram;
use super::ready_made::{BUILT_IN_CLUSTERS, LEGACY_CLUSTERS};
use super::request::Request;
use super::request_config::{Login, Matchers, RequestOptions};
use super::route::Discover;
use super::workloads::{Counter, Lists, Registers, Set, Transactions};
use super::{ClusterView, ExtraNodes, NodeOverride, ProgramCluster, ProgramsNotAllowedError};
use crate::maelstrom::Maelstrom;
use crate::untrusted::{sanitize, shell_quote};

/// What this process may run.
static ALLOWED_FINGERPRINTS: Mutex<BTreeSet<String>> = Mutex::new(BTreeSet::new());

impl ClusterView<'_> {
    /// Lets this process run its programs.
    pub(crate) fn allow(&self) {
        ALLOWED_FINGERPRINTS.lock().unwrap_or_else(PoisonError::into_inner).insert(self.fingerprint());
    }

    /// Lets every later process of this user run them, too. Where nothing can be written, later ones ask again.
    pub(crate) fn persist_approval(&self) {
        let Some(file) = approval_path(&self.fingerprint()).filter(|file| !file.exists()) else { return };
        let dir = file.parent().expect("the file has a parent directory");
        // A cluster that is not remembered is asked about again.
        let _ = fs::create_dir_all(dir).and_then(|()| fs::write(&file, self.display_commands().join("\n") + "\n"));
    }

    /// An `Err` unless this user has chosen to run its programs.
    pub(crate) fn check_allowed(&self) -> Result<(), ProgramsNotAllowedError> {
        let fingerprint = self.fingerprint();
        let is_allowed = || ALLOWED_FINGERPRINTS.lock().unwrap_or_else(PoisonError::into_inner).contains(&fingerprint);
        // How and when they run is the user's choice, and what runs is ours. Older capsules lack some requests.
        let with_user_settings = |built_in: ProgramCluster| ProgramCluster {
            real_time: self.real_time,
            date: self.date.clone(),
            discover: built_in.discover.filter(|_| self.discover.is_some()),
            leader: built_in.leader.filter(|_| self.leader.is_some()),
            timeouts: self.timeouts.clone(),
            rate: self.rate,
            quiet: self.quiet,
            tolerates: self.tolerates.clone(),
            ..built_in
        };
        let is_built_in = || {
            BUILT_IN_CLUSTERS
                .iter()
                .chain(LEGACY_CLUSTERS)
                .any(|candidate| with_user_settings(candidate.cluster()) == *self.0)
        };
        if is_allowed() || is_built_in() || approval_path(&fingerprint).is_some_and(|file| file.is_file()) {
            return Ok(());
        }
        let commands: Vec<String> = self.display_commands().iter().map(|command| format!("`{command}`")).collect();
        let share_notice = match self.share.as_slice() {
            [] => String::new(),
            directories => format!(", with write access to {}", sanitize(&directories.join(", "), 1000)),
        };
        Err(ProgramsNotAllowedError(sanitize(&commands.join(", "), 1000) + &share_notice))
    }

    /// All that decides what its programs do on this machine.
    ///
    /// The patterns here and in [`classify_nested_keys`] name every field, so that a new config key does not compile until
    /// it is either hashed or explicitly ignored. Hash a key if it affects which programs run or what they can access.
    /// Hash a new key only when it is set, so that existing fingerprints stay valid.
    fn fingerprint(&self) -> String {
        let ProgramCluster {
            command,
            prepare,
            client,
            environment,
            files,
            node,
            also,
            peer,
            separator,
            port,
            copy,
            share,
            // Only the file's directory matters, which `here` returns.
            file: _,
            // These keys change how often and when the programs run, but not which programs run.
            nodes: _,
            start: _,
            date: _,
            deadline: _,
            quiet: _,
            rate: _,
            keys: _,
            timeouts: _,
            real_time: _,
            // These keys describe the requests that netsplit sends to the nodes.
            ready: _,
            leader: _,
            monotonic: _,
            retry: _,
            discover: _,
            registers: _,
            set: _,
            counter: _,
            lists: _,
            transactions: _,
            maelstrom: _,
            // These keys only affect the checks and the reports.
            name: _,
            promises: _,
            tolerates: _,
        } = self.0;
        let hash_input =
            json!([self.config_dir(), command, prepare, client, environment, files, node, also, peer, separator, port]);
        // What was remembered without `copy` stays so.
        let hash_input = if copy.is_empty() { hash_input } else { json!([hash_input, copy]) };
        let hash_input = if share.is_empty() { hash_input } else { json!([hash_input, { "share": share }]) };
        format!("{:x}", Sha256::digest(hash_input.to_string()))
    }

    /// Its commands, for people.
    fn display_commands(&self) -> Vec<String> {
        let config_dir = self.config_dir().display().to_string();
        let words = |command: &super::words::Words<_>| {
            let words = command
                .iter()
                .map(|word: &super::template::Template<_>| shell_quote(&word.as_str().replace("{here}", &config_dir)));
            words.collect::<Vec<_>>().join(" ")
        };
        self.all_commands().map(words).collect()
    }
}

/// Fails to compile when a nested table of the config gains a key. See [`ClusterView::fingerprint`].
const fn classify_nested_keys() {
    // These tables are hashed in their serialized form. A new key needs `skip_serializing_if` for its default value.
    let _ = |ClientProgram { command: _, does: _, hold: _ }: ClientProgram| ();
    let _ = |NodeOverride { command: _, prepare: _, environment: _, files: _ }: NodeOverride| ();
    let _ = |ExtraNodes { nodes: _, command: _, prepare: _, environment: _, files: _ }: ExtraNodes| ();

    // These tables are not hashed, because none of their keys starts a program or grants access to a file.
    let _ = |Discover { at: _, ask: _ }: Discover| ();
    let _ = |Registers { read: _, write: _, cas: _ }: Registers| ();
    let _ = |Set { parts: _, add: _, read: _ }: Set| ();
    let _ = |Counter { increment: _, read: _ }: Counter| ();
    let _ = |Lists { append: _, read: _ }: Lists| ();
    let _ = |Transactions { append: _, read: _ }: Transactions| ();
    let _ = |Request {
                 get: _,
                 put: _,
                 post: _,
                 patch: _,
                 delete: _,
                 redis: _,
                 sql: _,
                 mysql: _,
                 port: _,
                 body: _,
                 headers: _,
                 none: _,
                 ok: _,
                 unavailable: _,
                 redirect: _,
                 header: _,
                 refused: _,
                 value: _,
                 base64: _,
             }: Request| ();
    let _ = |RequestOptions { ok_texts: _, refused_texts: _, extra_none: _, unknown: _, login: _ }: RequestOptions| ();
    let _ = |Login { user: _, password: _, database: _ }: Login| ();
    let _ = |Matchers { statuses: _, texts: _ }: Matchers| ();
    let _ = |Maelstrom {
                 workload: _,
                 latency_ms: _,
                 latency_dist: _,
                 topology: _,
                 availability_ppm: _,
                 consistency_models: _,
                 key_count: _,
                 max_txn_length: _,
                 max_writes_per_key: _,
                 nemesis_interval_ms: _,
                 log_net_send: _,
                 log_net_recv: _,
             }: Maelstrom| ();
}

const _: () = classify_nested_keys();

/// The file that says that a cluster is remembered; `None` where the user has no folder.
fn approval_path(fingerprint: &str) -> Option<PathBuf> {
    let dir_from_env = |variable: &str| std::env::var_os(variable).map(PathBuf::from).filter(|dir| dir.is_absolute());
    let state_dir = dir_from_env("XDG_STATE_HOME").or_else(|| Some(dir_from_env("HOME")?.join(".local/state")))?;
    Some(state_dir.join("netsplit/programs").join(fingerprint))
}
