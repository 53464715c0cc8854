//! Renders the run of one design: its diagram, its anomalies and its history.

use std::collections::BTreeSet;
use std::ops::Range;

use maud::{Html, html};
use netsplit_checker::Operation;
use netsplit_core::judge::assessment::AnomalyClass;

use super::faults::ActiveFault;
use super::run::DesignRun;
use super::scenario::PageState;
use super::timeline::Timeline;
use super::{diagram, urls, wording};
use crate::judge::Overall;
use crate::lessons::playback::to_millis;
use crate::pipeline::Trial;
use crate::report::context::ReportContext;
use crate::report::formatting;
use crate::report::layout::render_inline_code;

/// Renders the design at `position` of the scenario. The player shows `period_ms`.
pub(super) fn render(scenario: &PageState, position: usize, run: &DesignRun, period_ms: &Range<u64>) -> Html {
    let Trial { case, results, .. } = &run.trial;
    let context = ReportContext::of_trial(&run.trial);
    let faults = ActiveFault::all(&context);
    let timeline = Timeline::new(&context, &faults, period_ms);
    let link = |path: &str| format!("{}&design={position}", scenario.address(path));
    let evidence: BTreeSet<u64> = run.anomalies.iter().flat_map(|anomaly| run.evidence(anomaly)).collect();
    let (final_reads, requests): (Vec<_>, Vec<_>) =
        context.operations.iter().partition(|operation| run.is_final(operation));
    let render_list = |operations: &[&Operation<'_>]| {
        html! { ol.history { @for operation in operations { (render_operation(scenario, &context, operation, evidence.contains(&operation.index()))) } } }
    };
    html! {
        section.pane data-timeline=(serde_json::to_string(&timeline).expect("it serializes")) aria-label=(case.system.name) {
            div.title {
                h2 { (case.system.name) }
                p.about { (render_inline_code(case.system.about)) }
            }
            (diagram::render(position, &case.cluster().hosts(), &faults))
            div.results {
                @for (index, anomaly) in run.distinct_anomalies() {
                    @let (name, definition) = wording::describe_anomaly(run, anomaly);
                    div.anomaly data-anomaly=(anomaly.name) {
                        p { strong { "⚠ " (name) "." } " " (definition) " " (wording::describe_keys(run, anomaly)) }
                        @if let Some(cause) = run.cause(anomaly) {
                            p.cause { b { "Cause:" } " " (render_inline_code(&urls::to_pages(&cause))) }
                        }
                        @if let Some(healing) = wording::describe_healing(run, &faults) { p.about { (healing) } }
                        p {
                            (wording::describe_status(run, anomaly)) " "
                            a href=(format!("{}&anomaly={index}", link("/report"))) target="_blank" { "Read the report" }
                        }
                    }
                }
                h3 { "History" }
                @if requests.is_empty() { (render_instructions()) }
                (render_list(&requests))
                @if !final_reads.is_empty() {
                    details.final open[final_reads.iter().any(|read| evidence.contains(&read.index()))] {
                        summary { "Final reads, if you stop here" }
                        p.about { "netsplit ends every fault, waits, and then reads at every node." }
                        (render_list(&final_reads))
                        @if final_reads.iter().any(|read| !read.is_ok()) {
                            p.about { "A node can need time to recover, so netsplit retries these reads." }
                        }
                    }
                }
                @if !context.operations.is_empty() {
                    p.about {
                        "Verdict: " b.verdict data-verdict=(results.overall.as_str()) { (name_verdict(results.overall)) }
                        (explain_verdict(run)) " "
                        a href=(link("/report")) target="_blank" { "Report" } " · "
                        a.capsule href=(link("/capsule.json")) download { "Download the replay file" } " · "
                        a href=(link("/history.jsonl")) download { "Download the history" }
                    }
                }
            }
        }
    }
}

fn render_instructions() -> Html {
    html! {
        p.about { "No request has been sent yet." }
        ol.instructions {
            li { b { "Click a node" } " to send it a request, or to crash it." }
            li { b { "Click a line" } " to cut the network there, or to slow it down." }
            li { b { "Read at another node." } " Does it know about your write?" }
        }
    }
}

/// Names a verdict. A few steps are not meant to test every guarantee, so untested guarantees are not mentioned.
fn name_verdict(overall: Overall) -> &'static str {
    match overall {
        Overall::Vacuous => "no violation so far",
        Overall::Unknown => "undecided",
        other => other.label(),
    }
}

fn explain_verdict(run: &DesignRun) -> &'static str {
    match run.trial.results.overall {
        Overall::Valid | Overall::Vacuous if !run.anomalies.is_empty() => ", because the design allows this anomaly.",
        Overall::Valid | Overall::Vacuous => ".",
        Overall::Invalid if run.anomalies.iter().all(|anomaly| anomaly.class != AnomalyClass::Bug) => {
            ", because netsplit tests for more than the design guarantees."
        }
        Overall::Invalid => ", because the run breaks the guarantee that netsplit tests.",
        Overall::Liveness => ", because a node still did not serve reads after every fault had ended.",
        Overall::Unknown => ", because netsplit cannot tell from these responses whether the guarantee holds.",
    }
}

fn render_operation(
    scenario: &PageState,
    context: &ReportContext<'_>,
    operation: &Operation<'_>,
    is_evidence: bool,
) -> Html {
    let invocation = operation.invocation();
    let request = wording::describe_request(operation.f(), invocation.key, invocation.value, scenario.is_ping_pong());
    let sent_ms = to_millis(invocation.time);
    let answered_ms = operation.completion().map_or(sent_ms, |completion| to_millis(completion.time));
    html! {
        li.evidence[is_evidence] data-sent=(sent_ms) data-answered=(answered_ms) {
            span.number { "#" (operation.index()) } " "
            @if is_evidence { span role="img" aria-label="Part of the anomaly:" { "⚠ " } }
            small { (wording::seconds(sent_ms)) } " " (operation.node()) ": " (request) " "
            b.response .(formatting::outcome_class(operation)) { "→ " (wording::describe_response(operation)) }
            @if let Some(error) = operation.completion().and_then(|completion| completion.error) {
                " " small.response { "(" (context.failure(error).map_or(error.to_owned(), |failure| failure.reason.to_string())) ")" }
            }
        }
    }
}
