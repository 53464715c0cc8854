//! What keys hold, in words, for whoever steps through a run.

use bytes::{Bytes, BytesMut};

use super::keyspace::Value;
use super::{Engine, take_request};

impl Engine {
    /// Every key that commands of a log name, with what it holds now.
    #[doc(hidden)]
    pub fn named_by<'e>(&'e self, log: &[u8]) -> impl Iterator<Item = (String, Option<String>)> + use<'e> {
        let mut log = BytesMut::from(log);
        let commands = std::iter::from_fn(move || take_request(&mut log).ok().flatten());
        commands.filter_map(|command| command.into_iter().nth(1)).map(|key| (text(&key), self.get(&key).map(in_words)))
    }

    /// Every key, with what it holds.
    #[doc(hidden)]
    pub fn all(&self) -> impl Iterator<Item = (String, Option<String>)> {
        self.entries().map(|(key, value)| (text(key), Some(in_words(value))))
    }
}

fn text(bytes: &Bytes) -> String {
    String::from_utf8_lossy(bytes).into_owned()
}

fn in_words(value: &Value) -> String {
    let joined = |items: &mut dyn Iterator<Item = String>| items.collect::<Vec<String>>().join(", ");
    match value {
        Value::Text(value) => text(value),
        Value::List(items) => format!("[{}]", joined(&mut items.iter().map(text))),
        Value::Set(items) => format!("{{{}}}", joined(&mut items.iter().map(text))),
        Value::Hash(fields) => {
            format!(
                "{{{}}}",
                joined(&mut fields.iter().map(|(name, value)| format!("{}: {}", text(name), text(value))))
            )
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::redis::Session;

    #[test]
    fn keys_are_shown_with_what_they_hold_after_a_transaction() {
        let (mut engine, mut log) = (Engine::default(), Vec::new());
        let session = &mut Session::default();
        for line in ["SET a 1", "MULTI", "RPUSH b 2 3", "HSET c x 4", "DEL a", "EXEC"] {
            let command: Vec<Bytes> = line.split(' ').map(|word| Bytes::copy_from_slice(word.as_bytes())).collect();
            log.extend_from_slice(&engine.execute(session, &command).log);
        }
        let pair = |key: &str, value: Option<&str>| (key.to_owned(), value.map(str::to_owned));
        let (b, c) = (pair("b", Some("[2, 3]")), pair("c", Some("{x: 4}")));
        let named: Vec<_> = engine.named_by(&log).collect();
        assert_eq!(named, [pair("a", None), b.clone(), c.clone(), pair("a", None)]);
        assert_eq!(engine.all().collect::<Vec<_>>(), [b, c]);
    }
}
