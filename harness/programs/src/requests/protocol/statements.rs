//! A minimal SQL scanner that finds quotes, comments and the first keyword of each statement.

use self::SqlState::{Code, Comment, Quoted};
use super::sql::Dialect;

/// The lexical state at a position in SQL text.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum SqlState {
    Code,
    /// Inside a string or a quoted identifier.
    Quoted {
        quote: char,
        has_backslash_escapes: bool,
    },
    /// Inside a comment that ends with the given text.
    Comment(&'static str),
}

/// Returns the state at the end of `sql`, and whether a PostgreSQL dollar quote is open. The text inside dollar quotes
/// is scanned as code, because it is usually the body of a `DO` block.
/// `visit_code` receives the rest of the text at each character outside quotes and comments.
pub(crate) fn scan_sql(sql: &str, dialect: Dialect, mut visit_code: impl FnMut(&str)) -> (SqlState, bool) {
    let is_mysql = dialect == Dialect::Mysql;
    let is_word_char = |character: char| character.is_alphanumeric() || character == '_';
    let (mut state, mut dollar_tag, mut offset) = (Code, None, 0);
    while let Some(character) = sql[offset..].chars().next() {
        let (before, rest) = sql.split_at(offset);
        let mut length = character.len_utf8();
        match (state, dollar_tag) {
            (_, Some(tag)) if rest.starts_with(tag) => {
                (state, dollar_tag, length) = (Code, None, str::len(tag));
            }
            (Code, None) if character == '$' && !is_mysql && !before.ends_with(is_word_char) => {
                if let Some(after) = rest[1..].trim_start_matches(is_word_char).strip_prefix('$') {
                    length = rest.len() - after.len();
                    dollar_tag = Some(&rest[..length]);
                }
            }
            (Code, _) if matches!(character, '\'' | '"') || is_mysql && character == '`' => {
                let has_e_prefix = before.strip_suffix(['e', 'E']).is_some_and(|text| !text.ends_with(is_word_char));
                let has_backslash_escapes = if is_mysql { character != '`' } else { character == '\'' && has_e_prefix };
                state = Quoted { quote: character, has_backslash_escapes };
            }
            (Code, _) if rest.starts_with("/*") => (state, length) = (Comment("*/"), 2),
            (Code, _)
                if rest.strip_prefix("--").is_some_and(|text| !is_mysql || text.starts_with(char::is_whitespace))
                    || is_mysql && character == '#' =>
            {
                state = Comment("\n");
            }
            (Quoted { has_backslash_escapes: true, .. }, _) if character == '\\' => {
                length += rest[1..].chars().next().map_or(0, char::len_utf8);
            }
            (Quoted { quote, .. }, _) if character == quote && rest[1..].starts_with(quote) => length = 2,
            (Quoted { quote, .. }, _) if character == quote => state = Code,
            (Comment(end), _) if rest.starts_with(end) => (state, length) = (Code, end.len()),
            (Code, None) => visit_code(rest),
            _ => {}
        }
        offset += length;
    }
    (state, dollar_tag.is_some())
}

/// Returns the first keyword of each statement in upper case.
pub(crate) fn leading_keywords(sql: &str, dialect: Dialect) -> Vec<String> {
    let mut keywords = Vec::new();
    let mut is_at_statement_start = true;
    scan_sql(sql, dialect, |rest| {
        is_at_statement_start |= rest.starts_with(';');
        if is_at_statement_start && rest.starts_with(char::is_alphabetic) {
            keywords.extend(rest.split(|c: char| !c.is_alphanumeric() && c != '_').next().map(str::to_ascii_uppercase));
            is_at_statement_start = false;
        }
    });
    keywords
}

/// Returns whether `sql` can commit changes and then fail. This is possible if `sql` calls a procedure or has
/// statements after a `COMMIT`.
pub(super) fn may_commit_before_failing(sql: &str, dialect: Dialect) -> bool {
    let keywords = leading_keywords(sql, dialect);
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
        assert_eq!(leading_keywords(sql, Dialect::Postgres), ["BEGIN", "UPDATE", "DO", "SELECT"]);
    }

    #[test]
    fn only_procedures_and_statements_after_a_commit_can_fail_after_committing() {
        for sql in ["call p()", "/* x */ CALL p()", "BEGIN; X; COMMIT; Y", "BEGIN NOT ATOMIC X; Y; END"] {
            assert!(may_commit_before_failing(sql, Dialect::Mysql), "{sql}");
        }
        for sql in ["BEGIN; X; COMMIT;", "BEGIN; X; COMMIT; -- done", "INSERT INTO t VALUES (1) ON CONFLICT DO NOTHING"]
        {
            assert!(!may_commit_before_failing(sql, Dialect::Mysql), "{sql}");
        }
    }
}
