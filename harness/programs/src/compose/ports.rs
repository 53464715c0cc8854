//! Parses the settings `ports` and `expose`.

use std::ops::RangeInclusive;

use crate::compose::node::Node;
use crate::compose::session::Session;
use crate::compose::{Result, keys};

/// A port that a service declares.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Port {
    /// The port in the container.
    pub target: u16,
    /// The port on the host. If the file gives a range for one target, this is the first port of the range.
    pub published: Option<u16>,
    /// Whether the protocol is TCP.
    pub is_tcp: bool,
}

/// Parses the items of `ports` or `expose`, and removes duplicates.
pub(crate) fn parse_list(items: &[Node], session: &mut Session) -> Result<Vec<Port>> {
    let mut ports = Vec::new();
    for item in items {
        let item_ports = match item.as_text() {
            Some(text) => parse_short_form(text),
            None => parse_long_form(item)?,
        };
        let item_ports = item_ports.ok_or_else(|| item.expected("a port such as `8000` or `\"8080:80\"`"))?;
        session.charge(item_ports.len() * 64).map_err(|message| item.error(message))?;
        ports.extend(item_ports);
    }
    let mut seen = std::collections::BTreeSet::new();
    ports.retain(|port| seen.insert(*port));
    Ok(ports)
}

/// Parses `[[IP:]PUBLISHED:]TARGET[/PROTOCOL]`, in which both ports can be ranges.
pub(crate) fn parse_short_form(text: &str) -> Option<Vec<Port>> {
    let mut parts = text.rsplitn(3, ':');
    let last_part = parts.next()?;
    let (targets, protocol) = last_part.split_once('/').unwrap_or((last_part, "tcp"));
    expand_ranges(targets, parts.next().unwrap_or_default(), protocol)
}

fn parse_long_form(item: &Node) -> Result<Option<Vec<Port>>> {
    keys::check(item, "target published protocol host_ip mode name app_protocol")?;
    let published = item.get_text("published")?.unwrap_or_default();
    let protocol = item.get_text("protocol")?.unwrap_or_default();
    Ok(expand_ranges(item.require("target")?.text()?, &published, &protocol))
}

fn expand_ranges(targets: &str, published: &str, protocol: &str) -> Option<Vec<Port>> {
    let is_tcp = match protocol.to_ascii_lowercase().as_str() {
        "" | "tcp" => true,
        "udp" | "sctp" => false,
        _ => return None,
    };
    let targets = parse_range(targets)?;
    let published = if published.is_empty() { None } else { Some(parse_range(published)?) };
    if published.as_ref().is_some_and(|published| targets.len() > 1 && published.len() != targets.len()) {
        return None;
    }
    let mut published = published.into_iter().flatten();
    Some(targets.map(|target| Port { target, published: published.next().filter(|port| *port != 0), is_tcp }).collect())
}

fn parse_range(text: &str) -> Option<RangeInclusive<u16>> {
    let (first, last) = text.split_once('-').unwrap_or((text, text));
    Some(first.parse().ok()?..=last.parse().ok()?).filter(|range| !range.is_empty())
}
