//! Copies the files of the nodes to the output directory.

use std::path::{Component, Path, PathBuf};
use std::{fs, io};

use netsplit_processes::FileLayer;
use netsplit_runtime::node::disk::SimulatedDisk;

/// Writes the files on the disk of a Rust node to `destination`.
pub(super) fn save_simulated_disk(disk: &SimulatedDisk, destination: &Path) -> io::Result<()> {
    fs::create_dir_all(destination)?;
    disk.files().into_iter().try_for_each(|(name, bytes)| fs::write(destination.join(to_file_name(&name)), bytes))
}

/// Converts the name of a node or of a file on a simulated disk, which can be any string, to a single path component.
pub(super) fn to_file_name(name: &str) -> String {
    let is_kept =
        |index: usize, byte: u8| byte.is_ascii_alphanumeric() || b"-_".contains(&byte) || byte == b'.' && index > 0;
    let encode =
        |(index, byte)| if is_kept(index, byte) { char::from(byte).to_string() } else { format!("%{byte:02X}") };
    if name.is_empty() { "%".to_owned() } else { name.bytes().enumerate().map(encode).collect() }
}

/// Merges the layers of a real program's file system into `destination`.
///
/// Sockets, pipes and symbolic links that lead out of their layer are skipped. On the host, such a link would refer to
/// a file that the node never saw.
pub(super) fn save_layers(layers: &[FileLayer], destination: &Path) -> io::Result<()> {
    let mut links: Vec<(PathBuf, PathBuf)> = Vec::new();
    fs::create_dir_all(destination)?;
    for layer in layers.iter().filter(|layer| layer.host_dir.symlink_metadata().is_ok_and(|entry| entry.is_dir())) {
        let mut pending_dirs = vec![PathBuf::new()];
        while let Some(dir) = pending_dirs.pop() {
            for entry in fs::read_dir(layer.host_dir.join(&dir))? {
                let entry = entry?;
                let (source, metadata, path) = (entry.path(), entry.metadata()?, dir.join(entry.file_name()));
                let target = destination.join(&layer.name).join(&path);
                if layers.iter().any(|other| other.host_dir == source) {
                    continue;
                }
                if metadata.is_dir() {
                    pending_dirs.push(path);
                    // The parents of a nested layer exist only to hold that layer.
                    if !layers.iter().any(|other| other.host_dir.starts_with(&source)) {
                        fs::create_dir_all(&target)?;
                        copy_directory_mode(&metadata, &target)?;
                    }
                    continue;
                }
                fs::create_dir_all(target.parent().unwrap_or(destination))?;
                if metadata.is_file() {
                    fs::copy(&source, &target)?;
                } else if metadata.is_symlink() {
                    let link_target = fs::read_link(&source)?;
                    links.extend(stays_inside(&dir, &link_target).then_some((link_target, target)));
                }
            }
        }
    }
    // Links come last, so that no file is written through a link.
    links.retain(|(_, path)| path.symlink_metadata().is_err());
    links.iter().try_for_each(|(link_target, path)| create_link(link_target, path))
}

/// Returns whether a link in the relative directory `dir` refers to a path below the root of its layer.
fn stays_inside(dir: &Path, link_target: &Path) -> bool {
    let parent_count = link_target.components().take_while(|part| *part == Component::ParentDir).count();
    parent_count <= dir.components().count()
        && link_target
            .components()
            .skip(parent_count)
            .all(|part| matches!(part, Component::Normal(_) | Component::CurDir))
}

/// Copies the mode of a directory, because servers such as PostgreSQL check it. The owner keeps full access.
#[cfg(unix)]
fn copy_directory_mode(source: &fs::Metadata, target: &Path) -> io::Result<()> {
    use std::os::unix::fs::PermissionsExt;
    fs::set_permissions(target, fs::Permissions::from_mode(source.permissions().mode() | 0o700))
}

#[cfg(not(unix))]
fn copy_directory_mode(_source: &fs::Metadata, _target: &Path) -> io::Result<()> {
    Ok(())
}

#[cfg(unix)]
fn create_link(link_target: &Path, path: &Path) -> io::Result<()> {
    std::os::unix::fs::symlink(link_target, path)
}

#[cfg(not(unix))]
fn create_link(_link_target: &Path, _path: &Path) -> io::Result<()> {
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn any_name_becomes_one_path_component() {
        let names = ["wal.1", "../x", "..", "a/b", "", "%"].map(to_file_name);
        assert_eq!(names, ["wal.1", "%2E.%2Fx", "%2E.", "a%2Fb", "%", "%25"]);
    }

    #[test]
    fn only_links_within_a_layer_are_kept() {
        for (link_target, expected) in
            [("b", true), ("../c", true), ("../../c", false), ("/etc", false), ("b/../..", false)]
        {
            assert_eq!(stays_inside(Path::new("a"), Path::new(link_target)), expected, "{link_target}");
        }
    }
}
