//! Decides which parts of a value are secret. Only a value that is clearly an ordinary setting has none.

use std::collections::BTreeSet;
use std::path::Path;

use serde_json::Value as Json;

use crate::config_types::external::{MIN_DISTINCTIVE_CHARS, names_password, names_secret};

/// A shorter password cannot be distinguished from other text.
const MIN_PASSWORD_CHARS: usize = 3;

/// The length from which a value with digits and both cases of letters is a password, whatever its name is.
const MIN_MIXED_CHARS: usize = 5;

/// The values that turn a setting such as `REQUIRE_PASSWORD` on or off.
const SWITCHES: [&str; 9] = ["disabled", "enabled", "false", "nil", "none", "null", "off", "true", "yes"];

/// Returns the parts of the value of the variable `name` that must not be shown.
pub(super) fn secret_parts(name: &str, value: &str) -> Vec<String> {
    if let Ok(json @ (Json::Object(_) | Json::Array(_))) = serde_json::from_str(value) {
        return secret_parts_of_json(name, &json);
    }
    if value.starts_with('/') && Path::new(value).exists() {
        return Vec::new();
    }

    let mut parts: BTreeSet<String> = passwords_in(name, value).into_iter().collect();
    let is_scheme = |text: &str| text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"+-.:".contains(&byte));
    if let Some((_, rest)) = value.split_once("://").filter(|(scheme, _)| is_scheme(scheme)) {
        parts.extend(tokens_of_url(rest));
    } else if may_be_secret(name, value) {
        // A log has one entry for each line of a key file.
        let lines = value.lines().map(str::trim).filter(|line| line.len() >= MIN_DISTINCTIVE_CHARS);
        parts.extend(lines.chain([value]).map(str::to_owned));
    }
    parts.into_iter().collect()
}

/// Returns the passwords that the name of a value marks, and those in its URLs, connection strings and flags.
pub(super) fn passwords_in(name: &str, value: &str) -> Vec<String> {
    let mut passwords: Vec<String> = passwords_in_urls(value).collect();
    passwords.extend(passwords_in_settings(value).flat_map(|password| [password.to_owned(), percent_decode(password)]));
    if names_password(name) && !value.contains("://") {
        // The value can be a list of keys, or a pair such as `user:password`.
        let items = value.split([',', '\n']).map(str::trim);
        let after_user = value.split_once(':').map(|(_, password)| password.trim());
        passwords.extend(items.chain(after_user).chain([value]).map(str::to_owned));
    }
    passwords.retain(|password| {
        password.len() >= MIN_PASSWORD_CHARS && !SWITCHES.iter().any(|switch| switch.eq_ignore_ascii_case(password))
    });
    passwords
}

fn may_be_secret(name: &str, value: &str) -> bool {
    if value.len() < MIN_DISTINCTIVE_CHARS {
        let classes = [u8::is_ascii_lowercase, u8::is_ascii_uppercase, u8::is_ascii_digit];
        return value.len() >= MIN_MIXED_CHARS && classes.iter().all(|class| value.as_bytes().iter().any(class));
    }
    let is_plain_word = value.bytes().all(|byte| byte.is_ascii_lowercase());
    let is_number = !value.contains(char::is_alphabetic);
    names_secret(name) || !(is_plain_word || is_number)
}

/// Returns the parts of the values in a document, such as the key file of a service account.
fn secret_parts_of_json(name: &str, json: &Json) -> Vec<String> {
    match json {
        Json::Object(members) => members.iter().flat_map(|(name, member)| secret_parts_of_json(name, member)).collect(),
        Json::Array(items) => items.iter().flat_map(|item| secret_parts_of_json(name, item)).collect(),
        Json::String(text) => secret_parts(name, text.trim()),
        Json::Number(number) => passwords_in(name, &number.to_string()),
        Json::Bool(_) | Json::Null => Vec::new(),
    }
}

/// Returns the values of settings such as `password=...`, `password: ...` and `--password ...`.
fn passwords_in_settings(text: &str) -> impl Iterator<Item = &str> {
    let assignments = text.split([';', ' ', ',', '?', '&', '\n']).filter_map(|setting| setting.split_once('='));
    // These values can have spaces, and so can the names and the separators.
    let phrases = text.split([';', '\n']).filter_map(|phrase| phrase.split_once('=').or(phrase.split_once(": ")));
    let phrases = phrases.filter_map(|(name, value)| Some((name.split_whitespace().last()?, value.trim())));
    let phrases = phrases.filter(|(name, _)| !name.contains("://"));
    let flags = text.split_whitespace().zip(text.split_whitespace().skip(1));
    let flags = flags.filter(|(flag, value)| flag.starts_with('-') && !flag.contains('=') && !value.starts_with('-'));

    let settings = assignments.chain(phrases).chain(flags);
    let is_password = |(name, value): &(&str, &str)| {
        names_password(name) || value.len() >= MIN_DISTINCTIVE_CHARS && names_secret(name)
    };
    settings.filter(is_password).map(|(_, value)| value.trim_matches(['\'', '"', '{', '}']))
}

/// Returns the password of each address such as `db://user:password@host` or `user:password@tcp(host)`. Without a
/// password, the user of a URL is a token.
fn passwords_in_urls(text: &str) -> impl Iterator<Item = String> {
    let addresses = text.split("://").enumerate().flat_map(|(index, part)| {
        part.split_whitespace().enumerate().map(move |(position, word)| (index > 0 && position == 0, word))
    });
    addresses.filter_map(|(has_scheme, address)| {
        let (credentials, _) = address.rsplit_once('@')?;
        let password = match credentials.split_once(':') {
            Some((token, "")) => token,
            Some((_, password)) => password,
            None if has_scheme => credentials,
            None => return None,
        };
        Some(percent_decode(password))
    })
}

/// Returns each long part of the path and the query of a URL without its scheme.
fn tokens_of_url(url: &str) -> impl Iterator<Item = String> {
    let location = url.rsplit_once('@').map_or(url, |(_, location)| location);
    let is_token = |part: &&str| {
        part.len() >= MIN_DISTINCTIVE_CHARS && part.contains(|c: char| c.is_ascii_digit() || c.is_ascii_uppercase())
    };
    location.split(['/', '?', '&', '=']).skip(1).filter(is_token).map(percent_decode)
}

fn percent_decode(text: &str) -> String {
    percent_encoding::percent_decode_str(text).decode_utf8_lossy().into_owned()
}
