//! Frames: how a value is written where bytes may be cut short or damaged, on a link or in a journal.
//!
//! A frame is the length of its body, the CRC-32 of that length, the CRC-32 of the body, and the body as JSON, so that a
//! frame that was cut short can be distinguished from one that was damaged.

use serde::Serialize;
use serde::de::DeserializeOwned;

/// Bytes before the body.
pub(crate) const HEADER_BYTES: usize = 12;

/// What some bytes begin with.
#[derive(Debug)]
pub(crate) enum DecodeResult<T> {
    /// Nothing, or the beginning of a frame.
    Incomplete,
    /// A value, with the length of its frame in bytes.
    Frame(T, usize),
    /// A complete frame that is not as it was written, with its length.
    CorruptBody(usize),
    /// A head that is not as it was written: nobody knows where the next frame begins.
    CorruptHeader,
}

/// A word of the head.
fn read_u32(header: &[u8; HEADER_BYTES], offset: usize) -> u32 {
    u32::from_le_bytes([header[offset], header[offset + 1], header[offset + 2], header[offset + 3]])
}

/// How long the body of the frame is that `bytes` begin with; `None` if no frame begins there.
pub(crate) fn body_length(bytes: &[u8]) -> Option<usize> {
    let header = bytes.first_chunk::<HEADER_BYTES>()?;
    (crc32fast::hash(&header[..4]) == read_u32(header, 4)).then(|| read_u32(header, 0) as usize)
}

/// The value that `bytes` begin with.
pub(crate) fn decode_first<T: DeserializeOwned>(bytes: &[u8]) -> DecodeResult<T> {
    let Some((header, rest)) = bytes.split_first_chunk::<HEADER_BYTES>() else { return DecodeResult::Incomplete };
    let Some(length_bytes) = body_length(header) else { return DecodeResult::CorruptHeader };
    let Some(body) = rest.get(..length_bytes) else { return DecodeResult::Incomplete };
    match serde_json::from_slice(body) {
        Ok(value) if crc32fast::hash(body) == read_u32(header, 8) => {
            DecodeResult::Frame(value, HEADER_BYTES + length_bytes)
        }
        _ => DecodeResult::CorruptBody(HEADER_BYTES + length_bytes),
    }
}

/// The frame of `value`.
pub(crate) fn encode<T: Serialize>(value: &T) -> Vec<u8> {
    let body = serde_json::to_vec(value).expect("the value serializes to JSON");
    let length = u32::try_from(body.len()).expect("a value is smaller than 4 GB").to_le_bytes();
    let checksums = [crc32fast::hash(&length), crc32fast::hash(&body)].map(u32::to_le_bytes);
    [&length[..], &checksums[0], &checksums[1], &body].concat()
}
