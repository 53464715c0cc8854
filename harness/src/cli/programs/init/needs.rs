//! Determines the packages and the commands with which a CI runner prepares a project.

use std::collections::BTreeSet;

use netsplit_core::untrusted::shell_quote;
use netsplit_programs::application::images;
use netsplit_programs::config_types::ProgramCluster;

/// Programs that a command can name, and the packages that contain them.
const PROGRAM_PACKAGES: [(&str, &str); 11] = [
    ("python", "python-is-python3"),
    ("python3", "python3"),
    ("node", "nodejs"),
    ("npm", "npm"),
    ("java", "default-jdk-headless"),
    ("ruby", "ruby"),
    ("php", "php-cli"),
    ("elixir", "elixir"),
    ("etcd", "etcd-server"),
    ("memcached", "memcached"),
    ("go", "golang-go"),
];

/// For each language: the files that list its dependencies, each with the package and the command that install them.
/// The first file that exists wins, so lock files come first.
const BUILD_STEPS: [&[(&str, &str, &str)]; 4] = [
    &[
        ("uv.lock", "python3-venv", "python_tool uv sync --locked --compile-bytecode"),
        ("poetry.lock", "python3-venv", "python3 -m venv .venv && python_tool poetry install --no-root --compile"),
        ("pdm.lock", "python3-venv", "python3 -m venv .venv && python_tool pdm sync"),
        ("Pipfile.lock", "python3-venv", "python3 -m venv .venv && python_tool pipenv sync"),
        ("requirements.txt", "python3-venv", "python3 -m venv .venv && .venv/bin/pip install -r requirements.txt"),
        ("pyproject.toml", "python3-venv", "python3 -m venv .venv && .venv/bin/pip install ."),
    ],
    &[
        ("pnpm-lock.yaml", "npm", "npx --yes pnpm install --frozen-lockfile && npx --yes pnpm run --if-present build"),
        ("yarn.lock", "npm", "npx --yes corepack yarn install --frozen-lockfile && npm run build --if-present"),
        ("package-lock.json", "npm", "npm ci && npm run build --if-present"),
        ("package.json", "npm", "npm install && npm run build --if-present"),
    ],
    &[("go.mod", "golang-go", "go build -o bin/ ./...")],
    &[
        ("Cargo.lock", "build-essential", "cargo build --release --locked"),
        ("Cargo.toml", "build-essential", "cargo build --release"),
    ],
];

/// What a runner must install for a config.
#[derive(Default)]
pub(super) struct Needs {
    pub(super) packages: BTreeSet<&'static str>,
    pub(super) commands: Vec<String>,
    pub(super) unpackaged_images: Vec<String>,
}

impl Needs {
    pub(super) fn of(config: &ProgramCluster) -> Needs {
        let mut needs = Needs { packages: ["curl"].into(), ..Needs::default() };
        let mut dirs = BTreeSet::from(["."]);
        let mut words: Vec<&str> = config
            .all_commands()
            .flat_map(|command| command.iter().map(netsplit_programs::config_types::template::Template::as_str))
            .collect();
        for service in config.application.services.values() {
            let Some(image) = &service.image else {
                dirs.extend(service.mounts.values().map(String::as_str));
                words.extend(service.command.iter().map(String::as_str));
                continue;
            };
            match images::system_package(image) {
                Some(package) => needs.packages.extend([package]),
                None => needs.unpackaged_images.push(image.clone()),
            }
        }
        for program in words.iter().flat_map(|word| word.split_whitespace()).filter_map(|word| word.rsplit('/').next())
        {
            let package = PROGRAM_PACKAGES.iter().find(|(name, _)| *name == program).map(|(_, package)| *package);
            needs.packages.extend(package.or_else(|| images::system_package(program)));
        }
        for dir in dirs {
            let exists = |(file, ..): &&(&str, &str, &str)| config.config_dir().join(dir).join(file).is_file();
            for (_, package, command) in BUILD_STEPS.iter().filter_map(|steps| steps.iter().find(exists)) {
                needs.packages.insert(package);
                needs.commands.push(format!("(cd {} && {command})", shell_quote(dir)));
            }
        }
        needs
    }
}
