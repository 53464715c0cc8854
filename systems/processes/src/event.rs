//! The events that programs generate, which the engine's caller must handle.

use std::net::SocketAddrV4;
use std::time::Duration;

use crate::program::NodeId;

/// Identifies one end of a connection, which is a program's socket. A connection between two programs has two ends, and
/// the network implementation carries the bytes between them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct End(pub u64);

/// An action that a program took before all programs blocked. The network can respond immediately or later.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Event {
    /// A program started to listen on a port.
    Listens {
        /// The program's node.
        node: NodeId,
        /// The port. The IP address is the node's address or its loopback address.
        port: u16,
    },
    /// A program is opening a connection. Report the outcome with [`Engine::connected`](crate::Engine::connected) or
    /// [`Engine::refuse`](crate::Engine::refuse).
    Dials {
        /// The program's end of the connection.
        end: End,
        /// The program's node.
        node: NodeId,
        /// The source address.
        from: SocketAddrV4,
        /// The destination address, which may be outside the cluster. It can be the node's own address only in
        /// real-time mode.
        to: SocketAddrV4,
    },
    /// A program sent bytes.
    Sent {
        /// The sending end of the connection.
        end: End,
        /// The bytes sent since the previous event for this end.
        bytes: Vec<u8>,
    },
    /// A program has finished sending. It closed its socket or shut down the write half.
    Finished {
        /// The end that finished sending.
        end: End,
    },
    /// A program's end of a connection was closed abruptly. Data in flight to that end is discarded.
    Reset {
        /// The end that was reset.
        end: End,
    },
    /// A program sent a datagram to another machine. Deliver it with
    /// [`Engine::deliver_datagram`](crate::Engine::deliver_datagram). The network may drop, delay or duplicate the
    /// datagram.
    Datagram {
        /// The sender's node.
        node: NodeId,
        /// The source address.
        from: SocketAddrV4,
        /// The destination address, which may be outside the cluster.
        to: SocketAddrV4,
        /// The complete payload.
        bytes: Vec<u8>,
    },
    /// A program with [piped standard I/O](crate::Program::talks) wrote to its standard output.
    Printed {
        /// The program's node.
        node: NodeId,
        /// The output since the previous event. It may end in the middle of a line.
        bytes: Vec<u8>,
    },
    /// The program that was started on a node exited on its own.
    Exited {
        /// The program's node.
        node: NodeId,
        /// The exit code, or the negated number of the signal that terminated the program.
        status: i32,
    },
    /// A program used a feature that the cluster does not support. The program saw the behavior of a machine without
    /// that feature.
    Lacks {
        /// The program's node.
        node: NodeId,
        /// The name of the feature, such as `multicast`.
        what: &'static str,
    },
}

/// The socket options that end a connection whose peer does not respond. See `tcp(7)`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Timeouts {
    /// The maximum time that sent data may remain unacknowledged (`TCP_USER_TIMEOUT`).
    pub unacknowledged: Option<Duration>,
    /// The keepalive settings (`SO_KEEPALIVE`): the idle time before probing starts, and the time to wait for a
    /// response to the probes.
    pub idle: Option<(Duration, Duration)>,
}

/// The reason that a connection attempt failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Refusal {
    /// No program is listening on the port.
    Refused,
    /// The host does not exist.
    Unreachable,
    /// The host did not respond.
    TimedOut,
}
