//! Formats the signals that Erlang processes send to each other: messages, links, monitors, exits and spawns.

use super::term::Term::{self, Atom, Integer, List, Missing, Tuple};
use super::term::comma_separated;

/// The control message `{37, Flags, From, To}`, with an optional trace token. Since OTP 28, it carries priority
/// messages and messages to aliases.
const ALTACT_SIG_SEND: i128 = 37;

/// The flag that marks an [`ALTACT_SIG_SEND`] as an exit signal, whose reason is the payload.
const EXIT_FLAG: i128 = 1 << 4;

/// Formats a control message and its payload. An unknown control message is shown as a raw term.
pub(super) fn format_signal(control: &Term, payload: &Term) -> String {
    format_known_signal(control, payload).unwrap_or_else(|| match payload {
        Missing => format!("signal {control}"),
        _ => format!("signal {control} {payload}"),
    })
}

/// Formats a control message with a known opcode, or returns `None`. Most signals have a second opcode for their
/// variant with a trace token.
fn format_known_signal(control: &Term, payload: &Term) -> Option<String> {
    let Tuple(fields) = control else { return None };
    let [Integer(opcode), fields @ ..] = &fields[..] else { return None };
    // Since OTP 22, the exit reason is sent as the payload after the control message.
    let reason = if (24..=28).contains(opcode) { payload } else { fields.last()? };
    Some(match (*opcode, fields) {
        (2 | 12 | 22 | 23, [_, to, ..]) | (6 | 16, [_, _, to, ..]) => format!("{to} ← {}", format_message(payload)),
        (ALTACT_SIG_SEND, [Integer(flags), _, to, ..]) if flags & EXIT_FLAG != 0 => {
            format!("Process.exit({to}, {payload})")
        }
        (33 | 34, [_, to, ..]) | (ALTACT_SIG_SEND, [_, _, to, ..]) => {
            format_reply(payload).unwrap_or_else(|| format!("{to} ← {}", format_message(payload)))
        }
        (1, [from, to]) => format!("{from} links to {to}"),
        (4, [from, to]) | (35, [_, from, to]) => format!("{from} unlinks from {to}"),
        (36, [_, from, to]) => format!("{from} is unlinked from {to}"),
        (3 | 13 | 24 | 25, [from, to, ..]) => format!("{to} ← EXIT of {from}: {reason}"),
        (8 | 18 | 26 | 27, [_, to, ..]) => format!("Process.exit({to}, {reason})"),
        (19, [from, to, _]) => format!("{from} monitors {to}"),
        (20, [from, to, _]) => format!("{from} demonitors {to}"),
        (21 | 28, [from, to, ..]) => format!("{to} ← DOWN of {from}: {reason}"),
        (29 | 30, [_, _, _, Tuple(function), ..]) => format_spawn(function, payload)?,
        (31 | 32, [_, _, _, result, ..]) => format!("→ spawn: {result}"),
        _ => return None,
    })
}

/// Formats a message, replacing the `gen_server` wrapper with `cast` or `call`.
fn format_message(message: &Term) -> String {
    let Tuple(items) = message else { return message.to_string() };
    match &items[..] {
        [Atom(tag), request] if tag == "$gen_cast" => format!("cast {request}"),
        [Atom(tag), _from, request] if tag == "$gen_call" => format!("call {request}"),
        _ => message.to_string(),
    }
}

/// Formats the reply to a call, which is tagged `[:alias | ref]`. Returns `None` for any other message.
fn format_reply(message: &Term) -> Option<String> {
    let Tuple(items) = message else { return None };
    let [List(tag, Some(_)), response] = &items[..] else { return None };
    matches!(&tag[..], [Atom(tag)] if tag == "alias").then(|| format!("→ {response}"))
}

fn format_spawn(function: &[Term], arguments: &Term) -> Option<String> {
    let ([module, Atom(name), _arity], List(arguments, _)) = (function, arguments) else { return None };
    Some(match (module, &arguments[..]) {
        (Atom(erpc), [.., module, Atom(name), List(arguments, _)]) if erpc == "erpc" => {
            format!("rpc {module}.{name}({})", comma_separated(arguments))
        }
        _ => format!("spawn {module}.{name}({})", comma_separated(arguments)),
    })
}
