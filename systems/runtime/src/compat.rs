//! Module paths of earlier releases. The crate root re-exports them.

pub use crate::net::{call, conditions as weather, http, json, message_log as wire, peers, rpc};
pub use crate::node::{clock, dice, disk, journal, monitor, pause as gate};
pub use crate::redis::host as redis_host;
pub use crate::system::story;
