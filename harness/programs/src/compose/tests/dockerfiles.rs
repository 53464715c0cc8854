//! Tests the evaluation of Dockerfiles. The expected values follow Docker's "Dockerfile reference".

use crate::compose::paths::relative_to;
use crate::compose::{Container, Diagnostic};

use super::Directory;

const BUILD: &str = "build: .";

/// Creates the container of a service with `settings`. `files` lists the other files of the project, which are empty.
/// Also returns the mounts as `TARGET=SOURCE`.
fn try_container(settings: &str, dockerfile: &str, files: &[&str]) -> Result<(Container, Vec<String>), Diagnostic> {
    let compose = format!("services:\n  app: {{ {settings} }}");
    let mut all_files = vec![("compose.yaml", compose.as_str()), ("Dockerfile", dockerfile)];
    all_files.extend(files.iter().map(|name| (*name, "")));
    let directory = Directory::new(&all_files);
    let mut container = Container::new(&directory.load()?.services["app"])?;
    container.mount_working_dir();
    let root = directory.path(".");
    let mounts = container.mounts.iter().map(|(target, source)| format!("{target}={}", relative_to(&root, source)));
    let mounts = mounts.collect();
    Ok((container, mounts))
}

fn container(settings: &str, dockerfile: &str) -> Container {
    try_container(settings, dockerfile, &[]).expect("the Dockerfile is valid").0
}

fn mounts(settings: &str, dockerfile: &str, files: &[&str]) -> Vec<String> {
    try_container(settings, &format!("FROM base\n{dockerfile}"), files).expect("the Dockerfile is valid").1
}

fn command_line(container: &Container) -> String {
    container.entrypoint.iter().chain(&container.command).flatten().cloned().collect::<Vec<_>>().join("|")
}

#[test]
fn substitutes_arguments_and_variables() {
    let dockerfile = r#"
ARG VERSION=3.11
ARG HIDDEN=global
from python:${VERSION}-slim
ARG VERSION
ARG MODE=dev
ENV abc=hello
ENV abc=bye def=$abc
ENV OLD form  with spaces
ENV NAME="John Doe" DOG=Rex\ The\ Dog \
    # This comment is inside the instruction.

    LITERAL='$abc' ESCAPED=\$abc
ENV V=$VERSION H=${HIDDEN:-none} M=$MODE PLUS=${abc:+set} S=foobarbaz
ENV A=${S#f*b} B=${S##f*b} C=${S%b*} D=${S%%b*} E=${S/ba/fo} F=${S//ba/fo}
WORKDIR /a
WORKDIR $abc
EXPOSE 80 ${PORT:-53}/udp
"#;
    let container = container("build: { args: [MODE=prod] }, environment: { abc: mine, S: null }", dockerfile);
    let variables: Vec<String> = container.environment.iter().map(|(name, value)| format!("{name}={value}")).collect();
    assert_eq!(
        variables.join(","),
        "A=arbaz,B=az,C=foobar,D=foo,DOG=Rex The Dog,E=fooforbaz,ESCAPED=$abc,F=fooforfoz,H=none,LITERAL=$abc,M=prod,\
         NAME=John Doe,OLD=form  with spaces,PLUS=set,V=3.11,abc=mine,def=hello"
    );
    assert_eq!((container.base_image.as_str(), container.working_dir.as_deref()), ("python:3.11-slim", Some("/a/bye")));
    assert_eq!(
        container.ports.iter().map(|port| (port.target, port.is_tcp)).collect::<Vec<_>>(),
        [(80, true), (53, false)]
    );
}

#[test]
fn combines_entrypoint_and_command_like_docker() {
    let dockerfile = "FROM node AS base\nCMD [\"old\"]\nFROM base AS reset\nENTRYPOINT [\"entry\"]\n\
                      FROM base AS shell\nCMD npm start $PORT\nFROM reset\nCMD [\"serve\", \"$X\"]";
    for (settings, expected) in [
        (BUILD, "entry|serve|$X"),
        ("build: { target: reset }", "entry"),
        ("build: { target: shell }", "/bin/sh|-c|npm start $PORT"),
        ("build: ., command: work", "entry|work"),
        ("build: ., entrypoint: other", "other"),
        ("build: { dockerfile_inline: \"FROM a\\nSHELL [\\\"bash\\\", \\\"-c\\\"]\\nCMD x\" }", "bash|-c|x"),
    ] {
        assert_eq!(command_line(&container(settings, dockerfile)), expected, "{settings}");
    }
}

#[test]
fn reads_here_documents_and_health_checks() {
    let dockerfile = "FROM a\nARG X=1\nRUN <<EOF\nCMD wrong\nEOF\nCOPY <<-EOT /a.sh\n\techo \"$X\"\n\tEOT\n\
                      COPY <<'B' /etc/\n$X\nB\nHEALTHCHECK --interval=2s --retries=4 CMD curl localhost";
    let container = container("build: ., healthcheck: { retries: 9 }", dockerfile);
    assert_eq!((container.files["/a.sh"].as_str(), container.files["/etc/B"].as_str()), ("echo \"1\"\n", "$X\n"));
    let check = &container.health_check;
    assert_eq!((check.interval.map(|time| time.as_secs()), check.retries), (Some(2), Some(9)));
    assert_eq!(check.command.as_ref().unwrap(), &["/bin/sh", "-c", "curl localhost"]);
    assert_eq!((container.command, container.unused[0].name.as_str()), (None, "RUN"));
}

#[test]
fn creates_the_directories_of_mkdir() {
    let dockerfile =
        "FROM a\nWORKDIR /app\nENV D=/data\nRUN make && mkdir -p -m 755 $D/a logs $(pwd)/x; cd / && mkdir b";
    assert_eq!(Vec::from_iter(container(BUILD, dockerfile).directories), ["/app", "/app/logs", "/data/a"]);
}

#[test]
fn copies_become_mounts_of_the_originals() {
    let files = ["package.json", "src/main.js", "shared/util.js", "start.sh"];
    for (dockerfile, expected) in [
        ("WORKDIR /app\nCOPY package*.json yarn.lock* ./\nCOPY . .", &["/app=."][..]),
        ("WORKDIR /app\nCOPY package.json .\nCOPY src src", &["/app=."]),
        ("WORKDIR /app\nCOPY [\"package.json\", \"./\"]\nCOPY shared lib", &["/app=.", "/app/lib=shared"]),
        ("WORKDIR /app\nCOPY src .\nCOPY shared .", &["/app=src", "/app/util.js=shared/util.js"]),
        (
            "COPY src /app\nCOPY start.sh /usr/local/bin\nWORKDIR /app",
            &["/app=src", "/usr/local/bin/start.sh=start.sh"],
        ),
        ("COPY src .", &["/main.js=src/main.js", "/workspace=src"]),
        ("WORKDIR /b\nCOPY . .\nFROM node\nWORKDIR /app\nCOPY --from=0 /b/src ./src", &["/app=."]),
    ] {
        assert_eq!(mounts(BUILD, dockerfile, &files), expected, "{dockerfile}");
    }
    let settings = "build: ., volumes: ['./src:/app', /app/node_modules, '/dev:/host/dev', './absent:/data']";
    assert_eq!(mounts(settings, "WORKDIR /app\nCOPY . .", &files), ["/app=src"]);
}

#[test]
fn a_build_output_is_used_if_it_exists_locally() {
    let dockerfile = "FROM golang AS build\nWORKDIR /src\nCOPY . .\nRUN go build -o /out/server\n\
                      FROM scratch\nCOPY --from=build /out/server /server\nCOPY --from=build /src/dist /static";
    let (container, mounts) = try_container(BUILD, dockerfile, &[]).unwrap();
    assert!(mounts.is_empty() && container.missing_outputs["/server"].local_path.as_ref().unwrap().ends_with("server"));
    assert!(container.missing_outputs["/static"].local_path.as_ref().unwrap().ends_with("dist"));
    let (container, mounts) = try_container(BUILD, dockerfile, &["bin/server", "dist/index.html"]).unwrap();
    assert!(container.missing_outputs.is_empty());
    assert_eq!(mounts, ["/server=bin/server", "/static=dist", "/workspace=bin", "/workspace/static=dist"]);
}

#[test]
fn a_mistake_is_reported_at_its_line() {
    let doubling = format!("FROM a\nENV A=x\n{}", "ENV A=$A$A\n".repeat(60));
    for (settings, dockerfile, line, expected) in [
        (BUILD, "FROM a\n\nCPOY . .", 3, "did you mean `COPY`?"),
        (BUILD, "ENV A=1\nFROM a", 1, "before the first `FROM`"),
        (BUILD, "FROM a\nENV A=\"1", 2, "closing `\"` is missing"),
        (BUILD, "FROM a\nRUN <<EOF\necho", 2, "does not end"),
        (BUILD, &doubling, 21, "too large"),
        ("build: { target: prod }", "FROM a AS prd", 2, "did you mean `prd`?"),
        ("build: { dockerfile: absent }", "", 2, "`absent` does not exist"),
    ] {
        let error = try_container(settings, dockerfile, &[]).unwrap_err();
        assert!(error.message.contains(expected) && error.location.line == Some(line), "{error}");
    }
}

#[test]
fn a_go_program_is_found_by_its_package() {
    let sources = ["cmd/api/main.go", "cmd/worker/main.go"];
    for (build, built_file, is_found) in [
        ("go build -o /out/app ./cmd/$NAME", "bin/api", true),
        ("go build -o /out/app ./cmd/$NAME", "app", false),
        ("go build -o /out/app ./cmd/api", "app", false),
        ("go vet && CGO_ENABLED=0 go build -ldflags \"-s -w\" -o=/out/app cmd/api/main.go && ls", "api", true),
        ("cd cmd/api; go build -o /out/app", "cmd/api/api", true),
        ("go build -o /out/app .", "app", true),
    ] {
        for last_stage in ["", "FROM scratch\nCOPY --from=0 /out/app /out/app", "FROM scratch\nCOPY --from=0 /out /out"]
        {
            let dockerfile = format!("FROM golang\nARG NAME=api\nWORKDIR /src\nCOPY . .\nRUN {build}\n{last_stage}");
            let (container, mounts) = try_container(BUILD, &dockerfile, &[sources[0], sources[1], built_file]).unwrap();
            assert_eq!(mounts.contains(&format!("/out/app={built_file}")), is_found, "{dockerfile}: {mounts:?}");
            let expected_path = container.missing_outputs.get("/out/app").and_then(|output| output.local_path.as_ref());
            assert_eq!(expected_path.is_some_and(|path| path.ends_with("bin/api")), !is_found, "{dockerfile}");
        }
    }
}
