//! Tests that reports escape text from untrusted files, and that their size stays bounded for large runs.

use super::*;
use crate::report::rendering::page::SCRIPTS;

/// Removes the report's built-in scripts from `page`.
fn without_scripts(page: &str) -> String {
    SCRIPTS.iter().fold(page.to_owned(), |page, script| page.replacen(&format!("<script>{script}</script>"), "", 1))
}

/// URLs that would be interpreted as markup, code or terminal commands if they were not escaped.
const MALICIOUS_URLS: [&str; 6] = [
    "http://x/\"><script>alert(1)</script></svg></style>|`[a](b)",
    "javascript:alert(1)//\"'><img src=x onerror=alert(1)>",
    "http://x/' onmouseover='alert(1)",
    "http://x/</title></textarea><iframe src=http://x>",
    "http://x/&lt;script&gt;&#x3c;a href=javascript:x&#x3e;",
    "http://x/\u{1b}]0;owned\u{7}\u{1b}[31mred",
];

#[test]
fn escapes_values_from_the_history() {
    for url in MALICIOUS_URLS {
        let sample = invalid_run(url);
        let page = sample.html();
        let stripped_page = without_scripts(&page);
        for markup in ["<script", "<img", "<iframe"] {
            assert!(!stripped_page.contains(markup), "{markup} of {url:?} is in the page");
        }
        assert!(attribute_values(&page, "onmouseover").is_empty() && attribute_values(&page, "onerror").is_empty());
        let is_allowed_link = |target: &&str| {
            target.starts_with('#') || target.starts_with(crate::report::rendering::sections::model::MODELS_URL)
        };
        assert!(attribute_values(&page, "href").iter().all(is_allowed_link), "{url:?} is followed");
        for tag in ["svg", "title", "style", "a"] {
            let (open_tag, close_tag) = (format!("<{tag}"), format!("</{tag}>"));
            let open_count =
                page.matches(&format!("{open_tag} ")).count() + page.matches(&format!("{open_tag}>")).count();
            assert_eq!(open_count, page.matches(&close_tag).count(), "{url:?} opens or closes a {tag}");
        }
        let text = sample.report().markdown();
        assert!(!text.contains("<script") && !text.contains("<img") && !text.contains("[a](b)"), "{url:?}");
        let terminal = sample.terminal();
        assert!(terminal.chars().all(|c| c == '\n' || !c.is_control()), "{url:?} reaches the terminal");
    }
    assert!(invalid_run(MALICIOUS_URLS[0]).html().contains("&lt;script&gt;"), "the url is not shown at all");
}

/// Returns a run whose report has every figure, with `url` as an untrusted value and host name.
fn run_with_every_figure(url: &str) -> SampleRun {
    let mut sample = invalid_run(url);
    sample.recording.record = figures::log_with_one_lost_message();
    sample.recording.record.hosts = vec![url.into(), "n1".into()];
    let events = sample.recording.history.events();
    sample.recording.history =
        events.map(|event| Event { node: Some(url), time: event.time + Duration::from_secs(2), ..event }).collect();
    let hosts = vec![netsplit_nemesis::Target::Host(url.into())];
    let fault = Fault::Skew { hosts, clock: netsplit_nemesis::Skew::Jump(40) };
    sample.case.plan.schedule = vec![Step { id: 0, at_ms: 100, lasts_ms: 500, mid_sync: false, fault }];
    sample.case.plan.nodes = vec![url.into()];
    sample.case.plan.finale_nodes = vec![url.into()];
    sample.case.plan.quiet_ms = 0;
    sample.results.effects[0].fault = format!("crash {url}");
    sample.results.stats = Stats::from_history(&sample.recording.history, &[]).unwrap();
    sample
}

#[test]
fn escapes_untrusted_text_in_every_figure() {
    for url in MALICIOUS_URLS {
        let page = run_with_every_figure(url).html();
        for figure in
            ["Timeline", "Message diagram", "Outcomes", "Latency", "Availability", "Clock skew", "Final reads"]
        {
            assert!(page.contains(&format!(">{figure}")), "no {figure} of {url:?}");
        }
        let stripped_page = without_scripts(&page);
        for markup in ["<script", "<img", "<iframe"] {
            assert!(!stripped_page.contains(markup), "{markup} of {url:?} is in the page");
        }
        assert!(attribute_values(&page, "onmouseover").is_empty() && attribute_values(&page, "onerror").is_empty());
    }
}

#[test]
fn loads_no_external_resources_and_runs_only_built_in_scripts() {
    let page = invalid_run("x").html();
    assert!(
        page.contains("default-src 'none'")
            && page.contains(&crate::report::rendering::layout::content_security_policy(SCRIPTS, false))
    );
    for load_pattern in ["<link", " src=", "@import", "url(", "fetch(", "XMLHttp", "import("] {
        assert!(!page.contains(load_pattern), "{load_pattern} in the page");
    }
    assert_eq!(page.matches("<script").count(), SCRIPTS.len());
    assert!(!without_scripts(&page).contains("<script"), "the page has a script that the policy does not allow");
}

#[test]
fn stays_below_half_a_megabyte_and_reports_omissions() {
    let url = "&".repeat(5000);
    let mut events = Vec::new();
    for index in 0..4000_u64 {
        events.push((index, index % 500, Kind::Invoke, "write", Value::from(url.as_str())));
        events.push((index + 1, index % 500, Kind::Ok, "write", Value::from(url.as_str())));
    }
    let history = build_history(&events);
    let large_evidence = Evidence {
        operations: (0..8000).collect(),
        steps: vec![url.clone(); 500],
        legal: vec![url.clone(); 500],
        ..stale_read_evidence(&url)
    };
    let mut results = build_results(&history, Overall::Invalid, Verdict::Invalid(vec![large_evidence; 200]));
    let effect = Effect { fault: "cut ".repeat(500), ..results.effects[0].clone() };
    results.effects = vec![effect; 10_000];
    let page = SampleRun::new(history, results).html();
    assert!(page.len() <= 500_000, "{} bytes", page.len());
    assert!(
        page.contains("Another 195 are in results.json") && page.contains("Not shown") && page.contains("Rows omitted")
    );
}

#[test]
fn every_link_stays_on_the_page_and_has_a_target() {
    for page in [invalid_run("http://a").html(), valid_run().html()] {
        let is_model_link = |target: &&str| target.starts_with(crate::report::rendering::sections::model::MODELS_URL);
        for target in attribute_values(&page, "href").into_iter().filter(|target| !is_model_link(target)) {
            let id = target.strip_prefix('#').expect("a link that leaves the page");
            assert_eq!(page.matches(&format!(" id=\"{id}\"")).count(), 1, "{target} must have exactly one target");
        }
        let mut ids = attribute_values(&page, "id");
        let id_count = ids.len();
        ids.sort_unstable();
        ids.dedup();
        assert_eq!(ids.len(), id_count, "duplicate id");
    }
}
