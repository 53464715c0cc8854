//! Handles pseudoterminals, which the host's kernel provides. See `pty(7)` and `ioctl_tty(2)`.
//!
//! The kernel numbers pseudoterminals across the whole host and forwards their data in a background thread. A run that
//! uses a pseudoterminal may therefore not replay, and the engine reports that. Job control is not supported, because
//! the kernel does not know the node's sessions.

use std::io::IsTerminal;

use nix::libc;

use crate::engine::{Action, Call, CallResult, DescriptorKind, Engine};

/// The requests that affect only the terminal itself, and never block on a pseudoterminal.
const PASSTHROUGH_REQUESTS: [u64; 14] = [
    libc::TCSETS,
    libc::TCSETSW,
    libc::TCSETSF,
    libc::TCSETS2,
    libc::TCSETSW2,
    libc::TCSETSF2,
    libc::TCSBRK,
    libc::TCXONC,
    libc::TCFLSH,
    libc::TIOCSWINSZ,
    libc::TIOCOUTQ,
    libc::TIOCPKT,
    libc::TIOCGPTN,
    libc::TIOCGPTPEER,
];

impl Engine {
    /// Handles an `ioctl` for a pseudoterminal. Returns `None` for other requests.
    pub(crate) fn handle_terminal_ioctl(&mut self, call: &Call, request: u64) -> CallResult<Option<Action>> {
        let is_terminal_request =
            PASSTHROUGH_REQUESTS.contains(&request) || matches!(request, libc::TIOCSPTLCK | libc::TIOCSCTTY);
        if !is_terminal_request || self.descriptor(call, call.fd())?.kind != DescriptorKind::Other {
            return Ok(None);
        }
        if !self.copy_descriptor(call, call.fd())?.is_terminal() {
            return Ok(None);
        }
        if request == libc::TIOCSCTTY {
            self.report_unsupported_feature(call.node, "job control by a controlling terminal");
            return Ok(Some(Action::Return(0)));
        }
        self.report_unsupported_feature(call.node, "deterministic pseudoterminals (this run may not replay)");
        Ok(Some(Action::PassToKernel))
    }
}
