//! Checks whether this machine can run real programs.

use netsplit_processes::{Bounds, Engine, Error, Machine, Platform, Program};

use super::ProgramError;

/// Fails if the platform does not support the engine. Call this before looking for a program, because installing the
/// program would not help.
pub fn require_engine() -> Result<(), ProgramError> {
    if Platform::current().supports_engine() { Ok(()) } else { Err(Error::WrongSystem.into()) }
}

/// Fails if the platform does not support `--real-time`.
pub(super) fn require_real_time() -> Result<(), ProgramError> {
    if Platform::current().supports_real_time() { Ok(()) } else { Err(Error::WrongSystem.into()) }
}

/// Runs a trivial program under the engine, which reveals whether ptrace is allowed.
pub fn probe_engine() -> Result<(), ProgramError> {
    require_engine()?;
    let directory = tempfile::tempdir().map_err(|error| ProgramError::Folder(error.to_string()))?;
    let mut engine = Engine::new(0, directory.path(), Bounds::default())?;
    let node = engine.add_node(Machine { name: "n1".into(), address: [10, 0, 0, 1].into() })?;
    engine.start(node, &Program::new("/bin/sh").args(["-c", ":"]))?;
    engine.run()?;
    Ok(())
}
