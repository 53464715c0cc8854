//! The items commonly needed to define your own system. Import them with `use netsplit::prelude::*`.

pub use netsplit_checker::{Checker, Value};
#[cfg(feature = "programs")]
pub use netsplit_programs::workloads::by_requests;
pub use netsplit_runtime::net::Net;
pub use netsplit_runtime::net::call::CallError;
pub use netsplit_runtime::net::http_client::HttpClient;
pub use netsplit_runtime::net::rpc::{self, RpcClient};
pub use netsplit_runtime::node::{Node, NodeError, NodeFuture, spawn};
pub use netsplit_runtime::rand::RngExt as _;
pub use netsplit_runtime::system::{Claim, Level, Offer, System};
pub use netsplit_workloads::read_write::{REGISTERS, read_write, to_history_value};
pub use netsplit_workloads::{
    Client, ConsistencyGuarantee, Invocation, Op, PlannedOp, Script, Workload, WorkloadShape,
};
