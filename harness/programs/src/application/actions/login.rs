//! Finds the steps that log in, and lends a login to the checks and to the clients of request tables.

use std::collections::BTreeSet;
use std::rc::Rc;

use netsplit_core::deployment::ClientRun;
use netsplit_runtime::net::Net;
use netsplit_runtime::net::call::CallError;

use super::client::ActionClient;
use super::run_state::{RunState, SETUP_CLIENT};
use crate::config_types::{Action, Application, ProgramCluster, split_url};
use crate::requests::{Credentials, LoginPages, PreparedRequest, simplify_path};

/// The endings of the paths that issue a session or a token, apart from login pages.
const TOKEN_ENDINGS: [&str; 6] = ["session", "sessions", "token", "tokens", "auth", "authenticate"];

/// The words in the path of a request that has a password because it creates a user.
const USER_WORDS: [&str; 4] = ["user", "account", "customer", "member"];

/// The words in the path of a request after which an application shows its login page on purpose.
const LOGGED_OUT_WORDS: [&str; 7] = ["signup", "regist", "logout", "signout", "password", "install", "setup"];

/// The part that a step plays in logging in.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct LoginRole {
    /// Whether the step logs in, or is a read that may fetch a token for a login or after it.
    pub(super) is_part_of_login: bool,
    /// Whether a redirect to the login page is a normal result.
    pub(super) may_end_at_login_page: bool,
}

fn path_of(step: &Action) -> String {
    step.request().urls().next().map_or_default(|(_, url)| simplify_path(split_url(url).1))
}

fn is_read(step: &Action) -> bool {
    step.get.is_some() || step.head.is_some()
}

fn has_word(path: &str, words: &[&str]) -> bool {
    words.iter().any(|word| path.contains(word))
}

/// Returns `[setup]` and `[client_setup]`, if the config has them.
pub(super) fn setups(application: &Application) -> impl Iterator<Item = &Action> {
    application.setup.as_deref().into_iter().chain(application.client_setup.as_deref())
}

/// `login_paths` is the config key, without which the answer is a guess.
fn is_login(step: &Action, login_paths: Option<&[String]>) -> bool {
    let path = path_of(step);
    if let Some(login_paths) = login_paths {
        return login_paths.iter().any(|login_path| simplify_path(split_url(login_path).1) == path);
    }
    let has_login_path = LoginPages::default().contains(&path)
        || path.contains("/login/")
        || TOKEN_ENDINGS.iter().any(|ending| path.ends_with(ending));
    let sends_password =
        serde_json::json!([step.json, step.form, step.body]).to_string().to_lowercase().contains("password");
    let gets_token = step.capture.keys().any(|name| name.to_lowercase().contains("token"));
    let creates_user = has_word(&path, &USER_WORDS) || has_word(&path, &LOGGED_OUT_WORDS);
    has_login_path || (sends_password || gets_token) && !creates_user
}

/// Returns the role of the step at `index`.
pub(super) fn role_of(steps: &[Action], index: usize, is_setup: bool, application: &Application) -> LoginRole {
    let step = &steps[index];
    let is_login = |step: &Action| is_login(step, application.login_paths.as_deref());
    let logs_in = |steps: &[Action]| steps.iter().any(|step| is_login(step) && !is_read(step));
    LoginRole {
        is_part_of_login: is_login(step) || is_read(step) && logs_in(steps),
        may_end_at_login_page: logs_in(&steps[index + 1..])
            || is_setup && !logs_in(steps)
            || has_word(&path_of(step), &LOGGED_OUT_WORDS)
            || is_read(step) && LoginPages::default().contains(&path_of(step)),
    }
}

pub(super) fn find_login_pages(application: &Application) -> LoginPages {
    let steps = setups(application).flat_map(Action::all_steps);
    LoginPages(match &application.login_paths {
        Some(paths) => paths.iter().map(|path| simplify_path(split_url(path).1)).collect(),
        None => steps.filter(|step| is_login(step, None) && !is_read(step)).map(path_of).collect(),
    })
}

/// Returns the paths of the setup requests that seem to log in, or nothing if the config lists them.
pub(super) fn guess_login_paths(application: &Application) -> Vec<String> {
    let setups = setups(application).filter(|_| application.login_paths.is_none());
    let steps = setups.flat_map(Action::all_steps).filter(|step| is_login(step, None));
    let paths: BTreeSet<String> =
        steps.filter_map(|step| Some(split_url(step.request().urls().next()?.1).1.to_owned())).collect();
    paths.into_iter().collect()
}

/// The use of the cookies and the values of `[setup]` or of one client.
pub(crate) struct Login {
    state: Rc<RunState>,
    net: Net,
    client: u32,
    /// The numbers of times that the client and `[setup]` had logged in when the credentials were last taken.
    generations: [u32; 2],
}

impl Login {
    /// Returns the login of `[setup]`, which is empty if the config has no such table.
    pub(crate) fn of_setup(cluster: &ProgramCluster, run: &ClientRun<'_>, net: &Net) -> Login {
        Login { state: RunState::current(cluster, run), net: net.clone(), client: SETUP_CLIENT, generations: [0; 2] }
    }

    /// Returns the login of each client, or nothing if the config has no `[client_setup]`.
    pub(crate) fn of_clients(&self) -> Vec<Login> {
        let to_login = |client| Login { state: self.state.clone(), net: self.net.clone(), client, generations: [0; 2] };
        self.state.clients_with_setup().into_iter().map(to_login).collect()
    }

    /// Returns the login of another client at each call, or this login if the config has no `[client_setup]`.
    pub(crate) fn into_next_client(self) -> Login {
        let position = self.state.lent_login_count.replace(self.state.lent_login_count.get() + 1);
        self.of_clients().into_iter().nth(position).unwrap_or(self)
    }

    /// Returns whether [`Login::expire`] leads to a new login.
    pub(crate) fn is_renewable(&self) -> bool {
        self.client != SETUP_CLIENT || self.state.has_setup_login()
    }

    pub(crate) fn has_cookies_for(&self, request: &PreparedRequest) -> bool {
        request
            .http_authority()
            .is_some_and(|authority| self.state.session(self.client).cookies.borrow().has_host(authority))
    }

    /// Logs in if that is necessary, and returns the current cookies and values.
    pub(crate) async fn credentials(&mut self) -> Result<Credentials, CallError> {
        let session = self.state.session(self.client);
        // The empty name selects no particular replica.
        Box::pin(ActionClient::new(self.state.clone(), self.net.clone()).log_in(&session, &"".into())).await?;
        self.generations = [self.client, SETUP_CLIENT].map(|client| self.state.session(client).generation.get());
        let mut values = self.state.shared_values();
        values.extend(session.values.borrow().clone());
        Ok(Credentials {
            cookies: session.cookies.clone(),
            values,
            login_pages: self.state.definitions.login_pages.clone(),
        })
    }

    /// Records that the application has rejected the last credentials.
    pub(crate) fn expire(&self) {
        for (client, generation) in [self.client, SETUP_CLIENT].into_iter().zip(self.generations) {
            self.state.session(client).expire(generation);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_new_login_repeats_no_step_that_creates_data() {
        let setup: Action = toml::from_str(
            "steps = [{ post = '/users', json.password = 'a' }, { get = '/form' }, { post = '/enter', form.password = 'a' }, { post = '/products' }]",
        ).unwrap();
        let roles = [0, 1, 2, 3].map(|index| role_of(&setup.steps, index, true, &Application::default()));
        assert_eq!(roles.map(|role| role.is_part_of_login), [false, true, true, false]);
        assert_eq!(roles.map(|role| role.may_end_at_login_page), [true, true, false, false]);

        let application: Application = toml::from_str("login_paths = ['/users']").unwrap();
        let roles = [0, 2, 3].map(|index| role_of(&setup.steps, index, true, &application));
        assert_eq!(roles.map(|role| role.is_part_of_login), [true, false, false]);
    }
}
