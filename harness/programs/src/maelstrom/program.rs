//! The program of a node: whether it can be run at all, said in words before anything starts.

use std::fs::File;
use std::io::Read;
use std::path::Path;

/// What a program for Linux begins with.
const ELF: &[u8] = b"\x7fELF";

/// Where every node finds programs.
const FOLDERS: &str = "/usr/local/bin:/usr/bin:/bin";

/// A program that can be run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Found {
    /// Its path, absolute, since every node starts in a folder of its own.
    pub path: String,
    /// The `PATH` that its interpreter needs, if that is not where every node looks.
    pub folders: Option<String>,
}

/// The program at `path`. An `Err` says why it can't be run, and what to do.
pub fn find(path: &Path) -> Result<Found, String> {
    let shown = path.display().to_string();
    let absolute = std::path::absolute(path).map_err(|error| format!("{shown}: {error}"))?;
    let about = absolute
        .metadata()
        .map_err(|_| format!("`{shown}` does not exist; set --bin to the path of your node's executable"))?;
    if !about.is_file() {
        return Err(format!("`{shown}` is not a file; set --bin to the path of your node's executable"));
    }
    let mut begins = [0; 256];
    let count = File::open(&absolute).and_then(|mut file| file.read(&mut begins)).unwrap_or_default();
    let named = check_begin(&shown, &begins[..count])?;
    if !is_executable(&about) {
        return Err(format!("`{shown}` is not executable; run `chmod +x {shown}`"));
    }
    let folders = named.map_or(Ok(None), |interpreter| folders_of(&shown, &interpreter))?;
    Ok(Found { path: absolute.to_string_lossy().into_owned(), folders })
}

/// The `PATH` on which `/usr/bin/env` finds an interpreter; `None` if it is that of every node.
fn folders_of(shown: &str, interpreter: &str) -> Result<Option<String>, String> {
    let has = |folder: &Path| folder.join(interpreter).is_file();
    if std::env::split_paths(FOLDERS).any(|folder| has(&folder)) {
        return Ok(None);
    }
    let own = std::env::var_os("PATH").unwrap_or_default();
    let found = std::env::split_paths(&own).find(|folder| has(folder));
    let found = found.ok_or_else(|| {
        format!("`{shown}` needs the interpreter `{interpreter}`, which is not on the PATH; install it")
    })?;
    Ok(Some(format!("{}:{FOLDERS}", found.display())))
}

/// A script names its interpreter in its first line: the one that `/usr/bin/env` is to find, if it does so that way.
fn check_begin(shown: &str, begins: &[u8]) -> Result<Option<String>, String> {
    let Some(rest) = begins.strip_prefix(b"#!") else {
        let advice = match Path::new(shown).extension().and_then(|extension| extension.to_str()) {
            Some("py") => "#!/usr/bin/env python3",
            Some("rb") => "#!/usr/bin/env ruby",
            Some("js") => "#!/usr/bin/env node",
            _ => "#!/bin/sh",
        };
        let is_program = begins.starts_with(ELF);
        return if is_program {
            Ok(None)
        } else {
            Err(format!(
                "`{shown}` is not a Linux executable; if it is a script, start it with a line such as `{advice}`"
            ))
        };
    };
    let line = rest.split(|&byte| byte == b'\n').next().unwrap_or_default();
    if line.ends_with(b"\r") {
        return Err(format!(
            "`{shown}` has Windows line endings, which break its `#!` line; convert them with `sed -i 's/\\r$//' {shown}`"
        ));
    }
    let line = String::from_utf8_lossy(line);
    let mut words = line.split_whitespace();
    let interpreter = words.next().unwrap_or_default();
    if !Path::new(interpreter).is_file() {
        return Err(format!(
            "`{shown}` needs the interpreter `{interpreter}`, which does not exist; install it or fix the `#!` line"
        ));
    }
    let is_found = interpreter.ends_with("/env");
    Ok(words.find(|word| is_found && !word.starts_with('-') && !word.contains('=')).map(str::to_owned))
}

#[cfg(unix)]
fn is_executable(about: &std::fs::Metadata) -> bool {
    std::os::unix::fs::PermissionsExt::mode(&about.permissions()) & 0o111 != 0
}

#[cfg(not(unix))]
fn is_executable(_: &std::fs::Metadata) -> bool {
    true
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_can_not_be_run_is_told_with_what_to_do() {
        for (name, begins, said) in [
            ("a.py", &b"import sys"[..], "start it with a line such as `#!/usr/bin/env python3`"),
            ("a", b"\xcf\xfa\xed\xfe", "is not a Linux executable"),
            ("a", b"#!/bin/sh\r\necho", "has Windows line endings"),
            ("a", b"#!/no/such/thing\n", "interpreter `/no/such/thing`, which does not exist"),
        ] {
            let error = check_begin(name, begins).expect_err(said);
            assert!(error.contains(said), "{error}");
        }
        assert_eq!(check_begin("a", b"#!/bin/sh\necho"), Ok(None));
        assert_eq!(check_begin("a", b"#!/usr/bin/env -S python3 -u\n"), Ok(Some("python3".into())));
        assert_eq!(check_begin("a", ELF), Ok(None));
        assert!(folders_of("a.rb", "no-such-ruby").is_err_and(|error| error.contains("install it")));
    }
}
