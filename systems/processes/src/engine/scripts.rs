//! Executes programs and scripts that the kernel would not find on its own, because they are in the node's private file
//! system.
//!
//! The kernel copies the path that it executes to the new stack, where its length shifts every address. The engine
//! therefore executes a symbolic link whose path is the same in every run and in every checkout.

use std::ffi::OsStr;
use std::fs::{self, File};
use std::io::{self, Read};
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};

use nix::errno::Errno;
use nix::libc;
use nix::unistd::{AccessFlags, access};
use syscalls::Sysno as S;

use crate::engine::vfs::{FinalLink, ResolvedPath, SYSTEM_DIR, to_errno};
use crate::engine::{Action, Call, CallResult, Engine, Node};
use crate::program::NODE_DIR_PATH;

/// The kernel reads this many bytes of a script's first line.
const MAX_SHEBANG_BYTES: u64 = 256;

/// The maximum number of interpreters that are scripts themselves, as in Linux.
const MAX_INTERPRETER_DEPTH: usize = 5;

/// The directory of the symbolic links, inside the node's system directory.
const PROGRAM_LINKS_DIR: &str = "programs";

/// The path and arguments that the kernel needs to execute a program.
pub(crate) struct ExecPlan {
    pub(crate) path: Vec<u8>,
    /// For a script, these replace `argv[0]`: the interpreter, its optional argument, and the script.
    pub(crate) interpreter_arguments: Vec<Vec<u8>>,
}

impl Engine {
    pub(crate) fn handle_execve(&mut self, call: &Call) -> CallResult {
        let [pathname, argv, ..] = call.args;
        let path = call.memory().read_c_string(pathname)?;
        let resolve = |path: &[u8]| self.resolve(call, libc::AT_FDCWD, path, FinalLink::Follow);
        let Some(exec_plan) = self.nodes[call.node.0].plan_exec(&path, resolve)? else {
            return Ok(Action::PassToKernel);
        };
        let mut original_arguments = Vec::new();
        while argv != 0 && !exec_plan.interpreter_arguments.is_empty() {
            match call.memory().read_u64(argv + 8 * original_arguments.len() as u64)? {
                0 => break,
                argument => original_arguments.push(argument),
            }
        }
        let original_arguments = original_arguments.get(1..).unwrap_or_default();
        let length = encode_exec_arguments(&exec_plan, original_arguments, 0).0.len();
        let scratch_address = self.scratch_memory(call, length)?;
        let (bytes, path_address) = encode_exec_arguments(&exec_plan, original_arguments, scratch_address);
        call.memory().write(scratch_address, &bytes)?;
        let argv = if exec_plan.interpreter_arguments.is_empty() { argv } else { scratch_address };
        Ok(call.pass_with_args(|args| (args[0], args[1]) = (path_address, argv)))
    }

    /// Returns the address of unused memory in the program. Only very long argument lists need a new mapping.
    fn scratch_memory(&mut self, call: &Call, length: usize) -> CallResult<u64> {
        if let Ok(address) = self.node(call).clock.try_write_scratch(&vec![0; length]) {
            return Ok(address);
        }
        let (protection, flags) = (libc::PROT_READ | libc::PROT_WRITE, libc::MAP_PRIVATE | libc::MAP_ANONYMOUS);
        let arguments = [0, length as u64, protection as u64, flags as u64, u64::MAX, 0];
        let address = self.inject_syscall(call, S::mmap, &arguments)?;
        u64::try_from(address).map_err(|_| Errno::E2BIG.into())
    }
}

/// Lays out an `argv` array, its strings and the path for memory that starts at `base_address`. Also returns the
/// address of the path.
fn encode_exec_arguments(exec_plan: &ExecPlan, original_arguments: &[u64], base_address: u64) -> (Vec<u8>, u64) {
    let strings_start =
        base_address + 8 * (exec_plan.interpreter_arguments.len() + original_arguments.len() + 1) as u64;
    let (mut pointers, mut strings) = (Vec::new(), Vec::new());
    for argument in &exec_plan.interpreter_arguments {
        pointers.push(strings_start + strings.len() as u64);
        strings.extend(argument.iter().chain(&[0]));
    }
    pointers.extend(original_arguments.iter().chain(&[0]));
    let path_address = strings_start + strings.len() as u64;
    strings.extend(exec_plan.path.iter().chain(&[0]));
    (pointers.iter().flat_map(|pointer| pointer.to_le_bytes()).chain(strings).collect(), path_address)
}

impl Node {
    /// Plans the launch of a program that the engine starts. `start_dir` is the real path of its working directory.
    pub(crate) fn plan_initial_exec(&self, path: &Path, start_dir: &Path) -> Result<Option<ExecPlan>, Errno> {
        self.plan_exec(path.as_os_str().as_bytes(), |path| self.resolve_before_start(start_dir, path))
    }

    /// Resolves a program and its interpreters. Returns `None` if the kernel can find all of them without help.
    fn plan_exec(
        &self,
        path: &[u8],
        resolve: impl Fn(&[u8]) -> Result<ResolvedPath, Errno>,
    ) -> Result<Option<ExecPlan>, Errno> {
        let mut file = resolve(path)?;
        let mut needs_rewrite = file.needs_rewrite();
        let mut interpreter_arguments = Vec::new();
        for depth in 0.. {
            let Some(mut interpreter_line) = read_interpreter_line(&file) else { break };
            if depth == MAX_INTERPRETER_DEPTH {
                return Err(Errno::ELOOP);
            }
            if depth == 0 {
                interpreter_arguments.push(path.to_vec());
            }
            interpreter_line[0] = self.files.visible_interpreter(&file.logical_path, &interpreter_line[0]);
            file = resolve(&interpreter_line[0])?;
            needs_rewrite |= file.needs_rewrite();
            interpreter_arguments.splice(..0, interpreter_line);
        }
        if !needs_rewrite {
            return Ok(None);
        }
        let path = match Path::new(OsStr::from_bytes(path)).file_name() {
            Some(name) if file.is_regular_file() => self.link_program(name, &file.path()).map_err(to_errno)?,
            // The kernel reports why this is not a program.
            _ => file.path(),
        };
        Ok(Some(ExecPlan { path: path.into_os_string().into_encoded_bytes(), interpreter_arguments }))
    }

    /// Creates the symbolic link to execute, and returns the path by which the program reaches it. The link's name
    /// becomes the process name.
    fn link_program(&self, name: &OsStr, target: &Path) -> io::Result<PathBuf> {
        let directory = self.system_dir().join(PROGRAM_LINKS_DIR);
        let link = directory.join(name);
        match fs::read_link(&link) {
            Ok(current_target) if current_target == target => {}
            Ok(_) => fs::remove_file(&link).and_then(|()| symlink(target, &link))?,
            Err(_) => fs::create_dir_all(directory).and_then(|()| symlink(target, &link))?,
        }
        Ok(self.short_system_path().join(PROGRAM_LINKS_DIR).join(name))
    }

    /// Resolves the path of a link created by `link_program`. A program can obtain that path from
    /// `getauxval(AT_EXECFN)`.
    pub(crate) fn resolve_program_link(&self, path: &[u8]) -> Option<ResolvedPath> {
        let path = Path::new(OsStr::from_bytes(path.starts_with(NODE_DIR_PATH.as_bytes()).then_some(path)?));
        let name = path.strip_prefix(self.short_system_path().join(PROGRAM_LINKS_DIR)).ok()?;
        let target = fs::read_link(self.system_dir().join(PROGRAM_LINKS_DIR).join(name)).ok()?;
        Some(self.files.resolve_logical(self.files.logical_path(&target).0))
    }

    /// Returns a path to the node's system directory that is short, is the same in every run, and works in the node's
    /// processes.
    pub(crate) fn short_system_path(&self) -> PathBuf {
        Path::new(NODE_DIR_PATH).join("..").join(SYSTEM_DIR).join(&self.machine.name)
    }
}

/// Returns the interpreter of an executable script, followed by its argument if there is one. See `execve(2)`.
fn read_interpreter_line(file: &ResolvedPath) -> Option<Vec<Vec<u8>>> {
    let path = file.is_regular_file().then(|| file.path())?;
    let mut first_bytes = Vec::new();
    File::open(&path).ok()?.take(MAX_SHEBANG_BYTES).read_to_end(&mut first_bytes).ok()?;
    let line = first_bytes.strip_prefix(b"#!")?.split(|&byte| byte == b'\n' || byte == 0).next()?;
    access(&path, AccessFlags::X_OK).ok()?;
    let line = trim_blanks(line);
    let (interpreter, argument) = line.split_at(line.iter().position(|&byte| is_blank(byte)).unwrap_or(line.len()));
    let parts = [interpreter, trim_blanks(argument)].into_iter().filter(|part| !part.is_empty());
    (!interpreter.is_empty()).then(|| parts.map(<[u8]>::to_vec).collect())
}

fn is_blank(byte: u8) -> bool {
    byte == b' ' || byte == b'\t'
}

fn trim_blanks(text: &[u8]) -> &[u8] {
    let start = text.iter().position(|&byte| !is_blank(byte)).unwrap_or(text.len());
    let end = text.iter().rposition(|&byte| !is_blank(byte)).map_or(start, |last| last + 1);
    &text[start..end]
}
