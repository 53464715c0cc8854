//! Module paths of earlier releases. The crate root re-exports them.

pub use netsplit_runtime::{
    call, clock, dice, disk, gate, http, journal, json, monitor, peers, redis_host, rpc, story, weather, wire,
};
