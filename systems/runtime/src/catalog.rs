//! The list of example systems in the current program.
//!
//! `netsplit-systems` registers a [`Catalog`] at link time. The harness finds the example systems here, so it does not
//! depend on that crate. A program that does not link `netsplit-systems` has an empty catalog.

use crate::system::System;
use crate::system::parameters::Design;

/// The example systems and their deliberate bugs.
pub struct Catalog {
    /// The systems that `netsplit list` prints. The first system is the default.
    pub systems: &'static [System],
    /// The buggy variants that `netsplit list` prints separately.
    pub buggy_variants: &'static [System],
    /// The systems that only netsplit's own tests use.
    pub unlisted: &'static [System],
    /// How each buggy variant and each trade-off relates to its correct system.
    pub flawed_variants: &'static [FlawedVariant],
    /// The deliberate bug of each buggy variant.
    pub bugs: &'static [DeliberateBug],
    /// The parameters of the systems that have any of their own.
    pub designs: &'static [Design],
}

inventory::collect!(Catalog);

impl Catalog {
    /// Returns the catalog of `netsplit-systems`, or an empty catalog if the program does not link that crate.
    pub fn linked() -> &'static Catalog {
        const EMPTY_CATALOG: &Catalog = &Catalog {
            systems: &[],
            buggy_variants: &[],
            unlisted: &[],
            flawed_variants: &[],
            bugs: &[],
            designs: &[],
        };
        inventory::iter::<Catalog>.into_iter().next().unwrap_or(EMPTY_CATALOG)
    }
}

/// Why a variant differs from its correct system.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FlawKind {
    /// The variant has a deliberate bug.
    Bug,
    /// Users run the variant on purpose. It is tested for more than it guarantees, to show its cost.
    TradeOff,
}

/// How a variant relates to its correct system.
#[derive(Clone, Copy, Debug)]
pub struct FlawedVariant {
    /// The name of the variant.
    pub name: &'static str,
    /// The name of the system from which it is derived.
    pub correct_system: &'static str,
    /// Why it differs from that system.
    pub kind: FlawKind,
}

impl FlawedVariant {
    /// Returns the linked variant with this name.
    pub fn find(name: &str) -> Option<&'static FlawedVariant> {
        Catalog::linked().flawed_variants.iter().find(|variant| variant.name == name)
    }
}

/// The deliberate bug of a buggy variant.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DeliberateBug {
    /// The name of the variant.
    pub system: &'static str,
    /// The flaw of the design. The text starts in lowercase and has no final period.
    pub description: &'static str,
    /// The source file, relative to the root of the repository.
    pub path: &'static str,
    /// The line of code at which the variant differs from the correct implementation, starting at 1.
    pub line: usize,
}

impl DeliberateBug {
    /// Returns the bug of the built-in variant with this name, or `None` for any other system.
    pub fn for_system(system_name: &str) -> Option<&'static DeliberateBug> {
        Catalog::linked().bugs.iter().find(|bug| bug.system == system_name)
    }
}
