//! Parses the list-valued headers `Cache-Control` (RFC 9111, section 5.2) and `If-Match` (RFC 9110, section 13.1.1).

use axum::http::{HeaderMap, HeaderName, header};

/// The precondition in an `If-Match` header.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum IfMatchCondition {
    /// `*`: the resource must exist.
    Any,
    /// The current value must be one of these tags. Weak tags never match, so the list is empty if all tags were weak.
    OneOf(Vec<String>),
}

/// Parses the request's `If-Match` header. Returns `None` if the header is absent, and an error if it is malformed.
pub(super) fn parse_if_match(headers: &HeaderMap) -> Result<Option<IfMatchCondition>, ()> {
    if !headers.contains_key(header::IF_MATCH) {
        return Ok(None);
    }
    let items = list_items(headers, &header::IF_MATCH);
    if items == [b"*"] {
        return Ok(Some(IfMatchCondition::Any));
    }
    let strong_tags = items.into_iter().filter(|item| !item.starts_with(b"W/\""));
    let tags: Option<Vec<String>> = strong_tags.map(unquote).collect();
    tags.map(|tags| Some(IfMatchCondition::OneOf(tags))).ok_or(())
}

/// Returns whether `Cache-Control` contains this directive, with or without an argument. The match is case-insensitive.
pub(super) fn has_cache_directive(headers: &HeaderMap, directive: &str) -> bool {
    let directive_name = |item: &[u8]| item.split(|byte| *byte == b'=').next().unwrap_or_default().to_ascii_lowercase();
    list_items(headers, &header::CACHE_CONTROL)
        .into_iter()
        .any(|item| directive_name(item).trim_ascii() == directive.as_bytes())
}

/// Returns the list items from all lines of a header. Items are separated by commas outside of double quotes.
fn list_items<'h>(headers: &'h HeaderMap, name: &HeaderName) -> Vec<&'h [u8]> {
    let mut items = Vec::new();
    for line in headers.get_all(name) {
        let mut in_quotes = false;
        let parts = line.as_bytes().split(|byte| {
            in_quotes ^= *byte == b'"';
            *byte == b',' && !in_quotes
        });
        items.extend(parts.map(<[u8]>::trim_ascii).filter(|item| !item.is_empty()));
    }
    items
}

fn unquote(quoted_tag: &[u8]) -> Option<String> {
    let contents = quoted_tag.strip_prefix(b"\"")?.strip_suffix(b"\"")?;
    String::from_utf8(contents.to_vec()).ok()
}

#[cfg(test)]
mod tests {
    use axum::http::HeaderValue;

    use super::*;

    fn headers(name: &HeaderName, lines: &[&'static str]) -> HeaderMap {
        lines.iter().map(|line| (name.clone(), HeaderValue::from_static(line))).collect()
    }

    #[test]
    fn matches_directives_case_insensitively_but_not_inside_arguments() {
        let has_directive =
            |lines: &[&'static str], directive| has_cache_directive(&headers(&header::CACHE_CONTROL, lines), directive);
        assert!(has_directive(&["max-age=0, No-Cache"], "no-cache"));
        assert!(has_directive(&["max-age=0", "ONLY-IF-CACHED"], "only-if-cached"));
        assert!(!has_directive(&["note=\"a, no-cache\", no-cached"], "no-cache"));
        assert!(!has_directive(&[], "no-cache"));
    }

    #[test]
    fn parses_if_match_and_ignores_weak_tags() {
        let parse = |lines: &[&'static str]| parse_if_match(&headers(&header::IF_MATCH, lines));
        let one_of =
            |tags: &[&str]| Ok(Some(IfMatchCondition::OneOf(tags.iter().map(|tag| (*tag).to_owned()).collect())));
        assert_eq!(parse(&[]), Ok(None));
        assert_eq!(parse(&["*"]), Ok(Some(IfMatchCondition::Any)));
        assert_eq!(parse(&["\"https://a/?b,c\" , W/\"d\"", "\"e\""]), one_of(&["https://a/?b,c", "e"]));
        assert_eq!(parse(&["W/\"d\""]), one_of(&[]));
        assert_eq!(parse(&["a"]), Err(()));
        assert_eq!(parse(&["\""]), Err(()));
    }
}
