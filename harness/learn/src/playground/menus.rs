//! Renders the menus that open from the hosts and the network links of the diagram. Both designs share them.

use std::collections::BTreeSet;

use maud::{Html, html};
use netsplit_runtime::system::Offer;
use netsplit_workloads::Op;
use netsplit_workloads::ping::PING;
use netsplit_workloads::retarget::RETARGET;

use super::controls::{step_button, step_fields};
use super::icons;
use super::plan::SLOW_MS;
use super::scenario::PageState;
use super::step::{Action, HostFault, MAX_WORD_CHARS, Request};
use crate::lessons::playback::display_name;

/// The pages that a menu suggests, in this order.
const PAGES: [&str; 8] = ["soup", "pizza", "bread", "salad", "rice", "curry", "pasta", "cake"];

pub(super) fn host_menu_id(host: &str) -> String {
    format!("menu-{host}")
}

pub(super) fn link_menu_id(a: &str, b: &str) -> String {
    format!("menu-{a}-{b}")
}

pub(super) fn link_title(a: &str, b: &str) -> String {
    format!("Network link {} – {}", display_name(a), display_name(b))
}

/// Renders every menu. Each choice adds a step at `now_ms`.
pub(super) fn render(scenario: &PageState, now_ms: u64) -> Html {
    let hosts = scenario.hosts();
    html! {
        @for (index, host) in hosts.iter().enumerate() {
            @let content = html! { (requests(scenario, host, now_ms)) (host_faults(scenario, host)) };
            (menu(&host_menu_id(host), &display_name(host), &content))
            @for other in &hosts[index + 1..] {
                (menu(&link_menu_id(host, other), &link_title(host, other), &link_faults(scenario, host, other)))
            }
        }
    }
}

fn menu(id: &str, title: &str, content: &Html) -> Html {
    html! {
        div.menu id=(id) popover role="dialog" aria-label=(title) {
            h2 { (title) }
            (content)
            button.close popovertarget=(id) popovertargetaction="hide" aria-label="Close" { (icons::CLOSE) }
        }
    }
}

fn host_faults(scenario: &PageState, host: &String) -> Html {
    let button = |name: &str, icon, label, action: Action| {
        step_button(scenario, &format!("{name}-{host}"), icon, label, &action)
    };
    let fault =
        |kind: HostFault, icon, label| button(kind.name(), icon, label, Action::Fault { host: host.clone(), kind });

    let side = scenario.cut_off_hosts();
    let others: Vec<String> = side.iter().filter(|other| *other != host).cloned().collect();
    let partition = if side.contains(host) {
        let action = if others.is_empty() { Action::Reconnect } else { Action::Partition(others) };
        button("reconnect", icons::HEAL, "Reconnect", action)
    } else {
        let label = if side.is_empty() { "Cut off" } else { "Switch sides" };
        button("partition", icons::CUT, label, Action::Partition([others, vec![host.clone()]].concat()))
    };

    html! {
        div.faults {
            @if scenario.is_down(host) {
                (button("restart", icons::RESTART, "Restart", Action::Restart(host.clone())))
            } @else {
                (fault(HostFault::Crash, icons::CRASH, "Crash"))
            }
            (fault(HostFault::PowerOff, icons::POWER, "Power off"))
            (fault(HostFault::Replace, icons::REPLACE, "Replace"))
            (partition)
            (fault(HostFault::Slow, icons::SLOW, "Slow down"))
            (fault(HostFault::Skew, icons::CLOCK, "Skew clock"))
        }
    }
}

fn link_faults(scenario: &PageState, a: &String, b: &String) -> Html {
    let button = |name: &str, icon, label: &str, action: Action| {
        step_button(scenario, &format!("{name}-{a}-{b}"), icon, label, &action)
    };
    let ends = BTreeSet::from([a.clone(), b.clone()]);
    let side = scenario.cut_off_hosts();

    html! {
        div.faults {
            @if side.contains(a) != side.contains(b) {
                (button("reconnect", icons::HEAL, "End the partition", Action::Reconnect))
            } @else if scenario.has_fault(&Action::CutLink(ends.clone())) {
                (button("heal", icons::HEAL, "Repair", Action::HealLink(ends)))
            } @else {
                (button("cut", icons::CUT, "Cut", Action::CutLink(ends)))
            }
            @for host in [a, b] {
                @let action = Action::Fault { host: host.clone(), kind: HostFault::Slow };
                (button(&format!("slow-{host}"), icons::SLOW, &format!("Slow down at {}", display_name(host)), action))
            }
        }
        p.about { "A cut drops the messages on this link only. A slow end adds " (SLOW_MS) " ms to every link of that host." }
    }
}

fn requests(scenario: &PageState, node: &String, now_ms: u64) -> Html {
    let workload = scenario.saved.as_ref().map(|saved| saved.plan.workload.as_str());
    let has_requests = workload.is_none_or(|name| [PING.name, RETARGET.name].contains(&name));

    html! {
        @if has_requests && scenario.nodes().contains(node) {
            form.actions.requests action="/" {
                (step_fields(scenario, now_ms))
                input type="hidden" name="node" value=(node);
                // The Enter key in a text field would press the first button, which may not be the intended one.
                button hidden disabled {}
                @if scenario.is_ping_pong() { (ping_requests(scenario, node)) } @else { (link_requests(scenario, node)) }
            }
        }
    }
}

/// Renders a request as a sentence that starts with its button.
fn request_row(command: &str, node: &str, rest: &Html) -> Html {
    html! {
        div.request {
            button id=(format!("{command}-{node}")) name="do" value=(command) { (command) }
            span { (rest) }
        }
    }
}

fn ping_requests(scenario: &PageState, node: &str) -> Html {
    let last_pinged = scenario.steps.iter().rev().find_map(|step| match &step.action {
        Action::Request { node, request: Request::Ping } => Some(node),
        _ => None,
    });
    let producers = html! {
        select id=(format!("producer-{node}")) name="producer" aria-label="Node whose pings are counted" {
            @for producer in &scenario.nodes() { option selected[Some(producer) == last_pinged] { (producer) } }
        }
    };

    html! {
        (request_row("ping", node, &html! { "this node" }))
        (request_row("count", node, &html! { "the pings of " (producers) }))
    }
}

fn link_requests(scenario: &PageState, node: &str) -> Html {
    // Scripts find the fields of the first node by their plain names.
    let id = |name: &str| if node == scenario.nodes()[0] { name.to_owned() } else { format!("{name}-{node}") };
    let field = |name: &str, value: &str| {
        html! { input id=(id(name)) name=(name) value=(value) maxlength=(MAX_WORD_CHARS) aria-label=(name) autocapitalize="none"; }
    };
    let echo = |name: &str, value: &str| html! { b data-echo=(name) { (value) } };

    let page = unused_page(scenario);
    let links = recent_links(scenario);
    let link_choice = html! {
        select id=(id("link")) name="link" aria-label="link" { @for link in &links { option { (link) } } }
    };
    let last_alias = scenario.requests().rev().find_map(|request| match request {
        Request::Claim { alias, .. } => Some(alias.as_str()),
        _ => None,
    });

    html! {
        (request_row("create", node, &html! { "a short link to " (field("page", &page)) }))
        @if let Some(link) = links.first() {
            (request_row("read", node, &html! { "the link " (link_choice) }))
            (request_row("update", node, &html! { (echo("link", link)) " to " (echo("page", &page)) }))
        }
        @if scenario.systems.iter().any(|system| system.offers.contains(&Offer::Claim)) {
            @let alias = field("alias", last_alias.unwrap_or("lunch"));
            (request_row("claim", node, &html! { "alias " (alias) " for " (echo("page", &page)) }))
        }
    }
}

fn unused_page(scenario: &PageState) -> String {
    let used_pages: BTreeSet<&str> = scenario.requests().filter_map(Request::page).collect();
    let numbered_pages = (1..=used_pages.len()).map(|number| format!("page{number}"));
    let mut pages = PAGES.map(str::to_owned).into_iter().chain(numbered_pages);
    pages.find(|page| !used_pages.contains(page.as_str())).expect("there are more candidates than used pages")
}

/// Returns every short link, starting with the link of the latest request.
fn recent_links(scenario: &PageState) -> Vec<String> {
    let saved_ops = scenario.saved.iter().flat_map(|saved| saved.plan.setup.iter().cloned());
    let ops: Vec<Op> = saved_ops.chain(scenario.requests().map(|request| request.to_op("", 0))).collect();

    let mut seen = BTreeSet::new();
    ops.iter().rev().map(Op::key).filter(|link| seen.insert(*link)).map(str::to_owned).collect()
}
