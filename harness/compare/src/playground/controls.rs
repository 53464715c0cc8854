//! Renders the forms that change a scenario, and the list of its steps.

use std::collections::BTreeSet;

use maud::{Markup, html};
use netsplit_core::variant::{describe_values, split_name};
use netsplit_runtime::system::parameters::{REGION, TIMEOUT};
use netsplit_runtime::system::{Offer, System};
use netsplit_workloads::ping::PING;
use netsplit_workloads::retarget::RETARGET;
use netsplit_workloads::{Op, PlannedOp};

use super::Playground;
use super::scenario::{MAX_NODES, SavedRun, Scenario};
use super::step::{Action, MAX_WORD_CHARS, Request};
use super::wording::{describe_action, describe_op, seconds};
use crate::lessons::playback::display_name;

/// The pages that the form suggests, in this order.
const PAGES: [&str; 8] = ["soup", "pizza", "bread", "salad", "rice", "curry", "pasta", "cake"];

fn hidden_fields(scenario: &Scenario) -> Markup {
    html! { @for (name, value) in scenario.fields() { input type="hidden" name=(name) value=(value); } }
}

fn button(command: &str, label: &str, is_enabled: bool) -> Markup {
    html! { button id=(format!("do-{command}")) name="do" value=(command) disabled[!is_enabled] { (label) } }
}

/// Renders a group of radio buttons or checkboxes, one for each host.
fn host_choice(legend: &str, field: &str, input_type: &str, hosts: &[String]) -> Markup {
    html! {
        fieldset.hosts {
            legend { (legend) }
            @for (index, host) in hosts.iter().enumerate() {
                label {
                    input.kept id=(format!("{field}-{host}")) type=(input_type) name=(field) value=(host) checked[index == 0 && input_type == "radio"];
                    (display_name(host))
                }
            }
        }
    }
}

/// Renders the form that chooses the designs, their parameters and the number of nodes.
pub(super) fn render_designs(playground: &Playground, scenario: &Scenario) -> Markup {
    html! {
        form.designs action="/" {
            (hidden_fields(scenario))
            @if scenario.challenge.is_none() { (design_choice(playground, scenario, 0)) }
            (design_choice(playground, scenario, 1))
            @if scenario.challenge.is_none() && scenario.saved.is_none() {
                label { "Nodes" select #node-count name="node-count" {
                    @for count in 1..=MAX_NODES { option selected[count == scenario.node_count] { (count) } }
                } }
            }
            (button("choose", "Apply", true))
        }
        details #parameters.kept {
            summary { "Parameters of these designs" }
            p.about { "Type them as name=value, separated by spaces, such as r=1 w=2." }
            dl {
                @let designs = scenario.systems.iter().filter_map(|system| playground.registry.design(split_name(system.name).0));
                @let parameters = designs.flat_map(|design| design.parameters).filter(|parameter| parameter.name != REGION.name);
                @for parameter in parameters.chain([&TIMEOUT]) {
                    dt { (parameter.name) }
                    dd { (parameter.about.replace('`', "")) " Values: " (describe_values(parameter)) ". Default: " (parameter.default) "." }
                }
            }
        }
    }
}

fn design_choice(playground: &Playground, scenario: &Scenario, position: usize) -> Markup {
    let registry = &playground.registry;
    let (field, label) = [("first", "Design"), ("second", "Compare with")][position];
    let (chosen, parameters) = scenario
        .systems
        .get(position)
        .map_or(("", ""), |system| system.name.split_once(':').unwrap_or((system.name, "")));
    let is_free = position == 0 && scenario.saved.is_none();
    let current_workload = scenario.workload(playground).ok();
    let workloads = if is_free { vec![&RETARGET, &PING] } else { Vec::from_iter(current_workload) };
    let fits = |system: &&&System| workloads.iter().any(|workload| registry.check_supported(workload, system).is_ok());
    let mut names: Vec<&str> = registry.systems().iter().filter(fits).map(|system| system.name).collect();
    if !chosen.is_empty() && !names.contains(&chosen) {
        names.push(chosen);
    }
    html! {
        label { (label) select id=(field) name=(field) {
            @if position > 0 { option value="" { "nothing" } }
            @for name in names { option selected[name == chosen] { (name) } }
        } }
        @if !chosen.is_empty() {
            label { "Parameters" input id=(format!("{field}-parameters")) name=(format!("{field}-parameters")) value=(parameters.replace(':', " ")) size="12"; }
        }
    }
}

/// Renders the form that adds a step at `now_ms`.
pub(super) fn render_actions(scenario: &Scenario, now_ms: u64) -> Markup {
    let workload = scenario.saved.as_ref().map(|saved| saved.plan.workload.as_str());
    html! {
        form.actions action="/" {
            (hidden_fields(scenario))
            input type="hidden" name="now" value=(now_ms);
            // The Enter key in a text field would press the first button, which may not be the intended one.
            button hidden disabled {}
            @if workload.is_none_or(|name| [PING.name, RETARGET.name].contains(&name)) {
                h2 { "Send a request" }
                (host_choice("To the node", "node", "radio", &scenario.nodes()))
                @if scenario.is_ping_pong() { (ping_requests(scenario)) } @else { (link_requests(scenario)) }
            }
            h2 { "Break something" }
            (host_choice("Select one side of a partition", "side", "checkbox", &scenario.hosts()))
            div.row { (button("partition", "Cut these off", true)) (button("heal", "Heal network and clocks", true)) }
            (host_choice("Or select a host", "host", "radio", &scenario.hosts()))
            div.row {
                (button("crash", "Crash", true)) (button("power-off", "Power off", true)) (button("restart", "Restart", true))
                (button("slow", "Slow its links", true)) (button("skew", "Skew its clock", true))
                (button("wait", "Wait 1 s", true))
            }
        }
    }
}

fn ping_requests(scenario: &Scenario) -> Markup {
    html! {
        div.row { (button("ping", "Send a ping", true)) }
        div.row {
            label { "Pings of" select #producer.kept name="producer" { @for node in scenario.nodes() { option { (node) } } } }
            (button("count", "Count", true))
        }
    }
}

fn link_requests(scenario: &Scenario) -> Markup {
    let requests = || scenario.steps.iter().filter_map(|step| step.action.request());
    let used_pages: BTreeSet<&str> = requests().filter_map(Request::page).collect();
    let pages = PAGES.map(str::to_owned).into_iter().chain((1..).map(|number| format!("page{number}")));
    let page = pages.take(1000).find(|page| !used_pages.contains(page.as_str())).unwrap_or_default();
    let saved_ops = scenario.saved.iter().flat_map(|saved| saved.plan.setup.iter().cloned());
    let ops: Vec<Op> = saved_ops.chain(requests().map(|request| request.to_op(""))).collect();
    // The link of the latest request comes first, and is therefore selected.
    let mut seen = BTreeSet::new();
    let links: Vec<&str> = ops.iter().rev().map(Op::key).filter(|link| seen.insert(*link)).collect();
    let has_aliases = scenario.systems.iter().any(|system| system.offers.contains(&Offer::Claim));
    html! {
        div.row {
            label { "New page" input #page name="page" value=(page) maxlength=(MAX_WORD_CHARS) size="7"; }
            (button("create", "Create a link to it", true))
        }
        div.row {
            label { "Link" select #link name="link" disabled[links.is_empty()] {
                @for link in &links { option { (link) } }
                @if links.is_empty() { option { "none yet" } }
            } }
            (button("read", "Read", !links.is_empty())) (button("update", "Update to the page", !links.is_empty()))
        }
        @if has_aliases {
            div.row {
                label { "Alias" input #alias.kept name="alias" value="lunch" maxlength=(MAX_WORD_CHARS) size="7"; }
                (button("claim", "Claim for the page", true))
            }
        }
    }
}

/// Renders the steps, each with links that remove it or go back to it.
pub(super) fn render_steps(scenario: &Scenario) -> Markup {
    let steps = &scenario.steps;
    let address = |steps: Vec<_>| scenario.with_steps(steps).address("/");
    html! {
        h2 { "Steps" }
        div.row {
            @if let Some((_, earlier_steps)) = steps.split_last() {
                a #undo.button href=(address(earlier_steps.to_vec())) { "Undo" }
                a #clear.button href=(address(Vec::new())) { "Start over" }
            } @else if scenario.saved.is_none() { p.about { "Each click adds a step, and the address of this page records it." } }
        }
        ol.steps {
            @if let Some(saved) = &scenario.saved { (saved_steps(scenario, saved)) }
            @for (index, step) in steps.iter().enumerate() {
                li data-sent=(step.at_ms) data-answered=(step.at_ms + if step.action == Action::Wait { super::step::WAIT_MS } else { 0 }) {
                    small { (seconds(step.at_ms)) } " " (describe_action(&step.action)) " "
                    span.edits {
                        a.remove href=(address([&steps[..index], &steps[index + 1..]].concat())) { "Remove" } " "
                        @if index + 1 < steps.len() { a.rewind href=(address(steps[..=index].to_vec())) { "Rewind to here" } }
                    }
                }
            }
        }
    }
}

/// Renders the faults and the requests of a saved run, in the order of their times.
fn saved_steps(scenario: &Scenario, saved: &SavedRun) -> Markup {
    let faults = saved.plan.schedule.iter().map(|step| {
        let hosts: Vec<String> = step.fault.targets().iter().map(ToString::to_string).collect();
        (step.at_ms, format!("Fault: {}, until {}", step.fault.describe(&hosts), seconds(step.ends_ms())))
    });
    let describe = |PlannedOp { at_ms, node, op }: &PlannedOp| {
        (*at_ms, format!("At {node}, {}", describe_op(op, scenario.is_ping_pong())))
    };
    let mut items: Vec<_> = faults.chain(saved.plan.scripts.iter().flatten().map(describe)).enumerate().collect();
    items.sort_by_key(|(_, (at_ms, _))| *at_ms);
    let toggled = |position: usize| {
        let removed = saved.removed.symmetric_difference(&BTreeSet::from([position])).copied().collect();
        Scenario { saved: Some(SavedRun { removed, ..saved.clone() }), ..scenario.clone() }.address("/")
    };
    html! {
        @for (position, (at_ms, text)) in items {
            @let is_removed = saved.removed.contains(&position);
            li data-sent=(at_ms) data-answered=(at_ms) {
                small { (seconds(at_ms)) } " " @if is_removed { del { (text) } } @else { (text) } " "
                a.edits id=(format!("saved-{position}")) href=(toggled(position)) { @if is_removed { "Restore" } @else { "Remove" } }
            }
        }
    }
}
