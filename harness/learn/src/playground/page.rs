//! Renders the playground's page from its parts.

use maud::{Html, html};

use super::challenges::{CHALLENGES, Challenge};
use super::run::DesignRun;
use super::scenario::PageState;
use super::{Playground, controls, menus, pane, wording};
use crate::lessons::playback::to_millis;
use crate::report::layout::Page;

/// The JavaScript source that animates the page, and updates it after a click.
pub const SCRIPT: &str = concat!(
    include_str!("assets/cards.js"),
    include_str!("assets/diagram.js"),
    include_str!("assets/player.js"),
    include_str!("assets/menus.js"),
    include_str!("assets/progress.js"),
    include_str!("assets/navigation.js"),
);

const STYLE: &str =
    concat!(include_str!("assets/page.css"), include_str!("assets/diagram.css"), include_str!("assets/menus.css"));

fn render_page(main: &Html) -> String {
    let header = html! {
        h1 { a href="/" { "netsplit " span { "playground" } } }
        p.about { "Break a cluster, and see what its users get." }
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

pub(super) fn render(playground: &Playground, scenario: &PageState, runs: &[DesignRun], is_solved: bool) -> String {
    let now_ms = DesignRun::now_ms(scenario, runs);
    let first_ms = scenario.saved.as_ref().map_or(scenario.start_ms(), |saved| saved.plan.start_ms);
    let is_untouched = scenario.steps.is_empty() && scenario.saved.is_none();

    render_page(&html! {
        (controls::render_designs(playground, scenario))
        (render_challenges(scenario))
        @if let Some(challenge) = scenario.challenge { (render_challenge(scenario, challenge, &runs[0], is_solved)) }
        div.panes.untouched[is_untouched].pings[scenario.is_ping_pong()] {
            @for (position, run) in runs.iter().enumerate() { (pane::render(scenario, position, run, &(first_ms..now_ms))) }
        }
        (menus::render(scenario, now_ms))
        @if !is_untouched { div.scenario { (controls::render_steps(scenario)) } }
        div.dock {
            p #error role="alert" {}
            p #latest { (describe_latest(scenario, runs, is_solved)) }
            (controls::render_toolbar(scenario, first_ms, now_ms))
        }
    })
}

fn render_challenges(scenario: &PageState) -> Html {
    html! {
        nav.challenges aria-label="Challenges" {
            ol {
                @for Challenge { name, title, .. } in &CHALLENGES {
                    @let current = scenario.challenge.filter(|challenge| challenge.name == *name).map(|_| "page");
                    li { a href=(format!("/?challenge={name}")) data-challenge=(name) aria-current=[current] { (title) } }
                }
            }
        }
    }
}

fn render_challenge(scenario: &PageState, challenge: &Challenge, run: &DesignRun, is_solved: bool) -> Html {
    let next = CHALLENGES.iter().skip_while(|other| other.name != challenge.name).nth(1);
    html! {
        section.challenge {
            h2 { "Challenge: " (challenge.title) }
            @if is_solved {
                p #solved data-challenge=(challenge.name) {
                    strong { "✓ Solved." }
                    @if let Some(step_count) = scenario.solved_after { " You did it in step " (step_count) "." }
                }
            } @else if challenge.is_cheated_by(run) {
                p { strong { "One of your faults is not allowed here." } " Remove its step." }
            }
            p.task { (challenge.task) }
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
                a href=(PageState { challenge: None, ..scenario.clone() }.address("/")) { "Leave the challenge" }
            }
        }
    }
}

/// Describes the result of the last step. On a phone, the rest of the results can be out of sight.
fn describe_latest(scenario: &PageState, runs: &[DesignRun], is_solved: bool) -> String {
    let Some(step) = scenario.steps.last() else { return "Click a node or a line in the diagram.".to_owned() };
    let mut sentences = vec![format!("{}.", wording::describe_action(&step.action))];
    for run in runs {
        let operations = run.operations();
        let response = operations
            .iter()
            .rfind(|operation| !run.is_final(operation) && to_millis(operation.invocation().time) >= step.at_ms);
        let anomalies =
            run.distinct_anomalies().map(|(_, anomaly)| format!("⚠ {}", wording::describe_anomaly(run, anomaly).0));
        let results: Vec<String> = response.map(wording::describe_response).into_iter().chain(anomalies).collect();
        if !results.is_empty() {
            sentences.push(format!("{} → {}.", run.trial.case.system.name, results.join(". ")));
        }
    }
    if is_solved {
        sentences.push("✓ Challenge solved.".to_owned());
    }
    sentences.join(" ")
}
