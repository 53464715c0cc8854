//! Masks the known secrets of a project in everything that its programs print or send.
//!
//! A recording is masked once, at the end of its run, so that no verdict, report or log can contain a secret. A mask is
//! as long as the text that it hides, because the protocols in the recorded messages must still decode.

mod parts;
mod recording;
mod spellings;
#[cfg(test)]
mod tests;

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{self, BufRead, BufReader};
use std::path::Path;

use netsplit_core::output_dir::write_atomically;

use crate::application::compose::read_env_file;
use crate::config_types::ProgramCluster;
use crate::config_types::external::names_secret;
use parts::{passwords_in, secret_parts};
use spellings::Spelling;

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
        let values = crate::config::read_external_values(Path::new(file));
        let mut values = values.unwrap_or_else(|| cluster.external_strings());
        // Programs also load this file themselves, with or without Compose.
        values.extend(read_env_file(&cluster.config_dir().join(".env")));
        // A variable with any name can supply a password, as in `POSTGRES_PASSWORD: ${DB}`.
        for (key, text) in cluster.external_settings() {
            let mut passwords = passwords_in(&key, &text);
            passwords.retain(|password| is_known_only_as_setting(&values, password));
            values.extend(passwords.into_iter().map(|password| ("PASSWORD".to_owned(), password)));
        }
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
                let is_public = if is_word {
                    public_text.split(|next: char| !next.is_ascii_alphanumeric()).any(|word| word == secret)
                } else {
                    !names_secret(name) && public_text.contains(&secret)
                };
                if !is_public {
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

/// Returns whether `password` is one of `values`, but not under a name that hides it.
fn is_known_only_as_setting(values: &BTreeSet<(String, String)>, password: &str) -> bool {
    let mut sources = values.iter().filter(|(_, value)| value == password).peekable();
    sources.peek().is_some() && sources.all(|(name, value)| secret_parts(name, value).is_empty())
}
