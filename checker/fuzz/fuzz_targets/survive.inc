//! Assertions that all fuzz targets share. A parsed history must be unchanged after it is written and parsed again.

use netsplit_checker::formats::{self, Format, Limits};

pub fn survive(bytes: &[u8], format: Option<Format>) {
    let limits = Limits { record_bytes: 1 << 20, depth: 64, memory_bytes: 64 << 20 };
    let Ok(parsed) = formats::read_with_limits(bytes, format, limits) else { return };
    let _ = parsed.lint();
    let mut written = Vec::new();
    formats::write(Format::Jsonl, &parsed.history, &mut written).expect("writing to a Vec cannot fail");
    let reparsed = formats::read(&written[..], Some(Format::Jsonl)).expect("the written history can be parsed");
    assert_eq!(reparsed.history, parsed.history);
}
