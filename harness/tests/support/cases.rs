//! Generates test cases for the built-in systems.

use netsplit::plan::Config;
use netsplit::registry::Registry;
use netsplit_core::plan::case::Case;

/// Generates the case for `seed` using the built-in registry.
pub(crate) fn generate_builtin_case(seed: u64, config: &Config) -> Case {
    Case::generate(seed, config, &Registry::builtin()).expect("the names are known")
}
