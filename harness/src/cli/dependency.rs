//! Determines where a generated crate gets its `netsplit` dependency. The candidates, in order, are a checkout that
//! contains the current directory, the source that this binary was installed from, and the project's public repository.

use std::fmt;
use std::path::{Path, PathBuf};

/// The name of the command-line flag that specifies the dependency's source.
pub(super) const SOURCE_FLAG: &str = "netsplit";

/// The project's public URL (`repository` in the workspace manifest). It is empty until the project is published.
const REPOSITORY_URL: &str = env!("CARGO_PKG_REPOSITORY");

/// The source from which Cargo gets the `netsplit` crate.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Dependency {
    /// A local directory that contains the crate.
    Path(PathBuf),
    /// A git repository. `git_ref` optionally pins it with a key (`rev`, `tag` or `branch`) and a value.
    Git { url: String, git_ref: Option<(String, String)> },
    /// The given version from the crate registry.
    Registry(String),
}

impl Dependency {
    /// Parses a command-line value, which is either a directory or the URL of a git repository.
    pub(super) fn parse(value: &str) -> Result<Dependency, String> {
        if value.contains("://") || value.starts_with("git@") {
            return Ok(Dependency::Git { url: value.to_owned(), git_ref: None });
        }
        let dir = Path::new(value);
        from_checkout(dir).or_else(|| from_checkout(&dir.join("harness"))).ok_or_else(|| {
            format!("{value} does not contain the `netsplit` crate; pass the directory that contains its Cargo.toml")
        })
    }

    /// Detects the source automatically, using the first candidate that exists.
    pub(super) fn detect() -> Result<Dependency, String> {
        let current_dir = std::env::current_dir().unwrap_or_default();
        let current_exe = std::env::current_exe().unwrap_or_default();
        let enclosing_checkout = |path: &Path| path.ancestors().find_map(|dir| from_checkout(&dir.join("harness")));

        enclosing_checkout(&current_dir)
            .or_else(|| from_install_root(current_exe.parent()?.parent()?))
            .or_else(|| enclosing_checkout(&current_exe))
            .or_else(from_public_repository)
            .ok_or_else(|| {
                format!(
                    "cannot find the netsplit source for the new crate to depend on; pass --{SOURCE_FLAG} DIR or --{SOURCE_FLAG} URL"
                )
            })
    }

    /// Returns the source of `netsplit-testing` that belongs to this source of `netsplit`.
    pub(super) fn testing_crate(&self) -> Dependency {
        match self {
            Dependency::Path(dir) => Dependency::Path(dir.join("testing")),
            Dependency::Git { .. } | Dependency::Registry(_) => self.clone(),
        }
    }

    /// Returns the keys that select this source in a dependency's inline table, such as `git = "URL", tag = "v1"`.
    pub(super) fn to_manifest_value(&self) -> String {
        let quote = |text: &str| toml::Value::from(text).to_string();
        match self {
            Dependency::Path(dir) => format!("path = {}", quote(&dir.display().to_string())),
            Dependency::Git { url, git_ref: None } => format!("git = {}", quote(url)),
            Dependency::Git { url, git_ref: Some((kind, name)) } => {
                format!("git = {}, {kind} = {}", quote(url), quote(name))
            }
            Dependency::Registry(version) => format!("version = {}", quote(version)),
        }
    }
}

impl fmt::Display for Dependency {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Dependency::Path(dir) => write!(f, "{}", dir.display()),
            Dependency::Git { url, git_ref: None } => f.write_str(url),
            Dependency::Git { url, git_ref: Some((kind, name)) } => write!(f, "{url} ({kind} {name})"),
            Dependency::Registry(version) => write!(f, "the registry, version {version}"),
        }
    }
}

/// Returns a path dependency on `dir` if it contains the manifest of the `netsplit` crate.
fn from_checkout(dir: &Path) -> Option<Dependency> {
    let manifest = read_toml(&dir.join("Cargo.toml"))?;
    if manifest.get("package")?.get("name")?.as_str()? != "netsplit" {
        return None;
    }
    dir.canonicalize().ok().map(Dependency::Path)
}

fn read_toml(path: &Path) -> Option<toml::Table> {
    std::fs::read_to_string(path).ok()?.parse().ok()
}

/// Returns the source that `cargo install` recorded for netsplit in `.crates.toml` under the install `root`.
fn from_install_root(root: &Path) -> Option<Dependency> {
    let install_records = read_toml(&root.join(".crates.toml"))?;
    install_records.get("v1")?.as_table()?.keys().find_map(|package_id| parse_package_source(package_id))
}

/// Parses the source from a Cargo package ID, such as `netsplit 0.2.0 (git+https://host/path?branch=main#1a2b3c)`.
fn parse_package_source(package_id: &str) -> Option<Dependency> {
    let (version, source) = package_id.strip_prefix("netsplit ")?.split_once(" (")?;
    let (kind, address) = source.strip_suffix(')')?.split_once('+')?;
    match kind {
        "registry" | "sparse" => Some(Dependency::Registry(version.to_owned())),
        "path" => from_checkout(Path::new(address.strip_prefix("file://")?)),
        "git" => {
            let (address, commit) = address.split_once('#')?;
            let url = address.split_once('?').map_or(address, |(url, _)| url);
            Some(Dependency::Git { url: url.to_owned(), git_ref: Some(("rev".to_owned(), commit.to_owned())) })
        }
        _ => None,
    }
}

fn from_public_repository() -> Option<Dependency> {
    let tag = ("tag".to_owned(), format!("v{}", env!("CARGO_PKG_VERSION")));
    (!REPOSITORY_URL.is_empty()).then(|| Dependency::Git { url: REPOSITORY_URL.to_owned(), git_ref: Some(tag) })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn derives_the_dependency_from_a_cargo_package_id() {
        let manifest_value = |package: &str| parse_package_source(package).map(|source| source.to_manifest_value());
        let git_package_id = "netsplit 0.2.0 (git+https://git.example/netsplit?branch=main#1a2b3c)";
        assert_eq!(
            manifest_value(git_package_id).as_deref(),
            Some(r#"git = "https://git.example/netsplit", rev = "1a2b3c""#)
        );
        let registry_package_id = "netsplit 0.2.0 (registry+https://github.com/rust-lang/crates.io-index)";
        assert_eq!(manifest_value(registry_package_id).as_deref(), Some(r#"version = "0.2.0""#));
        for unusable_id in
            ["netsplit-cli 1.0.0 (registry+https://x)", "netsplit 0.2.0 (path+file:///nowhere/at/all)", "netsplit"]
        {
            assert_eq!(manifest_value(unusable_id), None, "{unusable_id}");
        }
    }

    #[test]
    fn accepts_only_the_crate_or_workspace_directory_or_a_url() {
        let package_dir = Path::new(env!("CARGO_MANIFEST_DIR"));
        let expected = Dependency::Path(package_dir.canonicalize().unwrap());
        for dir in [package_dir, package_dir.parent().unwrap()] {
            assert_eq!(Dependency::parse(dir.to_str().unwrap()), Ok(expected.clone()));
        }
        assert!(Dependency::parse("/").is_err_and(|reason| reason.contains("Cargo.toml")));
        assert_eq!(
            Dependency::parse("https://git.example/x").unwrap().to_manifest_value(),
            r#"git = "https://git.example/x""#
        );
    }
}
