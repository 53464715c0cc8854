//! Serializes a schedule to TOML.

use std::fmt::Write;
use std::time::Duration;

use serde_json::{Map, Value};

use super::kinds::main_field;
use super::{DISKS_TABLE, MS_SUFFIX, ScheduleFile};

/// Serializes a schedule to TOML. [`read`](super::read) parses the output into the same schedule, with the faults
/// numbered in file order.
pub fn write(schedule_file: &ScheduleFile) -> String {
    let mut file = String::new();
    if !schedule_file.syncs_ms.is_empty() {
        push_line(&mut file, "# The fsync latency of each slow disk.");
        push_line(&mut file, &format!("[{DISKS_TABLE}]"));
        for (node, ms) in &schedule_file.syncs_ms {
            push_line(&mut file, &format!("{node} = \"{}\"", format_ms(*ms)));
        }
        file.push('\n');
    }
    for step in &schedule_file.schedule {
        let Ok(Value::Object(mut fault)) = serde_json::to_value(&step.fault) else {
            unreachable!("a fault serializes to an object");
        };
        let kind = fault.remove("fault").and_then(|kind| kind.as_str().map(str::to_owned));
        let kind = kind.expect("a fault names its kind");
        push_line(&mut file, "[[fault]]");
        push_line(&mut file, &format!("at = \"{}\"", format_ms(step.at_ms)));
        push_line(&mut file, &format!("for = \"{}\"", format_ms(step.lasts_ms)));
        if step.mid_sync {
            push_line(&mut file, "mid_sync = true");
        }
        match main_field(&kind).and_then(|field| fault.remove(field)) {
            Some(hosts) => push_line(&mut file, &format!("{kind} = {}", format_toml(&hosts))),
            None => push_line(&mut file, &format!("fault = \"{kind}\"")),
        }
        push_fields(&mut file, &fault);
        file.push('\n');
    }
    file
}

fn push_fields(file: &mut String, fields: &Map<String, Value>) {
    for (name, value) in fields {
        match (name.strip_suffix(MS_SUFFIX), value.as_u64()) {
            (Some(name), Some(ms)) => push_line(file, &format!("{name} = \"{}\"", format_ms(ms))),
            _ if value.is_null() => {}
            _ => push_line(file, &format!("{name} = {}", format_toml(value))),
        }
    }
}

fn push_line(file: &mut String, line: &str) {
    writeln!(file, "{line}").expect("writing to memory does not fail");
}

fn format_ms(ms: u64) -> String {
    humantime::format_duration(Duration::from_millis(ms)).to_string()
}

fn format_toml(value: &Value) -> String {
    toml::Value::try_from(value).expect("the fields of faults have a TOML form").to_string()
}
