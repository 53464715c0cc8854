//! Checks for Adya's G2 anomaly on predicate reads.
//!
//! For each key, two transactions query for matching rows and insert a row only if none exists. If both commit, each
//! missed the other's row, which no serial order allows. Operations use the format of `jepsen.tests.adya`: `insert`
//! with `[key [a b]]`, where one of the two IDs is nil.

use std::collections::BTreeMap;

use crate::{Checker, Evidence, History, Value, Verdict};

/// A checker that reports keys for which more than one conditional insert committed.
#[derive(Clone, Copy, Debug, Default)]
pub struct AdyaG2;

impl Checker for AdyaG2 {
    fn name(&self) -> &'static str {
        "adya-g2"
    }

    fn check(&self, history: &History) -> Verdict {
        let operations = try_verdict!(history.operations());
        let (mut attempts_by_key, mut commits_by_key) =
            (BTreeMap::<&Value, u32>::new(), BTreeMap::<&Value, Vec<u64>>::new());
        for operation in operations.iter().filter(|operation| operation.f() == "insert") {
            let tuple_key = operation.argument().as_list().and_then(<[Value]>::first);
            let key = tuple_key.filter(|_| operation.key().is_nil()).unwrap_or(operation.key());
            *attempts_by_key.entry(key).or_default() += 1;
            if operation.accepted_response().is_some() {
                commits_by_key.entry(key).or_default().push(operation.index());
            }
        }
        let violations: Vec<Evidence> =
            commits_by_key.iter().filter(|(_, indices)| indices.len() > 1).map(build_evidence).collect();
        let is_vacuous = attempts_by_key.values().all(|count| *count < 2);
        Verdict::from_violations(violations, None, || {
            Verdict::vacuous_if(is_vacuous, "no two transactions queried the same rows")
        })
    }
}

fn build_evidence((key, indices): (&&Value, &Vec<u64>)) -> Evidence {
    let labels: Vec<String> = indices.iter().map(|index| format!("#{index}")).collect();
    Evidence {
        summary: format!(
            "{} each inserted a row for {key}, although each transaction inserts only if no row exists",
            labels.join(" and ")
        ),
        steps: labels.iter().map(|label| format!("{label} found no row for {key} and inserted one")).collect(),
        ..Evidence::new("G2", key, indices.clone())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::history::notation::check_and_summarize;

    fn check_second_insert(completion: &str) -> String {
        let lines = "0 invoke insert [7 [1 nil]]\n1 invoke insert [7 [nil 2]]\n0 ok insert [7 [1 nil]]\n";
        check_and_summarize(&AdyaG2, &(lines.to_owned() + completion))
    }

    #[test]
    fn only_one_of_two_conditional_inserts_may_commit() {
        assert_eq!(check_second_insert("1 fail insert [7 [nil 2]]"), "valid");
        assert_eq!(check_second_insert("1 info insert [7 [nil 2]]"), "valid");
        assert_eq!(check_second_insert("1 ok insert [7 [nil 2]]"), "G2");
        assert_eq!(check_and_summarize(&AdyaG2, "0 invoke insert [7 [1 nil]]\n0 ok insert [7 [1 nil]]"), "vacuous");
    }
}
