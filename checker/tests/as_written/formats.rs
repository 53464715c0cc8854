//! Tests that files from other tools are either imported, or rejected with a message that names their format.

use super::assert_check_output;

#[test]
fn imports_marshaled_porcupine_operations() {
    let porcupine_json = |read_result: &str| {
        format!(
            "[{{\"ClientId\": 0, \"Input\": {{\"Op\": \"put\", \"Key\": \"x\", \"Value\": \"1\"}}, \"Call\": 1000, \"Output\": {{\"Value\": \"\"}}, \"Return\": 2000}},\
              {{\"ClientId\": 1, \"Input\": {{\"Op\": \"append\", \"Key\": \"x\", \"Value\": \"2\"}}, \"Call\": 2100, \"Output\": {{\"Value\": \"\"}}, \"Return\": 2500}},\
              {{\"ClientId\": 0, \"Input\": {{\"Op\": \"get\", \"Key\": \"x\", \"Value\": \"\"}}, \"Call\": 3000, \"Output\": {{\"Value\": \"{read_result}\"}}, \"Return\": 3500}}]"
        )
    };
    assert_check_output("kv", &porcupine_json("12"), "valid", "");
    assert_check_output("kv", &porcupine_json("1"), "invalid", "");
    assert_check_output("kv", &porcupine_json("1").replace("\"put\"", "1"), "refused", "must name an operation");
}

#[test]
fn checks_dbcop_sessions_without_timestamps() {
    let dbcop_json = |read_version: &str| {
        format!(
            "{{\"params\": {{\"id\": 0}}, \"info\": \"\", \"data\": [[{{\"events\": [{{\"Write\": {{\"variable\": 0, \"version\": 1}}}}], \"committed\": true}},\
              {{\"events\": [{{\"Write\": {{\"variable\": 1, \"version\": 2}}}}], \"committed\": true}}],\
              [{{\"events\": [{{\"Read\": {{\"variable\": 1, \"version\": 2}}}}, {{\"Read\": {{\"variable\": 0, \"version\": {read_version}}}}}], \"committed\": true}}]]}}"
        )
    };
    assert_check_output("rw-register(session)/causal", &dbcop_json("1"), "valid", "");
    assert_check_output("rw-register(session)/causal", &dbcop_json("null"), "invalid", "");
    assert_check_output("rw-register(session)/causal", &dbcop_json("0"), "invalid", "");
    let legacy_format = "{\"params\": {}, \"data\": [[{\"events\": [{\"write\": true, \"variable\": 0, \"value\": 1, \"success\": true}], \"success\": false}],\
               [{\"events\": [{\"write\": false, \"variable\": 0, \"value\": 1, \"success\": true}], \"success\": true}]]}";
    assert_check_output("rw-register(session)/read-committed", legacy_format, "invalid", "");
}

#[test]
fn polysi_keys_have_an_initial_value_of_zero() {
    let sessions = "w(1,5,1,1)\nr(0,0,2,2)\nr(1,SEEN,2,2)\n";
    assert_check_output("rw-register(session)/causal", &sessions.replace("SEEN", "5"), "valid", "");
    assert_check_output("rw-register(session)/causal", &sessions.replace("SEEN", "6"), "invalid", "");
}

#[test]
fn groups_rows_by_their_transaction_id() {
    let csv_with_read = |read_result: &str| {
        format!(
            "start,end,client,txn,op,key,value\n1,2,a,1,write,x,1\n2,3,a,1,write,y,1\n4,5,b,1,read,x,1\n5,6,b,1,read,y,{read_result}\n"
        )
    };
    assert_check_output("rw-register", &csv_with_read("1"), "valid", "");
    assert_check_output("rw-register/read-atomic", &csv_with_read(""), "invalid", "");
    let sessions = "client,txn,op,key,value\na,1,write,x,1\na,2,write,y,1\nb,3,read,y,1\nb,3,read,x,SEEN\n";
    assert_check_output("rw-register(session)/causal", &sessions.replace("SEEN", "1"), "valid", "");
    assert_check_output("rw-register(session)/causal", &sessions.replace("SEEN", ""), "invalid", "");
    let with_begin_and_rollback =
        "start,end,client,txn,op,key,value\n1,2,a,1,begin,,\n2,3,a,1,write,x,1\n3,4,a,1,rollback,,\n5,6,b,2,read,x,1\n";
    assert_check_output("rw-register/read-committed", with_begin_and_rollback, "invalid", "");
    assert_check_output(
        "rw-register/read-committed",
        &with_begin_and_rollback.replace("rollback", "commit"),
        "valid",
        "",
    );
}

#[test]
fn text_may_begin_with_a_bracket() {
    for text in ["(draft) hello", "[draft] hello", "{x} and {y}", "(a)"] {
        let table = format!("start,end,f,value\n1,2,write,{text}\n3,4,read,{text}\n");
        assert_check_output("register", &table, "valid", "");
        assert_check_output("register", &format!("{table}5,6,write,other\n7,8,read,{text}\n"), "invalid", "");
    }
    assert_check_output("list-append", "start,end,f,value\n1,2,txn,[[append x]\n", "refused", "");
}

#[test]
fn rejects_unsupported_formats_and_suggests_converting_to_csv() {
    for (text, name) in [
        ("10.0.0.1 - - [01/Jan/2024:00:00:00 +0000] \"PUT /kv/x HTTP/1.1\" 200 2 \"-\" \"curl/8\"\n", "an access log"),
        ("[{\"ClientId\":0,\"Kind\":false,\"Value\":{\"Op\":\"get\"},\"Id\":0}]", "Porcupine events"),
        ("{\"resourceSpans\":[{\"scopeSpans\":[{\"spans\":[]}]}]}", "OpenTelemetry spans"),
        ("{\"data\":[{\"traceID\":\"1\",\"spans\":[{\"operationName\":\"GET\"}]}]}", "Jaeger traces"),
        (
            "{\n  \"ClientId\": 1,\n  \"Input\": {\n    \"Type\": \"range\",\n    \"LeaseGrant\": null\n  },\n  \"Call\": 1\n}\n",
            "etcd's robustness tests",
        ),
    ] {
        assert_check_output("register", text, "refused: line 1", name);
        assert_check_output("register", text, "refused: line 1", "csv.writer");
    }
}

#[test]
fn spans_and_requests_in_a_table_are_operations() {
    let spans =
        "name,startTimeUnixNano,endTimeUnixNano,db.key,db.value,status_code\nSET,1,2,x,1,OK\nGET,3,4,x,SEEN,OK\n";
    assert_check_output("register", &spans.replace("SEEN", "1"), "valid", "");
    assert_check_output("register", &spans.replace("SEEN", "2"), "invalid", "");
    let requests = "start,end,method,path,status,body\n1,2,PUT,/kv/x,200,1\n3,4,PUT,/kv/y,200,2\n5,6,GET,/kv/x,200,1\n";
    assert_check_output("register", requests, "valid", "");
    assert_check_output("register", &requests.replace("/kv/y", "/kv/x"), "invalid: stale-read", "");
}
