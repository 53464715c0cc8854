//! Erlang terms, formatted similarly to Elixir's `inspect`.

use std::fmt::{self, Display, Formatter};
use std::net::Ipv4Addr;

/// An Erlang term, with just enough detail to distinguish the kinds of messages.
pub(super) enum Term {
    Atom(String),
    Integer(i128),
    Tuple(Vec<Term>),
    /// The items of a list, and its tail if the list is improper.
    List(Vec<Term>, Option<Box<Term>>),
    Map(Vec<(Term, Term)>),
    /// Any other term, already formatted for display.
    Other(String),
    /// A placeholder for the point at which decoding stopped. This term and all later terms were not decoded.
    Missing,
}

impl Display for Term {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        match self {
            Term::Atom(name) => match (name.strip_prefix("Elixir."), short_node_name(name)) {
                (Some(module), _) => write!(f, "{}", module.escape_debug()),
                (_, name @ ("nil" | "true" | "false")) => f.write_str(name),
                (_, name) if is_unquoted_atom(name) => write!(f, ":{name}"),
                (_, name) => write!(f, ":{name:?}"),
            },
            Term::Integer(number) => write!(f, "{number}"),
            Term::Tuple(items) => write!(f, "{{{}}}", comma_separated(items)),
            Term::List(items, None) => write!(f, "[{}]", comma_separated(items)),
            Term::List(items, Some(tail)) => write!(f, "[{} | {tail}]", comma_separated(items)),
            Term::Map(pairs) => {
                write!(f, "%{{{}}}", comma_separated(pairs.iter().map(|(key, value)| format!("{key} => {value}"))))
            }
            Term::Other(text) => f.write_str(text),
            Term::Missing => f.write_str("…"),
        }
    }
}

/// Formats `items` as a comma-separated list.
pub(super) fn comma_separated(items: impl IntoIterator<Item: Display>) -> String {
    items.into_iter().map(|item| item.to_string()).collect::<Vec<_>>().join(", ")
}

/// Shortens a node name such as `n1@10.0.0.1` to `n1`, which is the name used in the rest of the report. A name such as
/// `app@10.0.0.1` is left unchanged, because only its address distinguishes it from other nodes.
pub(super) fn short_node_name(atom: &str) -> &str {
    let Some((name, host)) = atom.split_once('@') else { return atom };
    let matches_address = host.parse::<Ipv4Addr>().is_ok_and(|address| name == format!("n{}", address.octets()[3]));
    if matches_address { name } else { atom }
}

fn is_unquoted_atom(name: &str) -> bool {
    name.starts_with(|first: char| first.is_ascii_alphabetic() || first == '_')
        && name.chars().all(|c| c.is_ascii_alphanumeric() || matches!(c, '_' | '@'))
}
