//! Runs that several tests read. Each run is simulated once.

use std::path::{Path, PathBuf};
use std::sync::LazyLock;

use crate::capsule::{Capsule, OutputFiles};
use crate::judge::attribution::Change;
use crate::plan::case::Case;
use crate::registry::Registry;
use crate::report::tests::failing_run::find_failing_run;
use crate::trial::Trial;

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

/// The report of a run in [`GALLERY`]. A report runs experiments, which cost more than the run itself.
pub(crate) struct GalleryReport {
    pub(crate) trial: &'static Trial,
    pub(crate) page: String,
    pub(crate) markdown_files: OutputFiles,
    pub(crate) summary_labels: Vec<&'static str>,
    /// The control of the experiment, if a setting explains the anomaly.
    pub(crate) setting_control: Option<Case>,
}

pub(crate) static GALLERY_REPORTS: LazyLock<Vec<GalleryReport>> =
    LazyLock::new(|| GALLERY.iter().map(|(_, trial)| render(trial)).collect());

fn render(trial: &'static Trial) -> GalleryReport {
    let report = super::saved_report(trial);
    let context = report.context();
    let by_setting = context.attribution.filter(|attribution| matches!(attribution.change, Change::Setting { .. }));

    GalleryReport {
        trial,
        page: crate::report::page::html(&context),
        markdown_files: crate::report::markdown::files(&context),
        summary_labels: crate::report::plain_summary(&context).into_iter().map(|(label, _)| label).collect(),
        setting_control: by_setting.map(|attribution| attribution.control.case.clone()),
    }
}

fn replay(dir: &Path) -> Trial {
    let (_, case) = Capsule::read(&dir.join("capsule.json"), &Registry::builtin()).expect("the capsule is valid");
    Trial::run(case).expect("the run needs no external program")
}
