//! Decodes compressed HTTP bodies (RFC 9110, section 8.4).

use std::io::Read;

use axum::http::HeaderMap;
use axum::http::header::{CONTENT_ENCODING, TRANSFER_ENCODING};
use bytes::Bytes;
use flate2::read::{DeflateDecoder, MultiGzDecoder, ZlibDecoder};

use super::framing::{MAX_RESPONSE_BYTES, WireError};
use crate::requests::excerpt;

/// The maximum number of codings that are applied to one body.
const MAX_CODINGS: usize = 4;

/// Removes all content and transfer codings from a body whose chunked framing has already been removed.
pub(crate) fn decode_body(headers: &HeaderMap, mut body: Bytes) -> Result<Bytes, WireError> {
    let header_values = headers.get_all(CONTENT_ENCODING).iter().chain(headers.get_all(TRANSFER_ENCODING));
    let codings: Vec<String> = header_values
        .flat_map(|value| value.as_bytes().split(|byte| *byte == b','))
        .map(|coding| String::from_utf8_lossy(coding).trim().to_ascii_lowercase())
        .filter(|coding| !["", "identity", "chunked"].contains(&coding.as_str()))
        .collect();
    if codings.len() > MAX_CODINGS {
        return Err(WireError::malformed(format!("it exceeds the limit of {MAX_CODINGS} content codings")));
    }
    for coding in codings.iter().rev() {
        if !body.is_empty() {
            body = decode(coding, &body)?.into();
        }
    }
    Ok(body)
}

fn decode(coding: &str, mut input: &[u8]) -> Result<Vec<u8>, WireError> {
    let invalid_data_error =
        |error: &dyn std::fmt::Display| WireError::malformed(format!("invalid {coding} data: {error}"));
    let mut output = Vec::new();
    let mut append_decoded = |decoder: &mut dyn Read| {
        let remaining_bytes = MAX_RESPONSE_BYTES + 1 - output.len();
        decoder.take(remaining_bytes as u64).read_to_end(&mut output).map_err(|error| invalid_data_error(&error))?;
        if output.len() > MAX_RESPONSE_BYTES { Err(WireError::TooLarge) } else { Ok(()) }
    };
    match coding {
        "gzip" | "x-gzip" => append_decoded(&mut MultiGzDecoder::new(input))?,
        "deflate" if has_zlib_header(input) => append_decoded(&mut ZlibDecoder::new(input))?,
        // Some servers omit the zlib wrapper (RFC 9110, section 8.4.1.2).
        "deflate" => append_decoded(&mut DeflateDecoder::new(input))?,
        "br" => append_decoded(&mut brotli_decompressor::Decompressor::new(input, 4096))?,
        "zstd" => {
            while !input.is_empty() {
                append_decoded(
                    &mut ruzstd::decoding::StreamingDecoder::new(&mut input)
                        .map_err(|error| invalid_data_error(&error))?,
                )?;
            }
        }
        _ => return Err(WireError::malformed(format!("the content coding `{}` is not supported", excerpt(coding)))),
    }
    Ok(output)
}

/// Checks the compression method and the header checksum (RFC 1950, section 2.2).
fn has_zlib_header(input: &[u8]) -> bool {
    input.first_chunk().is_some_and(|header| header[0] & 0x0F == 8 && u16::from_be_bytes(*header) % 31 == 0)
}
