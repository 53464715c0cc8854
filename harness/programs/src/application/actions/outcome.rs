//! Decides whether one attempt of a step took effect.
//!
//! **Invariant:** the effect is [`Effect::Applied`] or [`Effect::None`] only if the response or the config proves it.

use std::borrow::Cow;

use netsplit_runtime::net::call::CallError;
use serde_json::Value as Json;

use crate::config_types::{Action, MAX_EXCERPT_CHARS, Matchers};
use crate::exec::{ExecOutput, ExecResult};
use crate::requests::{
    HttpResponse, KeyError, LoginPages, Response, ResponseClass, SendError, Sender, find_listed, has_failure_flag,
    has_graphql_errors, is_error_envelope, is_html_page, summarize, to_plain_text,
};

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
            Reply::Service(Response::Http(response)) => response.text(),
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
    /// Whether the client should log in again.
    pub(super) shows_logout: bool,
    /// Whether the step lists the response.
    pub(super) is_listed: bool,
}

impl Attempt {
    /// Creates the result of an attempt that got no response.
    pub(super) fn failed(effect: Effect, description: String) -> Attempt {
        Attempt::classified(None, (effect, Handling::Failed), description)
    }

    /// Returns an attempt without a reply. The classification that the config lists overrides `default_meaning`.
    fn classified(listed: Option<Classification>, default_meaning: Classification, description: String) -> Attempt {
        let (effect, handling) = listed.unwrap_or(default_meaning);
        let is_listed = listed.is_some();
        Attempt { effect, handling, status: None, description, reply: None, shows_logout: false, is_listed }
    }

    pub(super) fn http_response(&self) -> Option<&HttpResponse> {
        let Some(Reply::Service(Response::Http(response))) = &self.reply else { return None };
        Some(response)
    }
}

type Classification = (Effect, Handling);

const ACKNOWLEDGED: Classification = (Effect::Applied, Handling::Acknowledged);
const REFUSED: Classification = (Effect::None, Handling::ExpectedRefusal);
const REJECTED: Classification = (Effect::None, Handling::UnexpectedRefusal);
const INDETERMINATE: Classification = (Effect::Unknown, Handling::Failed);

/// A response that may follow an effect, but that does not acknowledge the request.
const UNACKNOWLEDGED: Classification = (Effect::Unknown, Handling::UnexpectedRefusal);

/// The keys of a step that override the default meaning of a response.
pub(super) struct OutcomeRules {
    /// The matchers and their meanings, in order of precedence.
    matchers: Vec<(Matchers, ResponseClass)>,
    /// The pages at which the step must not end, unless it is expected to.
    login_pages: Option<LoginPages>,
    refused_exit_codes: Vec<u8>,
    /// The config key `json`, whose placeholders are not filled in.
    sent_json: Option<Json>,
}

impl OutcomeRules {
    pub(super) fn parse(
        step: &Action,
        is_http: bool,
        login_pages: Option<LoginPages>,
    ) -> Result<OutcomeRules, KeyError> {
        let lists = [
            ("unknown", &step.unknown, ResponseClass::Unknown),
            ("refused", &step.refused, ResponseClass::Refused),
            ("ok", &step.ok, ResponseClass::Ok),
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
        Ok(OutcomeRules {
            matchers,
            login_pages,
            refused_exit_codes: step.refused_exit_codes.clone(),
            sent_json: step.json.clone(),
        })
    }

    /// Returns the meaning that the config gives to a response. A text takes precedence over a status.
    fn find_match(&self, status: Option<u16>, texts: &[&str]) -> Option<Classification> {
        let listings: Vec<_> =
            self.matchers.iter().map(|(list, class)| (*class, &list.texts[..], &list.statuses[..])).collect();
        Some(match find_listed(&listings, status, texts)? {
            ResponseClass::Ok => ACKNOWLEDGED,
            ResponseClass::Refused => REFUSED,
            _ => INDETERMINATE,
        })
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
                return Attempt::classified(self.find_match(None, &[&reason]), default_meaning, reason);
            }
        };
        let text = reply.text();
        let (default_meaning, description) = match &reply {
            Reply::Service(Response::Sql(table)) if table.is_uncommitted() => {
                (INDETERMINATE, "the query did not commit its transaction; end it with COMMIT".to_owned())
            }
            // A trigger can redirect a write, so a count of zero does not prove that the statement had no effect.
            Reply::Service(Response::Sql(table))
                if table.row_counts.iter().max() == Some(&0) && table.rows.is_empty() =>
            {
                ((Effect::Unknown, Handling::ExpectedRefusal), "no rows changed".to_owned())
            }
            Reply::Service(Response::Redis(value)) if is_unmet_condition(redis_words, value) => {
                (REFUSED, value.to_string())
            }
            _ => (ACKNOWLEDGED, summarize(&text)),
        };
        let listed = self.find_match(None, &[&text]);
        Attempt { reply: Some(reply), ..Attempt::classified(listed, default_meaning, description) }
    }

    fn classify_http(&self, response: HttpResponse) -> Attempt {
        let status = response.status;
        let body = response.text();
        let texts: Vec<&str> =
            response.chain().filter_map(|response| response.header("location")).chain([&*body]).collect();
        // A server often responds with one of these redirects after it has applied a request.
        let may_be_applied = response.redirects.iter().any(|redirect| redirect.status <= 303);
        let login_page = self.login_pages.as_ref().and_then(|pages| pages.find_redirect(&response));
        let detour = match &login_page {
            Some(page) => Some(format!("redirected to the login page {page}")),
            None => response.describe_detour(),
        };
        // These statuses ask for the request to be repeated, which does not matter for a read or for another site.
        let is_final_redirect =
            matches!(status, 307 | 308) && (response.method.is_safe() || response.leaves_application);
        let equivalent_status = if is_final_redirect { 302 } else { status };
        let default_meaning = match Sender::Action.classify_status(equivalent_status) {
            ResponseClass::Ok if detour.is_some() || self.reports_error(&response) => UNACKNOWLEDGED,
            ResponseClass::Ok => ACKNOWLEDGED,
            ResponseClass::Refused if may_be_applied => UNACKNOWLEDGED,
            ResponseClass::Refused if status == 409 => REFUSED,
            ResponseClass::Refused => REJECTED,
            _ => INDETERMINATE,
        };
        let by_status = self.find_match(Some(status), &[]).map(|meaning| match meaning {
            // The status belongs to the page after the redirect, and says nothing about the request itself.
            _ if detour.is_some() && !(300..400).contains(&status)
                || login_page.is_some() && meaning == ACKNOWLEDGED =>
            {
                UNACKNOWLEDGED
            }
            REFUSED if may_be_applied => (Effect::Unknown, Handling::ExpectedRefusal),
            meaning => meaning,
        });
        let listed = self.find_match(None, &texts).or(by_status);
        let (effect, handling) = match listed.unwrap_or(default_meaning) {
            meaning @ (_, Handling::ExpectedRefusal) => meaning,
            // No other 5xx response shows that the application works.
            meaning if status >= 500 && meaning != ACKNOWLEDGED => (meaning.0, Handling::Failed),
            meaning => meaning,
        };
        let is_unexpected = handling == Handling::UnexpectedRefusal;
        let asks_for_login = response.is_unauthenticated() || login_page.is_some();
        let shows_logout = handling != Handling::Acknowledged && asks_for_login || is_unexpected && status == 403;
        let description = summarize(detour.as_deref().unwrap_or(&body));
        Attempt {
            effect,
            handling,
            status: Some(status.into()),
            description,
            reply: Some(Reply::Service(Response::Http(response))),
            shows_logout,
            is_listed: listed.is_some(),
        }
    }

    /// Returns whether a write counts as acknowledged only because of the status of a page. A web framework shows a form
    /// with mistakes again, with status 200.
    pub(super) fn may_be_error_page(&self, attempt: &Attempt) -> bool {
        let Some(response) = attempt.http_response() else { return false };
        let knows_pages = attempt.is_listed || self.matchers.iter().any(|(list, _)| !list.texts.is_empty());
        let answers_write = !response.method.is_safe() && response.redirects.is_empty() && response.status == 200;
        answers_write && !knows_pages && is_html_page(&response.text())
    }

    /// Returns whether the body of a successful response shows that the request failed.
    fn reports_error(&self, response: &HttpResponse) -> bool {
        let Ok(mut json) = serde_json::from_slice::<Json>(&response.body) else {
            // A single-page application returns its page for every unknown URL. A JSON API never returns a whole page.
            return self.sent_json.is_some() && response.redirects.is_empty() && is_html_page(&response.text());
        };
        // A request that sets an object's status to `failed` gets that status back.
        if let (Json::Object(members), Some(sent)) = (&mut json, &self.sent_json) {
            members.retain(|name, value| {
                !value.as_str().zip(sent[name].as_str()).is_some_and(|(value, template)| template.contains(value))
            });
        }
        // An object that was read or created may describe the failure of something else, such as a job.
        let has_failed =
            if response.method.is_safe() || response.status == 201 { is_error_envelope } else { has_failure_flag };
        has_graphql_errors(&json) || has_user_errors(&json) || has_failed(&json)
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
        let listed = self.find_match(None, &[&output.stdout, &output.stderr]);
        let errors = if output.is_success() { "" } else { output.stderr.trim() };
        let description = match errors.lines().next_back() {
            None => summarize(&output.stdout),
            Some(_) if errors.len() <= MAX_EXCERPT_CHARS => summarize(errors),
            Some(last_line) => {
                for line in errors.lines().take(MAX_LOGGED_LINES) {
                    tracing::warn!("a command failed: {}", netsplit_core::untrusted::sanitize(line, 500));
                }
                summarize(last_line) + " (log.txt has the whole error)"
            }
        };
        Attempt {
            status: Some(output.status.into()),
            reply: Some(Reply::Command(output)),
            ..Attempt::classified(listed, default_meaning, description)
        }
    }
}

/// The maximum number of lines of a command's error that the run's log gets.
const MAX_LOGGED_LINES: usize = 200;

/// Returns whether a GraphQL mutation was rejected in its payload, where the application's own errors often are.
fn has_user_errors(response: &Json) -> bool {
    let mut payloads = response["data"].as_object().into_iter().flat_map(|mutations| mutations.values());
    payloads.any(|payload| payload["userErrors"].get(0).is_some())
}

/// Returns whether `reply` reports that a conditional Redis write did nothing.
fn is_unmet_condition(words: &[String], reply: &Json) -> bool {
    let is_command = |names: &[&str]| words.first().is_some_and(|word| names.contains(&word.to_uppercase().as_str()));
    let returns_old_value = words.iter().skip(3).any(|word| word.eq_ignore_ascii_case("GET"));
    is_command(&["SET"]) && reply.is_null() && !returns_old_value
        || is_command(&["SETNX", "MSETNX", "HSETNX", "RENAMENX"]) && *reply == 0
}
