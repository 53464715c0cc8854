//! Tests timestamps that are too coarse to show the order of the operations.

use super::assert_check_output;

/// Returns a table in which four clients write 1, write 2, read 2 and read 1. `times` has each start and end.
fn stale_read(times: [&str; 8]) -> String {
    let rows = ["0;write;1", "1;write;2", "2;read;2", "3;read;1"].iter().zip(times.chunks(2));
    let rows: Vec<String> = rows.map(|(row, times)| format!("{};{row}\n", times.join(";"))).collect();
    format!("start;end;client;f;value\n{}", rows.concat())
}

#[test]
fn times_that_were_rounded_to_equal_values_are_refused() {
    for [a, b] in [
        ["1.79906E+12", "1.79907E+12"],
        ["1,79906E+12", "1,79907E+12"],
        ["1.79906e+18", "1.79907e+18"],
        ["1.80E+09", "1.81E+09"],
    ] {
        for times in [[a; 8], [a, a, a, a, a, b, b, b], [a, b, a, b, a, b, a, b]] {
            assert_check_output("register", &stale_read(times), "refused: line ", "save the column");
        }
    }
}

#[test]
fn a_rounded_start_is_refused_even_if_the_end_is_exact() {
    let table = "start,duration_ms,client,f,value\n1.79906E+12,1,0,write,1\n1.79906E+12,2,1,read,\n";
    assert_check_output("register", table, "refused: line 3", "1.79906E+12");
    let objects = r#"{"start":1.79906E+12,"end":1799060000005,"f":"write","value":1}
        {"start":1.79906E+12,"end":1799060000009,"f":"read"}"#;
    assert_check_output("register", objects, "refused: line 2", "save the column");
}

#[test]
fn a_few_distinct_times_are_refused_in_any_notation() {
    for [a, b] in [["0", "1"], ["1799060000000", "1799070000000"], ["2024-05-01 12:00", "2024-05-01 12:01"]] {
        for times in [[a; 8], [a, a, a, a, a, a, b, b]] {
            assert_check_output("register", &stale_read(times), "refused: line 2", "save the column");
        }
    }
}

#[test]
fn scientific_notation_that_keeps_the_order_is_checked() {
    for times in [[0, 1, 2, 3, 4, 5, 6, 7], [0, 1, 2, 3, 3, 5, 6, 7], [0, 0, 2, 2, 4, 4, 6, 6]] {
        for pattern in ["1.79906000000_E+12", "1.79906000000_e+18", "1._E+03", "1._E-03"] {
            let times = times.map(|time| pattern.replace('_', &time.to_string()));
            assert_check_output("register", &stale_read(times.each_ref().map(String::as_str)), "invalid", "");
        }
    }
    // The shortest form of an exact time can have few digits.
    let table = "start,end,f,value\n1.79906e+12,1.799060000001e+12,write,1\n1.79906e+12,1.799060000002e+12,read,1\n";
    assert_check_output("register", table, "valid", "");
}

#[test]
fn the_rows_of_a_single_client_keep_their_order_if_all_times_are_equal() {
    assert_check_output("register", "start,end,client,f,value\n0,0,0,write,1\n0,0,0,read,\n", "invalid", "");
}

#[test]
fn events_with_rounded_times_keep_the_order_of_their_lines() {
    let rows = ["0,invoke,write,1", "0,ok,write,1", "1,invoke,read,", "1,ok,read,"];
    let table = format!("time,process,type,f,value\n{}", rows.map(|row| format!("1.79906E+12,{row}\n")).concat());
    assert_check_output("register", &table, "invalid", "");
}
