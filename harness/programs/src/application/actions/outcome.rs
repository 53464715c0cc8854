//! Decides whether one attempt of a step took effect.
//!
//! **Invariant:** the effect is [`Effect::Applied`] or [`Effect::None`] only if the response or the config proves it.

use std::borrow::Cow;

use netsplit_core::config::application::actions::Action;
use netsplit_core::config::request_config::Matchers;
use netsplit_core::simulate::exec::{ExecOutput, ExecResult};
use netsplit_runtime::net::call::CallError;
use serde_json::Value as Json;

use crate::requests::values::to_plain_text;
use crate::requests::{HttpResponse, KeyError, Response, SendError, summarize};

/// The effect of an attempt.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Effect {
    Applied,
    None,
    Unknown,
}

/// How the application handled an attempt.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Handling {
    Acknowledged,
    /// The application declined the request because of its state, or in a way that the config lists.
    ExpectedRefusal,
    /// The application declined the request in a way that can also mean that the request is wrong.
    UnexpectedRefusal,
    /// The application did not respond, or it reported its own failure.
    Failed,
}

/// A response from a service or a command.
pub(super) enum Reply {
    Service(Response),
    Command(ExecOutput),
}

impl Reply {
    /// Returns the body, the rows with one line each, the Redis reply, or the standard output.
    pub(super) fn text(&self) -> Cow<'_, str> {
        match self {
            Reply::Service(Response::Http(response)) => response.body.as_str().into(),
            Reply::Service(Response::Sql(table)) => {
                let format_row = |row: &Vec<Json>| row.iter().map(to_plain_text).collect::<Vec<_>>().join(" ");
                table.rows.iter().map(format_row).collect::<Vec<_>>().join("\n").into()
            }
            Reply::Service(Response::Redis(Json::Null)) => "".into(),
            Reply::Service(Response::Redis(reply)) => to_plain_text(reply).into(),
            Reply::Command(output) => output.stdout.as_str().into(),
        }
    }
}

/// The result of one attempt.
pub(super) struct Attempt {
    pub(super) effect: Effect,
    pub(super) handling: Handling,
    /// The HTTP status or the exit status.
    pub(super) status: Option<i64>,
    /// The beginning of the response, or the description of the error.
    pub(super) description: String,
    pub(super) reply: Option<Reply>,
}

impl Attempt {
    /// Creates the result of an attempt that got no response.
    pub(super) fn failed(effect: Effect, description: String) -> Attempt {
        Attempt { effect, handling: Handling::Failed, status: None, description, reply: None }
    }
}

type Classification = (Effect, Handling);

const ACKNOWLEDGED: Classification = (Effect::Applied, Handling::Acknowledged);
const REFUSED: Classification = (Effect::None, Handling::ExpectedRefusal);
const REJECTED: Classification = (Effect::None, Handling::UnexpectedRefusal);
const INDETERMINATE: Classification = (Effect::Unknown, Handling::Failed);

/// The keys of a step that override the default meaning of a response.
#[derive(Default)]
pub(super) struct OutcomeRules {
    /// The matchers and their meanings, in order of precedence.
    matchers: Vec<(Matchers, Classification)>,
    refused_exit_codes: Vec<u8>,
}

impl OutcomeRules {
    pub(super) fn parse(step: &Action, is_http: bool) -> Result<OutcomeRules, KeyError> {
        let lists = [
            ("unknown", &step.unknown, INDETERMINATE),
            ("refused", &step.refused, REFUSED),
            ("ok", &step.ok, ACKNOWLEDGED),
        ];
        for (index, (key, list, _)) in lists.into_iter().enumerate() {
            if !is_http && !list.statuses.is_empty() {
                return Err(KeyError::new(
                    key,
                    format!("only HTTP has statuses; list texts, as in `{key} = \"sold out\"`"),
                ));
            }
            if list.texts.iter().any(String::is_empty) {
                return Err(KeyError::new(
                    key,
                    format!("an empty text in `{key}` would match every response; remove it"),
                ));
            }
            for (other_key, other_list, _) in &lists[..index] {
                if let Some(status) = list.statuses.iter().find(|status| other_list.statuses.contains(status)) {
                    return Err(KeyError::new(
                        key,
                        format!("{status} is in both `{key}` and `{other_key}`; keep only one"),
                    ));
                }
            }
        }
        if step.refused_exit_codes.contains(&0) || step.run.is_none() && !step.refused_exit_codes.is_empty() {
            let reason = "`refused_exit_codes` lists exit codes of `run` from 1 to 255; use `refused` for a request";
            return Err(KeyError::new("refused_exit_codes", reason));
        }
        let matchers = lists.into_iter().map(|(_, list, meaning)| (list.clone(), meaning)).collect();
        Ok(OutcomeRules { matchers, refused_exit_codes: step.refused_exit_codes.clone() })
    }

    /// Returns the meaning that the config gives to a response. A text takes precedence over a status.
    fn find_match(&self, status: Option<u16>, texts: &[&str]) -> Option<Classification> {
        let has_text = |list: &Matchers| list.texts.iter().any(|part| texts.iter().any(|text| text.contains(part)));
        let has_status = |list: &Matchers| status.is_some_and(|status| list.statuses.contains(&status));
        let by_text = self.matchers.iter().find(|(list, _)| has_text(list));
        by_text.or_else(|| self.matchers.iter().find(|(list, _)| has_status(list))).map(|(_, meaning)| *meaning)
    }

    /// Interprets the result of a request. `redis_words` is the command if the request is a Redis command.
    pub(super) fn classify_request(&self, result: Result<Response, SendError>, redis_words: &[String]) -> Attempt {
        let reply = match result {
            Ok(Response::Http(response)) => return self.classify_http(response),
            Ok(response) => Reply::Service(response),
            Err(SendError { error: CallError::NotSent(reason), .. }) => return Attempt::failed(Effect::None, reason),
            Err(SendError { error: CallError::Lost(reason), .. }) => return Attempt::failed(Effect::Unknown, reason),
            Err(SendError { error: CallError::Refused(reason), is_rejection }) => {
                let default_meaning = if is_rejection { REJECTED } else { (Effect::None, Handling::Failed) };
                let (effect, handling) = self.find_match(None, &[&reason]).unwrap_or(default_meaning);
                return Attempt { handling, ..Attempt::failed(effect, reason) };
            }
        };
        let text = reply.text();
        let (default_meaning, description) = match &reply {
            Reply::Service(Response::Sql(table)) if table.is_uncommitted => {
                (INDETERMINATE, "the query did not commit its transaction; end it with COMMIT".to_owned())
            }
            // A trigger can redirect a write, so a count of zero does not prove that the statement had no effect.
            Reply::Service(Response::Sql(table)) if table.changed_rows == Some(0) && table.rows.is_empty() => {
                ((Effect::Unknown, Handling::ExpectedRefusal), "no rows changed".to_owned())
            }
            Reply::Service(Response::Redis(value)) if is_unmet_condition(redis_words, value) => {
                (REFUSED, value.to_string())
            }
            _ => (ACKNOWLEDGED, summarize(&text)),
        };
        let (effect, handling) = self.find_match(None, &[&text]).unwrap_or(default_meaning);
        Attempt { effect, handling, status: None, description, reply: Some(reply) }
    }

    fn classify_http(&self, response: HttpResponse) -> Attempt {
        let status = response.status;
        let locations = std::iter::once(&response).chain(&response.redirects);
        let locations = locations.filter_map(|response| response.headers.get("location")?.to_str().ok());
        let texts: Vec<&str> = locations.chain([response.body.as_str()]).collect();
        // A server often responds with one of these redirects after it has applied a request.
        let may_be_applied = response.redirects.iter().any(|redirect| redirect.status <= 303);
        let default_meaning = match status {
            200..=304 => ACKNOWLEDGED,
            // A proxy responds with 408 or 499 when it stops waiting.
            408 | 499 => INDETERMINATE,
            307 | 308 | 400..=498 if may_be_applied => (Effect::Unknown, Handling::UnexpectedRefusal),
            409 => REFUSED,
            307 | 308 | 400..=498 => REJECTED,
            _ => INDETERMINATE,
        };
        let (effect, handling) = match self.find_match(Some(status), &texts) {
            // The request had no effect, but the response does not show that the application works.
            Some(REFUSED) if status >= 500 => (Effect::None, Handling::Failed),
            meaning => meaning.unwrap_or(default_meaning),
        };
        let description = summarize(&response.body);
        Attempt {
            effect,
            handling,
            status: Some(status.into()),
            description,
            reply: Some(Reply::Service(Response::Http(response))),
        }
    }

    /// Interprets the result of a command.
    pub(super) fn classify_command(&self, result: ExecResult) -> Attempt {
        let output = match result {
            Ok(output) => output,
            Err(error) => {
                return Attempt::failed(
                    if error.may_have_run() { Effect::Unknown } else { Effect::None },
                    error.to_string(),
                );
            }
        };
        let default_meaning = match u8::try_from(output.status) {
            Ok(0) => ACKNOWLEDGED,
            Ok(code) if self.refused_exit_codes.contains(&code) => REFUSED,
            _ => INDETERMINATE,
        };
        let (effect, handling) = self.find_match(None, &[&output.stdout, &output.stderr]).unwrap_or(default_meaning);
        let last_error_line =
            output.stderr.lines().rfind(|line| !line.trim().is_empty()).filter(|_| !output.is_success());
        let description = summarize(last_error_line.unwrap_or(&output.stdout));
        Attempt {
            effect,
            handling,
            status: Some(output.status.into()),
            description,
            reply: Some(Reply::Command(output)),
        }
    }
}

/// Returns whether `reply` reports that a conditional Redis write did nothing.
fn is_unmet_condition(words: &[String], reply: &Json) -> bool {
    let is_command = |names: &[&str]| words.first().is_some_and(|word| names.contains(&word.to_uppercase().as_str()));
    let returns_old_value = words.iter().skip(3).any(|word| word.eq_ignore_ascii_case("GET"));
    is_command(&["SET"]) && reply.is_null() && !returns_old_value
        || is_command(&["SETNX", "MSETNX", "HSETNX", "RENAMENX"]) && *reply == 0
}
