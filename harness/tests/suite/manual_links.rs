//! Checks that links in the documentation, and references to the manual in source files, point to existing files and
//! anchors.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use crate::markdown::{Page, handwritten_pages, is_markdown, manual_directory, manual_pages, repo_root, source_files};

/// Returns the targets of the inline links, reference definitions and HTML links in `prose`.
fn link_targets(prose: &str) -> Vec<String> {
    let text: String =
        prose.split("\n\n").flat_map(|paragraph| paragraph.split('`').step_by(2).chain(["\n"])).collect();
    let inline_targets = text.split("](").skip(1).filter_map(|rest| rest.split([')', ' ']).next());
    let definition_targets =
        text.lines().filter_map(|line| line.strip_prefix('[')?.split_once("]: ")?.1.split(' ').next());
    let html_targets = [" href=\"", " src=\""].into_iter().flat_map(|attribute| text.split(attribute).skip(1));
    let html_targets = html_targets.filter_map(|rest| rest.split('"').next());
    inline_targets.chain(definition_targets).chain(html_targets).map(str::to_owned).collect()
}

/// Returns the anchors that GitHub generates for the headings in `prose`, and the explicit HTML anchors.
fn anchors(prose: &str) -> BTreeSet<String> {
    let explicit_anchors = ["<a id=\"", "<a name=\""].into_iter().flat_map(|tag| prose.split(tag).skip(1));
    let mut anchors: BTreeSet<String> =
        explicit_anchors.filter_map(|rest| rest.split('"').next()).map(str::to_owned).collect();
    for heading in prose.lines().filter_map(|line| line.strip_prefix('#')?.trim_start_matches('#').strip_prefix(' ')) {
        let mut parts = heading.split("](");
        let mut text = parts.next().unwrap_or_default().to_owned();
        text.extend(parts.filter_map(|rest| Some(rest.split_once(')')?.1)));
        let mut slug = text.trim().to_lowercase().replace(' ', "-");
        slug.retain(|letter| letter.is_alphanumeric() || "-_".contains(letter));
        let (mut anchor, mut duplicate_count) = (slug.clone(), 0);
        while !anchors.insert(anchor) {
            duplicate_count += 1;
            anchor = format!("{slug}-{duplicate_count}");
        }
    }
    anchors
}

/// Returns whether the file exists and, if it is a Markdown file, has the anchor. The anchor may be empty.
fn target_exists(file: &Path, anchor: &str) -> bool {
    file.exists() && (anchor.is_empty() || !is_markdown(file) || anchors(&Page::read(file).prose).contains(anchor))
}

/// Returns the page and anchor of each reference to the manual in `text`. Paths inside URLs of other projects are not
/// references.
fn manual_references(text: &str) -> Vec<(&str, &str)> {
    let words = text.split(|letter: char| !letter.is_ascii_alphanumeric() && !"-_./#:".contains(letter));
    let paths = words.filter(|word| !word.contains("://") || word.contains("/harness/docs/"));
    let references = paths.filter_map(|path| Some(path.split_once("docs/")?.1.trim_end_matches(['.', ':'])));
    let references = references.map(|reference| reference.split_once('#').unwrap_or((reference, "")));
    references.filter(|(page, _)| is_markdown(Path::new(page)) && *page == page.to_lowercase()).collect()
}

fn relative_path(path: &Path) -> String {
    path.strip_prefix(repo_root()).unwrap_or(path).display().to_string()
}

#[test]
fn every_relative_link_and_anchor_exists() {
    let (mut checked_count, mut broken_links) = (0, Vec::new());
    for page in handwritten_pages() {
        for link in link_targets(&Page::read(&page).prose).iter().filter(|link| !link.contains(':')) {
            let (file, anchor) = link.split_once('#').unwrap_or((link, ""));
            let file = if file.is_empty() { page.clone() } else { page.with_file_name(file) };
            checked_count += 1;
            if !target_exists(&file, anchor) {
                broken_links.push(format!("{}: {link}", relative_path(&page)));
            }
        }
    }
    assert!(broken_links.is_empty(), "broken links:\n{}", broken_links.join("\n"));
    assert!(checked_count > 100, "found only {checked_count} links");
}

#[test]
fn the_index_links_to_every_page() {
    let links = link_targets(&Page::read(&manual_directory().join("index.md")).prose);
    let mut unlinked_pages = manual_pages();
    unlinked_pages.retain(|page| page != "index.md" && links.iter().all(|link| link.split('#').next() != Some(page)));
    assert!(unlinked_pages.is_empty(), "index.md does not link to {unlinked_pages:?}");
}

#[test]
fn every_page_that_a_source_file_mentions_exists() {
    let mut broken_references = Vec::new();
    for file in source_files() {
        let Ok(text) = fs::read_to_string(&file) else { continue };
        let references = manual_references(&text).into_iter();
        let missing_targets =
            references.filter(|(page, anchor)| !target_exists(&manual_directory().join(page), anchor));
        broken_references
            .extend(missing_targets.map(|(page, anchor)| format!("{}: {page} {anchor}", relative_path(&file))));
    }
    assert!(broken_references.is_empty(), "references to missing pages or anchors:\n{}", broken_references.join("\n"));
}

/// A code block after `<!-- excerpt: PATH -->` quotes that file. The path is relative to the repository root.
#[test]
fn every_excerpt_matches_its_source_file() {
    let normalize = |text: &str| text.split_whitespace().collect::<Vec<_>>().join(" ");
    let mut checked_count = 0;
    for page in handwritten_pages() {
        for block in Page::read(&page).blocks {
            let Some(path) = block.directive.strip_prefix("excerpt: ") else { continue };
            let location = format!("{}:{}", relative_path(&page), block.line);
            let source = fs::read_to_string(repo_root().join(path)).expect(&location);

            assert!(normalize(&source).contains(&normalize(&block.code)), "{location}: this code is not in {path}");
            checked_count += 1;
        }
    }
    assert!(checked_count > 0, "found no excerpts");
}

#[test]
fn links_anchors_and_references_are_recognized() {
    assert_eq!(
        link_targets("[`a`](a.md#b), `[c](code)`, <img src=\"d.svg\">\n\n[e]: e.md\n"),
        ["a.md#b", "e.md", "d.svg"]
    );
    let actual_anchors = anchors("# A `b_c`, [d](e.md)\n## Usage\n### Usage\n#hashtag\n");
    assert_eq!(Vec::from_iter(actual_anchors), ["a-b_c-d", "usage", "usage-1"]);
    let text = "See harness/docs/config.md#placeholders. Not docs/NAME.md or https://example.com/docs/other.md.";
    assert_eq!(manual_references(text), [("config.md", "placeholders")]);
}

#[test]
fn a_page_is_split_into_prose_and_code_blocks() {
    let page = Page::parse("# Title\n<!-- exit: 1 -->\n```sh\n# comment\n```\n- item\n  ```toml\n  a = 1\n  ```\n");
    assert_eq!(page.prose, "# Title\n<!-- exit: 1 -->\n- item\n");
    let blocks = page.blocks.iter().map(|block| (&*block.language, &*block.code, block.line, &*block.directive));
    assert_eq!(blocks.collect::<Vec<_>>(), [("sh", "# comment\n", 3, "exit: 1"), ("toml", "a = 1\n", 7, "")]);
}
