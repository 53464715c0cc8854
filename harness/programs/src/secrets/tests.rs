use base64::Engine;
use base64::engine::general_purpose::{STANDARD, URL_SAFE};
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use proptest::prelude::*;

use super::*;

fn masked(name: &str, value: &str, text: &str) -> String {
    let mut text = text.to_owned();
    Secrets::new(&[(name.to_owned(), value.to_owned())].into(), "the service postgres, the queue order_events")
        .mask(&mut text);
    text
}

#[test]
fn secrets_are_masked_and_ordinary_settings_are_not() {
    for (name, value, text, expected) in [
        ("DB_PW", "hunter2-hunter2", "AUTH hunter2-hunter2\r\n", "AUTH *****DB_PW*****\r\n"),
        ("DB_PW", "hunter2-hunter2", "got hunter2-…", "got *DB_PW**…"),
        ("DB_PW", "pw1", r"pw1 \npw1 apw1 pw12", r"*** \n*** apw1 pw12"),
        ("DSN", "k3y-of-mine", "k3y-of-mine", "****DSN****"),
        ("URL", "redis://:p%40ss@db:6379/0", "AUTH p@ss to redis://:p%40ss@db", "AUTH **** to redis://:*URL**@db"),
        ("HOOK", "https://example.com/hooks/aXbYcZdW", "POST /hooks/aXbYcZdW", "POST /hooks/**HOOK**"),
        ("HOOK", "https://example.com/hooks/a1b2c3d4", "POST /hooks/a1b2c3d4", "POST /hooks/**HOOK**"),
        ("DB", "Host=db;Password=abcd;", "password abcd", "password *DB*"),
        ("the secret key", "first line 1\nsecond line 2\n", "> second line 2", "> *************"),
        ("DB", "jdbc:postgresql://db/shop?user=a&password=OpenSesame", "password=OpenSesame", "password=****DB****"),
        (
            "SA",
            r#"{"uri":"https://a.example","private_key":"-- a --\nMIIEvQIBAD\n"}"#,
            r"--\nMIIEvQIBAD",
            r"--\n****SA****",
        ),
        ("PW", "caf\u{e9}-au-lait", r"caf\u00e9-au-lait", "*******PW********"),
        ("DB_PASSWORD_1", "hunter", "is hunter", "is ******"),
        ("ADMIN_PIN", "482913", "is 482913", "is ******"),
        ("DB_PASSWORD", "vice", "vice service", "**** service"),
        ("ANYTHING", "Tr0ub4r", "is Tr0ub4r", "is *******"),
        ("API_KEYS", "abc1,abc2", "is abc2", "is ****"),
        ("REDIS_AUTH", "app:abc1", "is abc1", "is ****"),
        ("DSN", "app:abc1@tcp(db)/shop", "is abc1", "is ****"),
        ("NATS", "nats://a:abc1@n1,nats://a:abc2@n2", "abc1 abc2 n1", "**** **** n1"),
        ("DSN", "Server=db; Pwd = 'ab c'", "is ab c", "is ****"),
        ("FLAGS", "--requirepass abc1 --port 6379", "abc1 6379", "**** 6379"),
        ("the secret login", "user: app\npassword: abc1", "is abc1", "is ****"),
        ("REQUIRE_PASSWORD", "true", "true", "true"),
        ("USE_API_KEY", "1", "1", "1"),
        ("JWT_ALGORITHM", "HS256", "HS256", "HS256"),
        ("NODE_ENV", "production", "production", "production"),
        ("TOKEN_TTL", "3600", "3600", "3600"),
        ("HOST", "127.0.0.1", "127.0.0.1", "127.0.0.1"),
        ("QUEUE", "order_events", "order_events", "order_events"),
        ("DB_PASSWORD", "postgres", "postgres", "postgres"),
    ] {
        assert_eq!(masked(name, value, text), expected);
    }
}

proptest! {
    #![proptest_config(crate::fuzz::config())]

    #[test]
    fn every_encoding_of_a_secret_is_masked(secret in "[a-z][ -~]{7,20}[0-9]", user in "[a-z]{0,5}") {
        prop_assume!(!secret.contains("://") && !secret.contains("\\\\") && !secret.contains("%2"));
        let credentials = format!("{user}:{secret}@");
        let url_encoded = utf8_percent_encode(&credentials, NON_ALPHANUMERIC).to_string();
        for encoded in [
            credentials.clone(),
            url_encoded.replace("%20", "+"),
            url_encoded,
            serde_json::to_string(&credentials).unwrap(),
            STANDARD.encode(&credentials),
            URL_SAFE.encode(&credentials),
        ] {
            let text = masked("a PASSWORD", &secret, &encoded);
            prop_assert_eq!(text.len(), encoded.len());
            prop_assert!(text.contains(&"*".repeat(secret.len())), "{} became {}", encoded, text);
        }
    }
}
