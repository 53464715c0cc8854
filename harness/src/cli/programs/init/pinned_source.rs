//! Pins the revision of netsplit that a pipeline installs and caches.

use std::path::Path;

use netsplit_core::commits;
use netsplit_core::untrusted::shell_quote;

use crate::cli::dependency::Dependency;

const ADVICE: &str =
    "the pipeline must install netsplit from a Git URL or from a directory in this repository; pass --netsplit URL";

/// The source of netsplit, as shell code.
pub(super) struct PinnedSource {
    /// The arguments with which `cargo install` finds netsplit. They can refer to `$revision`.
    pub(super) arguments: String,
    /// The value of `$revision`.
    pub(super) revision: String,
    /// Whether the revision is that of this binary, which the chosen repository may lack.
    pub(super) is_assumed: bool,
}

impl PinnedSource {
    /// Resolves the value of `--netsplit` for the repository at `root`.
    pub(super) fn new(source: Option<&str>, root: &Path) -> Result<PinnedSource, String> {
        let dependency =
            source.map_or_else(|| Dependency::detect().map_err(|_| ADVICE.to_owned()), Dependency::parse)?;
        Ok(match dependency {
            Dependency::Path(dir) => {
                let dir = dir.strip_prefix(root).map_err(|_| ADVICE)?;
                let workspace = shell_quote(&format!("HEAD:{}", dir.parent().unwrap_or(dir).display()));
                PinnedSource {
                    arguments: format!("--path {}", shell_quote(&dir.display().to_string())),
                    revision: format!("$(git rev-parse {workspace})"),
                    is_assumed: false,
                }
            }
            Dependency::Registry(version) => PinnedSource {
                arguments: r#"--version "$revision" netsplit"#.to_owned(),
                revision: shell_quote(&version),
                is_assumed: false,
            },
            Dependency::Git { url, git_ref } => {
                let (url, revision) = match url.split_once('#') {
                    Some((url, revision)) => (url, Some(revision.to_owned())),
                    None => (url.as_str(), git_ref.map(|(_, name)| name)),
                };
                PinnedSource {
                    arguments: format!(r#"--git {} --rev "$revision" netsplit"#, shell_quote(url)),
                    is_assumed: revision.is_none(),
                    revision: shell_quote(&revision.unwrap_or_else(own_revision)),
                }
            }
        })
    }
}

/// Returns the commit of this binary's source, or else the tag of its version.
fn own_revision() -> String {
    let revision = match Dependency::detect() {
        Ok(Dependency::Git { git_ref, .. }) => git_ref.map(|(_, name)| name),
        Ok(Dependency::Path(dir)) => {
            commits::current_commit(&dir).as_deref().and_then(commits::parse_hash).map(str::to_owned)
        }
        Ok(Dependency::Registry(_)) | Err(_) => None,
    };
    revision.unwrap_or_else(|| format!("v{}", env!("CARGO_PKG_VERSION")))
}
