//! Routing tables for socket calls and for calls that poll file descriptors.

use syscalls::Sysno::{self as S, *};

use super::Handler;
use crate::engine::{Action, Engine};

pub(super) const PASSTHROUGH_SYSCALLS: &[S] = &[epoll_create, epoll_create1, epoll_ctl, socketpair];

#[rustfmt::skip]
pub(super) const HANDLERS: &[(Handler, &[S])] = &[
    (Engine::handle_poll, &[epoll_wait, epoll_pwait, epoll_pwait2, poll, ppoll, select, pselect6]),
    (Engine::handle_send_or_recv, &[recvfrom, recvmsg, recvmmsg, sendto, sendmsg, sendmmsg]),
    (Engine::handle_socket, &[socket, bind, listen, connect, accept, accept4, getsockname, getpeername, setsockopt, getsockopt]),
    // The engine only needs to observe this call.
    (|_, _| Ok(Action::PassToKernel), &[shutdown]),
];
