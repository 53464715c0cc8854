//! Names in a replicated log: a name is given in the log's order, and taken from a process only when it is known to be dead.
//!
//! A name is a link whose target says which process holds it: its node, and in which incarnation of the node it was started. A
//! process is dead when its node is in a later incarnation; nobody can take its name before, so that a name whose node is down,
//! or cut off, waits for it. Whoever finds a dead holder takes its place by compare-and-set.

use std::fmt;
use std::sync::Arc;

use super::{NameRegistry, RegistrationOutcome, api};
use crate::net::call::Unavailable;
use crate::raft::{self, RaftLinks};
use crate::shortener::{Links, WriteResult};
use crate::system::description::SystemDescription;
use crate::system::{Claim, Level, MINIMUM, Offer, System};

/// The system: never two.
pub const REGISTRY_RAFT: System = System {
    name: "registry-raft",
    about: "global process registry on a Raft log; a name never has two holders",
    gives_up: "availability without a majority; a name also stays reserved while its node is down",
    source: "Ongaro & Ousterhout 2014, Raft",
    offers: &[Offer::Names],
    redis: None,
    leads: true,
    claims: &[Claim { level: Level::Linearizable, under: MINIMUM, weakened: false }],
    story: SystemDescription {
        mechanism: "The holder of each name is stored in a Raft log. A call looks up the holder in the log and asks \
                    the holder's node whether it has restarted since the registration. The holder is replaced, by \
                    compare-and-set, only if its node has restarted.",
        failures: &[],
    },
    start: |node| raft::start(node, |links| api::router(Registry(links))),
};

/// Who holds a name.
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

/// Names as links.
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
            // Its node was started again since.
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

/// Who holds the name after all; `None` if it was given as asked.
fn conflicting_holder(response: WriteResult) -> Result<Option<String>, Unavailable> {
    match response {
        WriteResult::Done => Ok(None),
        WriteResult::Refused(Some(current_holder)) => Ok(Some(current_holder)),
        WriteResult::Absent | WriteResult::Refused(None) => Err(Unavailable::NoEffect("the name is gone".to_owned())),
    }
}
