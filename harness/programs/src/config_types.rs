//! The contents of a config as plain data. `netsplit-config` defines these items, and this module gathers the ones that
//! are used throughout this crate.

pub(crate) use netsplit_core::config::application::actions::{
    ACTIONS_WORKLOAD, Action, CLIENT_SETUP, MAX_RETRY_DELAY, SETUP,
};
pub(crate) use netsplit_core::config::application::checks::{
    Check, Condition, DELAYED_WORK_TIME, Keys, MAX_SETTLE_EXTENSION, Query,
};
pub(crate) use netsplit_core::config::application::command::UserCommand;
pub(crate) use netsplit_core::config::application::links::Links;
pub(crate) use netsplit_core::config::application::lookup::ServiceInfo;
pub(crate) use netsplit_core::config::application::recovery::RecoverySettings;
pub(crate) use netsplit_core::config::application::request::{RequestKeys, split_url};
pub(crate) use netsplit_core::config::application::service::{
    DatabaseAccess, DatabaseProtocol, HealthCheck, Port, RestartPolicy, Service, SharedVolume, StartCondition,
};
pub(crate) use netsplit_core::config::application::test_commands::{
    TEST_COMMANDS_WORKLOAD, TestCommand, TestCommandKind, TestCommands,
};
pub(crate) use netsplit_core::config::application::{Api, Application};
pub(crate) use netsplit_core::config::node_program::{CLIENTS_ADDRESS, NodeProgram, listening_address, node_address};
pub(crate) use netsplit_core::config::nodes::{CLIENT_FACING_PREFIX, split_node_name};
pub(crate) use netsplit_core::config::plugin::{NumberReader, ProgramSupport};
pub(crate) use netsplit_core::config::request::{ProtocolCall, Request, VALUE_PLACEHOLDER};
pub(crate) use netsplit_core::config::request_config::{Login, Matchers, RequestOptions};
pub(crate) use netsplit_core::config::template::{NodeContext, RequestContext, Template, is_placeholder_name};
pub(crate) use netsplit_core::config::{
    ConsistencyGuarantee, ExtraNodes, MAX_NODES, Mounts, NodeOverride, ProgramCluster, ProgramDigests,
    ProgramsNotAllowedError, file_digest, find_installed_program, list_recursively,
};
pub(crate) use netsplit_core::recording::action_record::{ActionRecord, MAX_EXCERPT_CHARS, PlannedAction};
