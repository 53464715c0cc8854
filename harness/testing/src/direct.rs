//! Systems on turmoil's own sockets, with no change of their code.
//!
//! **Hosts whose clients netsplit plays** are a [`System`](netsplit_runtime::system::System) like any other: `start`
//! runs on a host of the simulation, where `turmoil::net` works. What is found is shrunk, and has a report and a
//! capsule.
//!
//! ```
//! use std::{cell::Cell, rc::Rc, sync::Arc, time::Duration};
//!
//! # use netsplit_testing as netsplit;
//! use netsplit::prelude::*;
//! use tokio::io::{AsyncReadExt, AsyncWriteExt};
//! use turmoil::net::{TcpListener, TcpStream};
//!
//! /// The host that was there before: it answers every number with the last one that is not 0, and sends n2 a copy some time later.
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
//!                     copy_to.map(|replica| tokio::task::spawn_local(ask(replica, number)));
//!                 }
//!                 if stream.write_i64(last.get()).await.is_err() {
//!                     break;
//!                 }
//!             }
//!         });
//!     }
//! }
//!
//! async fn ask(host: &str, number: i64) -> std::io::Result<i64> {
//!     let mut stream = TcpStream::connect((host, 9000)).await?;
//!     stream.write_i64(number).await?;
//!     stream.read_i64().await
//! }
//!
//! /// How netsplit asks it: writes go to the primary, and reads to the replica.
//! struct Asker;
//!
//! impl Client for Asker {
//!     fn invoke<'a>(&'a mut self, _node: &'a Arc<str>, op: &'a Op) -> Invocation<'a> {
//!         Box::pin(async move {
//!             let host = if op.f == "write" { "n1" } else { "n2" };
//!             let answer = ask(host, op.number(0).unwrap_or_default()).await;
//!             let number = answer.map_err(|error| CallError::Lost(error.to_string()))?;
//!             Ok(shown(Some(number).filter(|number| *number != 0)))
//!         })
//!     }
//! }
//!
//! const STORE: System = System {
//!     offers: &[REGISTERS],
//!     claims: &[Claim { level: Level::Linearizable, under: &["none", "partition", "crash"], weakened: false }],
//!     ..System::new("store", |node| Box::pin(serve((&*node.id == "n1").then_some("n2"))))
//! };
//! const WORKLOAD: Workload = read_write(|_, _| Box::new(Asker));
//!
//! let exploration = netsplit::test(&STORE).workload(&WORKLOAD).nodes(2).nemesis("partition");
//! let explored = exploration.time_limit(Duration::from_secs(5)).out(std::env::temp_dir().join("on-turmoil")).explore();
//! let found = explored.found.expect("a replica lags behind its primary");
//! assert!(found.folder.join("report.html").is_file() && found.folder.join("capsule.json").is_file());
//! ```
//!
//! **A simulation with clients of its own** is driven by [`drive`]: netsplit draws the faults and does them between the
//! steps, and writes the history that checkers judge. It ends there, since only the plan of a run can be shrunk or
//! stored.
//!
//! What netsplit can do to either is what turmoil itself can: cut links, in every way, and crash hosts. Everything else
//! (pauses, clocks, disks, the fate of single messages) acts on what a [`netsplit_runtime::node::Node`] is given. Nor
//! is the network recorded: a run is a function of its seed as far as the system's own code lets it be.

#[doc(hidden)]
pub use crate::compat::in_direct::*;
#[doc(hidden)]
pub use netsplit_core::simulate::direct::*;
pub use netsplit_core::simulate::direct::{Client, DriveError, DriveOutcome, FaultConfig, HistoryWriter, drive};
