//! Races between two threads, each with its mended twin: the races show within twenty draws, the twins never fail.

use std::path::Path;

use super::linux::ready_to_run;
use super::single;
use crate::{Engine, Event, Program};

/// The most draws that a race may need.
const DRAWS: u64 = 20;

/// What the program prints when its threads run in the order of this draw.
fn printed(program: &Program, draw: Option<u64>) -> String {
    printed_after(|_| (), program, draw)
}

fn printed_after(prepare: impl FnOnce(&Engine), program: &Program, draw: Option<u64>) -> String {
    let (_folder, mut engine, node) = single(1);
    prepare(&engine);
    engine.interleave(node, draw).unwrap();
    engine.start(node, program).unwrap();
    let mut printed = Vec::new();
    loop {
        for event in engine.run().unwrap() {
            match event {
                Event::Printed { bytes, .. } => printed.extend(bytes),
                Event::Exited { .. } => return String::from_utf8(printed).unwrap(),
                _ => {}
            }
        }
        let Some(next) = engine.next_timer() else { return "waits for ever".to_owned() };
        engine.advance_to(next);
    }
}

/// The program of this source prints "right" in the usual order. In others it does not always if it has a race, and does if it is mended.
fn check(source: &str) {
    let folder = tempfile::tempdir().unwrap();
    let source = Path::new(env!("CARGO_MANIFEST_DIR")).join("src/tests/interleave").join(source);
    let program = ready_to_run(&source, folder.path());
    let program = |mended: &str| Program::new(&program[0]).args([mended]).talks();
    assert_eq!(printed(&program("race"), None).trim(), "right", "the default order must not trigger the race");
    let wrong = (0..DRAWS).find(|&draw| printed(&program("race"), Some(draw)).trim() != "right");
    let draw = wrong.unwrap_or_else(|| panic!("none of {DRAWS} interleavings triggered the race"));
    assert_eq!(
        printed(&program("race"), Some(draw)),
        printed(&program("race"), Some(draw)),
        "interleaving {draw} is deterministic"
    );
    for draw in 0..DRAWS {
        assert_eq!(printed(&program("mended"), Some(draw)).trim(), "right", "interleaving {draw}");
    }
}

#[test]
fn an_update_is_lost_between_a_read_and_a_write() {
    check("lost_update.c");
}

#[test]
fn a_wake_up_is_lost_before_the_wait() {
    check("lost_wake_up.c");
}

#[test]
fn a_double_checked_lock_shows_what_is_half_made() {
    check("double_checked_lock.c");
}

#[test]
fn no_child_dies_of_a_breakpoint_of_its_parent() {
    is_always_right("children.c");
}

#[test]
fn no_breakpoint_changes_what_a_program_computes() {
    is_always_right("misleading.c");
}

#[test]
fn the_watchdog_does_not_change_where_threads_are_held_up() {
    let folder = tempfile::tempdir().unwrap();
    let source = Path::new(env!("CARGO_MANIFEST_DIR")).join("src/tests/interleave/slow_calls.c");
    let program = ready_to_run(&source, folder.path());
    let program = Program::new(&program[0]).talks();
    for draw in 0..4 {
        let disturbed = printed_after(|engine| engine.watchdog.disturb(), &program, Some(draw));
        assert_eq!(disturbed, printed(&program, Some(draw)), "interleaving {draw}");
    }
}

fn is_always_right(source: &str) {
    let folder = tempfile::tempdir().unwrap();
    let source = Path::new(env!("CARGO_MANIFEST_DIR")).join("src/tests/interleave").join(source);
    let program = ready_to_run(&source, folder.path());
    for draw in 0..DRAWS {
        assert_eq!(printed(&Program::new(&program[0]).talks(), Some(draw)).trim(), "right", "interleaving {draw}");
    }
}
