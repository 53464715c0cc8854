//! Where a new crate can take netsplit from, on the machine on which it is written: the checkout around the present folder, what this
//! program was installed from, or the address at which the project is published.

use std::fmt;
use std::path::{Path, PathBuf};

/// The flag that names it.
pub(super) const FLAG: &str = "netsplit";

/// The project's public address, `repository` in the workspace's manifest; empty until the project is published.
const PUBLISHED: &str = env!("CARGO_PKG_REPOSITORY");

/// Where Cargo takes the crate `netsplit` from.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Dependency {
    /// The folder of the crate.
    Folder(PathBuf),
    /// A git repository, and the name of what is taken of it: a `rev`, `tag` or `branch`.
    Git { url: String, at: Option<(String, String)> },
    /// The registry, which has this version.
    Registry(String),
}

impl Dependency {
    /// A folder, or the address of a git repository, as somebody types it.
    pub(super) fn named(named: &str) -> Result<Dependency, String> {
        if named.contains("://") || named.starts_with("git@") {
            return Ok(Dependency::Git { url: named.to_owned(), at: None });
        }
        let folder = Path::new(named);
        checkout(folder).or_else(|| checkout(&folder.join("harness"))).ok_or_else(|| {
            format!("{named} does not contain the `netsplit` crate; pass the directory that contains its Cargo.toml")
        })
    }

    /// The first place that is there.
    pub(super) fn found() -> Result<Dependency, String> {
        let here = std::env::current_dir().unwrap_or_default();
        let around = here.ancestors().find_map(|folder| checkout(&folder.join("harness")));
        let program = std::env::current_exe().ok();
        around.or_else(|| installed(program?.parent()?.parent()?)).or_else(published).ok_or_else(|| {
            format!("cannot find the netsplit source for the new crate to depend on; pass --{FLAG} DIR or --{FLAG} URL")
        })
    }

    /// Returns the source of `netsplit-testing` that belongs to this source of `netsplit`.
    pub(super) fn testing_crate(&self) -> Dependency {
        match self {
            Dependency::Folder(folder) => Dependency::Folder(folder.join("testing")),
            Dependency::Git { .. } | Dependency::Registry(_) => self.clone(),
        }
    }

    /// Returns the keys that select this source in a dependency's inline table, such as `git = "URL", tag = "v1"`.
    pub(super) fn in_manifest(&self) -> String {
        let quoted = |text: &str| toml::Value::from(text).to_string();
        match self {
            Dependency::Folder(folder) => format!("path = {}", quoted(&folder.display().to_string())),
            Dependency::Git { url, at: None } => format!("git = {}", quoted(url)),
            Dependency::Git { url, at: Some((kind, name)) } => {
                format!("git = {}, {kind} = {}", quoted(url), quoted(name))
            }
            Dependency::Registry(version) => format!("version = {}", quoted(version)),
        }
    }
}

impl fmt::Display for Dependency {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Dependency::Folder(folder) => write!(f, "{}", folder.display()),
            Dependency::Git { url, at: None } => f.write_str(url),
            Dependency::Git { url, at: Some((kind, name)) } => write!(f, "{url} ({kind} {name})"),
            Dependency::Registry(version) => write!(f, "the registry, version {version}"),
        }
    }
}

/// `folder`, if it has the manifest of the crate `netsplit`.
fn checkout(folder: &Path) -> Option<Dependency> {
    let manifest = std::fs::read_to_string(folder.join("Cargo.toml")).ok()?;
    let name = manifest.parse::<toml::Table>().ok()?.get("package")?.get("name")?.as_str()?.to_owned();
    (name == "netsplit").then(|| folder.canonicalize().ok().map(Dependency::Folder)).flatten()
}

/// What `cargo install` noted below `root` of the program in its `bin`.
fn installed(root: &Path) -> Option<Dependency> {
    let noted = std::fs::read_to_string(root.join(".crates.toml")).ok()?.parse::<toml::Table>().ok()?;
    noted.get("v1")?.as_table()?.keys().find_map(|package| source(package))
}

/// Where a package was taken from, by its name in Cargo's notes: `netsplit 0.2.0 (git+https://host/path?branch=main#1a2b3c)`.
fn source(package: &str) -> Option<Dependency> {
    let (version, source) = package.strip_prefix("netsplit ")?.split_once(" (")?;
    let (kind, address) = source.strip_suffix(')')?.split_once('+')?;
    match kind {
        "registry" | "sparse" => Some(Dependency::Registry(version.to_owned())),
        "path" => checkout(Path::new(address.strip_prefix("file://")?)),
        "git" => {
            let (address, commit) = address.split_once('#')?;
            let url = address.split_once('?').map_or(address, |(url, _)| url);
            Some(Dependency::Git { url: url.to_owned(), at: Some(("rev".to_owned(), commit.to_owned())) })
        }
        _ => None,
    }
}

fn published() -> Option<Dependency> {
    let tag = ("tag".to_owned(), format!("v{}", env!("CARGO_PKG_VERSION")));
    (!PUBLISHED.is_empty()).then(|| Dependency::Git { url: PUBLISHED.to_owned(), at: Some(tag) })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_cargo_noted_of_an_installation_is_what_the_new_crate_depends_on() {
        let in_manifest = |package: &str| source(package).map(|source| source.in_manifest());
        let git = "netsplit 0.2.0 (git+https://git.example/netsplit?branch=main#1a2b3c)";
        assert_eq!(in_manifest(git).as_deref(), Some(r#"git = "https://git.example/netsplit", rev = "1a2b3c""#));
        let registry = "netsplit 0.2.0 (registry+https://github.com/rust-lang/crates.io-index)";
        assert_eq!(in_manifest(registry).as_deref(), Some(r#"version = "0.2.0""#));
        for other in
            ["netsplit-cli 1.0.0 (registry+https://x)", "netsplit 0.2.0 (path+file:///nowhere/at/all)", "netsplit"]
        {
            assert_eq!(in_manifest(other), None, "{other}");
        }
    }

    #[test]
    fn a_folder_is_named_with_or_without_the_crate_s_own_and_another_is_refused() {
        let package = Path::new(env!("CARGO_MANIFEST_DIR"));
        let expected = Dependency::Folder(package.canonicalize().unwrap());
        for folder in [package, package.parent().unwrap()] {
            assert_eq!(Dependency::named(folder.to_str().unwrap()), Ok(expected.clone()));
        }
        assert!(Dependency::named("/").is_err_and(|reason| reason.contains("Cargo.toml")));
        assert_eq!(
            Dependency::named("https://git.example/x").unwrap().in_manifest(),
            r#"git = "https://git.example/x""#
        );
    }
}
