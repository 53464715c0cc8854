//! The state that the clients of a run share: the sessions, and the values that actions provide to later actions.

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::rc::Rc;
use std::time::Duration;

use netsplit_core::deployment::ClientRun;
use netsplit_runtime::context::RunContext;
use netsplit_workloads::{Op, WorkloadShape};
use tokio::sync::Mutex;

use super::definition::{Definition, Definitions, constant_values};
use super::generate::generate_phases;
use super::links::KnownLinks;
use crate::config_types::{CLIENT_SETUP, PlannedAction, ProgramCluster, SETUP};
use crate::requests::{CookieJar, Values};

/// The client number of the operations of `[setup]`.
pub(super) const SETUP_CLIENT: u32 = 0;

/// The state of the current run, once a client has asked for it.
#[derive(Default)]
struct SharedState(Option<Rc<RunState>>);

/// The shared state of one run.
pub(super) struct RunState {
    pub(super) definitions: Definitions,
    /// The time at which the main phase starts.
    pub(super) start_time: Duration,
    pub(super) default_timeout: Duration,
    /// The numbers of the `[setup]` operations that have not succeeded yet.
    pub(super) pending_setups: RefCell<BTreeSet<u32>>,
    pub(super) has_setup_failed: Cell<bool>,
    /// The repetitions of `[setup]`.
    pub(super) setups: Vec<PlannedAction>,
    /// The repetitions that have yet to run because they are not in the plan. The first request performs them.
    pub(super) unplanned_setups: RefCell<VecDeque<PlannedAction>>,
    pub(super) lent_login_count: Cell<usize>,
    pub(super) links: KnownLinks,
    /// The captured values in the URL of each deletion that may have had an effect, keyed by the number of its operation.
    pub(super) deletions: RefCell<BTreeMap<u32, Values>>,
    /// The paths that netsplit takes for logins, although the config does not list them.
    pub(super) guessed_login_paths: Vec<String>,
    /// A jar without cookies, with which each session starts.
    empty_jar: CookieJar,
    constants: Values,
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
    /// The number of completed logins.
    pub(super) generation: Cell<u32>,
}

impl Session {
    fn new(empty_jar: &CookieJar, setup: Option<PlannedAction>) -> Rc<Session> {
        let cookies = Rc::new(RefCell::new(empty_jar.clone()));
        Rc::new(Session { cookies, is_logged_in: Cell::new(setup.is_none()), setup, ..Session::default() })
    }

    pub(super) fn complete_login(&self) {
        self.is_logged_in.set(true);
        self.generation.update(|count| count + 1);
    }

    /// Ends the login with the number `generation`. A late response must not end a newer login.
    pub(super) fn expire(&self, generation: u32) {
        if self.generation.get() == generation {
            self.is_logged_in.set(false);
        }
    }
}

impl RunState {
    /// Returns the state of the current run, and creates it on the first call.
    pub(super) fn current(cluster: &ProgramCluster, run: &ClientRun<'_>) -> Rc<RunState> {
        RunContext::with_extension(|SharedState(state)| {
            state.get_or_insert_with(|| Rc::new(RunState::new(cluster, run))).clone()
        })
    }

    pub(super) fn new(cluster: &ProgramCluster, run: &ClientRun<'_>) -> RunState {
        let empty_jar = CookieJar::new(cluster.initial_clock_time().unwrap_or_default());
        let named = |ops: &[Op], name| -> Vec<PlannedAction> {
            ops.iter().filter(|op| op.f == name).filter_map(PlannedAction::from_op).collect()
        };
        // Only the `actions` workload has the setups in its plan, because other checkers would not understand them.
        let shape =
            WorkloadShape { nodes: run.nodes.to_vec(), clients: run.client_count, length: Duration::ZERO, rate: 1 };
        let unplanned = |name| {
            if named(run.setup, name).is_empty() {
                named(&generate_phases(cluster, 0, &shape).setup, name)
            } else {
                Vec::new()
            }
        };
        let all = |name| [named(run.setup, name), unplanned(name)].concat();
        let to_session = |op: PlannedAction| (op.client, Session::new(&empty_jar, Some(op)));
        RunState {
            guessed_login_paths: super::login::guess_login_paths(&cluster.application),
            setups: all(SETUP),
            unplanned_setups: RefCell::new(unplanned(SETUP).into()),
            lent_login_count: Cell::new(0),
            links: KnownLinks::default(),
            constants: constant_values(&cluster.application),
            definitions: Definitions::parse(cluster, run.nodes).expect("the config was validated"),
            start_time: run.start_time,
            default_timeout: run.request_timeout,
            pending_setups: RefCell::new(named(run.setup, SETUP).iter().map(|op| op.number).collect()),
            has_setup_failed: Cell::new(false),
            sessions: RefCell::new(all(CLIENT_SETUP).into_iter().map(to_session).collect()),
            empty_jar,
            exports: RefCell::default(),
            deletions: RefCell::default(),
        }
    }

    /// Returns the session of a client. A client whose setup is not in the plan uses the session of another client.
    pub(super) fn session(&self, client: u32) -> Rc<Session> {
        let mut sessions = self.sessions.borrow_mut();
        let substitute = sessions.values().find(|session| client != SETUP_CLIENT && session.setup.is_some()).cloned();
        sessions
            .entry(client)
            .or_insert_with(|| substitute.unwrap_or_else(|| Session::new(&self.empty_jar, None)))
            .clone()
    }

    /// Returns the clients that have a login of their own.
    pub(super) fn clients_with_setup(&self) -> BTreeSet<u32> {
        self.sessions.borrow().values().filter_map(|session| Some(session.setup.as_ref()?.client)).collect()
    }

    /// Records that an operation with these values is about to run, in case it deletes an object.
    pub(super) fn note_deletion(&self, action: &Definition, op: &PlannedAction, values: &Values) {
        let mut object = values.clone();
        object.retain(|name, _| {
            action.imports.contains(name) && action.object_placeholders().any(|part| part.key == *name)
        });
        if action.is_deletion && !object.is_empty() {
            self.deletions.borrow_mut().insert(op.number, object);
        }
    }

    /// Returns whether another operation may have deleted the object that `values` name.
    pub(super) fn may_be_deleted(&self, op: &PlannedAction, values: &Values) -> bool {
        let is_same_object = |object: &Values| object.iter().all(|(name, value)| values.get(name) == Some(value));
        self.deletions.borrow().iter().any(|(number, object)| *number != op.number && is_same_object(object))
    }

    pub(super) fn has_setup_login(&self) -> bool {
        self.definitions.actions.get(SETUP).is_some_and(|setup| setup.steps.iter().any(|step| step.is_part_of_login))
    }

    /// Returns the constants, and the values of the last repetition of `[setup]`.
    pub(super) fn shared_values(&self) -> Values {
        let mut values = self.constants.clone();
        values.extend(self.setups.last().map_or_default(|op| self.exports_of(op)));
        values
    }

    pub(super) fn exports_of(&self, op: &PlannedAction) -> Values {
        self.exports.borrow().get(&op.number).map_or_default(|(_, values)| values.clone())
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
