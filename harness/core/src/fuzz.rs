//! Seeded input generators for the property tests of parsers.

use proptest::prelude::*;
use proptest::sample::{Index, select};
use proptest::test_runner::RngSeed;
use serde_json::{Value as Json, json};

/// Returns a configuration that runs the same cases every time.
pub(crate) fn config() -> ProptestConfig {
    ProptestConfig { rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..ProptestConfig::default() }
}

/// Generates JSON whose strings and keys come from `words`, so that it reaches past a parser's first checks.
pub(crate) fn json(words: &'static [&'static str]) -> impl Strategy<Value = Json> {
    let scalars = vec![
        json!(null),
        json!(true),
        json!(0),
        json!(-1),
        json!(1.5),
        json!(i64::MIN),
        json!(i64::MAX),
        json!(u64::MAX),
    ];
    prop_oneof![select(scalars), select(words).prop_map(Json::from)].prop_recursive(3, 24, 4, move |child_strategy| {
        prop_oneof![
            prop::collection::vec(child_strategy.clone(), 0..4).prop_map(Json::from),
            prop::collection::vec((select(words), child_strategy), 0..4).prop_map(Json::from_iter),
        ]
    })
}

/// Generates the inputs of `valid_inputs` with up to three bytes replaced, inserted or removed.
pub(crate) fn mutated(valid_inputs: impl Strategy<Value = Vec<u8>>) -> impl Strategy<Value = Vec<u8>> {
    let byte = prop_oneof![any::<u8>(), select(&b"\0\x01\xff\r\n\"[{9-"[..])];
    let edits = prop::collection::vec((any::<Index>(), 0..2_usize, prop::option::of(byte)), 0..4);
    (valid_inputs, edits).prop_map(|(mut bytes, edits)| {
        for (index, remove_count, inserted_byte) in edits {
            let start = index.index(bytes.len() + 1);
            bytes.splice(start..bytes.len().min(start + remove_count), inserted_byte);
        }
        bytes
    })
}
