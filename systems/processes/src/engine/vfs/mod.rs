//! The private, copy-on-write file system of a node.
//!
//! This is an overlay file system in user space, so it needs no privileges and no namespaces. It has two layers: the
//! host's files, which are never modified, and the node's private files, which are stored in the cluster directory. The
//! engine resolves every path of every system call itself, copies a host file to the private layer before the first
//! modification, and gives the kernel the resulting path.
//!
//! Three kinds of path appear in this module:
//!
//! | Kind | Meaning | Example |
//! |---|---|---|
//! | logical | Identifies a file of the node. It has no symbolic links. | `/home/ann/shop/data.db` |
//! | real | The location of that file on the host. | `CLUSTER/.system/n1/root/home/ann/shop/data.db` |
//! | visible | The path that programs see. | `/netsplit-mount/host/src/project/data.db` |
//!
//! | Module | Purpose |
//! |---|---|
//! | `lookup` | Finds the layer that holds a directory entry, and merges directory listings. |
//! | `resolve` | Walks a path as described in `path_resolution(7)`. |
//! | `copy_up` | Makes a file private before it is modified. |
//! | `initial_entries` | Creates the files and links that exist before the first program starts. |
//! | `project_files` | Hides the bytecode and the interpreter paths that differ between checkouts. |
//! | `layers` | Lists the directories that store a node's files. |
//! | `shared_volumes` | Provides the directories that several nodes share. |
//! | `volume_copies` | Notices when nodes depend on a volume that they do not share. |
//! | `landlock` | Makes the kernel refuse any write to the host that the engine misses. |

mod copy_up;
mod initial_entries;
mod landlock;
mod layers;
mod lookup;
mod project_files;
mod resolve;
mod shared_volumes;
mod volume_copies;

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::fs::{self, FileType};
use std::io;
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};

use nix::errno::Errno;

use crate::{PROJECT_DIRECTORY, Program};

pub(crate) use self::copy_up::{Access, CopiedFiles};
pub(crate) use self::resolve::{Caller, FinalLink, ResolvedPath};
pub(crate) use self::volume_copies::VolumeCopy;

/// The path at which programs see their node's directory.
pub(crate) const NODE_DIR: &str = "/node";

/// The directory of the cluster that holds everything except the node directories, in one subdirectory per node.
pub(crate) const SYSTEM_DIR: &str = ".system";

/// The mount points whose private layer is in the node's system directory, with the name of that layer.
const LAYERED_MOUNTS: [(&str, MountKind, &str); 5] = [
    ("/", MountKind::Root, "root"),
    ("/tmp", MountKind::Temporary, "tmp"),
    ("/var/tmp", MountKind::Temporary, "var-tmp"),
    ("/dev/shm", MountKind::Memory, "shm"),
    ("/run/lock", MountKind::Memory, "lock"),
];

/// The layer that holds a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Layer {
    Host,
    Private,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum MountKind {
    /// The node's directory. It has no host layer.
    Node,
    /// Everything that no other mount covers.
    Root,
    /// Looks empty at first. Host files can still be opened by name, because programs are often built there.
    Temporary,
    /// Like `Temporary`, but a power loss empties it. Only the host's directories are reachable, which keeps shared
    /// memory private.
    Memory,
    /// `/proc` and `/sys`. They have no private layer, and programs can only write to the files of their own processes.
    Kernel,
    /// A host directory that the user chose to share. Writes go to the host.
    Shared,
    /// The volumes that several nodes share. They have no host layer, and the private layer belongs to the cluster.
    Volume,
}

#[derive(Debug)]
struct Mount {
    /// The logical path of the mount point.
    target: PathBuf,
    kind: MountKind,
    /// The real path of the private layer.
    private_dir: Option<PathBuf>,
}

#[derive(Debug, Default)]
pub(crate) struct FileSystem {
    cluster_dir: PathBuf,
    node_name: OsString,
    /// Sorted so that every mount comes before the mounts that contain it.
    mounts: Vec<Mount>,
    /// The host directory that programs see at [`PROJECT_DIRECTORY`].
    project_dir: Option<PathBuf>,
    /// Logical paths that were copied up completely. The host layer is ignored at and below them, so deleting or
    /// renaming the private copy needs no whiteout, and a power loss can undo it like any other change.
    pub(crate) detached_paths: BTreeSet<PathBuf>,
    /// The host's directories and symbolic links that were looked up. They are assumed not to change during a run.
    host_file_types: RefCell<BTreeMap<OsString, FileType>>,
    package_roots: project_files::PackageRoots,
}

impl FileSystem {
    /// Creates the directories of a node inside the cluster directory, whose path must be canonical.
    pub(crate) fn new(cluster: &Path, node_name: &str) -> io::Result<FileSystem> {
        let system_dir = cluster.join(SYSTEM_DIR).join(node_name);
        let layered_mounts =
            LAYERED_MOUNTS.map(|(mount_point, kind, name)| (mount_point, kind, Some(system_dir.join(name))));
        let other_mounts = [
            (NODE_DIR, MountKind::Node, Some(cluster.join(node_name))),
            ("/proc", MountKind::Kernel, None),
            ("/sys", MountKind::Kernel, None),
        ];
        let mut files =
            FileSystem { cluster_dir: cluster.to_owned(), node_name: node_name.into(), ..FileSystem::default() };
        for (mount_point, kind, private_dir) in layered_mounts.into_iter().chain(other_mounts) {
            private_dir.iter().try_for_each(fs::create_dir_all)?;
            files.add_mount(Mount { target: mount_point.into(), kind, private_dir });
        }
        Ok(files)
    }

    /// Adds the project directory and the shared directories of a program that is about to start.
    pub(crate) fn mount_directories_of(&mut self, program: &Program) -> io::Result<()> {
        if let Some(project) = &program.project {
            self.project_dir = Some(canonical_directory(project)?);
        }
        for directory in &program.shared_directories {
            let mount_point = canonical_directory(directory)?;
            self.mounts.retain(|mount| mount.target != mount_point || mount.kind != MountKind::Shared);
            self.add_mount(Mount { target: mount_point, kind: MountKind::Shared, private_dir: None });
        }
        Ok(())
    }

    /// Adds a mount. A new mount takes precedence over an older mount at the same mount point.
    fn add_mount(&mut self, mount: Mount) {
        self.mounts.insert(0, mount);
        self.mounts.sort_by_key(|mount| std::cmp::Reverse(mount.target.as_os_str().len()));
    }

    fn containing_mount(&self, logical_path: &Path) -> &Mount {
        self.mounts
            .iter()
            .find(|mount| path_contains(&mount.target, logical_path))
            .expect("the root contains every path")
    }

    pub(crate) fn mount_kind(&self, logical_path: &Path) -> MountKind {
        self.containing_mount(logical_path).kind
    }

    /// Returns the real paths of the private layers of this kind.
    pub(crate) fn private_layers(&self, kind: MountKind) -> impl Iterator<Item = &Path> {
        self.mounts.iter().filter(move |mount| mount.kind == kind).filter_map(|mount| mount.private_dir.as_deref())
    }

    /// Returns the real path of the private layer that receives the changes to a logical path.
    pub(crate) fn private_layer_of(&self, logical_path: &Path) -> Option<&Path> {
        self.containing_mount(logical_path).private_dir.as_deref()
    }

    /// Makes the host's files visible again after the private layers of this kind were emptied.
    pub(crate) fn reattach_host_files(&mut self, kind: MountKind) {
        let mut detached_paths = std::mem::take(&mut self.detached_paths);
        detached_paths.retain(|logical_path| self.mount_kind(logical_path) != kind);
        self.detached_paths = detached_paths;
    }

    fn real_path(&self, logical_path: &Path, layer: Layer) -> PathBuf {
        let mount = self.containing_mount(logical_path);
        match (layer, &mount.private_dir) {
            (Layer::Private, Some(private_dir)) => rebase(logical_path, &mount.target, private_dir),
            _ => logical_path.to_owned(),
        }
    }

    /// Returns the logical path and the layer of a real path.
    pub(crate) fn logical_path(&self, real_path: &Path) -> (PathBuf, Layer) {
        let in_private_layer = |mount: &Mount| {
            let private_dir =
                mount.private_dir.as_deref().filter(|private_dir| path_contains(private_dir, real_path))?;
            Some((rebase(real_path, private_dir, &mount.target), Layer::Private))
        };
        self.mounts.iter().find_map(in_private_layer).unwrap_or_else(|| (real_path.to_owned(), Layer::Host))
    }

    /// Returns the visible path for a logical path. The two differ only inside the project directory.
    pub(crate) fn visible_path(&self, logical_path: PathBuf) -> PathBuf {
        match &self.project_dir {
            Some(project) if project.parent().is_some() && path_contains(project, &logical_path) => {
                rebase(&logical_path, project, Path::new(PROJECT_DIRECTORY))
            }
            _ => logical_path,
        }
    }
}

/// Returns whether `path` is `directory` or lies below it. Both must be normalized. This is much faster than
/// [`Path::starts_with`].
fn path_contains(directory: &Path, path: &Path) -> bool {
    let directory = directory.as_os_str().as_bytes();
    let rest = path.as_os_str().as_bytes().strip_prefix(directory);
    rest.is_some_and(|rest| rest.is_empty() || rest[0] == b'/' || directory == b"/")
}

/// Replaces the leading directory `old_prefix` of a path with `new_prefix`.
fn rebase(path: &Path, old_prefix: &Path, new_prefix: &Path) -> PathBuf {
    let rest = &path.as_os_str().as_bytes()[old_prefix.as_os_str().len()..];
    match rest.strip_prefix(b"/").unwrap_or(rest) {
        b"" => new_prefix.to_owned(),
        rest => new_prefix.join(std::ffi::OsStr::from_bytes(rest)),
    }
}

fn canonical_directory(path: &Path) -> io::Result<PathBuf> {
    let canonical_path = path.canonicalize().and_then(|canonical_path| {
        if canonical_path.is_dir() { Ok(canonical_path) } else { Err(io::ErrorKind::NotADirectory.into()) }
    });
    canonical_path.map_err(|error| io::Error::new(error.kind(), format!("cannot mount {}: {error}", path.display())))
}

/// Converts an error of the standard library to the error number that a program receives.
pub(crate) fn to_errno(error: io::Error) -> Errno {
    error.try_into().unwrap_or(Errno::EIO)
}
