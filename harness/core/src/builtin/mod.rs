//! The tables of built-in workloads and nemeses. Add a workload to this file, and add a nemesis to `nemeses.rs`.

mod nemeses;

use netsplit_nemesis::family::Family;
use netsplit_workloads::Workload;

pub use nemeses::NEMESES;
pub(crate) use nemeses::{NEMESIS_ENTRIES, Role};

/// The built-in workloads. A system's default workload is the first entry that the system supports.
pub const WORKLOADS: &[Workload] = &[
    netsplit_workloads::register::REGISTER,
    netsplit_workloads::retarget::RETARGET,
    netsplit_workloads::crowd::CROWD,
    netsplit_workloads::claim::CLAIM,
    netsplit_workloads::siblings::SIBLINGS,
    netsplit_workloads::bids::BIDS,
    netsplit_workloads::lifecycle::LIFECYCLE,
    netsplit_workloads::aba::ABA,
    netsplit_workloads::set::SET,
    netsplit_workloads::set_rmw::SET_RMW,
    netsplit_workloads::counter::COUNTER,
    netsplit_workloads::counter::COUNTER_RETARGET,
    netsplit_workloads::append::APPEND,
    netsplit_workloads::append::REVISIT,
    netsplit_workloads::swap::SWAP,
    netsplit_workloads::lock::LOCK,
    netsplit_workloads::lock::LOCK_DELETE,
    netsplit_workloads::link_api::LINK_API,
    netsplit_workloads::ping::PING,
    netsplit_workloads::ping::PING_API,
    netsplit_workloads::job::JOB,
    netsplit_workloads::words::WORDS,
    netsplit_workloads::names::NAMES,
    netsplit_workloads::children::CHILDREN,
    netsplit_workloads::presence::PRESENCE,
    netsplit_workloads::mail::MAIL,
];

/// Returns the fault families of the built-in nemeses, in alphabetical order.
pub fn fault_families() -> Vec<&'static str> {
    let mut families: Vec<&str> = NEMESES.iter().flat_map(|nemesis| nemesis.families.iter().copied()).collect();
    families.extend(Family::PROGRAM_ONLY.map(Family::name));
    families.sort_unstable();
    families.dedup();
    families
}
