//! Resolves request paths without allowing access outside the served directory.

use std::path::{Component, Path, PathBuf};

use netsplit_core::capsule::resolve_latest;

/// Resolves `request_path`, the decoded path of a request, to a file or directory under `root`.
///
/// Returns `None` if the path does not exist, is hidden, or is outside `root` after following symlinks. The returned
/// path is canonical, so the caller serves the same path that was checked.
pub(super) fn resolve_under(root: &Path, request_path: &str) -> Option<PathBuf> {
    // A backslash is a path separator on some platforms, and netsplit never uses it in a file name.
    if request_path.contains(['\\', '\0']) {
        return None;
    }
    let request_path = Path::new(request_path);
    let is_visible_name = |part: Component<'_>| match part {
        Component::Normal(name) => name.to_str().is_some_and(|name| !name.starts_with('.')),
        _ => false,
    };
    if !request_path.components().all(is_visible_name) {
        return None;
    }
    let root = root.canonicalize().ok()?;
    let resolved_path = resolve_latest(&root.join(request_path)).canonicalize().ok()?;
    resolved_path.starts_with(&root).then_some(resolved_path)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn resolves_only_paths_under_the_root() {
        let dir = tempfile::tempdir().unwrap();
        let root = dir.path().join("results");
        std::fs::create_dir_all(root.join("runs/a")).unwrap();
        std::fs::write(root.join("runs/a/log.txt"), "inside").unwrap();
        std::fs::write(root.join(".hidden"), "hidden").unwrap();
        std::fs::write(dir.path().join("secret"), "outside").unwrap();
        let resolves = |request_path: &str| resolve_under(&root, request_path).is_some();
        assert!(resolves("runs/a/log.txt") && resolves("runs/a") && resolves(""));
        for forbidden_path in [
            "../secret",
            "runs/../../secret",
            "runs/a/../../../secret",
            "./runs/a/log.txt",
            "/etc/passwd",
            "runs\\..\\..\\secret",
            "runs/a/log.txt\0",
            ".hidden",
            "runs/b",
        ] {
            assert!(!resolves(forbidden_path), "{forbidden_path:?}");
        }
    }

    #[cfg(unix)]
    #[test]
    fn follows_symlinks_only_within_the_root() {
        use std::os::unix::fs::symlink;
        let dir = tempfile::tempdir().unwrap();
        let root = dir.path().join("results");
        std::fs::create_dir_all(root.join("runs/a")).unwrap();
        std::fs::write(root.join("runs/a/log.txt"), "inside").unwrap();
        std::fs::write(dir.path().join("secret"), "outside").unwrap();
        symlink("a", root.join("runs/latest")).unwrap();
        symlink("../../secret", root.join("runs/stolen")).unwrap();
        symlink(dir.path(), root.join("up")).unwrap();
        assert!(resolve_under(&root, "runs/latest/log.txt").is_some());
        for forbidden_path in ["runs/stolen", "up/secret", "up"] {
            assert!(resolve_under(&root, forbidden_path).is_none(), "{forbidden_path}");
        }
        // A sibling directory whose name starts with the root's name is still outside the root.
        std::fs::create_dir(dir.path().join("results-of-others")).unwrap();
        symlink("../results-of-others", root.join("others")).unwrap();
        assert!(resolve_under(&root, "others").is_none());
    }
}
