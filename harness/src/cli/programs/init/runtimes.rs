//! Chooses the versions of Python and Node.js that a CI runner installs. Go and Rust read their versions from the
//! project themselves.

use std::collections::BTreeSet;
use std::path::Path;

/// A language runtime whose version the pipeline installs.
pub(super) struct Runtime {
    /// The name of the official image.
    pub(super) name: &'static str,
    /// The files that name the version if no image does.
    version_files: &'static [&'static str],
    /// The system package that the command needs.
    pub(super) package: &'static str,
    /// The command that installs `VERSION`.
    command: &'static str,
}

pub(super) const RUNTIMES: [Runtime; 2] = [
    Runtime {
        name: "python",
        version_files: &[".python-version"],
        package: "python3-venv",
        command: r#"export UV_PYTHON=VERSION; python_tool uv venv --clear "$runtimes/python"; hash -r"#,
    },
    Runtime {
        name: "node",
        version_files: &[".nvmrc", ".node-version"],
        package: "npm",
        command: r#"npm install --prefix "$runtimes" node@VERSION"#,
    },
];

impl Runtime {
    /// Returns the versions in the tags of `images`, or else in the version files in `dir`.
    pub(super) fn versions(&self, images: &[&str], dir: &Path) -> BTreeSet<String> {
        let tags =
            images.iter().filter_map(|image| image.rsplit('/').next()?.strip_prefix(self.name)?.strip_prefix(':'));
        // Every runner satisfies `python:3`.
        let versions: BTreeSet<String> = tags.filter_map(parse_version).filter(|version| version != "3").collect();
        if !versions.is_empty() {
            return versions;
        }

        let texts = self.version_files.iter().filter_map(|name| std::fs::read_to_string(dir.join(name)).ok());
        texts.filter_map(|text| parse_version(&text)).collect()
    }

    pub(super) fn install_command(&self, version: &str) -> String {
        self.command.replace("VERSION", version)
    }
}

/// Returns the number at the start of `3.13-slim` or `v22.1.0`.
fn parse_version(text: &str) -> Option<String> {
    let version = text.trim().trim_start_matches('v').split(|c: char| !c.is_ascii_digit() && c != '.').next()?;
    (!version.is_empty()).then(|| version.to_owned())
}
