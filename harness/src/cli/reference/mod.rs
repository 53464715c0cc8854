//! Generates the reference pages of the manual, and tests that the committed pages are current.
//!
//! A page is written by hand, except for the blocks between `<!-- generated: NAME -->` and `<!-- end -->`. To rewrite
//! these blocks, run [`UPDATE_COMMAND`].

mod catalog;
mod commands;
mod config;

use std::fmt::Display;
use std::path::{Path, PathBuf};
use std::{env, fs};

const UPDATE_COMMAND: &str = "NETSPLIT_UPDATE_DOCS=1 cargo test -p netsplit --lib reference";

fn package_path(file: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join(file)
}

fn read(file: &str) -> String {
    fs::read_to_string(package_path(file)).unwrap_or_else(|error| panic!("cannot read {file}: {error}"))
}

/// Returns `page` with each generated block replaced by the result of `generate` for the block's name.
fn fill_blocks(page: &str, mut generate: impl FnMut(&str) -> String) -> String {
    const START: &str = "<!-- generated: ";
    const END: &str = "<!-- end -->";
    let (introduction, blocks) = page.split_once(START).expect("the page has a generated block");
    let mut filled_page = introduction.to_owned();
    for block in blocks.split(START) {
        let (name, rest) = block.split_once(" -->").expect("the start marker is closed");
        let (_, handwritten_text) = rest.split_once(END).expect("the block has an end marker");
        filled_page.extend([START, name, " -->\n\n", generate(name).trim(), "\n\n", END, handwritten_text]);
    }
    filled_page
}

/// Panics if the page in `file` is outdated. With `NETSPLIT_UPDATE_DOCS=1`, rewrites the page instead.
fn check_page(file: &str, generate: impl FnMut(&str) -> String) {
    let page = read(file);
    let expected = fill_blocks(&page, generate);
    if page == expected {
        return;
    }
    let may_update = env::var("NETSPLIT_UPDATE_DOCS").is_ok_and(|value| value == "1");
    let line = 1 + page.lines().zip(expected.lines()).take_while(|(old, new)| old == new).count();
    assert!(may_update, "{file}:{line} is outdated; run `{UPDATE_COMMAND}`");
    fs::write(package_path(file), expected).expect("the page is writable");
}

/// Formats names as a comma-separated list of code spans.
fn code_list(names: impl IntoIterator<Item = impl Display>) -> String {
    names.into_iter().map(|name| format!("`{name}`")).collect::<Vec<_>>().join(", ")
}

/// Returns text such as " Alias: `a`." to append to an entry, or an empty string if there are no names.
fn labeled_list(label: &str, names: impl IntoIterator<Item = impl Display>) -> String {
    let list = code_list(names);
    if list.is_empty() { list } else { format!(" {label}: {list}.") }
}

/// Collects the values that have equal keys, in the order in which the keys first appear.
fn group<K: PartialEq, V>(pairs: impl IntoIterator<Item = (K, V)>) -> Vec<(K, Vec<V>)> {
    let mut groups: Vec<(K, Vec<V>)> = Vec::new();
    for (key, value) in pairs {
        match groups.iter_mut().find(|(group_key, _)| *group_key == key) {
            Some((_, values)) => values.push(value),
            None => groups.push((key, vec![value])),
        }
    }
    groups
}

/// Formats entries as a Markdown list.
fn bullets(entries: impl IntoIterator<Item = String>) -> String {
    entries.into_iter().map(|entry| format!("- {entry}")).collect::<Vec<_>>().join("\n")
}

#[test]
fn only_the_generated_blocks_are_replaced() {
    let page = |first: &str, second: &str| {
        format!("1\n<!-- generated: a -->{first}<!-- end -->\n2\n<!-- generated: b -->{second}<!-- end -->\n3\n")
    };
    assert_eq!(fill_blocks(&page("\nold\n", ""), str::to_uppercase), page("\n\nA\n\n", "\n\nB\n\n"));
}
