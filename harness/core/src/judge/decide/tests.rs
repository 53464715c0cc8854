use std::time::Duration;

use netsplit_checker::data::DataType;
use netsplit_checker::facts::{Facts, Schema};
use netsplit_checker::linearizable::cas_register;
use netsplit_checker::{Actor, Event, History, Kind, Limits, Value};
use netsplit_runtime::node::rng::labeled_rng;
use netsplit_runtime::system::Level;
use netsplit_workloads::ConsistencyGuarantee;
use rand::RngExt;

use super::{Decision, Outcome, Untested, decide};
use crate::judge::contract::{Basis, Contract};
use crate::judge::durability;
use crate::model::Model;

const LINEARIZABLE: Model = Model::LINEARIZABLE;
const EVENTUAL: Model = Model::Consistency(Level::Eventual);
const DURABLE: Model = Model::Durable;

const EARLY: &str = "every fault ended before the load had an effect";
const LATE: &str = "no response after a fault could have shown a violation";

/// Builds a history from steps such as `write x 1`, `read x nil` and `crash`. The final reads follow the `|`. An operation
/// times out if it ends with `?`, and overlaps the next one if it ends with `&`. `read@n1` names a node.
fn parse(text: &str) -> (History, Option<u64>) {
    let mut history = History::default();
    let mut final_from = None;
    let text = text.replace('|', ",|,");
    let mut open = Vec::new();

    for (process, step) in (0..).zip(text.split(',').map(str::trim)) {
        let words: Vec<&str> = step.trim_end_matches(['?', '&']).split_whitespace().collect();
        match words[..] {
            [] => {}
            ["|"] => final_from = Some(history.len() as u64),
            [name] => push(&mut history, Actor::Other("nemesis"), Kind::Info, name, &Value::Nil, &Value::Nil),
            [f, key, value] => {
                let value = value.parse().map_or(Value::Nil, Value::Int);
                let argument = if f.starts_with("read") { Value::Nil } else { value.clone() };
                let outcome = if step.ends_with('?') { Kind::Info } else { Kind::Ok };
                push(&mut history, Actor::Process(process), Kind::Invoke, f, &key.into(), &argument);
                open.push((process, outcome, f, key, value));
                if !step.ends_with('&') {
                    for (process, outcome, f, key, value) in open.drain(..) {
                        push(&mut history, Actor::Process(process), outcome, f, &key.into(), &value);
                    }
                }
            }
            _ => panic!("unknown step: {step}"),
        }
    }

    (history, final_from)
}

/// Appends an event whose name is `f` or `f@node`.
fn push(history: &mut History, process: Actor<'_>, kind: Kind, name: &str, key: &Value, value: &Value) {
    let (f, node) = name.split_once('@').map_or((name, None), |(f, node)| (f, Some(node)));
    history.push(Event { index: history.len() as u64, node, key, value, ..Event::new(process, kind, f) });
}

/// The inputs of [`decide`] that are not in the history.
#[derive(Default)]
struct Terms {
    contract: Contract,
    shortfall: Option<&'static str>,
    limits: Limits,
}

fn decide_text(model: Model, text: &str, terms: &Terms) -> Decision {
    let (history, final_from) = parse(text);
    let facts = Facts::new(&history, history.operations().unwrap(), Schema::new(Some(DataType::Register), final_from));

    let verdict = match model.level() {
        Some(level) => {
            let guarantee = ConsistencyGuarantee { level, settled_from: final_from.unwrap_or(u64::MAX) };
            let mut checker = guarantee.register_checkers(cas_register()).remove(0);
            checker.set_limits(terms.limits);
            checker.check(&history)
        }
        None => durability::check(&facts, &[], &std::collections::BTreeSet::new()),
    };
    decide(&terms.contract, &facts, terms.shortfall, model, &verdict)
}

fn summarize(outcome: &Outcome) -> String {
    match outcome {
        Outcome::Violated => "violated".to_owned(),
        Outcome::Undecided => "undecided".to_owned(),
        Outcome::WithoutEvidence(reason) => reason.clone(),
        Outcome::Kept(untested) if untested.is_empty() => "kept".to_owned(),
        Outcome::Kept(Untested { keys, early_faults, late_faults, silent_nodes, concurrent_histories }) => {
            format!("gaps {:?}", [keys, early_faults, late_faults, silent_nodes, concurrent_histories])
        }
    }
}

#[test]
fn each_row_of_the_table_decides() {
    let plain = Terms::default();
    let hurried = Terms { limits: Limits { time: Duration::ZERO, ..Limits::default() }, ..Terms::default() };
    let starved = Terms { shortfall: Some("too few"), ..Terms::default() };
    let contract = Contract { unconfirmable: Some("cannot confirm".into()), ..Contract::default() };
    let weak = Terms { contract, ..Terms::default() };

    for (row, model, terms, history, expected) in [
        (1, LINEARIZABLE, &starved, "crash, heal-crash, write x 1, read x nil", "violated"),
        (1, DURABLE, &plain, "write x 1 | read x nil", "violated"),
        (2, LINEARIZABLE, &hurried, "write x 1 &, write x 1 &, write x 2, read x 1, read x 1", "undecided"),
        (3, DURABLE, &plain, "write x 1, read x 1 | read x 1?", "no final read could have revealed a lost write"),
        (3, EVENTUAL, &plain, "write x 1, read x 1", "nothing was read after the settle time"),
        (4, LINEARIZABLE, &starved, "write x 1, read x 1", "too few"),
        (5, LINEARIZABLE, &weak, "write x 1, read x 1", "cannot confirm"),
        (5, DURABLE, &weak, "write x 1 | read x 1", "kept"),
        (6, LINEARIZABLE, &plain, "read x nil, write x 1", "no key was read after it was written"),
        (6, LINEARIZABLE, &plain, "write x 1, read y nil", "no key was read after it was written"),
        (7, EVENTUAL, &plain, "write x 1, read x 1 | read y nil", "no written key has a final read"),
        (7, EVENTUAL, &plain, "write x 1, write x 2? | read@a x 1, read@b x 2", "the last reads of a key differ"),
        (1, EVENTUAL, &plain, "write x 1, write x 2? | read@a x 1, read@b x 2, read@a x 1", "violated"),
        (10, EVENTUAL, &plain, "write x 1, write x 2? | read@a x 1, read@b x 2, read@a x 2", "kept"),
        (8, DURABLE, &plain, "crash, heal-crash, write x 1 | read x 1", EARLY),
        (8, DURABLE, &plain, "read x nil, crash, write x 1?, heal-crash, write x 2 | read x 2", EARLY),
        (8, LINEARIZABLE, &plain, "write x 1, read x 1, partition, read x 1?, heal-partition", LATE),
        (8, LINEARIZABLE, &plain, "write x 1, crash, read x 1, heal-crash", LATE),
        (8, LINEARIZABLE, &plain, "write x 1, read x 1, crash, heal-crash, write x 2", LATE),
        (8, LINEARIZABLE, &plain, "write x 1, read x 1, crash, heal-crash, read y nil", LATE),
        (9, DURABLE, &plain, "write x 1, write y 2, crash, heal-crash | read x 1, read y 2?", "gaps [1, 0, 0, 0, 0]"),
        (9, DURABLE, &plain, "pause, heal-pause, write x 1, crash, heal-crash | read x 1", "gaps [0, 1, 0, 0, 0]"),
        (9, LINEARIZABLE, &plain, "write x 1, partition, read x 1, heal-partition", "gaps [0, 0, 1, 0, 0]"),
        (9, LINEARIZABLE, &plain, "write x 1, crash, heal-crash, read@a x 1, read@b x 1?", "gaps [0, 0, 0, 1, 0]"),
        (9, DURABLE, &plain, "write x 1, crash, heal-crash | read@a x 1 &, read@b x 1?", "gaps [0, 0, 0, 1, 0]"),
        (9, LINEARIZABLE, &plain, "write x 1 &, read x 1", "gaps [0, 0, 0, 0, 1]"),
        (10, LINEARIZABLE, &plain, "write x 1, write y 2, read x 1", "kept"),
        (10, LINEARIZABLE, &plain, "partition, write x 1?, heal-partition, write x 2, read x 2", "kept"),
        (10, LINEARIZABLE, &plain, "crash, write x 1, heal-crash, read x 1", "kept"),
        (10, LINEARIZABLE, &plain, "write x 1?, crash, heal-crash, write x 2, read x 2", "kept"),
        (10, LINEARIZABLE, &plain, "write x 1, crash, heal-crash, read@b x 1?, read@a x 1", "kept"),
        (10, EVENTUAL, &plain, "write x 1, crash, heal-crash | read x 1", "kept"),
    ] {
        let actual = summarize(&decide_text(model, history, terms).outcome);
        assert!(actual.starts_with(expected), "row {row}, {history}: {actual}");
    }
}

#[test]
fn the_repairs_of_a_jepsen_test_end_its_faults() {
    for (history, expected) in [
        ("kill, kill, start, start, write x 1, read x 1", EARLY),
        ("pause, pause, resume, resume, write x 1, read x 1", EARLY),
        ("start, start, stop, stop, write x 1, read x 1", EARLY),
        ("write x 1, kill, kill, read x 1, start, start", LATE),
        ("start, start, write x 1, read x 1, stop, stop", "gaps [0, 0, 1, 0, 0]"),
        ("write x 1, kill, kill, start, start, read x 1, start, start", "kept"),
        ("write x 1, read x 1, resume, start, reset-clock, check-offsets", "kept"),
        ("start-partition, bump-clock, write x 1, reset-clock, stop-partition, read x 1", "kept"),
        ("start-partition, pause, resume, write x 1, stop-partition, read x 1", "gaps [0, 1, 0, 0, 0]"),
    ] {
        assert_eq!(summarize(&decide_text(LINEARIZABLE, history, &Terms::default()).outcome), expected, "{history}");
    }
}

#[test]
fn the_contract_changes_the_basis_but_not_the_outcome() {
    for (level, basis, expected) in [
        (Level::Linearizable, Basis::Guaranteed, Basis::Guaranteed),
        (Level::Eventual, Basis::Guaranteed, Basis::NotGuaranteed),
        (Level::Linearizable, Basis::UncoveredFaults, Basis::UncoveredFaults),
    ] {
        let terms = Terms { contract: Contract { level, basis, ..Contract::default() }, ..Terms::default() };
        let decision = decide_text(LINEARIZABLE, "write x 1, read x nil", &terms);
        assert_eq!(decision, Decision { outcome: Outcome::Violated, basis: expected });
    }
}

/// Returns the steps of a store that loses all of its keys in a fault, up to the final reads, and then those reads.
fn forgetful_store(rng: &mut impl RngExt) -> (Vec<String>, Vec<String>) {
    let keys = &["x", "y", "z"][..rng.random_range(1..=3)];
    let fault = ["crash", "partition", "power-loss"][rng.random_range(0..3)];
    let length = rng.random_range(4..14);
    let start = rng.random_range(1..length);
    let end = rng.random_range(start..length);

    let mut values = vec!["nil".to_owned(); keys.len()];
    let mut steps = Vec::new();
    for step in 0..length {
        if step == start {
            steps.push(fault.to_owned());
        }
        if step == end {
            steps.push(format!("heal-{fault}"));
            values.fill("nil".to_owned());
        }

        let key = rng.random_range(0..keys.len());
        let is_write = rng.random();
        if is_write {
            values[key] = step.to_string();
        }
        steps.push(format!("{} {} {}", if is_write { "write" } else { "read" }, keys[key], values[key]));
    }
    (steps, keys.iter().zip(values).map(|(key, value)| format!("read {key} {value}")).collect())
}

#[test]
fn a_failing_history_without_its_evidence_is_never_an_unqualified_pass() {
    let mut failing_count = 0;
    for seed in 0..300 {
        let (steps, final_reads) = forgetful_store(&mut labeled_rng(seed, "histories"));
        let join =
            |steps: &[String], final_reads: &[String]| format!("{} | {}", steps.join(", "), final_reads.join(", "));
        let without_reads: Vec<String> = steps.iter().filter(|step| !step.starts_with("read")).cloned().collect();
        let healed_at = steps.iter().position(|step| step.starts_with("heal")).unwrap();

        for model in [LINEARIZABLE, EVENTUAL, DURABLE] {
            let outcome = |text: &str| decide_text(model, text, &Terms::default()).outcome;
            if outcome(&join(&steps, &final_reads)) != Outcome::Violated {
                continue;
            }
            failing_count += 1;

            let mut weakened = vec![join(&without_reads, &[]), join(&steps[..=healed_at], &[])];
            // Linearizability does not depend on final reads, so the other reads remain evidence for it.
            if model != LINEARIZABLE {
                weakened.push(join(&steps, &[]));
                let has_value = |read: &&String| !read.ends_with("nil");
                weakened.push(join(&steps, &final_reads.iter().filter(has_value).cloned().collect::<Vec<_>>()));
            }
            for text in weakened {
                assert_ne!(outcome(&text), Outcome::Kept(Untested::default()), "seed {seed}, {model:?}: {text}");
            }
        }
    }
    assert!(failing_count > 300, "{failing_count}");
}
