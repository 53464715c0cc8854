//! Takes the fields of a binary message one after another. Each is `None` where the message ends before it.

/// The bytes that are not yet taken.
pub(super) struct Cursor<'b>(pub(super) &'b [u8]);

impl<'b> Cursor<'b> {
    pub(super) fn take(&mut self, length_bytes: usize) -> Option<&'b [u8]> {
        let (field, rest) = self.0.split_at_checked(length_bytes)?;
        self.0 = rest;
        Some(field)
    }

    pub(super) fn read_u8(&mut self) -> Option<u8> {
        Some(self.take(1)?[0])
    }

    /// An unsigned big-endian number.
    pub(super) fn read_uint(&mut self, width_bytes: usize) -> Option<usize> {
        Some(self.take(width_bytes)?.iter().fold(0, |number, byte| (number << 8) | usize::from(*byte)))
    }

    /// Bytes that follow their length, which has this width.
    pub(super) fn read_length_prefixed(&mut self, width_bytes: usize) -> Option<&'b [u8]> {
        let length_bytes = self.read_uint(width_bytes)?;
        self.take(length_bytes)
    }

    /// A text that ends with a zero.
    pub(super) fn read_c_string(&mut self) -> Option<String> {
        let length_bytes = self.0.iter().position(|byte| *byte == 0)?;
        Some(lossy_string(&self.take(length_bytes + 1)?[..length_bytes]))
    }
}

/// Bytes as a text, whether they are UTF-8 or not.
pub(super) fn lossy_string(bytes: &[u8]) -> String {
    String::from_utf8_lossy(bytes).into_owned()
}
