//! Where a new crate can take netsplit from, on the machine on which it is written: the checkout around the present folder, what this
//! program was installed from, or the address at which the project is published.

use std::fmt;
use std::path::{Path, PathBuf};

/// The flag that names it.
pub(super) const FLAG: &str = "netsplit";

/// The project's public address, `repository` in the workspace's manifest; empty until the project is published.
const REPOSITORY_URL: &str = env!("CARGO_PKG_REPOSITORY");

/// Where Cargo takes the crate `netsplit` from.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Dependency {
    /// The folder of the crate.
    Path(PathBuf),
    /// A git repository, and the name of what is taken of it: a `rev`, `tag` or `branch`.
    Git { url: String, git_ref: Option<(String, String)> },
    /// The registry, which has this version.
    Registry(String),
}

impl Dependency {
    /// A folder, or the address of a git repository, as somebody types it.
    pub(super) fn parse(named: &str) -> Result<Dependency, String> {
        if named.contains("://") || named.starts_with("git@") {
            return Ok(Dependency::Git { url: named.to_owned(), git_ref: None });
        }
        let dir = Path::new(named);
        from_checkout(dir).or_else(|| from_checkout(&dir.join("harness"))).ok_or_else(|| {
            format!("{named} does not contain the `netsplit` crate; pass the directory that contains its Cargo.toml")
        })
    }

    /// The first place that is there.
    pub(super) fn detect() -> Result<Dependency, String> {
        let current_dir = std::env::current_dir().unwrap_or_default();
        let enclosing_checkout = current_dir.ancestors().find_map(|dir| from_checkout(&dir.join("harness")));
        let program = std::env::current_exe().ok();
        enclosing_checkout
            .or_else(|| from_install_root(program?.parent()?.parent()?))
            .or_else(from_public_repository)
            .ok_or_else(|| {
                format!(
                    "cannot find the netsplit source for the new crate to depend on; pass --{FLAG} DIR or --{FLAG} URL"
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

/// `dir`, if it has the manifest of the crate `netsplit`.
fn from_checkout(dir: &Path) -> Option<Dependency> {
    let manifest = std::fs::read_to_string(dir.join("Cargo.toml")).ok()?;
    let name = manifest.parse::<toml::Table>().ok()?.get("package")?.get("name")?.as_str()?.to_owned();
    (name == "netsplit").then(|| dir.canonicalize().ok().map(Dependency::Path)).flatten()
}

/// What `cargo install` noted below `root` of the program in its `bin`.
fn from_install_root(root: &Path) -> Option<Dependency> {
    let install_records = std::fs::read_to_string(root.join(".crates.toml")).ok()?.parse::<toml::Table>().ok()?;
    install_records.get("v1")?.as_table()?.keys().find_map(|package| source(package))
}

/// Where a package was taken from, by its name in Cargo's notes: `netsplit 0.2.0 (git+https://host/path?branch=main#1a2b3c)`.
fn source(package: &str) -> Option<Dependency> {
    let (version, source) = package.strip_prefix("netsplit ")?.split_once(" (")?;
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
        let manifest_value = |package: &str| source(package).map(|source| source.to_manifest_value());
        let git = "netsplit 0.2.0 (git+https://git.example/netsplit?branch=main#1a2b3c)";
        assert_eq!(manifest_value(git).as_deref(), Some(r#"git = "https://git.example/netsplit", rev = "1a2b3c""#));
        let registry = "netsplit 0.2.0 (registry+https://github.com/rust-lang/crates.io-index)";
        assert_eq!(manifest_value(registry).as_deref(), Some(r#"version = "0.2.0""#));
        for unusable_id in
            ["netsplit-cli 1.0.0 (registry+https://x)", "netsplit 0.2.0 (path+file:///nowhere/at/all)", "netsplit"]
        {
            assert_eq!(manifest_value(unusable_id), None, "{unusable_id}");
        }
    }

    #[test]
    fn accepts_only_the_crate_or_workspace_directory_or_a_url() {
        let package = Path::new(env!("CARGO_MANIFEST_DIR"));
        let expected = Dependency::Path(package.canonicalize().unwrap());
        for dir in [package, package.parent().unwrap()] {
            assert_eq!(Dependency::parse(dir.to_str().unwrap()), Ok(expected.clone()));
        }
        assert!(Dependency::parse("/").is_err_and(|reason| reason.contains("Cargo.toml")));
        assert_eq!(
            Dependency::parse("https://git.example/x").unwrap().to_manifest_value(),
            r#"git = "https://git.example/x""#
        );
    }
}
