//! Tests that `final?` marks the first final read in every format.

use netsplit_checker::formats;

#[track_caller]
fn assert_final_from(text: &str, expected: Option<u64>) {
    let imported = formats::read(text.as_bytes(), None).unwrap_or_else(|error| panic!("{error}\n{text}"));
    assert_eq!(imported.final_from, expected, "{text}");
}

#[test]
fn a_column_marks_final_reads() {
    for name in ["final?", "Final", "is_final"] {
        for [no, yes] in [["false", "true"], ["FALSE", "TRUE"], ["0", "1"], ["no", "yes"], ["", "Y"]] {
            let table = format!("start,end,f,value,{name}\n1,2,write,1,{no}\n3,4,read,1,{no}\n5,6,read,1,{yes}\n");
            for separator in [",", ";", "\t", " | "] {
                assert_final_from(&table.replace(',', separator), Some(4));
            }
        }
    }
    assert_final_from("start,end,f,value,final\n1,2,read,1,42\n", None);
}

#[test]
fn a_field_marks_a_complete_operation() {
    let write = r#"{"start":1,"end":2,"f":"write","value":1}"#;
    let read = r#"{"start":3,"end":4,"f":"read","value":1,"final?":true}"#;
    assert_final_from(&format!("{write}\n{read}\n"), Some(2));
    assert_final_from(&format!("[{write},{read}]"), Some(2));
    assert_final_from("start=1 end=2 op=write value=1\nstart=3 end=4 op=read value=1 final?=true\n", Some(2));
}

#[test]
fn either_event_of_an_operation_can_have_the_mark() {
    // The second read completes first. Each template has the process, type, index and mark.
    let events = [(0, "invoke"), (0, "ok"), (1, "invoke"), (2, "invoke"), (2, "ok"), (1, "ok")];
    for (header, template, mark) in [
        ("", "{:process P :type :T :f :read M}", ":final? true"),
        ("", r#"{"index":I,"process":P,"type":"T","f":"read"M}"#, r#","final?":true"#),
        ("", r#"{"client":P,"type":"T","f":"read"M}"#, r#","final?":true"#),
        ("", "client=P type=T op=read M", "final?=true"),
        ("", "P\t:T\t:read\tnil\tM", ":final? true"),
        ("", "jepsen.util - P :T :read nil M", "{:final? true}"),
        ("process,type,f,final?\n", "P,T,read,M", "yes"),
    ] {
        for marked in [[2, 3], [4, 5]] {
            let lines = events.iter().enumerate().map(|(index, (process, kind))| {
                let line = template.replace('P', &process.to_string()).replace('T', kind);
                line.replace('I', &index.to_string()).replace('M', if marked.contains(&index) { mark } else { "" })
                    + "\n"
            });
            assert_final_from(&format!("{header}{}", lines.collect::<String>()), Some(2));
        }
    }
}

#[test]
fn a_completion_without_a_process_marks_its_invocation() {
    assert_final_from("type,f,value,final?\ninvoke,write,1,\nok,write,1,\ninvoke,read,,\nok,read,1,true\n", Some(2));
}

#[test]
fn the_first_final_read_is_the_earliest_in_time() {
    assert_final_from("start,end,f,value,final?\n7,8,read,1,true\n5,6,read,1,true\n1,2,write,1,\n", Some(2));
    // The write that never ended gets a completion before the read.
    assert_final_from("start,end,client,f,value,final?\n1,,0,write,1,\n5,6,0,read,1,true\n", Some(2));
    let logs = "time,process,type,f,final?\n1,0,invoke,read,\n2,0,ok,read,\n7,0,invoke,read,1\n8,0,ok,read,\n\
                3,1,invoke,read,\n4,1,ok,read,1\n";
    assert_final_from(logs, Some(2));
}

#[test]
fn any_step_marks_its_transaction() {
    let table = "start,end,txn,f,key,value,final?\n1,2,a,write,x,1,\n3,4,b,read,x,1,\n5,6,b,read,y,,true\n";
    assert_final_from(table, Some(2));
}
