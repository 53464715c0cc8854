//! Tests how operation outcomes are read from the columns and fields of other tools, and how ignored fields are
//! reported.

use super::{assert_check_output, assert_question, check_output, edn_history};

/// Builds a table with a write of 1, a write of 2, and a read that returns `read_result`. `outcomes` gives the value of
/// `column` for each of the three rows.
fn outcome_table(column: &str, outcomes: [&str; 3], read_result: &str) -> String {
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
            assert_check_output(
                "register",
                &outcome_table(column, [success, failure, success], read_result),
                "valid",
                "",
            );
            let all_acknowledged_table = outcome_table(column, [success, success, success], read_result);
            assert_check_output(
                "register",
                &all_acknowledged_table,
                if read_result == "2" { "valid" } else { "invalid: stale-read" },
                "",
            );
        }
    }
}

#[test]
fn a_rejected_write_must_not_be_visible() {
    for (column, success, failure) in
        [("committed", "true", "false"), ("aborted", "0", "1"), ("status_code", "200", "409")]
    {
        assert_check_output("register", &outcome_table(column, [success, failure, success], "1"), "valid", "");
        assert_check_output("register", &outcome_table(column, [success, failure, success], "2"), "invalid", "");
    }
}

#[test]
fn status_fields_override_the_event_type() {
    let history_with_status = |status_field: &str| {
        format!(
            "{{\"process\":0,\"type\":\"invoke\",\"f\":\"write\",\"value\":1}}\n{{\"process\":0,\"type\":\"ok\",\"f\":\"write\",\"value\":1{status_field}}}\n\
             {{\"process\":1,\"type\":\"invoke\",\"f\":\"read\"}}\n{{\"process\":1,\"type\":\"ok\",\"f\":\"read\"}}\n"
        )
    };
    assert_check_output("register", &history_with_status(""), "invalid", "");
    for status_field in [",\"success\":false", ",\"status_code\":503", ",\"timed_out\":true", ",\"committed\":false"] {
        assert_check_output("register", &history_with_status(status_field), "valid", "");
    }
}

#[test]
fn a_status_column_is_not_mistaken_for_the_value() {
    let csv_with_read = |read_cells: &str| {
        format!(
            "start,end,client,method,key,value,result\n1,2,a,PUT,x,1,200\n3,4,b,PUT,x,2,204\n5,6,a,GET,x,{read_cells}\n"
        )
    };
    assert_check_output("register", &csv_with_read("2,200"), "valid", "");
    assert_check_output("register", &csv_with_read("1,200"), "invalid: stale-read", "");
    assert_check_output("register", &csv_with_read("7,404"), "invalid: stale-read", "");
    assert_check_output("register", &csv_with_read(",200"), "refused: line 4", "--field value=NAME");
    // If writes have an empty result, a number in that column is the value that was read.
    let numeric_result_csv = "start,end,op,value,result\n1,2,write,200,\n3,4,read,,200\n";
    assert_check_output("register", numeric_result_csv, "valid", "");
    assert_check_output("register", &numeric_result_csv.replace("read,,200", "read,,201"), "invalid", "");
}

#[test]
fn the_reading_names_the_ignored_fields() {
    let table = "start,end,f,key,value,latency,region\n1,2,write,x,1,3,eu\n3,4,read,x,1,3,eu\n";
    assert_check_output("register", table, "valid", "ignored `region`");
    let jsonl_history = "{\"process\":0,\"type\":\"invoke\",\"f\":\"read\",\"shard\":7}\n{\"process\":0,\"type\":\"ok\",\"f\":\"read\",\"shard\":7}\n";
    assert_check_output("register", jsonl_history, "valid", "ignored `shard`");
    let edn_maps = "{:process 0, :type :invoke, :f :read, :shard 7} {:process 0, :type :ok, :f :read, :latency 3}";
    let output = check_output("register", None, edn_maps.as_bytes());
    assert!(output.contains("ignored `shard`") && !output.contains("latency"), "{output}");
}

#[test]
fn the_same_key_in_two_tables_refers_to_two_objects() {
    let csv_with_table = |table_name: &str| {
        format!("start,end,table,key,value,op\n1,2,t1,x,1,write\n3,4,{table_name},x,2,write\n5,6,t1,x,1,read\n")
    };
    assert_check_output("register", &csv_with_table("t2"), "valid", "key=table,key");
    assert_check_output("register", &csv_with_table("t1"), "invalid: stale-read", "key=table,key");
}

#[test]
fn values_that_a_spreadsheet_merged_are_refused() {
    let table = |first: &str, second: &str| {
        format!("start,end,f,value\n1,2,write,{first}\n3,4,write,{second}\n5,6,read,{first}\n")
    };
    assert_check_output("register", &table("1234567890123456789", "1234567890123456790"), "invalid", "");
    assert_check_output("register", &table("1234567890123450000", "1234567890123450000"), "refused", "rounded");
}

#[test]
fn in_jepsen_a_read_of_nil_has_no_result_if_the_object_cannot_be_nil() {
    let history =
        edn_history("0 invoke write 1;0 ok write 1;1 invoke read nil;1 ok read nil;1 invoke read nil;1 ok read 1");
    for model in
        ["register", "cas-register", "sequential", "causal", "causal-memory", "monotonic-reads", "read-your-writes"]
    {
        let output = check_output(model, Some("0"), history.as_bytes());
        assert!(output.contains("read:nil=info"), "{model}: {output}");
    }
    let set_history =
        edn_history("0 invoke add 1;0 ok add 1;1 invoke read nil;1 ok read nil;1 invoke read nil;1 ok read [1]");
    for model in ["set", "set-lin"] {
        assert_check_output(model, &set_history, "valid", "read:nil=info");
    }
}

#[test]
fn a_set_of_pairs_that_returns_bare_numbers_is_invalid() {
    let history_with_read = |read_result: &str| {
        edn_history(&format!("0 invoke add [0 1];0 ok add [0 1];0 invoke read [0 nil];0 ok read {read_result}"))
    };
    assert_check_output("set-full", &history_with_read("[0 [1]]"), "valid", "independent");
    assert_check_output("set-full", &history_with_read("[1]"), "invalid", "");
    assert_check_output("set", &history_with_read("[1]"), "invalid", "");
}

#[test]
fn a_consumer_may_poll_more_often_than_requested() {
    let history_with_response = |response: &str| {
        let final_poll = "0 invoke poll [[:poll]];0 ok poll [[:poll {5 [[0 1]]}]]";
        edn_history(&format!("0 invoke txn [[:send 5 1] [:poll]];0 ok txn {response};{final_poll}"))
    };
    assert_check_output(
        "kafka",
        &history_with_response("[[:poll {}] [:send 5 [0 1]] [:poll {}] [:poll {}]]"),
        "valid",
        "",
    );
    assert_check_output("kafka", &history_with_response("[[:send 5 [0 1]]]"), "refused", "does not match the request");
    assert_check_output(
        "kafka",
        &history_with_response("[[:send 5 [0 1]] [:poll {}] [:send 5 [1 2]]]"),
        "refused",
        "does not match the request",
    );
}

#[test]
fn an_inferred_outcome_is_reported() {
    for (column, success, failure, meaning) in [
        ("result", "ok", "failed", "result:failed=info"),
        ("status_code", "200", "409", "status_code:409=fail"),
        ("status_code", "200", "507", "status_code:507=info"),
        ("status_code", "200", "307", "status_code:307=info"),
        ("status_code", "OK", "DEADLINE_EXCEEDED", "status_code:DEADLINE_EXCEEDED=error"),
    ] {
        assert_check_output("register", &outcome_table(column, [success, failure, success], "1"), "valid", meaning);
    }
    assert_question("register", &outcome_table("message", ["", "stored", ""], "1"), "message");
}

#[test]
fn an_inferred_key_or_time_unit_is_reported() {
    let output = |header: &str| {
        check_output("register", None, format!("{header},f,value\n0.5,1,x,write,1\n2.5,3,x,read,1\n").as_bytes())
    };
    assert_eq!(
        output("start_ms,duration_ms,key"),
        "valid; read as start=start_ms duration=duration_ms f=f key=key value=value"
    );
    assert!(output("start,end,path").contains("key=path"));
    assert!(output("start,duration_ms,key").contains("unit=s"));
    assert!(output("start_ms,end_us,key").starts_with("refused: line 2"));
}

#[test]
fn a_word_that_was_written_to_the_key_is_a_value() {
    let header = "start,end,op,key,value,result";
    let writes = "1,2,set,x,failed,OK\n3,4,set,x,done,OK";
    for (reads, verdict, setting) in [
        ("5,6,get,x,,done", "valid", ""),
        ("5,6,get,x,,failed", "invalid: stale-read", ""),
        ("5,6,get,x,,done\n7,8,get,y,,failed", "valid", "result:failed=info"),
        ("5,6,get,x,done,ok\n7,8,get,x,,failed", "valid", "result:failed=info"),
        ("5,6,get,x,,complete", "invalid", ""),
    ] {
        assert_check_output("register", &format!("{header}\n{writes}\n{reads}\n"), verdict, setting);
        assert_check_output("register", &format!("{header}\n{reads}\n{writes}\n"), verdict, setting);
    }

    let steps = "process,txn,op,key,value,result\n0,1,w,x,done,\n0,1,r,x,,done\n1,2,r,x,,done\n";
    assert_check_output("rw-register/serializable", steps, "valid", "");
}
