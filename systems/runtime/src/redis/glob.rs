//! Glob matching for `KEYS`. It supports `*`, `?`, `[a-c]`, `[^x]` and backslash escapes.

/// Returns `true` if all of `text` matches `pattern`.
pub(super) fn matches(pattern: &[u8], text: &[u8]) -> bool {
    match pattern {
        [] => text.is_empty(),
        [b'*', rest @ ..] => (0..=text.len()).any(|skipped_len| matches(rest, &text[skipped_len..])),
        [b'?', rest @ ..] => !text.is_empty() && matches(rest, &text[1..]),
        [b'[', rest @ ..] => text.split_first().is_some_and(|(&byte, text)| {
            let (in_class, rest) = match_class(rest, byte);
            in_class && matches(rest, text)
        }),
        [b'\\', literal, rest @ ..] | [literal, rest @ ..] => {
            text.first() == Some(literal) && matches(rest, &text[1..])
        }
    }
}

/// Matches `byte` against a character class. `pattern` starts after the opening bracket. Returns whether the byte
/// matches, and the rest of the pattern. As in Redis, an unclosed class extends to the end of the pattern.
fn match_class(pattern: &[u8], byte: u8) -> (bool, &[u8]) {
    let (is_negated, mut pattern) = match pattern {
        [b'^', rest @ ..] => (true, rest),
        _ => (false, pattern),
    };
    let mut in_class = false;
    loop {
        pattern = match pattern {
            [] => return (in_class != is_negated, pattern),
            [b']', rest @ ..] => return (in_class != is_negated, rest),
            [b'\\', literal, rest @ ..] => {
                in_class |= *literal == byte;
                rest
            }
            [range_start, b'-', range_end, rest @ ..] => {
                in_class |= (*range_start.min(range_end)..=*range_start.max(range_end)).contains(&byte);
                rest
            }
            [literal, rest @ ..] => {
                in_class |= *literal == byte;
                rest
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::matches;

    #[test]
    fn patterns_match_as_in_redis() {
        for (pattern, text, expected) in [
            ("*", "", true),
            ("a*c", "abbc", true),
            ("a*c", "abbd", false),
            ("a?", "a", false),
            ("[a-c]x", "bx", true),
            ("[c-a]x", "bx", true),
            ("[^b]x", "bx", false),
            ("\\*", "*", true),
            ("\\*", "a", false),
            ("[ab", "b", true),
            ("url:*", "url:m9HS_w", true),
        ] {
            assert_eq!(matches(pattern.as_bytes(), text.as_bytes()), expected, "{pattern} {text}");
        }
    }
}
