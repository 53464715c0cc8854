//! The state that the clients of a run share: the sessions, and the values that actions provide to later actions.

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::time::Duration;

use netsplit_core::config::ProgramCluster;
use netsplit_core::config::application::action_record::{CLIENT_SETUP, PlannedAction, SETUP};
use netsplit_core::deployment::ActionRun;
use tokio::sync::Mutex;

use super::definition::{Definition, Definitions};
use crate::requests::{CookieJar, ServiceClient, Values};

/// The client number of the operations of `[setup]`.
pub(super) const SETUP_CLIENT: u32 = 0;

thread_local! {
    /// The state of the current run. Each run has its own thread.
    static RUN_STATE: RefCell<Option<Rc<RunState>>> = const { RefCell::new(None) };
}

/// The shared state of one run.
pub(super) struct RunState {
    pub(super) definitions: Definitions,
    /// The time at which the main phase starts.
    pub(super) start_time: Duration,
    pub(super) default_timeout: Duration,
    /// The numbers of the `[setup]` operations that have not succeeded yet.
    pub(super) pending_setups: RefCell<BTreeSet<u32>>,
    pub(super) has_setup_failed: Cell<bool>,
    sessions: RefCell<BTreeMap<u32, Rc<Session>>>,
    /// The client and the exported values of each acknowledged operation, keyed by the number of the operation.
    exports: RefCell<BTreeMap<u32, (u32, Values)>>,
}

/// The identity of one client.
#[derive(Default)]
pub(super) struct Session {
    pub(super) cookies: Rc<RefCell<CookieJar>>,
    /// The values and the captures of `[client_setup]`.
    pub(super) values: RefCell<Values>,
    /// The client's setup operation, if the plan has one.
    pub(super) setup: Option<PlannedAction>,
    /// The lock is held while the setup runs, so that concurrent actions log in only once.
    pub(super) setup_lock: Mutex<()>,
    pub(super) has_attempted_setup: Cell<bool>,
    pub(super) is_logged_in: Cell<bool>,
}

/// Gives `client` the cookies of `[setup]`, and returns the values of its last repetition. A check logs in this way.
pub(crate) fn adopt_setup_login(client: &mut ServiceClient) -> Values {
    let Some(state) = RUN_STATE.with_borrow(Clone::clone) else { return Values::new() };
    client.cookies = state.session(SETUP_CLIENT).cookies.clone();
    let exports = state.exports.borrow();
    let last_setup = exports.values().rfind(|(owner, _)| *owner == SETUP_CLIENT);
    last_setup.map(|(_, values)| values.clone()).unwrap_or_default()
}

impl RunState {
    /// Returns the state of the current run, and creates it on the first call.
    pub(super) fn current(cluster: &ProgramCluster, run: &ActionRun<'_>) -> Rc<RunState> {
        RUN_STATE.with_borrow_mut(|state| state.get_or_insert_with(|| Rc::new(RunState::new(cluster, run))).clone())
    }

    pub(super) fn new(cluster: &ProgramCluster, run: &ActionRun<'_>) -> RunState {
        let ops_named = |name| run.setup.iter().filter(move |op| op.f == name).filter_map(PlannedAction::from_op);
        let to_session = |op: PlannedAction| (op.client, Rc::new(Session { setup: Some(op), ..Session::default() }));
        RunState {
            definitions: Definitions::parse(cluster, run.nodes).ok().expect("the config was validated"),
            start_time: run.start_time,
            default_timeout: run.request_timeout,
            pending_setups: RefCell::new(ops_named(SETUP).map(|op| op.number).collect()),
            has_setup_failed: Cell::new(false),
            sessions: RefCell::new(ops_named(CLIENT_SETUP).map(to_session).collect()),
            exports: RefCell::default(),
        }
    }

    /// Returns the session of a client. A client whose setup is not in the plan uses the session of another client.
    pub(super) fn session(&self, client: u32) -> Rc<Session> {
        let mut sessions = self.sessions.borrow_mut();
        let substitute = sessions.values().find(|session| client != SETUP_CLIENT && session.setup.is_some()).cloned();
        sessions.entry(client).or_insert_with(|| substitute.unwrap_or_default()).clone()
    }

    /// Makes the values of an acknowledged operation available to later operations.
    pub(super) fn export(&self, action: &Definition, op: &PlannedAction, mut values: Values) {
        values.retain(|name, _| action.exports.contains(name));
        if !values.is_empty() {
            self.exports.borrow_mut().insert(op.number, (op.client, values));
        }
    }

    /// Returns the generated and the imported values of an operation, or `None` if a value has not been captured yet.
    ///
    /// The planned source of a value may have failed, or shrinking may have removed it. The latest value of the same
    /// client is used instead, or else the latest value of any client.
    pub(super) fn values_for(&self, action: &Definition, op: &PlannedAction) -> Option<Values> {
        let (exports, mut values) = (self.exports.borrow(), op.values.clone());
        let mut substitutes: Vec<&(u32, Values)> = Vec::new();
        for name in &action.imports {
            let has_name = |export: &&(u32, Values)| export.1.contains_key(name);
            let planned_source = op.sources.get(name).and_then(|number| exports.get(number)).filter(has_name);
            let source = planned_source.or_else(|| substitutes.iter().copied().find(has_name)).or_else(|| {
                let latest_first = || exports.values().rev().filter(has_name);
                latest_first().find(|(client, _)| *client == op.client).or_else(|| latest_first().next())
            })?;
            substitutes.push(source);
            values.insert(name.clone(), source.1[name].clone());
        }
        Some(values)
    }
}
