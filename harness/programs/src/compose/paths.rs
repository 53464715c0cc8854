//! Operations on paths that do not access the file system.
//!
//! A path on this machine is a [`Path`]. A path in a container is a string, because it has forward slashes on every
//! platform.

use std::path::{Component, Path, PathBuf};

/// Joins `path` to `base`, and removes the `.` and `..` components.
pub fn join(base: &Path, path: impl AsRef<Path>) -> PathBuf {
    let mut result = PathBuf::new();
    for component in base.join(path).components() {
        match component {
            Component::CurDir => {}
            Component::ParentDir => {
                result.pop();
            }
            Component::Prefix(_) | Component::RootDir | Component::Normal(_) => result.push(component),
        }
    }
    result
}

/// Returns `path` relative to `base`, with forward slashes. Both paths must be absolute and normalized.
pub fn relative_to(base: &Path, path: &Path) -> String {
    let shared = base.components().zip(path.components()).take_while(|(left, right)| left == right).count();
    let up = base.components().skip(shared).map(|_| "..".into());
    let down = path.components().skip(shared).map(|component| component.as_os_str().to_string_lossy());
    let parts: Vec<_> = up.chain(down).collect();
    if parts.is_empty() { ".".to_owned() } else { parts.join("/") }
}

/// Resolves `path` against the container directory `base`. The result is absolute and has no trailing slash.
pub fn join_in_container(base: &str, path: &str) -> String {
    let base = if path.starts_with('/') { "" } else { base };
    let mut parts = Vec::new();
    for part in base.split('/').chain(path.split('/')) {
        match part {
            "" | "." => {}
            ".." => {
                parts.pop();
            }
            name => parts.push(name),
        }
    }
    format!("/{}", parts.join("/"))
}

/// Returns the part of the container path `path` below `directory`, which is empty if the paths are equal.
pub fn strip_directory<'p>(path: &'p str, directory: &str) -> Option<&'p str> {
    let rest = path.strip_prefix(directory.trim_end_matches('/'))?;
    if rest.is_empty() { Some(rest) } else { rest.strip_prefix('/') }
}

/// Returns the last component of a container path.
pub fn file_name(path: &str) -> &str {
    path.trim_end_matches('/').rsplit('/').next().unwrap_or(path)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn resolves_paths_lexically() {
        assert_eq!(join(Path::new("/a/b"), "../c/./d"), Path::new("/a/c/d"));
        assert_eq!(relative_to(Path::new("/a/b"), Path::new("/a/c/d")), "../c/d");
        assert_eq!(relative_to(Path::new("/a"), Path::new("/a")), ".");
        assert_eq!(join_in_container("/app", "../../etc/"), "/etc");
        assert_eq!(join_in_container("/app", "/"), "/");
    }

    #[test]
    fn strips_only_whole_components() {
        assert_eq!(strip_directory("/app/src", "/app"), Some("src"));
        assert_eq!(strip_directory("/app", "/app"), Some(""));
        assert_eq!(strip_directory("/app", "/"), Some("app"));
        assert_eq!(strip_directory("/application", "/app"), None);
    }
}
