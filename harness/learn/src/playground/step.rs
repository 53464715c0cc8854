//! A student's steps, and their form in an address, such as `2000.create.n1.soup`.

use std::collections::BTreeSet;
use std::fmt;
use std::str::FromStr;

use netsplit_runtime::clients::shortener::short_code;
use netsplit_workloads::Op;

use super::{BadRequest, Result, urls};

/// A longer word would not fit into a host of the diagram.
pub(super) const MAX_WORD_CHARS: usize = 10;

pub(super) const WAIT_MS: u64 = 1000;

/// Something that a student does at one time.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Step {
    pub(super) at_ms: u64,
    pub(super) action: Action,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Action {
    Request {
        node: String,
        request: Request,
    },
    /// Separates these hosts from the other hosts, and ends an earlier partition.
    Partition(Vec<String>),
    /// Ends the partition.
    Reconnect,
    /// Cuts the network link between two hosts.
    CutLink(BTreeSet<String>),
    HealLink(BTreeSet<String>),
    /// Ends the partition, the cut and slow links and the clock skew.
    Heal,
    Fault {
        host: String,
        kind: HostFault,
    },
    Restart(String),
    Wait,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Request {
    Create { page: String },
    Update { link: String, page: String },
    Read { link: String },
    Claim { alias: String, page: String },
    Ping,
    Count { producer: String },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum HostFault {
    Crash,
    PowerOff,
    /// Replaces the host with an empty one, which starts by itself.
    Replace,
    Slow,
    Skew,
}

impl HostFault {
    const ALL: [HostFault; 5] =
        [HostFault::Crash, HostFault::PowerOff, HostFault::Replace, HostFault::Slow, HostFault::Skew];

    pub(super) fn name(self) -> &'static str {
        match self {
            HostFault::Crash => "crash",
            HostFault::PowerOff => "power-off",
            HostFault::Replace => "replace",
            HostFault::Slow => "slow",
            HostFault::Skew => "skew",
        }
    }

    fn stops_host(self) -> bool {
        matches!(self, HostFault::Crash | HostFault::PowerOff)
    }
}

impl Request {
    pub(super) fn is_for_ping_pong(&self) -> bool {
        matches!(self, Request::Ping | Request::Count { .. })
    }

    pub(super) fn page(&self) -> Option<&str> {
        match self {
            Request::Create { page } | Request::Update { page, .. } | Request::Claim { page, .. } => Some(page),
            _ => None,
        }
    }

    /// Returns whether both requests write the same page to the same link.
    pub(super) fn repeats(&self, earlier: &Request) -> bool {
        self.page().is_some() && self.page() == earlier.page() && self.to_op("", 0).key() == earlier.to_op("", 0).key()
    }

    /// Returns the operation of a request that repeats `earlier_uses` requests.
    pub(super) fn to_op(&self, node: &str, earlier_uses: usize) -> Op {
        // The URL determines the short code, so creating a link again is a retry of the same write.
        let earlier_uses = if matches!(self, Request::Create { .. }) { 0 } else { earlier_uses };
        let url = urls::to_url(self.page().unwrap_or_default(), earlier_uses);
        match self {
            Request::Create { .. } => Op::on(&short_code(&url), "create", &[&url]),
            Request::Update { link, .. } => Op::on(link, "write", &[&url]),
            Request::Read { link } => Op::on(link, "read", &[]),
            Request::Claim { alias, .. } => Op::on(alias, "claim", &[&url]),
            Request::Ping => Op::on(node, "add", &[]),
            Request::Count { producer } => Op::on(producer, "read", &[]),
        }
    }
}

impl Action {
    /// Reads an action from its name and its arguments.
    pub(super) fn from_words(words: &[&str]) -> Result<Action> {
        let is_word = |word: &&str| {
            (1..=MAX_WORD_CHARS).contains(&word.len())
                && word.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_".contains(&byte))
        };
        if let Some(word) = words.iter().find(|word| !is_word(word)) {
            return Err(BadRequest::new(format_args!(
                "“{word}” cannot be used. Type one word of up to {MAX_WORD_CHARS} letters (a to z), digits or hyphens."
            )));
        }
        let unknown_step = || BadRequest::new(format_args!("“{}” is not a step.", words.join(".")));
        let request = |node: &str, request| Action::Request { node: node.into(), request };
        Ok(match *words {
            ["create", node, page] => request(node, Request::Create { page: page.into() }),
            ["update", node, link, page] => request(node, Request::Update { link: link.into(), page: page.into() }),
            ["read", node, link] => request(node, Request::Read { link: link.into() }),
            ["claim", node, alias, page] => request(node, Request::Claim { alias: alias.into(), page: page.into() }),
            ["ping", node] => request(node, Request::Ping),
            ["count", node, producer] => request(node, Request::Count { producer: producer.into() }),
            ["partition", _, ..] => Action::Partition(words[1..].iter().map(|&host| host.into()).collect()),
            ["reconnect"] => Action::Reconnect,
            ["cut-link", a, b] if a != b => Action::CutLink([a.into(), b.into()].into()),
            ["heal-link", a, b] if a != b => Action::HealLink([a.into(), b.into()].into()),
            ["heal"] => Action::Heal,
            ["restart", host] => Action::Restart(host.into()),
            ["wait"] => Action::Wait,
            [name, host] => {
                let kind = HostFault::ALL.into_iter().find(|kind| kind.name() == name);
                Action::Fault { host: host.into(), kind: kind.ok_or_else(unknown_step)? }
            }
            _ => return Err(unknown_step()),
        })
    }

    pub(super) fn to_words(&self) -> Vec<&str> {
        let with_hosts = |name| [name].into_iter().chain(self.hosts().into_iter().map(String::as_str)).collect();
        match self {
            Action::Request { node, request } => match request {
                Request::Create { page } => vec!["create", node, page],
                Request::Update { link, page } => vec!["update", node, link, page],
                Request::Read { link } => vec!["read", node, link],
                Request::Claim { alias, page } => vec!["claim", node, alias, page],
                Request::Ping => vec!["ping", node],
                Request::Count { producer } => vec!["count", node, producer],
            },
            Action::Partition(_) => with_hosts("partition"),
            Action::Reconnect => vec!["reconnect"],
            Action::CutLink(_) => with_hosts("cut-link"),
            Action::HealLink(_) => with_hosts("heal-link"),
            Action::Heal => vec!["heal"],
            Action::Fault { host, kind } => vec![kind.name(), host],
            Action::Restart(host) => vec!["restart", host],
            Action::Wait => vec!["wait"],
        }
    }

    /// Returns every host that the action names.
    pub(super) fn hosts(&self) -> Vec<&String> {
        match self {
            Action::Request { node, request: Request::Count { producer } } => vec![node, producer],
            Action::Request { node: host, .. } | Action::Fault { host, .. } | Action::Restart(host) => vec![host],
            Action::Partition(hosts) => hosts.iter().collect(),
            Action::CutLink(ends) | Action::HealLink(ends) => ends.iter().collect(),
            Action::Reconnect | Action::Heal | Action::Wait => Vec::new(),
        }
    }

    /// Returns whether this action ends or replaces the fault of `earlier`.
    pub(super) fn ends(&self, earlier: &Action) -> bool {
        match (earlier, self) {
            (Action::Partition(_), Action::Partition(_) | Action::Reconnect | Action::Heal)
            | (Action::CutLink(_), Action::Heal) => true,
            (Action::CutLink(cut), Action::CutLink(ends) | Action::HealLink(ends)) => cut == ends,
            (Action::Fault { kind: HostFault::Replace, .. }, _) => false,
            (Action::Fault { host, kind }, Action::Restart(restarted)) => kind.stops_host() && host == restarted,
            (Action::Fault { kind, .. }, Action::Heal) => !kind.stops_host(),
            (Action::Fault { kind, .. }, _) => !kind.stops_host() && self == earlier,
            _ => false,
        }
    }

    pub(super) fn is_repair(&self) -> bool {
        matches!(self, Action::Reconnect | Action::HealLink(_) | Action::Heal | Action::Restart(_))
    }

    pub(super) fn request(&self) -> Option<&Request> {
        if let Action::Request { request, .. } = self { Some(request) } else { None }
    }
}

impl FromStr for Step {
    type Err = BadRequest;

    fn from_str(text: &str) -> Result<Step> {
        let words: Vec<&str> = text.split('.').collect();
        let no_time =
            |_| BadRequest::new(format_args!("The step “{text}” does not start with a time in milliseconds."));
        Ok(Step { at_ms: words[0].parse().map_err(no_time)?, action: Action::from_words(&words[1..])? })
    }
}

impl fmt::Display for Step {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}", self.at_ms, self.action.to_words().join("."))
    }
}
