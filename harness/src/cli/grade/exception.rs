//! Finds an exception that the student's code raised. A server often survives it, and only returns a wrong result
//! later.

use std::collections::BTreeMap;
use std::path::Path;

use netsplit_core::recording::log::Log;
use netsplit_programs::diagnosis::stack_trace::StackTrace;

/// The starter's library, which calls the student's code.
const LIBRARY_FILE: &str = "cluster.py";

/// Returns the names of the source files in the directory of `config`.
pub(super) fn list_project_files(config: &Path) -> Vec<String> {
    let dir = config.parent().filter(|dir| !dir.as_os_str().is_empty()).unwrap_or(Path::new("."));
    let entries = std::fs::read_dir(dir).into_iter().flatten().flatten();
    let files = entries.filter(|entry| entry.path().is_file() && entry.path().extension().is_some());
    files.filter_map(|entry| entry.file_name().into_string().ok()).collect()
}

/// Describes the exception from the line of the project that raised most often.
pub(super) fn describe(run_log: &Log, project_files: &[String]) -> Option<String> {
    let traces = StackTrace::all(run_log);
    let mut exceptions_by_line: BTreeMap<String, Vec<&str>> = BTreeMap::new();
    for trace in &traces {
        if let Some(line) = find_project_line(trace, project_files) {
            exceptions_by_line.entry(line).or_default().push(&trace.exception);
        }
    }

    let (line, exceptions) = exceptions_by_line.into_iter().max_by_key(|(_, exceptions)| exceptions.len())?;
    Some(format!("{line}: {}", exceptions.last()?))
}

/// Returns the innermost frame in the project, from its file name onward. The student's own files come first.
fn find_project_line(trace: &StackTrace, project_files: &[String]) -> Option<String> {
    let find_in = |is_wanted: &dyn Fn(&&String) -> bool| {
        let find_name =
            |frame: &str| project_files.iter().filter(is_wanted).find_map(|name| find_file_name(frame, name));
        let frame = trace.innermost_frame(|frame| find_name(frame).is_some())?;
        Some(frame[find_name(frame)?..].replace('"', "").trim_end_matches([')', ':']).to_owned())
    };
    find_in(&|name| *name != LIBRARY_FILE).or_else(|| find_in(&|name| *name == LIBRARY_FILE))
}

/// Returns the position of a file name that a line number follows. The standard library may have a file of that name
/// too.
fn find_file_name(frame: &str, name: &str) -> Option<usize> {
    let is_whole = |start: &usize| {
        (*start == 0 || frame[..*start].ends_with(['/', '"', '(', ' ']))
            && frame[start + name.len()..].starts_with(['"', ':'])
    };
    frame.match_indices(name).map(|(start, _)| start).find(is_whole).filter(|_| !frame.contains("/lib/"))
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use netsplit_core::recording::log::LogLine;

    use super::*;

    fn describe_output(output: &str) -> Option<String> {
        let log = output.lines().map(|text| LogLine { time: Duration::from_secs(1), host: "n1", text }).collect();
        describe(&log, &["cluster.py", "server.py", "stages.py", "app.js"].map(str::to_owned))
    }

    fn python_trace(files: &[&str], exception: &str) -> String {
        let frames: Vec<String> =
            files.iter().map(|file| format!("  File \"{file}\", line 7, in f\n    f()\n")).collect();
        format!("Traceback (most recent call last):\n{}{exception}\n", frames.concat())
    }

    #[test]
    fn the_innermost_line_of_the_student_is_named() {
        let files = ["/p/cluster.py", "/p/stages.py", "/p/cluster.py", "/usr/lib/python3/http/server.py"];
        assert_eq!(
            describe_output(&python_trace(&files, "KeyError: 1")).unwrap(),
            "stages.py, line 7, in f: KeyError: 1"
        );

        let node_trace = "TypeError: bad\n    at put (/p/app.js:5:9)\n    at run (/p/app.js:8:1)";
        assert_eq!(describe_output(node_trace).unwrap(), "app.js:5:9: TypeError: bad");
    }

    #[test]
    fn the_most_frequent_exception_wins() {
        let frequent = python_trace(&["/p/stages.py"], "TypeError: often");
        let output = frequent.repeat(2) + &python_trace(&["/p/server.py"], "KeyError: once");
        assert!(describe_output(&output).unwrap().ends_with("often"));
    }

    #[test]
    fn an_exception_outside_the_project_is_ignored() {
        assert_eq!(describe_output(&python_trace(&["/usr/lib/python3/http/server.py"], "BrokenPipeError")), None);
    }
}
