//! Tells netsplit's own clients which process of a host is ready for requests.
//!
//! A datagram has no connection that could be refused or reset, so its sender cannot otherwise notice a restart.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::{Backend, Net};
use crate::sync::Mutex;

/// The state of each host that has announced a process. Clones share their data.
#[derive(Clone, Debug, Default)]
pub(super) struct ReadyHosts(Arc<Mutex<BTreeMap<Arc<str>, Announcements>>>);

#[derive(Debug, Default)]
struct Announcements {
    count: u64,
    /// Whether the last process that was announced is still running.
    is_running: bool,
}

/// Keeps a host ready until its process ends and drops this guard.
#[derive(Debug)]
pub struct ReadyGuard(Net);

impl Net {
    /// Announces that a new process on this host is ready. Panics outside a simulation.
    pub fn announce_ready(&self) -> ReadyGuard {
        let mut hosts = self.ready_hosts().0.lock();
        let announcements = hosts.entry(self.local_host.clone()).or_default();
        announcements.count += 1;
        announcements.is_running = true;
        ReadyGuard(self.clone())
    }

    /// Returns the number of the process that is ready on `host`, starting at 1. Panics outside a simulation.
    pub fn ready_process(&self, host: &str) -> Option<u64> {
        let hosts = self.ready_hosts().0.lock();
        hosts.get(host).filter(|announcements| announcements.is_running).map(|announcements| announcements.count)
    }

    fn ready_hosts(&self) -> &ReadyHosts {
        let Backend::Simulated { links, .. } = &self.backend else { panic!("only a simulated host has readiness") };
        &links.ready_hosts
    }
}

impl Drop for ReadyGuard {
    fn drop(&mut self) {
        if let Some(announcements) = self.0.ready_hosts().0.lock().get_mut(&self.0.local_host) {
            announcements.is_running = false;
        }
    }
}
