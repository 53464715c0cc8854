//! Recognizes the variables and settings whose names mark their values as secrets.

/// The parts of a name that suggest a secret.
const HINTS: [&str; 6] = ["PASS", "SECRET", "TOKEN", "KEY", "_PW", "AUTH"];

/// The words for a secret that can also end a longer word, as in `PGPASSWORD`.
const SECRET_ENDINGS: [&str; 14] = [
    "CREDENTIAL",
    "KEY",
    "PASS",
    "PASSCODE",
    "PASSWD",
    "PASSWORD",
    "PASSWORT",
    "PHRASE",
    "PSK",
    "PSW",
    "PSWD",
    "PWD",
    "SECRET",
    "TOKEN",
];

/// The words for a secret that count only on their own.
const SECRET_WORDS: [&str; 13] =
    ["AUTH", "AUTHORIZATION", "BEARER", "COOKIE", "CRED", "HMAC", "JWT", "OTP", "PAT", "PEPPER", "PIN", "PW", "SALT"];

/// The words that only end like a word for a secret.
const LOOKALIKES: [&str; 6] = ["BYPASS", "COMPASS", "HOTKEY", "MONKEY", "OLDPWD", "VALKEY"];

/// The words before `KEY` that make it the name of an entry.
const KEY_QUALIFIERS: [&str; 10] =
    ["CACHE", "FOREIGN", "IDEMPOTENCY", "LOCK", "PARTITION", "PUBLIC", "QUEUE", "ROUTING", "SHARD", "SORT"];

/// The words that make a name describe a secret instead of holding it, as in `TOKEN_TTL`.
const SETTING_WORDS: &str = "ALG ALGORITHM COST COUNT DAY DIR ENABLED EXPIRATION EXPIRE EXPIRY HEADER HOUR LEN LENGTH LIFETIME \
    LIMIT MAX MECHANISM METHOD MIN MINUTE MODE MS PATH POLICY PORT PREFIX REQUIRED ROUND SAMESITE SCHEME SECOND SECURE SIZE \
    STRATEGY TIMEOUT TTL TYPE URI URL";

/// The words that do so only directly after the word for a secret, as in `AUTH_SERVICE`. Later in a name, they identify the
/// owner of the secret, as in `API_KEY_PAYMENT_SERVICE`.
const OWNER_WORDS: &str =
    "AUDIENCE BACKEND DOMAIN ENCRYPTION ENDPOINT HOST ID ISSUER NAME PLUGIN PROVIDER SERVICE SOURCE USER USERNAME";

/// Returns whether the name of a value suggests that it is a secret.
pub fn names_secret(name: &str) -> bool {
    HINTS.iter().any(|hint| name.to_uppercase().contains(hint)) || names_password(name)
}

/// Unlike [`names_secret`], this must not match an ordinary setting, such as `CACHE_KEY` or `TOKEN_TTL`.
pub fn names_password(name: &str) -> bool {
    // A name with spaces is a description, such as that of a Compose secret.
    if name.contains(' ') {
        return split_words(name).iter().any(|word| is_secret_word(word));
    }

    let words = split_words(name);
    let Some(index) = words.iter().rposition(|word| is_secret_word(word)) else { return false };
    let names_entry = words[index] == "KEY" && index > 0 && KEY_QUALIFIERS.contains(&words[index - 1].as_str());
    let is_among = |list: &str, word: &String| list.split(' ').any(|entry| entry == word || entry == singular(word));
    let later_words = &words[index + 1..];
    let is_setting = later_words.iter().any(|word| is_among(SETTING_WORDS, word))
        || later_words.first().is_some_and(|word| is_among(OWNER_WORDS, word));
    // The ID of a secret can be a secret too, as with Vault's `SECRET_ID`.
    let is_secret_id = words[index..] == ["SECRET", "ID"];
    is_secret_id || !(names_entry || is_setting)
}

fn is_secret_word(word: &str) -> bool {
    [word, singular(word)].into_iter().any(|word| {
        let has_secret_ending = SECRET_ENDINGS.iter().any(|ending| word.ends_with(ending));
        SECRET_WORDS.contains(&word) || has_secret_ending && !LOOKALIKES.contains(&word)
    })
}

fn singular(word: &str) -> &str {
    word.strip_suffix('S').unwrap_or(word)
}

/// Splits a name such as `dbPassword2` or `db.password` into uppercase words, without its digits.
fn split_words(name: &str) -> Vec<String> {
    let mut spaced = String::new();
    let mut follows_lowercase = false;
    for character in name.chars() {
        if follows_lowercase && character.is_ascii_uppercase() {
            spaced.push(' ');
        }
        spaced.push(if character.is_ascii_alphabetic() { character.to_ascii_uppercase() } else { ' ' });
        follows_lowercase = character.is_ascii_lowercase();
    }
    spaced.split_whitespace().map(str::to_owned).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_common_names_of_passwords_are_recognized_in_any_spelling() {
        let passwords = "DB_PASSWORD_1 DB_PASSWORD2 API_KEY apiKey APIKEY api-key SMTP_PWD PGPASSWORD db.passwd ADMIN_PIN \
            DB_PASSWORD_PROD DB_PASSWORD_FILE SECRET_KEY_BASE API_KEYS REDIS_AUTH GITHUB_PAT --requirepass VAULT_SECRET_ID \
            AWS_SECRET_ACCESS_KEY USER_PASS RABBITMQ_ERLANG_COOKIE API_KEY_PAYMENT_SERVICE DB_PASSWORD_APP_USER \
            PASSWORD_DB_HOST1 RECOVERY_PHRASE";
        for name in passwords.split(' ') {
            assert!(names_password(name), "{name}");
        }
    }

    #[test]
    fn a_setting_about_a_secret_is_no_password() {
        let settings = "CACHE_KEY TOKEN_TTL PASSWORD_MIN_LENGTH KEY_PREFIX POSTGRES_HOST_AUTH_METHOD JWT_ALGORITHM \
            ACCESS_TOKEN_EXPIRE_MINUTES PROXY_BYPASS AUTH_SERVICE AUTHOR PING VALKEY_HOST KEYSPACE PATH";
        for name in settings.split(' ') {
            assert!(!names_password(name), "{name}");
        }
    }
}
