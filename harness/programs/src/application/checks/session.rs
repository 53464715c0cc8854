//! Sends the requests and runs the commands of one check, logs in again, and waits for rate limits.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use netsplit_checker::History;
use netsplit_checker::formats::{self, Format};
use netsplit_runtime::net::call::CallError::{Lost, NotSent, Refused};
use tokio::sync::Mutex;
use tokio::time::sleep;

use super::context::CheckContext;
use super::query::{KEY_PLACEHOLDER, Reply, Status};
use super::rows::Content;
use super::{ErrorKind, EvaluationError, Result};
use crate::application::actions::Login;
use crate::diagnosis::records::checks::Assumption;
use crate::exec::{self, ExecError};
use crate::requests::command::CommandTemplate;
use crate::requests::{
    Credentials, Page, PreparedRequest, RequestTemplate, Response, SendError, ServiceClient, Values, to_plain_text,
};

/// The number of times that a request is repeated after status 429, and the longest wait before a repetition.
const MAX_THROTTLED_ATTEMPTS: u32 = 3;
const MAX_RETRY_AFTER: Duration = Duration::from_mins(1);

/// The environment variable that holds the path of the history file.
const HISTORY_VARIABLE: &str = "NETSPLIT_HISTORY";

/// The environment variable that holds the current key of `for_each`.
const KEY_VARIABLE: &str = "NETSPLIT_KEY";

/// The exit statuses with which a shell reports that a program is not executable or does not exist.
const SHELL_ERROR_STATUSES: [i32; 2] = [126, 127];

/// Lowercase phrases with which PostgreSQL, MySQL and Redis reject a query that can never succeed. A missing table is
/// not listed, because an application may create its tables on first use.
const PERMANENT_ERROR_PHRASES: &[&str] = &[
    "syntax error",
    "sql syntax",
    "column",
    "operator does not exist",
    "unknown command",
    "wrong number of arguments",
];

/// The connections, the logins and the settings that the queries of one check share.
pub(super) struct Session<'c> {
    pub(super) context: &'c CheckContext,
    /// The connections, which other checks may also use.
    pub(super) client: &'c Mutex<ServiceClient>,
    pub(super) timeout: Duration,
    /// The status that the check expects, which is then never an obstacle.
    pub(super) expected_status: Option<u16>,
    /// Whether the check has its own credentials or expects a rejection, so that it must not borrow a client's cookies.
    pub(super) is_independent: bool,
    /// The login of `[setup]`, or the logins of all clients. A client may see only its own data.
    pub(super) logins: Vec<Login>,
    /// The position of the login that the next request uses.
    pub(super) user: usize,
    /// The bodies of all pages of the last list.
    pub(super) list_text: String,
    /// The guesses of the current evaluation.
    pub(super) assumptions: BTreeSet<Assumption>,
}

impl Session<'_> {
    pub(super) async fn credentials(&mut self, page: &Page, key: &Values) -> Result<Credentials> {
        let credentials = self.logins[self.user].credentials().await;
        let credentials =
            credentials.map_err(|error| EvaluationError::undecided(format!("the setup failed: {error}")))?;
        Ok(Credentials {
            values: page.values().into_iter().chain(credentials.values).chain(key.clone()).collect(),
            ..credentials
        })
    }

    /// Prepares a new login. Returns `false` if the config has no way to log in.
    fn replace_login(&mut self) -> bool {
        let login = &self.logins[self.user];
        if login.is_renewable() {
            login.expire();
            return true;
        }
        let client_logins = login.of_clients();
        if client_logins.is_empty() {
            return false;
        }
        self.logins = client_logins;
        true
    }

    /// Switches to the logins of the clients if only they have cookies for `request`. Many applications serve a guest
    /// with an empty result instead of a rejection.
    fn adopt_client_cookies(&mut self, request: &PreparedRequest) -> bool {
        let login = &self.logins[self.user];
        if self.is_independent || login.is_renewable() || login.has_cookies_for(request) {
            return false;
        }
        login.of_clients().iter().any(|client| client.has_cookies_for(request)) && self.replace_login()
    }

    /// Sends a request. `key` has the value of `{key}`, if any.
    pub(super) async fn send(
        &mut self,
        template: &RequestTemplate,
        node: &Arc<str>,
        page: &Page,
        key: &Values,
    ) -> Result<Reply> {
        let mut has_replaced_login = false;
        let mut throttled_count = 0;
        loop {
            let Credentials { cookies, values, login_pages } = self.credentials(page, key).await?;
            let mut request = template.render(&values).map_err(EvaluationError::undecided)?;
            if self.adopt_client_cookies(&request) {
                continue;
            }
            if let Some(path) = &page.path {
                request.set_path(path);
            }
            let query = request.summary();
            let result = {
                let mut client = self.client.lock().await;
                client.cookies = Some(cookies);
                client.send(&request, node, self.timeout).await
            };
            let (content, status) = match result {
                Ok(Response::Http(response)) => {
                    (Content::Body(response.text().into_owned()), Status::Http(Box::new(response)))
                }
                Ok(Response::Sql(table)) => (Content::Table(table), Status::Executed),
                Ok(Response::Redis(reply)) => (Content::Redis(request.redis_words().to_vec(), reply), Status::Executed),
                Err(error) => return Err(convert_send_error(error, query)),
            };
            let reply = Reply { query, node: Some(node.clone()), status, content };
            let Status::Http(response) = &reply.status else { return Ok(reply) };
            if response.status >= 300 && self.expected_status == Some(response.status) {
                return Ok(reply);
            }
            if response.status == 429 && throttled_count < MAX_THROTTLED_ATTEMPTS {
                let seconds = response.header("retry-after").and_then(|seconds| seconds.parse().ok());
                sleep(MAX_RETRY_AFTER.min(Duration::from_secs(seconds.unwrap_or(4_u64.pow(throttled_count)).max(1))))
                    .await;
                throttled_count += 1;
                continue;
            }
            // A check that logs in by itself tests whether the login works.
            let tests_login = template.object_name().is_some_and(|path| login_pages.contains(path.literal_prefix()));
            if !login_pages.shows_logout(response) || tests_login && response.status >= 400 {
                return Ok(reply);
            }
            if !has_replaced_login && self.replace_login() {
                has_replaced_login = true;
                continue;
            }
            return match login_pages.find_redirect(response) {
                Some(page) => Err(reply.error(ErrorKind::Undecided, format!("redirected to the login page {page}"))),
                None if has_replaced_login => Err(reply.status_error(ErrorKind::Undecided)),
                None => Ok(reply),
            };
        }
    }

    pub(super) async fn run(
        &mut self,
        command: &CommandTemplate,
        node: Option<&Arc<str>>,
        key: &Values,
    ) -> Result<Reply> {
        let values = self.credentials(&Page::default(), key).await?.values;
        let query = command.summary(&values).map_err(EvaluationError::undecided)?;
        let request = command.render(&values, self.timeout).map_err(EvaluationError::undecided)?;
        // The lock also limits the number of commands that run at once.
        let _client = self.client.lock().await;
        let history = self.context.with_history(History::clone);
        let mut history_file = Vec::new();
        formats::write(Format::Jsonl, &history, &mut history_file).expect("writing to memory does not fail");
        let mut request =
            request.on_node(node.map(|node| &**node)).input_file(HISTORY_VARIABLE, "history.jsonl", history_file);
        if let Some(key) = key.get(KEY_PLACEHOLDER) {
            request = request.env(KEY_VARIABLE, to_plain_text(key));
        }
        match exec::run(request).await {
            Ok(output) if SHELL_ERROR_STATUSES.contains(&output.status) => {
                Err(EvaluationError { kind: ErrorKind::Misconfigured, query, message: output.summary() })
            }
            Ok(output) => {
                let content = Content::Output(output.stdout.clone());
                Ok(Reply { query, node: node.cloned(), status: Status::Exit(output), content })
            }
            Err(error) => {
                let is_permanent = matches!(error, ExecError::NotStarted { .. } | ExecError::Unsupported);
                let kind = if is_permanent { ErrorKind::Misconfigured } else { ErrorKind::Unreachable };
                Err(EvaluationError { kind, query, message: error.to_string() })
            }
        }
    }
}

fn convert_send_error(SendError { error, is_rejection }: SendError, query: String) -> EvaluationError {
    let was_sent = matches!(error, Lost(_));
    let (NotSent(message) | Refused(message) | Lost(message)) = error;
    let lowercase_message = message.to_ascii_lowercase();
    let kind = match is_rejection {
        true if PERMANENT_ERROR_PHRASES.iter().any(|phrase| lowercase_message.contains(phrase)) => {
            ErrorKind::Misconfigured
        }
        true => ErrorKind::Rejected,
        false if was_sent => ErrorKind::Unanswered,
        false => ErrorKind::Unreachable,
    };
    EvaluationError { kind, query, message }
}
