//! The engine on systems where there is none yet: it can't be made, so that whoever offers it says why.

use std::convert::Infallible;
use std::net::SocketAddrV4;
use std::path::{Path, PathBuf};
use std::time::Duration;

use crate::{Bounds, DiskUse, End, Error, Event, Machine, NodeId, Program, Refusal, Timeouts, Trouble};

/// Needs Linux on x86-64: see [`Error::WrongSystem`].
#[derive(Debug)]
pub struct Engine(Infallible);

macro_rules! never {
    ($($name:ident($this:ty $(, $argument:ident: $kind:ty)*) $(-> $result:ty)?;)*) => {
        #[expect(missing_docs, unused_variables, reason = "they are described where they exist")]
        impl Engine {
            $(pub fn $name(self: $this $(, $argument: $kind)*) $(-> $result)? {
                match self.0 {}
            })*
        }
    };
}

impl Engine {
    /// Always an `Err`.
    pub fn new(_seed: u64, _folder: &Path, _bounds: Bounds) -> Result<Engine, Error> {
        Err(Error::WrongSystem)
    }

    /// No program runs here.
    pub fn fixes_addresses() -> bool {
        false
    }

    /// Does `work`: no engine could notice.
    pub fn between_runs<T>(work: impl FnOnce() -> T) -> T {
        work()
    }

    /// Does `work`.
    pub fn in_a_row<T>(work: impl FnOnce() -> T) -> T {
        work()
    }
}

never! {
    add_node(&mut Engine, machine: Machine) -> Result<NodeId, Error>;
    start(&mut Engine, node: NodeId, program: &Program) -> Result<(), Error>;
    run(&mut Engine) -> Result<Vec<Event>, Error>;
    interleave(&mut Engine, node: NodeId, draw: Option<u64>) -> Result<(), Error>;
    take_held_up(&mut Engine, node: NodeId) -> u64;
    take_calls(&mut Engine, node: NodeId) -> Vec<(&'static str, u64)>;
    files_read(&Engine) -> Vec<PathBuf>;
    set_date(&mut Engine, since_epoch: Duration);
    now(&Engine) -> Duration;
    digest(&Engine) -> u64;
    next_timer(&Engine) -> Option<Duration>;
    advance_to(&mut Engine, time: Duration);
    folder(&Engine, node: NodeId) -> &Path;
    is_running(&Engine, node: NodeId) -> bool;
    connected(&mut Engine, end: End) -> Result<(), Error>;
    refuse(&mut Engine, end: End, why: Refusal);
    dial(&mut Engine, node: NodeId, port: u16, from: SocketAddrV4) -> Result<End, Refusal>;
    deliver(&mut Engine, end: End, bytes: &[u8]);
    finish(&mut Engine, end: End);
    reset(&mut Engine, end: End) -> Result<(), Error>;
    expire(&mut Engine, end: End) -> Result<(), Error>;
    timeouts(&Engine, end: End) -> Timeouts;
    is_off(&Engine, node: NodeId) -> bool;
    deliver_datagram(&mut Engine, node: NodeId, from: SocketAddrV4, to: SocketAddrV4, bytes: &[u8]) -> bool;
    datagram_refused(&mut Engine, node: NodeId, from: SocketAddrV4, to: SocketAddrV4);
    pace(&mut Engine, end: End);
    passed_on(&mut Engine, end: End, bytes: usize);
    unread_bytes(&Engine, end: End) -> usize;
    write_input(&mut Engine, node: NodeId, bytes: &[u8]);
    end_input(&mut Engine, node: NodeId);
    kill(&mut Engine, node: NodeId) -> Result<(), Error>;
    lose_power(&mut Engine, node: NodeId, torn_permille: u16) -> Result<u64, Error>;
    trouble_disk(&mut Engine, node: NodeId, trouble: Trouble);
    take_disk_use(&mut Engine, node: NodeId) -> DiskUse;
    replace_disk(&mut Engine, node: NodeId) -> Result<u64, Error>;
    flip_bit(&mut Engine, node: NodeId, at_permille: u16, bit: u8) -> Result<bool, Error>;
    pause(&mut Engine, node: NodeId);
    resume(&mut Engine, node: NodeId);
    set_clock(&mut Engine, node: NodeId, ahead_ms: i64);
}
