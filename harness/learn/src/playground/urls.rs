//! Converts between the *page* that a student types, such as `soup`, and the URL that a link stores.
//!
//! The checkers need unique values. When a page is written to the same link again, its URL therefore has the number of
//! that use, and the student sees `soup (2)`.

const PREFIX: &str = "https://example.com/";

/// The form of [`PREFIX`] in reports.
const SHORT_PREFIX: &str = "…/";

const REUSE_PREFIX: &str = "use-";

/// Returns the URL of a page that was written to the same link `earlier_uses` times.
pub(super) fn to_url(page: &str, earlier_uses: usize) -> String {
    if earlier_uses == 0 {
        format!("{PREFIX}{page}")
    } else {
        format!("{PREFIX}{REUSE_PREFIX}{}/{page}", earlier_uses + 1)
    }
}

/// Returns the page of the last URL in `text`.
pub(super) fn last_page(text: &str) -> Option<String> {
    let (_, path) = text.rsplit_once(PREFIX)?;
    Some(split_page(path).0)
}

/// Shortens the URLs in `text` to their pages, and removes the quotes around values.
pub(super) fn to_pages(text: &str) -> String {
    let text = text.replace(SHORT_PREFIX, PREFIX).replace('"', "");
    let mut parts = text.split(PREFIX);

    let mut shortened = parts.next().unwrap_or_default().to_owned();
    for (page, rest) in parts.map(split_page) {
        shortened.extend([&page, rest]);
    }
    shortened
}

/// Splits a text that starts with the path of a URL into the page and the rest.
fn split_page(text: &str) -> (String, &str) {
    let end = text.find(|c: char| !c.is_ascii_alphanumeric() && !"-_/".contains(c));
    let (path, rest) = text.split_at(end.unwrap_or(text.len()));

    match path.strip_prefix(REUSE_PREFIX).and_then(|numbered| numbered.split_once('/')) {
        Some((number, page)) => (format!("{page} ({number})"), rest),
        None => (path.to_owned(), rest),
    }
}
