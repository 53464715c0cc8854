//! What comes from an untrusted file stays text, and no run is too large to be described.

use super::*;
use crate::page::SCRIPTS;

/// A page without the scripts that are its own.
fn without_scripts(page: &str) -> String {
    SCRIPTS.iter().fold(page.to_owned(), |page, script| page.replacen(&format!("<script>{script}</script>"), "", 1))
}

/// Urls that would be markup, code or a command where they are not escaped.
const HOSTILE: [&str; 6] = [
    "http://x/\"><script>alert(1)</script></svg></style>|`[a](b)",
    "javascript:alert(1)//\"'><img src=x onerror=alert(1)>",
    "http://x/' onmouseover='alert(1)",
    "http://x/</title></textarea><iframe src=http://x>",
    "http://x/&lt;script&gt;&#x3c;a href=javascript:x&#x3e;",
    "http://x/\u{1b}]0;owned\u{7}\u{1b}[31mred",
];

#[test]
fn escapes_what_comes_from_the_history() {
    for url in HOSTILE {
        let sample = invalid(url);
        let page = sample.html();
        let ours = without_scripts(&page);
        for markup in ["<script", "<img", "<iframe"] {
            assert!(!ours.contains(markup), "{markup} of {url:?} is in the page");
        }
        assert!(attributes(&page, "onmouseover").is_empty() && attributes(&page, "onerror").is_empty());
        let is_ours = |target: &&str| target.starts_with('#') || target.starts_with(crate::model::MODELS);
        assert!(attributes(&page, "href").iter().all(is_ours), "{url:?} is followed");
        for tag in ["svg", "title", "style", "a"] {
            let (opened, closed) = (format!("<{tag}"), format!("</{tag}>"));
            let opened = page.matches(&format!("{opened} ")).count() + page.matches(&format!("{opened}>")).count();
            assert_eq!(opened, page.matches(&closed).count(), "{url:?} opens or closes a {tag}");
        }
        let text = sample.report().markdown();
        assert!(!text.contains("<script") && !text.contains("<img") && !text.contains("[a](b)"), "{url:?}");
        let terminal = sample.terminal();
        assert!(terminal.chars().all(|c| c == '\n' || !c.is_control()), "{url:?} reaches the terminal");
    }
    assert!(invalid(HOSTILE[0]).html().contains("&lt;script&gt;"), "the url is not shown at all");
}

/// An untrusted run in which every figure is drawn.
fn in_every_figure(url: &str) -> Sample {
    let mut sample = invalid(url);
    sample.recording.record = figures::one_lost_message();
    sample.recording.record.hosts = vec![url.into(), "n1".into()];
    for event in &mut sample.recording.history.events {
        event.node = Some(url.into());
        event.time += Duration::from_secs(2);
    }
    let hosts = vec![netsplit_nemesis::Target::Host(url.into())];
    let fault = Fault::Skew { hosts, clock: netsplit_nemesis::Skew::Jump(40) };
    sample.case.plan.schedule = vec![Step { id: 0, at_ms: 100, lasts_ms: 500, mid_sync: false, fault }];
    sample.case.plan.nodes = vec![url.into()];
    sample.case.plan.finale_nodes = vec![url.into()];
    sample.case.plan.quiet_ms = 0;
    sample.results.effects[0].fault = format!("crash {url}");
    sample.results.stats = Stats::of(&sample.recording.history, &[]).unwrap();
    sample
}

#[test]
fn escapes_it_in_every_figure() {
    for url in HOSTILE {
        let page = in_every_figure(url).html();
        for figure in ["Timeline", "Space-time", "Outcomes", "Latency", "Availability", "Clock skew", "Final reads"] {
            assert!(page.contains(&format!(">{figure}")), "no {figure} of {url:?}");
        }
        let ours = without_scripts(&page);
        for markup in ["<script", "<img", "<iframe"] {
            assert!(!ours.contains(markup), "{markup} of {url:?} is in the page");
        }
        assert!(attributes(&page, "onmouseover").is_empty() && attributes(&page, "onerror").is_empty());
    }
}

#[test]
fn loads_nothing_and_runs_only_its_own_scripts() {
    let page = invalid("x").html();
    assert!(page.contains("default-src 'none'") && page.contains(&crate::layout::policy(SCRIPTS, false)));
    for loading in ["<link", " src=", "@import", "url(", "fetch(", "XMLHttp", "import("] {
        assert!(!page.contains(loading), "{loading} in the page");
    }
    assert_eq!(page.matches("<script").count(), SCRIPTS.len());
    assert!(!without_scripts(&page).contains("<script"), "the page has a script that the policy does not allow");
}

#[test]
fn stays_below_half_a_megabyte_and_says_what_it_leaves_out() {
    let url = "&".repeat(5000);
    let mut events = Vec::new();
    for n in 0..20_000_u64 {
        events.push((n, n % 500, Kind::Invoke, "write", Value::from(url.as_str())));
        events.push((n + 1, n % 500, Kind::Ok, "write", Value::from(url.as_str())));
    }
    let history = history(&events);
    let every = Evidence {
        operations: (0..40_000).collect(),
        steps: vec![url.clone(); 500],
        legal: vec![url.clone(); 500],
        ..evidence(&url)
    };
    let mut results = results(&history, Overall::Invalid, Verdict::Invalid(vec![every; 200]));
    let effect = Effect { fault: "cut ".repeat(500), ..results.effects[0].clone() };
    results.effects = vec![effect; 10_000];
    let page = Sample::of(history, results).html();
    assert!(page.len() <= 500_000, "{} bytes", page.len());
    assert!(
        page.contains("Another 195 are in results.json") && page.contains("Not shown") && page.contains("Rows omitted")
    );
}

#[test]
fn every_link_stays_on_the_page_and_has_a_target() {
    for page in [invalid("http://a").html(), valid().html()] {
        let models = |target: &&str| target.starts_with(crate::model::MODELS);
        for target in attributes(&page, "href").into_iter().filter(|target| !models(target)) {
            let id = target.strip_prefix('#').expect("a link that leaves the page");
            assert_eq!(page.matches(&format!(" id=\"{id}\"")).count(), 1, "{target} must have exactly one target");
        }
        let mut ids = attributes(&page, "id");
        let all = ids.len();
        ids.sort_unstable();
        ids.dedup();
        assert_eq!(ids.len(), all, "duplicate id");
    }
}
