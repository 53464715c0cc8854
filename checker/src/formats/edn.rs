//! Writes a history as Jepsen's EDN maps, one per line.

use std::io::{self, Write};

use crate::records::edn_value::{write as write_value, write_name, write_string};
use crate::vocabulary::outcomes::kind_name;
use crate::{Actor, History};

pub(super) fn write(history: &History, out: impl Write) -> io::Result<()> {
    let mut out = io::BufWriter::new(out);
    for event in history.events() {
        write!(out, "{{:index {}, :time {}, :process ", event.index, event.time.as_nanos())?;
        match &event.process {
            Actor::Process(process) => write!(out, "{process}")?,
            Actor::Other(name) => write_name(&mut out, name)?,
        }
        if let Some(node) = &event.node {
            out.write_all(b", :node ")?;
            write_string(&mut out, node)?;
        }
        write!(out, ", :type :{}, :f ", kind_name(event.kind))?;
        write_name(&mut out, event.f)?;
        if !event.key.is_nil() {
            out.write_all(b", :key ")?;
            write_value(&mut out, event.key)?;
        }
        out.write_all(b", :value ")?;
        write_value(&mut out, event.value)?;
        if let Some(error) = &event.error {
            out.write_all(b", :error ")?;
            write_string(&mut out, error)?;
        }
        out.write_all(b"}\n")?;
    }
    out.flush()
}
