//! Renders the controls around the diagram: the choice of designs, the toolbar and the list of steps.

use std::collections::BTreeSet;

use maud::{Html, html};
use netsplit_core::variant::describe_values;
use netsplit_runtime::system::System;
use netsplit_runtime::system::parameters::{REGION, TIMEOUT};
use netsplit_workloads::PlannedOp;
use netsplit_workloads::ping::PING;
use netsplit_workloads::retarget::RETARGET;

use super::Playground;
use super::icons::{self, Icon};
use super::scenario::{MAX_NODES, PageState, SavedRun};
use super::step::Action;
use super::wording::{describe_action, describe_op, seconds};

/// The ID of the form that every [`step_button`] submits.
const STEP_FORM: &str = "add-step";

fn hidden_fields(scenario: &PageState) -> Html {
    html! { @for (name, value) in scenario.fields() { input type="hidden" name=(name) value=(value); } }
}

/// Renders the hidden fields of a form that adds a step at `now_ms`.
pub(super) fn step_fields(scenario: &PageState, now_ms: u64) -> Html {
    html! { (hidden_fields(scenario)) input type="hidden" name="now" value=(now_ms); }
}

/// Renders a button that adds a step. The button is disabled if the step would change nothing.
pub(super) fn step_button(scenario: &PageState, id: &str, icon: Icon, label: &str, action: &Action) -> Html {
    let has_effect = match action {
        Action::Partition(side) => side.len() < scenario.hosts().len(),
        _ if action.is_repair() => scenario.ongoing_faults().iter().any(|fault| action.ends(fault)),
        _ => !scenario.has_fault(action),
    };

    html! {
        button.repair[action.is_repair()] id=(id) form=(STEP_FORM) name="do" value=(action.to_words().join("."))
            title=(describe_action(action)) disabled[!has_effect] { (icon) (label) }
    }
}

/// Renders the form that chooses the designs, their parameters and the number of nodes.
pub(super) fn render_designs(playground: &Playground, scenario: &PageState) -> Html {
    html! {
        form.designs action="/" {
            (hidden_fields(scenario))
            @if scenario.challenge.is_none() { (design_choice(playground, scenario, 0)) }
            (design_choice(playground, scenario, 1))
            button #settings-button type="button" popovertarget="settings" { "Settings" }
            button #do-choose name="do" value="choose" { "Apply" }
            (render_settings(playground, scenario))
        }
    }
}

fn render_settings(playground: &Playground, scenario: &PageState) -> Html {
    let designs = ["first-parameters", "second-parameters"].into_iter().zip(&scenario.systems);
    html! {
        div #settings popover role="dialog" aria-label="Settings" {
            div.row {
                @if scenario.challenge.is_none() && scenario.saved.is_none() {
                    label { "Nodes" select #node-count name="node-count" {
                        @for count in 1..=MAX_NODES { option selected[count == scenario.node_count] { (count) } }
                    } }
                }
                @for (field, system) in designs.skip(usize::from(scenario.challenge.is_some())) {
                    @let (design, parameters) = system.name.split_once(':').unwrap_or((system.name, ""));
                    label { "Parameters of " (design) input id=(field) name=(field) value=(parameters.replace(':', " ")); }
                }
                button name="do" value="choose" { "Apply" }
            }
            p.about { "Type parameters as name=value, separated by spaces, such as r=1 w=2." }
            dl {
                @let designs = scenario.systems.iter().filter_map(|system| playground.registry.design(system.base_name()));
                @let parameters = designs.flat_map(|design| design.parameters).filter(|parameter| parameter.name != REGION.name);
                @for parameter in parameters.chain([&TIMEOUT]) {
                    dt { (parameter.name) }
                    dd { (parameter.about.replace('`', "")) " Values: " (describe_values(parameter)) ". Default: " (parameter.default) "." }
                }
            }
        }
    }
}

fn design_choice(playground: &Playground, scenario: &PageState, position: usize) -> Html {
    let registry = &playground.registry;
    let (field, label) = [("first", "Design"), ("second", "Compare with")][position];
    let chosen = scenario.systems.get(position).map_or("", |system| system.base_name());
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
    }
}

/// Renders the buttons that concern no single host, and the player for the time up to `now_ms`.
pub(super) fn render_toolbar(scenario: &PageState, first_ms: u64, now_ms: u64) -> Html {
    let last_step_ms = scenario.steps.last().map_or(now_ms, |step| step.at_ms);
    let undo_address =
        scenario.steps.split_last().map(|(_, earlier)| scenario.with_steps(earlier.to_vec()).address("/"));

    html! {
        form.actions id=(STEP_FORM) action="/" {
            (step_fields(scenario, now_ms))
            (step_button(scenario, "do-wait", icons::HOURGLASS, "Wait 1 s", &Action::Wait))
            (step_button(scenario, "do-heal", icons::HEAL, "Heal", &Action::Heal))
            a #undo.button href=[undo_address] { (icons::UNDO) "Undo" }
        }
        div #player {
            button #back aria-label="Back" { (icons::BACK) }
            button #play aria-label="Play" { (icons::PLAY) (icons::PAUSE) }
            button #forward aria-label="Forward" { (icons::FORWARD) }
            input #time type="range" min=(first_ms) max=(now_ms) value=(now_ms) data-last-step=(last_step_ms) aria-label="Time";
            output aria-live="off" {}
        }
    }
}

/// Renders the steps, each with links that remove it or go back to it.
pub(super) fn render_steps(scenario: &PageState) -> Html {
    let steps = &scenario.steps;
    let address = |steps: Vec<_>| scenario.with_steps(steps).address("/");
    html! {
        h2 { "Your steps" }
        p.about {
            "The address of this page records every step, so you can share it. "
            @if !steps.is_empty() { a #clear href=(address(Vec::new())) { "Start over" } }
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
fn saved_steps(scenario: &PageState, saved: &SavedRun) -> Html {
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
        PageState { saved: Some(SavedRun { removed, ..saved.clone() }), ..scenario.clone() }.address("/")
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
