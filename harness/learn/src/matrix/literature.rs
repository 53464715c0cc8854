//! Checks the comparison against published results about these systems, and explains any difference.

use netsplit_core::report::table::{Row, Table};

use crate::registry;

/// A published claim about a system that can be checked against the rows of the comparison.
pub struct Expectation {
    /// The claim, as a sentence.
    pub says: &'static str,
    /// The publication that makes the claim.
    pub source: &'static str,
    system: &'static str,
    /// Selects the rows of the system that the claim applies to.
    applies_to: fn(&Row<'_>) -> bool,
    condition: Condition,
    /// The reason why the comparison may disagree with the claim. Empty if the comparison must agree.
    pub note: &'static str,
}

/// A predicate that must be true for all relevant rows, or for at least one.
enum Condition {
    AllRows(fn(&Row<'_>) -> bool),
    AnyRow(fn(&Row<'_>) -> bool),
}

/// Returns `true` if the system claims a guarantee under the row's faults, and the claim is not deliberately too
/// strong.
fn has_sound_claim(row: &Row<'_>) -> bool {
    !row.text("claim").is_empty() && row.text("weakened") == "false"
}

fn has_only_families(row: &Row<'_>, allowed_families: &[&str]) -> bool {
    let nemesis = registry::NEMESES.iter().find(|nemesis| nemesis.name == row.text("nemesis"));
    nemesis.is_some_and(|nemesis| nemesis.families.iter().all(|family| allowed_families.contains(family)))
}

fn has_partition_sides(row: &Row<'_>) -> bool {
    row.number("available_minority").is_some()
}

fn is_linearizable(row: &Row<'_>) -> bool {
    row.text("strongest") == "linearizable" && row.text("broken") == "0"
}

fn loses_writes(row: &Row<'_>) -> bool {
    row.number("writes_lost").is_some_and(|lost| lost > 0.0)
}

fn loses_no_writes(row: &Row<'_>) -> bool {
    row.number("writes_lost").is_none_or(|lost| lost == 0.0)
}

fn both_sides_available(row: &Row<'_>) -> bool {
    [row.number("available_minority"), row.number("available_majority")]
        .iter()
        .all(|share| share.is_some_and(|share| share > 0.95))
}

fn minority_is_less_available(row: &Row<'_>) -> bool {
    let shares = row.number("available_minority").zip(row.number("available_majority"));
    shares.is_none_or(|(minority, majority)| minority < majority)
}

/// The published claims that the comparison is checked against.
pub const EXPECTATIONS: &[Expectation] = &[
    Expectation {
        says: "A single Redis server that calls fsync before it responds is linearizable",
        source: "Redis documentation, \"Persistence\"",
        system: "redis",
        applies_to: has_sound_claim,
        condition: Condition::AllRows(is_linearizable),
        note: "",
    },
    Expectation {
        says: "A single durable server loses no acknowledged writes",
        source: "Kingsbury 2013, \"Call me maybe: Postgres\"",
        system: "redis",
        applies_to: has_sound_claim,
        condition: Condition::AllRows(loses_no_writes),
        note: "",
    },
    Expectation {
        says: "Raft is linearizable",
        source: "Ongaro and Ousterhout 2014",
        system: "raft",
        applies_to: has_sound_claim,
        condition: Condition::AllRows(is_linearizable),
        note: "",
    },
    Expectation {
        says: "A quorum with write-back is linearizable for reads and blind writes",
        source: "Attiya, Bar-Noy and Dolev 1995",
        system: "quorum",
        applies_to: has_sound_claim,
        condition: Condition::AllRows(is_linearizable),
        note: "",
    },
    Expectation {
        says: "Raft loses availability on the minority side of a partition",
        source: "Gilbert and Lynch 2002",
        system: "raft",
        applies_to: has_partition_sides,
        condition: Condition::AllRows(minority_is_less_available),
        note: "",
    },
    Expectation {
        says: "A quorum loses availability on the minority side of a partition",
        source: "Gilbert and Lynch 2002",
        system: "quorum",
        applies_to: has_partition_sides,
        condition: Condition::AllRows(minority_is_less_available),
        note: "",
    },
    Expectation {
        says: "CRDT replicas stay available on both sides of a partition",
        source: "Shapiro et al. 2011",
        system: "crdt",
        applies_to: has_partition_sides,
        condition: Condition::AllRows(both_sides_available),
        note: "",
    },
    Expectation {
        says: "A CRDT set loses no acknowledged additions",
        source: "Kingsbury 2013, \"Call me maybe: Riak\"",
        system: "crdt",
        applies_to: has_sound_claim,
        // The count of lost writes includes updates. A lost addition breaks the guarantee of the set workload.
        condition: Condition::AllRows(|row| row.text("broken") == "0"),
        note: "",
    },
    Expectation {
        says: "A register in which the last writer wins discards acknowledged updates. Here, even shortening a URL again at \
               a stale replica undoes an update of its link",
        source: "Kingsbury 2013, \"Call me maybe: Riak\"",
        system: "crdt",
        applies_to: has_sound_claim,
        condition: Condition::AnyRow(loses_writes),
        note: "",
    },
    Expectation {
        says: "Asynchronous replication with failover loses acknowledged writes",
        source: "Kingsbury 2013, \"Call me maybe: Redis\"",
        system: "redis-failover",
        applies_to: |row| has_only_families(row, &["partition", "crash", "flapping", "one-way", "power-loss"]),
        condition: Condition::AnyRow(loses_writes),
        note: "",
    },
    Expectation {
        says: "A log that is synced once per second loses acknowledged writes on power loss",
        source: "Redis documentation, \"Persistence\"",
        system: "redis-everysec",
        applies_to: |row| has_only_families(row, &["power-loss"]),
        condition: Condition::AnyRow(loses_writes),
        note: "",
    },
];

/// The result of checking one expectation against the rows of a comparison.
pub struct ExpectationResult {
    /// The expectation that was checked.
    pub expectation: &'static Expectation,
    /// The number of rows that the expectation applies to.
    pub rows: usize,
    /// The nemeses of the rows for which the expectation's predicate is false.
    pub differs: Vec<String>,
}

impl ExpectationResult {
    /// Returns `true` if the comparison agrees with the expectation, or if no row applies.
    pub fn is_met(&self) -> bool {
        match self.expectation.condition {
            Condition::AllRows(_) => self.differs.is_empty(),
            Condition::AnyRow(_) => self.rows == 0 || self.differs.len() < self.rows,
        }
    }

    /// Formats the claim, its source and the result as text.
    pub fn describe(&self) -> String {
        let Expectation { says: claim, source, system, note, .. } = self.expectation;
        let row_count = self.rows;
        let confirming_rows = row_count - self.differs.len();
        let result = match (row_count, self.is_met(), note.is_empty()) {
            (0, ..) => "Not tested in this comparison".to_owned(),
            (_, true, _) => {
                format!("Confirmed for `{system}` under {confirming_rows} of {row_count} relevant fault families")
            }
            (_, false, true) if matches!(self.expectation.condition, Condition::AnyRow(_)) => {
                format!("Not observed under {}, which may need more seeds", self.differs.join(", "))
            }
            (_, false, true) => format!("NOT confirmed under {}", self.differs.join(", ")),
            (_, false, false) => format!("The results differ under {}: {note}", self.differs.join(", ")),
        };
        format!("{claim} ({source}). {result}.")
    }
}

/// Checks every expectation against the machine-readable table of a comparison.
pub fn check_expectations(data: &Table) -> Vec<ExpectationResult> {
    let results = EXPECTATIONS.iter().map(|expectation| {
        let is_relevant = |row: &Row<'_>| row.text("system") == expectation.system && (expectation.applies_to)(row);
        let (Condition::AllRows(predicate) | Condition::AnyRow(predicate)) = expectation.condition;
        let rows: Vec<Row<'_>> = data.rows().filter(is_relevant).collect();
        let failing_nemeses =
            rows.iter().filter(|row| !predicate(row)).map(|row| row.text("nemesis").to_owned()).collect();
        ExpectationResult { expectation, rows: rows.len(), differs: failing_nemeses }
    });
    results.collect()
}
