//! Parses list-valued headers (RFC 9110, section 5.6.1), such as `Cache-Control` (RFC 9111, section 5.2).

use axum::http::{HeaderMap, HeaderName, header};

/// Returns whether `Cache-Control` contains this directive, with or without an argument. The match is case-insensitive.
pub(super) fn has_cache_directive(headers: &HeaderMap, directive: &str) -> bool {
    let directive_name = |item: &[u8]| item.split(|byte| *byte == b'=').next().unwrap_or_default().to_ascii_lowercase();
    list_items(headers, &header::CACHE_CONTROL)
        .into_iter()
        .any(|item| directive_name(item).trim_ascii() == directive.as_bytes())
}

/// Returns the list items from all lines of a header. Items are separated by commas outside of double quotes.
pub(super) fn list_items<'h>(headers: &'h HeaderMap, name: &HeaderName) -> Vec<&'h [u8]> {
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
}
