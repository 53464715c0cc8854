use super::QuietPhase;
use crate::history::notation::check_and_summarize;

/// Expands exchanges such as `claim x=a > x=a` into a sequential history. A response of `?` is an unknown outcome.
fn expand(exchanges: &str) -> String {
    let mut lines = Vec::new();
    for (process, exchange) in exchanges.split(", ").enumerate() {
        let (request, response) = exchange.split_once(" > ").unwrap();
        let name = request.split(' ').next().unwrap();
        let completion = if response == "?" { format!("info {request}") } else { format!("ok {name} {response}") };
        lines.extend([format!("{process}@n1 invoke {request}"), format!("{process}@n1 {completion}")]);
    }
    lines.join("\n")
}

/// Each case has the earlier exchanges, a request, its correct response and a wrong response.
fn assert_responses(checker: QuietPhase, cases: &[(&str, &str, &str, &str)]) {
    for (earlier, request, correct, wrong) in cases {
        for (response, verdict) in [(correct, "valid"), (wrong, "wrong-response")] {
            let exchanges = format!("{earlier}quiet-{request} > {response}");
            assert_eq!(check_and_summarize(&checker, &expand(&exchanges)), verdict, "{exchanges}");
        }
    }
}

#[test]
fn a_quiet_link_has_one_correct_response() {
    let present = "quiet-claim a > a, ";
    let clicked = "quiet-claim a > a, quiet-read nil > a, quiet-head nil > a, quiet-write b > b, ";
    let deleted = "quiet-claim a > a, quiet-delete nil > nil, ";
    assert_responses(
        QuietPhase::Links,
        &[
            ("", "claim a", "a", "{refused nil}"),
            ("", "write a", "{refused nil}", "a"),
            (present, "claim a", "{refused a}", "a"),
            (present, "create a", "a", "{refused a}"),
            (present, "create b", "{refused a}", "b"),
            (present, "write b", "b", "{refused nil}"),
            (present, "cas [b c]", "{refused a}", "[b c]"),
            (present, "head nil", "a", "nil"),
            (clicked, "clicks nil", "1", "2"),
            (deleted, "read nil", "nil", "a"),
            (deleted, "delete nil", "{refused nil}", "nil"),
            ("claim a > a, write b > b, ", "read nil", "b", "c"),
            ("claim a > a, quiet-read nil > a, ", "claim b", "{refused a}", "b"),
        ],
    );
}

#[test]
fn quiet_pings_add_up() {
    let pinged = "add n1=nil > n1=nil, ";
    assert_responses(
        QuietPhase::Pings,
        &[
            (pinged, "ping n1", "2", "1"),
            (pinged, "total n1", "1", "0"),
            (pinged, "count [n1 n2]", "0", "1"),
            (pinged, "counts n1", "{n1 1}", "{n1 nil}"),
            (pinged, "counts n1", "{n1 1}", "{n2 1}"),
            ("add n1=nil > ?, quiet-count [n1 n1] > 1, ", "total n1", "1", "0"),
        ],
    );
}

#[test]
fn behavior_without_a_promise_passes() {
    for exchanges in [
        "quiet-clear nil > nil",
        "quiet-put a > a, quiet-read nil > a",
        "quiet-put a > a, quiet-read nil > nil",
        "quiet-claim a > a, quiet-head nil > unsupported",
        "quiet-claim a > ?, quiet-read nil > nil, quiet-read nil > a",
        "claim a > ?, quiet-read nil > nil, quiet-read nil > a",
    ] {
        assert_eq!(check_and_summarize(&QuietPhase::Links, &expand(exchanges)), "valid", "{exchanges}");
    }
}

#[test]
fn a_request_that_always_fails_is_not_a_pass() {
    for earlier in ["", "quiet-claim a > a, quiet-delete nil > nil, quiet-read nil > nil, "] {
        let history = expand(&format!("{earlier}quiet-delete nil > ?, quiet-delete nil > ?, quiet-delete nil > ?"));
        assert_eq!(check_and_summarize(&QuietPhase::Links, &history), "vacuous");
    }
}

/// Three requests reach every state, try every request in it, and observe the result.
#[cfg(feature = "porcupine")]
#[test]
fn our_models_agree_with_the_specification_on_all_short_histories() {
    use crate::history::notation::parse_history;
    use crate::linearizable::{Engine, register};
    use crate::models::link::LinkSpec;
    use crate::{Checker, Linearizable};

    let mut exchanges = ["nil", "a", "b"].map(|target| format!("read nil > {target}")).to_vec();
    let reads = exchanges.clone();
    for request in ["create a", "claim a", "claim b", "write b", "cas [a b]", "delete nil"] {
        let done = request.split_once(' ').unwrap().1;
        let responses = [done, "?", "{refused nil}", "{refused a}", "{refused b}"];
        exchanges.extend(responses.map(|response| format!("{request} > {response}")));
    }

    for first in &exchanges {
        for (second, read) in exchanges.iter().flat_map(|second| reads.iter().map(move |read| (second, read))) {
            let history = parse_history(&expand(&format!("{first}, {second}, {read}")));
            let [own, specified] = [Engine::Own, Engine::Porcupine].map(|engine| {
                let link = Linearizable::new(LinkSpec).engine(engine).check(&history);
                (link.is_invalid(), register().engine(engine).check(&history).is_invalid())
            });
            assert_eq!(own, specified, "{first}, {second}, {read}");
        }
    }
}
