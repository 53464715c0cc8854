//! An embedded Redis server. The server is a single-threaded, pure state machine that responds like Redis 7.0.
//!
//! | Module | Purpose |
//! |---|---|
//! | `request`, `reply` | Parse commands, and encode replies and errors (RESP2). |
//! | `resp3` | Encodes replies in RESP3. |
//! | `keyspace` | Stores the data and the versions that `WATCH` compares. |
//! | `deadlines` | Stores the times at which keys expire. |
//! | `commands` | Implements the data commands, with one file per data type. |
//! | `glob` | Matches the patterns of `KEYS`. |
//! | `connection` | Implements the commands for transactions and watching. |
//! | `handshake` | Implements the commands that client libraries send when they connect. |
//! | `unsupported` | Recognizes the commands of a real Redis that this server lacks. |
//! | `session` | Tracks a connection's queued commands and watched keys. |
//! | `engine` | Executes one command for one session. |
//! | `display` | Formats stored values as text. |
//! | `embedded` | Combines the engine with a log on the host's disk. |
//! | `host` | Accepts connections from the simulated network. |
//! | `fsync` | Decides when the log reaches the disk. |
//! | [`aof`] | Writes and loads the append-only file. |
//!
//! The engine uses no sockets, disks, clocks or random numbers. The host parses requests, executes each request and
//! appends [`CommandOutput::log`] to its log file. It then syncs the file if its policy requires that, and finally
//! sends [`CommandOutput::reply`].
//!
//! Before each request, the host passes the time of its wall clock to [`Engine::set_time`], which deletes expired keys.
//!
//! Hashes, sets and `KEYS` are returned in byte order. Redis uses an arbitrary order, so clients must not rely on it.
//!
//! ```
//! use bytes::{Bytes, BytesMut};
//! use netsplit_runtime::redis::{Engine, Session, aof, take_request};
//!
//! let mut engine = Engine::default();
//! let mut session = Session::default();
//! let mut disk: Vec<u8> = Vec::new();
//!
//! let mut received = BytesMut::from("*3\r\n$3\r\nSET\r\n$1\r\na\r\n$3\r\nurl\r\n*2\r\n$3\r\nGET\r\n$1\r\na\r\n");
//! let mut sent = BytesMut::new();
//! while let Some(request) = take_request(&mut received)? {
//!     let output = engine.execute(&mut session, &request);
//!     disk.extend_from_slice(&output.log);
//!     output.reply.encode(&mut sent);
//! }
//! assert_eq!(sent, "+OK\r\n$3\r\nurl\r\n");
//!
//! // A power loss leaves only three bytes of a later write. Replay recovers the complete commands.
//! disk.extend_from_slice(b"*3\r");
//! let replayed = aof::replay(&disk, aof::TornTransactionPolicy::CutOff)?;
//! assert_eq!(replayed.engine, engine);
//! assert_eq!(replayed.kept_bytes, disk.len() - 3);
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```

pub mod aof;
#[expect(clippy::unnecessary_wraps, reason = "all commands in the table share one signature")]
mod commands;
#[expect(clippy::unnecessary_wraps, reason = "all commands in the table share one signature")]
mod connection;
mod deadlines;
mod display;
mod embedded;
mod engine;
mod fsync;
mod glob;
#[expect(clippy::unnecessary_wraps, reason = "all commands in the table share one signature")]
mod handshake;
pub mod host;
mod keyspace;
mod reply;
mod request;
mod resp3;
mod session;
mod unsupported;

pub use embedded::EmbeddedRedis;
pub use engine::{CommandOutput, Engine};
pub use fsync::AppendFsync;
pub use reply::Reply;
pub use request::{ProtocolError, encode_request, take_request};
pub use session::Session;

/// The source code of [`aof`]. `netsplit-systems` searches it at compile time for the line of a deliberate bug.
pub const AOF_SOURCE: &str = include_str!("aof.rs");

/// The source code of [`host`]. `netsplit-systems` searches it at compile time for the line of a deliberate bug.
pub const HOST_SOURCE: &str = include_str!("host.rs");
