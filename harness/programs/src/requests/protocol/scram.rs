//! The client side of SCRAM-SHA-256 (RFC 5802, RFC 7677) without channel binding.
//!
//! The implementation in `postgres-protocol` gets its nonce from the operating system, which would make runs
//! nondeterministic. This module uses a fixed nonce, which is acceptable because the client only connects to the server
//! under test.

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use hmac::{Hmac, KeyInit, Mac};
use sha2::{Digest, Sha256};

/// The client's first message. PostgreSQL takes the user name from the startup message.
pub(super) const CLIENT_FIRST: &str = "n,,n=,r=netsplit";

/// The maximum iteration count, which bounds the CPU time of a login. PostgreSQL's default is 4,096.
const MAX_ITERATIONS: u32 = 100_000;

/// Returns the client's final message, or `None` if the server's message is malformed or exceeds [`MAX_ITERATIONS`].
pub(super) fn build_client_final(client_first: &str, server_first: &[u8], password: &str) -> Option<String> {
    let server_first = str::from_utf8(server_first).ok()?;
    let attribute = |name: &str| server_first.split(',').find_map(|part| part.strip_prefix(name));
    let salt = BASE64_STANDARD.decode(attribute("s=")?).ok()?;
    let iterations = attribute("i=")?.parse().ok().filter(|count| *count <= MAX_ITERATIONS)?;
    // PostgreSQL also falls back to the raw password if SASLprep rejects it.
    let password = stringprep::saslprep(password).unwrap_or(password.into());

    let mut block = hmac(password.as_bytes(), &[&salt[..], &[0, 0, 0, 1]].concat());
    let mut salted_password = block;
    for _ in 1..iterations {
        block = hmac(password.as_bytes(), &block);
        salted_password = xor(salted_password, block);
    }
    let client_key = hmac(&salted_password, b"Client Key");
    let message_without_proof = format!("c=biws,r={}", attribute("r=")?);
    let transcript = format!("{},{server_first},{message_without_proof}", client_first.strip_prefix("n,,")?);
    let proof = xor(client_key, hmac(&Sha256::digest(client_key), transcript.as_bytes()));
    Some(format!("{message_without_proof},p={}", BASE64_STANDARD.encode(proof)))
}

fn hmac(key: &[u8], message: &[u8]) -> [u8; 32] {
    let mac = Hmac::<Sha256>::new_from_slice(key).expect("HMAC accepts a key of any length");
    mac.chain_update(message).finalize().into_bytes().into()
}

fn xor(a: [u8; 32], b: [u8; 32]) -> [u8; 32] {
    std::array::from_fn(|index| a[index] ^ b[index])
}

#[cfg(test)]
mod tests {
    use postgres_protocol::authentication::sasl::{ChannelBinding, ScramSha256};

    use super::*;

    #[test]
    fn proof_matches_the_postgres_protocol_crate() {
        for password in ["pencil", "p\u{e4}\u{a0}ss", "\u{7}"] {
            let mut reference_client = ScramSha256::new(password.as_bytes(), ChannelBinding::unsupported());
            let client_first = String::from_utf8(reference_client.message().to_vec()).unwrap();
            let server_first = format!("{}xyz,s=c2FsdA==,i=16", client_first.strip_prefix("n,,n=,").unwrap());
            reference_client.update(server_first.as_bytes()).unwrap();
            let client_final = build_client_final(&client_first, server_first.as_bytes(), password).unwrap();
            assert_eq!(client_final.as_bytes(), reference_client.message());
        }
    }

    #[test]
    fn rejects_an_excessive_iteration_count() {
        assert_eq!(build_client_final(CLIENT_FIRST, b"r=x,s=c2FsdA==,i=4000000000", "pencil"), None);
    }
}
