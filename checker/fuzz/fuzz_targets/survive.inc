//! Assertions that all fuzz targets share. A parsed history must be unchanged after it is written and parsed again. The
//! fast path for plain histories must return the same history as the general parser.

use netsplit_checker::formats::{self, Format, Limits, DecompressionLimits};

pub fn survive(bytes: &[u8], format: Option<Format>) {
    let limits = Limits { record_bytes: 1 << 20, depth: 64, memory_bytes: 64 << 20 };
    if let Some(plain) = formats::read_plain(bytes, format, limits, DecompressionLimits::default()) {
        let unbounded = Limits { memory_bytes: u64::MAX, ..limits };
        let parsed = formats::read_with_limits(bytes, format, unbounded)
            .expect("the general parser accepts every plain history");
        assert_eq!(plain.to_history(), parsed.history);
        assert!(parsed.warnings.is_empty() && parsed.lint() == Default::default());
    }
    let Ok(parsed) = formats::read_with_limits(bytes, format, limits) else { return };
    let _ = parsed.lint();
    let mut written = Vec::new();
    formats::write(Format::Jsonl, &parsed.history, &mut written).expect("writing to a Vec cannot fail");
    let reparsed = formats::read(&written[..], Some(Format::Jsonl)).expect("the written history can be parsed");
    assert_eq!(reparsed.history, parsed.history);
}
