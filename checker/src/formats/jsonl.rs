//! Writes the canonical format: one JSON object per line. `node` and `error` are omitted if they are empty.

use std::io::{self, Write};

use crate::records::json_value::{write as write_value, write_string};
use crate::vocabulary::outcomes::kind_name;
use crate::{Actor, History};

pub(super) fn write(history: &History, out: impl Write) -> io::Result<()> {
    let mut out = io::BufWriter::new(out);
    for event in history.events() {
        write!(out, "{{\"index\":{},\"time\":{},\"process\":", event.index, event.time.as_nanos())?;
        match &event.process {
            Actor::Process(process) => write!(out, "{process}")?,
            Actor::Other(name) => write_string(&mut out, name)?,
        }
        if let Some(node) = &event.node {
            out.write_all(b",\"node\":")?;
            write_string(&mut out, node)?;
        }
        write!(out, ",\"type\":\"{}\",\"f\":", kind_name(event.kind))?;
        write_string(&mut out, event.f)?;
        out.write_all(b",\"key\":")?;
        write_value(&mut out, event.key)?;
        out.write_all(b",\"value\":")?;
        write_value(&mut out, event.value)?;
        if let Some(error) = &event.error {
            out.write_all(b",\"error\":")?;
            write_string(&mut out, error)?;
        }
        out.write_all(b"}\n")?;
    }
    out.flush()
}
