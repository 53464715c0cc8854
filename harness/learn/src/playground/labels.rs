//! Gives each decoded message a short label. The names of the nodes' messages are those on the wire, which are part of the
//! digest and never change.

use netsplit_runtime::net::wire_message::{Frame, FrameBody, HttpMessage, HttpStart, WireMessage};
use serde_json::Value;

/// The label of a message in the diagram.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Label {
    /// A message that matters to the student's requests.
    Plain(String),
    /// Background traffic.
    Routine(&'static str),
    /// A reply that is background traffic if its request was.
    Reply(&'static str),
}

impl Label {
    pub(super) const CONNECT: Label = Label::Routine("connect");
    const HEARTBEAT: Label = Label::Routine("heartbeat");
    const REPLY: Label = Label::Reply("reply");

    /// Returns the label of a recorded payload. If it has several frames, the first one counts.
    pub(super) fn of(payload: &[u8]) -> Label {
        match WireMessage::decode(payload) {
            Some(WireMessage::Http(message)) => label_http(&message),
            Some(WireMessage::RedisCommands(commands)) => label_redis(&commands),
            Some(WireMessage::RedisReplies(replies)) if replies[0] == "OK" => "ok".into(),
            Some(WireMessage::Frames(frames)) => label_frame(&frames[0]),
            Some(WireMessage::RedisReplies(_)) | None => Label::REPLY,
        }
    }

    pub(super) fn text(&self) -> &str {
        match self {
            Label::Plain(text) => text,
            Label::Routine(text) | Label::Reply(text) => text,
        }
    }
}

impl From<&str> for Label {
    fn from(text: &str) -> Label {
        Label::Plain(text.to_owned())
    }
}

fn label_http(HttpMessage { start, body, .. }: &HttpMessage) -> Label {
    match start {
        HttpStart::Request(method, path) => match (method.as_str(), path.as_str()) {
            ("POST", "/ping") => "ping".into(),
            ("POST", _) if body.split('&').any(|field| field.starts_with("alias=")) => "claim".into(),
            ("POST", _) => "create".into(),
            ("PUT", _) => "update".into(),
            ("GET", path) if path.starts_with("/count") => "count".into(),
            ("GET" | "HEAD", _) => "read".into(),
            (method, _) => method.into(),
        },
        HttpStart::Response(status) => match status.as_str() {
            "200" if body.parse::<u64>().is_ok() => Label::Plain(format!("count {body}")),
            "200" | "201" => "ok".into(),
            "404" => "not found".into(),
            "409" => "rejected".into(),
            "501" | "503" => "error".into(),
            _ => Label::REPLY,
        },
    }
}

fn label_redis(commands: &[Value]) -> Label {
    let find = |name: &str| commands.iter().find(|command| command[0] == name);
    let command = find("SET").or_else(|| find("GET")).unwrap_or(&commands[0]);
    match command[0].as_str() {
        Some("CLIENT") => Label::CONNECT,
        Some("INCR") => Label::Routine("count visit"),
        // The reply to a transaction is an array too.
        Some(name) if name.chars().all(|letter| letter.is_ascii_uppercase()) => name.into(),
        _ => Label::REPLY,
    }
}

fn label_frame(frame: &Frame) -> Label {
    let (payload, label): (_, fn(&str, &Value) -> Label) = match &frame.body {
        Some(FrameBody::Hello) => return Label::Routine("hello"),
        Some(FrameBody::Request(request)) => (request, label_request),
        Some(FrameBody::Reply(reply)) => (reply, label_reply),
        None => return Label::REPLY,
    };

    match variant(payload.get("Consensus").unwrap_or(payload)) {
        Some((name, fields)) => label(name, fields),
        // Only the pulls and the chunks of gossip have no name.
        None if payload.is_object() => Label::Routine("gossip"),
        None => Label::REPLY,
    }
}

fn label_request(name: &str, fields: &Value) -> Label {
    match name {
        // Raft
        "Vote" if fields["trial"] == true => "pre-vote?".into(),
        "Vote" => "vote?".into(),
        "InstallSnapshot" => "snapshot".into(),
        // Redis, its replicas and its caches
        "IsDown" => "primary down?".into(),
        "Fill" => "cache".into(),
        "Forget" => "invalidate".into(),
        "LookUp" => "read".into(),
        // Transactions
        "AskCommit" => "prepare".into(),
        "DoCommit" => "commit".into(),
        "PreCommit" => "pre-commit".into(),
        "WhatHappened" => "outcome?".into(),
        "SendTable" => "copy data".into(),
        "AddActiveReplica" => "join".into(),
        // Ping-pong
        "Count" => Label::Plain(format!("count {fields}")),
        "AskCount" => "count?".into(),
        // Several designs
        "Client" | "Execute" | "Run" => "forward".into(),
        "Beat" | "Heartbeat" | "Hello" | "Ping" => Label::HEARTBEAT,
        "Append" | "Replicate" if fields["entries"].as_array().is_some_and(Vec::is_empty) => Label::HEARTBEAT,
        "Life" => Label::CONNECT,
        _ => Label::Plain(name.to_lowercase()),
    }
}

fn label_reply(name: &str, fields: &Value) -> Label {
    match name {
        "Vote" if fields["granted"] == true => "vote: yes".into(),
        "Vote" if fields["granted"] == false => "vote: no".into(),
        "Appended" | "At" => Label::Reply("ack"),
        "Missing" => "log differs".into(),
        "NotLeader" => "not leader".into(),
        "NotPrimary" => "not primary".into(),
        "Agreed" if *fields == true => "yes".into(),
        "VoteYes" => "yes".into(),
        "Agreed" | "VoteNo" => "no".into(),
        "Held" if fields.is_null() => "not found".into(),
        "Held" => "has".into(),
        "Granted" => "locked".into(),
        "Number" => Label::Plain(format!("count {fields}")),
        "Beat" | "Pong" | "Redirects" => Label::HEARTBEAT,
        "Done" | "Stored" | "Noted" | "Taken" | "Committed" => "ok".into(),
        // The outcome of a forwarded request is inside one or two wrappers.
        "Outcome" | "Executed" | "Answered" | "Written" | "Ok" => {
            variant(fields).map_or(Label::REPLY, |(name, fields)| label_reply(name, fields))
        }
        _ => Label::REPLY,
    }
}

/// Returns the name and the fields of an enum variant, as serde encodes it.
fn variant(value: &Value) -> Option<(&str, &Value)> {
    let (name, fields) = match value {
        Value::String(name) => (name, &Value::Null),
        _ => value.as_object()?.iter().next()?,
    };
    name.starts_with(char::is_uppercase).then_some((name, fields))
}
