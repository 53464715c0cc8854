//! The parameters, limits and descriptions of the faults that act on a program or on one of its connections.
//!
//! The injector does not apply these faults itself. It passes them to [`Machines`](crate::inject::Machines), whose
//! implementation controls the programs. Rust nodes can have only graceful stops, actions and the faults of connections.

use serde::{Deserialize, Serialize};

use crate::family::Family;
use crate::{Cluster, Fault, Target};

/// A pattern that matches every fault that acts on a program or on one of its connections.
#[macro_export]
macro_rules! program_fault {
    () => {
        $crate::Fault::Reset { .. }
            | $crate::Fault::BlackHole { .. }
            | $crate::Fault::Stop { .. }
            | $crate::Fault::KillChild { .. }
            | $crate::Fault::Call { .. }
            | $crate::Fault::Exec { .. }
            | $crate::Fault::Dns { .. }
    };
}

/// The message of a call that a fault affects.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum CallPhase {
    /// The request, before the server receives it.
    Request,
    /// The response, after the server has handled the request.
    Response,
}

/// The way in which a call fails.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum CallEffect {
    /// The message is lost, and the connection is reset immediately.
    Reset,
    /// The message is lost, and the connection is silent until it is reset at the end of the step.
    Drop,
    /// The message arrives at the end of the step.
    Delay,
    /// The message is lost, and the caller crashes. The caller restarts at the end of the step.
    Crash,
    /// The message is lost, and the caller receives an error response in the protocol of the connection.
    Error,
    /// The message arrives, and the connection is then closed.
    Close,
}

/// The version name that selects the program with which a node first started.
pub const ORIGINAL_VERSION: &str = "original";

/// The maximum grace period of a stop, in milliseconds.
const MAX_GRACE_MS: u64 = 60 * 60 * 1000;

/// The maximum length of the name of a request, a command or a version, in bytes.
pub const MAX_NAME_BYTES: usize = 200;

/// The word before the name in the `request` of a [`Fault::Call`] with which [`CallEffect::Close`] delivers only the
/// first half of the message.
pub const PARTIAL: &str = "partial";

/// Returns whether the `request` of a [`Fault::Call`] starts with [`PARTIAL`], and the name of the request.
pub fn split_partial(request: &str) -> (bool, &str) {
    match request.split_once(' ').unwrap_or((request, "")) {
        (PARTIAL, name) => (true, name),
        _ => (false, request),
    }
}

impl Fault {
    /// Creates a graceful stop that uses each service's own grace period.
    pub fn graceful_stop(hosts: Vec<Target>) -> Fault {
        Fault::Stop { hosts, grace_ms: None, version: None, new_address: false }
    }

    /// Returns `true` if the fault acts on a program or on one of its connections, instead of a machine or a link.
    pub fn acts_on_program(&self) -> bool {
        matches!(self, program_fault!())
    }

    /// Returns `true` if the fault can end a process on its targets, even if the targets are not down for the whole
    /// step.
    pub fn kills_processes(&self) -> bool {
        self.stops_processes() || matches!(self.typed_family(), Family::KillChild | Family::CallCrash | Family::Restore)
    }

    /// Returns the nodes at the other end of the connections that the fault affects. An empty list means every node.
    pub fn peers(&self) -> &[String] {
        match self {
            Fault::Reset { peers, .. } | Fault::BlackHole { peers, .. } | Fault::Call { to: peers, .. } => peers,
            _ => &[],
        }
    }

    /// Returns the reason why a parameter that is specific to a program fault is invalid.
    pub(crate) fn program_fault_error(&self, cluster: &Cluster) -> Option<String> {
        let hosts = cluster.hosts();
        if let Some(peer) = self.peers().iter().find(|peer| !hosts.contains(peer)) {
            return Some(format!(
                "names `{}`, which is not a node; valid nodes: {}",
                peer.escape_debug(),
                hosts.join(", ")
            ));
        }
        let (key, name) = match self {
            Fault::Call { nth: 0, .. } => return Some("sets `nth` to 0; the first request has the number 1".into()),
            Fault::Stop { grace_ms: Some(grace_ms), .. } if *grace_ms > MAX_GRACE_MS => {
                return Some("has a grace period of more than one hour".into());
            }
            Fault::Call { request, effect, .. } if split_partial(request).0 && *effect != CallEffect::Close => {
                return Some(format!("has a `{PARTIAL}` request, which needs `effect = \"close\"`"));
            }
            Fault::Call { request, .. } => ("request", request),
            Fault::Stop { version: Some(version), .. } => ("version", version),
            Fault::Exec { command, .. } => ("command", command),
            _ => return None,
        };
        let is_valid = name.len() <= MAX_NAME_BYTES && name.bytes().all(|byte| byte == b' ' || byte.is_ascii_graphic());
        (!is_valid).then(|| format!("has an invalid `{key}`; use at most {MAX_NAME_BYTES} printable ASCII characters"))
    }

    /// Describes a program fault as a noun phrase. `subject` names the targets. The text is part of the digest.
    pub fn describe_program_fault(&self, subject: &str) -> String {
        let peers = if self.peers().is_empty() { "any node".to_owned() } else { self.peers().join(" or ") };
        let connections = |connection: &Option<u32>| {
            let selection = connection.map_or("all connections".to_owned(), |index| format!("connection {index}"));
            format!("{selection} between {subject} and {peers}")
        };
        match self {
            Fault::Reset { connection, .. } => format!("reset of {}", connections(connection)),
            Fault::BlackHole { connection, .. } => format!("black hole on {}", connections(connection)),
            Fault::Stop { grace_ms, version, new_address, .. } => {
                let grace = grace_ms.map_or_default(|ms| format!(" within {ms} ms"));
                let version = version.as_ref().map_or_default(|name| format!(" as version `{name}`"));
                let address = if *new_address { " at a new address" } else { "" };
                format!("graceful stop of {subject}{grace} and restart{version}{address}")
            }
            Fault::KillChild { child, .. } => format!("kill of child process {child} on {subject}"),
            Fault::Call { request, nth, on, effect, .. } => {
                let (is_partial, request) = split_partial(request);
                let name = if request.is_empty() { String::new() } else { format!("`{request}` ") };
                let number = if *nth == 1 { String::new() } else { format!("number {nth} ") };
                let call = format!("{name}request {number}from {subject} to {peers}");
                let message = match on {
                    CallPhase::Request => format!("the {call}"),
                    CallPhase::Response => format!("the response to the {call}"),
                };
                match effect {
                    CallEffect::Reset => format!("connection reset that loses {message}"),
                    CallEffect::Drop => format!("silent loss of {message}"),
                    CallEffect::Delay => format!("delay of {message}"),
                    CallEffect::Crash => format!("crash of the caller that loses {message}"),
                    CallEffect::Error if *on == CallPhase::Request => format!("error response that rejects {message}"),
                    CallEffect::Error => format!("error that replaces {message}"),
                    CallEffect::Close if is_partial => format!("connection close in the middle of {message}"),
                    CallEffect::Close => format!("connection close right after {message}"),
                }
            }
            Fault::Exec { command, .. } => format!("command `{command}` on {subject}"),
            Fault::Dns { .. } => format!("DNS failure on {subject}"),
            _ => self.to_string(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tests::cluster;

    fn call(to: &str, request: &str, nth: u32) -> Fault {
        let (hosts, to) = (vec![Target::Host("n1".into())], vec![to.to_owned()]);
        Fault::Call { hosts, to, request: request.into(), nth, on: CallPhase::Response, effect: CallEffect::Drop }
    }

    #[test]
    fn rejects_unknown_peers_control_characters_and_request_zero() {
        assert_eq!(call("n2", "POST /charges", 1).validation_error(&cluster(2)), None);
        for fault in [call("n3", "GET", 1), call("clients", "GET", 1), call("n2", "\x1b[2J", 1), call("n2", "GET", 0)] {
            assert!(fault.validation_error(&cluster(2)).is_some(), "{fault:?}");
        }
    }

    #[test]
    fn describes_the_message_that_a_call_fault_affects() {
        assert_eq!(
            call("n2", "COMMIT", 3).to_string(),
            "silent loss of the response to the `COMMIT` request number 3 from n1 to n2"
        );
    }
}
