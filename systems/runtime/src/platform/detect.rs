//! Identifies the host's operating system, its CPU architecture and any user-mode emulator.

use std::env::consts::{ARCH, OS};
use std::process::{Command, Stdio};
use std::sync::LazyLock;
use std::{fmt, fs};

/// The platform that this process runs on.
///
/// ```
/// let platform = netsplit_runtime::platform::Platform::current();
/// if !platform.supports_engine() {
///     eprintln!("real programs cannot be traced on {platform}");
/// }
/// ```
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Platform {
    os: &'static str,
    arch: &'static str,
    emulator: Option<Emulator>,
}

/// A user-mode emulator. These lack the ptrace and seccomp support that the engine needs, unlike a full virtual
/// machine.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Emulator {
    /// Apple's Rosetta, on macOS or in a Linux container on Apple silicon.
    Rosetta,
    /// QEMU's user mode, which Docker uses to run images of another architecture.
    QemuUser,
}

impl Platform {
    /// Returns the current platform. It is detected once per process.
    pub fn current() -> Platform {
        static CURRENT: LazyLock<Platform> =
            LazyLock::new(|| Platform { os: OS, arch: ARCH, emulator: Emulator::detect() });
        *CURRENT
    }

    /// Returns whether an `Engine` can be created. Starting a program can still fail with
    /// [`Error::TracingForbidden`](super::Error::TracingForbidden).
    pub fn supports_engine(self) -> bool {
        (self.os, self.arch, self.emulator) == ("linux", "x86_64", None)
    }

    /// Returns whether a `RealTime` cluster can be created. It needs Unix signals and process
    /// groups.
    pub fn supports_real_time(self) -> bool {
        self.os != "windows"
    }
}

impl Emulator {
    fn detect() -> Option<Emulator> {
        match OS {
            "linux" => {
                // Emulators make `/proc/self/exe` point to the guest program. The thread's link shows the executable
                // that the kernel actually runs.
                let executable = fs::read_link("/proc/thread-self/exe").ok();
                let executable =
                    executable.filter(|thread_exe| fs::read_link("/proc/self/exe").ok().as_ref() != Some(thread_exe));
                let name = executable.as_ref().and_then(|path| path.file_name()?.to_str());
                Emulator::detect_on_linux(name, &fs::read_to_string("/proc/cpuinfo").unwrap_or_default())
            }
            "macos" if ARCH == "x86_64" => {
                let mut sysctl = Command::new("/usr/sbin/sysctl");
                let output = sysctl.args(["-n", "sysctl.proc_translated"]).stdin(Stdio::null()).output().ok()?;
                (output.stdout.trim_ascii() == b"1").then_some(Emulator::Rosetta)
            }
            _ => None,
        }
    }

    /// Recognizes an emulator by the file name of the program that interprets this process, or by the contents of
    /// `/proc/cpuinfo`.
    fn detect_on_linux(interpreter: Option<&str>, cpuinfo: &str) -> Option<Emulator> {
        let interpreter = interpreter.unwrap_or_default();
        let has_apple_cpu = cpuinfo.lines().any(|line| line.starts_with("vendor_id") && line.contains("VirtualApple"));
        if interpreter.contains("qemu") {
            Some(Emulator::QemuUser)
        } else {
            (interpreter.contains("rosetta") || has_apple_cpu).then_some(Emulator::Rosetta)
        }
    }
}

impl fmt::Display for Platform {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let arch = match self.arch {
            "x86_64" => "x86-64",
            "aarch64" => "arm64",
            other => other,
        };
        let os = match self.os {
            "linux" => "Linux",
            "macos" => "macOS",
            "windows" => "Windows",
            other => other,
        };
        write!(f, "{arch} {os}")?;
        self.emulator.map_or(Ok(()), |emulator| write!(f, " emulated by {emulator}"))
    }
}

impl fmt::Display for Emulator {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Emulator::Rosetta => "Rosetta",
            Emulator::QemuUser => "qemu-user",
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn recognizes_user_mode_emulators_but_not_virtual_machines() {
        let intel_cpuinfo = "processor\t: 0\nvendor_id\t: GenuineIntel\n";
        let vm_cpuinfo = "vendor_id\t: AuthenticAMD\nmodel name\t: QEMU Virtual CPU version 2.5+\n";
        for (interpreter, cpuinfo, expected) in [
            (None, intel_cpuinfo, None),
            (None, vm_cpuinfo, None),
            (Some("qemu-x86_64-static"), intel_cpuinfo, Some(Emulator::QemuUser)),
            (Some("rosetta"), "", Some(Emulator::Rosetta)),
            (None, "processor\t: 0\nvendor_id\t: VirtualApple\n", Some(Emulator::Rosetta)),
        ] {
            assert_eq!(Emulator::detect_on_linux(interpreter, cpuinfo), expected, "{interpreter:?}, {cpuinfo:?}");
        }
    }

    #[test]
    fn only_native_x86_64_linux_supports_the_engine() {
        for (os, arch, emulator, display_name, supports_engine, supports_real_time) in [
            ("linux", "x86_64", None, "x86-64 Linux", true, true),
            ("linux", "x86_64", Some(Emulator::Rosetta), "x86-64 Linux emulated by Rosetta", false, true),
            ("linux", "aarch64", None, "arm64 Linux", false, true),
            ("macos", "aarch64", None, "arm64 macOS", false, true),
            ("windows", "x86_64", None, "x86-64 Windows", false, false),
        ] {
            let platform = Platform { os, arch, emulator };
            assert_eq!(platform.to_string(), display_name);
            assert_eq!(
                (platform.supports_engine(), platform.supports_real_time()),
                (supports_engine, supports_real_time),
                "{display_name}"
            );
        }
    }
}
