//! Compares the transaction checkers with a brute-force search on tiny random histories. The search tries every order
//! of transactions, and every order of snapshots and commits.
//!
//! A final read of every list reveals the complete version order, so the verdicts must then match exactly. With less
//! information, the checkers must still never report a false violation. Serializable histories are also checked after
//! damage to one step or one result. `NETSPLIT_RANDOM_HISTORIES` controls the number of histories.

use std::collections::BTreeMap;

use super::*;
use crate::history::random::{self, SplitMix};
use crate::{Actor, Event, History, Kind, Value, Verdict};

const KEY_COUNT: usize = 2;
type State = [Vec<i64>; KEY_COUNT];

/// A read with its result, or a write or append of one value.
#[derive(Clone, Debug, PartialEq)]
enum Mop {
    Read(usize, Vec<i64>),
    Write(usize, i64),
}

#[derive(Clone, Debug)]
struct Txn {
    process: u64,
    mops: Vec<Mop>,
    invoked_at: usize,
    completed_at: usize,
}

/// Whether keys hold append-only lists or registers.
#[derive(Clone, Copy, PartialEq)]
enum DataType {
    Lists,
    Registers,
}

impl DataType {
    fn write(self, state: &mut State, key: usize, value: i64) {
        if self == DataType::Registers {
            state[key].clear();
        }
        state[key].push(value);
    }

    /// Returns the state after running `txn`, or `None` if one of its reads does not match.
    fn replay(self, state: &State, txn: &Txn) -> Option<State> {
        let mut state = state.clone();
        for mop in &txn.mops {
            match mop {
                Mop::Read(key, observed_values) if state[*key] != *observed_values => return None,
                Mop::Read(..) => {}
                Mop::Write(key, value) => self.write(&mut state, *key, *value),
            }
        }
        Some(state)
    }

    fn encode_mop(self, key: usize, mop: &Mop, include_result: bool) -> Value {
        let (f, value) = match (mop, self) {
            (Mop::Read(..), _) if !include_result => ("r", Value::Nil),
            (Mop::Read(_, list), DataType::Lists) => ("r", Value::list(list.iter().copied().map(Value::Int))),
            (Mop::Read(_, list), DataType::Registers) => ("r", list.last().copied().map_or(Value::Nil, Value::Int)),
            (Mop::Write(_, value), DataType::Lists) => ("append", Value::Int(*value)),
            (Mop::Write(_, value), DataType::Registers) => ("w", Value::Int(*value)),
        };
        Value::list([Value::text(f), Value::Int(i64::try_from(key).unwrap()), value])
    }
}

/// Generates up to four transactions on up to three processes, followed by a transaction that reads every key.
///
/// The simulated store has one of four read modes: the latest state, the snapshot at invocation, a random past snapshot
/// per transaction, or a random past snapshot per read.
fn generate_txns(seed: u64, data_type: DataType) -> Vec<Txn> {
    let mut rng = SplitMix(seed);
    let random_below = |rng: &mut SplitMix, n: usize| usize::try_from(rng.below(n as u64)).unwrap();
    let (process_count, mut remaining_txns, read_mode) =
        (1 + random_below(&mut rng, 3), 1 + random_below(&mut rng, 4), random_below(&mut rng, 4));
    let mut snapshots: Vec<State> = vec![State::default()];
    let mut in_flight: Vec<Option<(usize, usize)>> = vec![None; process_count];
    let (mut txns, mut clock, mut last_value) = (Vec::new(), 0, 0);
    while remaining_txns > 0 || in_flight.iter().any(Option::is_some) {
        let process = random_below(&mut rng, process_count);
        clock += 1;
        let Some((invoked_at, snapshot_index)) = in_flight[process].take() else {
            in_flight[process] = (remaining_txns > 0).then(|| (clock, snapshots.len() - 1));
            remaining_txns = remaining_txns.saturating_sub(1);
            continue;
        };
        let mut latest_state = snapshots.last().expect("the order has a first element").clone();
        let mut visible_state = match read_mode {
            0 => latest_state.clone(),
            1 => snapshots[snapshot_index].clone(),
            _ => snapshots[random_below(&mut rng, snapshots.len())].clone(),
        };
        let mut has_written = [false; KEY_COUNT];
        let mops = (0..=random_below(&mut rng, 3))
            .map(|_| {
                let key = random_below(&mut rng, KEY_COUNT);
                if rng.below(2) == 0 {
                    if read_mode == 3 && !has_written[key] {
                        visible_state[key].clone_from(&snapshots[random_below(&mut rng, snapshots.len())][key]);
                    }
                    return Mop::Read(key, visible_state[key].clone());
                }
                (last_value, has_written[key]) = (last_value + 1, true);
                data_type.write(&mut visible_state, key, last_value);
                data_type.write(&mut latest_state, key, last_value);
                Mop::Write(key, last_value)
            })
            .collect();
        snapshots.push(latest_state);
        txns.push(Txn { process: process as u64, mops, invoked_at, completed_at: clock });
    }
    let final_state = snapshots.last().expect("the order has a first element");
    let mops = (0..KEY_COUNT).map(|key| Mop::Read(key, final_state[key].clone())).collect();
    txns.push(Txn { process: process_count as u64, mops, invoked_at: clock + 1, completed_at: clock + 2 });
    txns.sort_by_key(|txn| txn.invoked_at);
    for mop in txns.iter_mut().flat_map(|txn| &mut txn.mops) {
        if let Mop::Read(_, observed_values) = mop
            && rng.below(random::UNWRITTEN_ONE_IN) == 0
        {
            observed_values.push(UNWRITTEN_VALUE);
        }
    }
    txns
}

/// A value that no transaction writes.
const UNWRITTEN_VALUE: i64 = 99;

fn reads_unwritten_value(txns: &[Txn]) -> bool {
    txns.iter()
        .flat_map(|txn| &txn.mops)
        .any(|mop| matches!(mop, Mop::Read(_, observed_values) if observed_values.contains(&UNWRITTEN_VALUE)))
}

#[test]
fn a_read_of_an_unwritten_value_violates_every_named_level() {
    for (name, data_type) in [("list-append", DataType::Lists), ("rw-register", DataType::Registers)] {
        let corrupted_histories =
            seeds().map(|seed| generate_txns(seed, data_type)).filter(|txns| reads_unwritten_value(txns));
        let corrupted_histories: Vec<Vec<Txn>> = corrupted_histories.take(100).collect();
        assert!(!corrupted_histories.is_empty());
        for txns in corrupted_histories {
            let (model, options) = (format!("{name}/read-uncommitted"), crate::linearizable::Options::default());
            let result = crate::judge::judge(&model, None, &build_history(&txns, data_type), options).unwrap();
            assert_eq!(result.levels.len(), Model::ALL.len());
            for (level, verdict) in result.levels {
                assert!(verdict.is_invalid(), "{name}/{level}: {verdict:?}\n{txns:#?}");
            }
        }
    }
}

fn build_history(txns: &[Txn], data_type: DataType) -> History {
    let mut endpoints: Vec<(usize, &Txn, Kind)> = Vec::new();
    for txn in txns {
        endpoints.extend([(txn.invoked_at, txn, Kind::Invoke), (txn.completed_at, txn, Kind::Ok)]);
    }
    endpoints.sort_by_key(|(position, ..)| *position);

    let mut history = History::default();
    for (index, (_, txn, kind)) in (0..).zip(endpoints) {
        let value = &Value::list(txn.mops.iter().map(|mop| {
            let (Mop::Read(key, _) | Mop::Write(key, _)) = mop;
            data_type.encode_mop(*key, mop, kind == Kind::Ok)
        }));
        history.push(Event { index, value, ..Event::new(Actor::Process(txn.process), kind, "txn") });
    }
    history
}

/// The ordering that a serialization must respect, in addition to explaining the reads.
#[derive(Clone, Copy, PartialEq)]
enum OrderConstraint {
    Unconstrained,
    SessionOrder,
    RealTime,
}

impl OrderConstraint {
    fn precedes(self, a: &Txn, b: &Txn) -> bool {
        match self {
            OrderConstraint::Unconstrained => false,
            OrderConstraint::SessionOrder => a.process == b.process && a.completed_at < b.invoked_at,
            OrderConstraint::RealTime => a.completed_at < b.invoked_at,
        }
    }

    /// Returns whether every transaction that must precede `next` is in the bit set `done_mask`.
    fn allows(self, txns: &[Txn], done_mask: u32, next: usize) -> bool {
        (0..txns.len()).all(|other| done_mask >> other & 1 == 1 || !self.precedes(&txns[other], &txns[next]))
    }
}

/// Returns whether some serial order of the transactions explains every read.
fn is_serializable(
    txns: &[Txn],
    data_type: DataType,
    constraint: OrderConstraint,
    state: &State,
    done_mask: u32,
) -> bool {
    done_mask.count_ones() as usize == txns.len()
        || (0..txns.len()).filter(|&next| done_mask >> next & 1 == 0 && constraint.allows(txns, done_mask, next)).any(
            |next| {
                let next_state = data_type.replay(state, &txns[next]);
                next_state.is_some_and(|next_state| {
                    is_serializable(txns, data_type, constraint, &next_state, done_mask | 1 << next)
                })
            },
        )
}

/// Bit sets of the transactions that are in progress and that have committed.
#[derive(Clone, Copy, Default)]
struct Progress {
    in_progress_mask: u32,
    committed_mask: u32,
}

fn write_mask(txn: &Txn) -> u32 {
    txn.mops.iter().fold(0, |keys, mop| if let Mop::Write(key, _) = mop { keys | 1 << key } else { keys })
}

/// Returns whether some order of snapshots and commits explains every read. No transaction may overwrite a write that
/// was committed after its snapshot.
fn is_snapshot_isolated(
    txns: &[Txn],
    data_type: DataType,
    constraint: OrderConstraint,
    state: &State,
    progress: Progress,
) -> bool {
    if progress.committed_mask.count_ones() as usize == txns.len() {
        return true;
    }
    (0..txns.len()).filter(|&next| progress.committed_mask >> next & 1 == 0).any(|next| {
        let bit = 1 << next;
        if progress.in_progress_mask & bit == 0 {
            // Two transactions that write the same key must not overlap.
            let has_conflict = (0..txns.len()).any(|other| {
                progress.in_progress_mask >> other & 1 == 1 && write_mask(&txns[other]) & write_mask(&txns[next]) != 0
            });
            let can_start = !has_conflict
                && constraint.allows(txns, progress.committed_mask, next)
                && data_type.replay(state, &txns[next]).is_some();
            return can_start
                && is_snapshot_isolated(
                    txns,
                    data_type,
                    constraint,
                    state,
                    Progress { in_progress_mask: progress.in_progress_mask | bit, ..progress },
                );
        }
        let mut next_state = state.clone();
        for mop in &txns[next].mops {
            if let Mop::Write(key, value) = mop {
                data_type.write(&mut next_state, *key, *value);
            }
        }
        let progress = Progress {
            in_progress_mask: progress.in_progress_mask & !bit,
            committed_mask: progress.committed_mask | bit,
        };
        is_snapshot_isolated(txns, data_type, constraint, &next_state, progress)
    })
}

/// Returns each model that can be checked by brute force, and whether it holds.
fn brute_force_results(txns: &[Txn], data_type: DataType) -> Vec<(Model, bool)> {
    let serializable_under = |constraint| is_serializable(txns, data_type, constraint, &State::default(), 0);
    let snapshot_isolated_under =
        |constraint| is_snapshot_isolated(txns, data_type, constraint, &State::default(), Progress::default());
    vec![
        (Model::Serializable, serializable_under(OrderConstraint::Unconstrained)),
        (Model::StrongSessionSerializable, serializable_under(OrderConstraint::SessionOrder)),
        (Model::StrictSerializable, serializable_under(OrderConstraint::RealTime)),
        (Model::SnapshotIsolation, snapshot_isolated_under(OrderConstraint::Unconstrained)),
        (Model::StrongSessionSnapshotIsolation, snapshot_isolated_under(OrderConstraint::SessionOrder)),
        (Model::StrongSnapshotIsolation, snapshot_isolated_under(OrderConstraint::RealTime)),
    ]
}

fn seeds() -> std::ops::Range<u64> {
    0..random::history_count() / 10
}

#[test]
fn fully_read_lists_match_brute_force() {
    let mut verdict_counts = [[0_u64; 2]; 6];
    for seed in seeds() {
        let txns = generate_txns(seed, DataType::Lists);
        let analysis = analyze_list_append(&build_history(&txns, DataType::Lists));
        for (index, (model, is_satisfied)) in brute_force_results(&txns, DataType::Lists).into_iter().enumerate() {
            verdict_counts[index][usize::from(is_satisfied)] += 1;
            let model_verdict = analysis.verdict(model);
            assert_eq!(model_verdict.is_invalid(), !is_satisfied, "seed {seed}, {model}: {model_verdict:?}\n{txns:#?}");
        }
    }
    println!("(violated, satisfied) for each model: {verdict_counts:?}");
    let min_count = seeds().end / 50;
    assert!(
        random::history_count() < 20_000 || verdict_counts.iter().flatten().all(|&count| count >= min_count),
        "{verdict_counts:?}"
    );
}

#[test]
fn conclusive_list_verdicts_match_brute_force() {
    let (mut decided_count, mut undecided_count) = (0, 0);
    for seed in seeds() {
        let mut txns = generate_txns(seed, DataType::Lists);
        // Without the final transaction, which reads every key, the order of some appends is unknown.
        txns.pop();
        let analysis = analyze_list_append(&build_history(&txns, DataType::Lists));
        for (model, is_satisfied) in brute_force_results(&txns, DataType::Lists) {
            let verdict = analysis.strict_verdict(model);
            let is_undecided = matches!(verdict, Verdict::Unknown(_) | Verdict::Valid { vacuous: Some(_) });
            *(if is_undecided { &mut undecided_count } else { &mut decided_count }) += 1;
            assert!(
                is_undecided || verdict.is_invalid() != is_satisfied,
                "seed {seed}, {model}: {verdict:?}\n{txns:#?}"
            );
        }
    }
    println!("{decided_count} decided, {undecided_count} undecided");
    assert!(decided_count > 2 * undecided_count, "{decided_count} decided, {undecided_count} undecided");
}

#[test]
fn register_analysis_has_no_false_positives() {
    let (mut satisfied_count, mut violated_count, mut detected_count) = (0, 0, 0);
    for seed in seeds() {
        let txns = generate_txns(seed, DataType::Registers);
        let history = build_history(&txns, DataType::Registers);
        for (model, is_satisfied) in brute_force_results(&txns, DataType::Registers) {
            let verdict = analyze_rw_register(&history, Assumptions::implied_by(model)).verdict(model);
            assert!(!(is_satisfied && verdict.is_invalid()), "seed {seed}, {model}: {verdict:?}\n{txns:#?}");
            *(if is_satisfied { &mut satisfied_count } else { &mut violated_count }) += 1;
            detected_count += u64::from(verdict.is_invalid());
        }
    }
    println!("{satisfied_count} satisfied, {violated_count} violated, {detected_count} violations found");
    assert!(
        random::history_count() < 20_000 || detected_count > violated_count / 3,
        "{detected_count} of {violated_count}"
    );
}

#[test]
fn conclusive_register_verdicts_match_brute_force() {
    let (mut decided_count, mut undecided_count) = (0, 0);
    for seed in seeds() {
        let txns = generate_txns(seed, DataType::Registers);
        let levels = check_register_levels(&build_history(&txns, DataType::Registers), true);
        for (model, is_satisfied) in brute_force_results(&txns, DataType::Registers) {
            match &levels[&model] {
                Verdict::Valid { vacuous: Some(_) } => {}
                Verdict::Unknown(_) => undecided_count += 1,
                verdict => {
                    assert_eq!(verdict.is_invalid(), !is_satisfied, "seed {seed}, {model}: {verdict:?}\n{txns:#?}");
                    decided_count += 1;
                }
            }
        }
    }
    println!("{decided_count} decided, {undecided_count} undecided");
    assert!(decided_count > 4 * undecided_count, "{decided_count} decided, {undecided_count} undecided");
}

/// Returns strictly serializable histories in which one step of a transaction, or one element of a result, was then
/// dropped, repeated, swapped or altered.
fn damaged_histories(data_type: DataType) -> impl Iterator<Item = (u64, Vec<Txn>)> {
    (0..random::history_count() / 4).filter_map(move |seed| {
        let mut txns = generate_txns(seed, data_type);
        if !is_serializable(&txns, data_type, OrderConstraint::RealTime, &State::default(), 0) {
            return None;
        }

        let mut rng = SplitMix(!seed);
        let alter_value = |rng: &mut SplitMix, value: &mut i64| *value = 1 + rng.below(8).cast_signed();
        let alter_mop = |rng: &mut SplitMix, mop: &mut Mop| match mop {
            Mop::Read(_, values) if data_type == DataType::Lists && !values.is_empty() => {
                rng.damage(values, alter_value);
            }
            Mop::Read(_, values) => *values = (0..rng.below(2)).map(|_| 1 + rng.below(8).cast_signed()).collect(),
            Mop::Write(key, _) if rng.below(2) == 0 => *key = (*key + 1) % KEY_COUNT,
            Mop::Write(_, value) => alter_value(rng, value),
        };
        // The last transaction reads everything, so its results have the most to lose.
        if rng.below(2) == 0 {
            let key = rng.index(KEY_COUNT);
            alter_mop(&mut rng, &mut txns.last_mut()?.mops[key]);
        } else {
            let position = rng.index(txns.len());
            rng.damage(&mut txns[position].mops, alter_mop);
        }
        Some((seed, txns))
    })
}

fn has_duplicate_write(txns: &[Txn]) -> bool {
    let writes: Vec<&Mop> = txns.iter().flat_map(|txn| &txn.mops).filter(|mop| matches!(mop, Mop::Write(..))).collect();
    (0..writes.len()).any(|position| writes[..position].contains(&writes[position]))
}

/// Asserts that `levels` agrees with brute force, and that no level holds next to an anomaly that it forbids, or next
/// to a violation of a level that it implies.
fn assert_levels_are_sound(
    seed: u64,
    txns: &[Txn],
    data_type: DataType,
    levels: &BTreeMap<&str, Verdict>,
    anomalies: &Analysis,
) {
    for (model, is_satisfied) in brute_force_results(txns, data_type) {
        let verdict = &levels[model.name()];
        let is_right = match verdict {
            Verdict::Unknown(_) => has_duplicate_write(txns),
            verdict => verdict.is_invalid() != is_satisfied,
        };
        assert!(is_right, "seed {seed}, {model}: {verdict:?}\n{txns:?}");
    }
    for model in Model::ALL.iter().filter(|model| matches!(levels[model.name()], Verdict::Valid { .. })) {
        let forbidden = anomalies.anomalies.keys().find(|anomaly| model.forbids(**anomaly));
        assert_eq!(forbidden, None, "seed {seed}: {model} holds\n{txns:?}");
        let violated = model.implied_models().into_iter().find(|weaker| levels[weaker.name()].is_invalid());
        assert_eq!(violated, None, "seed {seed}: {model} holds\n{txns:?}");
    }
}

fn proven_levels(model: &str, history: &History) -> BTreeMap<&'static str, Verdict> {
    crate::judge::judge(model, None, history, crate::linearizable::Options::default()).unwrap().proven
}

#[test]
fn damaged_lists_match_brute_force() {
    for (seed, txns) in damaged_histories(DataType::Lists) {
        let history = build_history(&txns, DataType::Lists);
        let levels = proven_levels("list-append/serializable", &history);
        assert_levels_are_sound(seed, &txns, DataType::Lists, &levels, &analyze_list_append(&history));
    }
}

#[test]
fn damaged_registers_match_brute_force() {
    for (seed, txns) in damaged_histories(DataType::Registers) {
        let history = build_history(&txns, DataType::Registers);
        let analysis = analyze_rw_register(&history, Assumptions::implied_by(Model::ReadUncommitted));
        let levels = proven_levels("rw-register/serializable", &history);
        assert_levels_are_sound(seed, &txns, DataType::Registers, &levels, &analysis);

        let is_satisfied =
            is_serializable(&txns, DataType::Registers, OrderConstraint::SessionOrder, &State::default(), 0);
        let verdict = &levels_up_to(&history, Model::Serializable)[&Model::Serializable];
        assert!(
            has_duplicate_write(&txns) || verdict.is_invalid() != is_satisfied,
            "seed {seed}, sessions: {verdict:?}\n{txns:?}"
        );
    }
}

/// Returns whether some commit order that starts with `order` satisfies the axiom of `level` (Biswas & Enea, OOPSLA
/// 2019, figure 2).
fn has_valid_commit_order(txns: &[Txn], level: Model, order: &mut Vec<usize>) -> bool {
    if order.len() == txns.len() {
        return satisfies_axiom(txns, level, order);
    }
    (0..txns.len()).any(|next| {
        if order.contains(&next) {
            return false;
        }
        let comes_later = |other: usize| other != next && !order.contains(&other);
        if (0..txns.len()).any(|other| comes_later(other) && is_visible(txns, other, next)) {
            return false;
        }
        order.push(next);
        let is_valid = has_valid_commit_order(txns, level, order);
        order.pop();
        is_valid
    })
}

/// Returns the transaction that wrote the last value in `observed_values`, if any. This may be the reader itself.
fn writer_of(txns: &[Txn], observed_values: &[i64]) -> Option<usize> {
    let value = observed_values.last()?;
    txns.iter().position(|txn| txn.mops.iter().any(|mop| matches!(mop, Mop::Write(_, written) if written == value)))
}

/// Returns whether `a` precedes `b` in their session, or `b` read from `a`.
fn is_visible(txns: &[Txn], a: usize, b: usize) -> bool {
    let reads_from_a =
        |mop: &Mop| matches!(mop, Mop::Read(_, observed_values) if writer_of(txns, observed_values) == Some(a));
    a != b && (OrderConstraint::SessionOrder.precedes(&txns[a], &txns[b]) || txns[b].mops.iter().any(reads_from_a))
}

fn happened_before(txns: &[Txn], a: usize, b: usize) -> bool {
    let (mut reached_mask, mut worklist) = (0_u32, vec![b]);
    while let Some(current) = worklist.pop() {
        let newly_reached =
            (0..txns.len()).filter(|&earlier| reached_mask >> earlier & 1 == 0 && is_visible(txns, earlier, current));
        let newly_reached: Vec<usize> = newly_reached.collect();
        reached_mask = newly_reached.iter().fold(reached_mask, |reached_mask, earlier| reached_mask | 1 << earlier);
        worklist.extend(newly_reached);
    }
    reached_mask >> a & 1 == 1
}

fn satisfies_axiom(txns: &[Txn], level: Model, order: &[usize]) -> bool {
    let position_of = |txn: usize| order.iter().position(|&other| other == txn).expect("all are ordered");
    (0..txns.len()).all(|reader| {
        (0..txns[reader].mops.len()).all(|index| {
            let Mop::Read(key, read_value) = &txns[reader].mops[index] else { return true };
            let writer = writer_of(txns, read_value);
            if writer == Some(reader) {
                return true;
            }
            let was_read_earlier = |other: usize| {
                txns[reader].mops[..index].iter().any(
                    |mop| matches!(mop, Mop::Read(_, earlier_value) if writer_of(txns, earlier_value) == Some(other)),
                )
            };
            let writers = (0..txns.len()).filter(|other| *other != reader && Some(*other) != writer);
            writers.filter(|&other| write_mask(&txns[other]) >> key & 1 == 1).all(|other| {
                let must_be_visible = match level {
                    Model::ReadCommitted => was_read_earlier(other),
                    Model::ReadAtomic => is_visible(txns, other, reader),
                    _ => happened_before(txns, other, reader),
                };
                !must_be_visible || writer.is_some_and(|writer| position_of(other) < position_of(writer))
            })
        })
    })
}

#[test]
fn session_levels_match_brute_force() {
    let mut verdict_counts = [[0_u64; 2]; SESSION_LEVELS.len()];
    for seed in seeds() {
        let txns = generate_txns(seed, DataType::Registers);
        let verdicts = levels_up_to(&build_history(&txns, DataType::Registers), Model::Serializable);
        for (index, level) in SESSION_LEVELS.into_iter().enumerate() {
            let is_satisfied = match level {
                Model::Serializable => {
                    is_serializable(&txns, DataType::Registers, OrderConstraint::SessionOrder, &State::default(), 0)
                }
                Model::SnapshotIsolation => {
                    let (initial_state, progress) = (State::default(), Progress::default());
                    is_snapshot_isolated(
                        &txns,
                        DataType::Registers,
                        OrderConstraint::SessionOrder,
                        &initial_state,
                        progress,
                    )
                }
                _ => !reads_unwritten_value(&txns) && has_valid_commit_order(&txns, level, &mut Vec::new()),
            };
            verdict_counts[index][usize::from(is_satisfied)] += 1;
            let verdict = &verdicts[&level];
            assert_eq!(verdict.is_invalid(), !is_satisfied, "seed {seed}, {level}: {verdict:?}\n{txns:#?}");
        }
    }
    println!("(violated, satisfied) for each level: {verdict_counts:?}");
}
