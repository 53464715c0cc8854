//! The MySQL client, which uses the text protocol of version 4.1 with EOF packets.
//!
//! Sources: the MySQL documentation, "Client/Server Protocol" and "Server Error Message Reference".

use bytes::{Buf, BufMut, Bytes, BytesMut};
use serde_json::Value as Json;
use sha1::{Digest, Sha1};

use super::framing::{BufferedConnection, WireError};
use super::sql::{Columns, Dialect, ErrorClass, QueryError, QueryResult, to_number_if_exact};
use super::statements::leading_keywords;
use crate::config_types::Login;
use crate::requests::{decode_bytes, excerpt};

/// `LONG_PASSWORD`, `PROTOCOL_41`, `TRANSACTIONS`, `SECURE_CONNECTION`, `MULTI_STATEMENTS`, `MULTI_RESULTS` and
/// `PLUGIN_AUTH`. `FOUND_ROWS` is off, so that `SET v = IF(v = old, new, v)` counts a row only if it changed.
const CAPABILITIES: u32 = 1 | (1 << 9) | (1 << 13) | (1 << 15) | (1 << 16) | (1 << 17) | (1 << 19);
const CLIENT_CONNECT_WITH_DB: u32 = 1 << 3;

/// The server status flag for an open transaction.
const STATUS_IN_TRANSACTION: u16 = 1;
const STATUS_AUTOCOMMIT: u16 = 1 << 1;
const STATUS_MORE_RESULTS: u16 = 1 << 3;

const CHARSET_UTF8MB4: u8 = 45;
const COM_QUERY: u8 = 3;
const COLUMN_TYPE_BIT: u8 = 16;
/// The column types for integers, floating-point numbers and decimals.
const NUMBER_COLUMN_TYPES: [u8; 9] = [0, 1, 2, 3, 4, 5, 8, 9, 246];
const NATIVE_PASSWORD_PLUGIN: &[u8] = b"mysql_native_password";

/// A packet of this length is continued in the next packet.
const MAX_PACKET_BYTES: u32 = 0xFF_FFFF;

/// The first byte of an OK packet.
const OK_MARKER: u8 = 0;
const NULL_MARKER: u8 = 0xFB;
const EOF_MARKER: u8 = 0xFE;
const ERROR_MARKER: u8 = 0xFF;

/// The statements whose count of affected rows is meaningful. The protocol reports 0 for all other statements, such as
/// `COMMIT`.
const ROW_CHANGING_VERBS: &[&str] = &["INSERT", "UPDATE", "DELETE", "REPLACE", "WITH"];

fn classify_error(code: u16, sqlstate: &str) -> ErrorClass {
    match code {
        // A Galera node without a quorum, or a read-only server.
        1047 | 1290 | 1792 | 1836 => ErrorClass::Unavailable,
        // A row that changed since it was read, a lock wait timeout, or a deadlock.
        1020 | 1205 | 1213 => ErrorClass::RolledBack,
        _ if ["21", "22", "23", "3D", "42"].iter().any(|class| sqlstate.starts_with(class)) => ErrorClass::RolledBack,
        _ => ErrorClass::Unknown,
    }
}

/// Starts a session in autocommit mode. A non-empty password requires the `mysql_native_password` plugin.
pub(super) async fn log_in(connection: &mut BufferedConnection, login: &Login) -> Result<(), QueryError> {
    let user = login.user.as_deref().unwrap_or("root");
    let password = login.password.as_deref().unwrap_or_default();
    let database = login.database.as_deref().filter(|name| !name.is_empty());
    let salt = parse_greeting_salt(&receive_packet(connection).await?).ok_or_else(|| malformed_error("greeting"))?;
    let proof = native_password_proof(password, &salt);
    let mut handshake = BytesMut::new();
    handshake.put_u32_le(CAPABILITIES | database.map_or(0, |_| CLIENT_CONNECT_WITH_DB));
    handshake.put_u32_le(MAX_PACKET_BYTES);
    handshake.put_u8(CHARSET_UTF8MB4);
    handshake.put_bytes(0, 23);
    handshake.put_slice(user.as_bytes());
    handshake.put_slice(&[0, u8::try_from(proof.len()).expect("a SHA-1 digest has 20 bytes")]);
    handshake.put_slice(&proof);
    for text in database.map(str::as_bytes).into_iter().chain([NATIVE_PASSWORD_PLUGIN]) {
        handshake.put_slice(text);
        handshake.put_u8(0);
    }
    send_packet(connection, 1, &handshake).await?;
    let mut response = receive_packet(connection).await?;
    // The server can switch to another plugin or salt. Every plugin represents an empty password as an empty packet.
    if let Some(auth_switch_request) = response.strip_prefix(&[EOF_MARKER]) {
        let salt = auth_switch_request.strip_prefix(NATIVE_PASSWORD_PLUGIN).and_then(|rest| rest.get(1..21));
        if salt.is_some() || password.is_empty() {
            send_packet(connection, 3, &native_password_proof(password, salt.unwrap_or_default())).await?;
            response = receive_packet(connection).await?;
        }
    }
    if !response.starts_with(&[OK_MARKER]) {
        let hint = "use mysql_native_password or an empty password";
        return Err(QueryError::Client(format!("unsupported authentication plugin for `{user}`; {hint}")));
    }
    if parse_ok_packet(response).ok_or_else(|| malformed_error("OK packet"))?.1 & STATUS_AUTOCOMMIT == 0 {
        query(connection, "SET autocommit = 1", Columns::First).await?;
    }
    Ok(())
}

/// Returns the two parts of the salt in the server's greeting. The second part is optional.
fn parse_greeting_salt(greeting: &[u8]) -> Option<Vec<u8>> {
    let after_version = greeting.splitn(2, |byte| *byte == 0).nth(1)?;
    Some([after_version.get(4..12)?, after_version.get(31..43).unwrap_or_default()].concat())
}

/// Computes `SHA1(password) XOR SHA1(salt + SHA1(SHA1(password)))`.
fn native_password_proof(password: &str, salt: &[u8]) -> Vec<u8> {
    if password.is_empty() {
        return Vec::new();
    }
    let hash = Sha1::digest(password);
    let mask = Sha1::new().chain_update(salt).chain_update(Sha1::digest(hash)).finalize();
    hash.iter().zip(mask).map(|(a, b)| a ^ b).collect()
}

/// Runs a query, which may consist of several statements or call a procedure.
pub(super) async fn query(
    connection: &mut BufferedConnection,
    sql: &str,
    columns: Columns,
) -> Result<QueryResult, QueryError> {
    send_packet(connection, 0, &[&[COM_QUERY], sql.as_bytes()].concat()).await?;
    let mut verbs = leading_keywords(sql, Dialect::Mysql).into_iter().peekable();
    let (mut result, mut may_have_committed) = (QueryResult::default(), false);
    loop {
        let (content, status) = match read_result(connection, columns, &mut result).await {
            // Unlike PostgreSQL, MySQL commits each statement of a query separately.
            Err(QueryError::Server(message, _)) if may_have_committed => {
                return Err(QueryError::Server(message, ErrorClass::Unknown));
            }
            other => other?,
        };
        match content {
            ResultContent::AffectedRows(affected_rows) => {
                let is_row_count_meaningful =
                    verbs.next().is_some_and(|verb| ROW_CHANGING_VERBS.contains(&verb.as_str()));
                result.row_counts.extend(is_row_count_meaningful.then_some(affected_rows));
            }
            ResultContent::Rows(rows) => {
                // A procedure returns any number of result sets, followed by an OK packet.
                verbs.next_if(|verb| verb != "CALL");
                result.result_sets.push(rows);
            }
        }
        result.in_transaction = status & STATUS_IN_TRANSACTION != 0;
        may_have_committed |= !result.in_transaction;
        if status & STATUS_MORE_RESULTS == 0 {
            return Ok(result);
        }
    }
}

/// The content of one result.
enum ResultContent {
    AffectedRows(u64),
    /// The first column of each row.
    Rows(Vec<Json>),
}

/// Reads one result and the status flags that follow it. With [`Columns::All`], a result set also replaces the rows in
/// `result`.
async fn read_result(
    connection: &mut BufferedConnection,
    columns: Columns,
    result: &mut QueryResult,
) -> Result<(ResultContent, u16), QueryError> {
    let mut first_packet = receive_packet(connection).await?;
    if first_packet.starts_with(&[OK_MARKER]) {
        let (affected_rows, status) = parse_ok_packet(first_packet).ok_or_else(|| malformed_error("OK packet"))?;
        return Ok((ResultContent::AffectedRows(affected_rows), status));
    }
    let column_count = take_integer(&mut first_packet).ok_or_else(|| malformed_error("column count"))?;
    let parse_definition = |packet| parse_column(packet).ok_or_else(|| malformed_error("column definition"));
    let (first_name, first_type) = parse_definition(receive_packet(connection).await?)?;
    let (mut names, mut types) = (vec![first_name], vec![first_type]);
    // The last of these packets is the EOF packet that follows the column definitions.
    for remaining_count in (0..column_count).rev() {
        let packet = receive_packet(connection).await?;
        if columns == Columns::All && remaining_count > 0 {
            let (name, column_type) = parse_definition(packet)?;
            names.push(name);
            types.push(column_type);
        }
    }
    if columns == Columns::All {
        (result.column_names, result.rows) = (names, Vec::new());
    }
    let mut rows = Vec::new();
    loop {
        let mut packet = receive_packet(connection).await?;
        if let [EOF_MARKER, _, _, low, high] = *packet {
            return Ok((ResultContent::Rows(rows), u16::from_le_bytes([low, high])));
        }
        if columns == Columns::All {
            result.push_row(parse_row(packet.clone(), &types).ok_or_else(|| malformed_error("row"))?)?;
        }
        rows.push(take_value(&mut packet, first_type).ok_or_else(|| malformed_error("row"))?);
    }
}

async fn send_packet(connection: &mut BufferedConnection, sequence_id: u8, body: &[u8]) -> Result<(), QueryError> {
    let length = u32::try_from(body.len()).ok().filter(|length| *length < MAX_PACKET_BYTES);
    let length = length.ok_or_else(|| QueryError::Client("the query exceeds the limit of 16 MiB".into()))?;
    Ok(connection.send(&[&length.to_le_bytes()[..3], &[sequence_id], body].concat()).await?)
}

/// Reads the next packet. Returns an `Err` for an error packet. Multi-packet payloads are not reassembled, because they
/// always exceed the response size limit.
async fn receive_packet(connection: &mut BufferedConnection) -> Result<Bytes, QueryError> {
    let length = connection.read_bytes(4).await?.get_u32_le() & MAX_PACKET_BYTES;
    let body = connection.read_bytes(length as usize).await?.freeze();
    if body.starts_with(&[ERROR_MARKER]) { Err(parse_server_error(body.slice(1..))) } else { Ok(body) }
}

fn malformed_error(part: &str) -> WireError {
    WireError::malformed(format!("invalid MySQL {part}"))
}

/// Returns the count of affected rows and the status flags.
fn parse_ok_packet(mut packet: Bytes) -> Option<(u64, u16)> {
    packet.try_get_u8().ok()?;
    let (affected_rows, _last_insert_id) = (take_integer(&mut packet)?, take_integer(&mut packet)?);
    Some((affected_rows, packet.try_get_u16_le().ok()?))
}

/// Consumes a length-encoded integer.
fn take_integer(bytes: &mut Bytes) -> Option<u64> {
    match bytes.try_get_u8().ok()? {
        NULL_MARKER | ERROR_MARKER => None,
        0xFC => bytes.try_get_uint_le(2).ok(),
        0xFD => bytes.try_get_uint_le(3).ok(),
        0xFE => bytes.try_get_u64_le().ok(),
        one_byte_value => Some(one_byte_value.into()),
    }
}

/// Consumes a length-encoded string.
fn take_string(bytes: &mut Bytes) -> Option<Bytes> {
    let length = usize::try_from(take_integer(bytes)?).ok()?;
    (length <= bytes.len()).then(|| bytes.split_to(length))
}

/// Returns the name and the type in a column definition. The name is the fifth of six names. The type follows the
/// names, the character set and the column length.
fn parse_column(mut definition: Bytes) -> Option<(String, u8)> {
    let names: Vec<Bytes> = (0..6).map(|_| take_string(&mut definition)).collect::<Option<_>>()?;
    Some((String::from_utf8_lossy(&names[4]).into_owned(), *definition.get(7)?))
}

/// Decodes every column of a row. Numeric columns become JSON numbers.
fn parse_row(mut row: Bytes, column_types: &[u8]) -> Option<Vec<Json>> {
    let decode_next = |column_type: &u8| {
        let value = take_value(&mut row, *column_type)?;
        Some(if NUMBER_COLUMN_TYPES.contains(column_type) { to_number_if_exact(value) } else { value })
    };
    column_types.iter().map(decode_next).collect()
}

/// Consumes one column of a row.
fn take_value(row: &mut Bytes, column_type: u8) -> Option<Json> {
    if row.starts_with(&[NULL_MARKER]) {
        row.advance(1);
        return Some(Json::Null);
    }
    let mut value = take_string(row)?;
    Some(match value.len() {
        length @ 1..=8 if column_type == COLUMN_TYPE_BIT => value.get_uint(length).into(),
        _ => decode_bytes(&value).into(),
    })
}

fn parse_server_error(mut body: Bytes) -> QueryError {
    let code = body.try_get_u16_le().unwrap_or_default();
    let text = String::from_utf8_lossy(&body);
    let (sqlstate, message) = text.strip_prefix('#').and_then(|rest| rest.split_at_checked(5)).unwrap_or(("", &text));
    QueryError::Server(format!("{} ({code})", excerpt(message)), classify_error(code, sqlstate))
}
