//! Tests rows that have too many cells, and files that end in the middle of a row.

use netsplit_checker::formats;

use super::{assert_check_output, assert_question, check_output};

const WRITE_THEN_READ: &str = "start,end,f,value,error\n1,2,write,a,\n3,4,read,a,\n";

/// Returns a comma-separated table with each of the supported separators, and as a Markdown table.
fn dialects(table: &str) -> Vec<String> {
    let markdown = table.lines().map(|line| format!("| {} |\n", line.replace(',', " | "))).collect::<Vec<_>>().concat();
    [",", ";", "\t", "|"].into_iter().map(|separator| table.replace(',', separator)).chain([markdown]).collect()
}

#[test]
fn a_value_beyond_the_last_column_is_refused() {
    for table in
        ["start,end,f,value\n1,2,write,a\n3,4,read,a,b\n", "start,end,f,value,,\n1,2,write,a,,\n3,4,read,a,,b\n"]
    {
        for text in dialects(table) {
            assert_check_output("register", &text, "refused: line 3", "more values");
        }
    }
}

#[test]
fn a_row_may_add_or_omit_empty_cells_at_its_end() {
    for ending in [",a\n", ",a, ,,\n"] {
        for text in dialects(&WRITE_THEN_READ.replace(",a,\n", ending)) {
            assert_check_output("register", &text, "valid", "");
        }
    }
}

#[test]
fn a_quoted_column_name_may_contain_the_separator() {
    let table = "start,end,\"size, bytes\",f,value\n1,2,9,write,a\n3,4,9,read,a";
    assert_check_output("register", table, "valid", "ignored `size, bytes`");
}

#[test]
fn an_escaped_pipe_is_part_of_a_markdown_cell() {
    for quote in ["", "\""] {
        let table =
            format!("| start | end | f | value |\n|---|---|---|---|\n| 1 | 2 | write | {quote}a\\|b\\c{quote} |\n");
        let history = formats::read(table.as_bytes(), None).unwrap().history;
        assert_eq!(history.event(0).value.as_text(), Some("a|b\\c"));
    }
}

#[test]
fn a_table_that_is_cut_off_in_its_last_row_is_refused() {
    for text in dialects("start,end,f,key,value\n1,2,write,x,a\n3,4,read,x,a\n") {
        let row_start = text.find('3').unwrap();
        for end in row_start + 1..=text.rfind('x').unwrap() + 1 {
            assert_check_output("register", &text[..end], "refused: line 3", "cut off");
        }
        assert_check_output("register", &text[..text.rfind('a').unwrap()], "", "line 3");
        assert_check_output("register", text.trim_end(), "valid", "");
    }
    assert_check_output("register", "| start | end | f | value |\n| 1 | 2 | write | 1", "refused: line 2", "cut off");
}

#[test]
fn a_complete_last_row_needs_no_line_ending() {
    assert_check_output("register", WRITE_THEN_READ.trim_end(), "valid", "");
    assert_check_output("register", "start,end,f,value,\n1,2,write,a\n3,4,read,a", "valid", "");
    assert_check_output("register", "start,end,f,value,error\n1,2,write,a\n3,4,read,a", "valid", "");
    assert_question("register", "start,end,f,value\n1,2,write,a\n3,4,read,", "last-line=cut");
    assert_question("register", "start,end,f,value\n1,2,write,1\n3,4,write,12\n5,6,read,1", "last-line=cut");
    assert_check_output("register", "start,end,f,value\n1,2,write,a\n3,4,read,nil", "invalid", "");
    assert_check_output("register", "start,end,f,value,result\n1,2,write,a,\n3,4,read,a,", "valid", "");
}

#[test]
fn a_log_that_is_cut_off_in_its_last_line_gets_no_verdict() {
    // Each entry has the complete lines, the start of the last line, and the rest of that line.
    for (lines, start, rest) in [
        ("start=1 end=2 op=write key=x value=1\n", "start=", "3 end=4 op=read key=x value=1"),
        ("start=1 end=2 op=write value=\"a b\"\n", "start=", "3 end=4 op=read value=\"a b\""),
        ("op=read value=null type=invoke\n", "op=", "read value=null type=ok"),
        ("0 :invoke :write 1\n0 :ok :write 1\n1 :invoke :read nil\n", "1", " :ok :read 1"),
        ("jepsen.util - 0 :invoke :read nil\n", "jepsen.util - 0", "\t:ok\t:read\tnil"),
        (
            "{\"start\":1,\"end\":2,\"f\":\"write\",\"value\":1}\n",
            "{",
            "\"start\":3,\"end\":4,\"f\":\"read\",\"value\":1}",
        ),
        (
            "{\"index\":0,\"process\":0,\"type\":\"invoke\",\"f\":\"read\"}\n",
            "{",
            "\"index\":1,\"process\":0,\"type\":\"ok\",\"f\":\"read\"}",
        ),
        ("{:process 0 :type :invoke :f :read}\n", "{", ":process 0 :type :ok :f :read :value nil}"),
    ] {
        let refusal = format!("refused: line {}", lines.lines().count() + 1);
        for end in 0..rest.len() {
            let output = check_output("register", None, format!("{lines}{start}{}", &rest[..end]).as_bytes());
            assert!(output.starts_with(&refusal) || output.starts_with("unknown: the meaning of `o`"), "{output}");
        }
        assert_check_output("register", &format!("{lines}{start}{rest}"), "valid", "");
    }
}

#[test]
fn a_log_may_end_with_other_text() {
    let logfmt = "start=1 end=2 op=write value=1\nstart=3 end=4 op=read value=1\nlevel=info msg=done";
    assert_check_output("register", logfmt, "valid", "ignored");
    assert_check_output(
        "register",
        "0 :invoke :read nil\n0 :ok :read nil\n2 tests passed",
        "valid",
        "without an operation: 1",
    );
}
