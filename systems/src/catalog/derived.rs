//! Derives the lists of systems, flaws and trade-offs from the catalog's entries. The lists are constants, so this
//! code cannot use iterators.

use netsplit_runtime::catalog::FlawedVariant;

use super::{MAIN_ENTRIES, OTHER_ENTRIES};
use crate::system::System;
use crate::system::bugs::{DeliberateBug, Flaw};

#[derive(Clone, Copy)]
pub(super) enum Entry {
    Correct(&'static System),
    Flawed(&'static Flaw),
}

impl Entry {
    const fn system(self) -> System {
        match self {
            Entry::Correct(system) => *system,
            Entry::Flawed(flaw) => *flaw.variant,
        }
    }
}

pub(super) const fn systems<const N: usize>(entries: &[Entry]) -> [System; N] {
    let mut systems = [entries[0].system(); N];
    let mut index = 0;
    while index < N {
        systems[index] = entries[index].system();
        index += 1;
    }
    systems
}

/// Returns the flaw after `skipped` others.
const fn nth_flaw(mut skipped: usize) -> Option<&'static Flaw> {
    let mut lists: &[&[Entry]] = &[MAIN_ENTRIES, OTHER_ENTRIES];
    while let [list, other_lists @ ..] = lists {
        let mut entries = *list;
        while let [entry, rest @ ..] = entries {
            match entry {
                Entry::Flawed(flaw) if skipped == 0 => return Some(flaw),
                Entry::Flawed(_) => skipped -= 1,
                Entry::Correct(_) => {}
            }
            entries = rest;
        }
        lists = other_lists;
    }
    None
}

const FLAW_COUNT: usize = {
    let mut count = 0;
    while nth_flaw(count).is_some() {
        count += 1;
    }
    count
};

/// Builds an array with the value of `$item` for each flaw.
macro_rules! for_each_flaw {
    (|$flaw:ident| $item:expr) => {{
        let $flaw = nth_flaw(0).expect("the catalog has a variant");
        let mut items = [$item; FLAW_COUNT];
        let mut index = 1;
        while let Some($flaw) = nth_flaw(index) {
            items[index] = $item;
            index += 1;
        }
        items
    }};
}

/// The flaw of each variant.
pub const FLAWS: &[&Flaw] = &for_each_flaw!(|flaw| flaw);

pub(super) static BUGS: [DeliberateBug; FLAW_COUNT] = for_each_flaw!(|flaw| flaw.locate());

pub(super) static VARIANTS: [FlawedVariant; FLAW_COUNT] = for_each_flaw!(|flaw| FlawedVariant {
    name: flaw.variant.name,
    correct_system: flaw.correct_system,
    kind: flaw.kind
});
