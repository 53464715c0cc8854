//! Tests importing logs, database exports, and tables copied from terminals and issues.

use super::assert_check_output;

/// Asserts that `text` is a valid register history when `SEEN` is replaced by 1, and has a stale read when it is
/// replaced by `null_literal`.
fn check_register(text: &str, null_literal: &str) {
    assert_check_output("register", &text.replace("SEEN", "1"), "valid", "");
    assert_check_output("register", &text.replace("SEEN", null_literal), "invalid: stale-read", "");
}

#[test]
fn imports_key_value_log_lines() {
    let log = "ts=2024-05-01T12:00:00.001Z level=info msg=\"it starts\"\n\
               ts=2024-05-01T12:00:00.002Z client=1 type=invoke f=write key=x value=1\n\
               ts=2024-05-01T12:00:00.004Z client=1 type=ok f=write key=x value=1\n\
               ts=2024-05-01T12:00:00.011Z client=2 type=invoke f=read key=x\n\
               ts=2024-05-01T12:00:00.014Z client=2 type=ok f=read key=x value=SEEN\n";
    check_register(log, "");
    assert_check_output("register", &log.replace("SEEN", "1"), "valid", "without an operation: 1");
    let with_timestamp_prefix = log.replace("ts=", "").replace("Z ", "Z INFO ");
    check_register(&with_timestamp_prefix, "");
}

#[test]
fn imports_tables_with_ascii_borders() {
    check_register(
        "| client | start | end | op | value |\n|---|:--|---|---|---|\n| 1 | 0.001 | 0.002 | write | 1 |\n| 2 | 0.003 | 0.004 | read | SEEN |\n",
        "",
    );
    check_register(
        " client | start | end | op | value \n--------+-------+-----+----+-------\n 1 | 1 | 2 | write | 1\n 2 | 3 | 4 | read | SEEN\n(2 rows)\n",
        "",
    );
    check_register(
        "+---+---+---+---+---+\n| client | start | end | op | value |\n+---+---+---+---+---+\n| 1 | 1 | 2 | write | 1 |\n| 2 | 3 | 4 | read | SEEN |\n+---+---+---+---+---+\n2 rows in set (0.00 sec)\n",
        "NULL",
    );
}

#[test]
fn imports_mongodb_documents_with_type_wrappers() {
    check_register(
        "{\"_id\":{\"$oid\":\"50\"},\"client\":1,\"op\":\"write\",\"value\":{\"$numberLong\":\"1\"},\"start\":{\"$date\":\"2024-05-01T12:00:00.001Z\"},\"end\":{\"$date\":\"2024-05-01T12:00:00.004Z\"}}\n\
         {\"_id\":{\"$oid\":\"51\"},\"client\":2,\"op\":\"read\",\"value\":SEEN,\"start\":{\"$date\":\"2024-05-01T12:00:00.011Z\"},\"end\":{\"$date\":\"2024-05-01T12:00:00.014Z\"}}\n",
        "null",
    );
    check_register(
        "{ \"_id\" : ObjectId(\"50\"), \"client\" : NumberInt(1), \"op\" : \"write\", \"value\" : NumberLong(\"1\"), \"start\" : ISODate(\"2024-05-01T12:00:00.001Z\"), \"end\" : ISODate(\"2024-05-01T12:00:00.004Z\") }\n\
         { \"_id\" : ObjectId(\"51\"), \"client\" : NumberInt(2), \"op\" : \"read\", \"value\" : SEEN, \"start\" : ISODate(\"2024-05-01T12:00:00.011Z\"), \"end\" : ISODate(\"2024-05-01T12:00:00.014Z\") }\n",
        "null",
    );
}

#[test]
fn rejects_python_and_go_debug_output_with_a_hint() {
    assert_check_output(
        "register",
        "[{'process': 0, 'type': 'invoke', 'f': 'write', 'value': 1}]",
        "refused",
        "json.dump",
    );
    assert_check_output(
        "register",
        "{ClientId:0 Input:{Op:put Key:x} Call:0 Output:{Value:} Return:10}\n",
        "refused",
        "json.Marshal",
    );
    let json_with_keywords = "[{\":type\": \":invoke\", \":f\": \":write\", \":value\": 1, \":process\": 0},\
                    {\":type\": \":ok\", \":f\": \":write\", \":value\": 1, \":process\": 0},\
                    {\":type\": \":invoke\", \":f\": \":read\", \":value\": null, \":process\": 1},\
                    {\":type\": \":ok\", \":f\": \":read\", \":value\": SEEN, \":process\": 1}]";
    check_register(json_with_keywords, "null");
}
