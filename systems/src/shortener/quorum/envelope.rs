//! A message together with the view of its sender.
//!
//! On the wire, the view follows the message as a second key, as in `{"Query": "a", "view": {…}}`. Most clusters never
//! change, so the initial view is omitted.

use std::fmt;
use std::marker::PhantomData;
use std::sync::Arc;

use serde::de::value::{MapAccessDeserializer, StrDeserializer};
use serde::de::{self, IgnoredAny, MapAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::view::View;

/// A request or a reply, which must be an enum.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Envelope<T> {
    pub(super) message: T,
    pub(super) view: Arc<View>,
}

impl<T: Serialize> Serialize for Envelope<T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        #[derive(Serialize)]
        struct WithView<'a, T> {
            #[serde(flatten)]
            message: &'a T,
            view: &'a View,
        }

        if self.view.is_initial() {
            self.message.serialize(serializer)
        } else {
            WithView { message: &self.message, view: &self.view }.serialize(serializer)
        }
    }
}

impl<'de, T: Deserialize<'de>> Deserialize<'de> for Envelope<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Envelope<T>, D::Error> {
        deserializer.deserialize_any(EnvelopeVisitor(PhantomData))
    }
}

/// Reads an envelope in one pass. serde's `flatten` would copy every message into a buffer first.
struct EnvelopeVisitor<T>(PhantomData<T>);

impl<'de, T: Deserialize<'de>> Visitor<'de> for EnvelopeVisitor<T> {
    type Value = Envelope<T>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a message, and optionally a view")
    }

    fn visit_str<E: de::Error>(self, name: &str) -> Result<Envelope<T>, E> {
        Ok(Envelope { message: T::deserialize(StrDeserializer::new(name))?, view: Arc::default() })
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Envelope<T>, A::Error> {
        let message = T::deserialize(MapAccessDeserializer::new(&mut map))?;
        let view = map.next_entry::<IgnoredAny, Arc<View>>()?.map_or_default(|(_, view)| view);
        Ok(Envelope { message, view })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::node::lifecycle::Member;

    #[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
    enum Message {
        Unit,
        Value(Option<u8>),
    }

    #[test]
    fn every_kind_of_message_round_trips_with_and_without_a_view() {
        for message in [Message::Unit, Message::Value(None), Message::Value(Some(1))] {
            for disk in [0, 2] {
                let view = Arc::new(View::of_member(&Member { name: "n1".into(), disk }));
                let envelope = Envelope { message: message.clone(), view };

                let json = serde_json::to_string(&envelope).unwrap();
                assert_eq!(json == serde_json::to_string(&message).unwrap(), disk == 0, "{json}");
                assert_eq!(serde_json::from_str::<Envelope<Message>>(&json).unwrap(), envelope);
            }
        }
    }
}
