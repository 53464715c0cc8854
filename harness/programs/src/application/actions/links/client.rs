//! Performs the operations of the shortener workloads with the requests of a `[links]` table.
//!
//! A plan names a link by a *key*, but the service chooses its code. The clients learn the code from the first
//! acknowledged `create` of the key, and skip the other operations on the key until then. A `create` with an unknown
//! outcome therefore never takes effect in the history.
//!
//! The checkers treat a refusal as a read. A status such as 404 shows the state of the link. After any other refusal, the
//! client resolves the link within the same operation. If that read does not explain the refusal, it is a `fail`.

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::sync::Arc;

use futures::future::{LocalBoxFuture, try_join_all};
use netsplit_checker::Value;
use netsplit_core::deployment::ClientRun;
use netsplit_core::recording::error_kinds::{ErrorKind, record_error_kind};
use netsplit_runtime::net::Net;
use netsplit_runtime::net::call::CallError::{self, Lost, NotSent, Refused};
use netsplit_runtime::node::rng::labeled_rng;
use netsplit_runtime::system::Offer;
use netsplit_workloads::{Client, Invocation, Op, Workload};

use super::definition::{CODE, URL};
use super::urls::{alias_for, find_code, find_target};
use super::whole_api::ALIAS_PREFIX;
use crate::application::actions::client::ActionClient;
use crate::application::actions::outcome::{Attempt, Effect, Handling};
use crate::application::actions::random_values::{RandomNumbers, generate_built_in_values, generate_values};
use crate::application::actions::run_state::{RunState, SETUP_CLIENT};
use crate::config_types::{Action, Links, PlannedAction, ProgramCluster};
use crate::requests::{HttpResponse, ResponseClass, Values, excerpt, find_listed, to_plain_text};

/// The statuses with which services usually refuse an alias that is taken.
const TAKEN_STATUSES: [i64; 3] = [400, CONFLICT_STATUS, 422];

/// The only one of those statuses that does not also mean an invalid request.
const CONFLICT_STATUS: i64 = 409;

/// The statuses that mean that a link does not exist.
pub(super) const MISSING_STATUSES: [i64; 2] = [404, 410];

/// The number of links that the read of a set resolves at once.
const CONCURRENT_LOOKUPS: usize = 8;

/// The value of `{unique}` minus the number of the request.
const UNIQUE_BASE: u32 = 100_000_000;

/// The state that the clients of a run share.
#[derive(Default)]
pub(in crate::application::actions) struct KnownLinks {
    /// The code and the other values of each created link, by its key.
    by_key: RefCell<BTreeMap<String, Values>>,
    /// The keys that the quiet phase has deleted, and can therefore create again.
    cleared: RefCell<BTreeSet<String>>,
    /// The number of requests that may have taken each code.
    owner_counts: RefCell<BTreeMap<String, usize>>,
    sent_targets: RefCell<BTreeSet<String>>,
    request_count: Cell<u32>,
}

/// Creates a client for one script of a run.
pub(crate) fn create_client(
    cluster: &ProgramCluster,
    workload: &Workload,
    run: &ClientRun<'_>,
    net: Net,
) -> Box<dyn Client> {
    let state = RunState::current(cluster, run);
    Box::new(LinkClient {
        actions: ActionClient::new(state.clone(), net.clone()),
        state,
        net,
        config: cluster.application.links.clone().expect("the config has `[links]`").into(),
        keys_are_aliases: workload.needs.contains(&Offer::Claim),
        first_node: None,
    })
}

struct LinkClient {
    actions: ActionClient,
    state: Rc<RunState>,
    net: Net,
    config: Rc<Links>,
    keys_are_aliases: bool,
    /// The node that received the first request of the current operation.
    first_node: Option<Arc<str>>,
}

impl Client for LinkClient {
    fn prepare<'a>(&'a mut self, op: &'a Op) -> LocalBoxFuture<'a, bool> {
        // The service would give another code to a link that is created again.
        let exists = self.find_link(op.key()).is_some() && !self.state.links.cleared.borrow().contains(op.key());
        Box::pin(std::future::ready(!(op.request() == "create" && exists) && self.can_send("", op)))
    }

    fn can_send(&self, _node: &str, op: &Op) -> bool {
        let Some(link) = self.find_link(op.key()) else { return op.key.is_none() || op.request() == "create" };
        // An alias has only the values that its claim has captured.
        let has_values = |key| {
            let request = self.state.definitions.links.get(key);
            request
                .is_some_and(|request| request.given_values.iter().all(|name| name == URL || link.contains_key(name)))
        };

        match op.request() {
            // A service may store an alias in lowercase, and so grant the alias without touching the code.
            "claim" => code_of(&link).bytes().all(|byte| byte.is_ascii_lowercase() || byte.is_ascii_digit()),
            "write" | "put" => has_values("update"),
            "delete" | "clear" => has_values("delete"),
            _ => true,
        }
    }

    fn ended_at(&self) -> Option<Arc<str>> {
        self.first_node.clone()
    }

    fn invoke<'a>(&'a mut self, node: &'a Arc<str>, op: &'a Op) -> Invocation<'a> {
        self.first_node = None;
        Box::pin(async move {
            match (op.request(), self.find_link(op.key())) {
                ("create" | "add", _) => self.create(node, op).await,
                ("claim", Some(link)) => self.claim(node, op, code_of(&link)).await,
                ("read", Some(link)) => Ok(self.resolve(node, link).await?.unwrap_or(Value::Nil)),
                ("read", None) if op.key.is_none() => self.read_set(node, op).await,
                ("write" | "put", Some(link)) => self.change("update", node, op, link).await,
                ("delete", Some(link)) => self.change("delete", node, op, link).await,
                ("clear", Some(link)) => {
                    let response = self.change("delete", node, op, link).await?;
                    self.state.links.cleared.borrow_mut().insert(op.key().to_owned());
                    Ok(response)
                }
                (name, _) => Err(NotSent(format!("`{name}` needs a link that has been created"))),
            }
        })
    }
}

fn with_code(code: String) -> Values {
    Values::from([(CODE.to_owned(), code.into())])
}

fn code_of(values: &Values) -> String {
    find_code(&to_plain_text(&values[CODE])).to_owned()
}

impl LinkClient {
    /// Returns the values that name a link, or `None` if its code is not known.
    fn find_link(&self, key: &str) -> Option<Values> {
        let is_alias = self.keys_are_aliases || key.starts_with(ALIAS_PREFIX);
        let captured = self.state.links.by_key.borrow().get(key).filter(|_| !self.keys_are_aliases).cloned();
        captured.or_else(|| is_alias.then(|| with_code(alias_for(key))))
    }

    async fn create(&mut self, node: &Arc<str>, op: &Op) -> Result<Value, CallError> {
        // A service that does not choose the codes gets this one.
        let unused_code = format!("c{:05}", self.state.links.request_count.get());
        let mut link = self.write("create", node, op, with_code(unused_code)).await?;

        link.extend(with_code(code_of(&link)));
        link.retain(|name, _| name == CODE || self.state.definitions.links["create"].exports.contains(name));
        // An element of a set has no key.
        let key = op.key.as_deref().unwrap_or(op.arg(0));
        self.state.links.owner_counts.borrow_mut().insert(code_of(&link), 1);
        if self.state.links.cleared.borrow_mut().remove(key) {
            self.state.links.by_key.borrow_mut().remove(key);
        }
        self.state.links.by_key.borrow_mut().entry(key.to_owned()).or_insert(link);
        Ok(op.value())
    }

    async fn claim(&mut self, node: &Arc<str>, op: &Op, alias: String) -> Result<Value, CallError> {
        *self.state.links.owner_counts.borrow_mut().entry(alias.clone()).or_default() += 1;
        let refusal = match self.write("claim", node, op, with_code(alias.clone())).await {
            Ok(mut link) if code_of(&link).eq_ignore_ascii_case(&alias) => {
                link.retain(|name, _| self.state.definitions.links["claim"].exports.contains(name));
                link.extend(with_code(alias.clone()));
                self.state.links.by_key.borrow_mut().insert(op.key().to_owned(), link);
                return self.confirm_claim(node, op, alias).await;
            }
            Ok(link) => {
                let advice = format!(
                    "The code is {} instead of the alias. Check the name of the field that has `{{code}}`, and `capture.code`",
                    excerpt(&code_of(&link))
                );
                Refused(self.describe_with("claim", &advice))
            }
            Err(error) if self.is_refusal(&error, &TAKEN_STATUSES) => error,
            Err(error) => return Err(error),
        };

        let was_accepted = self.last_attempt().is_some_and(|a| a.handling == Handling::Acknowledged);
        // The read may be stale, so it proves a refusal wrong only if no other request can have taken the alias.
        let is_unfounded = self.says_taken() && self.state.links.owner_counts.borrow()[&alias] == 1;
        match self.resolve(node, with_code(alias)).await {
            Ok(None) if is_unfounded => Ok(Value::refused(Value::Nil)),
            // The captured value was not the code.
            Ok(Some(target)) if was_accepted && target == op.value() => Ok(target),
            Ok(Some(target)) => Ok(Value::refused(target)),
            _ => Err(refusal),
        }
    }

    /// Checks that an accepted claim has created its alias. A service that ignores the alias would accept every claim.
    async fn confirm_claim(&mut self, node: &Arc<str>, op: &Op, alias: String) -> Result<Value, CallError> {
        let names_alias = |response: &HttpResponse| {
            [response.header("location").unwrap_or_default(), &response.text()].iter().any(|text| text.contains(&alias))
        };
        if self.last_response().is_some_and(names_alias) {
            return Ok(op.value());
        }

        let reason =
            self.describe_with("claim", "The alias does not resolve. Check the name of the field that has `{code}`");
        match self.resolve(node, with_code(alias)).await {
            Ok(None) => Err(record_error_kind(ErrorKind::Unreadable, Lost(reason))),
            _ => Ok(op.value()),
        }
    }

    /// Updates or deletes a link.
    async fn change(&mut self, key: &str, node: &Arc<str>, op: &Op, link: Values) -> Result<Value, CallError> {
        let refusal = match self.write(key, node, op, link.clone()).await {
            Ok(_) => return Ok(op.value()),
            Err(Refused(_)) if self.says_missing() => return Ok(Value::refused(Value::Nil)),
            Err(error) if self.is_refusal(&error, &MISSING_STATUSES) => error,
            Err(error) => return Err(error),
        };

        match self.resolve(node, link).await {
            Ok(None) => Ok(Value::refused(Value::Nil)),
            _ => Err(refusal),
        }
    }

    fn last_attempt(&self) -> Option<&Attempt> {
        self.actions.last_attempt.as_ref()
    }

    fn last_response(&self) -> Option<&HttpResponse> {
        self.last_attempt()?.http_response()
    }

    /// Returns whether the last response says that an alias is taken. A listed text can also mean "try again".
    fn says_taken(&self) -> bool {
        let mut texts = self.config.claim.iter().flat_map(Action::all_steps).flat_map(|step| &step.refused.texts);
        self.last_response().is_some_and(|response| {
            let body = response.text();
            i64::from(response.status) == CONFLICT_STATUS && !texts.any(|text| body.contains(text))
        })
    }

    fn says_missing(&self) -> bool {
        self.last_response().is_some_and(|response| self.shows_missing_link(response, false))
    }

    /// Returns whether the last request had no effect, and its response is expected or has one of `statuses`.
    fn is_refusal(&self, error: &CallError, statuses: &[i64]) -> bool {
        let is_expected = |attempt: &Attempt| {
            attempt.handling == Handling::ExpectedRefusal || attempt.status.is_some_and(|s| statuses.contains(&s))
        };
        matches!(error, Refused(_)) && self.last_attempt().is_some_and(is_expected)
    }

    /// Sends the request `key` with the target of `op`. Returns its values if the response confirms the write.
    async fn write(&mut self, key: &str, node: &Arc<str>, op: &Op, mut values: Values) -> Result<Values, CallError> {
        self.state.links.sent_targets.borrow_mut().insert(op.arg(0).to_owned());
        values.insert(URL.to_owned(), op.arg(0).into());

        let values = self.send(key, node, values).await.map_err(|error| {
            self.explain(key, error, "Correct the request, or list the response in its `ok`, `refused` or `unknown`")
        })?;

        let step = self.state.definitions.links[key].steps.last().expect("an action has a step");
        let may_be_error_page = self.last_attempt().is_some_and(|a| step.rules.may_be_error_page(a));
        let advice = if let Some(name) = &self.actions.record.missing_capture {
            format!("The response has no `{name}`. Correct `capture.{name}`, or list the response in `refused`")
        } else if may_be_error_page && step.captures.is_empty() {
            "A page can also report an error. List a text of the page in `ok`, or an error in `refused`".to_owned()
        } else {
            return Ok(values);
        };
        Err(record_error_kind(ErrorKind::Unreadable, Lost(self.describe_with(key, &advice))))
    }

    /// Returns the target of a link, or `None` if the link does not exist.
    async fn resolve(&mut self, node: &Arc<str>, link: Values) -> Result<Option<Value>, CallError> {
        let result = self.send("resolve", node, link).await;

        if let Some(attempt) = &self.actions.last_attempt
            && let Some(response) = attempt.http_response()
        {
            let captured_url = result.as_ref().ok().and_then(|values| values.get(URL)).map(to_plain_text);
            let target = captured_url.as_deref().or(response.redirect_location()).and_then(find_target);
            if let Some(target) = target.filter(|target| self.state.links.sent_targets.borrow().contains(target)) {
                return Ok(Some(target.as_str().into()));
            }
            if self.shows_missing_link(response, attempt.is_listed) {
                return Ok(None);
            }
        }

        let error = result.err().unwrap_or_else(|| Lost(String::new()));
        let advice = "If the response means that the link does not exist, list it in `links.none`. If its body has \
                      the target, set `capture.url`";
        Err(self.explain("resolve", error, advice))
    }

    fn shows_missing_link(&self, response: &HttpResponse, is_listed: bool) -> bool {
        let listing = (ResponseClass::None, &self.config.none.texts[..], &self.config.none.statuses[..]);
        let texts = [response.redirect_location().unwrap_or_default(), &response.text()];
        find_listed(&[listing], Some(response.status), &texts).is_some()
            || !is_listed && MISSING_STATUSES.contains(&response.status.into())
    }

    /// Returns the targets of those links of a set that exist.
    async fn read_set(&self, node: &Arc<str>, op: &Op) -> Result<Value, CallError> {
        let links: Vec<Values> = op.string_args().into_iter().filter_map(|url| self.find_link(url)).collect();
        let resolve_all = async |links: &[Values]| {
            let mut client = self.with_own_connections();
            let mut targets = Vec::new();
            for link in links {
                targets.extend(client.resolve(node, link.clone()).await?);
            }
            Ok::<_, CallError>(targets)
        };

        let shares = links.chunks(links.len().div_ceil(CONCURRENT_LOOKUPS).max(1));
        Ok(Value::list(try_join_all(shares.map(resolve_all)).await?.concat()))
    }

    fn with_own_connections(&self) -> LinkClient {
        LinkClient {
            actions: ActionClient::new(self.state.clone(), self.net.clone()),
            state: self.state.clone(),
            net: self.net.clone(),
            config: self.config.clone(),
            first_node: None,
            ..*self
        }
    }

    /// Sends the request `key`. All requests use one login, because only its owner may change a link.
    async fn send(&mut self, key: &str, node: &Arc<str>, given_values: Values) -> Result<Values, CallError> {
        let state = self.state.clone();
        let request = &state.definitions.links[key];
        state.links.request_count.update(|count| count + 1);

        let number = state.links.request_count.get();
        let client = state.clients_with_setup().first().copied().unwrap_or(SETUP_CLIENT);
        let mut planned = PlannedAction { number, client, ..PlannedAction::default() };
        let rng = &mut labeled_rng(number.into(), "links");
        let built_in_values = generate_built_in_values(request, &planned, UNIQUE_BASE, rng);
        planned.values = generate_values(request, built_in_values, &mut RandomNumbers::new(), rng);
        planned.values.extend(given_values);

        let result = self.actions.perform_link_request(request, &planned, node).await;
        self.first_node = self.first_node.take().or(self.actions.ended_at());
        result
    }

    /// Classifies the error of the last request. Adds `advice` if the config does not explain the response.
    fn explain(&self, key: &str, error: CallError, advice: &str) -> CallError {
        let attempt = self.last_attempt().filter(|attempt| {
            attempt.handling == Handling::Acknowledged
                || !attempt.is_listed && attempt.handling != Handling::ExpectedRefusal
        });
        let Some((attempt, response)) = attempt.and_then(|attempt| Some((attempt, attempt.http_response()?))) else {
            return error;
        };

        let advice = match response.status {
            status @ 500.. => return record_error_kind(ErrorKind::ServerError(status), error),
            429 => "Raise the rate limit of the service, or turn it off",
            _ if attempt.shows_logout => "Check the login in `[setup]` and the credentials in `headers`",
            _ => advice,
        };
        let has_no_effect = attempt.effect == Effect::None && matches!(error, Refused(_));
        let to_error = if has_no_effect { Refused } else { Lost };
        record_error_kind(ErrorKind::Unreadable, to_error(self.describe_with(key, advice)))
    }

    /// Describes the last request and its response, followed by `advice`.
    fn describe_with(&self, key: &str, advice: &str) -> String {
        let record = &self.actions.record;
        let response = match self.last_response().and_then(HttpResponse::redirect_location) {
            Some(location) => format!("a redirect to {}", excerpt(location)),
            None => record.display_response().unwrap_or_default(),
        };
        format!("`links.{key}`: {} -> {response}. {advice}", record.display_request())
    }
}
