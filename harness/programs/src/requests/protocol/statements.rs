//! A minimal SQL scanner that splits text into statements and finds the first keyword of each statement.

/// Returns the first keyword of each statement in upper case. Comments and quoted text are skipped.
pub(crate) fn leading_keywords(sql: &str) -> Vec<String> {
    let (mut keywords, mut rest, mut is_at_statement_start) = (Vec::new(), sql, true);
    while let Some(first_char) = rest.chars().next() {
        let word_length = rest.find(|c: char| !c.is_ascii_alphanumeric() && c != '_').unwrap_or(rest.len());
        let skip_delimited =
            |open: &str, close: &str| rest[open.len()..].split_once(close).map_or("", |(_, after)| after);
        rest = match first_char {
            '\'' | '"' | '`' => skip_delimited(&rest[..1], &rest[..1]),
            '-' if rest.starts_with("--") => skip_delimited("--", "\n"),
            '#' if is_at_statement_start => skip_delimited("#", "\n"),
            '/' if rest.starts_with("/*") => skip_delimited("/*", "*/"),
            '$' if rest.starts_with("$$") => skip_delimited("$$", "$$"),
            _ if word_length > 0 => {
                if std::mem::take(&mut is_at_statement_start) {
                    keywords.push(rest[..word_length].to_ascii_uppercase());
                }
                &rest[word_length..]
            }
            _ => {
                is_at_statement_start |= first_char == ';';
                &rest[first_char.len_utf8()..]
            }
        };
    }
    keywords
}

/// Returns whether `sql` can commit changes and then fail. This is possible if `sql` calls a procedure or has
/// statements after a `COMMIT`.
pub(super) fn may_commit_before_failing(sql: &str) -> bool {
    let keywords = leading_keywords(sql);
    keywords.iter().any(|keyword| ["CALL", "DO", "EXECUTE", "XA"].contains(&keyword.as_str()))
        || keywords.iter().rev().skip(1).any(|keyword| ["COMMIT", "END"].contains(&keyword.as_str()))
        // A MariaDB compound statement (`BEGIN NOT ATOMIC ... END`) commits its statements one by one.
        || sql.to_ascii_uppercase().contains("NOT ATOMIC")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn comments_and_quotes_do_not_hide_or_add_statements() {
        let sql = "/* a; b */ begin; -- c; d\n update t set v = 'é;x''y'; DO $$ a; b $$; (select 1);";
        assert_eq!(leading_keywords(sql), ["BEGIN", "UPDATE", "DO", "SELECT"]);
    }

    #[test]
    fn only_procedures_and_statements_after_a_commit_can_fail_after_committing() {
        for sql in ["call p()", "/* x */ CALL p()", "BEGIN; X; COMMIT; Y", "BEGIN NOT ATOMIC X; Y; END"] {
            assert!(may_commit_before_failing(sql), "{sql}");
        }
        for sql in ["BEGIN; X; COMMIT;", "BEGIN; X; COMMIT; -- done", "INSERT INTO t VALUES (1) ON CONFLICT DO NOTHING"]
        {
            assert!(!may_commit_before_failing(sql), "{sql}");
        }
    }
}
