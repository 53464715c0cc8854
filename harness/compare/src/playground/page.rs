//! Renders the playground's page from its parts.

use maud::{Markup, html};

use super::challenges::{CHALLENGES, Challenge};
use super::run::DesignRun;
use super::scenario::Scenario;
use super::{Playground, controls, pane, wording};
use crate::lessons::playback::to_millis;
use crate::report::layout::Page;

/// The JavaScript source that animates the page, and updates it after a click.
pub const SCRIPT: &str = concat!(include_str!("../lessons/stage.js"), include_str!("playground.js"));

const STYLE: &str = concat!(include_str!("../lessons/lesson.css"), include_str!("playground.css"));

fn render_page(main: &Markup) -> String {
    let header = html! {
        h1 { "netsplit playground" }
        p.about { "Send requests to a simulated cluster, break it, and see what its users get." }
    };
    let page = Page { title: "netsplit playground", style: STYLE, scripts: &[SCRIPT], allows_forms: true };
    page.render(Some("playground"), &header, main)
}

pub(super) fn render_error(message: &str) -> String {
    render_page(&html! {
        p #error role="alert" { (message) }
        p { a href="/" { "Start with an empty scenario" } }
    })
}

pub(super) fn render(playground: &Playground, scenario: &Scenario, runs: &[DesignRun]) -> String {
    let now_ms = DesignRun::now_ms(scenario, runs);
    let first_ms = scenario.saved.as_ref().map_or(scenario.start_ms(), |saved| saved.plan.start_ms);
    let last_step_ms = scenario.steps.last().map_or(now_ms, |step| step.at_ms);
    render_page(&html! {
        (render_challenges(scenario))
        @if let Some(challenge) = scenario.challenge { (render_challenge(scenario, challenge, &runs[0])) }
        (controls::render_designs(playground, scenario))
        div.layout {
            div.side {
                (controls::render_actions(scenario, now_ms))
                (controls::render_steps(scenario))
            }
            div #player {
                div.controls {
                    button #back type="button" { "Back" }
                    button #play type="button" { "Play" }
                    button #forward type="button" { "Forward" }
                    div.time {
                        input #time type="range" min=(first_ms) max=(now_ms) value=(now_ms) data-last-step=(last_step_ms) aria-label="Time";
                        output {}
                    }
                }
                div.panes {
                    @for (position, run) in runs.iter().enumerate() { (pane::render(scenario, position, run, &(first_ms..now_ms))) }
                }
            }
        }
        div.status {
            p #error role="alert" {}
            p #latest { (describe_latest(scenario, runs)) }
        }
    })
}

fn render_challenges(scenario: &Scenario) -> Markup {
    html! {
        nav.challenges aria-label="Challenges" {
            details #challenges open[scenario.challenge.is_none() && scenario.steps.is_empty() && scenario.saved.is_none()] {
                summary { "Challenges" }
                ol { @for challenge in &CHALLENGES { li { a href=(format!("/?challenge={}", challenge.name)) { (challenge.title) } } } }
            }
        }
    }
}

fn render_challenge(scenario: &Scenario, challenge: &Challenge, run: &DesignRun) -> Markup {
    let is_solved = challenge.is_solved_by(run);
    let next = CHALLENGES.iter().skip_while(|other| other.name != challenge.name).nth(1);
    html! {
        section.challenge {
            h2 { "Challenge: " (challenge.title) }
            p { (challenge.task) " " (challenge.caveat().unwrap_or_default()) }
            @if challenge.is_cheated_by(run) { p { strong { "One of your faults is not allowed here." } " Remove its step." } }
            @if is_solved { p #solved { strong { "✓ Solved." } " The checkers found the anomaly." } }
            details.kept id=(format!("hint-{}", challenge.name)) { summary { "Hint" } p { (challenge.hint) } }
            details.kept id=(format!("solution-{}", challenge.name)) {
                summary { "Solution" }
                p {
                    (challenge.explanation) " "
                    a #solve href=(format!("{}&do=solve", scenario.address("/"))) {
                        @if challenge.is_possible { "Load the solution's steps" } @else { "Load an attempt" }
                    }
                }
            }
            p.about {
                @if let Some(next) = next { a href=(format!("/?challenge={}", next.name)) { "Next challenge" } " · " }
                a href=(Scenario { challenge: None, ..scenario.clone() }.address("/")) { "Leave the challenge" }
            }
        }
    }
}

/// Describes the result of the last step. On a phone, the rest of the results can be out of sight.
fn describe_latest(scenario: &Scenario, runs: &[DesignRun]) -> String {
    let Some(step) = scenario.steps.last() else { return String::new() };
    let mut sentences = vec![format!("{}.", wording::describe_action(&step.action))];
    for run in runs {
        let operations = run.operations();
        let response = operations
            .iter()
            .rfind(|operation| !run.is_final(operation) && to_millis(operation.invocation.time) >= step.at_ms);
        let anomalies =
            run.distinct_anomalies().map(|(_, anomaly)| format!("⚠ {}", wording::describe_anomaly(run, anomaly).0));
        let results: Vec<String> = response.map(wording::describe_response).into_iter().chain(anomalies).collect();
        if !results.is_empty() {
            sentences.push(format!("{} → {}.", run.trial.case.system.name, results.join(". ")));
        }
    }
    if scenario.challenge.is_some_and(|challenge| challenge.is_solved_by(&runs[0])) {
        sentences.push("✓ Challenge solved.".to_owned());
    }
    sentences.join(" ")
}
