//! The lessons in a real browser: a reader moves the time, answers, and makes a choice, and what is shown is what the runs did.

use std::path::Path;
use std::time::Duration;

use netsplit::capsule::Capsule;
use netsplit::checker::Kind;
use netsplit::pipeline::Trial;
use netsplit::registry::Registry;
use netsplit::systems::node::monitor::states::Says;

use crate::chromium::Chromium;
use crate::program::{ended_with, netsplit};

/// The run of a lesson, done again from the file that the lesson names.
fn run(out: &Path, name: &str) -> Trial {
    let file = out.join(format!("lessons/runs/{name}.json"));
    let (_, case) = Capsule::read(&file, &Registry::builtin()).expect("the lesson's capsule is readable");
    Trial::of(case).expect("the run needs no installed programs")
}

/// What the last read was answered: `soup` for `https://example.com/soup`.
fn last_answer(trial: &Trial) -> String {
    let read = |event: &&netsplit::checker::Event| event.kind == Kind::Ok && &*event.f == "read";
    let answer = trial.recording.history.events.iter().rfind(read).expect("a read succeeded");
    last_part(answer.value.as_text().expect("the value is a URL"))
}

fn last_part(url: &str) -> String {
    url.rsplit('/').next().unwrap_or_default().to_owned()
}

/// What a node has at a time, by its own word.
fn stored(trial: &Trial, node: &str, at: Duration) -> Option<String> {
    let of_node = trial.recording.states.iter().filter(|state| &*state.node == node && state.at <= at);
    let mut held = of_node.filter_map(|state| match &state.says {
        Says::Holds(key, value) if key == "link:lunch" || key == "lunch" => Some(value),
        _ => None,
    });
    held.next_back().cloned().flatten().map(|url| last_part(&url))
}

fn shown(browser: &mut Chromium, host: &str) -> String {
    let value = browser.value(&format!("document.querySelector('#player [data-host={host}] .value')?.textContent"));
    value.as_str().unwrap_or_default().to_owned()
}

#[test]
fn a_lesson_shows_what_its_runs_did_under_the_slider_and_after_a_choice() {
    let mut browser = Chromium::start();
    let folder = tempfile::tempdir().unwrap();
    let out = folder.path();
    ended_with(0, netsplit().args(["matrix", "--lessons", "--out"]).arg(out));
    let (first, sooner) = (run(out, "failover"), run(out, "failover-sooner"));
    browser.open(&format!("file://{}", out.join("index.html").display()));
    browser.click("ol.course li:nth-child(2) a");
    browser.wait_for("Page.loadEventFired");

    // the question, answered in the picture
    for _ in 0..4 {
        browser.click("#player .next");
    }
    assert_eq!(shown(&mut browser, "n1"), "pizza");
    assert!(browser.says("document.querySelector('.stage').matches('.covered')"), "the diagram reveals the answer");
    browser.click("#player [data-host=n1]");
    assert!(browser.says("document.querySelector('.reply').textContent.startsWith('Correct.')"));

    // the middle of the slider is some time in the run
    browser.click("#player input[type=range]");
    let time = browser.value("parseFloat(document.querySelector('#player output').textContent)").as_f64().unwrap();
    for node in ["n1", "n2", "n3"] {
        let stored = stored(&first, node, Duration::from_secs_f64(time)).expect("every node has a lunch");
        assert_eq!(shown(&mut browser, node), stored, "{node} at {time} s");
    }

    // a choice is another run, with another end
    let answers = [last_answer(&first), last_answer(&sooner)];
    assert_ne!(answers[0], answers[1]);
    for (take, answer) in answers.iter().enumerate() {
        browser.click(&format!(".takes [data-take='{take}']"));
        let mut steps = 0;
        while browser
            .says("document.querySelector('#player input').value !== document.querySelector('#player input').max")
        {
            browser.click("#player .next");
            steps += 1;
            assert!(steps < 30, "the run does not end");
        }
        assert_eq!(shown(&mut browser, "Ann"), *answer, "run {take}");
    }
    assert_eq!(browser.complaints, Vec::<String>::new());
}

#[test]
fn a_lesson_is_whole_without_scripts() {
    let mut browser = Chromium::start();
    let folder = tempfile::tempdir().unwrap();
    let out = folder.path();
    ended_with(0, netsplit().args(["matrix", "--lessons", "--out"]).arg(out));
    browser.without_scripts(true);
    browser.open(&format!("file://{}", out.join("lessons/failover.html").display()));
    assert!(browser.says("document.querySelector('#player').offsetParent === null"), "the empty player is visible");
    let told = browser.value("document.querySelector('.told').innerText");
    let told = told.as_str().expect("innerText is a string");
    assert!(told.contains("n1 answers Ann: soup.") && told.contains("n1 answers Ann: pizza."), "{told}");
    assert!(browser.says("document.querySelectorAll('.told .stage').length >= 4"), "diagrams are missing");
}
