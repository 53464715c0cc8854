//! The frame format for values on links and in journals, where bytes can be truncated or corrupted.
//!
//! A frame consists of the body length, the CRC-32 of that length, the CRC-32 of the body, and the JSON body. The
//! separate length checksum distinguishes a truncated frame from a corrupted frame.

use serde::Serialize;
use serde::de::DeserializeOwned;

/// The size of the frame header.
pub(crate) const HEADER_BYTES: usize = 12;

/// The result of decoding the first frame in a buffer.
#[derive(Debug)]
pub(crate) enum DecodeResult<T> {
    /// The buffer is empty or contains only part of a frame.
    Incomplete,
    /// A decoded value and the length of its frame in bytes.
    Frame(T, usize),
    /// A complete frame with a corrupted body, and the length of the frame in bytes.
    CorruptBody(usize),
    /// The header is corrupted, so the start of the next frame is unknown.
    CorruptHeader,
}

/// Reads a little-endian `u32` from the header.
fn read_u32(header: &[u8; HEADER_BYTES], offset: usize) -> u32 {
    u32::from_le_bytes([header[offset], header[offset + 1], header[offset + 2], header[offset + 3]])
}

/// Returns the body length of the frame at the start of `bytes`, or `None` if there is no valid header.
pub(crate) fn body_length(bytes: &[u8]) -> Option<usize> {
    let header = bytes.first_chunk::<HEADER_BYTES>()?;
    (crc32fast::hash(&header[..4]) == read_u32(header, 4)).then(|| read_u32(header, 0) as usize)
}

/// Decodes the frame at the start of `bytes`.
pub(crate) fn decode_first<T: DeserializeOwned>(bytes: &[u8]) -> DecodeResult<T> {
    let Some((header, rest)) = bytes.split_first_chunk::<HEADER_BYTES>() else { return DecodeResult::Incomplete };
    let Some(body_len) = body_length(header) else { return DecodeResult::CorruptHeader };
    let Some(body) = rest.get(..body_len) else { return DecodeResult::Incomplete };
    match serde_json::from_slice(body) {
        Ok(value) if crc32fast::hash(body) == read_u32(header, 8) => {
            DecodeResult::Frame(value, HEADER_BYTES + body_len)
        }
        _ => DecodeResult::CorruptBody(HEADER_BYTES + body_len),
    }
}

/// Encodes `value` as a frame.
pub(crate) fn encode<T: Serialize>(value: &T) -> Vec<u8> {
    let body = serde_json::to_vec(value).expect("the value serializes to JSON");
    let length_field = u32::try_from(body.len()).expect("a value is smaller than 4 GB").to_le_bytes();
    let checksums = [crc32fast::hash(&length_field), crc32fast::hash(&body)].map(u32::to_le_bytes);
    [&length_field[..], &checksums[0], &checksums[1], &body].concat()
}
