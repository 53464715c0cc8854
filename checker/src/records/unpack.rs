//! Decompresses gzip input with size limits. A few megabytes can expand to an arbitrary size, so a decompression bomb
//! is rejected before much of it is read.

use std::io::{self, BufRead, Read};

use flate2::bufread::MultiGzDecoder;

use super::Limits;

/// Output up to this size is allowed regardless of the compression ratio.
const RATIO_EXEMPT_BYTES: u64 = 16 << 20;

/// A gzip decoder that returns an error once its output exceeds the limits.
pub(super) struct LimitedGzDecoder<R> {
    /// The limit of the `Take` starts at `u64::MAX`, and only serves to count the compressed bytes.
    decoder: MultiGzDecoder<io::Take<R>>,
    output_bytes: u64,
    limits: Limits,
}

impl<R: BufRead> LimitedGzDecoder<R> {
    pub(super) fn new(compressed: R, limits: Limits) -> LimitedGzDecoder<R> {
        LimitedGzDecoder { decoder: MultiGzDecoder::new(compressed.take(u64::MAX)), output_bytes: 0, limits }
    }
}

impl<R: BufRead> Read for LimitedGzDecoder<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let bytes_read = self.decoder.read(buffer)?;
        self.output_bytes += bytes_read as u64;
        let Limits { decompressed_bytes, compression_ratio, .. } = self.limits;
        let consumed_bytes = u64::MAX - self.decoder.get_ref().limit();
        let ratio_limit_bytes = consumed_bytes.saturating_mul(compression_ratio).max(RATIO_EXEMPT_BYTES);
        let message = if self.output_bytes > ratio_limit_bytes {
            format!("the file decompresses to more than {compression_ratio} times its size, which exceeds the limit")
        } else if self.output_bytes > decompressed_bytes {
            format!("the file decompresses to more than {} MiB, which exceeds the limit", decompressed_bytes >> 20)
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

    fn test_limits() -> Limits {
        Limits { decompressed_bytes: 1 << 30, compression_ratio: 50, ..Limits::default() }
    }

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
        assert_eq!(decompress(&compressed, Limits::default()), (history_text.len(), None));
    }

    fn compress(data: &[u8]) -> Vec<u8> {
        let mut encoder = GzEncoder::new(Vec::new(), Compression::default());
        encoder.write_all(data).unwrap();
        encoder.finish().unwrap()
    }

    /// Decompresses `compressed`. Returns the number of bytes read and the error, if any.
    fn decompress(compressed: &[u8], limits: Limits) -> (usize, Option<String>) {
        let mut bytes = Vec::new();
        let result = LimitedGzDecoder::new(compressed, limits).read_to_end(&mut bytes);
        (bytes.len(), result.err().map(|error| error.to_string()))
    }

    #[test]
    fn rejects_an_excessive_compression_ratio_early() {
        let (length, error) = decompress(&compress(&vec![b'\n'; 80 << 20]), test_limits());
        assert!(length <= 16 << 20 && error.as_ref().is_some_and(|error| error.contains("50 times")), "{error:?}");
        assert_eq!(
            decompress(&compress(&vec![b'\n'; 8 << 20]), test_limits()),
            (8 << 20, None),
            "the file is still below the size limit"
        );
    }

    #[test]
    fn rejects_oversized_output_with_a_hint() {
        let (_, error) =
            decompress(&compress(&vec![b'x'; 3 << 20]), Limits { decompressed_bytes: 2 << 20, ..test_limits() });
        assert!(error.as_ref().is_some_and(|error| error.contains("2 MiB") && error.contains("gunzip")), "{error:?}");
    }
}
