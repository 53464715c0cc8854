//! Explains why a service cannot run on this machine, and suggests a fix.

use crate::compose::{Diagnostic, Service, paths};

use super::program::MissingProgram;
use super::settings::Override;
use super::{display_path, override_header};
use crate::application::images;

/// Parts of the names of images for administration and monitoring. An application works without these tools.
const TOOL_NAMES: &str = "admin backup cadvisor commander dozzle exporter flower grafana insight mongo-express pgweb \
    portainer prometheus swagger watchtower -ui";

/// Parts of the names of mail catchers and tracing services. An application usually works without them, even if it
/// lists them in `depends_on`.
const SINK_NAMES: &str = "inbucket jaeger mailcatcher maildev mailhog mailpit opentelemetry otel smtp4dev zipkin";

/// The way to run the code of an image that someone else has built.
pub(super) const CHECKOUT_ADVICE: &str = "to run the code of a prebuilt image, check out its source, install its \
    dependencies, and set `working_dir` to the checkout and `command` to its server";

/// Parts of the names of images that work together with a database and are not that database.
const COMPANION_NAMES: &str = "cluster postgrest proxy router sentinel";

/// The reason why a service cannot run on this machine.
#[derive(Debug)]
#[non_exhaustive]
pub struct Failure {
    /// The location of the problem and its fix.
    pub error: Diagnostic,
    /// The override that most likely solves the problem, if there is an obvious one.
    pub likely_fix: Option<LikelyFix>,
}

/// An override for a service whose image is not supported.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LikelyFix {
    /// The service is a tool that the application does not need, so it can be skipped.
    Skip,
    /// The image appears to be a variant of this supported image.
    UseImage(&'static str),
}

impl From<Diagnostic> for Failure {
    fn from(error: Diagnostic) -> Failure {
        Failure { error, likely_fix: None }
    }
}

/// A service whose command cannot run.
pub(super) struct BrokenService<'a> {
    pub(super) name: &'a str,
    pub(super) definition: &'a Service,
    pub(super) table: &'a Override,
    pub(super) image: &'a str,
    /// Whether another service depends on the service.
    pub(super) is_dependency: bool,
}

impl BrokenService<'_> {
    pub(super) fn explain(&self, missing: &MissingProgram) -> Failure {
        let (name, image, has_override) = (self.name, self.image, self.table.command.is_some());
        let is_image_only = self.definition.build.is_none() && !has_override && !missing.is_runtime_image;
        let likely_fix = self.find_likely_fix().filter(|_| is_image_only);
        let problem = match (&missing.program, &missing.build_output) {
            _ if is_image_only => format!(
                "netsplit does not run containers, and it has no replacement for the image `{image}` (only for {})",
                images::supported_names().join(", ")
            ),
            (None, _) => format!("it has no command, and the default command of the image `{image}` is unknown"),
            (Some(program), Some(path)) => format!(
                "`{program}` is created by the Docker build, which netsplit does not run; build it locally as `{}`{}",
                display_path(path),
                (missing.go_package.as_deref())
                    .map_or_default(|directory| format!(" from the Go package in `{}`", display_path(directory)))
            ),
            (Some(program), None) => format!(
                "`{program}` was not found in the project, the active virtualenv or the PATH; netsplit does not run \
                 the Docker build, so install the program and the project's dependencies locally"
            ),
        };
        let setting = match likely_fix {
            Some(LikelyFix::UseImage(replacement)) => format!("`image = \"{replacement}\"`"),
            Some(LikelyFix::Skip) | None => "a local `command`".to_owned(),
        };
        let fix = format!("add {} to the config, with {setting} or with `skip = true`", override_header(name));
        let message = match &missing.program {
            _ if has_override => problem,
            Some(_) if !is_image_only => format!("{problem}; alternatively, {fix}"),
            _ if is_image_only && likely_fix.is_none() => format!("{problem}; {fix}; {CHECKOUT_ADVICE}"),
            _ => format!("{problem}; {fix}"),
        };
        let location = if has_override { &self.table.location } else { &self.definition.location };
        Failure { error: location.diagnostic(format!("service `{name}` cannot run: {message}")), likely_fix }
    }

    fn find_likely_fix(&self) -> Option<LikelyFix> {
        let image_name = paths::file_name(self.image).split([':', '@']).next().unwrap_or_default();
        let contains_any = |parts: &str| parts.split(' ').any(|part| image_name.contains(part));
        if SINK_NAMES.split(' ').any(|name| self.image.split(['/', ':', '-']).any(|word| word.starts_with(name))) {
            return Some(LikelyFix::Skip);
        }
        if contains_any(TOOL_NAMES) {
            return (!self.is_dependency).then_some(LikelyFix::Skip);
        }
        // An image that is based on nginx contains its own configuration, which is not available here.
        let similar = images::supported_names().into_iter().find(|name| *name != "nginx" && image_name.contains(*name));
        similar.filter(|_| !contains_any(COMPANION_NAMES)).map(LikelyFix::UseImage)
    }
}
