//! Tests the errors and warnings for mistakes in a project, and the limits on its size.

use std::fmt::Write as _;

use crate::compose::{Options, Project, Restart};

use super::Directory;

/// Asserts that loading `files` fails at the given file and line, with a message that contains `expected`.
#[track_caller]
fn assert_error(files: &[(&str, &str)], file: &str, line: usize, expected: &str) {
    let directory = Directory::new(files);
    let error = directory.load().expect_err("the project is invalid");
    assert!(error.message.contains(expected), "{error}");
    assert_eq!((&error.location.file, error.location.line), (&directory.path(file), Some(line)), "{error}");
}

#[test]
fn a_mistake_in_a_setting_is_reported_at_its_line() {
    for (setting, expected) in [
        ("enviroment: {A: 1}", "did you mean `environment`?"),
        ("environment: [A: 1]", "expected `NAME=value`"),
        ("image: again", "already defined on line 3"),
        ("ports: ['80:http']", "expected a port"),
        ("ports: 80", "expected a list"),
        ("ports: ['80-82:90-91']", "expected a port"),
        ("command: echo 'a", "unclosed quote"),
        ("command: ${NAME:?the user}", "`NAME` has no value (the user)"),
        ("command: ${NAME", "no closing `}`"),
        ("command: ${1}", "not a valid variable"),
        ("env_file: missing.env", "`missing.env` does not exist"),
        ("env_file: .", "not a regular file"),
        ("depends_on: [wbe]", "did you mean `web`?"),
        ("depends_on: [web]", "cycle (web -> web)"),
        ("volumes: ['data:/data']", "add it to the top-level key `volumes`"),
        ("networks: [back]", "add it to the top-level key `networks`"),
        ("healthcheck: {test: [curl]}", "must start with `CMD`"),
        ("healthcheck: {interval: 5}", "expected a duration"),
        ("restart: sometimes", "expected `no`, `always`"),
        ("scale: -1", "expected a whole number"),
        ("extends: web", "cycle"),
        ("extends: {file: 'https://example.invalid/a.yml', service: a}", "does not download"),
        ("labels: *unknown", "invalid YAML"),
        ("labels: &self [*self]", "inside the value that it refers to"),
    ] {
        let text = format!("services:\n  web:\n    image: web\n    {setting}\n");
        assert_error(&[("compose.yaml", &text)], "compose.yaml", 4, expected);
    }
}

#[test]
fn an_error_names_the_file_that_contains_the_mistake() {
    let base = ("compose.yaml", "services:\n  web:\n    image: web\n");
    let wrong_override = ("compose.override.yaml", "services:\n\n  web: {scale: many}");
    assert_error(&[base, wrong_override], "compose.override.yaml", 3, "whole number");
    assert_error(&[base, (".env", "A='1\n2'\n# comment\nB C=2")], ".env", 4, "cannot contain ` `");
    assert_error(&[("compose.yaml", "include: [a.yml]"), ("a.yml", "\ninclude: [compose.yaml]")], "a.yml", 2, "cycle");
    assert_error(&[("compose.yaml", "web:\n  image: web")], "compose.yaml", 1, "below the key `services:`");
}

#[test]
fn rejects_projects_that_expand_exponentially() {
    let (mut aliases, mut variables) = ("x-0: &a0 [x]\n".to_owned(), "A0=xxxxxxxx\n".to_owned());
    for level in 1..40 {
        let previous = level - 1;
        writeln!(aliases, "x-{level}: &a{level} [*a{previous}, *a{previous}, *a{previous}]").unwrap();
        writeln!(variables, "A{level}=$A{previous}$A{previous}").unwrap();
    }
    let nested_lists = "- ".repeat(5000) + "x";
    let nested_variables = format!("name: {}{}", "${A:-".repeat(5000), "}".repeat(5000));
    for (files, expected) in [
        (&[("compose.yaml", aliases.as_str())][..], "larger than 32 MiB"),
        (&[("compose.yaml", ""), (".env", &variables)], "larger than 32 MiB"),
        (&[("compose.yaml", &nested_lists)], "deeper than 64 levels"),
        (&[("compose.yaml", &nested_variables)], "nested more than 32 levels"),
        (&[("compose.yaml", &"#".repeat(2 << 20))], "larger than 1 MiB"),
    ] {
        let error = Directory::new(files).load().unwrap_err();
        assert!(error.message.contains(expected), "{error}");
    }
}

#[test]
fn reports_what_has_no_effect() {
    let text = "services:\n  web:\n    image: web:$TAG\n    command: migrate && serve\n    logging: {}\n    \
                deploy: {resources: {}, restart_policy: {condition: on-failure, max_attempts: 3}}";
    let project = Directory::new(&[("compose.yaml", text)]).load().unwrap();
    let [unset, operator] = &project.warnings[..] else { panic!("{:?}", project.warnings) };
    assert!(unset.message.contains("`TAG`") && operator.message.contains("from `&&`"), "{unset}\n{operator}");
    let service = &project.services["web"];
    let unused: Vec<_> = service.unused.iter().map(|setting| (setting.name.as_str(), setting.location.line)).collect();
    assert_eq!(unused, [("logging", Some(5)), ("deploy.resources", Some(6))]);
    assert_eq!(service.restart, Restart::OnFailure { max_attempts: Some(3) });
}

#[test]
fn a_dependency_must_be_active_unless_it_is_skipped() {
    let text = "services:\n  web: {image: web, depends_on: [mail]}\n  mail: {image: mail, profiles: [full]}";
    let directory = Directory::new(&[("compose.yaml", text)]);
    assert!(directory.load().unwrap_err().message.contains("no active profile"));
    let options = Options { files: vec![directory.path("compose.yaml")], ..Options::default() };
    let with_profile = Project::load(&Options { profiles: vec!["full".into()], ..options.clone() }).unwrap();
    assert_eq!(with_profile.services.len(), 2);
    let skipping = Project::load(&Options { skipped_services: ["mail".into()].into(), ..options }).unwrap();
    assert!(skipping.services["web"].depends_on.is_empty());
}
