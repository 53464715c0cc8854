//! Evaluates a Dockerfile without running its commands, as described in Docker's "Dockerfile reference".

mod copy;
mod go_build;
mod instructions;
mod words;

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use copy::{Copy, Origin};
use go_build::GoBuild;
use instructions::{Instruction, split_first_word};
use words::Scope;

use crate::compose::diagnostic::did_you_mean;
use crate::compose::paths::{join, join_in_container};
use crate::compose::scalars::parse_duration;
use crate::compose::session::Session;
use crate::compose::{Build, HealthCheck, Location, Mounts, Port, Result, Variables, ports};

const KEYWORDS: &str = "ADD ARG CMD COPY ENTRYPOINT ENV EXPOSE FROM HEALTHCHECK LABEL MAINTAINER ONBUILD RUN SHELL \
    STOPSIGNAL USER VOLUME WORKDIR";

const MAX_STAGES: usize = 100;

/// The values that Docker gives to the predefined platform arguments on the machines that can run netsplit's engine.
const PLATFORM_ARGUMENTS: [(&str, &str); 3] = [("PLATFORM", "linux/amd64"), ("OS", "linux"), ("ARCH", "amd64")];

/// A file or a directory that Docker creates or downloads during a build, and that does not exist on this machine.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BuildOutput {
    /// The path at which a local build is expected to create it, if that path is known.
    pub local_path: Option<PathBuf>,
    /// The local directory of the Go package that it is compiled from, if it is a Go program.
    pub go_package: Option<PathBuf>,
    /// The location of the instruction that creates or copies it.
    pub location: Location,
}

/// The result of a build stage.
#[derive(Clone, Debug, Default)]
pub(crate) struct Image {
    /// The image from a registry that the stage is based on.
    pub(crate) base: String,
    pub(crate) environment: Variables,
    /// The working directory, which is empty if the Dockerfile does not set it.
    pub(crate) working_dir: String,
    pub(crate) entrypoint: Option<Vec<String>>,
    pub(crate) command: Option<Vec<String>>,
    pub(crate) ports: Vec<Port>,
    pub(crate) health_check: HealthCheck,
    pub(crate) stop_signal: Option<String>,
    pub(crate) mounts: Mounts,
    pub(crate) files: BTreeMap<String, String>,
    /// The paths of `WORKDIR` and `VOLUME`.
    pub(crate) directories: BTreeSet<String>,
    /// The paths that `RUN mkdir` creates.
    pub(crate) created_directories: BTreeSet<String>,
    pub(crate) missing_outputs: BTreeMap<String, BuildOutput>,
    /// The first location of each kind of instruction that is not evaluated.
    pub(crate) unused: BTreeMap<String, Location>,
    arguments: Variables,
    shell: Option<Vec<String>>,
    /// Whether `command` was set by the stage itself instead of its base.
    has_own_command: bool,
}

impl Image {
    /// Returns an image from a registry, whose settings are unknown.
    pub(crate) fn from_base(base: String) -> Image {
        Image { base, ..Image::default() }
    }
}

/// Reads the Dockerfile of `build`, and returns its target stage.
pub(crate) fn evaluate(build: &Build) -> Result<Image> {
    let context = build.context.as_deref().ok_or_else(|| {
        build.location.diagnostic("netsplit does not download a build context; clone it and use its local path")
    })?;
    let mut session = Session::default();
    let (text, start) = if let Some((text, key)) = &build.inline {
        (text.clone(), Location { line: key.line.map(|line| line + 1), ..key.clone() })
    } else {
        let path = join(context, &build.dockerfile);
        (session.read_file(&path, &build.location)?, Location::of_file(&path))
    };
    let (instructions, escape) = instructions::parse(&text, &start)?;
    let mut global = Image::default();
    for (suffix, value) in PLATFORM_ARGUMENTS {
        global.arguments.extend(["TARGET", "BUILD"].map(|prefix| (format!("{prefix}{suffix}"), value.to_owned())));
    }
    let mut evaluator = Evaluator { build, context, escape, global, stages: Vec::new(), session };
    let mut groups = instructions.chunk_by(|_, next| next.keyword != "FROM");
    while !evaluator.has_reached_target()
        && let Some(group) = groups.next()
    {
        evaluator.evaluate_group(group)?;
    }
    if let Some(target) = build.target.as_ref().filter(|_| !evaluator.has_reached_target()) {
        let suggestion = did_you_mean(target, &mut evaluator.stages.iter().map(|(name, _)| name.as_str()));
        return Err(build.location.diagnostic(format!("the Dockerfile has no stage `{target}`{suggestion}")));
    }
    let last_stage = evaluator.stages.pop().map(|(_, image)| image);
    last_stage.ok_or_else(|| start.diagnostic("the Dockerfile has no `FROM` instruction; add one"))
}

struct Evaluator<'a> {
    build: &'a Build,
    context: &'a Path,
    escape: char,
    /// Holds the arguments that are declared before the first stage.
    global: Image,
    /// The finished stages and their lowercase names. The name of an unnamed stage is empty.
    stages: Vec<(String, Image)>,
    session: Session,
}

impl Evaluator<'_> {
    fn has_reached_target(&self) -> bool {
        let last_stage = self.stages.last().zip(self.build.target.as_ref());
        last_stage.is_some_and(|((name, _), target)| name.eq_ignore_ascii_case(target))
    }

    fn scope<'i>(&self, image: &'i Image) -> Scope<'i> {
        Scope { environment: &image.environment, arguments: &image.arguments, escape: self.escape }
    }

    fn find_stage(&self, name: &str) -> Option<&Image> {
        self.stages.iter().find(|(stage_name, _)| stage_name.eq_ignore_ascii_case(name)).map(|(_, image)| image)
    }

    /// Evaluates one stage, or the instructions before the first stage.
    fn evaluate_group(&mut self, instructions: &[Instruction]) -> Result<()> {
        let (mut name, mut image) = (None, self.global.clone());
        for instruction in instructions {
            let keyword = &instruction.keyword;
            let error = |message: String| instruction.location.diagnostic(format!("`{keyword}`: {message}"));
            if keyword == "FROM" {
                let (stage_name, base) = self.start_stage(instruction).map_err(error)?;
                (name, image) = (Some(stage_name), base);
            } else if name.is_none() && keyword != "ARG" {
                return Err(error("only `ARG` can come before the first `FROM`; move this line down".to_owned()));
            } else {
                self.execute(instruction, &mut image).map_err(error)?;
            }
        }
        let Some(name) = name else {
            self.global = image;
            return Ok(());
        };
        for directory in image.directories.iter().rev() {
            image.mounts.mount_origin(directory);
        }
        self.stages.push((name, image));
        Ok(())
    }

    /// Returns the name and the initial state of the stage that a `FROM` instruction starts.
    fn start_stage(&self, instruction: &Instruction) -> Result<(String, Image), String> {
        if self.stages.len() >= MAX_STAGES {
            return Err(format!("the Dockerfile has more than {MAX_STAGES} stages; remove some"));
        }
        let (base, name) = match words::split(&instruction.arguments, self.escape)[..] {
            [base] => (base, ""),
            [base, keyword, name] if keyword.eq_ignore_ascii_case("as") => (base, name),
            _ => return Err("write `FROM IMAGE` or `FROM IMAGE AS NAME`".to_owned()),
        };
        let base = self.scope(&self.global).expand(base)?;
        let parent = self.find_stage(&base).filter(|_| !base.is_empty()).cloned();
        let image = parent.unwrap_or_else(|| Image::from_base(base));
        Ok((name.to_ascii_lowercase(), Image { has_own_command: false, ..image }))
    }

    fn execute(&mut self, instruction: &Instruction, image: &mut Image) -> Result<(), String> {
        let (arguments, scope) = (instruction.arguments.as_str(), self.scope(image));
        match instruction.keyword.as_str() {
            "ARG" => self.declare_arguments(arguments, image)?,
            "ENV" => {
                let variables = parse_environment(arguments, scope)?;
                self.session.charge(variables.values().map(String::len).sum())?;
                image.environment.extend(variables);
            }
            "WORKDIR" => {
                image.working_dir = join_in_container(&image.working_dir, &scope.expand(arguments)?);
                image.directories.insert(image.working_dir.clone());
            }
            "CMD" => (image.command, image.has_own_command) = (Some(parse_command(arguments, image)), true),
            "ENTRYPOINT" => {
                image.entrypoint = Some(parse_command(arguments, image));
                image.command = image.command.take().filter(|_| image.has_own_command);
            }
            "SHELL" => {
                image.shell = Some(serde_json::from_str(arguments).map_err(|_| "write the shell as a JSON list")?);
            }
            "EXPOSE" => {
                for word in scope.expand(arguments)?.split_whitespace() {
                    let ports = ports::parse_short_form(word).ok_or_else(|| format!("`{word}` is not a valid port"))?;
                    self.session.charge(ports.len() * 64)?;
                    image.ports.extend(ports);
                }
            }
            "VOLUME" => {
                let paths = scope.expand(arguments)?;
                let paths = paths.split(['[', ']', ',', ' ', '\t']).filter(|path| !path.is_empty());
                image.directories.extend(paths.map(|path| join_in_container("/", path)));
            }
            "STOPSIGNAL" => image.stop_signal = Some(scope.expand(arguments)?),
            "HEALTHCHECK" => image.health_check = parse_health_check(instruction, image)?,
            "COPY" | "ADD" => {
                let from = instruction.option("from").map(|name| self.scope(&self.global).expand(name)).transpose()?;
                let origin = from.map_or(Origin::Context, |name| {
                    let by_index = name.parse().ok().and_then(|index: usize| Some(&self.stages.get(index)?.1));
                    by_index.or_else(|| self.find_stage(&name)).map_or(Origin::External, Origin::Stage)
                });
                Copy::parse(instruction, self.context, scope)?.apply(origin, image)?;
            }
            "RUN" | "USER" | "ONBUILD" => {
                let directories = created_directories(instruction, scope);
                let builds = GoBuild::find_all(instruction, &image.working_dir, scope);
                image
                    .created_directories
                    .extend(directories.iter().map(|path| join_in_container(&image.working_dir, path)));
                for build in builds.iter().filter(|_| instruction.keyword == "RUN") {
                    build.apply(instruction, self.context, image);
                }
                image.unused.entry(instruction.keyword.clone()).or_insert_with(|| instruction.location.clone());
            }
            "LABEL" | "MAINTAINER" => {}
            keyword => {
                let suggestion = did_you_mean(keyword, &mut KEYWORDS.split(' '));
                return Err(format!(
                    "unknown instruction{suggestion}; to continue the previous line, end it with `\\`"
                ));
            }
        }
        Ok(())
    }

    fn declare_arguments(&mut self, arguments: &str, image: &mut Image) -> Result<(), String> {
        for word in words::split(arguments, self.escape) {
            let (name, default) = word.split_once('=').map_or((word, None), |(name, value)| (name, Some(value)));
            let default = default.map(|value| self.scope(image).expand(value)).transpose()?;
            let value = self.build.args.get(name).or(default.as_ref()).or(self.global.arguments.get(name));
            self.session.charge(value.map_or(0, String::len))?;
            image.arguments.extend(value.map(|value| (name.to_owned(), value.clone())));
        }
        Ok(())
    }
}

/// Returns the directories that a `RUN` instruction creates with `mkdir`, if their paths need no shell to evaluate.
fn created_directories(instruction: &Instruction, scope: Scope<'_>) -> Vec<String> {
    const MAX_DIRECTORIES: usize = 32;
    let is_plain =
        |path: &String| !path.is_empty() && path.chars().all(|next| next.is_alphanumeric() || "/._-".contains(next));
    let mut directories = Vec::new();
    for command in instruction.arguments.split([';', '&']).filter(|_| instruction.keyword == "RUN") {
        match split_first_word(command) {
            // Later relative paths are not relative to the working directory.
            ("cd", _) => break,
            ("mkdir", arguments) => {
                let paths = arguments
                    .split_whitespace()
                    .filter(|word| !word.starts_with(|c: char| c == '-' || c.is_ascii_digit()));
                directories
                    .extend(paths.take(MAX_DIRECTORIES).filter_map(|path| scope.expand(path).ok()).filter(is_plain));
            }
            _ => {}
        }
        if directories.len() >= MAX_DIRECTORIES {
            break;
        }
    }
    directories
}

/// Parses `NAME=value ...` or the older form `NAME value`.
fn parse_environment(arguments: &str, scope: Scope<'_>) -> Result<Variables, String> {
    let (first_word, rest) = split_first_word(arguments);
    if !first_word.contains('=') && !rest.is_empty() {
        return Ok(Variables::from([(scope.expand(first_word)?, scope.expand(rest)?)]));
    }
    let parse_assignment = |word: &str| {
        let (name, value) = word.split_once('=').ok_or_else(|| format!("`{word}` has no value; write `NAME=value`"))?;
        Ok((scope.expand(name)?, scope.expand(value)?))
    };
    words::split(arguments, scope.escape).into_iter().map(parse_assignment).collect()
}

/// Parses a command in exec form, which is a JSON list, or in shell form.
fn parse_command(text: &str, image: &Image) -> Vec<String> {
    serde_json::from_str(text).unwrap_or_else(|_| {
        let mut words = image.shell.clone().unwrap_or_else(|| vec!["/bin/sh".to_owned(), "-c".to_owned()]);
        words.push(text.to_owned());
        words
    })
}

fn parse_health_check(instruction: &Instruction, image: &Image) -> Result<HealthCheck, String> {
    let (kind, command) = split_first_word(&instruction.arguments);
    let command = match kind.to_ascii_uppercase().as_str() {
        "NONE" => Vec::new(),
        "CMD" => parse_command(command, image),
        _ => return Err("write `HEALTHCHECK CMD COMMAND` or `HEALTHCHECK NONE`".to_owned()),
    };
    let duration = |name: &str| {
        let parse = |text| parse_duration(text).ok_or_else(|| format!("`--{name}` needs a duration, such as `10s`"));
        instruction.option(name).map(parse).transpose()
    };
    let retries = instruction.option("retries").map(str::parse).transpose();
    Ok(HealthCheck {
        command: Some(command),
        interval: duration("interval")?,
        timeout: duration("timeout")?,
        retries: retries.map_err(|_| "`--retries` needs a whole number")?,
        start_period: duration("start-period")?,
        start_interval: duration("start-interval")?,
    })
}
