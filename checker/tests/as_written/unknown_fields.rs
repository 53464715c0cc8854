//! Tests fields and words whose meaning only their cells show.

use super::{assert_check_output, assert_question, check_with_fields};

/// Builds a table of sequential operations by one client, from rows that are separated by semicolons.
fn table(columns: &str, rows: &str) -> String {
    let rows = rows.split("; ").zip(1..).map(|(row, time)| format!("{time}0,{time}5,0,{row}\n"));
    format!("start,end,client,{columns}\n{}", rows.collect::<String>())
}

#[test]
fn any_field_that_repeats_may_be_the_key() {
    for (column, [a, b]) in [("id", ["a", "b"]), ("index", ["0", "1"]), ("endpoint", ["/a", "/b"]), ("slot", ["", "1"])]
    {
        let rows = format!("write,{a},1; write,{b},2; read,{a},1; read,{b},2");
        assert_question("register", &table(&format!("f,{column},value"), &rows), &format!("key={column}"));
    }
    let rows = "write,a,a,a,1; write,b,a,a,2; write,a,b,a,3; write,a,a,b,4; read,a,a,a,1";
    assert_question("register", &table("f,tenant,shelf,sku,value", rows), "key=tenant,shelf,sku");
}

#[test]
fn the_host_of_a_url_may_be_a_replica() {
    let history = |rows| table("f,url,value", rows);
    assert_check_output("register", &history("put,http://n1/a,1; put,http://n1/b,2; get,http://n2/a,1"), "valid", "");
    assert_question("register", &history("put,http://n1/a,1; put,http://n2/a,2; get,http://n1/a,1"), "url.origin");
}

#[test]
fn a_field_may_identify_transactions() {
    let history = table("xid,f,key,value", "1,write,x,1; 2,read,x,1; 2,write,x,2; 3,read,x,2; 3,write,x,3");
    assert_check_output("register", &history, "unknown", "--field txn=xid");
    assert!(check_with_fields("register", &["txn=none"], &history).starts_with("valid"));
    assert!(check_with_fields("rw-register", &["txn=xid"], &history).starts_with("valid"));
}

#[test]
fn a_field_may_hold_the_amounts_or_the_results() {
    assert_question("counter", &table("f,delta,value", "inc,2,2; inc,3,5; read,,5"), "value=delta");
    assert_question("register", &table("f,value,actual", "write,1,; write,2,; read,2,1"), "result=actual");
    for (result, verdict) in [(2, "valid"), (1, "invalid: stale-read")] {
        let history = table("f,value,actual", &format!("write,1,; read,,1; write,2,; read,,{result}"));
        assert_check_output("register", &history, verdict, "result=actual");
    }
}

#[test]
fn a_read_in_a_transaction_does_not_show_that_the_transaction_committed() {
    let history = |word, result| {
        let rows = format!("1,write,x,1,committed; 2,read,x,1,{word}; 2,write,x,2,{word}; 3,read,x,{result},committed");
        table("txn,f,key,value,outcome", &rows)
    };
    assert_check_output("rw-register", &history("bounced", 1), "valid", "");
    assert_question("rw-register", &history("bounced", 2), "outcome:bounced=fail");
    assert_check_output("rw-register", &history("rolled_back", 2), "invalid", "");
}

#[test]
fn a_flag_that_an_operation_never_sets_says_nothing_about_it() {
    for (columns, rows, verdict) in [
        ("f,value,found", "put,1,false; get,1,true; delete,,false; get,,false", "valid"),
        ("f,value,found", "put,1,false; get,,false", "invalid"),
        ("f,value,found", "put,1,false; delete,,true; put,2,false; delete,,false", "invalid"),
        ("f,value,found,error", "put,1,false,; get,,false,unavailable; get,1,true,", "valid"),
        ("f,old,value,applied", "write,,1,false; cas,1,2,true; cas,1,3,false; read,,2,false", "valid"),
    ] {
        assert_check_output("register", &table(columns, rows), verdict, "");
    }
}

#[test]
fn a_phrase_with_a_word_of_success_is_no_acknowledgment() {
    for word in ["update_conflict", "ack_lost", "maybe committed"] {
        let history = |result| table("f,value,status", &format!("write,1,ok; write,2,{word}; read,{result},ok"));
        assert_check_output("register", &history(1), "valid", "");
        assert_question("register", &history(2), word);
    }
}

#[test]
fn messages_that_differ_in_their_numbers_are_one_word() {
    let rows = "write,1,done in 3ms; read,1,done in 4ms; write,2,gave up after 900ms; read,1,done in 5ms";
    assert_question("register", &table("f,value,message", rows), "message:gave up after *=info");
}

#[test]
fn a_failure_whose_error_is_a_timeout_may_have_taken_effect() {
    let history = |error| table("f,value,status,error", &format!("write,1,FAIL,{error}; read,1,OK,"));
    assert_question("register", &history("rpc timeout").replace("error", "message"), "message:rpc timeout=info");
    assert_question("register", &history("timed out"), "error:timed out=info");
    assert_check_output("register", &history("read-only replica"), "invalid", "");
}

#[test]
fn a_number_that_the_successful_reads_share_may_be_a_code() {
    let rows = "write,1,00000; read,1,00000; read,1,00000; write,2,40001; read,1,00000";
    assert_question("register", &table("f,value,sqlstate", rows), "sqlstate:40001=info");
}

#[test]
fn a_question_prefers_the_options_that_give_the_opposite_verdict() {
    let rows = "add,g,3,; add,g,4,; read,g,,[3 4]";
    assert_check_output(
        "set-lin",
        &table("f,group,element,members", rows),
        "unknown",
        "valid with --field value=element",
    );

    let rows = "SET,[k 1],OK; SET,[l 2],OK; GET,[k],1; GET,[k],1; GET,[k],1; GET,[l],2";
    assert_check_output("register", &table("cmd,args,reply", rows), "unknown", "valid with --field values=independent");
}

#[test]
fn a_response_time_is_an_end_or_a_duration() {
    for ([first, second, third], verdict) in
        [([991, 1005, 1025], "invalid"), ([991, 1030, 1025], "valid"), ([1, 5, 5], "invalid"), ([1, 30, 5], "valid")]
    {
        let rows = format!("990,{first},write,1\n1000,{second},write,2\n1020,{third},read,1\n");
        assert_check_output("register", &format!("invoke_time,response_time,f,value\n{rows}"), verdict, "");
    }
}

#[test]
fn an_ignored_amount_cannot_hide_a_lost_increment() {
    assert_question("counter", &table("f,amount,value", "inc,5,; inc,5,; read,,2"), "value=value,amount");
    assert_check_output("counter", &table("f,run,value", "inc,a,; inc,a,; read,a,1"), "invalid", "");
}

#[test]
fn harmless_fields_change_nothing() {
    for (column, [first, second, third]) in
        [("retries", ["0", "1", "0"]), ("phase", ["start", "steady", "steady"]), ("applied", ["true", "true", "false"])]
    {
        let rows = format!("write,1,{first}; write,2,{second}; read,2,{third}");
        assert_check_output("register", &table(&format!("f,value,{column}"), &rows), "valid", "");
    }
}

#[test]
fn a_refusal_names_the_field_that_may_have_the_expected_value() {
    let history = table("f,prev,value", "write,,1; cas,1,2; read,,2");
    assert_check_output("cas-register", &history, "refused", "--field expected=prev");
    assert!(check_with_fields("cas-register", &["expected=prev"], &history).starts_with("valid"));
}

#[test]
fn a_list_of_steps_is_a_transaction_under_any_name() {
    assert_check_output("rw-register", &table("ops", "[[w x 1]]; [[r x nil]]"), "invalid", "value=ops");
}

#[test]
fn an_optional_query_may_not_be_a_part_of_the_key() {
    assert_question("register", &table("f,url,value", "put,/kv/x,1; get,/kv/x,1; get,/kv/x?stale=true,"), "url.query");
}
