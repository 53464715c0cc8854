//! Tests thread interleaving on programs with a race, each of which also has a fixed variant. Each race must appear
//! within 20 seeds, and the fixed variants must never fail.

use std::path::Path;

use super::linux::build_command_line;
use super::single_node_engine;
use crate::{Engine, Event, Program};

/// The number of interleaving seeds within which each race must appear.
const MAX_SEEDS: u64 = 20;

/// Runs a program with the thread order of this seed, and returns its output. `None` selects the default order.
fn run_interleaved(program: &Program, seed: Option<u64>) -> String {
    run_interleaved_with_setup(|_| (), program, seed)
}

fn run_interleaved_with_setup(setup: impl FnOnce(&Engine), program: &Program, seed: Option<u64>) -> String {
    let (_dir, mut engine, node) = single_node_engine(1);
    setup(&engine);
    engine.interleave(node, seed).unwrap();
    engine.start(node, program).unwrap();
    let mut output = Vec::new();
    loop {
        for event in engine.run().unwrap() {
            match event {
                Event::Printed { bytes, .. } => output.extend(bytes),
                Event::Exited { .. } => return String::from_utf8(output).unwrap(),
                _ => {}
            }
        }
        let Some(next_timer) = engine.next_timer() else { return "waits for ever".to_owned() };
        engine.advance_to(next_timer);
    }
}

/// Compiles a program and checks its two variants. The racy variant must print "right" in the default order and fail in
/// some other order. The fixed variant must print "right" in every order.
fn assert_race_is_found(source_file: &str) {
    let dir = tempfile::tempdir().unwrap();
    let source_file = Path::new(env!("CARGO_MANIFEST_DIR")).join("src/tests/interleave").join(source_file);
    let command_line = build_command_line(&source_file, dir.path());
    let variant_program = |variant: &str| Program::new(&command_line[0]).args([variant]).piped_stdio();
    assert_eq!(
        run_interleaved(&variant_program("race"), None).trim(),
        "right",
        "the default order must not trigger the race"
    );
    let failing_seed =
        (0..MAX_SEEDS).find(|&seed| run_interleaved(&variant_program("race"), Some(seed)).trim() != "right");
    let seed = failing_seed.unwrap_or_else(|| panic!("none of {MAX_SEEDS} interleavings triggered the race"));
    assert_eq!(
        run_interleaved(&variant_program("race"), Some(seed)),
        run_interleaved(&variant_program("race"), Some(seed)),
        "interleaving {seed} is deterministic"
    );
    for seed in 0..MAX_SEEDS {
        assert_eq!(run_interleaved(&variant_program("mended"), Some(seed)).trim(), "right", "interleaving {seed}");
    }
}

#[test]
fn finds_a_lost_update() {
    assert_race_is_found("lost_update.c");
}

#[test]
fn finds_a_lost_wakeup() {
    assert_race_is_found("lost_wake_up.c");
}

#[test]
fn finds_broken_double_checked_locking() {
    assert_race_is_found("double_checked_lock.c");
}

#[test]
fn a_parents_breakpoints_do_not_kill_its_children() {
    assert_correct_in_every_interleaving("children.c");
}

#[test]
fn breakpoints_do_not_change_program_results() {
    assert_correct_in_every_interleaving("misleading.c");
}

#[test]
fn the_watchdog_does_not_change_the_interleaving() {
    let dir = tempfile::tempdir().unwrap();
    let source = Path::new(env!("CARGO_MANIFEST_DIR")).join("src/tests/interleave/slow_calls.c");
    let command_line = build_command_line(&source, dir.path());
    let slow_calls_program = Program::new(&command_line[0]).piped_stdio();
    for seed in 0..4 {
        let interrupted_output =
            run_interleaved_with_setup(|engine| engine.watchdog.inject_interrupts(), &slow_calls_program, Some(seed));
        assert_eq!(interrupted_output, run_interleaved(&slow_calls_program, Some(seed)), "interleaving {seed}");
    }
}

fn assert_correct_in_every_interleaving(source_file: &str) {
    let dir = tempfile::tempdir().unwrap();
    let source_file = Path::new(env!("CARGO_MANIFEST_DIR")).join("src/tests/interleave").join(source_file);
    let command_line = build_command_line(&source_file, dir.path());
    for seed in 0..MAX_SEEDS {
        assert_eq!(
            run_interleaved(&Program::new(&command_line[0]).piped_stdio(), Some(seed)).trim(),
            "right",
            "interleaving {seed}"
        );
    }
}
