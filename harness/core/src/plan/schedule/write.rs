//! Serializes a schedule to TOML.

use std::time::Duration;

use serde_json::Value;

use super::kinds::main_field;
use super::{DISKS_TABLE, MS_SUFFIX, ScheduleFile};

/// Serializes a schedule to TOML. [`read`](super::read) parses the output into the same schedule, with the faults
/// numbered in file order.
pub fn write(schedule_file: &ScheduleFile) -> String {
    let mut lines = Vec::new();
    if !schedule_file.syncs_ms.is_empty() {
        lines.push(format!("# The fsync latency of each slow disk.\n[{DISKS_TABLE}]"));
        lines.extend(schedule_file.syncs_ms.iter().map(|(node, ms)| duration_line(node, *ms)));
        lines.push(String::new());
    }

    for step in &schedule_file.schedule {
        let Ok(Value::Object(mut fields)) = serde_json::to_value(&step.fault) else {
            unreachable!("a fault serializes to an object");
        };
        let Some(Value::String(kind)) = fields.remove("fault") else { unreachable!("a fault names its kind") };

        lines.extend(["[[fault]]".to_owned(), duration_line("at", step.at_ms), duration_line("for", step.lasts_ms)]);
        if step.mid_sync {
            lines.push("mid_sync = true".to_owned());
        }
        lines.push(match main_field(&kind).and_then(|field| fields.remove(field)) {
            Some(hosts) => value_line(&kind, &hosts),
            None => format!("fault = \"{kind}\""),
        });
        for (name, value) in fields.iter().filter(|(_, value)| !value.is_null()) {
            lines.push(match name.strip_suffix(MS_SUFFIX).zip(value.as_u64()) {
                Some((name, ms)) => duration_line(name, ms),
                None => value_line(name, value),
            });
        }
        lines.push(String::new());
    }
    lines.into_iter().map(|line| line + "\n").collect()
}

fn duration_line(key: &str, ms: u64) -> String {
    format!("{key} = \"{}\"", humantime::format_duration(Duration::from_millis(ms)))
}

fn value_line(key: &str, value: &Value) -> String {
    format!("{key} = {}", toml::Value::try_from(value).expect("fault fields serialize to TOML"))
}
