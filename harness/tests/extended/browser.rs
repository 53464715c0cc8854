//! Tests the interactive controls of the HTML pages in a real browser.

use std::path::Path;

use crate::chromium::Chromium;
use crate::page_server::PageServer;
use crate::program::{netsplit, run_expecting_exit};

/// Runs the buggy variant `redis-stale-cache` and returns its HTML report.
fn generate_report(out_dir: &Path) -> String {
    let arguments =
        ["redis-stale-cache", "--workload=register", "--nemesis", "none", "--seed", "3", "--time-limit", "3s"];
    run_expecting_exit(1, netsplit().args(["run", "--no-shrink"]).args(arguments).arg("--out").arg(out_dir));
    std::fs::read_to_string(out_dir.join("redis-stale-cache-register-none-3/report.html"))
        .expect("the run has a report")
}

fn file_url(path: &Path) -> String {
    format!("file://{}", path.display())
}

/// Returns whether the center of the element that matches `selector` is inside both the window and its scroll
/// container.
fn is_in_view(browser: &mut Chromium, selector: &str) -> bool {
    browser.eval_bool(&format!(
        "(() => {{ const found = document.querySelector({selector:?});
            const box = found.querySelector('rect').getBoundingClientRect();
            const frame = found.closest('.scroll').getBoundingClientRect();
            const [x, y] = [box.x + box.width / 2, box.y + box.height / 2];
            return x >= frame.left && x <= frame.right && y >= 0 && y <= innerHeight; }})()"
    ))
}

#[test]
fn clicking_an_operation_in_the_explanation_scrolls_the_timeline_to_it() {
    let mut browser = Chromium::start();
    let out_dir = tempfile::tempdir().unwrap();
    generate_report(out_dir.path());
    browser.open(&file_url(&out_dir.path().join("redis-stale-cache-register-none-3/report.html")));
    browser.click("summary > #steps");
    // Zoom in fully so that the timeline has room to scroll.
    for _ in 0..6 {
        browser.click("section[aria-labelledby=witness] button[aria-label='Zoom in']");
    }
    let ids_script =
        "[...document.querySelectorAll('section[aria-labelledby=argument] a[data-op]')].map(a => a.dataset.op)";
    let operation_ids = browser.eval(ids_script);
    let (first_id, last_id) = (&operation_ids[0], &operation_ids[operation_ids.as_array().expect("a list").len() - 1]);
    for (operation, other_id) in [(first_id, last_id), (last_id, first_id)] {
        let (operation_id, other_id) = (operation.as_str().expect("a name"), other_id.as_str().expect("a name"));
        assert_ne!(operation_id, other_id);
        browser.click(&format!("section[aria-labelledby=argument] a[data-op='{operation_id}']"));
        assert!(is_in_view(&mut browser, &format!("#{operation_id}-bar")), "{operation_id} is not in view");
        assert!(
            browser.eval_bool(&format!("document.getElementById('{operation_id}-bar').matches('.on')")),
            "its bar is not marked"
        );
        assert!(
            browser.eval_bool(&format!("document.getElementById('{operation_id}').matches('tr.on')")),
            "its row is not marked"
        );
        assert!(
            browser.eval_bool(&format!("!document.getElementById('{other_id}-bar').matches('.on')")),
            "{other_id} is marked"
        );
        let description = browser.eval("document.getElementById('said').textContent");
        assert!(
            description.as_str().is_some_and(|description| description.starts_with("Marked in the timeline: #")),
            "{description}"
        );
    }
    assert_eq!(browser.console_errors, Vec::<String>::new());
}

#[test]
fn reader_can_reorder_operations_and_step_through_events() {
    let mut browser = Chromium::start();
    let out_dir = tempfile::tempdir().unwrap();
    generate_report(out_dir.path());
    browser.open(&file_url(&out_dir.path().join("redis-stale-cache-register-none-3/report.html")));
    browser.click("summary > #steps");
    let contradiction_js = "document.querySelector('.against').textContent";
    let initial_contradiction = browser.eval(contradiction_js);
    let operation_count =
        browser.eval("document.querySelectorAll('.orders li[data-place]').length").as_u64().expect("a number");
    // Move the read that no ordering can explain to the front, one position at a time.
    for position in (2..=operation_count).rev() {
        browser.click(&format!(".orders li:nth-child({position}) button[aria-label^=Earlier]"));
    }
    assert_ne!(browser.eval(contradiction_js), initial_contradiction, "another order has another contradiction");
    assert!(browser.eval(contradiction_js).as_str().is_some_and(|text| text.contains("completed before")));
    let caption_js = "document.querySelector('.moments caption').textContent";
    let initial_caption = browser.eval(caption_js);
    browser.click("section[aria-labelledby=events] tr[data-x]:last-child");
    assert_ne!(browser.eval(caption_js), initial_caption);
    let last_row_time_js =
        "document.querySelector('section[aria-labelledby=events] tr[data-x]:last-child').cells[0].textContent";
    assert!(
        browser.eval_bool(&format!("{caption_js}.startsWith({last_row_time_js})")),
        "the moment is not that of the row"
    );
    assert!(browser.eval_bool("document.querySelectorAll('svg .now').length >= 1"), "no figure shows the moment");
    assert_eq!(browser.console_errors, Vec::<String>::new());
}

#[test]
fn content_security_policy_blocks_and_logs_an_injected_script() {
    let mut browser = Chromium::start();
    let out_dir = tempfile::tempdir().unwrap();
    let page = generate_report(out_dir.path());
    let path = out_dir.path().join("page.html");
    let injected_script = "<script>document.title = 'the foreign script ran'</script></body>";
    std::fs::write(&path, page.replace("</body>", injected_script)).unwrap();
    browser.open(&file_url(&path));
    assert!(browser.eval_bool("document.querySelector('.tools') !== null"), "the page's own script did not run");
    assert_ne!(browser.eval("document.title"), "the foreign script ran");
    assert!(
        browser.console_errors.iter().any(|error| error.contains("Content Security Policy")),
        "{:?}",
        browser.console_errors
    );
}

/// Writes a small comparison matrix and its index to `out_dir`.
fn generate_matrix(out_dir: &Path) {
    let arguments = ["--quick", "--seeds", "0..1", "redis,redis-stale-cache", "--nemeses", "none,partition"];
    run_expecting_exit(0, netsplit().arg("matrix").args(arguments).arg("--out").arg(out_dir));
}

/// Returns the text of column `column_index` for each visible table row.
fn visible_column(browser: &mut Chromium, column_index: usize) -> Vec<String> {
    let texts = browser.eval(&format!(
        "[...document.querySelectorAll('table.sortable tbody tr')].filter(row => row.offsetParent).map(row => row.cells[{column_index}].textContent)"
    ));
    texts.as_array().expect("a list").iter().map(|text| text.as_str().expect("a text").to_owned()).collect()
}

#[test]
fn comparison_page_sorts_and_filters_rows() {
    let mut browser = Chromium::start();
    let out_dir = tempfile::tempdir().unwrap();
    generate_matrix(out_dir.path());
    browser.open(&file_url(&out_dir.path().join("matrix.html")));
    browser.click("#table + details > summary");
    let stale_cache_system = "redis-stale-cache";
    assert_eq!(visible_column(&mut browser, 0), ["redis", "redis", stale_cache_system, stale_cache_system]);
    browser.click("th:nth-child(1) button");
    browser.click("th:nth-child(1) button");
    assert_eq!(visible_column(&mut browser, 0), [stale_cache_system, stale_cache_system, "redis", "redis"]);
    assert_eq!(browser.eval("document.querySelector('th[aria-sort]').ariaSort"), "descending");
    browser.click("input[name=broken]");
    assert_eq!(
        visible_column(&mut browser, 0),
        [stale_cache_system],
        "it claims nothing under a partition, so it is not broken there"
    );
    assert!(browser.eval_bool("document.querySelectorAll('.dot.off').length >= 2"), "no dot went with its row");
    browser.click("input[name=broken]");
    browser.type_text("input[name=faults]", "NON");
    assert_eq!(visible_column(&mut browser, 1), ["none", "none"]);
    assert_eq!(browser.eval("document.getElementById('count').textContent"), "2 of 4 rows are shown");
    browser.click("tbody tr:not([hidden]) a");
    browser.wait_for_event("Page.loadEventFired");
    assert!(browser.eval_bool("document.title.startsWith('invalid: redis-stale-cache')"), "the link leads elsewhere");
    assert_eq!(browser.console_errors, Vec::<String>::new());
}

#[test]
fn index_sorts_filters_and_links_to_a_report_with_and_without_scripts() {
    let mut browser = Chromium::start();
    let out_dir = tempfile::tempdir().unwrap();
    generate_matrix(out_dir.path());
    generate_report(&out_dir.path().join("runs"));
    let server = PageServer::start("view", &[out_dir.path().as_os_str()]);
    browser.open(&server.start_url);
    let total_rows = visible_column(&mut browser, 0).len();
    assert!(total_rows >= 2);
    browser.click("th:nth-child(4) button");
    browser.click("th:nth-child(4) button");
    assert_eq!(visible_column(&mut browser, 3)[0], "3", "the largest seed is not on top");
    browser.type_text("input[name=search]", "stale-read");
    assert_eq!(visible_column(&mut browser, 0).len(), total_rows);
    browser.type_text("input[name=search]", " and nothing else");
    assert_eq!(visible_column(&mut browser, 0), [""; 0]);
    browser.open(&format!("{}?search=register&workload=register&seed=3", server.start_url));
    browser.click("tbody tr:not([hidden]) a");
    browser.wait_for_event("Page.loadEventFired");
    assert!(browser.eval_bool("document.querySelector('.tools') !== null"), "the report's script did not run");
    browser.set_scripts_disabled(true);
    browser.open(&server.start_url);
    browser.type_text("input[name=search]", "nowhere");
    browser.click("form button");
    browser.wait_for_event("Page.loadEventFired");
    assert!(visible_column(&mut browser, 0).is_empty(), "the form does nothing without scripts");
    assert_eq!(browser.console_errors, Vec::<String>::new());
    // The index also works when it is opened as a local file.
    browser.set_scripts_disabled(false);
    browser.open(&file_url(&out_dir.path().join("runs/index.html")));
    browser.type_text("input[name=search]", "redis");
    assert_eq!(visible_column(&mut browser, 0), ["redis-stale-cache"]);
    assert_eq!(browser.console_errors, Vec::<String>::new());
}
