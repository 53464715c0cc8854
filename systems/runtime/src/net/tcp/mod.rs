//! TCP for simulated hosts, with the behavior of Linux (RFC 9293).
//!
//! turmoil's own TCP never retransmits, refuses connections across a partition, and hangs on a killed process. Each host
//! therefore has a *kernel* that implements TCP, and sends its segments as turmoil datagrams. turmoil delays, holds and
//! drops these datagrams like any others. The kernel keeps running while its process is paused or dead.
//!
//! There is no congestion control, because bandwidth is unlimited unless a fault limits it. A large write still arrives in
//! pieces, because the readers get a turn after each full segment.
//!
//! | Module | Purpose |
//! |---|---|
//! | `segment`, `wire` | The format of a segment, and its way through turmoil, on which a fault can lose it |
//! | `sender`, `receiver` | The two directions of one end of a connection |
//! | `connection` | The state machine of one end, without I/O |
//! | `table` | The connections, listeners and ports of a host |
//! | `kernel` | The tasks that receive segments and fire timers, and the effects of faults |
//! | `sockets` | The handles that a process holds |

mod connection;
mod kernel;
mod receiver;
mod segment;
mod sender;
mod sockets;
mod table;
mod wire;

pub use kernel::{Kernel, OpenConnection, boot};
pub(super) use sockets::{TcpListener, TcpStream};

#[cfg(test)]
mod tests;
