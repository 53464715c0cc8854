//! A linearizable registry built on a replicated log. Names are assigned in log order, and a name is reassigned only
//! when its holder is known to be dead.
//!
//! Each name is stored as a link whose target identifies the holder: the process, its node, and the node's incarnation
//! at the time of registration. A process is known to be dead once its node has a later incarnation. Until then, the
//! name stays reserved, even if the node is down or partitioned. A registration that finds a dead holder replaces it
//! with compare-and-set.

use std::fmt;
use std::sync::Arc;

use super::{NameRegistry, RegistrationOutcome, api};
use crate::net::call::Unavailable;
use crate::raft::{self, RaftLinks};
use crate::shortener::{Links, WriteResult};
use crate::system::description::SystemDescription;
use crate::system::{Offer, System, claims};

/// The consistent registry, in which a name never has two holders.
pub const REGISTRY_RAFT: System = System {
    name: "registry-raft",
    about: "global process registry on a Raft log; a name never has two holders",
    gives_up: "availability without a majority; a name also stays reserved while its node is down",
    source: "Ongaro & Ousterhout 2014, Raft",
    offers: &[Offer::Names],
    redis: None,
    leads: true,
    claims: claims::LINEARIZABLE,
    story: SystemDescription {
        mechanism: "The holder of each name is stored in a Raft log. A call looks up the holder in the log and asks \
                    the holder's node whether it has restarted since the registration. The holder is replaced, by \
                    compare-and-set, only if its node has restarted.",
        failures: &[],
    },
    start: |node| raft::start(node, |links| api::router(Registry(links))),
};

/// The process that holds a name, and the node incarnation in which it runs.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Holder {
    incarnation: u64,
    node: Arc<str>,
    process: String,
}

impl fmt::Display for Holder {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}/{}", self.incarnation, self.node, self.process)
    }
}

impl Holder {
    fn parse(target: &str) -> Result<Holder, Unavailable> {
        let mut parts = target.splitn(3, '/');
        let mut next_part = || parts.next().unwrap_or_default();
        let (incarnation, node, process) = (next_part().parse(), next_part(), next_part());
        match incarnation {
            Ok(incarnation) if !process.is_empty() => {
                Ok(Holder { incarnation, node: node.into(), process: process.to_owned() })
            }
            _ => Err(Unavailable::NoEffect(format!("`{target}` names no process"))),
        }
    }
}

/// A registry that stores each name as a replicated link.
#[derive(Clone)]
struct Registry(RaftLinks);

impl NameRegistry for Registry {
    async fn register(&self, name: &str, process: &str) -> Result<RegistrationOutcome, Unavailable> {
        let (node, incarnation) = self.0.local_identity();
        let new_holder = Holder { incarnation, node: node.clone(), process: process.to_owned() }.to_string();
        let Some(current_holder) = conflicting_holder(self.0.claim(name, &new_holder).await?)? else {
            return Ok(RegistrationOutcome::Granted);
        };
        let holder = Holder::parse(&current_holder)?;
        match self.0.incarnation_of(&holder.node).await {
            // The holder's node has restarted since the registration, so the holder is dead.
            Ok(incarnation) if incarnation > holder.incarnation => {
                match conflicting_holder(self.0.compare_and_set(name, &current_holder, &new_holder).await?)? {
                    None => Ok(RegistrationOutcome::Granted),
                    Some(other_holder) => Ok(RegistrationOutcome::AlreadyHeld(Holder::parse(&other_holder)?.process)),
                }
            }
            _ => Ok(RegistrationOutcome::AlreadyHeld(holder.process)),
        }
    }

    async fn call(&self, name: &str) -> Result<Option<String>, Unavailable> {
        let Some(target) = self.0.follow(name).await? else { return Ok(None) };
        let holder = Holder::parse(&target.url)?;
        match self.0.incarnation_of(&holder.node).await {
            Ok(incarnation) => Ok((incarnation == holder.incarnation).then_some(holder.process)),
            Err(error) => Err(Unavailable::NoEffect(format!("{} does not answer: {error}", holder.process))),
        }
    }
}

/// Returns the current holder if a claim or compare-and-set was refused, or `None` if it succeeded.
fn conflicting_holder(write_result: WriteResult) -> Result<Option<String>, Unavailable> {
    match write_result {
        WriteResult::Done => Ok(None),
        WriteResult::Refused(Some(current_holder)) => Ok(Some(current_holder)),
        WriteResult::Absent | WriteResult::Refused(None) => Err(Unavailable::NoEffect("the name is gone".to_owned())),
    }
}
