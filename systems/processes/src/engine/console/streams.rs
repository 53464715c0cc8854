//! Copies data between this process's standard streams and a command.
//!
//! The command never gets the real descriptors, because the engine changes the flags of the descriptors that programs
//! use. If the standard input and output are a terminal, the command gets a pseudoterminal. Otherwise it gets pipes.

use std::fs::File;
use std::io::{self, IsTerminal, Read, Write};
use std::os::fd::{AsFd, OwnedFd};
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::Duration;

use nix::errno::Errno;
use nix::libc;
use nix::poll::{PollFd, PollFlags, PollTimeout, poll};
use nix::pty::{OpenptyResult, openpty};
use nix::sys::stat::fstat;
use nix::sys::termios::{LocalFlags, SetArg, SpecialCharacterIndices, Termios, cfmakeraw, tcgetattr, tcsetattr};
use nix::unistd::{read, ttyname};

use crate::engine::sys;
use crate::engine::transfer::set_nonblocking;

/// The byte that Ctrl-] sends. It ends a command that ignores Ctrl-C.
const DETACH_KEY: u8 = 0x1d;

const BUFFER_BYTES: usize = 16 << 10;

/// Identifies an open file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct FileId {
    pub(super) device: u64,
    pub(super) inode: u64,
}

impl FileId {
    pub(super) fn of(fd: impl AsFd) -> Result<FileId, Errno> {
        fstat(fd).map(|stat| FileId { device: stat.st_dev, inode: stat.st_ino })
    }
}

/// The engine's ends of a command's standard streams. All of them are nonblocking.
#[derive(Debug)]
pub(super) struct Streams {
    /// The write end of the command's standard input, or `None` after the end of the input.
    input: Option<File>,
    /// The file that is the command's standard input.
    pub(super) input_id: FileId,
    /// The input that has been read but does not fit into `input` yet.
    pending_input: Vec<u8>,
    /// The read ends of the command's output. A stream is removed at its end.
    outputs: Vec<Output>,
    terminal: Option<Terminal>,
}

#[derive(Debug)]
struct Output {
    reader: File,
    is_stderr: bool,
}

/// A command's pseudoterminal. The real terminal is in raw mode until this value is dropped.
#[derive(Debug)]
struct Terminal {
    /// The command's side. Reading the other side would fail if no process had this side open.
    slave: OwnedFd,
    path: Option<PathBuf>,
    original_settings: Termios,
}

impl Drop for Terminal {
    fn drop(&mut self) {
        // This fails only if the terminal is gone.
        let _ = tcsetattr(io::stdin(), SetArg::TCSANOW, &self.original_settings);
    }
}

/// The result of [`Streams::relay`].
#[derive(Debug, Default)]
pub(super) struct Activity {
    pub(super) has_moved_data: bool,
    /// The signals for the terminal's foreground process group.
    pub(super) signals: Vec<i32>,
    /// The signal that describes why the command must end, if the user has left or its output is closed.
    pub(super) ending_signal: Option<i32>,
}

impl Streams {
    /// Creates the streams, and returns them with the command's standard input, output and error.
    pub(super) fn open() -> io::Result<(Streams, [Stdio; 3])> {
        let mut outputs = Vec::new();
        let mut add_output = |reader: OwnedFd, is_stderr| {
            set_nonblocking(&reader, true).map(|()| outputs.push(Output { reader: reader.into(), is_stderr }))
        };
        let (input, stdin, stdout, terminal) = if io::stdin().is_terminal() && io::stdout().is_terminal() {
            let (master, terminal) = Terminal::open()?;
            add_output(master.try_clone()?, false)?;
            (master, terminal.slave.try_clone()?, terminal.slave.try_clone()?, Some(terminal))
        } else {
            let ((stdin, input), (output, stdout)) = (io::pipe()?, io::pipe()?);
            add_output(output.into(), false)?;
            (input.into(), stdin.into(), stdout.into(), None)
        };
        let stderr = if terminal.is_some() && io::stderr().is_terminal() {
            stdout.try_clone()?
        } else {
            let (output, stderr) = io::pipe()?;
            add_output(output.into(), true)?;
            stderr.into()
        };
        set_nonblocking(&input, true)?;
        let (input, input_id) = (Some(input.into()), FileId::of(&stdin)?);
        let streams = Streams { input, input_id, pending_input: Vec::new(), outputs, terminal };
        Ok((streams, [stdin, stdout, stderr].map(Stdio::from)))
    }

    pub(super) fn terminal_path(&self) -> Option<&Path> {
        self.terminal.as_ref()?.path.as_deref()
    }

    /// Copies the data that is available in both directions. If there is none, waits for up to `max_wait`.
    pub(super) fn relay(&mut self, max_wait: Duration) -> io::Result<Activity> {
        let mut activity = Activity::default();
        if self.terminal.as_ref().is_some_and(|terminal| sys::copy_window_size(&io::stdin(), &terminal.slave)) {
            activity.signals.push(libc::SIGWINCH);
        }
        if self.wait(max_wait)? {
            self.read_input(&mut activity);
        }
        self.write_input(&mut activity);
        self.copy_output(&mut activity)?;
        Ok(activity)
    }

    /// Copies the remaining output of a command that has exited.
    pub(super) fn drain(&mut self) -> io::Result<()> {
        loop {
            let mut activity = Activity::default();
            self.copy_output(&mut activity)?;
            if !activity.has_moved_data || activity.ending_signal.is_some() {
                return Ok(());
            }
        }
    }

    /// Waits until data can be copied. Returns whether this process's standard input should be read.
    fn wait(&self, max_wait: Duration) -> io::Result<bool> {
        let stdin = io::stdin();
        // A terminal is always read, so that Ctrl-C works when the command does not consume its input.
        let wants_input = self.input.is_some() && (self.pending_input.is_empty() || self.terminal.is_some());
        let blocked_input = self.input.as_ref().filter(|_| !self.pending_input.is_empty());
        let mut poll_fds = Vec::new();
        poll_fds.extend(wants_input.then(|| PollFd::new(stdin.as_fd(), PollFlags::POLLIN)));
        poll_fds.extend(blocked_input.map(|input| PollFd::new(input.as_fd(), PollFlags::POLLOUT)));
        poll_fds.extend(self.outputs.iter().map(|output| PollFd::new(output.reader.as_fd(), PollFlags::POLLIN)));
        match poll(&mut poll_fds, PollTimeout::try_from(max_wait).unwrap_or(PollTimeout::MAX)) {
            Ok(_) => Ok(wants_input && poll_fds[0].any().unwrap_or(true)),
            Err(Errno::EINTR) => Ok(false),
            Err(errno) => Err(errno.into()),
        }
    }

    fn read_input(&mut self, activity: &mut Activity) {
        let mut buffer = [0; BUFFER_BYTES];
        let bytes = match read(io::stdin(), &mut buffer) {
            Ok(count @ 1..) => &buffer[..count],
            Err(Errno::EINTR | Errno::EAGAIN) => return,
            Ok(_) | Err(_) => {
                (self.input, activity.has_moved_data) = (None, true);
                activity.ending_signal = self.terminal.is_some().then_some(libc::SIGHUP);
                return;
            }
        };
        if let Some(terminal) = &self.terminal {
            activity.ending_signal = bytes.contains(&DETACH_KEY).then_some(libc::SIGKILL);
            activity.signals.extend(terminal.signals_for(bytes));
        }
        self.pending_input.extend_from_slice(bytes);
    }

    fn write_input(&mut self, activity: &mut Activity) {
        let Some(input) = self.input.as_mut().filter(|_| !self.pending_input.is_empty()) else { return };
        match input.write(&self.pending_input) {
            Ok(count) => {
                self.pending_input.drain(..count);
                activity.has_moved_data = true;
            }
            Err(error) if error.kind() == io::ErrorKind::WouldBlock => {}
            // The command has closed its standard input.
            Err(_) => self.input = None,
        }
    }

    fn copy_output(&mut self, activity: &mut Activity) -> io::Result<()> {
        let mut buffer = [0; BUFFER_BYTES];
        for mut output in std::mem::take(&mut self.outputs) {
            let bytes = match output.reader.read(&mut buffer) {
                Ok(count @ 1..) => &buffer[..count],
                Err(error) if error.kind() == io::ErrorKind::WouldBlock => &[],
                Ok(_) | Err(_) => continue,
            };
            let destination: &mut dyn Write = if output.is_stderr { &mut io::stderr() } else { &mut io::stdout() };
            match destination.write_all(bytes).and_then(|()| destination.flush()) {
                Err(error) if error.kind() == io::ErrorKind::BrokenPipe => activity.ending_signal = Some(libc::SIGPIPE),
                result => result?,
            }
            activity.has_moved_data |= !bytes.is_empty();
            self.outputs.push(output);
        }
        Ok(())
    }
}

impl Terminal {
    /// Creates a pseudoterminal like the real terminal, and puts the real terminal in raw mode. Returns the master side
    /// too.
    fn open() -> Result<(OwnedFd, Terminal), Errno> {
        let original_settings = tcgetattr(io::stdin())?;
        let OpenptyResult { master, slave } = openpty(None, &original_settings)?;
        sys::copy_window_size(&io::stdin(), &slave);
        let mut raw_settings = original_settings.clone();
        cfmakeraw(&mut raw_settings);
        tcsetattr(io::stdin(), SetArg::TCSANOW, &raw_settings)?;
        Ok((master, Terminal { path: ttyname(&slave).ok(), slave, original_settings }))
    }

    /// Returns the signals that the keys in `bytes` generate with the command's current terminal settings.
    fn signals_for(&self, bytes: &[u8]) -> Vec<i32> {
        let Ok(settings) = tcgetattr(&self.slave) else { return Vec::new() };
        let keys = [(SpecialCharacterIndices::VINTR, libc::SIGINT), (SpecialCharacterIndices::VQUIT, libc::SIGQUIT)];
        let signal_if_pressed = |(index, signal): (SpecialCharacterIndices, i32)| {
            let key = settings.control_chars[index as usize];
            let is_enabled = settings.local_flags.contains(LocalFlags::ISIG) && key != libc::_POSIX_VDISABLE;
            (is_enabled && bytes.contains(&key)).then_some(signal)
        };
        keys.into_iter().filter_map(signal_if_pressed).collect()
    }
}
