//! Renders a campaign's results as one self-contained HTML page.

use maud::{Html, html};

use super::coverage::CoverageTable;
use super::next_steps::{self, SuspectRange};
use super::summary;
use crate::findings::Finding;
use crate::findings::assessments::{self, Assessments};
use crate::findings::outcome::Outcome;
use crate::findings::triggers::{OtherTriggers, describe_trigger};
use crate::regressions::RegressionStatus;
use crate::report::format_count;
use crate::report::layout::{Page, render_inline_code};
use crate::report::table::Table;

const STYLE: &str = "h3, li, p { overflow-wrap: anywhere } h3 .badge { font-size: .8em }
pre { white-space: pre-wrap; overflow-wrap: anywhere }
table:not(.numbers) tbody th { white-space: normal }
.trend { display: flex; gap: 3px; align-items: end; height: 7rem; margin: 1rem 0 .3rem }
.trend div { flex: 0 1 2rem; min-width: 0; text-align: center; font-size: .75rem }
.trend span { display: block; min-height: 2px; background: currentColor; opacity: .55 }";

/// Returns the contents of `index.html`.
pub(crate) fn render(
    outcome: &Outcome,
    triggers: &OtherTriggers,
    assessments: &Assessments,
    coverage: &[CoverageTable],
) -> String {
    let title = format!("netsplit {}", outcome.campaign.title());
    let header = html! {
        h1 { (title) }
        p {
            span class=(format!("badge {}", outcome.verdict)) { (outcome.describe()) }
            " " (outcome.date) ", " (format_count(outcome.runs.runs(), "run")) ", seeds " (outcome.campaign.format_seeds())
            @if let Some(commit) = &outcome.commit { ", commit " code { (next_steps::abbreviate_commit(commit)) } }
        }
    };
    let main = html! {
        ul { @for reason in &outcome.reasons { li { (render_inline_code(reason)) } } }
        @for warning in outcome.warnings() { p.note { (render_inline_code(&warning)) } }
        h2 { "Findings" }
        @if outcome.findings.is_empty() { p { "No run failed." } }
        @for finding in &outcome.findings { (render_finding(finding, outcome, triggers)) }
        @if let Some(diff) = &outcome.since {
            @for change in &diff.unclear {
                h3 { span.badge { "unclear" } " " (change.finding) }
                p { (render_inline_code(change.why.as_deref().unwrap_or_default())) }
            }
            @for title in diff.unchecked() {
                h3 { span.badge { "open" } " " (title) }
                p { "The finding was " (summary::NOT_RECHECKED) "." }
            }
            @for change in &diff.gone {
                h3 { span.badge.valid { "fixed" } " " (change.finding) }
                p { "The failing runs from " (diff.date) " and their variations now pass." }
            }
        }
        @if !outcome.regressions.is_empty() {
            h2 { "Regression tests" }
            ul { @for test in &outcome.regressions {
                @let status = if test.kept == RegressionStatus::Differs { RegressionStatus::Same } else { test.kept };
                li { strong { (status.label()) } " " code { (test.file) } " " (render_inline_code(&test.why)) }
            } }
        }
        h2 { "Coverage" }
        @if let Some(session) = &assessments.session { p { "Ended: " (session.describe(&outcome.campaign)) "." } }
        @for message in assessments.skipped() { p.note { "Skipped: " (render_inline_code(message)) } }
        @if let Some(text) = assessments.scenarios.describe() { p { "Covered " (render_inline_code(&text)) "." } }
        @for (system, assessment) in assessments.of_systems(outcome) {
            h3 { (system) }
            ul { @for line in assessments::describe(assessment) { li { (line) } } }
        }
        @for (heading, method, table) in coverage { h3 { (heading) } (render_table(heading, table)) p.note { (method) } }
        @if outcome.nights.len() > 1 { (render_trend(outcome)) }
    };
    Page { title: &title, style: STYLE, scripts: &[], allows_forms: false }.render(None, &header, &main)
}

fn render_finding(finding: &Finding, outcome: &Outcome, triggers: &OtherTriggers) -> Html {
    let title = finding.title();
    let ongoing = outcome.since.iter().flat_map(|diff| &diff.still).find(|change| change.finding == title);
    let new = outcome.since.iter().flat_map(|diff| &diff.new).find(|change| change.finding == title);
    let fix_date = new.and_then(|change| change.since.as_ref());
    let status = match (ongoing, fix_date) {
        (Some(_), _) => "ongoing",
        (None, Some(_)) => "reappeared",
        (None, None) => "new",
    };
    let known_issue = outcome.known_issue_for(finding);
    html! {
        h3 { span.badge.invalid[known_issue.is_none()] { (status) } " " (finding.signature) }
        @if let Some(shrunk) = &finding.shrunk { p { "In the shrunk run, " (render_inline_code(&shrunk.summary)) } }
        p.note {
            "In this campaign, " (finding.describe_frequency()) "."
            @if let Some(date) = ongoing.and_then(|change| change.since.as_ref()) { " First seen on " (date) "." }
            @if let Some(date) = fix_date { " It reappeared after a fix on " (date) "." }
            @if let Some(issue) = known_issue { " Known issue until " (issue.accepted.until) ": " (issue.accepted.reason) }
        }
        ul {
            li { "Under " (finding.faults()) (report_link(finding)) }
            @for trigger in triggers.of(finding, outcome) { li { "Also under " (describe_trigger(trigger)) (report_link(trigger)) } }
        }
        @if let Some(range) = SuspectRange::find(finding, &outcome.nights) {
            p { (render_inline_code(&range.describe())) }
            ul { @for commit in range.commits() { li { (commit) } } }
        }
        p { (render_inline_code(next_steps::INSTRUCTIONS)) }
        pre tabindex="0" { code { (next_steps::commands(finding, outcome)) } }
    }
}

/// The name of the directory can come from a downloaded file, so `./` keeps it from being a URL.
fn report_link(trigger: &Finding) -> Html {
    html! { @if let Some(dir) = &trigger.folder { ": " a href=(format!("./{dir}/report.html")) { "report" } } }
}

fn render_trend(outcome: &Outcome) -> Html {
    let max_findings = outcome.nights.iter().map(|night| night.findings).fold(1, u64::max);
    html! {
        h2 { "Trend" }
        div.trend aria-hidden="true" { @for night in &outcome.nights {
            div title=(night.date) { (night.findings) span style=(format!("height: {}px", night.findings.saturating_mul(80) / max_findings)) {} }
        } }
        p.note { "The number of findings in each campaign, from the oldest to the newest." }
        (render_table("Recent campaigns", &summary::history_table(outcome)))
    }
}

fn render_table(label: &str, table: &Table) -> Html {
    html! {
        div.scroll tabindex="0" role="region" aria-label=(label) { table.numbers[table.head.len() > 3] {
            thead { tr { @for heading in &table.head { th scope="col" { (heading) } } } }
            tbody { @for row in &table.rows { tr { th scope="row" { (row[0]) } @for cell in &row[1..] { td { (cell) } } } } }
        } }
    }
}
