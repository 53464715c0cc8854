//! Decides which clusters are trusted to run their programs on this machine.
//!
//! A capsule (replay file) may come from an untrusted source. A capsule with a cluster config contains commands that
//! would run with the full permissions of the user who replays it. netsplit therefore only starts programs that the
//! user has approved, either by passing the config file or by explicitly allowing the capsule.
//!
//! When a cluster's run is saved, the approval is stored in the user's state directory, so that the commands that
//! netsplit prints work later.

use std::collections::BTreeSet;
use std::fs;
use std::path::PathBuf;
use std::sync::{Mutex, PoisonError};

use serde_json::json;
use sha2::{Digest, Sha256};

use crate::config_types::{
    ExtraNodes, Login, Matchers, NodeOverride, ProgramCluster, ProgramsNotAllowedError, Request, RequestOptions,
    UserCommand,
};
use crate::maelstrom::Maelstrom;
use crate::requests::route::Discover;
use crate::servers::{BUILT_IN_CLUSTERS, SUPERSEDED_CLUSTERS};
use crate::untrusted::sanitize;
use crate::workloads::line_protocol::ClientProgram;
use crate::workloads::{Counter, Lists, Registers, Set, Transactions};

/// The fingerprints of the clusters that this process is allowed to run.
static ALLOWED_FINGERPRINTS: Mutex<BTreeSet<String>> = Mutex::new(BTreeSet::new());

impl ProgramCluster {
    /// Allows the current process to run this cluster's programs.
    pub fn allow(&self) {
        ALLOWED_FINGERPRINTS.lock().unwrap_or_else(PoisonError::into_inner).insert(self.fingerprint());
    }

    /// Stores the approval on disk, so that this user's later processes can also run the cluster's programs. If the
    /// write fails, later processes require approval again.
    pub fn allow_persistently(&self) {
        let Some(approval_file) = approval_path(&self.fingerprint()).filter(|approval_file| !approval_file.exists())
        else {
            return;
        };
        let dir = approval_file.parent().expect("the file has a parent directory");
        // Ignore write errors. The only consequence is that the user must approve the cluster again.
        let _ = fs::create_dir_all(dir).and_then(|()| {
            fs::write(&approval_file, self.without_external_values().display_commands().join("\n") + "\n")
        });
    }

    /// Returns an error unless the user has approved this cluster's programs or the cluster is built in.
    pub fn check_allowed(&self) -> Result<(), ProgramsNotAllowedError> {
        let fingerprint = self.fingerprint();
        let is_allowed = || ALLOWED_FINGERPRINTS.lock().unwrap_or_else(PoisonError::into_inner).contains(&fingerprint);
        // A built-in cluster stays trusted if the user only changed how and when its programs run. Older capsules also
        // lack the `discover` and `leader` requests.
        let with_user_settings = |built_in: ProgramCluster| ProgramCluster {
            real_time: self.real_time,
            date: self.date.clone(),
            discover: built_in.discover.filter(|_| self.discover.is_some()),
            leader: built_in.leader.filter(|_| self.leader.is_some()),
            timeouts: self.timeouts.clone(),
            rate: self.rate,
            start: self.start,
            quiet: self.quiet,
            deadline: self.deadline,
            tolerates: self.tolerates.clone(),
            ..built_in
        };
        let is_built_in = || {
            BUILT_IN_CLUSTERS
                .iter()
                .chain(SUPERSEDED_CLUSTERS)
                .any(|candidate| with_user_settings(candidate.cluster()) == *self)
        };
        if is_allowed()
            || is_built_in()
            || approval_path(&fingerprint).is_some_and(|approval_file| approval_file.is_file())
        {
            return Ok(());
        }
        let commands: Vec<String> = self.display_commands().iter().map(|command| format!("`{command}`")).collect();
        let share_notice = match self.share.as_slice() {
            [] => String::new(),
            directories => format!(", with write access to {}", sanitize(&directories.join(", "), 1000)),
        };
        Err(ProgramsNotAllowedError(sanitize(&commands.join(", "), 1000) + &share_notice))
    }

    /// Returns a SHA-256 hash of all settings that determine what the cluster's programs do on this machine.
    ///
    /// The patterns here and in [`assert_nested_keys_are_reviewed`] name every field, so that a new config key does not
    /// compile until it is either hashed or explicitly ignored. Hash a key if it affects which programs run or what
    /// they can access. Hash a new key only when it is set, so that existing fingerprints stay valid.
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
            application,
            // Only the config file's directory matters, and it is hashed below as `self.config_dir()`.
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
        } = self;
        let mut hash_input =
            json!([self.config_dir(), command, prepare, client, environment, files, node, also, peer, separator, port]);
        // Hash `copy` and `share` only when they are set, so that stored approvals without these keys stay valid.
        if !copy.is_empty() {
            hash_input = json!([hash_input, copy]);
        }
        if !share.is_empty() {
            hash_input = json!([hash_input, { "share": share }]);
        }
        let application = application.without_fault_settings();
        if !application.is_empty() {
            hash_input = json!([hash_input, { "application": application }]);
        }
        hex::encode(Sha256::digest(hash_input.to_string()))
    }

    /// Returns the cluster's commands, formatted for display.
    fn display_commands(&self) -> Vec<String> {
        let config_dir = self.config_dir().display().to_string();
        let commands = self
            .all_commands()
            .map(|command| command.iter().map(|word| word.as_str().replace("{here}", &config_dir)).collect());
        commands.chain(self.literal_commands()).map(|words| UserCommand::Argv(words).to_string()).collect()
    }
}

/// Fails to compile when a nested table of the config gains a key. See [`ProgramCluster::fingerprint`].
const fn assert_nested_keys_are_reviewed() {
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
                 options: _,
             }: Request| ();
    let _ = |RequestOptions { ok_texts: _, refused_texts: _, extra_none: _, unknown_outcome: _, login: _ }: RequestOptions| ();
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

const _: () = assert_nested_keys_are_reviewed();

/// Returns the path of the file that records the approval of a cluster, or `None` if the user has no state or home
/// directory.
fn approval_path(fingerprint: &str) -> Option<PathBuf> {
    let dir_from_env = |variable: &str| std::env::var_os(variable).map(PathBuf::from).filter(|dir| dir.is_absolute());
    let state_dir = dir_from_env("XDG_STATE_HOME").or_else(|| Some(dir_from_env("HOME")?.join(".local/state")))?;
    Some(state_dir.join("netsplit/programs").join(fingerprint))
}
