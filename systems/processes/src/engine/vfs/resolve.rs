//! Walks a path through the layers of a node's file system, as described in `path_resolution(7)`.

use std::ffi::{OsStr, OsString};
use std::fs::{self, FileType};
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};

use nix::errno::Errno;
use nix::unistd::Pid;

use super::lookup::LookupEntry;
use super::{FileSystem, Layer, MountKind, path_contains};
use crate::PROJECT_DIRECTORY;

/// The maximum number of symbolic links in one path, as in Linux.
const MAX_SYMLINKS: u32 = 40;

/// The entries of `/proc/1` that belong to the node's main process, as in a container. Programs write their logs to
/// `/proc/1/fd/1`. The other entries are missing, because the main process has another ID and names 1 as its parent.
const INIT_FILES: [&str; 2] = ["fd", "environ"];

/// The thread that resolves a path. The contents of `/proc` depend on this thread.
#[derive(Clone, Copy)]
pub(crate) struct Caller<'a> {
    pub(crate) pid: Pid,
    pub(crate) tid: Pid,
    /// The node's main process, which provides the [`INIT_FILES`].
    pub(crate) main_pid: Option<Pid>,
    /// Maps a virtual thread ID on this node to the thread's ID on the host.
    pub(crate) to_host_tid: &'a dyn Fn(i32) -> Option<Pid>,
}

impl Caller<'_> {
    /// The caller of a lookup that no program has made. Its process ID is 0, because `/proc/0` never exists.
    pub(crate) const ENGINE: Self =
        Caller { pid: Pid::from_raw(0), tid: Pid::from_raw(0), main_pid: None, to_host_tid: &|_| None };
}

/// Whether a symbolic link in the last component of a path is followed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum FinalLink {
    Follow,
    /// The link is followed only if the path ends with a slash, as in `lstat`.
    NoFollow,
    /// The call acts on the directory entry itself, as in `unlink`.
    Never,
}

/// The file that a path refers to.
#[derive(Clone, Debug)]
pub(crate) struct ResolvedPath {
    pub(crate) logical_path: PathBuf,
    pub(super) entry: LookupEntry,
    pub(super) real_path: PathBuf,
    /// The end of the path that the walk did not consume. The kernel needs it to report the right error.
    pub(super) suffix: Vec<u8>,
    /// Whether the walk stopped early, because `logical_path` is missing or is not a directory.
    pub(super) is_incomplete: bool,
    /// The layer in which the kernel ends up if it is given the original path. `None` if the kernel would take another
    /// route.
    pub(super) kernel_layer: Option<Layer>,
}

impl ResolvedPath {
    /// Returns the real path, which is valid both in the engine and in the program.
    pub(crate) fn path(&self) -> PathBuf {
        let mut path = self.real_path.clone().into_os_string();
        path.push(OsStr::from_bytes(&self.suffix));
        path.into()
    }

    /// Returns whether the kernel would find another file if it were given the original path.
    pub(crate) fn needs_rewrite(&self) -> bool {
        self.kernel_layer != Some(self.entry.layer)
    }

    /// Marks the original path as one that the kernel must not be given.
    pub(crate) fn with_forced_rewrite(self) -> ResolvedPath {
        ResolvedPath { kernel_layer: None, ..self }
    }

    /// Returns `None` if the file does not exist.
    pub(crate) fn file_type(&self) -> Option<FileType> {
        self.entry.file_type.filter(|_| !self.is_incomplete)
    }

    /// Returns whether the node still sees the host's version of the file, or the host's entries of the directory.
    pub(crate) fn is_on_host(&self) -> bool {
        self.entry.exists_in(Layer::Host)
    }

    pub(crate) fn is_regular_file(&self) -> bool {
        self.file_type().is_some_and(|file_type| file_type.is_file())
    }

    pub(crate) fn is_directory(&self) -> bool {
        self.file_type().is_some_and(|file_type| file_type.is_dir())
    }

    pub(crate) fn layer(&self) -> Layer {
        self.entry.layer
    }
}

/// The state of a path resolution in progress.
struct PathWalker<'a> {
    files: &'a FileSystem,
    caller: Caller<'a>,
    logical_path: PathBuf,
    /// The entry of `logical_path`, if it was looked up.
    entry: Option<LookupEntry>,
    kernel_layer: Option<Layer>,
    /// The remaining components, last component first.
    pending_components: Vec<OsString>,
    /// Whether the last component must be a directory.
    has_trailing_slash: bool,
    links_followed: u32,
}

impl FileSystem {
    /// Resolves a path that is not empty. `start_dir` is the real path of the directory in which a relative path
    /// starts.
    pub(crate) fn resolve(
        &self,
        caller: Caller<'_>,
        start_dir: &Path,
        path: &[u8],
        final_link: FinalLink,
    ) -> Result<ResolvedPath, Errno> {
        let (logical_path, layer) = self.logical_path(start_dir);
        let mut walk = PathWalker {
            files: self,
            caller,
            logical_path,
            entry: None,
            kernel_layer: Some(layer),
            pending_components: Vec::new(),
            has_trailing_slash: false,
            links_followed: 0,
        };
        walk.push_path(path);
        // `rmdir("a/.")` and `rename("a/..", "b")` must fail, although these paths name directories.
        let last_component = path.rsplit(|&byte| byte == b'/').find(|name| !name.is_empty());
        let ends_with_dots = matches!(last_component, Some(b"." | b".."));
        let follow_final_link = match final_link {
            FinalLink::Follow => true,
            FinalLink::NoFollow => walk.has_trailing_slash || ends_with_dots,
            FinalLink::Never => ends_with_dots,
        };
        walk.run(follow_final_link)?;
        Ok(walk.finish(ends_with_dots))
    }

    /// Looks up a logical path without following any symbolic link.
    pub(crate) fn resolve_logical(&self, logical_path: PathBuf) -> ResolvedPath {
        let entry = self.lookup(&logical_path, None);
        let real_path = self.real_path(&logical_path, entry.layer);
        ResolvedPath { logical_path, entry, real_path, suffix: Vec::new(), is_incomplete: false, kernel_layer: None }
    }
}

impl PathWalker<'_> {
    /// Consumes components until none is left, or until a component is missing or is not a directory.
    fn run(&mut self, follows_final_link: bool) -> Result<(), Errno> {
        while let Some(name) = self.pending_components.pop() {
            if name == ".." {
                self.leave_directory();
                continue;
            }
            let follow_link = follows_final_link || !self.pending_components.is_empty();
            if self.enter_project(&name) || follow_link && self.enter_proc_self(&name) {
                continue;
            }
            let entry = self.enter_component(name);
            if follow_link && entry.file_type.is_some_and(|file_type| file_type.is_symlink()) {
                if !self.follow_link(entry)? {
                    break;
                }
            } else if !entry.is_directory() {
                break;
            } else if !self.pending_components.is_empty() {
                self.kernel_layer = self.kernel_layer.filter(|&layer| entry.exists_in(layer));
            }
        }
        Ok(())
    }

    fn finish(self, ends_with_dots: bool) -> ResolvedPath {
        let PathWalker {
            files,
            logical_path,
            entry,
            kernel_layer,
            pending_components: pending,
            has_trailing_slash,
            ..
        } = self;
        let mut entry = entry.unwrap_or_else(|| files.lookup(&logical_path, None));
        if logical_path.parent().is_none() {
            // The private root always exists, but programs should see the owner and the permissions of the host's root.
            entry.layer = Layer::Host;
        }
        let mut suffix: Vec<u8> = pending.iter().rev().flat_map(|name| [b"/", name.as_bytes()].concat()).collect();
        if ends_with_dots {
            suffix.extend(b"/.");
        } else if has_trailing_slash {
            suffix.push(b'/');
        }
        let is_incomplete = !pending.is_empty() || ends_with_dots && !entry.is_directory();
        let real_path = files.real_path(&logical_path, entry.layer);
        ResolvedPath { logical_path, entry, real_path, suffix, is_incomplete, kernel_layer }
    }

    /// Puts the components of a path in front of the remaining components.
    fn push_path(&mut self, path: &[u8]) {
        if path.starts_with(b"/") {
            self.jump_to("/".into(), self.kernel_layer.map(|_| Layer::Host));
        }
        self.has_trailing_slash |= self.pending_components.is_empty() && path.ends_with(b"/");
        let names = path.rsplit(|&byte| byte == b'/').filter(|name| !matches!(*name, b"" | b"."));
        self.pending_components.extend(names.map(|name| OsStr::from_bytes(name).to_owned()));
    }

    fn jump_to(&mut self, logical_path: PathBuf, kernel_layer: Option<Layer>) {
        (self.logical_path, self.entry, self.kernel_layer) = (logical_path, None, kernel_layer);
    }

    /// Handles a step across a mount point. The private layers of different mounts are not nested on the host, so the
    /// kernel cannot walk from one layer to another.
    fn cross_mount_point(&mut self) {
        if self.kernel_layer == Some(Layer::Private)
            && self.files.containing_mount(&self.logical_path).target == self.logical_path
        {
            self.kernel_layer = None;
        }
    }

    fn leave_directory(&mut self) {
        self.cross_mount_point();
        self.logical_path.pop();
        self.entry = None;
    }

    fn enter_component(&mut self, name: OsString) -> LookupEntry {
        let name = self.translate_proc_id(name);
        self.logical_path.push(name);
        if path_contains(&self.files.cluster_dir, &self.logical_path)
            && let (logical_path, Layer::Private) = self.files.logical_path(&self.logical_path)
        {
            // Programs learn the real paths of their private files from `/proc/self/maps`.
            self.jump_to(logical_path, None);
        }
        self.cross_mount_point();
        let entry = self.files.lookup(&self.logical_path, self.entry);
        self.entry = Some(entry);
        entry
    }

    /// Handles a path that starts with a prefix of [`PROJECT_DIRECTORY`]. The parents of that path map to the parents
    /// of the project directory, so `../lib` resolves even in programs that remove `..` from a path lexically.
    fn enter_project(&mut self, name: &OsStr) -> bool {
        let mut components = PROJECT_DIRECTORY[1..].split('/').peekable();
        let Some(project) = &self.files.project_dir else { return false };
        if self.logical_path.as_os_str() != "/" || components.next_if(|first| name == *first).is_none() {
            return false;
        }
        while components.next_if(|next| self.pending_components.last().is_some_and(|name| name == *next)).is_some() {
            self.pending_components.pop();
        }
        let directory = project.ancestors().nth(components.count()).unwrap_or(Path::new("/"));
        self.jump_to(directory.to_owned(), None);
        true
    }

    /// Handles `/proc/self` and `/proc/thread-self`, which would refer to the engine if it followed these links itself.
    fn enter_proc_self(&mut self, name: &OsStr) -> bool {
        if self.logical_path.as_os_str() != "/proc" {
            return false;
        }
        let Caller { pid, tid, .. } = self.caller;
        let logical_path = match name.as_bytes() {
            b"self" => format!("/proc/{pid}"),
            b"thread-self" => format!("/proc/{pid}/task/{tid}"),
            _ => return false,
        };
        self.jump_to(logical_path.into(), self.kernel_layer);
        true
    }

    /// Translates a virtual process or thread ID in `/proc` to the host's ID. Processes of the host and of other nodes
    /// appear not to exist.
    fn translate_proc_id(&mut self, name: OsString) -> OsString {
        let is_pid_directory = self.logical_path.as_os_str() == "/proc"
            || path_contains(Path::new("/proc"), &self.logical_path) && self.logical_path.ends_with("task");
        let Some(virtual_id) = name.to_str().filter(|_| is_pid_directory).and_then(|name| name.parse().ok()) else {
            return name;
        };
        self.kernel_layer = None;
        let is_init_file = virtual_id == 1
            && self.pending_components.last().is_some_and(|next| INIT_FILES.iter().any(|file| next == file));
        let host_id = if is_init_file { self.caller.main_pid } else { (self.caller.to_host_tid)(virtual_id) };
        host_id.map_or(0, Pid::as_raw).to_string().into()
    }

    /// Continues at the target of the current symbolic link. Returns `false` if only the kernel can follow the link.
    fn follow_link(&mut self, link: LookupEntry) -> Result<bool, Errno> {
        self.links_followed += 1;
        if self.links_followed > MAX_SYMLINKS {
            return Err(Errno::ELOOP);
        }
        let target = fs::read_link(self.files.real_path(&self.logical_path, link.layer));
        let target = target.map_err(super::to_errno)?;
        self.kernel_layer = self.kernel_layer.filter(|&layer| layer == link.layer);
        if self.files.is_process_file(&self.logical_path) {
            return self.follow_magic_link(&target);
        }
        self.logical_path.pop();
        self.entry = None;
        self.push_path(target.as_os_str().as_bytes());
        Ok(true)
    }

    /// Follows a link such as `/proc/1/fd/3` or `/proc/1/cwd`, whose target is a real path.
    fn follow_magic_link(&mut self, target: &Path) -> Result<bool, Errno> {
        let (logical_path, layer) = self.files.logical_path(target);
        // Pipes, sockets, deleted files and the engine's own files, such as the captured output, have no logical path.
        let has_path = target.is_absolute()
            && !target.as_os_str().as_bytes().ends_with(b" (deleted)")
            && (layer == Layer::Private || !self.files.is_engine_file(target));
        if has_path {
            self.jump_to(logical_path, self.kernel_layer.map(|_| layer));
        } else if !self.pending_components.is_empty() {
            return Err(if self.logical_path.is_dir() { Errno::ENOENT } else { Errno::ENOTDIR });
        }
        Ok(has_path)
    }
}

impl FileSystem {
    /// Returns whether a logical path is below `/proc/PID`. The walk only enters the processes of this node.
    pub(super) fn is_process_file(&self, logical_path: &Path) -> bool {
        let proc_subpath = logical_path.as_os_str().as_bytes().strip_prefix(b"/proc/");
        self.mount_kind(logical_path) == MountKind::Kernel
            && proc_subpath.is_some_and(|rest| rest.first().is_some_and(u8::is_ascii_digit) && rest.contains(&b'/'))
    }

    fn is_engine_file(&self, real_path: &Path) -> bool {
        path_contains(&self.cluster_dir.join(super::SYSTEM_DIR).join(&self.node_name), real_path)
    }
}
