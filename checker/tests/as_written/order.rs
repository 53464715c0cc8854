//! Tests how imported events are ordered: by their position in the file, or by timestamp if several logs were
//! concatenated.

use super::{assert_check_output, assert_question};

/// Converts semicolon-separated events of the form `time process type f value` to JSON lines.
fn timestamped_jsonl(events: &str) -> String {
    let format_event = |format_event: &str| {
        let fields: Vec<&str> = format_event.trim().split(' ').collect();
        let [time, process, kind, f, value] = fields[..] else { panic!("{format_event}") };
        format!("{{\"time\":{time},\"process\":{process},\"type\":\"{kind}\",\"f\":\"{f}\",\"value\":{value}}}\n")
    };
    events.split(';').map(format_event).collect()
}

#[test]
fn sorts_concatenated_logs_by_time() {
    let stale_read_events =
        "1 0 invoke write 1;2 0 ok write 1;5 0 invoke read null;6 0 ok read 1;3 1 invoke write 2;4 1 ok write 2";
    assert_check_output("register", &timestamped_jsonl(stale_read_events), "invalid: stale-read", "order=time");
    assert_check_output(
        "register",
        &timestamped_jsonl(&stale_read_events.replace("ok read 1", "ok read 2")),
        "valid",
        "order=time",
    );
    // Each client performs one operation, and the two overlap.
    let overlapping_events = "0 0 invoke write 1;9 0 ok write 1;1 1 invoke read null;2 1 ok read null";
    assert_check_output("register", &timestamped_jsonl(overlapping_events), "valid", "order=time");
}

#[test]
fn small_timestamp_jitter_changes_nothing() {
    let jittered_events =
        "1 0 invoke write 1;5 1 invoke read null;4 0 ok write 1;6 1 ok read 1;8 0 invoke read null;9 0 ok read 1";
    assert_check_output("register", &timestamped_jsonl(jittered_events), "valid", "");
}

#[test]
fn an_order_that_decides_the_verdict_is_a_question() {
    let clock_goes_back =
        "3 0 invoke write 1;4 0 ok write 1;1 0 invoke read null;2 0 ok read null;5 0 invoke read null;6 0 ok read 1";
    assert_question("register", &timestamped_jsonl(clock_goes_back), "order=lines");
    let coarse_timestamps = "1 0 invoke write 1;1 0 ok write 1;1 0 invoke write 2;1 0 ok write 2;3 0 invoke read null;3 0 ok read 2;\
                  1 1 invoke read null;1 1 ok read 1;1 1 invoke read null;1 1 ok read 1";
    assert_check_output("register", &timestamped_jsonl(coarse_timestamps), "refused", "the same time");
    // A collector logs events from clients whose clocks are skewed, and both orders are valid.
    let skewed_events =
        "1 0 invoke write 1;2 0 ok write 1;0 1 invoke read null;1 1 ok read 1;3 0 invoke write 2;4 0 ok write 2";
    assert_check_output("register", &timestamped_jsonl(skewed_events), "valid", "");
}

#[test]
fn jepsen_histories_keep_file_order_regardless_of_timestamps() {
    let format_event = |time: u64, process: u64, kind: &str, f: &str, value: &str| {
        format!("{{:time {time} :process {process} :type {kind} :f {f} :value {value}}}\n")
    };
    let write_events = |time: u64, value: &str| {
        format_event(time, 0, ":invoke", ":write", value) + &format_event(time + 1, 0, ":ok", ":write", value)
    };
    let read_events = format_event(0, 1, ":invoke", ":read", "nil") + &format_event(1, 1, ":ok", ":read", "1");
    assert_check_output(
        "register",
        &(write_events(5, "1") + &read_events + &write_events(7, "2") + &read_events),
        "invalid: stale-read",
        "",
    );
}

#[test]
fn rejects_concatenated_logs_with_overlapping_indices() {
    let client_log = |process: u64, f: &str, value: &str| {
        format!(
            "{{:index 0 :process {process} :type :invoke :f {f}}} {{:index 1 :process {process} :type :ok :f {f} :value {value}}}\n"
        )
    };
    assert_check_output(
        "register",
        &(client_log(0, ":write", "1") + &client_log(1, ":read", "nil")),
        "refused: line 2",
        "`index`",
    );
    let with_unique_indices = (client_log(0, ":write", "1") + &client_log(1, ":read", "nil"))
        .replacen(":index 0", ":index 2", 1)
        .replacen(":index 1", ":index 3", 1);
    assert_check_output("register", &with_unique_indices, "valid", "order=time");
}

#[test]
fn keeps_event_indices_from_the_file_if_they_are_unique() {
    let text = "{:index 7 :process 0 :type :invoke :f :read} {:index 8 :process 0 :type :ok :f :read :value 1}";
    let history = netsplit_checker::formats::read(text.as_bytes(), None).expect("Jepsen's maps").history;
    assert_eq!(history.events().map(|event| event.index).collect::<Vec<_>>(), [7, 8]);
    let with_duplicate_index =
        netsplit_checker::formats::read(text.replace('8', "7").as_bytes(), None).expect("Jepsen's maps").history;
    assert_eq!(with_duplicate_index.events().map(|event| event.index).collect::<Vec<_>>(), [0, 1]);
}
