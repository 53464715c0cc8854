//! Tests code that uses turmoil's sockets directly, without changes to that code.
//!
//! **If netsplit provides the clients**, define an ordinary [`System`](netsplit_runtime::system::System). Its `start`
//! function runs on a simulated host, where `turmoil::net` is available. netsplit shrinks each failure and writes a
//! report and a capsule.
//!
//! ```
//! use std::{cell::Cell, rc::Rc, sync::Arc, time::Duration};
//!
//! # use netsplit_testing as netsplit;
//! use netsplit::prelude::*;
//! use tokio::io::{AsyncReadExt, AsyncWriteExt};
//! use turmoil::net::{TcpListener, TcpStream};
//!
//! /// An existing turmoil host. It responds to each number with the last nonzero number that it received.
//! /// It also copies each nonzero number to `copy_to` asynchronously.
//! async fn serve(copy_to: Option<&'static str>) -> Result<(), NodeError> {
//!     let listener = TcpListener::bind(("0.0.0.0", 9000)).await?;
//!     let last = Rc::new(Cell::new(0));
//!     loop {
//!         let (mut stream, _) = listener.accept().await?;
//!         let last = last.clone();
//!         tokio::task::spawn_local(async move {
//!             while let Ok(number) = stream.read_i64().await {
//!                 if number != 0 {
//!                     last.set(number);
//!                     copy_to.map(|replica| tokio::task::spawn_local(call(replica, number)));
//!                 }
//!                 if stream.write_i64(last.get()).await.is_err() {
//!                     break;
//!                 }
//!             }
//!         });
//!     }
//! }
//!
//! async fn call(host: &str, number: i64) -> std::io::Result<i64> {
//!     let mut stream = TcpStream::connect((host, 9000)).await?;
//!     stream.write_i64(number).await?;
//!     stream.read_i64().await
//! }
//!
//! /// A client that sends writes to the primary and reads to the replica.
//! struct StoreClient;
//!
//! impl Client for StoreClient {
//!     fn invoke<'a>(&'a mut self, _node: &'a Arc<str>, op: &'a Op) -> Invocation<'a> {
//!         Box::pin(async move {
//!             let host = if op.f == "write" { "n1" } else { "n2" };
//!             let response = call(host, op.number(0).unwrap_or_default()).await;
//!             let number = response.map_err(|error| CallError::Lost(error.to_string()))?;
//!             Ok(to_history_value(Some(number).filter(|number| *number != 0)))
//!         })
//!     }
//! }
//!
//! const STORE: System = System {
//!     offers: &[REGISTERS],
//!     claims: &[Claim { level: Level::Linearizable, under: &["none", "partition", "crash"], weakened: false }],
//!     ..System::new("store", |node| Box::pin(serve((&*node.id == "n1").then_some("n2"))))
//! };
//! const WORKLOAD: Workload = read_write(|_, _| Box::new(StoreClient));
//!
//! let exploration = netsplit::test(&STORE).workload(&WORKLOAD).nodes(2).nemesis("partition");
//! let out_dir = std::env::temp_dir().join("on-turmoil");
//! let result = exploration.time_limit(Duration::from_secs(5)).out(out_dir).explore();
//! let failure = result.found.expect("a replica lags behind its primary");
//! assert!(failure.folder.join("report.html").is_file() && failure.folder.join("capsule.json").is_file());
//! ```
//!
//! **If the simulation has its own clients**, call [`drive`]. netsplit generates the faults, injects them between
//! simulation steps, and records a history for the checkers. Such a run has no plan, so it cannot be shrunk or saved.
//!
//! Both approaches support only turmoil's own faults, which are partitions and crashes. Pauses, clock skew, disk faults
//! and message faults require the clock, disk and network of a [`netsplit_runtime::node::Node`]. Network traffic is not
//! recorded. A run is deterministic only if the system's own code is deterministic.

pub use netsplit_core::simulate::direct::{Client, DriveError, DriveOutcome, FaultConfig, HistoryWriter, drive};
