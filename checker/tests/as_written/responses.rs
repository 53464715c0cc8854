//! Tests how imported histories interpret responses to writes and deletes: errors, versions and delete results.

use super::{assert_check_output, edn_history};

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
        "\"NOT_STORED\"",
        "\"etcdserver: request timed out\"",
        "\"java.net.SocketTimeoutException\"",
        "\"503 Service Unavailable\"",
        "\"ask the leader\"",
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
                "`info`",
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
    assert_check_output(
        "register",
        &sequential_table(&["put,old,fine", "put,new,fine", "get,,old"]),
        "invalid: stale-read",
        "",
    );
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
        let (old, new) = (("1", "1"), ("7", "2"));
        let writes = format!(
            "0 invoke write 1;0 ok write {};0 invoke write 7;0 ok write {}",
            fill_template(write_response, old),
            fill_template(write_response, new)
        );
        for (read_result, verdict) in [(new, "valid"), (old, "invalid: stale-read"), (("8", "2"), "invalid")] {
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
