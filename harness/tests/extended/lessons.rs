//! Tests the interactive lessons in a real browser. The tests move the time slider, answer a question and make a
//! choice, and then check that the page matches the recorded runs.

use std::path::Path;
use std::time::Duration;

use netsplit::capsule::Capsule;
use netsplit::checker::Kind;
use netsplit::pipeline::Trial;
use netsplit::registry::Registry;
use netsplit::systems::node::monitor::states::StateChange;
use netsplit_programs::ProgramRegistry;

use crate::chromium::Chromium;
use crate::program::{netsplit, run_expecting_exit};

/// Replays the run called `name` from the lesson's capsule.
fn replay_lesson_run(out_dir: &Path, name: &str) -> Trial {
    let file = out_dir.join(format!("lessons/runs/{name}.json"));
    let (_, case) =
        Capsule::read(&file, &Registry::builtin().with_programs()).expect("the lesson's capsule is readable");
    Trial::run(case).expect("the run needs no installed programs")
}

/// Returns the last path segment of the URL that the last successful read returned, such as `soup` for
/// `https://example.com/soup`.
fn last_read_value(trial: &Trial) -> String {
    let is_successful_read = |event: &netsplit::checker::Event<'_>| event.kind == Kind::Ok && event.f == "read";
    let last_read = trial.recording.history.events().rfind(is_successful_read).expect("a read succeeded");
    last_path_segment(last_read.value.as_text().expect("the value is a URL"))
}

fn last_path_segment(url: &str) -> String {
    url.rsplit('/').next().unwrap_or_default().to_owned()
}

/// Returns the value of the `lunch` link that `node` reported storing at time `time`.
fn stored_value(trial: &Trial, node: &str, time: Duration) -> Option<String> {
    let node_states = trial.recording.states.iter().filter(|state| &*state.node == node && state.at <= time);
    let mut values = node_states.filter_map(|state| match &state.says {
        StateChange::Holds(key, value) if key == "link:lunch" || key == "lunch" => Some(value),
        _ => None,
    });
    values.next_back().cloned().flatten().map(|url| last_path_segment(&url))
}

fn displayed_value(browser: &mut Chromium, host: &str) -> String {
    let value = browser.eval(&format!("document.querySelector('#player [data-host={host}] .value')?.textContent"));
    value.as_str().unwrap_or_default().to_owned()
}

#[test]
fn lesson_matches_its_runs_after_moving_the_slider_and_making_a_choice() {
    let mut browser = Chromium::start();
    let dir = tempfile::tempdir().unwrap();
    let out_dir = dir.path();
    run_expecting_exit(0, netsplit().args(["matrix", "--lessons", "--out"]).arg(out_dir));
    let (original_run, earlier_failover_run) =
        (replay_lesson_run(out_dir, "failover"), replay_lesson_run(out_dir, "failover-sooner"));
    browser.open(&format!("file://{}", out_dir.join("index.html").display()));
    browser.click("ol.course li:nth-child(2) a");
    browser.wait_for_event("Page.loadEventFired");

    // Advance to the question, and answer it by clicking a node in the diagram.
    for _ in 0..4 {
        browser.click("#player .next");
    }
    assert_eq!(displayed_value(&mut browser, "n1"), "pizza");
    assert!(
        browser.eval_bool("document.querySelector('.stage').matches('.covered')"),
        "the diagram reveals the answer"
    );
    browser.click("#player [data-host=n1]");
    assert!(browser.eval_bool("document.querySelector('.reply').textContent.startsWith('Correct.')"));

    // Clicking the middle of the slider jumps to some time within the run.
    browser.click("#player input[type=range]");
    let time_secs = browser.eval("parseFloat(document.querySelector('#player output').textContent)").as_f64().unwrap();
    for node in ["n1", "n2", "n3"] {
        let expected =
            stored_value(&original_run, node, Duration::from_secs_f64(time_secs)).expect("every node has a lunch");
        assert_eq!(displayed_value(&mut browser, node), expected, "{node} at {time_secs} s");
    }

    // Each choice selects a different run with a different outcome.
    let final_values = [last_read_value(&original_run), last_read_value(&earlier_failover_run)];
    assert_ne!(final_values[0], final_values[1]);
    for (run_index, expected_value) in final_values.iter().enumerate() {
        browser.click(&format!(".takes [data-take='{run_index}']"));
        let mut step_count = 0;
        while browser
            .eval_bool("document.querySelector('#player input').value !== document.querySelector('#player input').max")
        {
            browser.click("#player .next");
            step_count += 1;
            assert!(step_count < 30, "the run does not end");
        }
        assert_eq!(displayed_value(&mut browser, "Ann"), *expected_value, "run {run_index}");
    }
    assert_eq!(browser.console_errors, Vec::<String>::new());
}

#[test]
fn lesson_is_complete_without_scripts() {
    let mut browser = Chromium::start();
    let dir = tempfile::tempdir().unwrap();
    let out_dir = dir.path();
    run_expecting_exit(0, netsplit().args(["matrix", "--lessons", "--out"]).arg(out_dir));
    browser.set_scripts_disabled(true);
    browser.open(&format!("file://{}", out_dir.join("lessons/failover.html").display()));
    assert!(
        browser.eval_bool("document.querySelector('#player').offsetParent === null"),
        "the empty player is visible"
    );
    let transcript = browser.eval("document.querySelector('.told').innerText");
    let transcript = transcript.as_str().expect("innerText is a string");
    assert!(
        transcript.contains("n1 answers Ann: soup.") && transcript.contains("n1 answers Ann: pizza."),
        "{transcript}"
    );
    assert!(browser.eval_bool("document.querySelectorAll('.told .stage').length >= 4"), "diagrams are missing");
}
