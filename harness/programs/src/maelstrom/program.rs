//! Checks that a node's program can be executed, so that a problem is reported clearly before the run starts.

use std::fs::File;
use std::io::Read;
use std::path::Path;

use crate::executable::is_executable;

/// The magic bytes at the start of a Linux executable.
const ELF_MAGIC: &[u8] = b"\x7fELF";

/// The default `PATH` of every node.
const DEFAULT_PATH: &str = "/usr/local/bin:/usr/bin:/bin";

/// A program that passed the checks.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Executable {
    /// The absolute path. A relative path would not work, because each node starts in its own directory.
    pub path: String,
    /// The `PATH` needed to find the program's interpreter, or `None` if the default `PATH` is sufficient.
    pub search_path: Option<String>,
}

/// Checks the program at `path`. The error explains why the program cannot be executed and how to fix it.
pub fn validate_executable(path: &Path) -> Result<Executable, String> {
    let display_path = path.display().to_string();
    let absolute_path = std::path::absolute(path).map_err(|error| format!("{display_path}: {error}"))?;
    let metadata = absolute_path
        .metadata()
        .map_err(|_| format!("`{display_path}` does not exist; set --bin to the path of your node's executable"))?;
    if !metadata.is_file() {
        return Err(format!("`{display_path}` is not a file; set --bin to the path of your node's executable"));
    }
    let mut header = [0; 256];
    let header_len = File::open(&absolute_path).and_then(|mut file| file.read(&mut header)).unwrap_or_default();
    let env_interpreter = check_header(&display_path, &header[..header_len])?;
    if !is_executable(&absolute_path) {
        return Err(format!("`{display_path}` is not executable; run `chmod +x {display_path}`"));
    }
    let search_path =
        env_interpreter.map_or(Ok(None), |interpreter| interpreter_search_path(&display_path, &interpreter))?;
    Ok(Executable { path: absolute_path.to_string_lossy().into_owned(), search_path })
}

/// Returns a `PATH` on which `/usr/bin/env` finds `interpreter`, or `None` if the default `PATH` is sufficient.
fn interpreter_search_path(display_path: &str, interpreter: &str) -> Result<Option<String>, String> {
    let has_interpreter = |dir: &Path| dir.join(interpreter).is_file();
    if std::env::split_paths(DEFAULT_PATH).any(|dir| has_interpreter(&dir)) {
        return Ok(None);
    }
    let host_path = std::env::var_os("PATH").unwrap_or_default();
    let interpreter_dir = std::env::split_paths(&host_path).find(|dir| has_interpreter(dir));
    let interpreter_dir = interpreter_dir.ok_or_else(|| {
        format!("`{display_path}` needs the interpreter `{interpreter}`, which is not on the PATH; install it")
    })?;
    Ok(Some(format!("{}:{DEFAULT_PATH}", interpreter_dir.display())))
}

/// Checks that a file starts with the ELF magic or a valid `#!` line. Returns the interpreter name if the `#!` line
/// uses `/usr/bin/env` to look it up.
fn check_header(display_path: &str, header: &[u8]) -> Result<Option<String>, String> {
    let Some(after_shebang) = header.strip_prefix(b"#!") else {
        let suggested_shebang = match Path::new(display_path).extension().and_then(|extension| extension.to_str()) {
            Some("py") => "#!/usr/bin/env python3",
            Some("rb") => "#!/usr/bin/env ruby",
            Some("js") => "#!/usr/bin/env node",
            _ => "#!/bin/sh",
        };
        let is_elf = header.starts_with(ELF_MAGIC);
        return if is_elf {
            Ok(None)
        } else {
            Err(format!(
                "`{display_path}` is not a Linux executable; if it is a script, start it with a line such as `{suggested_shebang}`"
            ))
        };
    };
    let shebang_line = after_shebang.split(|&byte| byte == b'\n').next().unwrap_or_default();
    if shebang_line.ends_with(b"\r") {
        return Err(format!(
            "`{display_path}` has Windows line endings, which break its `#!` line; convert them with `sed -i 's/\\r$//' {display_path}`"
        ));
    }
    let shebang_line = String::from_utf8_lossy(shebang_line);
    let mut words = shebang_line.split_whitespace();
    let interpreter = words.next().unwrap_or_default();
    if !Path::new(interpreter).is_file() {
        return Err(format!(
            "`{display_path}` needs the interpreter `{interpreter}`, which does not exist; install it or fix the `#!` line"
        ));
    }
    let uses_env = interpreter.ends_with("/env");
    Ok(words.find(|word| uses_env && !word.starts_with('-') && !word.contains('=')).map(str::to_owned))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unusable_program_is_rejected_with_advice() {
        for (name, header, expected_text) in [
            ("a.py", &b"import sys"[..], "start it with a line such as `#!/usr/bin/env python3`"),
            ("a", b"\xcf\xfa\xed\xfe", "is not a Linux executable"),
            ("a", b"#!/bin/sh\r\necho", "has Windows line endings"),
            ("a", b"#!/no/such/thing\n", "interpreter `/no/such/thing`, which does not exist"),
        ] {
            let error = check_header(name, header).expect_err(expected_text);
            assert!(error.contains(expected_text), "{error}");
        }
        assert_eq!(check_header("a", b"#!/bin/sh\necho"), Ok(None));
        assert_eq!(check_header("a", b"#!/usr/bin/env -S python3 -u\n"), Ok(Some("python3".into())));
        assert_eq!(check_header("a", ELF_MAGIC), Ok(None));
        assert!(interpreter_search_path("a.rb", "no-such-ruby").is_err_and(|error| error.contains("install it")));
    }
}
