//! Finds the repository's Markdown files and splits them into prose and code blocks, for the tests of the manual.

use std::fs;
use std::path::{Path, PathBuf};

/// Generated paths, relative to the repository root. [`HANDWRITTEN_RESULTS`] lists the handwritten exceptions in
/// `results/`.
const GENERATED_PATHS: [&str; 2] = [".git", "results"];

const HANDWRITTEN_RESULTS: [&str; 2] = ["results/README.md", "results/analyses"];

/// A fenced code block.
pub(crate) struct CodeBlock {
    pub(crate) language: String,
    pub(crate) code: String,
    /// The line number of the opening fence, starting at 1.
    pub(crate) line: usize,
    /// The text of an HTML comment on the line before the block, or an empty string.
    pub(crate) directive: String,
}

/// A parsed Markdown file.
pub(crate) struct Page {
    /// The text outside code blocks.
    pub(crate) prose: String,
    pub(crate) blocks: Vec<CodeBlock>,
}

impl Page {
    pub(crate) fn read(path: &Path) -> Page {
        Page::parse(&fs::read_to_string(path).unwrap_or_else(|error| panic!("cannot read {}: {error}", path.display())))
    }

    pub(crate) fn parse(text: &str) -> Page {
        let mut page = Page { prose: String::new(), blocks: Vec::new() };
        let (mut lines, mut previous_line) = (text.lines().zip(1..), "");
        while let Some((text, line)) = lines.next() {
            if let Some(language) = text.trim_start().strip_prefix("```") {
                let indent = &text[..text.len() - text.trim_start().len()];
                let body = lines.by_ref().map(|(text, _)| text).take_while(|text| text.trim() != "```");
                let code = body.flat_map(|text| [text.strip_prefix(indent).unwrap_or(text), "\n"]).collect();
                let comment = previous_line.trim().strip_prefix("<!--").and_then(|rest| rest.strip_suffix("-->"));
                let directive = comment.unwrap_or_default().trim().to_owned();
                page.blocks.push(CodeBlock { language: language.trim().to_owned(), code, line, directive });
            } else {
                page.prose.extend([text, "\n"]);
            }
            previous_line = text;
        }
        page
    }
}

pub(crate) fn repo_root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR")).parent().expect("the package is inside the repository")
}

pub(crate) fn manual_directory() -> PathBuf {
    repo_root().join("harness/docs")
}

/// Returns every file in the repository except build output and generated results.
pub(crate) fn source_files() -> Vec<PathBuf> {
    let mut pending_paths = list_dir(repo_root());
    pending_paths.retain(|path| GENERATED_PATHS.iter().all(|generated| !path.ends_with(generated)));
    pending_paths.extend(HANDWRITTEN_RESULTS.map(|path| repo_root().join(path)));
    let mut files = Vec::new();
    while let Some(path) = pending_paths.pop() {
        let is_output_dir = ["target", "_build", "results"].iter().any(|name| path.ends_with(name));
        if path.is_file() {
            files.push(path);
        } else if !is_output_dir && !path.is_symlink() && !path.join("CACHEDIR.TAG").exists() {
            pending_paths.extend(list_dir(&path));
        }
    }
    files.sort();
    files
}

/// Returns every Markdown file that is written by hand.
pub(crate) fn handwritten_pages() -> Vec<PathBuf> {
    source_files().into_iter().filter(|path| is_markdown(path)).collect()
}

/// Returns the file names of the manual's pages.
pub(crate) fn manual_pages() -> Vec<String> {
    let pages = list_dir(&manual_directory()).into_iter().filter(|path| is_markdown(path));
    pages.map(|path| path.file_name().unwrap_or_default().to_string_lossy().into_owned()).collect()
}

pub(crate) fn is_markdown(path: &Path) -> bool {
    path.extension().is_some_and(|extension| extension == "md")
}

fn list_dir(directory: &Path) -> Vec<PathBuf> {
    let entries =
        fs::read_dir(directory).unwrap_or_else(|error| panic!("cannot list {}: {error}", directory.display()));
    entries.map(|entry| entry.expect("the directory is readable").path()).collect()
}
