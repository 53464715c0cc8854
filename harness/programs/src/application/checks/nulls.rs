//! Decides what a null or missing value means to a condition on numbers.

use serde_json::Value as Json;

use super::conditions::values;
use super::rows::{Content, Presence, Rows};
use super::typed::canonical;
use crate::config_types::Condition;
use crate::diagnosis::records::checks::{Assumption, CheckKind};

/// Returns the guess that is needed to apply `condition` to `rows`, or an error if they hold something other than a number.
///
/// JSON has no NaN, so an API returns null for a broken calculation. In SQL and Redis, null is the normal result for an
/// empty sum or an unused counter.
pub(super) fn interpret(
    condition: Condition<'_>,
    kind: CheckKind,
    content: &Content,
    rows: &Rows,
) -> Result<Option<Assumption>, String> {
    let uses_zero = match condition {
        Condition::Equals(expected) if canonical(expected) == canonical(&0.into()) => true,
        Condition::InRange { .. } => kind == CheckKind::Eventually,
        _ => return Ok(None),
    };
    let has_null = rows.items.iter().any(Json::is_null) && rows.presence != Presence::Unselected;
    if has_null && matches!(content, Content::Body(_) | Content::Output(_)) {
        return Err("a value is null, which is not a number; if that is allowed, set allow_missing = true".to_owned());
    }
    Ok(match values(&rows.items).next() {
        Some(_) => has_null.then_some(Assumption::NullIsIgnored),
        None => uses_zero.then_some(Assumption::MissingIsZero),
    })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::super::rows::tests::{redis, select, table, text};
    use super::*;

    #[test]
    fn null_is_never_a_number_in_silence() {
        let zero = json!(0);
        let limit = Condition::InRange { min: None, max: None };
        for (condition, content, selector, expected) in [
            (limit, text(r#"[{"n": 1}, {"n": null}]"#), "/*/n", Err(())),
            (Condition::Equals(&zero), text(r#"{"n": null}"#), "/n", Err(())),
            (Condition::Equals(&zero), text("{}"), "/n", Ok(Some(Assumption::MissingIsZero))),
            (Condition::Equals(&zero), redis("GET n", Json::Null), "", Ok(Some(Assumption::MissingIsZero))),
            (limit, table("n", json!([[1], [null]])), "", Ok(Some(Assumption::NullIsIgnored))),
            (limit, text("[]"), "/*/n", Ok(None)),
            (limit, text("[0]"), "", Ok(None)),
            (Condition::Unique, text("[1, null]"), "", Ok(None)),
        ] {
            let rows = select(&content, selector);
            assert_eq!(interpret(condition, CheckKind::Always, &content, &rows).map_err(drop), expected, "{rows:?}");
        }
    }
}
