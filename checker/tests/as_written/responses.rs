//! Tests how imported histories interpret responses to updates: errors, versions, rejections and counter values.

use super::{assert_check_output, assert_question, edn_history, sequential_history};

/// Builds a table of sequential operations on one key from rows of the form `f,value,result`.
fn sequential_table(rows: &[&str]) -> String {
    let rows = rows.iter().enumerate().map(|(index, row)| format!("{},{},{row}\n", 2 * index + 1, 2 * index + 2));
    format!("start,end,f,value,result\n{}", rows.collect::<String>())
}

#[test]
fn deleting_an_absent_key_is_legal() {
    for model in ["register", "cas-register", "sequential"] {
        for result in ["", "OK", "204", "deleted"] {
            let delete = format!("delete,,{result}");
            assert_check_output(model, &sequential_table(&[&delete, "put,a,", &delete, &delete, "get,,"]), "valid", "");
        }
    }
    assert_check_output(
        "register",
        &sequential_table(&["put,a,", "DEL,,", "remove,,", "get,,", "put,b,", "get,b,"]),
        "valid",
        "",
    );
    assert_check_output("register", &sequential_table(&["put,a,", "delete,,", "delete,,", "get,a,"]), "invalid", "");
    assert_check_output("register", &sequential_table(&["put,a,", "delete,,", "put,b,", "get,,"]), "invalid", "");
    let tuple_events = "0 invoke delete [k nil];0 ok delete [k nil];0 invoke read [k nil];0 ok read [k nil]";
    assert_check_output("register", &edn_history(tuple_events), "valid", "");
}

#[test]
fn the_recorded_result_of_a_delete_is_checked() {
    for (delete_existing, delete_absent) in [
        ("1", "0"),
        ("true", "false"),
        ("(integer) 1", "(integer) 0"),
        ("DELETE 1", "DELETE 0"),
        ("{:deleted 1}", "{:deleted 0}"),
    ] {
        let [delete_existing, delete_absent] =
            [delete_existing, delete_absent].map(|result| format!("delete,,{result}"));
        assert_check_output(
            "register",
            &sequential_table(&["put,a,OK", &delete_existing, &delete_absent, "get,,"]),
            "valid",
            "",
        );
        assert_check_output(
            "register",
            &sequential_table(&["put,a,OK", &delete_existing, &delete_existing]),
            "invalid",
            "",
        );
        assert_check_output("register", &sequential_table(&["put,a,OK", &delete_absent]), "invalid", "");
    }
    // If a store reports `NOT_FOUND` for absent keys, then `DELETED` implies that the key existed.
    assert_check_output(
        "register",
        &sequential_table(&["put,a,", "delete,,DELETED", "delete,,NOT_FOUND"]),
        "valid",
        "",
    );
    assert_check_output("register", &sequential_table(&["delete,,NOT_FOUND", "delete,,DELETED"]), "invalid", "");
    // If writes return the same result as deletes, that result does not indicate whether the key existed.
    for result in ["true", "0"] {
        let [put, delete] = ["put,a", "delete,"].map(|operation| format!("{operation},{result}"));
        assert_check_output("register", &sequential_table(&[&put, &delete, &delete, "get,,"]), "valid", "");
    }
}

#[test]
fn a_write_that_returned_an_error_may_or_may_not_have_taken_effect() {
    for error in [
        "\"ERR max number of clients reached\"",
        "\"etcdserver: request timed out\"",
        "\"java.net.SocketTimeoutException\"",
        "\"503 Service Unavailable\"",
        "false",
        "{:error :no-quorum}",
        "{:ok false}",
        "{:status 500}",
        "[:error :timeout]",
    ] {
        for (read_result, verdict) in [("1", "valid"), ("2", "valid"), ("3", "invalid")] {
            let rows = ["put,1,OK", &format!("put,2,{error}"), &format!("get,,{read_result}")];
            assert_check_output("register", &sequential_table(&rows), verdict, "");
            let writes = format!("0 invoke write 1;0 ok write 1;0 invoke write 2;0 ok write {error}");
            assert_check_output(
                "register",
                &edn_history(&format!("{writes};1 invoke read nil;1 ok read {read_result}")),
                verdict,
                "",
            );
        }
    }
    assert_check_output("register", &sequential_table(&["put,1,OK", "delete,,ERR no leader", "get,,1"]), "valid", "");
    assert_check_output("register", &sequential_table(&["put,1,OK", "get,,(error) LOADING", "get,,1"]), "valid", "");
    let failed_txn_csv =
        "start,end,client,txn,f,key,value,result\n1,2,a,1,w,x,1,ERROR: deadlock detected\n3,4,b,2,r,x,,\n";
    assert_check_output("rw-register", failed_txn_csv, "valid", "");
}

#[test]
fn an_acknowledged_write_must_be_visible() {
    for response in
        ["STORED", "INSERT 0 1", "200 OK", "write_ok", "17", "etag-4f2a", "old", "{:ok true}", "{:error nil}"]
    {
        let rows = ["put,old,", &format!("put,new,{response}"), "get,,old"];
        assert_check_output("register", &sequential_table(&rows), "invalid: stale-read", "");
    }
}

#[test]
fn an_unknown_response_is_a_question_only_if_it_decides_the_verdict() {
    for word in ["NOT_STORED", "ask the leader"] {
        let table = |result| sequential_table(&["put,1,OK", &format!("put,2,{word}"), &format!("get,,{result}")]);
        assert_check_output("register", &table(1), "valid", "");
        assert_question("register", &table(2), word);
        assert_check_output("register", &table(3), "invalid", "");
    }
    assert_check_output("register", &sequential_table(&["put,old,fine", "put,new,fine", "get,,new"]), "valid", "");
    assert_question("register", &sequential_table(&["put,old,fine", "put,new,fine", "get,,old"]), "result:fine=ok");
}

#[test]
fn responses_may_carry_a_version() {
    for (write_response, read_response) in [
        ("{:value VALUE :version N}", "{:value VALUE :version N}"),
        ("{:data VALUE :rev N}", "{:data VALUE :rev N :node :n2}"),
        ("{:version N}", "{:value VALUE :version N}"),
        ("{:value VALUE :version N}", "VALUE"),
        ("[VALUE N]", "[VALUE N]"),
        ("[N VALUE]", "[N VALUE]"),
    ] {
        // The first value equals its version, so only the second write reveals which element is the value.
        let fill_template =
            |template: &str, (value, version): (&str, &str)| template.replace("VALUE", value).replace('N', version);
        let (old, new) = (("4", "4"), ("7", "5"));
        let writes = format!(
            "0 invoke write 4;0 ok write {};0 invoke write 7;0 ok write {}",
            fill_template(write_response, old),
            fill_template(write_response, new)
        );
        for (read_result, verdict) in [(new, "valid"), (old, "invalid: stale-read"), (("8", "5"), "invalid")] {
            assert_check_output(
                "register",
                &edn_history(&format!(
                    "{writes};1 invoke read nil;1 ok read {}",
                    fill_template(read_response, read_result)
                )),
                verdict,
                "",
            );
        }
    }
}

#[test]
fn a_written_map_is_compared_as_a_whole() {
    let write = "0 invoke write {:value 1 :version 1};0 ok write \"OK\";1 invoke read nil;1 ok read";
    assert_check_output("register", &edn_history(&format!("{write} {{:value 1 :version 1}}")), "valid", "");
    assert_check_output("register", &edn_history(&format!("{write} {{:value 1 :version 2}}")), "invalid", "");
}

/// Builds Porcupine's JSON for sequential operations on one key from `(operation, value, output)`.
fn porcupine_operations(operations: &[(&str, &str, &str)]) -> String {
    let objects = operations.iter().zip(1..).map(|((op, value, output), time)| {
        let input = format!(r#"{{"Op": "{op}", "Key": "k", "Value": {value}}}"#);
        format!(r#"{{"ClientId": 0, "Input": {input}, "Call": {time}0, "Output": {output}, "Return": {time}5}}"#)
    });
    format!("[{}]", objects.collect::<Vec<_>>().join(",\n"))
}

#[test]
fn every_spelling_of_an_operation_keeps_its_result() {
    for (write, read) in [("Put", "Get"), ("PUT", "GET"), (":Write", ":Read"), ("Store", "Load"), ("put ", " get")] {
        for (result, verdict) in [(2, "valid"), (1, "invalid: stale-read")] {
            let output = format!(r#"{{"Value": {result}}}"#);
            let json = porcupine_operations(&[(write, "1", "{}"), (write, "2", "{}"), (read, "0", &output)]);
            assert_check_output("register", &json, verdict, "");

            let [write, read] = [write, read].map(|name| name.trim_matches([':', ' ']));
            let edn = sequential_history(&format!("{write} 1; {write} 2; {read} -> {result}"));
            assert_check_output("register", &edn, verdict, "");
        }
    }
    let steps = sequential_history("Txn [[:Append :x 1]]; Txn [[:R :x nil]] -> [[:R :x []]]");
    assert_check_output("list-append", &steps, "invalid", "");
}

#[test]
fn the_value_that_an_increment_returns_is_checked() {
    for (name, amount) in [("inc", ""), ("inc", "1"), ("Increment", "1"), ("add", "1")] {
        for (results, verdict) in [
            ([1, 2, 3], "valid"),
            ([0, 1, 2], "valid"),
            ([1, 2, 2], "invalid"),
            ([1, 3, 2], "invalid"),
            ([0, 2, 3], "invalid"),
            ([2, 2, 2], "invalid"),
            // A constant that is a row count, an exit code or a status is only an acknowledgment.
            ([1, 1, 1], "valid"),
            ([0, 0, 0], "valid"),
            ([200, 200, 200], "valid"),
        ] {
            let [a, b, c] = results.map(|result| format!("{name},{amount},{result}"));
            let table = sequential_table(&[&a, &b, &c, "get,,3"]);
            let [a, b, c] = results.map(|result| format!("{name} {amount} -> {result}").replace("  ", " "));
            let edn = sequential_history(&format!("{a}; {b}; {c}; get -> 3"));
            let outputs = results.map(|result| format!(r#"{{"Value": {result}}}"#));
            let argument = if amount.is_empty() { "null" } else { amount };
            let [a, b, c] = outputs.each_ref().map(|output| (name, argument, &**output));
            let json = porcupine_operations(&[a, b, c, ("get", "0", r#"{"Value": 3}"#)]);
            for model in ["counter", "counter-lin"] {
                for text in [&table, &edn, &json] {
                    assert_check_output(model, text, verdict, "");
                }
            }
        }
    }
}

#[test]
fn only_a_linearizable_counter_forbids_equal_results_of_concurrent_increments() {
    let table = "start,end,f,value,result\n1,4,inc,1,2\n2,5,inc,1,2\n6,7,read,,2\n";
    assert_check_output("counter-lin", table, "invalid", "");
    assert_check_output("counter", table, "valid", "--model counter-lin");
}

#[test]
fn a_constant_result_of_an_update_is_an_acknowledgment() {
    for amount in ["", "1"] {
        let increment = format!("inc,{amount},1");
        let table = sequential_table(&[&increment, &increment, "get,,2"]);
        assert_check_output("counter-lin", &table, "valid", "");
    }
    assert_check_output("set-full", &sequential_table(&["add,7,1", "read,,[7]"]), "valid", "");
}

#[test]
fn a_rejected_conditional_write_has_no_effect_and_needs_a_reason() {
    for (yes, no) in
        [("true", "false"), ("1", "0"), ("OK", "0"), ("(integer) 1", "(integer) 0"), ("UPDATE 1", "UPDATE 0")]
    {
        for (rows, verdict) in [
            ("claim,a,YES;claim,b,NO;read,,a", "valid"),
            ("create,a,YES;create,b,NO;read,,a", "valid"),
            ("claim,a,YES;claim,b,YES", "invalid"),
            ("claim,a,YES;claim,b,NO;read,,b", "invalid"),
            ("claim,a,NO;claim,b,YES;read,,b", "invalid"),
            ("write,3,;cas,[4 2],NO;read,,3", "valid"),
            ("write,3,;cas,[3 2],NO;read,,3", "invalid"),
            ("write,3,;CompareAndSwap,[4 2],NO;read,,3", "valid"),
            ("write,3,;compare_and_set,[3 2],NO;read,,3", "invalid"),
            ("write,3,;cas,[3 2],YES;cas,[3 4],NO;read,,2", "valid"),
        ] {
            let rows = rows.replace("YES", yes).replace("NO", no);
            assert_check_output("cas-register", &sequential_table(&rows.split(';').collect::<Vec<_>>()), verdict, "");
        }
    }
    let json = porcupine_operations(&[("Put", "3", "{}"), ("Cas", "[3, 2]", r#"{"Value": false}"#)]);
    assert_check_output("cas-register", &json, "invalid", "");

    let tuples = sequential_history("write [:k 3]; cas [:k [3 2]] -> false; read [:k nil] -> [:k 3]");
    assert_check_output("independent-register", &tuples, "invalid", "");
    assert_check_output("sequential", &tuples, "valid", "rejected");
}

#[test]
fn a_write_with_an_unknown_outcome_may_explain_a_rejection() {
    let rejection = "0 invoke cas [3 2];0 ok cas false";
    let timeout = "1 invoke write 9;1 info write 9";
    let write = "0 invoke write 3;0 ok write 3";
    assert_check_output("register", &edn_history(&format!("{write};{timeout};{rejection}")), "valid", "");
    assert_check_output("register", &edn_history(&format!("{write};{rejection};{timeout}")), "invalid", "");
}

#[test]
fn zero_is_no_rejection_if_it_is_an_exit_code_or_a_value() {
    for rows in [
        &["write,3,0", "cas,[3 2],0", "read,,2"][..],
        &["claim,a,0", "read,,a"],
        &["claim,0,0", "read,,0"],
        &["write,0,", "cas,[0 5],0", "cas,[5 6],5", "read,,6"],
    ] {
        assert_check_output("cas-register", &sequential_table(rows), "valid", "");
    }
}

#[test]
fn a_claim_that_returns_the_winner_was_refused() {
    assert_check_output("claim", &sequential_table(&["claim,a,a", "claim,b,a", "read,,a"]), "valid", "");
    assert_check_output("claim", &sequential_table(&["claim,a,a", "claim,b,a", "claim,c,b"]), "invalid", "");
}

#[test]
fn an_acquire_that_returns_zero_next_to_one_is_not_a_second_holder() {
    assert_check_output("mutex", &sequential_table(&["acquire,,1", "acquire,,0"]), "unknown", "");
    assert_check_output("mutex", &sequential_table(&["acquire,,0", "acquire,,0"]), "invalid", "");
}
