//! Checks that generated identifiers are unique.

use std::collections::BTreeMap;

use crate::{Checker, Evidence, History, Kind, Value, Verdict};

/// A checker for ID generators. `generate` returns a value, which must be unique within its key.
#[derive(Clone, Copy, Debug, Default)]
pub struct Unique;

impl Checker for Unique {
    fn name(&self) -> &'static str {
        "unique"
    }

    fn check(&self, history: &History) -> Verdict {
        let operations = try_verdict!(history.operations());
        let mut requests_by_id: BTreeMap<(&Value, &Value), Vec<u64>> = BTreeMap::new();
        for operation in operations.iter().filter(|operation| operation.f() == "generate") {
            let Some(completion) = operation.completion().filter(|event| event.kind == Kind::Ok) else { continue };
            requests_by_id.entry((completion.key, completion.value)).or_default().push(operation.index());
        }
        let duplicates =
            requests_by_id.iter().filter_map(|((key, value), requests)| find_duplicate(key, value, requests));
        Verdict::from_violations(duplicates.collect(), None, || {
            Verdict::vacuous_if(requests_by_id.is_empty(), "no ID was generated")
        })
    }
}

fn find_duplicate(key: &Value, value: &Value, requests: &[u64]) -> Option<Evidence> {
    let [first, second] = *requests.first_chunk()?;
    Some(Evidence {
        summary: format!("#{first} and #{second} both received {value} ({} times in total)", requests.len()),
        steps: requests.iter().map(|index| format!("#{index} received {value}")).collect(),
        ..Evidence::new("duplicated", key, [first, second])
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::history::notation::check_and_summarize;

    #[test]
    fn rejects_a_duplicate_id() {
        let history_prefix = "0 invoke generate\n0 ok generate 1\n1 invoke generate\n1 ok generate ";
        assert_eq!(check_and_summarize(&Unique, &format!("{history_prefix}2")), "valid");
        assert_eq!(check_and_summarize(&Unique, &format!("{history_prefix}1")), "duplicated");
        assert_eq!(check_and_summarize(&Unique, "0 invoke generate\n0 info generate 1"), "vacuous");
    }
}
