//! The Redis commands that client libraries send when they connect.

use bytes::Bytes;

use super::keyspace::Keyspace;
use super::reply::{CommandError, CommandResult, Reply, parse_integer};
use super::session::Session;

/// The Redis version that this server reports.
const VERSION: &str = "7.0.15";

pub(super) fn hello(_: &Keyspace, session: &mut Session, args: &[Bytes]) -> CommandResult {
    if let [version, options @ ..] = args {
        let uses_resp3 = match parse_integer(version) {
            Some(2) => false,
            Some(3) => true,
            Some(_) => return Err(CommandError::NO_PROTOCOL),
            None => return Err(CommandError::new("ERR Protocol version is not an integer or out of range")),
        };
        apply_hello_options(session, options)?;
        session.uses_resp3 = uses_resp3;
    }

    let text = |text: &'static str| Reply::Bulk(Bytes::from_static(text.as_bytes()));
    Ok(Reply::Array(vec![
        text("server"),
        text("redis"),
        text("version"),
        text(VERSION),
        text("proto"),
        Reply::Integer(if session.uses_resp3 { 3 } else { 2 }),
        text("id"),
        client_id(session),
        text("mode"),
        text("standalone"),
        text("role"),
        text("master"),
        text("modules"),
        Reply::Array(Vec::new()),
    ]))
}

fn apply_hello_options(session: &mut Session, mut options: &[Bytes]) -> Result<(), CommandError> {
    while let [option, args @ ..] = options {
        options = match (option.to_ascii_lowercase().as_slice(), args) {
            (b"auth", [user, _password, rest @ ..]) => {
                authenticate(user)?;
                rest
            }
            (b"setname", [name, rest @ ..]) => {
                set_name(session, name)?;
                rest
            }
            _ => {
                let option = String::from_utf8_lossy(option);
                return Err(CommandError::from_text(&format!("ERR Syntax error in HELLO option '{option}'")));
            }
        };
    }
    Ok(())
}

/// Implements `AUTH` for a server that has no password.
pub(super) fn auth(_: &Keyspace, _: &mut Session, args: &[Bytes]) -> CommandResult {
    match args {
        [_password] => Err(CommandError::new(
            "ERR AUTH <password> called without any password configured for the default user. Are you sure your \
             configuration is correct?",
        )),
        [user, _password] => authenticate(user),
        _ => Err(CommandError::SYNTAX),
    }
}

fn authenticate(user: &[u8]) -> CommandResult {
    if user != b"default" {
        return Err(CommandError::new("WRONGPASS invalid username-password pair or user is disabled."));
    }
    Ok(Reply::OK)
}

/// Implements `INFO`. For any section, it returns the fields that tell a client library that the server is ready.
pub(super) fn info(_: &Keyspace, _: &mut Session, _: &[Bytes]) -> CommandResult {
    let text = format!(
        "# Server\r\nredis_version:{VERSION}\r\nredis_mode:standalone\r\n\r\n\
         # Persistence\r\nloading:0\r\naof_enabled:1\r\n\r\n\
         # Replication\r\nrole:master\r\nconnected_slaves:0\r\n\r\n\
         # Cluster\r\ncluster_enabled:0\r\n"
    );
    Ok(Reply::Bulk(text.into()))
}

/// Validates a `CLIENT` subcommand, which Redis does before queuing the command. `SETINFO` is rejected because it was
/// added in Redis 7.2. Client libraries send it when they connect and ignore the error.
pub(super) fn check_subcommand(name: &str, args: &[Bytes]) -> Result<(), CommandError> {
    if name != "client" {
        return Ok(());
    }
    let subcommand = String::from_utf8_lossy(&args[0]).to_ascii_lowercase();
    let expected_arg_count = match subcommand.as_str() {
        "setname" => 2,
        "getname" | "id" => 1,
        _ => return Err(CommandError::unknown_client_subcommand(&args[0])),
    };
    if args.len() == expected_arg_count {
        Ok(())
    } else {
        Err(CommandError::wrong_arity(&format!("client|{subcommand}")))
    }
}

pub(super) fn client(_: &Keyspace, session: &mut Session, args: &[Bytes]) -> CommandResult {
    match args[0].to_ascii_lowercase().as_slice() {
        b"setname" => set_name(session, &args[1]),
        b"id" => Ok(client_id(session)),
        _ if session.name.is_empty() => Ok(Reply::Null),
        _ => Ok(Reply::Bulk(session.name.clone())),
    }
}

fn client_id(session: &Session) -> Reply {
    Reply::from_count(session.index + 1)
}

fn set_name(session: &mut Session, name: &Bytes) -> CommandResult {
    if !name.iter().all(u8::is_ascii_graphic) {
        return Err(CommandError::new("ERR Client names cannot contain spaces, newlines or special characters."));
    }
    session.name = name.clone();
    Ok(Reply::OK)
}
