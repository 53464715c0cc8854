//! Tests each anomaly with a valid and an invalid handwritten history.

use super::*;
use crate::history::notation::{check_and_summarize, parse_history};

/// Expands a shorthand into a history of sequential operations. Each line is `process f request => response`. A `!`
/// before the response marks a failure, and a `?` marks an unknown outcome.
fn expand_shorthand(operations: &str) -> String {
    let expand_line = |expand_line: &str| {
        let (invocation, response) = expand_line.split_once(" => ").unwrap_or((expand_line, ""));
        let (process, rest) = invocation.split_once(' ').expect("a process");
        let (f, request) = rest.split_once(' ').unwrap_or((rest, ""));
        let (kind, response) = match response.split_at_checked(1) {
            Some(("!", response)) => ("fail", response),
            Some(("?", response)) => ("info", response),
            _ => ("ok", response),
        };
        let response = if response.is_empty() { request } else { response };
        format!("{process} invoke {f} {request}\n{process} {kind} {f} {response}\n")
    };
    operations.lines().map(str::trim).filter(|line| !line.is_empty()).map(expand_line).collect()
}

#[track_caller]
fn check(operations: &str, expected: &str) {
    let actual = check_and_summarize(&Kafka::default(), &expand_shorthand(operations));
    assert_eq!(actual, expected, "{operations}");
}

/// Sends `a`, `b` and `c` to offsets 0, 1 and 3 of log `x`.
const THREE_SENDS: &str =
    "0 send [[send x a] [send x b] [send x c]] => [[send x [0 a]] [send x [1 b]] [send x [3 c]]]\n";

fn check_after_sending(operations: &str, expected: &str) {
    check(&format!("{THREE_SENDS}{operations}"), expected);
}

#[test]
fn accepts_messages_sent_and_polled_in_order() {
    check_after_sending("1 poll [[poll]] => [[poll {x [[0 a] [1 b] [3 c]]}]]", "valid");
    check_after_sending("1 txn [[poll] [poll]] => [[poll {x [[0 a]]}] [poll {x [[1 b] [3 c]]}]]", "valid");
    check_after_sending(
        "1 poll [[poll]] => [[poll {x [[0 a]]}]]\n1 poll [[poll]] => [[poll {x [[1 b] [3 c]]}]]",
        "valid",
    );
    check("1 poll [[poll]] => [[poll {}]]", "vacuous");
    check("1 assign [x]", "vacuous");
    check("1 send [[send x a]] => ?[[send x a]]", "vacuous");
}

#[test]
fn an_acknowledged_message_is_polled_before_the_end() {
    check("0 send [[send x a]] => [[send x [0 a]]]", "unseen");
    check("0 send [[send x a]] => [[send x a]]\n1 poll [[poll]] => [[poll {y []}]]", "unseen");
    check("0 send [[send x a]] => ![[send x a]]\n1 poll [[poll]] => [[poll {}]]", "vacuous");
}

#[test]
fn a_missing_message_is_lost_if_a_later_message_was_polled() {
    check_after_sending("1 poll [[poll]] => [[poll {x [[0 a] [3 c]]}]]", "lost-write int-poll-skip");
    check_after_sending("1 poll [[poll]] => [[poll {x [[0 a] [1 b]]}]]", "unseen");
    let check_with = |extra_op: &str| {
        let send_lines = "0 send [[send x a] [send y b]] => ?[[send x a] [send y [0 b]]]\n1 send [[send y c]] => ?";
        check(
            &format!("{send_lines}\n2 poll [[poll]] => [[poll {{y [[1 c]]}}]]\n{extra_op}"),
            if extra_op.is_empty() { "valid" } else { "lost-write" },
        );
    };
    check_with("");
    check_with("3 poll [[poll]] => [[poll {x [[0 a]]}]]");
}

#[test]
fn rejects_polls_of_unsent_or_failed_messages() {
    check("1 poll [[poll]] => [[poll {x [[0 a]]}]]", "garbage-read");
    let failed_send = "0 send [[send x a]] => ![[send x a]]\n";
    check(&format!("{failed_send}1 poll [[poll]] => [[poll {{x [[0 a]]}}]]"), "G1a");
    check(&format!("{failed_send}1 poll [[poll]] => ![[poll {{x [[0 a]]}}]]"), "vacuous");
}

#[test]
fn an_offset_holds_one_message_and_a_message_has_one_offset() {
    check("0 send [[send x a]] => [[send x [0 a]]]\n1 poll [[poll]] => [[poll {x [[1 a]]}]]", "duplicate");
    let sends =
        "0 send [[send x a] [send y a]] => ?[[send x [0 a]] [send y a]]\n0 send [[send x b]] => [[send x [0 b]]]\n";
    let poll_line = "1 poll [[poll]] => [[poll {x [[0 b]]}]]\n";
    check(&format!("{sends}{poll_line}"), "valid");
    check(&format!("{sends}{poll_line}1 poll [[poll]] => [[poll {{y [[0 a]]}}]]"), "inconsistent-offsets lost-write");
}

#[test]
fn polls_go_forward_within_an_operation() {
    let poll_all = "2 poll [[poll]] => [[poll {x [[0 a] [1 b] [3 c]]}]]\n";
    check_after_sending(&format!("{poll_all}1 poll [[poll]] => [[poll {{x [[0 a] [3 c]]}}]]"), "int-poll-skip");
    check_after_sending(
        &format!("{poll_all}1 txn [[poll] [poll]] => [[poll {{x [[0 a]]}}] [poll {{x [[3 c]]}}]]"),
        "int-poll-skip",
    );
    check_after_sending(&format!("{poll_all}1 poll [[poll]] => [[poll {{x [[1 b] [0 a]]}}]]"), "int-nonmonotonic-poll");
    check_after_sending(&format!("{poll_all}1 poll [[poll]] => [[poll {{x [[1 b] [1 b]]}}]]"), "int-nonmonotonic-poll");
    check_after_sending(&format!("{poll_all}1 poll [[poll]] => [[poll {{x [[1 b] [1 b]]}}] [rebalance x]]"), "valid");
}

#[test]
fn polls_resume_after_the_last_successful_poll() {
    let poll_all = "2 poll [[poll]] => [[poll {x [[0 a] [1 b] [3 c]]}]]\n";
    let first_poll = "1 poll [[poll]] => [[poll {x [[0 a]]}]]\n";
    let check_next_poll = |intervening_op: &str, last_response: &str, expected: &str| {
        check_after_sending(
            &format!("{poll_all}{first_poll}{intervening_op}\n1 poll [[poll]] => {last_response}"),
            expected,
        );
    };
    check_next_poll("", "[[poll {x [[3 c]]}]]", "poll-skip");
    check_next_poll("", "[[poll {x [[0 a]]}]]", "nonmonotonic-poll");
    check_next_poll("", "![[poll {x [[3 c]]}]]", "poll-skip");
    check_next_poll("1 poll [[poll]] => [[poll {x []}]]", "[[poll {x [[0 a]]}]]", "nonmonotonic-poll");
    check_next_poll("1 poll [[poll]] => ![[poll {x [[1 b]]}]]", "[[poll {x [[1 b]]}]]", "valid");
    check_next_poll("1 poll [[poll]] => ?[[poll {x [[1 b]]}]]", "[[poll {x [[3 c]]}]]", "poll-skip");
    check_next_poll("1 assign [x y]", "[[poll {x [[3 c]]}]]", "poll-skip");
    check_next_poll("1 assign [y]", "[[poll {x [[3 c]]}]]", "valid");
    check_next_poll("1 subscribe [y] => ?", "[[poll {x [[0 a]]}]]", "valid");
    check_next_poll("1 subscribe [y] => !", "[[poll {x [[0 a]]}]]", "nonmonotonic-poll");
    let skipping_polls = format!("{THREE_SENDS}{poll_all}{first_poll}1 poll [[poll]] => [[poll {{x [[3 c]]}}]]");
    assert_eq!(check_and_summarize(&Kafka { rebalanced: true }, &expand_shorthand(&skipping_polls)), "valid");
}

#[test]
fn sends_move_forward_but_may_skip_offsets() {
    let poll_all = "2 poll [[poll]] => [[poll {x [[0 a] [1 b] [2 c]]}]]";
    let check_sends = |sends: &str, expected: &str| check(&format!("{sends}\n{poll_all}"), expected);
    let send_c = "1 send [[send x c]]\n";
    let send_b = "1 send [[send x b]]\n";
    check_sends(&format!("{send_b}0 send [[send x a] [send x c]]"), "valid");
    check_sends(&format!("{send_b}0 send [[send x c] [send x a]]"), "int-nonmonotonic-send");
    check_sends(&format!("{send_c}0 send [[send x a]]\n0 send [[send x b]]"), "valid");
    check_sends(&format!("{send_c}0 send [[send x b]]\n0 send [[send x a]]"), "nonmonotonic-send");
    check_sends(&format!("{send_c}0 send [[send x b]]\n0 assign [x]\n0 send [[send x a]]"), "nonmonotonic-send");
    check_sends(&format!("{send_c}0 send [[send x b]]\n0 assign [y]\n0 send [[send x a]]"), "valid");
}

#[test]
fn transactions_see_only_previously_committed_messages() {
    check("0 txn [[send x a] [poll]] => [[send x [0 a]] [poll {x [[0 a]]}]]", "precommitted-read");
    let sent_after_poll = "1 poll [[poll]] => [[poll {x [[0 a]]}]]\n0 send [[send x a]] => [[send x [0 a]]]";
    check(sent_after_poll, "G1c-realtime");
    let mutual_polls = "0 invoke txn [[send x a] [poll]]\n1 invoke txn [[send y b] [poll]]\n\
                      0 ok txn [[send x [0 a]] [poll {y [[0 b]]}]]\n1 ok txn [[send y [0 b]] [poll {x [[0 a]]}]]";
    assert_eq!(check_and_summarize(&Kafka::default(), mutual_polls), "G1c");
    let interleaved_sends = "0 invoke send [[send x a] [send y a]]\n1 invoke send [[send x b] [send y b]]\n\
                       0 ok send [[send x [0 a]] [send y [1 a]]]\n1 ok send [[send x [1 b]] [send y [0 b]]]\n\
                       2 invoke poll [[poll]]\n2 ok poll [[poll {x [[0 a] [1 b]] y [[0 b] [1 a]]}]]";
    assert_eq!(check_and_summarize(&Kafka::default(), interleaved_sends), "valid");
}

#[test]
fn a_duplicate_send_makes_the_order_inconclusive() {
    let duplicate_sends = "0 send [[send x a]]\n0 send [[send x a]]\n";
    check(&format!("{duplicate_sends}1 poll [[poll]] => [[poll {{x [[0 a] [1 a]]}}]]"), "unknown");
    check(duplicate_sends, "unseen");
    check("0 send [[send x a]] => !\n0 send [[send x a]]\n1 poll [[poll]] => [[poll {x [[0 a]]}]]", "unknown");
}

#[test]
fn a_malformed_log_history_is_inconclusive() {
    for malformed in ["[[poll {x 7}]]", "[[poll 7]]", "[[r x 1]]", "[7]", "[[poll {x [[1]]}]]"] {
        check(&format!("0 poll [[poll]] => {malformed}"), "unknown");
    }
    check("0 poll 7", "unknown");
}

#[test]
fn a_numeric_string_key_equals_the_integer_key() {
    let poll_events = "{:process 1 :type :invoke :f :poll :value [[:poll]]}
                  {:process 1 :type :ok :f :poll :value [[:poll {\"0\" [[0 5]]}]]}";
    let send_events = "{:process 0 :type :invoke :f :send :value [[:send 0 5]]}
                {:process 0 :type :ok :f :send :value [[:send 0 [0 5]]]}";
    let history =
        crate::formats::read(format!("{send_events}{poll_events}").as_bytes(), None).expect("Jepsen's maps").history;
    assert_eq!(Kafka::default().check(&history), Verdict::VALID);
}

#[test]
fn rebalanced_keys_may_be_polled_in_any_order() {
    let verdict_with = |extra_fields: &str| {
        let text = format!(
            "{{:process 0 :type :invoke :f :send :value [[:send 0 1] [:send 0 2]]}}
             {{:process 0 :type :ok :f :send :value [[:send 0 [0 1]] [:send 0 [1 2]]]}}
             {{:process 1 :type :invoke :f :poll :value [[:poll] [:poll]]}}
             {{:process 1 :type :ok :f :poll :value [[:poll {{0 [[1 2]]}}] [:poll {{0 [[0 1]]}}]] {extra_fields}}}"
        );
        let history = crate::formats::read(text.as_bytes(), None).expect("Jepsen's maps").history;
        Kafka::default().check(&history)
    };
    assert!(verdict_with("").is_invalid());
    assert!(verdict_with(":rebalance-log [{:keys [1]}]").is_invalid());
    assert_eq!(verdict_with(":rebalance-log [{:keys [1]} {:keys [0 2] :lost true}]"), Verdict::VALID);
}

#[test]
fn evidence_lists_every_relevant_operation() {
    let operations = "0 send [[send x a] [send y b]] => ?[[send x a] [send y [0 b]]]\n1 send [[send y c]] => ?\n\
                      2 poll [[poll]] => [[poll {y [[1 c]]}]]\n3 poll [[poll]] => [[poll {x [[0 a]]}]]";
    let Verdict::Invalid(evidence) = Kafka::default().check(&parse_history(&expand_shorthand(operations))) else {
        panic!("b is lost")
    };
    assert_eq!(evidence[0].operations, [0, 4, 6]);
    assert_eq!(
        evidence[0].summary,
        "#0 sent \"b\" to \"y\", but no poll returned it, although #4 polled a later message"
    );
    let Verdict::Invalid(evidence) = Kafka::default().check(&parse_history(&expand_shorthand(&format!(
        "{THREE_SENDS}1 poll [[poll]] => [[poll {{x [[0 a]]}}]]\n1 poll [[poll]] => [[poll {{x [[3 c]]}}]]"
    )))) else {
        panic!("b is skipped")
    };
    let skip_evidence = evidence.iter().find(|item| item.anomaly == "poll-skip").expect("expected an invalid verdict");
    assert_eq!(skip_evidence.operations, [0, 2, 4]);
    assert_eq!(
        skip_evidence.summary,
        "#4 polled \"c\" in \"x\" after \"a\" (the last message that #2 polled), which skips \"b\" at offset 1"
    );
}
