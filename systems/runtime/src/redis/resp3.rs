//! Encodes replies for a client that has selected RESP3 with `HELLO 3`.
//!
//! [`Reply`] has only the types of RESP2, so the command determines whether an array is a map or a set.

use bytes::{Bytes, BytesMut};

use super::reply::{Reply, put_line};

/// Appends the reply to the command `name` to `out`. `transaction` has the commands that an `EXEC` has run.
pub(super) fn encode(name: &[u8], transaction: &[Vec<Bytes>], reply: &Reply, out: &mut BytesMut) {
    let members = match reply {
        Reply::Array(members) => members,
        Reply::Null | Reply::NullArray => return put_line(out, b'_', ""),
        _ => return reply.encode(out),
    };

    match name.to_ascii_lowercase().as_slice() {
        b"hello" | b"hgetall" => put_line(out, b'%', &(members.len() / 2).to_string()),
        b"smembers" => put_line(out, b'~', &members.len().to_string()),
        _ => put_line(out, b'*', &members.len().to_string()),
    }
    for (index, member) in members.iter().enumerate() {
        let member_name = transaction.get(index).map_or(&[][..], |command| &command[0]);
        encode(member_name, &[], member, out);
    }
}
