//! Finds the code and the target of a link in the text of a response.

use percent_encoding::percent_decode_str;

/// The host of every target that the workloads generate. Their paths have only letters, digits and slashes.
const TARGET_HOST: &str = "example.com/";

/// The length to which an alias is padded, because many services reject a shorter alias.
const MIN_ALIAS_LENGTH: usize = 6;

/// Returns the alias for a key of a workload. Every such key ends with a digit.
pub(super) fn alias_for(key: &str) -> String {
    format!("{key:x<MIN_ALIAS_LENGTH$}")
}

/// Returns the code in a captured value, which is either the code itself or a short URL that ends with it.
pub(super) fn find_code(text: &str) -> &str {
    text.trim().trim_end_matches('/').rsplit('/').next().unwrap_or_default()
}

/// Returns a target as the workload generated it. The service may have changed its scheme, added a slash or a query, or
/// put it into another URL.
pub(super) fn find_target(text: &str) -> Option<String> {
    let text = percent_decode_str(text).decode_utf8_lossy();
    text.match_indices(TARGET_HOST).find_map(|(start, _)| {
        let rest = &text[start + TARGET_HOST.len()..];
        let path = rest.split(|c: char| !c.is_ascii_alphanumeric() && c != '/').next()?.trim_end_matches('/');
        (!path.is_empty()).then(|| format!("https://{TARGET_HOST}{path}"))
    })
}
