//! Transcodes UTF-16 to UTF-8. Spreadsheets and PowerShell save text as UTF-16 with a byte order mark.

use std::io::{self, BufRead, Read};

/// The byte order mark of little-endian UTF-16.
pub(super) const LITTLE_ENDIAN_MARK: [u8; 2] = [0xff, 0xfe];
/// The byte order mark of big-endian UTF-16.
pub(super) const BIG_ENDIAN_MARK: [u8; 2] = [0xfe, 0xff];

/// The number of code units that are decoded at a time.
const CHUNK_UNITS: usize = 4096;

/// A reader that converts UTF-16 to UTF-8, including the byte order mark.
pub(super) struct Utf16Reader<R> {
    inner: R,
    decode_unit: fn([u8; 2]) -> u16,
    /// A high surrogate whose low surrogate is in the next chunk.
    pending_surrogate: Option<u16>,
    utf8_buffer: io::Cursor<Vec<u8>>,
}

impl<R: BufRead> Utf16Reader<R> {
    pub(super) fn new(inner: R, decode_unit: fn([u8; 2]) -> u16) -> Utf16Reader<R> {
        Utf16Reader { inner, decode_unit, pending_surrogate: None, utf8_buffer: io::Cursor::default() }
    }

    fn decode_more(&mut self) -> io::Result<()> {
        let mut bytes = Vec::with_capacity(2 * CHUNK_UNITS);
        self.inner.by_ref().take(2 * CHUNK_UNITS as u64).read_to_end(&mut bytes)?;
        let (pairs, rest) = bytes.as_chunks::<2>();
        let invalid_data =
            |detail: &str| io::Error::new(io::ErrorKind::InvalidData, format!("invalid UTF-16: {detail}"));
        if !rest.is_empty() {
            return Err(invalid_data("the file ends inside a character"));
        }
        let mut code_units: Vec<u16> = self
            .pending_surrogate
            .take()
            .into_iter()
            .chain(pairs.iter().map(|pair| (self.decode_unit)(*pair)))
            .collect();
        if !pairs.is_empty() {
            self.pending_surrogate = code_units.pop_if(|last| (0xd800..0xdc00).contains(last));
        }
        let text = String::from_utf16(&code_units).map_err(|_| invalid_data("unpaired surrogate"))?;
        self.utf8_buffer = io::Cursor::new(text.into_bytes());
        Ok(())
    }
}

impl<R: BufRead> Read for Utf16Reader<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let bytes_read = self.utf8_buffer.read(buffer)?;
        if bytes_read > 0 || buffer.is_empty() {
            return Ok(bytes_read);
        }
        self.decode_more()?;
        // The chunk may have contained only a high surrogate.
        if self.utf8_buffer.get_ref().is_empty() && self.pending_surrogate.is_some() {
            self.decode_more()?;
        }
        self.utf8_buffer.read(buffer)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn round_trip(text: &str, decode_unit: fn([u8; 2]) -> u16, encode_unit: fn(u16) -> [u8; 2]) -> io::Result<String> {
        let encoded: Vec<u8> = text.encode_utf16().flat_map(encode_unit).collect();
        let mut decoded = String::new();
        Utf16Reader::new(&encoded[..], decode_unit).read_to_string(&mut decoded).map(|_| decoded)
    }

    #[test]
    fn decodes_surrogate_pairs_across_chunk_boundaries() {
        for prefix_len in [0, 1, CHUNK_UNITS - 1, CHUNK_UNITS] {
            let text = format!("{}😀ä", "x".repeat(prefix_len));
            assert_eq!(round_trip(&text, u16::from_le_bytes, u16::to_le_bytes).unwrap(), text);
            assert_eq!(round_trip(&text, u16::from_be_bytes, u16::to_be_bytes).unwrap(), text);
        }
    }

    #[test]
    fn rejects_truncated_input() {
        let mut output = Vec::new();
        assert!(Utf16Reader::new(&b"x\0y"[..], u16::from_le_bytes).read_to_end(&mut output).is_err());
        assert!(Utf16Reader::new(&b"\x3d\xd8"[..], u16::from_le_bytes).read_to_end(&mut output).is_err());
    }
}
