//! PostgreSQL and MySQL results, built as the protocol documentation describes them.

use super::super::sql::{Dialect, QueryError, QueryResult, interpret};
use super::super::wire::WireError;
use super::super::{mysql, postgres};
use super::*;

pub(super) fn pg(kind: u8, body: &[u8]) -> Vec<u8> {
    [&[kind][..], &u32::try_from(body.len() + 4).unwrap().to_be_bytes(), body].concat()
}

pub(super) fn pg_tag(tag: &str) -> Vec<u8> {
    pg(b'C', format!("{tag}\0").as_bytes())
}

pub(super) fn pg_rows(type_oid: u32, rows: &[&str]) -> Vec<u8> {
    let mut bytes = pg(b'T', &[&b"\0\x01v\0\0\0\0\0\0\0"[..], &type_oid.to_be_bytes(), &[0; 8]].concat());
    for row in rows {
        let length = u32::try_from(row.len()).unwrap().to_be_bytes();
        bytes.extend(pg(b'D', &[&[0, 1][..], &length, row.as_bytes()].concat()));
    }
    [bytes, pg_tag(&format!("SELECT {}", rows.len()))].concat()
}

pub(super) fn pg_error(severity: &str, code: &str) -> Vec<u8> {
    pg(b'E', format!("S{severity}\0C{code}\0Mwhy\0\0").as_bytes())
}

pub(super) fn my(body: &[u8]) -> Vec<u8> {
    [&u32::try_from(body.len()).unwrap().to_le_bytes(), body].concat()
}

/// MySQL status flags.
const LAST: u8 = 2;
pub(super) const MORE: u8 = 2 | 8;
const MORE_IN_TRANSACTION: u8 = 1 | 2 | 8;

pub(super) fn my_ok(count: u8, status: u8) -> Vec<u8> {
    my(&[0, count, 0, status, 0, 0, 0])
}

pub(super) fn my_rows(column_type: u8, rows: &[&[u8]], status: u8) -> Vec<u8> {
    let column = [&b"\x03def\0\0\0\x01v\0\x0c\0\0\0\0\0\0"[..], &[column_type, 0, 0, 0, 0, 0]].concat();
    let eof = my(&[0xFE, 0, 0, status, 0]);
    [my(&[1]), my(&column), eof.clone(), rows.iter().flat_map(|row| my(row)).collect(), eof].concat()
}

pub(super) fn my_error(code: u16, sqlstate: &str) -> Vec<u8> {
    my(&[&[0xFF][..], &code.to_le_bytes(), format!("#{sqlstate}why").as_bytes()].concat())
}

pub(super) fn run(dialect: Dialect, sql: &str, bytes: &[u8], segment_bytes: usize) -> Result<QueryResult, QueryError> {
    let wire = &mut wire(bytes, segment_bytes);
    match dialect {
        Dialect::Postgres => finish(postgres::query(wire, sql)),
        Dialect::Mysql => finish(mysql::query(wire, sql)),
    }
}

fn outcome(dialect: Dialect, intent: Intent, sql: &str, bytes: &[u8]) -> String {
    let result = run(dialect, sql, bytes, 7).map_err(|error| error.classify(&[sql.into()], 1));
    summarize("sql = ''\nrefused = ['45000']", intent, |it| interpret(it, result))
}

#[test]
fn postgres_results_decide_the_outcome() {
    const TEXT: u32 = 25;
    let in_transaction = |body: Vec<u8>| [pg_tag("BEGIN"), body, pg_tag("COMMIT")].concat();
    let cases = [
        (Intent::Cas, in_transaction(pg_tag("UPDATE 1")), "ok"),
        (Intent::Cas, in_transaction(pg_tag("UPDATE 0")), "fail"),
        (Intent::Cas, [pg_tag("UPDATE 0"), pg_tag("INSERT 0 1")].concat(), "info"),
        (Intent::Cas, [pg_rows(2278, &[""]), pg_tag("UPDATE 1")].concat(), "ok"),
        (Intent::Cas, pg_rows(20, &["0"]), "fail"),
        (Intent::Cas, pg_rows(16, &["f"]), "fail"),
        (Intent::Cas, pg_rows(16, &["t"]), "ok"),
        (Intent::Cas, pg_rows(TEXT, &[]), "fail"),
        (Intent::Cas, pg_rows(2278, &[""]), "info"),
        (Intent::Cas, pg_tag("DO"), "info"),
        (Intent::Write, pg_tag("CALL"), "ok"),
        (Intent::Write, pg_rows(2278, &[""]), "ok"),
        (Intent::Write, pg_tag("UPDATE 0"), "info"),
        (Intent::Write, [pg_tag("UPDATE 1"), pg_tag("INSERT 0 0")].concat(), "ok"),
        (Intent::Write, [pg_tag("UPDATE 1"), pg_tag("ROLLBACK")].concat(), "info"),
        (Intent::Write, pg_error("ERROR", "40001"), "fail"),
        (Intent::Write, pg_error("ERROR", "40003"), "info"),
        (Intent::Write, pg_error("ERROR", "08007"), "info"),
        (Intent::Write, pg_error("ERROR", "57014"), "info"),
        (Intent::Write, pg_error("ERROR", "45000"), "fail"),
        (Intent::Write, pg_error("ERROR", "25006"), "next node"),
        (Intent::Write, pg_error("FATAL", "40001"), "info"),
        (Intent::Ready, pg_tag("INSERT 0 0"), "ok"),
        (Intent::Ready, pg_rows(TEXT, &[]), "fail"),
        (Intent::Read, in_transaction(pg_rows(TEXT, &[])), "nil"),
        (Intent::Read, pg_rows(1700, &["17.00"]), "17"),
        (Intent::Read, pg_rows(17, &["\\x3137"]), "17"),
        (Intent::Read, pg_tag("SET"), "info"),
        (Intent::ReadList, pg_rows(1007, &["{130,7}"]), "[130,7]"),
        (Intent::ReadList, pg_rows(3802, &["[130, 7]"]), "[130,7]"),
    ];
    for (index, (intent, bytes, expected)) in cases.into_iter().enumerate() {
        assert_eq!(outcome(Dialect::Postgres, intent, "", &[bytes, pg(b'Z', b"I")].concat()), expected, "case {index}");
    }
    assert_eq!(outcome(Dialect::Postgres, Intent::Write, "", &[pg_tag("UPDATE 1"), pg(b'Z', b"T")].concat()), "info");
}

#[test]
fn mysql_results_decide_the_outcome() {
    let (begin, commit) = (|| my_ok(0, MORE_IN_TRANSACTION), || my_ok(0, LAST));
    for (intent, sql, packets, expected) in [
        (Intent::Read, "CALL p()", vec![my_rows(3, &[b"\x0217"], MORE), my_ok(0, LAST)], "17"),
        (Intent::Read, "SELECT v", vec![my_rows(3, &[b"\xfb"], LAST)], "nil"),
        (Intent::Read, "SELECT v", vec![my_rows(3, &[b"\xfc\x02\x0017"], LAST)], "17"),
        (Intent::Read, "SELECT v", vec![my_rows(16, &[b"\x01\x11"], LAST)], "17"),
        (Intent::Write, "CALL p()", vec![my_ok(0, LAST)], "ok"),
        (Intent::Cas, "CALL p()", vec![my_ok(1, LAST)], "info"),
        (Intent::Cas, "CALL p()", vec![my_rows(3, &[b"\x010"], MORE), my_ok(1, LAST)], "fail"),
        (Intent::Cas, "BEGIN; UPDATE t; COMMIT", vec![begin(), my_ok(1, MORE_IN_TRANSACTION), commit()], "ok"),
        (Intent::Cas, "BEGIN; UPDATE t; COMMIT", vec![begin(), my_ok(0, MORE_IN_TRANSACTION), commit()], "fail"),
        (Intent::Write, "BEGIN; UPDATE t; COMMIT", vec![begin(), my_error(1213, "40001")], "fail"),
        (Intent::Write, "UPDATE t; INSERT t", vec![my_ok(1, MORE), my_error(1062, "23000")], "info"),
        (Intent::Write, "CALL p()", vec![my_error(1062, "23000")], "info"),
        (Intent::Write, "INSERT t", vec![my_error(1062, "23000")], "fail"),
        (Intent::Write, "INSERT t", vec![my_error(1180, "HY000")], "info"),
        (Intent::Write, "INSERT t", vec![my_error(1053, "08S01")], "info"),
        (Intent::Write, "INSERT t", vec![my_error(1047, "08S01")], "next node"),
    ] {
        assert_eq!(outcome(Dialect::Mysql, intent, sql, &packets.concat()), expected, "{intent:?} {sql}");
    }
}

#[test]
fn a_broken_connection_aborts_a_transaction_unless_its_commit_was_sent() {
    let queries = ["UPDATE t".to_owned(), "COMMIT".to_owned()];
    let classify = |sent| CallError::from(QueryError::Wire(WireError::Closed).classify(&queries, sent).miss);
    assert!(matches!([0, 1, 2].map(classify), [CallError::NotSent(_), CallError::Refused(_), CallError::Lost(_)]));
}

#[test]
fn oversized_results_are_refused() {
    let megabyte = "x".repeat(1 << 20);
    for (dialect, bytes) in [
        (Dialect::Postgres, b"D\x7f\xff\xff\xff".to_vec()),
        (Dialect::Postgres, pg_rows(25, &[megabyte.as_str(); 17])),
        (Dialect::Mysql, b"\xff\xff\xff\x01".to_vec()),
        (Dialect::Mysql, my_rows(3, &[megabyte.as_bytes(); 17], LAST)),
    ] {
        assert!(matches!(run(dialect, "", &bytes, 1 << 16), Err(QueryError::Wire(WireError::TooLarge))), "{dialect:?}");
    }
}
