//! The arguments and results of operations, as plain data that every history format can represent.

use crate::collect_map::CollectMap;
use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

/// An operation's argument or result. It is like a JSON value, except that it is ordered and hashable, and any value
/// can be a map key.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Value {
    /// No value: JSON's `null`, EDN's `nil`.
    #[default]
    Nil,
    /// A boolean.
    Bool(bool),
    /// A 64-bit signed integer.
    Int(i64),
    /// Any other number in its original text form, such as a fraction or an integer that does not fit in 64 bits.
    Number(Arc<str>),
    /// A string, or an EDN keyword or symbol without its colon.
    Text(Arc<str>),
    /// A list. EDN sets are also read as lists.
    List(Arc<[Value]>),
    /// A map from values to values.
    Map(Arc<BTreeMap<Value, Value>>),
}

impl Value {
    /// Creates a string value.
    pub fn text(text: impl Into<Arc<str>>) -> Value {
        Value::Text(text.into())
    }

    /// Creates a list value.
    pub fn list(items: impl IntoIterator<Item = Value>) -> Value {
        Value::List(items.into_iter().collect())
    }

    /// Creates a map value.
    pub fn map(entries: impl IntoIterator<Item = (Value, Value)>) -> Value {
        Value::Map(Arc::new(entries.into_iter().collect_map()))
    }

    /// Creates the result of an operation that the system refused while reporting its state as `current`. A refusal
    /// counts as an observation of that state.
    pub fn refused(current: Value) -> Value {
        Value::map([(Value::text("refused"), current)])
    }

    /// Returns the reported state if this value is a refusal (see [`Value::refused`]).
    pub fn as_refused(&self) -> Option<&Value> {
        let Value::Map(entries) = self else { return None };
        let (key, current) = entries.first_key_value()?;
        (entries.len() == 1 && key.as_text() == Some("refused")).then_some(current)
    }

    /// Formats the value for [`Evidence::key`](crate::Evidence::key). Nil, the key in a history with a single object,
    /// becomes an empty string.
    pub(crate) fn to_key_string(&self) -> String {
        if self.is_nil() { String::new() } else { self.to_string() }
    }

    /// Returns the last element of a list that is not empty, and otherwise the value itself. For the argument of a
    /// write or a compare-and-set, this is the new value.
    pub(crate) fn last_or_self(&self) -> &Value {
        self.as_list().and_then(<[Value]>::last).unwrap_or(self)
    }

    /// Returns the entry of a map whose key is the text `name`.
    pub(crate) fn field(&self, name: &str) -> Option<&Value> {
        self.as_map()?.get(&Value::text(name))
    }

    /// Returns whether this is [`Value::Nil`].
    pub fn is_nil(&self) -> bool {
        matches!(self, Value::Nil)
    }

    /// Returns the integer if this is a [`Value::Int`].
    pub fn as_int(&self) -> Option<i64> {
        match self {
            Value::Int(n) => Some(*n),
            _ => None,
        }
    }

    /// Returns the string if this is a [`Value::Text`].
    pub fn as_text(&self) -> Option<&str> {
        match self {
            Value::Text(text) => Some(text),
            _ => None,
        }
    }

    /// Returns the items if this is a [`Value::List`].
    pub fn as_list(&self) -> Option<&[Value]> {
        match self {
            Value::List(items) => Some(items),
            _ => None,
        }
    }

    /// Returns the entries if this is a [`Value::Map`].
    pub fn as_map(&self) -> Option<&BTreeMap<Value, Value>> {
        match self {
            Value::Map(entries) => Some(entries),
            _ => None,
        }
    }
}

impl From<i64> for Value {
    fn from(n: i64) -> Value {
        Value::Int(n)
    }
}

impl From<&str> for Value {
    fn from(text: &str) -> Value {
        Value::text(text)
    }
}

/// Formats the value for reports in a JSON-like notation, with `nil` for no value.
impl fmt::Display for Value {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Value::Nil => f.write_str("nil"),
            Value::Bool(b) => write!(f, "{b}"),
            Value::Int(n) => write!(f, "{n}"),
            Value::Number(n) => f.write_str(n),
            Value::Text(text) => write!(f, "{text:?}"),
            Value::List(items) => {
                f.write_str("[")?;
                for (i, item) in items.iter().enumerate() {
                    write!(f, "{}{item}", if i == 0 { "" } else { " " })?;
                }
                f.write_str("]")
            }
            Value::Map(entries) => {
                f.write_str("{")?;
                for (i, (key, value)) in entries.iter().enumerate() {
                    write!(f, "{}{key} {value}", if i == 0 { "" } else { ", " })?;
                }
                f.write_str("}")
            }
        }
    }
}
