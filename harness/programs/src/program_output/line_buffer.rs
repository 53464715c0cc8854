//! Splits a byte stream into lines in linear time and bounded memory.

/// Holds the unfinished last line of a stream.
#[derive(Debug)]
pub(crate) struct LineBuffer {
    partial_line: Vec<u8>,
    max_line_bytes: usize,
}

impl LineBuffer {
    /// Creates a buffer that truncates every line to `max_line_bytes`.
    pub(crate) fn new(max_line_bytes: usize) -> LineBuffer {
        LineBuffer { partial_line: Vec::new(), max_line_bytes }
    }

    /// Appends bytes and returns the lines that they complete, without the line feeds.
    pub(crate) fn push(&mut self, bytes: &[u8]) -> Vec<Vec<u8>> {
        let (mut lines, mut start) = (Vec::new(), 0);
        for end in memchr::memchr_iter(b'\n', bytes) {
            self.append_to_partial_line(&bytes[start..end]);
            lines.push(self.take_partial_line());
            start = end + 1;
        }
        self.append_to_partial_line(&bytes[start..]);
        lines
    }

    /// Removes and returns the unfinished line.
    pub(crate) fn take_partial_line(&mut self) -> Vec<u8> {
        std::mem::take(&mut self.partial_line)
    }

    fn append_to_partial_line(&mut self, bytes: &[u8]) {
        let remaining_bytes = self.max_line_bytes - self.partial_line.len();
        self.partial_line.extend_from_slice(&bytes[..bytes.len().min(remaining_bytes)]);
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #![proptest_config(crate::fuzz::config())]

        #[test]
        fn lines_do_not_depend_on_chunk_boundaries(chunks in prop::collection::vec("[ab\n]{0,8}", 0..8), max_line_bytes in 0..10_usize) {
            let mut buffer = LineBuffer::new(max_line_bytes);
            let mut lines: Vec<Vec<u8>> = chunks.iter().flat_map(|chunk| buffer.push(chunk.as_bytes())).collect();
            lines.push(buffer.take_partial_line());
            let expected: Vec<Vec<u8>> = chunks.concat().split('\n').map(|line| line.bytes().take(max_line_bytes).collect()).collect();
            prop_assert_eq!(lines, expected);
        }
    }
}
