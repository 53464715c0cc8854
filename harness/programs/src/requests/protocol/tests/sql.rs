//! Tests for interpreting PostgreSQL and MySQL results. The test messages follow each protocol's documentation.

use super::super::framing::WireError;
use super::super::sql::{Columns, Dialect, QueryError, QueryResult, interpret};
use super::super::{mysql, postgres};
use super::*;

pub(super) fn pg_message(kind: u8, body: &[u8]) -> Vec<u8> {
    [&[kind][..], &u32::try_from(body.len() + 4).unwrap().to_be_bytes(), body].concat()
}

pub(super) fn pg_command_complete(tag: &str) -> Vec<u8> {
    pg_message(b'C', format!("{tag}\0").as_bytes())
}

pub(super) fn pg_rows(type_oid: u32, rows: &[&str]) -> Vec<u8> {
    let mut bytes = pg_message(b'T', &[&b"\0\x01v\0\0\0\0\0\0\0"[..], &type_oid.to_be_bytes(), &[0; 8]].concat());
    for row in rows {
        let length = u32::try_from(row.len()).unwrap().to_be_bytes();
        bytes.extend(pg_message(b'D', &[&[0, 1][..], &length, row.as_bytes()].concat()));
    }
    [bytes, pg_command_complete(&format!("SELECT {}", rows.len()))].concat()
}

pub(super) fn pg_error(severity: &str, code: &str) -> Vec<u8> {
    pg_message(b'E', format!("S{severity}\0C{code}\0Mwhy\0\0").as_bytes())
}

pub(super) fn mysql_packet(body: &[u8]) -> Vec<u8> {
    [&u32::try_from(body.len()).unwrap().to_le_bytes(), body].concat()
}

/// Combinations of MySQL server status flags: 1 is "in transaction", 2 is "autocommit" and 8 is "more results exist".
const LAST_RESULT: u8 = 2;
pub(super) const MORE_RESULTS: u8 = 2 | 8;
const MORE_RESULTS_IN_TRANSACTION: u8 = 1 | 2 | 8;

pub(super) fn mysql_ok(affected_rows: u8, status: u8) -> Vec<u8> {
    mysql_packet(&[0, affected_rows, 0, status, 0, 0, 0])
}

pub(super) fn mysql_rows(column_type: u8, rows: &[&[u8]], status: u8) -> Vec<u8> {
    let column = [&b"\x03def\0\0\0\x01v\0\x0c\0\0\0\0\0\0"[..], &[column_type, 0, 0, 0, 0, 0]].concat();
    let eof = mysql_packet(&[0xFE, 0, 0, status, 0]);
    [
        mysql_packet(&[1]),
        mysql_packet(&column),
        eof.clone(),
        rows.iter().flat_map(|row| mysql_packet(row)).collect(),
        eof,
    ]
    .concat()
}

pub(super) fn mysql_error(code: u16, sqlstate: &str) -> Vec<u8> {
    mysql_packet(&[&[0xFF][..], &code.to_le_bytes(), format!("#{sqlstate}why").as_bytes()].concat())
}

pub(super) fn run_scripted_query(
    dialect: Dialect,
    sql: &str,
    bytes: &[u8],
    segment_size: usize,
) -> Result<QueryResult, QueryError> {
    let connection = &mut scripted_connection(bytes, segment_size);
    match dialect {
        Dialect::Postgres => poll_once(postgres::query(connection, sql, Columns::First)),
        Dialect::Mysql => poll_once(mysql::query(connection, sql, Columns::First)),
    }
}

fn query_outcome(dialect: Dialect, intent: RequestPurpose, sql: &str, bytes: &[u8]) -> String {
    let result =
        run_scripted_query(dialect, sql, bytes, 7).map_err(|error| error.into_failure(dialect, &[sql.into()], 1));
    summarize_outcome("sql = ''\nrefused = ['45000']", intent, |interpreter| interpret(interpreter, result))
}

#[test]
fn maps_postgres_results_to_outcomes() {
    const TEXT_OID: u32 = 25;
    let wrap_in_transaction =
        |body: Vec<u8>| [pg_command_complete("BEGIN"), body, pg_command_complete("COMMIT")].concat();
    let cases = [
        (RequestPurpose::Cas, wrap_in_transaction(pg_command_complete("UPDATE 1")), "ok"),
        (RequestPurpose::Cas, wrap_in_transaction(pg_command_complete("UPDATE 0")), "fail"),
        (RequestPurpose::Cas, [pg_command_complete("UPDATE 0"), pg_command_complete("INSERT 0 1")].concat(), "info"),
        (RequestPurpose::Cas, [pg_rows(2278, &[""]), pg_command_complete("UPDATE 1")].concat(), "ok"),
        (RequestPurpose::Cas, pg_rows(20, &["0"]), "fail"),
        (RequestPurpose::Cas, pg_rows(16, &["f"]), "fail"),
        (RequestPurpose::Cas, pg_rows(16, &["t"]), "ok"),
        (RequestPurpose::Cas, pg_rows(TEXT_OID, &[]), "fail"),
        (RequestPurpose::Cas, pg_rows(2278, &[""]), "info"),
        (RequestPurpose::Cas, pg_command_complete("DO"), "info"),
        (RequestPurpose::Write, pg_command_complete("CALL"), "ok"),
        (RequestPurpose::Write, pg_rows(2278, &[""]), "ok"),
        (RequestPurpose::Write, pg_command_complete("UPDATE 0"), "info"),
        (RequestPurpose::Write, [pg_command_complete("UPDATE 1"), pg_command_complete("INSERT 0 0")].concat(), "ok"),
        (RequestPurpose::Write, [pg_command_complete("UPDATE 1"), pg_command_complete("ROLLBACK")].concat(), "info"),
        (RequestPurpose::Write, pg_error("ERROR", "40001"), "fail"),
        (RequestPurpose::Write, pg_error("ERROR", "40003"), "info"),
        (RequestPurpose::Write, pg_error("ERROR", "08007"), "info"),
        (RequestPurpose::Write, pg_error("ERROR", "57014"), "info"),
        (RequestPurpose::Write, pg_error("ERROR", "45000"), "fail"),
        (RequestPurpose::Write, pg_error("ERROR", "25006"), "next node"),
        (RequestPurpose::Write, pg_error("FATAL", "40001"), "info"),
        (RequestPurpose::Ready, pg_command_complete("INSERT 0 0"), "ok"),
        (RequestPurpose::Ready, pg_rows(TEXT_OID, &[]), "fail"),
        (RequestPurpose::Read, wrap_in_transaction(pg_rows(TEXT_OID, &[])), "nil"),
        (RequestPurpose::Read, pg_rows(1700, &["17.00"]), "17"),
        (RequestPurpose::Read, pg_rows(17, &["\\x3137"]), "17"),
        (RequestPurpose::Read, pg_command_complete("SET"), "info"),
        (RequestPurpose::ReadList, pg_rows(1007, &["{130,7}"]), "[130,7]"),
        (RequestPurpose::ReadList, pg_rows(3802, &["[130, 7]"]), "[130,7]"),
    ];
    for (index, (intent, bytes, expected)) in cases.into_iter().enumerate() {
        assert_eq!(
            query_outcome(Dialect::Postgres, intent, "", &[bytes, pg_message(b'Z', b"I")].concat()),
            expected,
            "case {index}"
        );
    }
    assert_eq!(
        query_outcome(
            Dialect::Postgres,
            RequestPurpose::Write,
            "",
            &[pg_command_complete("UPDATE 1"), pg_message(b'Z', b"T")].concat()
        ),
        "info"
    );
}

#[test]
fn maps_mysql_results_to_outcomes() {
    let (begin, commit) = (|| mysql_ok(0, MORE_RESULTS_IN_TRANSACTION), || mysql_ok(0, LAST_RESULT));
    for (intent, sql, packets, expected) in [
        (
            RequestPurpose::Read,
            "CALL p()",
            vec![mysql_rows(3, &[b"\x0217"], MORE_RESULTS), mysql_ok(0, LAST_RESULT)],
            "17",
        ),
        (RequestPurpose::Read, "SELECT v", vec![mysql_rows(3, &[b"\xfb"], LAST_RESULT)], "nil"),
        (RequestPurpose::Read, "SELECT v", vec![mysql_rows(3, &[b"\xfc\x02\x0017"], LAST_RESULT)], "17"),
        (RequestPurpose::Read, "SELECT v", vec![mysql_rows(16, &[b"\x01\x11"], LAST_RESULT)], "17"),
        (RequestPurpose::Write, "CALL p()", vec![mysql_ok(0, LAST_RESULT)], "ok"),
        (RequestPurpose::Cas, "CALL p()", vec![mysql_ok(1, LAST_RESULT)], "info"),
        (
            RequestPurpose::Cas,
            "CALL p()",
            vec![mysql_rows(3, &[b"\x010"], MORE_RESULTS), mysql_ok(1, LAST_RESULT)],
            "fail",
        ),
        (
            RequestPurpose::Cas,
            "BEGIN; UPDATE t; COMMIT",
            vec![begin(), mysql_ok(1, MORE_RESULTS_IN_TRANSACTION), commit()],
            "ok",
        ),
        (
            RequestPurpose::Cas,
            "BEGIN; UPDATE t; COMMIT",
            vec![begin(), mysql_ok(0, MORE_RESULTS_IN_TRANSACTION), commit()],
            "fail",
        ),
        (RequestPurpose::Write, "BEGIN; UPDATE t; COMMIT", vec![begin(), mysql_error(1213, "40001")], "fail"),
        (
            RequestPurpose::Write,
            "UPDATE t; INSERT t",
            vec![mysql_ok(1, MORE_RESULTS), mysql_error(1062, "23000")],
            "info",
        ),
        (RequestPurpose::Write, "CALL p()", vec![mysql_error(1062, "23000")], "info"),
        (RequestPurpose::Write, "INSERT t", vec![mysql_error(1062, "23000")], "fail"),
        (RequestPurpose::Write, "INSERT t", vec![mysql_error(1180, "HY000")], "info"),
        (RequestPurpose::Write, "INSERT t", vec![mysql_error(1053, "08S01")], "info"),
        (RequestPurpose::Write, "INSERT t", vec![mysql_error(1047, "08S01")], "next node"),
    ] {
        assert_eq!(query_outcome(Dialect::Mysql, intent, sql, &packets.concat()), expected, "{intent:?} {sql}");
    }
}

#[test]
fn a_broken_connection_aborts_a_transaction_unless_its_commit_was_sent() {
    let queries = ["UPDATE t".to_owned(), "COMMIT".to_owned()];
    let error_after_sending = |sent_count| {
        CallError::from(
            QueryError::Wire(WireError::Closed).into_failure(Dialect::Postgres, &queries, sent_count).attempt_error,
        )
    };
    assert!(matches!(
        [0, 1, 2].map(error_after_sending),
        [CallError::NotSent(_), CallError::Refused(_), CallError::Lost(_)]
    ));
}

#[test]
fn rejects_oversized_results() {
    let one_mib_text = "x".repeat(1 << 20);
    for (dialect, bytes) in [
        (Dialect::Postgres, b"D\x7f\xff\xff\xff".to_vec()),
        (Dialect::Postgres, pg_rows(25, &[one_mib_text.as_str(); 17])),
        (Dialect::Mysql, b"\xff\xff\xff\x01".to_vec()),
        (Dialect::Mysql, mysql_rows(3, &[one_mib_text.as_bytes(); 17], LAST_RESULT)),
    ] {
        assert!(
            matches!(run_scripted_query(dialect, "", &bytes, 1 << 16), Err(QueryError::Wire(WireError::TooLarge))),
            "{dialect:?}"
        );
    }
}
