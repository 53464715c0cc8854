//! Tests how operation outcomes are read from the columns and fields of other tools, and how ignored fields are
//! reported.

use super::{check, check_output, edn};

/// Builds a table with a write of 1, a write of 2, and a read that returns `read_result`. `outcomes` gives the value of
/// `column` for each of the three rows.
fn table(column: &str, outcomes: [&str; 3], read_result: &str) -> String {
    let [first, second, third] = outcomes;
    format!(
        "start,end,client,op,key,value,{column}\n1,2,a,write,x,1,{first}\n3,4,b,write,x,2,{second}\n5,6,a,read,x,{read_result},{third}\n"
    )
}

#[test]
fn an_unsuccessful_write_may_or_may_not_be_visible() {
    for (column, success, failure) in [
        ("success", "true", "false"),
        ("ok", "1", "0"),
        ("acked", "yes", "no"),
        ("failed", "false", "TRUE"),
        ("timed_out", "False", "True"),
        ("status_code", "204", "503"),
        ("status", "200", "504"),
        ("http_status", "200", "0"),
        ("error", "", "connection reset"),
        ("error", "false", "true"),
    ] {
        for read_result in ["1", "2"] {
            check("register", &table(column, [success, failure, success], read_result), "valid", "");
            let acknowledged = table(column, [success, success, success], read_result);
            check("register", &acknowledged, if read_result == "2" { "valid" } else { "invalid: stale-read" }, "");
        }
    }
}

#[test]
fn a_rejected_write_must_not_be_visible() {
    for (column, success, failure) in
        [("committed", "true", "false"), ("aborted", "0", "1"), ("status_code", "200", "409")]
    {
        check("register", &table(column, [success, failure, success], "1"), "valid", "");
        check("register", &table(column, [success, failure, success], "2"), "invalid", "");
    }
}

#[test]
fn status_fields_override_the_event_type() {
    let lines = |status_field: &str| {
        format!(
            "{{\"process\":0,\"type\":\"invoke\",\"f\":\"write\",\"value\":1}}\n{{\"process\":0,\"type\":\"ok\",\"f\":\"write\",\"value\":1{status_field}}}\n\
             {{\"process\":1,\"type\":\"invoke\",\"f\":\"read\"}}\n{{\"process\":1,\"type\":\"ok\",\"f\":\"read\"}}\n"
        )
    };
    check("register", &lines(""), "invalid", "");
    for status_field in [",\"success\":false", ",\"status_code\":503", ",\"timed_out\":true", ",\"committed\":false"] {
        check("register", &lines(status_field), "valid", "");
    }
}

#[test]
fn a_status_column_is_not_mistaken_for_the_value() {
    let requests = |read: &str| {
        format!("start,end,client,method,key,value,result\n1,2,a,PUT,x,1,200\n3,4,b,PUT,x,2,204\n5,6,a,GET,x,{read}\n")
    };
    check("register", &requests("2,200"), "valid", "");
    check("register", &requests("1,200"), "invalid: stale-read", "");
    check("register", &requests("7,404"), "invalid: stale-read", "");
    check("register", &requests(",200"), "refused: line 4", "the values that were read are missing");
    // If writes have an empty result, a number in that column is the value that was read.
    let values = "start,end,op,value,result\n1,2,write,200,\n3,4,read,,200\n";
    check("register", values, "valid", "");
    check("register", &values.replace("read,,200", "read,,201"), "invalid", "");
}

#[test]
fn warns_about_ignored_fields() {
    let table = "start,end,f,key,value,latency,region\n1,2,write,x,1,3,eu\n3,4,read,x,1,3,eu\n";
    check("register", table, "valid", "ignored `latency`, `region`");
    let objects = "{\"process\":0,\"type\":\"invoke\",\"f\":\"read\",\"shard\":7}\n{\"process\":0,\"type\":\"ok\",\"f\":\"read\",\"shard\":7}\n";
    check("register", objects, "valid", "ignored `shard`");
    let map = "{:process 0, :type :invoke, :f :read, :shard 7} {:process 0, :type :ok, :f :read, :latency 3}";
    let output = check_output("register", None, map.as_bytes());
    assert!(output.contains("ignored `shard`") && !output.contains("latency"), "{output}");
}

#[test]
fn the_same_key_in_two_tables_refers_to_two_objects() {
    let rows = |table: &str| {
        format!("start,end,table,key,value,op\n1,2,t1,x,1,write\n3,4,{table},x,2,write\n5,6,t1,x,1,read\n")
    };
    check("register", &rows("t2"), "valid", "`table`");
    check("register", &rows("t1"), "invalid: stale-read", "`table`");
}

#[test]
fn warns_about_spreadsheet_rounding_in_native_csv() {
    let native_csv = "index,time,process,node,type,f,key,value,error\n0,0,0,,invoke,write,,1234567890123450000,\n1,0,0,,ok,write,,1234567890123450000,\n";
    let read = "2,0,0,,invoke,read,,,\n3,0,0,,ok,read,,1234567890123450000,\n";
    check("register", &format!("{native_csv}{read}"), "valid", "a spreadsheet rounded");
    check("register", &format!("{native_csv}{read}").replace("450000", "456789"), "valid", "");
    assert!(
        !check_output("register", None, format!("{native_csv}{read}").replace("450000", "456789").as_bytes())
            .contains("spreadsheet")
    );
}

#[test]
fn every_model_that_ignores_a_nil_read_after_a_write_warns_about_it() {
    let history = edn("0 invoke write 1;0 ok write 1;1 invoke read nil;1 ok read nil;1 invoke read nil;1 ok read 1");
    for model in
        ["register", "cas-register", "sequential", "causal", "causal-memory", "monotonic-reads", "read-your-writes"]
    {
        let output = check_output(model, Some("0"), history.as_bytes());
        assert!(output.contains("returned nil after a write"), "{model}: {output}");
    }
    let set = edn("0 invoke add 1;0 ok add 1;1 invoke read nil;1 ok read nil;1 invoke read nil;1 ok read [1]");
    for model in ["set", "set-lin"] {
        check(model, &set, "valid", "returned nil");
    }
}

#[test]
fn a_set_of_pairs_that_returns_bare_numbers_is_invalid() {
    let lines = |read: &str| edn(&format!("0 invoke add [0 1];0 ok add [0 1];0 invoke read [0 nil];0 ok read {read}"));
    check("set-full", &lines("[0 [1]]"), "valid", "independent");
    check("set-full", &lines("[1]"), "invalid", "");
    check("set", &lines("[1]"), "invalid", "");
}

#[test]
fn a_consumer_may_poll_more_often_than_requested() {
    let txn = |response: &str| {
        let final_poll = "0 invoke poll [[:poll]];0 ok poll [[:poll {5 [[0 1]]}]]";
        edn(&format!("0 invoke txn [[:send 5 1] [:poll]];0 ok txn {response};{final_poll}"))
    };
    check("kafka", &txn("[[:poll {}] [:send 5 [0 1]] [:poll {}] [:poll {}]]"), "valid", "");
    check("kafka", &txn("[[:send 5 [0 1]]]"), "refused", "does not match the request");
    check("kafka", &txn("[[:send 5 [0 1]] [:poll {}] [:send 5 [1 2]]]"), "refused", "does not match the request");
}
