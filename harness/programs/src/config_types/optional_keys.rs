//! Config structs whose keys are all optional.
//!
//! Such a struct serializes only the keys that are set, so a new key does not change the plans that do not use it.

/// Defines a struct that omits each field with the default value of its type when it is serialized.
macro_rules! with_optional_keys {
    (
        $(#[$attribute:meta])*
        $visibility:vis struct $name:ident {
            $($(#[$key_attribute:meta])* $key_visibility:vis $key:ident: $key_type:ty,)*
        }
    ) => {
        $(#[$attribute])*
        $visibility struct $name {
            $(
                $(#[$key_attribute])*
                #[serde(skip_serializing_if = "crate::config_types::optional_keys::is_unset")]
                $key_visibility $key: $key_type,
            )*
        }
    };
}

pub(crate) use with_optional_keys;

/// Returns whether a key has the default value of its type, such as `None`, `false` or an empty list.
pub(crate) fn is_unset<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}
