//! Tests importing tables from spreadsheets and scripts, various JSON layouts, and logs from all versions of Jepsen.

use super::{assert_check_output, assert_question, check_output};

/// A history with two writes, followed by a stale read of the first value.
const STALE_READ_CSV: &str = "index,time,process,node,type,f,key,value,error
0,9000000,0,n4,invoke,write,\"\"\"k0\"\"\",1,
1,10000000,0,n4,ok,write,\"\"\"k0\"\"\",1,
2,13000000,1,n5,invoke,write,\"\"\"k0\"\"\",2,
3,59000000,1,n5,ok,write,\"\"\"k0\"\"\",2,
4,1260000000,2,n5,invoke,read,\"\"\"k0\"\"\",,
5,1360000000,2,n5,ok,read,\"\"\"k0\"\"\",1,
";

fn map_rows(transform: impl Fn(&str) -> String) -> String {
    STALE_READ_CSV.lines().map(|line| transform(line) + "\n").collect()
}

#[test]
fn imports_csv_from_any_spreadsheet_dialect() {
    let encode_utf16 = |byte_order_mark: [u8; 2], to_bytes: fn(u16) -> [u8; 2]| {
        byte_order_mark.into_iter().chain(STALE_READ_CSV.encode_utf16().flat_map(to_bytes)).collect::<Vec<u8>>()
    };
    let csv_variants = [
        ("ours", STALE_READ_CSV.to_owned()),
        ("semicolons", STALE_READ_CSV.replace(',', ";")),
        ("tabs", STALE_READ_CSV.replace(',', "\t")),
        ("sep=", format!("sep=;\r\n{}", STALE_READ_CSV.replace(',', ";"))),
        ("empty columns", map_rows(|line| format!("{line},,"))),
        ("empty rows", format!("{STALE_READ_CSV},,,,,,,,\n,,,,,,,,\n\n")),
        ("a title", format!("My run\n\n{STALE_READ_CSV}")),
        ("capitals", STALE_READ_CSV.replacen("index,time,process,node,type,f", "Index,TIME,Process,Node,Type,F", 1)),
        (
            "another order",
            map_rows(|line| {
                let mut cells: Vec<&str> = line.split(',').collect();
                cells.reverse();
                cells.join(",")
            }),
        ),
        ("fewer columns", map_rows(|line| line.split(',').skip(2).collect::<Vec<_>>().join(","))),
        ("plain keys", STALE_READ_CSV.replace("\"\"\"k0\"\"\"", "k0")),
        (
            "quotes everywhere",
            STALE_READ_CSV
                .replace("\"\"\"k0\"\"\"", "k0")
                .lines()
                .map(|line| format!("\"{}\"\n", line.replace(',', "\",\"")))
                .collect::<Vec<_>>()
                .concat(),
        ),
        (
            "a shortened time",
            STALE_READ_CSV
                .replace("1260000000", "1.26E+09")
                .replace("1360000000", "1.36E+09")
                .replacen("index,", "Index,", 1),
        ),
        (
            "numbers of clients with an exponent",
            STALE_READ_CSV.replace(",n4,", "E+00,n4,").replace(",n5,", ".0,n5,").replacen("index,", "Index,", 1),
        ),
        ("CRLF", STALE_READ_CSV.replace('\n', "\r\n")),
        ("CR", STALE_READ_CSV.replace('\n', "\r")),
        ("a byte order mark", format!("\u{feff}{STALE_READ_CSV}")),
    ];
    let little_endian = ("UTF-16", encode_utf16([0xff, 0xfe], u16::to_le_bytes));
    let big_endian = ("UTF-16 BE", encode_utf16([0xfe, 0xff], u16::to_be_bytes));
    for (name, encoded_csv) in
        csv_variants.into_iter().map(|(name, text)| (name, text.into_bytes())).chain([little_endian, big_endian])
    {
        let output = check_output("register", None, &encoded_csv);
        assert!(output.starts_with("invalid: stale-read"), "{name}: {output}");
    }
}

#[test]
fn errors_report_the_line_number_for_any_line_ending() {
    let invalid_csv =
        STALE_READ_CSV.replacen("index,", "Index,", 1).replace("5,1360000000,2,n5,ok", "5,1360000000,2,n5,");
    for line_ending in ["\n", "\r\n", "\r"] {
        assert_check_output(
            "register",
            &invalid_csv.replace('\n', line_ending),
            "refused: line 7: `type` is empty",
            "",
        );
    }
    assert_check_output("register", "process,f,value\n0,read,1\n", "refused: line 2", "--field type=NAME");
    assert_check_output("register", "type,process,value\ninvoke,0,1\n", "refused: line 2", "--field f=NAME");
    assert_check_output("register", "type,f,process\ninvoke,\"read,0\n", "refused: line 2", "quoted cell");
}

#[test]
fn imports_one_row_per_operation() {
    let csv_with_read = |read_result: &str| {
        format!(
            "start,end,client,op,key,value,result\n0.001,0.002,c1,write,x,1,ok\n0.005,0.006,c3,read,x,{read_result},ok\n0.003,0.004,c2,write,x,2,ok\n"
        )
    };
    assert_check_output("register", &csv_with_read("2"), "valid", "");
    assert_check_output("register", &csv_with_read("1"), "invalid: stale-read", "");
    assert_check_output("register", "start,end,f,value\n0.001,0.002,write,1\n0.003,0.004,read,1\n", "valid", "");
    // Overlapping operations may take effect in either order, and a write without an end time may have taken effect.
    assert_check_output("register", "start,end,f,value\n0.001,0.009,write,1\n0.002,0.003,read,\n", "valid", "");
    assert_check_output(
        "register",
        "start,end,f,value\n0.001,,write,1\n0.002,0.003,read,1\n0.004,0.005,read,1\n",
        "valid",
        "",
    );
    assert_check_output("register", "start,end,f,value,result\n1,2,write,1,fail\n3,4,read,1,ok\n", "invalid", "");
    assert_check_output("register", "start,end,f,value,result\n1,2,write,1,timeout\n3,4,read,1,ok\n", "valid", "");
    assert_check_output(
        "register",
        "start,end,f,value\n0.001,0.002,write,1\nsoon,0.004,read,1\n",
        "refused: line 3",
        "`start` must be a time",
    );
    assert_check_output(
        "register",
        "start,ende,f,value\n1,2,write,1\n3,4,read,1\n",
        "refused: line 2",
        "--field end=ende",
    );
    assert_check_output("register", "start,end,f,wert\n1,2,write,1\n3,4,read,1\n", "refused", "--field value=wert");
    assert_check_output("register", "start,end,f,value\n5,4,write,1\n", "refused: line 2", "ends before it starts");
    let jsonl_history = "{\"start\":\"2024-05-01T12:00:00.001Z\",\"end\":\"2024-05-01T12:00:00.002Z\",\"client\":\"a\",\"op\":\"write\",\"value\":1}\n\
                   {\"start\":\"2024-05-01T12:00:00.003Z\",\"end\":\"2024-05-01T12:00:00.004Z\",\"client\":\"b\",\"op\":\"read\",\"value\":2}\n";
    assert_check_output("register", jsonl_history, "invalid", "");
    assert_check_output("register", &jsonl_history.replace("\"value\":2", "\"value\":1"), "valid", "");
}

#[test]
fn parses_python_and_spreadsheet_literals() {
    let csv_with_response = |response: &str| {
        format!(
            "process,type,f,value\n0,invoke,txn,\"[['append', 'x', 1]]\"\n0,ok,txn,\"[['append', 'x', 1]]\"\n0,invoke,txn,\"[['r', 'x', None]]\"\n0,ok,txn,\"{response}\"\n"
        )
    };
    assert_check_output("list-append", &csv_with_response("[['r', 'x', [1]]]"), "valid", "");
    assert_check_output("list-append", &csv_with_response("[['r', 'x', []]]"), "invalid", "");
    let boolean_history = |read_result: &str| {
        format!("process,type,f,value\n0,invoke,write,TRUE\n0,ok,write,true\n0,invoke,read,\n0,ok,read,{read_result}\n")
    };
    assert_check_output("register", &boolean_history("True"), "valid", "");
    assert_check_output("register", &boolean_history("FALSE"), "invalid", "");
}

#[test]
fn numbers_rounded_by_a_spreadsheet_are_refused() {
    let csv_with_read = |read_result: &str| {
        format!(
            "process,type,f,value\n0,invoke,write,12345678901234567\n0,ok,write,12345678901234567\n0,invoke,read,\n0,ok,read,{read_result}\n"
        )
    };
    assert_check_output("register", &csv_with_read("1.23457E+16"), "refused: line 5", "a spreadsheet rounded");
    assert_check_output("register", &csv_with_read("12345678901234567"), "valid", "");
    assert_check_output("register", &csv_with_read("12345678901234568"), "invalid", "");
}

#[test]
fn imports_pretty_printed_and_nested_json() {
    // Each history only reads 1.
    let assert_imported = |text: &str| assert_question("register", text, "--init 1");
    let pretty_json = "{\n  \"process\": 0,\n  \"type\": \"invoke\",\n  \"f\": \"read\",\n  \"latency\": {\"ms\": 3}\n}\n{\n  \"process\": 0,\n  \"type\": \"ok\",\n  \"f\": \"read\",\n  \"value\": 1\n}\n";
    assert_imported(pretty_json);
    let comma_separated_json = pretty_json.replace("}\n{", "},\n{");
    assert_imported(&comma_separated_json);
    assert_imported(&format!(
        "{{\"name\": \"a [b\", \"nodes\": [{{\"id\": [1]}}], \"history\": [{comma_separated_json}], \"end\": 1}}"
    ));
    assert_check_output("register", "{\"name\": 1, \"nodes\": []}", "refused", "");
    assert_imported(
        "{:name \"a\" :history [{:process 0 :type :invoke :f :read} {:process 0 :type :ok :f :read :value 1}] :x 1}",
    );
    assert_imported(
        "{\"index\":0,\"process\":0,\"type\":\"invoke\",\"f\":\"read\",\"took\":3}\n{\"index\":1,\"process\":0,\"type\":\"ok\",\"f\":\"read\",\"value\":1}\n",
    );
}

#[test]
fn imports_logs_from_all_jepsen_versions() {
    let lines = ["0\t:invoke\t:write\t1", "0\t:ok\t:write\t1", "1\t:invoke\t:read\tnil", "1\t:ok\t:read\t2"];
    for log_prefix in [
        "",
        "INFO  jepsen.util - ",
        "INFO [2017-03-30 15:28:17,423] jepsen worker 2 - jepsen.util ",
        "2022-07-28 07:56:05,331{GMT}\tINFO\t[jepsen worker 4] jepsen.util: [ 183823060135 ] ",
        "2026-03-02 10:11:12,131{GMT}\tINFO\t[jepsen worker 0] jepsen.print: ",
    ] {
        let log = lines.iter().map(|line| format!("{log_prefix}{line}\n")).collect::<Vec<_>>().concat();
        assert_check_output("register", &log, "invalid", "");
        assert_check_output("register", &log.replace('\t', "   "), "invalid", "");
        assert_check_output("register", &log.replace("\t2\n", "\t1\n"), "valid", "");
    }
}

#[test]
fn identifies_files_that_are_not_histories() {
    for (bytes, name) in [
        (&b"PK\x03\x04\x14\0"[..], "Excel"),
        (b"\xfd7zXZ\0", "xz"),
        (b"\x28\xb5\x2f\xfd\x04", "zstd"),
        (b"JEPSEN\0\0\0\x01", "history.edn"),
        (b"{:valid? false, :count 3}", "history.edn"),
        (b"{\"what\":\"netsplit capsule\",\"netsplit\":\"0.1.0\",\"plan\":{}}", "netsplit replay"),
        (
            b"{\n  \"what\": \"netsplit capsule\",\n  \"netsplit\": \"0.2.0\",\n  \"verdict\": \"valid\"\n}",
            "netsplit replay",
        ),
    ] {
        let output = check_output("register", None, bytes);
        assert!(output.starts_with("refused: line 1: this file is not a history") && output.contains(name), "{output}");
    }
}

#[test]
fn parses_edn_hex_numbers_and_character_escapes() {
    let write_then_read = |written_value: &str, write_then_read: &str| {
        super::edn_history(&format!(
            "0 invoke write {written_value};0 ok write {written_value};0 invoke read nil;0 ok read {write_then_read}"
        ))
    };
    assert_check_output("register", &write_then_read("0x7f", "127"), "valid", "");
    assert_check_output("register", &write_then_read("-0x7F", "-127"), "valid", "");
    assert_check_output("register", &write_then_read("\\u0041", "\\A"), "valid", "");
    assert_check_output("register", &write_then_read("0x7f", "126"), "invalid", "");
}
