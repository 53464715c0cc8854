//! Decompresses gzip input with size limits. A few megabytes can expand to an arbitrary size, so a decompression bomb
//! is rejected before much of it is read.

use std::io::{self, BufRead, Read};

use flate2::bufread::MultiGzDecoder;

/// Output up to this size is allowed regardless of the compression ratio.
const RATIO_EXEMPT_BYTES: u64 = 16 << 20;

/// The limits on decompressing a gzip file. A file that exceeds them is rejected as a decompression bomb.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DecompressionLimits {
    /// The maximum decompressed size, in bytes.
    pub most_bytes: u64,
    /// The maximum ratio of the decompressed size to the compressed size.
    pub most_times: u64,
}

impl Default for DecompressionLimits {
    /// Allows 64 GiB and a ratio of 500. Typical histories have a ratio of 10 to 30, and histories that repeatedly read
    /// a set have a ratio of a few hundred. A single repeated byte has a ratio of about 1,000.
    fn default() -> DecompressionLimits {
        DecompressionLimits { most_bytes: 64 << 30, most_times: 500 }
    }
}

/// A gzip decoder that returns an error once its output exceeds the limits.
pub(super) struct LimitedGzDecoder<R> {
    /// The limit of the `Take` starts at `u64::MAX`, and only serves to count the compressed bytes.
    decoder: MultiGzDecoder<io::Take<R>>,
    output_bytes: u64,
    limits: DecompressionLimits,
}

impl<R: BufRead> LimitedGzDecoder<R> {
    pub(super) fn new(compressed: R, limits: DecompressionLimits) -> LimitedGzDecoder<R> {
        LimitedGzDecoder { decoder: MultiGzDecoder::new(compressed.take(u64::MAX)), output_bytes: 0, limits }
    }
}

impl<R: BufRead> Read for LimitedGzDecoder<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let bytes_read = self.decoder.read(buffer)?;
        self.output_bytes += bytes_read as u64;
        let DecompressionLimits { most_bytes, most_times } = self.limits;
        let consumed_bytes = u64::MAX - self.decoder.get_ref().limit();
        let ratio_limit_bytes = consumed_bytes.saturating_mul(most_times).max(RATIO_EXEMPT_BYTES);
        let message = if self.output_bytes > ratio_limit_bytes {
            format!("the file decompresses to more than {most_times} times its size, which exceeds the limit")
        } else if self.output_bytes > most_bytes {
            format!("the file decompresses to more than {} MiB, which exceeds the limit", most_bytes >> 20)
        } else {
            return Ok(bytes_read);
        };
        Err(io::Error::other(format!(
            "{message}; if it is a history, decompress it with `gunzip` and check the result"
        )))
    }
}

#[cfg(test)]
mod tests {
    use std::io::Write;

    use flate2::Compression;
    use flate2::write::GzEncoder;

    use super::*;

    const TEST_LIMITS: DecompressionLimits = DecompressionLimits { most_bytes: 1 << 30, most_times: 50 };

    #[test]
    fn accepts_a_highly_compressible_set_history() {
        let elements = (0..1000).map(|n: i32| n.to_string()).collect::<Vec<_>>().join(",");
        let history_text = vec![format!("{{\"f\":\"read\",\"value\":[{elements}]}}\n"); 8000].concat();
        let compressed = compress(history_text.as_bytes());
        assert!(
            history_text.len() > 16 << 20 && history_text.len() / compressed.len() > 50,
            "{} times",
            history_text.len() / compressed.len()
        );
        assert_eq!(decompress(&compressed, DecompressionLimits::default()), (history_text.len(), None));
    }

    fn compress(data: &[u8]) -> Vec<u8> {
        let mut encoder = GzEncoder::new(Vec::new(), Compression::default());
        encoder.write_all(data).unwrap();
        encoder.finish().unwrap()
    }

    /// Decompresses `compressed`. Returns the number of bytes read and the error, if any.
    fn decompress(compressed: &[u8], limits: DecompressionLimits) -> (usize, Option<String>) {
        let mut bytes = Vec::new();
        let result = LimitedGzDecoder::new(compressed, limits).read_to_end(&mut bytes);
        (bytes.len(), result.err().map(|error| error.to_string()))
    }

    #[test]
    fn rejects_an_excessive_compression_ratio_early() {
        let (length, error) = decompress(&compress(&vec![b'\n'; 80 << 20]), TEST_LIMITS);
        assert!(length <= 16 << 20 && error.as_ref().is_some_and(|error| error.contains("50 times")), "{error:?}");
        assert_eq!(
            decompress(&compress(&vec![b'\n'; 8 << 20]), TEST_LIMITS),
            (8 << 20, None),
            "the file is still below the size limit"
        );
    }

    #[test]
    fn rejects_oversized_output_with_a_hint() {
        let (_, error) =
            decompress(&compress(&vec![b'x'; 3 << 20]), DecompressionLimits { most_bytes: 2 << 20, ..TEST_LIMITS });
        assert!(error.as_ref().is_some_and(|error| error.contains("2 MiB") && error.contains("gunzip")), "{error:?}");
    }
}
