//! Masks the known secrets of a project in everything that its programs print or send.
//!
//! A recording is masked once, at the end of its run, so that no verdict, report or log can contain a secret. A mask is
//! as long as the text that it hides, because the protocols in the recorded messages must still decode.

mod recording;
mod spellings;
#[cfg(test)]
mod tests;

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{self, BufRead, BufReader};
use std::path::Path;

use netsplit_core::config::ProgramCluster;
use netsplit_core::config::external::{MIN_DISTINCTIVE_CHARS, names_password, names_secret};
use netsplit_core::config::plugin::program_support;
use netsplit_core::output_dir::write_atomically;
use netsplit_programs::application::compose::SECRET_PREFIX;
use serde_json::Value as Json;

use spellings::Spelling;

/// A shorter password cannot be told from other text.
const MIN_PASSWORD_CHARS: usize = 3;

/// The secrets of one config.
#[derive(Default)]
pub(crate) struct Secrets {
    /// The longest spelling comes first, because one secret may contain another.
    spellings: Vec<Spelling>,
}

impl Secrets {
    /// Reads the secrets from the project of `cluster`. A config does not hold them, because it is stored and shared.
    pub(crate) fn read(cluster: Option<&ProgramCluster>) -> Secrets {
        let Some((cluster, file)) = cluster.and_then(|cluster| Some((cluster, cluster.file.as_ref()?))) else {
            return Secrets::default();
        };
        let values = program_support().read_external_values(Path::new(file));
        let values = values.unwrap_or_else(|| cluster.external_strings());
        if values.is_empty() {
            return Secrets::default();
        }
        let stored_config = serde_json::to_string(&cluster.without_external_values());
        Secrets::new(&values, &stored_config.expect("a config has only string keys"))
    }

    /// `values` are pairs of a name and a value. `public_text` is stored with every run.
    fn new(values: &BTreeSet<(String, String)>, public_text: &str) -> Secrets {
        let mut spellings = Vec::new();
        for (name, value) in values {
            for secret in secret_parts(name, value.trim()) {
                // A password such as `postgres` is also the name of a service, and hiding that name would reveal it.
                let is_word = secret.bytes().all(|byte| byte.is_ascii_alphabetic());
                if !(public_text.contains(&secret) && (is_word || !names_secret(name))) {
                    spellings.extend(Spelling::all(name, &secret));
                }
            }
        }
        spellings.sort_by_key(|spelling| std::cmp::Reverse(spelling.len()));
        Secrets { spellings }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.spellings.is_empty()
    }

    /// Overwrites each secret in `bytes`.
    fn mask_bytes(&self, bytes: &mut [u8]) {
        for spelling in &self.spellings {
            spelling.mask(bytes);
        }
    }

    /// Overwrites each secret in the text files at or below `path`. A binary file may have checksums, so it is kept.
    pub(crate) fn mask_files(&self, path: &Path) -> io::Result<()> {
        let Ok(metadata) = path.symlink_metadata() else { return Ok(()) };
        if metadata.is_dir() {
            return fs::read_dir(path)?.try_for_each(|entry| self.mask_files(&entry?.path()));
        }
        if !metadata.is_file() || BufReader::new(File::open(path)?).fill_buf()?.contains(&0) {
            return Ok(());
        }
        let original = fs::read(path)?;
        let mut masked = original.clone();
        self.mask_bytes(&mut masked);
        if masked == original { Ok(()) } else { write_atomically(path, masked) }
    }

    /// Overwrites each secret in `text`.
    pub(crate) fn mask(&self, text: &mut String) {
        let mut bytes = std::mem::take(text).into_bytes();
        self.mask_bytes(&mut bytes);
        *text = String::from_utf8(bytes).unwrap_or_else(|error| String::from_utf8_lossy(error.as_bytes()).into_owned());
    }
}

/// Returns the parts of a value that must not be shown. Only a value that is clearly an ordinary setting has none.
fn secret_parts(name: &str, value: &str) -> Vec<String> {
    if let Ok(json @ (Json::Object(_) | Json::Array(_))) = serde_json::from_str(value) {
        return secret_parts_of_json(name, &json);
    }
    let is_scheme = |text: &str| text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"+-.:".contains(&byte));
    if let Some((_, rest)) = value.split_once("://").filter(|(scheme, _)| is_scheme(scheme)) {
        return secret_parts_of_url(rest);
    }
    let is_plain_word = value.bytes().all(|byte| byte.is_ascii_lowercase());
    let is_number = !value.contains(char::is_alphabetic);
    let is_path = value.starts_with('/') && Path::new(value).exists();
    let min_chars = match name {
        _ if is_path => return Vec::new(),
        _ if names_password(name) || name.starts_with(SECRET_PREFIX) => MIN_PASSWORD_CHARS,
        _ if names_secret(name) || !(is_plain_word || is_number) => MIN_DISTINCTIVE_CHARS,
        _ => return Vec::new(),
    };
    // A log has one entry for each line of a key file.
    let lines = value.lines().map(str::trim).filter(|line| line.len() >= MIN_DISTINCTIVE_CHARS);
    let parts = lines.chain(passwords_in_settings(value)).chain((value.len() >= min_chars).then_some(value));
    let parts: BTreeSet<&str> = parts.filter(|part| part.len() >= MIN_PASSWORD_CHARS).collect();
    parts.into_iter().map(str::to_owned).collect()
}

/// Returns the parts of the strings in a document, such as the key file of a service account.
fn secret_parts_of_json(name: &str, json: &Json) -> Vec<String> {
    match json {
        Json::Object(members) => members.iter().flat_map(|(name, member)| secret_parts_of_json(name, member)).collect(),
        Json::Array(items) => items.iter().flat_map(|item| secret_parts_of_json(name, item)).collect(),
        Json::String(text) => secret_parts(name, text.trim()),
        _ => Vec::new(),
    }
}

/// Returns the values of the settings such as `password=...` in a connection string or a query.
fn passwords_in_settings(text: &str) -> impl Iterator<Item = &str> {
    let settings = text.split([';', ' ', '?', '&', '\n']).filter_map(|setting| setting.split_once('='));
    let is_password = |(name, value): &(&str, &str)| {
        value.len() >= MIN_DISTINCTIVE_CHARS && names_secret(name)
            || value.len() >= MIN_PASSWORD_CHARS && (names_password(name) || name.eq_ignore_ascii_case("pwd"))
    };
    settings.filter(is_password).map(|(_, value)| value)
}

/// Returns the credentials of a URL, and each long part of its path and query. `url` has no scheme.
fn secret_parts_of_url(url: &str) -> Vec<String> {
    let (credentials, location) = url.rsplit_once('@').unwrap_or(("", url));
    let password = credentials.split_once(':').map_or(credentials, |(_, password)| password);
    let is_token = |part: &&str| part.len() >= MIN_DISTINCTIVE_CHARS && part.contains(|c: char| c.is_ascii_digit());
    let tokens = location.split(['/', '?', '&', '=']).skip(1).filter(is_token);
    let parts =
        tokens.chain(passwords_in_settings(url)).chain((password.len() >= MIN_PASSWORD_CHARS).then_some(password));
    parts.map(|part| percent_encoding::percent_decode_str(part).decode_utf8_lossy().into_owned()).collect()
}
