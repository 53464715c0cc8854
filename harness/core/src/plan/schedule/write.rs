//! Serializes a schedule to TOML.

use std::fmt::Write;
use std::time::Duration;

use serde_json::{Map, Value};

use super::kinds::main_field;
use super::{DISKS_TABLE, MS_SUFFIX, ScheduleFile};

/// Serializes a schedule to TOML. [`read`](super::read) parses the output into the same schedule, with the faults
/// numbered in file order.
pub fn write(schedule_file: &ScheduleFile) -> String {
    let mut output = String::new();
    if !schedule_file.syncs_ms.is_empty() {
        push_line(&mut output, "# The fsync latency of each slow disk.");
        push_line(&mut output, &format!("[{DISKS_TABLE}]"));
        for (node, ms) in &schedule_file.syncs_ms {
            push_line(&mut output, &format!("{node} = \"{}\"", format_ms(*ms)));
        }
        output.push('\n');
    }
    for step in &schedule_file.schedule {
        let Ok(Value::Object(mut fault_fields)) = serde_json::to_value(&step.fault) else {
            unreachable!("a fault serializes to an object");
        };
        let kind = fault_fields.remove("fault").and_then(|kind| kind.as_str().map(str::to_owned));
        let kind = kind.expect("a fault names its kind");
        push_line(&mut output, "[[fault]]");
        push_line(&mut output, &format!("at = \"{}\"", format_ms(step.at_ms)));
        push_line(&mut output, &format!("for = \"{}\"", format_ms(step.lasts_ms)));
        if step.mid_sync {
            push_line(&mut output, "mid_sync = true");
        }
        match main_field(&kind).and_then(|field| fault_fields.remove(field)) {
            Some(hosts) => push_line(&mut output, &format!("{kind} = {}", format_toml(&hosts))),
            None => push_line(&mut output, &format!("fault = \"{kind}\"")),
        }
        push_fields(&mut output, &fault_fields);
        output.push('\n');
    }
    output
}

fn push_fields(output: &mut String, fields: &Map<String, Value>) {
    for (name, value) in fields {
        match (name.strip_suffix(MS_SUFFIX), value.as_u64()) {
            (Some(name), Some(ms)) => push_line(output, &format!("{name} = \"{}\"", format_ms(ms))),
            _ if value.is_null() => {}
            _ => push_line(output, &format!("{name} = {}", format_toml(value))),
        }
    }
}

fn push_line(output: &mut String, line: &str) {
    writeln!(output, "{line}").expect("writing to memory does not fail");
}

fn format_ms(ms: u64) -> String {
    humantime::format_duration(Duration::from_millis(ms)).to_string()
}

fn format_toml(value: &Value) -> String {
    toml::Value::try_from(value).expect("fault fields serialize to TOML").to_string()
}
