//! The PostgreSQL client, which uses the simple query protocol. `postgres-protocol` encodes and decodes the messages.
//!
//! Sources: the PostgreSQL documentation, "Frontend/Backend Protocol" and "PostgreSQL Error Codes".

use std::collections::BTreeMap;
use std::io;

use bytes::{Buf, BytesMut};
use fallible_iterator::FallibleIterator;
use postgres_protocol::authentication::md5_hash;
use postgres_protocol::authentication::sasl::SCRAM_SHA_256;
use postgres_protocol::message::backend::{DataRowBody, ErrorResponseBody, Message};
use postgres_protocol::message::frontend;
use serde_json::Value as Json;

use super::framing::{BufferedConnection, WireError};
use super::scram;
use super::sql::{ColumnType, Columns, ErrorClass, QueryError, QueryResult, to_number_if_exact};
use crate::config_types::Login;
use crate::requests::{decode_bytes, excerpt};

/// The default user and the default database.
const DEFAULT_NAME: &str = "postgres";

/// The SQLSTATE classes that roll a statement back. The classes for connections (08), resources (53), operators (57),
/// the system (58) and internal errors (XX) are absent, because a pooler or a distributed database may raise them while
/// a commit continues.
const ROLLBACK_SQLSTATE_CLASSES: &[&str] =
    &["0A", "21", "22", "23", "25", "28", "3D", "3F", "40", "42", "44", "54", "55", "P0"];

/// The OIDs of the column types whose text needs decoding.
const BOOL_OID: u32 = 16;
const BYTEA_OID: u32 = 17;
const VOID_OID: u32 = 2278;

/// The OIDs of `bigint`, `smallint`, `integer`, `real`, `double precision` and `numeric`.
const NUMBER_OIDS: [u32; 6] = [20, 21, 23, 700, 701, 1700];

/// The OID of `character`.
const PADDED_TEXT_OID: u32 = 1042;
/// The OIDs of `boolean[]`, and of the arrays of the other common built-in types.
const BOOL_ARRAY_OID: u32 = 1000;
const ARRAY_OIDS: [u32; 17] =
    [199, 1003, 1005, 1007, 1009, 1014, 1015, 1016, 1021, 1022, 1041, 1115, 1182, 1185, 1231, 2951, 3807];

fn column_type(oid: u32) -> ColumnType {
    match oid {
        PADDED_TEXT_OID => ColumnType::PaddedText,
        BOOL_ARRAY_OID => ColumnType::BoolArray,
        _ if ARRAY_OIDS.contains(&oid) => ColumnType::Array,
        _ => ColumnType::Other,
    }
}

/// Classifies an error that does not end the connection.
fn classify_error(sqlstate: &str) -> ErrorClass {
    match sqlstate {
        // statement_completion_unknown
        "40003" => ErrorClass::Unknown,
        // read_only_sql_transaction, which is a standby's response to a write
        "25006" => ErrorClass::Unavailable,
        _ if ROLLBACK_SQLSTATE_CLASSES.iter().any(|class| sqlstate.starts_with(class)) => ErrorClass::RolledBack,
        _ => ErrorClass::Unknown,
    }
}

/// Starts a session with the `trust`, `password`, `md5` or `scram-sha-256` authentication method.
pub(super) async fn log_in(connection: &mut BufferedConnection, login: &Login) -> Result<(), QueryError> {
    let user = login.user.as_deref().unwrap_or(DEFAULT_NAME);
    let database = login.database.as_deref().unwrap_or(DEFAULT_NAME);
    let missing_password_error =
        || QueryError::Client(format!("the server requires a password for `{user}`; set `password`"));
    let password = || login.password.as_deref().ok_or_else(missing_password_error);
    send(connection, |out| frontend::startup_message([("user", user), ("database", database)], out)).await?;
    // SCRAM needs three messages from the server (two requests and the final message). The other methods need fewer.
    for _ in 0..3 {
        match receive(connection).await? {
            Message::AuthenticationOk | Message::AuthenticationSaslFinal(_) => {
                return read_results(connection, Columns::First).await.map(drop);
            }
            Message::AuthenticationCleartextPassword => {
                let password = password()?;
                send(connection, |out| frontend::password_message(password.as_bytes(), out)).await?;
            }
            Message::AuthenticationMd5Password(body) => {
                let hash = md5_hash(user.as_bytes(), password()?.as_bytes(), body.salt());
                send(connection, |out| frontend::password_message(hash.as_bytes(), out)).await?;
            }
            Message::AuthenticationSasl(_) => {
                password()?;
                let client_first = scram::CLIENT_FIRST.as_bytes();
                send(connection, |out| frontend::sasl_initial_response(SCRAM_SHA_256, client_first, out)).await?;
            }
            Message::AuthenticationSaslContinue(body) => {
                let response = scram::build_client_final(scram::CLIENT_FIRST, body.data(), password()?);
                let response = response.ok_or_else(|| WireError::malformed("invalid SCRAM challenge"))?;
                send(connection, |out| frontend::sasl_response(response.as_bytes(), out)).await?;
            }
            Message::ErrorResponse(body) => return Err(parse_server_error(&body)?.0),
            _ => break,
        }
    }
    Err(QueryError::Client("unsupported authentication method; use trust, password, md5 or scram-sha-256".into()))
}

/// Runs a query, which may consist of several statements.
pub(super) async fn query(
    connection: &mut BufferedConnection,
    sql: &str,
    columns: Columns,
) -> Result<QueryResult, QueryError> {
    send(connection, |out| frontend::query(sql, out)).await?;
    read_results(connection, columns).await
}

/// Encodes a frontend message with `encode` and sends the message.
async fn send(
    connection: &mut BufferedConnection,
    encode: impl FnOnce(&mut BytesMut) -> io::Result<()>,
) -> Result<(), QueryError> {
    let mut message = BytesMut::new();
    encode(&mut message).map_err(|error| QueryError::Client(format!("invalid request: {error}")))?;
    Ok(connection.send(&message).await?)
}

/// Reads and parses the next backend message.
async fn receive(connection: &mut BufferedConnection) -> Result<Message, WireError> {
    // The length is checked here because `Message::parse` allocates as much memory as the header announces.
    let length = (&connection.peek(5).await?[1..]).get_u32() as usize;
    let mut frame = connection.read_bytes(length.max(4).saturating_add(1)).await?;
    Message::parse(&mut frame).map_err(invalid_message)?.ok_or_else(|| invalid_message("truncated"))
}

fn invalid_message(error: impl std::fmt::Display) -> WireError {
    WireError::malformed(format!("invalid PostgreSQL message: {error}"))
}

/// Reads messages until the server is ready for the next query.
async fn read_results(connection: &mut BufferedConnection, columns: Columns) -> Result<QueryResult, QueryError> {
    let (mut result, mut statement_error) = (QueryResult::default(), None);
    // The type OID of the first column and the rows read so far, if the current statement returns rows.
    let mut current_result_set: Option<(u32, Vec<Json>)> = None;
    let mut type_oids: Vec<u32> = Vec::new();
    loop {
        match receive(connection).await? {
            Message::RowDescription(body) => {
                let first_field = body.fields().next().map_err(invalid_message)?;
                current_result_set = Some((first_field.map_or(0, |field| field.type_oid()), Vec::new()));
                if columns == Columns::All {
                    let fields = body.fields().map(|field| Ok((field.name().to_owned(), field.type_oid())));
                    (result.column_names, type_oids) = fields.unzip().map_err(invalid_message)?;
                    result.rows.clear();
                    result.column_types = type_oids.iter().map(|oid| column_type(*oid)).collect();
                }
            }
            Message::DataRow(row) => {
                let (type_oid, rows) = current_result_set.get_or_insert_default();
                rows.push(first_column(&row, *type_oid)?);
                if columns == Columns::All {
                    result.push_row(all_columns(&row, &type_oids)?)?;
                }
            }
            Message::CommandComplete(body) => {
                let tag = body.tag().map_err(invalid_message)?;
                result.row_counts.extend(parse_row_count(tag));
                result.rolled_back = tag == "ROLLBACK";
                result
                    .result_sets
                    .extend(current_result_set.take().filter(|(oid, _)| *oid != VOID_OID).map(|(_, rows)| rows));
            }
            Message::ErrorResponse(body) => match parse_server_error(&body)? {
                (error, true) => return Err(error),
                (error, false) => statement_error = Some(error),
            },
            Message::CopyInResponse(_) | Message::CopyOutResponse(_) => {
                return Err(WireError::malformed("COPY to or from the client is not supported").into());
            }
            Message::ReadyForQuery(body) => {
                result.in_transaction = body.status() != b'I';
                return statement_error.map_or(Ok(result), Err);
            }
            _ => {}
        }
    }
}

/// Decodes the first column of a row. A row without columns is an empty value.
fn first_column(row: &DataRowBody, type_oid: u32) -> Result<Json, WireError> {
    Ok(match row.ranges().next().map_err(invalid_message)? {
        None => "".into(),
        Some(None) => Json::Null,
        Some(Some(range)) => decode_value(&row.buffer()[range], type_oid),
    })
}

/// Decodes every column of a row. Numeric columns become JSON numbers.
fn all_columns(row: &DataRowBody, type_oids: &[u32]) -> Result<Vec<Json>, WireError> {
    let mut ranges = row.ranges();
    let decode_next = |type_oid: &u32| {
        let range = ranges.next().map_err(invalid_message)?.flatten();
        let value = range.map_or(Json::Null, |range| decode_value(&row.buffer()[range], *type_oid));
        Ok(if NUMBER_OIDS.contains(type_oid) { to_number_if_exact(value) } else { value })
    };
    type_oids.iter().map(decode_next).collect()
}

fn decode_value(bytes: &[u8], type_oid: u32) -> Json {
    let text = String::from_utf8_lossy(bytes);
    let decoded_value = match type_oid {
        BOOL_OID => Some(Json::Bool(text.starts_with('t'))),
        BYTEA_OID => text
            .strip_prefix("\\x")
            .and_then(|digits| hex::decode(digits).ok())
            .map(|bytes| decode_bytes(&bytes).into()),
        _ => None,
    };
    decoded_value.unwrap_or_else(|| text.into())
}

/// Returns the row count in a command tag such as `UPDATE 1` or `INSERT 0 1`.
fn parse_row_count(tag: &str) -> Option<u64> {
    let mut words = tag.split(' ');
    words.next().filter(|verb| ["INSERT", "UPDATE", "DELETE", "MERGE"].contains(verb))?;
    words.next_back()?.parse().ok()
}

/// Parses an `ErrorResponse` message. Returns the error and whether the error is fatal to the connection.
fn parse_server_error(body: &ErrorResponseBody) -> Result<(QueryError, bool), WireError> {
    let fields = body.fields().map(|field| Ok((field.type_(), excerpt(&String::from_utf8_lossy(field.value_bytes())))));
    let fields: BTreeMap<u8, String> = fields.collect().map_err(invalid_message)?;
    let [code, message] = b"CM".map(|kind| fields.get(&kind).map_or("", String::as_str));
    // Prefer the severity in field `V`, because field `S` is localized. Old servers and other implementations of the
    // protocol do not send `V`.
    let is_fatal = fields.get(&b'V').or(fields.get(&b'S')).is_none_or(|severity| severity != "ERROR");
    let class = if is_fatal { ErrorClass::Unknown } else { classify_error(code) };
    Ok((QueryError::Server(format!("{message} ({code})"), class), is_fatal))
}
