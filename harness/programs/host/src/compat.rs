//! Hidden aliases that keep the names of earlier releases compiling. New code should not use these names.

/// Old names of items in `crate::simulate::processes`.
pub(crate) mod in_simulate_processes {
    pub use crate::simulate::processes::ProgramError as NoPrograms;
}
