//! The names that netsplit knows: for fields, for outcomes and for operations.
//!
//! These lists only save the user an option. A name that is missing here never decides a verdict, because the
//! [`reading`](crate::reading) of a file tries each meaning that an unknown name could have.

pub(crate) mod operations;
pub(crate) mod outcomes;
pub(crate) mod roles;

/// Splits a name or a message into its words, in lowercase. `ErrNoKey`, `err_no_key` and `ERR NO KEY` have the same words.
pub(crate) fn split_words(text: &str) -> Vec<String> {
    let mut words: Vec<String> = Vec::new();
    let mut previous = ' ';
    for character in text.chars() {
        if character.is_alphanumeric() {
            if !previous.is_alphanumeric() || previous.is_lowercase() && character.is_uppercase() {
                words.push(String::new());
            }
            words.last_mut().expect("a word was started").extend(character.to_lowercase());
        }
        previous = character;
    }
    words
}

/// Returns whether `word` is in `list`, whose entries are separated by whitespace.
fn is_listed(word: &str, list: &str) -> bool {
    list.split_ascii_whitespace().any(|entry| entry == word)
}
