//! Reads the fields of a binary message in sequence. Every method returns `None` if the message ends before the field
//! does.

/// A cursor that holds the unread bytes of a message.
pub(super) struct Cursor<'b>(pub(super) &'b [u8]);

impl<'b> Cursor<'b> {
    pub(super) fn read_bytes(&mut self, length_bytes: usize) -> Option<&'b [u8]> {
        let (field, rest) = self.0.split_at_checked(length_bytes)?;
        self.0 = rest;
        Some(field)
    }

    pub(super) fn read_u8(&mut self) -> Option<u8> {
        Some(self.read_bytes(1)?[0])
    }

    /// Reads an unsigned big-endian integer that is `width_bytes` long.
    pub(super) fn read_uint(&mut self, width_bytes: usize) -> Option<usize> {
        Some(self.read_bytes(width_bytes)?.iter().fold(0, |number, byte| (number << 8) | usize::from(*byte)))
    }

    /// Reads a length-prefixed byte string. The length prefix is `width_bytes` long.
    pub(super) fn read_length_prefixed(&mut self, width_bytes: usize) -> Option<&'b [u8]> {
        let length_bytes = self.read_uint(width_bytes)?;
        self.read_bytes(length_bytes)
    }

    /// Reads a NUL-terminated string.
    pub(super) fn read_c_string(&mut self) -> Option<String> {
        let length_bytes = self.0.iter().position(|byte| *byte == 0)?;
        Some(lossy_string(&self.read_bytes(length_bytes + 1)?[..length_bytes]))
    }
}

/// Converts bytes to a string, replacing invalid UTF-8.
pub(super) fn lossy_string(bytes: &[u8]) -> String {
    String::from_utf8_lossy(bytes).into_owned()
}
