//! The kinds of writes that a search sends, and their requests.

use netsplit_runtime::clients::shortener::{UPSERTS, short_code};
use netsplit_runtime::system::Offer;
use netsplit_workloads::read_write::REGISTERS;
use netsplit_workloads::retarget::{WITHOUT_CLICK, initial_url};
use netsplit_workloads::{Op, Workload};

use crate::plan::case::Case;
use Rival::{AfterFault, AtSameTime, DuringFault};

/// A kind of write.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[expect(missing_docs, reason = "the names are those of the services' requests")]
pub enum Write {
    Claim,
    Update,
    Create,
    CompareAndSet,
    Delete,
    Click,
    Ping,
    Register,
}

/// Each write, with its name, the feature that it needs, and the workloads that can send it. Claims come first, because
/// they can show every anomaly.
const WRITES: [(Write, &str, Offer, &[&str]); 8] = [
    (Write::Claim, "claim", Offer::Claim, &["claim", "link-api"]),
    (Write::Update, "update", Offer::Retarget, &["retarget", "register", "link-api"]),
    (Write::Create, "create", Offer::Links, &["link-api"]),
    (Write::CompareAndSet, "compare-and-set", Offer::CompareAndSet, &["register", "link-api"]),
    (Write::Delete, "delete", Offer::Delete, &["lifecycle", "link-api"]),
    (Write::Click, "click", Offer::Count, &["counter"]),
    (Write::Ping, "ping", Offer::Pings, &["ping", "ping-api"]),
    (Write::Register, "write", REGISTERS, &["read-write"]),
];

/// When another client writes the key of a write.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Rival {
    AtSameTime,
    DuringFault,
    AfterFault,
}

/// The rivals of one load. Consecutive ticks take the entries in turn.
pub(super) type Rivals = &'static [&'static [Rival]];

const IN_TURN: Rivals = &[&[AtSameTime], &[], &[DuringFault], &[AfterFault]];

/// These rivals cannot overwrite a write, so one key can have them all.
const TOGETHER: Rivals =
    &[&[AtSameTime, DuringFault, AfterFault], &[DuringFault, AfterFault], &[DuringFault, AfterFault]];

/// An update hides the loss of an earlier one, so each time of its rival needs a load of its own.
const ONE_BY_ONE: &[Rivals] = &[&[&[]], &[&[DuringFault]], &[&[AfterFault], &[AtSameTime, AfterFault]]];

/// Returns the workload, the writes and the rivals of each load.
///
/// Each write has its own loads, because a design that syncs one write at a time would serve few requests of a larger
/// burst before the fault. A real program gets few requests in slow runs, so its writes share a load if they can.
pub(super) fn group(sample: &Case, workloads: &[&'static Workload]) -> Vec<(&'static str, Vec<Write>, Rivals)> {
    let offers = sample.system.offers;
    let is_expensive = sample.settings().has_expensive_runs;

    let mut groups: Vec<(&str, Vec<Write>, Rivals)> = Vec::new();
    for (write, _, _, names) in WRITES.into_iter().filter(|(_, _, offer, _)| offers.contains(offer)) {
        let mut names = names.iter().filter(|name| workloads.iter().any(|workload| workload.name == **name));
        // The last workload can send the most kinds of writes.
        let Some(&name) = (if is_expensive { names.next_back() } else { names.next() }) else { continue };

        let all_rivals = match write {
            _ if is_expensive => &[IN_TURN],
            Write::Update | Write::Register => ONE_BY_ONE,
            Write::Claim | Write::CompareAndSet | Write::Click => &[TOGETHER],
            Write::Create | Write::Delete | Write::Ping => &[IN_TURN],
        };
        match groups.last_mut() {
            Some((workload, writes, _)) if is_expensive && *workload == name => writes.push(write),
            _ => groups.extend(all_rivals.iter().map(|rivals| (name, vec![write], *rivals))),
        }
    }
    groups
}

impl Write {
    /// Returns the name for people.
    pub fn name(self) -> &'static str {
        WRITES[self as usize].1
    }

    pub(super) fn offer(self) -> Offer {
        WRITES[self as usize].2
    }
}

/// The requests for one key.
pub(super) struct Requests<'a> {
    base: &'a Case,
    kind: Write,
    number: usize,
    key: String,
}

impl<'a> Requests<'a> {
    /// Returns the requests for the key with this number, whose write goes to `node`.
    pub(super) fn new(base: &'a Case, kind: Write, number: usize, node: &str) -> Requests<'a> {
        let key = match kind {
            Write::Claim => format!("alias{number}"),
            Write::Ping => node.to_owned(),
            Write::Register => format!("k{number}"),
            _ => short_code(&initial_url(number)),
        };
        Requests { base, kind, number, key }
    }

    /// Returns the request that creates the link, unless the write needs none.
    pub(super) fn preparation(&self) -> Option<Op> {
        let needs_link = matches!(self.kind, Write::Update | Write::CompareAndSet | Write::Delete | Write::Click);
        needs_link.then(|| self.write_of(Write::Create, 0))
    }

    pub(super) fn write(&self) -> Op {
        self.write_of(self.kind, 0)
    }

    /// Returns a write that competes with the first, if there is one whose outcome can be checked.
    pub(super) fn rival(&self, rival: Rival) -> Option<Op> {
        // Many real services acknowledge an update of a link that does not exist.
        let offers = self.base.system.offers;
        let refuses_absent_links =
            offers.contains(&Offer::Retarget) && !offers.contains(&UPSERTS) && self.base.settings().has_known_design;

        let kind = match self.kind {
            Write::Create | Write::Delete => refuses_absent_links.then_some(Write::Update),
            kind => Some(kind),
        };
        Some(self.write_of(kind?, rival as usize + 1))
    }

    /// Returns whether only one node can write the key. A node counts only its own pings.
    pub(super) fn has_one_writer(&self) -> bool {
        self.kind == Write::Ping
    }

    /// A read that counts a click can take another path than a plain read, so every third key gets such reads.
    pub(super) fn read(&self) -> Op {
        let counts_clicks = self.base.system.offers.contains(&Offer::Count);
        let is_plain = counts_clicks && self.kind != Write::Click && !self.number.is_multiple_of(3);
        Op::on(&self.key, "read", if is_plain { &[WITHOUT_CLICK] } else { &[] })
    }

    /// `version` is below 10, and makes the value unique.
    fn write_of(&self, kind: Write, version: usize) -> Op {
        let url = initial_url(self.number);
        let new_url = format!("{url}/{}", version + 1);
        let op = match kind {
            Write::Claim => Op::new("claim", [new_url]),
            Write::Update => Op::new("write", [new_url]),
            Write::Create => Op::new("create", [url]),
            Write::CompareAndSet => Op::new("cas", [url, new_url]),
            Write::Delete => Op::on("", "delete", &[]),
            Write::Click => Op::on("", "increment", &[]),
            Write::Ping => Op::on("", "add", &[]),
            Write::Register => Op::new("write", [10 * self.number + version + 1]),
        };
        Op { key: Some(self.key.clone()), ..op }
    }
}
