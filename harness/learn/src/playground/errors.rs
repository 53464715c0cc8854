//! Rewords a client's error for students. The history stores the error only as text, and that text is part of the digest.

/// The parts that repeat the outcome or describe the transport.
const OMITTED_PARTS: [&str; 6] = ["", "refused", "not sent", "lost", "no effect", "may still take effect"];

/// The start of a reason, and the words that replace the whole reason.
const REASONS: [(&str, &str); 12] = [
    ("Redis is not reached", "the node could not reach Redis"),
    ("no answer from Redis: timed out", "Redis did not reply in time"),
    ("no answer from Redis", "the connection to Redis broke"),
    ("Redis refused", "Redis refused the command"),
    ("no_majority has it", "the write did not reach a majority of the nodes"),
    ("no_majority", "the node could not reach a majority of the nodes"),
    ("its shard is not reached", "the node that stores this link is unreachable"),
    ("the tables are not loaded", "the node has not loaded its data since it restarted"),
    ("others have the locks", "another request has locked this link"),
    ("a transaction holds the link", "another request has locked this link"),
    ("others wrote", "other requests kept changing this link"),
    ("too few replicas acknowledged", "the primary heard from too few replicas"),
];

/// Returns the reason for an error, without any claim about the effect of the request.
pub(super) fn describe_error(error: &str) -> String {
    let is_omitted = |part: &str| OMITTED_PARTS.contains(&part) || part.parse::<u16>().is_ok();
    let parts: Vec<&str> = error.split([':', ';']).map(str::trim).filter(|part| !is_omitted(part)).collect();
    let reason = parts.join(": ");

    if let Some((_, text)) = REASONS.iter().find(|(start, _)| reason.starts_with(start)) {
        return (*text).to_owned();
    }

    let words: Vec<&str> = reason.split([' ', ':']).filter(|word| !word.is_empty()).collect();
    match words[..] {
        [] => "the node gave no reason".to_owned(),
        ["0", "of", needed, "replicas", "replied"] => format!("no replica replied, and the quorum is {needed}"),
        [replied, "of", needed, "replicas", "replied"] => {
            format!("the quorum needs {needed} replicas, but only {replied} replied")
        }
        ["no", "connection" | "link" | "HTTP", "to" | "with", host, ..] => format!("{host} is unreachable"),
        ["the", "connection" | "link", "to", host, "broke", ..] => format!("the connection to {host} broke"),
        [host, "did", "not", "answer" | "reply", ..] => format!("{host} did not reply in time"),
        [host, "found", "no", "leader", ..] => format!("{host} found no leader with a majority"),
        [host, "is", "not", "the", "primary", ..] => format!("{host} is not the primary"),
        [host, "has", "too", "few", "replicas", ..] => format!("the primary {host} has too few replicas"),
        [.., "is", "not", "offered", "by", "this", "variant"] => "this design does not support the request".to_owned(),
        _ => reason,
    }
}
