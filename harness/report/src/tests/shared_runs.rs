//! Runs that several tests read. Each run is simulated once.

use std::path::{Path, PathBuf};
use std::sync::LazyLock;

use crate::capsule::Capsule;
use crate::pipeline::Trial;
use crate::registry::Registry;
use crate::tests::failing_run::find_failing_run;

/// An unshrunk run in which a power loss destroys acknowledged writes.
pub(crate) static LOST_WRITES: LazyLock<Trial> =
    LazyLock::new(|| find_failing_run("redis-everysec", "set", "power-loss").0);

/// The directory and the run of each counterexample in `results/gallery`.
pub(crate) static GALLERY: LazyLock<Vec<(PathBuf, Trial)>> = LazyLock::new(|| {
    let gallery = Path::new(concat!(env!("CARGO_MANIFEST_DIR"), "/../../results/gallery"));
    let entries = gallery.read_dir().expect("the repository contains the gallery");
    let dirs = entries.map(|entry| entry.expect("the gallery is readable").path()).filter(|path| path.is_dir());
    dirs.map(|dir| (dir.clone(), replay(&dir))).collect()
});

fn replay(dir: &Path) -> Trial {
    let (_, case) = Capsule::read(&dir.join("capsule.json"), &Registry::builtin()).expect("the capsule is valid");
    Trial::run(case).expect("the run needs no external program")
}
