//! Names requests by their kind. A name omits the keys, IDs and values that differ between requests of one kind.

use crate::config_types::application::calls::CallKind;

/// A request that a caller has sent.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Request {
    /// The name, which consists of printable ASCII characters.
    pub(super) name: String,
    pub(super) kind: CallKind,
}

/// The maximum length of a name, in characters.
const MAX_NAME_CHARS: usize = 100;

/// The Redis commands that only read data or maintain a connection.
const REDIS_READS: &str = "\
    AUTH CLIENT COMMAND CONFIG DBSIZE DISCARD ECHO EXISTS GET HELLO HEXISTS HGET HGETALL HKEYS HLEN HMGET HSCAN \
    HVALS INFO KEYS LINDEX LLEN LRANGE MGET MULTI PING PSUBSCRIBE PTTL PUNSUBSCRIBE QUIT REPLCONF SCAN SCARD SCRIPT \
    SELECT SISMEMBER SMEMBERS SSCAN SUBSCRIBE TIME TTL TYPE UNSUBSCRIBE UNWATCH WATCH XINFO XLEN XPENDING XRANGE \
    XREAD ZCARD ZCOUNT ZRANGE ZRANGEBYSCORE ZRANK ZREVRANGE ZREVRANGEBYSCORE ZSCAN ZSCORE";

impl Request {
    fn new(name: &str, kind: CallKind) -> Request {
        let printable = name.chars().map(|c| if c == ' ' || c.is_ascii_graphic() { c } else { '?' });
        Request { name: printable.take(MAX_NAME_CHARS).collect(), kind }
    }

    /// Names an HTTP request by its method and path, such as `POST /orders/*/pay`.
    pub(super) fn http(method: &str, target: &str) -> Request {
        let is_read = ["GET", "HEAD", "OPTIONS"].contains(&method);
        let kind = if is_read { CallKind::Read } else { CallKind::Commit };
        Request::new(&format!("{method} {}", generalize_path(target)), kind)
    }

    /// Names a Redis request by its command, such as `LPUSH`.
    pub(super) fn redis(command: &[u8]) -> Request {
        let name = String::from_utf8_lossy(command).to_ascii_uppercase();
        let is_read = REDIS_READS.split_whitespace().any(|read| read == name);
        Request::new(&name, if is_read { CallKind::Read } else { CallKind::Write })
    }

    /// Names an SQL statement by its verb and its first table, such as `INSERT orders`.
    pub(super) fn sql(statement: &[u8]) -> Request {
        let statement = String::from_utf8_lossy(statement);
        let is_separator = |c: char| c.is_whitespace() || c.is_control() || "(),;".contains(c);
        let mut words = skip_sql_comments(&statement).split(is_separator).filter(|word| !word.is_empty());
        let verb = words.next().unwrap_or("EMPTY").to_ascii_uppercase();
        let mut word_after =
            |keyword: &str| words.by_ref().skip_while(|word| !word.eq_ignore_ascii_case(keyword)).nth(1);
        let (table, kind) = match verb.as_str() {
            "COMMIT" | "END" => return Request::new("COMMIT", CallKind::Commit),
            "INSERT" | "REPLACE" | "MERGE" => (word_after("INTO"), CallKind::Write),
            "DELETE" => (word_after("FROM"), CallKind::Write),
            "UPDATE" => (words.next(), CallKind::Write),
            "SELECT" => (word_after("FROM").filter(|word| !word.eq_ignore_ascii_case("SELECT")), CallKind::Read),
            "WITH" | "CALL" | "COPY" | "DO" | "NOTIFY" | "TRUNCATE" => (None, CallKind::Write),
            _ => (None, CallKind::Read),
        };
        let table = table.map_or_default(|table| format!(" {}", table.replace(['"', '`'], "")));
        Request::new(&format!("{verb}{table}"), kind)
    }

    /// Names a request in an unknown or encrypted protocol by the server's port, such as `TCP 5672`.
    pub(super) fn opaque(port: u16) -> Request {
        Request::new(&format!("TCP {port}"), CallKind::Write)
    }

    /// Returns whether `pattern` is empty, the name of this request or the first word of that name. Case is ignored,
    /// and the IDs in a path match any ID.
    pub(super) fn matches(&self, pattern: &str) -> bool {
        let first_word = self.name.split(' ').next().unwrap_or_default();
        let matches_path = || {
            let (method, path) = pattern.split_once(' ').filter(|(_, path)| path.starts_with('/'))?;
            Some(Request::http(method, path).name.eq_ignore_ascii_case(&self.name))
        };
        pattern.is_empty()
            || pattern.eq_ignore_ascii_case(&self.name)
            || pattern.eq_ignore_ascii_case(first_word)
            || matches_path() == Some(true)
    }
}

/// Removes the query from a path, and replaces each segment that contains a digit with `*`. API versions such as `v1`
/// are kept.
fn generalize_path(target: &str) -> String {
    let is_version = |segment: &str| segment.len() <= 3 && segment.starts_with('v');
    let is_id = |segment: &str| segment.contains(|c: char| c.is_ascii_digit()) && !is_version(segment);
    let path = target.split(['?', '#']).next().unwrap_or_default();
    path.split('/').map(|segment| if is_id(segment) { "*" } else { segment }).collect::<Vec<_>>().join("/")
}

/// Returns a statement without the comments at its start.
fn skip_sql_comments(mut statement: &str) -> &str {
    loop {
        statement = statement.trim_start_matches(|c: char| c.is_whitespace() || c.is_control());
        let terminator = match statement.get(..2) {
            Some("--") => "\n",
            Some("/*") => "*/",
            _ => return statement,
        };
        statement = statement.split_once(terminator).map_or("", |(_, rest)| rest);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_a_statement_by_its_verb_and_table() {
        for (statement, name, kind) in [
            ("commit;", "COMMIT", CallKind::Commit),
            ("-- name: Pay\n/* a */ insert into \"orders\"(id) values (1)", "INSERT orders", CallKind::Write),
            ("UPDATE `stock` SET n = 1", "UPDATE stock", CallKind::Write),
            ("SELECT a, b\nFROM orders WHERE id = $1", "SELECT orders", CallKind::Read),
            ("select 1", "SELECT", CallKind::Read),
            ("/* unterminated", "EMPTY", CallKind::Read),
        ] {
            assert_eq!(Request::sql(statement.as_bytes()), Request { name: name.into(), kind }, "{statement}");
        }
    }

    #[test]
    fn a_pattern_matches_the_name_its_first_word_or_a_path_with_other_ids() {
        let request = Request::http("POST", "/v1/orders/17/pay?retry=1");
        assert_eq!(request.name, "POST /v1/orders/*/pay");
        for pattern in ["", "post", "POST /v1/orders/*/pay", "POST /v1/orders/4/pay"] {
            assert!(request.matches(pattern), "{pattern}");
        }
        for pattern in ["POS", "GET", "POST /v1/orders", "POST /v2/orders/*/pay"] {
            assert!(!request.matches(pattern), "{pattern}");
        }
    }
}
