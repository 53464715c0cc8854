//! Decodes the Erlang Port Mapper Daemon (EPMD) protocol, which a node uses to look up another node's port before
//! connecting.
//!
//! Source: Erlang/OTP, ERTS User's Guide, "Distribution Protocol", "EPMD Protocol".

use super::cursor::{Cursor, lossy_string};
use super::{ProtocolDecoder, Side};

const PORT_PLEASE2_REQ: u8 = 122;
const PORT2_RESP: u8 = 119;

pub(super) fn recognize(side: Side, bytes: &[u8]) -> Option<Box<dyn ProtocolDecoder>> {
    let [0, length, PORT_PLEASE2_REQ, name @ ..] = bytes else { return None };
    let is_valid_name = usize::from(*length) == name.len() + 1 && name.iter().all(u8::is_ascii_graphic);
    (side == Side::Client && is_valid_name).then(|| Box::new(EpmdDecoder) as _)
}

struct EpmdDecoder;

impl ProtocolDecoder for EpmdDecoder {
    fn message_length(&self, _: Side, bytes: &[u8]) -> Option<usize> {
        (!bytes.is_empty()).then_some(bytes.len())
    }

    fn decode_message(&mut self, _: Side, message: &[u8]) -> Option<String> {
        match message {
            [0, _, PORT_PLEASE2_REQ, name @ ..] => Some(format!("epmd: the port of {}?", lossy_string(name))),
            [PORT2_RESP, 0, rest @ ..] => Some(format!("→ port {}", Cursor(rest).read_uint(2)?)),
            [PORT2_RESP, _] => Some("→ no such node".to_owned()),
            _ => None,
        }
    }
}
