//! Deserializes the config values that are written either as a string or as a list, such as commands.

use std::fmt;
use std::marker::PhantomData;

use serde::de::value::SeqAccessDeserializer;
use serde::de::{DeserializeOwned, Error, MapAccess, SeqAccess, Unexpected, Visitor};
use serde::{Deserialize, Deserializer};

/// A config value that can be a string or a list. A type can also accept an integer, a table or a null value.
pub(super) trait StringOrList: Sized {
    /// The type of the list's elements.
    type Element: DeserializeOwned;

    /// The description of the accepted values, which follows "expected" in an error message.
    const EXPECTED: &'static str;

    fn from_string<E: Error>(text: &str) -> Result<Self, E>;

    fn from_list<E: Error>(elements: Vec<Self::Element>) -> Result<Self, E>;

    fn from_integer<E: Error>(number: i64) -> Result<Self, E> {
        Err(E::invalid_type(Unexpected::Signed(number), &Self::EXPECTED))
    }

    fn from_table<'de, A: MapAccess<'de>>(_entries: A) -> Result<Self, A::Error> {
        Err(Error::invalid_type(Unexpected::Map, &Self::EXPECTED))
    }

    fn from_null<E: Error>() -> Result<Self, E> {
        Err(E::invalid_type(Unexpected::Unit, &Self::EXPECTED))
    }
}

/// Deserializes any of the forms that `T` accepts.
pub(super) fn deserialize<'de, T: StringOrList, D: Deserializer<'de>>(deserializer: D) -> Result<T, D::Error> {
    deserializer.deserialize_any(StringOrListVisitor(PhantomData))
}

struct StringOrListVisitor<T>(PhantomData<T>);

impl<'de, T: StringOrList> Visitor<'de> for StringOrListVisitor<T> {
    type Value = T;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(T::EXPECTED)
    }

    fn visit_str<E: Error>(self, text: &str) -> Result<T, E> {
        T::from_string(text)
    }

    fn visit_seq<A: SeqAccess<'de>>(self, elements: A) -> Result<T, A::Error> {
        T::from_list(Vec::deserialize(SeqAccessDeserializer::new(elements))?)
    }

    fn visit_i64<E: Error>(self, number: i64) -> Result<T, E> {
        T::from_integer(number)
    }

    fn visit_u64<E: Error>(self, number: u64) -> Result<T, E> {
        T::from_integer(number.try_into().unwrap_or(i64::MAX))
    }

    fn visit_map<A: MapAccess<'de>>(self, entries: A) -> Result<T, A::Error> {
        T::from_table(entries)
    }

    fn visit_unit<E: Error>(self) -> Result<T, E> {
        T::from_null()
    }
}
