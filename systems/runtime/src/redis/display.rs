//! Formats Redis keys and values as text, for stepping through a run.

use bytes::{Bytes, BytesMut};

use super::keyspace::Value;
use super::{Engine, take_request};

impl Engine {
    /// Returns the first key of each command in `log`, with its formatted current value, or `None` if the key does not
    /// exist.
    pub fn describe_keys_in_log<'e>(&'e self, log: &[u8]) -> impl Iterator<Item = (String, Option<String>)> + use<'e> {
        let mut log = BytesMut::from(log);
        let commands = std::iter::from_fn(move || take_request(&mut log).ok().flatten());
        commands
            .filter_map(|command| command.into_iter().nth(1))
            .map(|key| (to_text(&key), self.get(&key).map(format_value)))
    }

    /// Returns every key with its formatted value.
    pub fn describe_all_keys(&self) -> impl Iterator<Item = (String, Option<String>)> {
        self.entries().map(|(key, value)| (to_text(key), Some(format_value(value))))
    }
}

fn to_text(bytes: &Bytes) -> String {
    String::from_utf8_lossy(bytes).into_owned()
}

fn format_value(value: &Value) -> String {
    let join_items = |items: &mut dyn Iterator<Item = String>| items.collect::<Vec<String>>().join(", ");
    match value {
        Value::Text(value) => to_text(value),
        Value::List(items) => format!("[{}]", join_items(&mut items.iter().map(to_text))),
        Value::Set(items) => format!("{{{}}}", join_items(&mut items.iter().map(to_text))),
        Value::Hash(fields) => {
            format!(
                "{{{}}}",
                join_items(&mut fields.iter().map(|(name, value)| format!("{}: {}", to_text(name), to_text(value))))
            )
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::redis::Session;

    #[test]
    fn describes_current_values_after_a_transaction() {
        let (mut engine, mut log) = (Engine::default(), Vec::new());
        let session = &mut Session::default();
        for line in ["SET a 1", "MULTI", "RPUSH b 2 3", "HSET c x 4", "DEL a", "EXEC"] {
            let command: Vec<Bytes> = line.split(' ').map(|word| Bytes::copy_from_slice(word.as_bytes())).collect();
            log.extend_from_slice(&engine.execute(session, &command).log);
        }
        let entry = |key: &str, value: Option<&str>| (key.to_owned(), value.map(str::to_owned));
        let (entry_b, entry_c) = (entry("b", Some("[2, 3]")), entry("c", Some("{x: 4}")));
        let logged_keys: Vec<_> = engine.describe_keys_in_log(&log).collect();
        assert_eq!(logged_keys, [entry("a", None), entry_b.clone(), entry_c.clone(), entry("a", None)]);
        assert_eq!(engine.describe_all_keys().collect::<Vec<_>>(), [entry_b, entry_c]);
    }
}
