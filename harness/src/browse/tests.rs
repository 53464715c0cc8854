//! Tests for the contents of the index page, and for the HTTP server's access restrictions.

use std::path::Path;
use std::time::Duration;

use netsplit_core::capsule::Capsule;
use netsplit_core::judge::Overall;
use netsplit_core::pipeline::Trial;
use netsplit_core::plan::Config;
use netsplit_core::plan::case::Case;
use netsplit_core::registry::Registry;
use netsplit_programs::ProgramRegistry;

use super::filter::RunFilter;
use super::runs::Runs;
use super::{index, serve};

/// Executes a short run and writes its output as `netsplit run` does.
fn write_run(root: &Path, dir: &str, system: &str) {
    let time_limit = Duration::from_secs(2);
    let config = Config { system: system.into(), nemesis: "none".into(), time_limit, ..Config::default() };
    let trial = Trial::run(Case::generate(0, &config, &Registry::builtin()).unwrap()).unwrap();
    trial.write(&root.join(dir)).and_then(|()| netsplit_core::capsule::update_latest_link(&root.join(dir))).unwrap();
}

/// Creates a directory that contains one valid run and one invalid run.
fn dir_with_two_runs() -> tempfile::TempDir {
    let root = tempfile::tempdir().unwrap();
    write_run(root.path(), "runs/b", "redis");
    write_run(root.path(), "gallery/a", "redis-stale-cache");
    root
}

#[test]
fn lists_each_run_once_with_its_verdict() {
    let root = dir_with_two_runs();
    let runs = Runs::scan(root.path(), &[""]).unwrap();
    let summaries: Vec<_> =
        runs.all.iter().map(|run| (run.folder.as_str(), run.verdict, run.anomalies.as_slice())).collect();
    assert_eq!(
        summaries,
        [("gallery/a", Overall::Invalid, ["stale-read".to_owned()].as_slice()), ("runs/b", Overall::Valid, &[])],
        "the `latest` symlink is not listed as a run"
    );
    assert!(runs.all.iter().all(|run| run.operations > 50 && run.files.len() == 4), "{:?}", runs.all);
    assert_eq!(Runs::scan(root.path(), &["gallery", "absent"]).unwrap().all.len(), 1);
}

#[test]
fn index_update_rereads_only_modified_runs() {
    let root = dir_with_two_runs();
    let update_index = || {
        index::update(root.path()).unwrap();
        std::fs::read_to_string(root.path().join(index::FILE)).unwrap()
    };
    let initial_page = update_index();
    assert_eq!(initial_page, index::render_html(root.path(), &[""]).unwrap());
    let results_path = root.path().join("runs/b/results.json");
    let (original_mtime, original_bytes) =
        (std::fs::metadata(&results_path).unwrap().modified().unwrap(), std::fs::read(&results_path).unwrap());
    let write_with_mtime = |content: &[u8], mtime: std::time::SystemTime| {
        std::fs::write(&results_path, content).unwrap();
        std::fs::File::options().write(true).open(&results_path).unwrap().set_modified(mtime).unwrap();
    };
    write_with_mtime(&vec![b' '; original_bytes.len()], original_mtime);
    assert_eq!(update_index(), initial_page, "a file with the same size and time is not read again");
    write_with_mtime(&vec![b' '; original_bytes.len()], original_mtime + Duration::from_secs(1));
    assert!(update_index().contains("runs/b: results.json"), "a modified file is read again");
    std::fs::write(root.path().join(".runs.json"), "{").unwrap();
    write_with_mtime(&original_bytes, original_mtime);
    assert_eq!(update_index(), initial_page, "a corrupt cache is rebuilt");
    std::fs::remove_dir_all(root.path().join("runs/b")).unwrap();
    assert!(!update_index().contains("runs/b"));
}

#[test]
fn reports_unreadable_directories_with_the_error() {
    let root = dir_with_two_runs();
    std::fs::write(root.path().join("runs/b/results.json"), "{").unwrap();
    let runs = Runs::scan(root.path(), &[""]).unwrap();
    assert_eq!(runs.all.len(), 1);
    assert!(runs.unreadable[0].0 == "runs/b" && runs.unreadable[0].1.contains("results.json"), "{runs:?}");
    assert!(index::render_page(root.path(), &runs, None).contains("runs/b: results.json"));
}

#[test]
fn verdicts_are_displayed_by_label_and_filtered_by_stored_value() {
    let root = dir_with_two_runs();
    let mut runs = Runs::scan(root.path(), &[""]).unwrap();
    (runs.all[0].verdict, runs.all[1].verdict) = (Overall::Liveness, Overall::Vacuous);
    let page = index::render_page(root.path(), &runs, None);
    for expected in [
        "<td>failed to recover</td>",
        "data-verdict=\"liveness\"",
        "<option value=\"liveness\">failed to recover</option>",
        "<option value=\"vacuous\">inconclusive (vacuous)</option>",
    ] {
        assert!(page.contains(expected), "missing {expected}");
    }
}

#[test]
fn filters_and_sorts_runs() {
    let root = dir_with_two_runs();
    let mut runs = Runs::scan(root.path(), &[""]).unwrap().all;
    let matching_dirs = |filter: &RunFilter| -> Vec<String> {
        runs.iter().filter(|run| filter.matches(run)).map(|run| run.folder.clone()).collect()
    };
    let empty_filter = RunFilter::default;
    assert_eq!(matching_dirs(&empty_filter()).len(), 2);
    assert_eq!(matching_dirs(&RunFilter { verdict: "valid".into(), ..empty_filter() }), ["runs/b"]);
    assert_eq!(matching_dirs(&RunFilter { anomaly: "stale-read".into(), ..empty_filter() }), ["gallery/a"]);
    assert_eq!(matching_dirs(&RunFilter { search: "Stale-Cache".into(), ..empty_filter() }), ["gallery/a"]);
    assert_eq!(matching_dirs(&RunFilter { system: "redis".into(), workload: "set".into(), ..empty_filter() }), [""; 0]);
    RunFilter { sort: "system".into(), ..empty_filter() }.sort(&mut runs);
    assert_eq!(runs[0].system, "redis");
    RunFilter { sort: "system".into(), down: true, ..empty_filter() }.sort(&mut runs);
    assert_eq!(runs[0].system, "redis-stale-cache");
}

#[test]
fn escapes_untrusted_names_and_links() {
    let root = dir_with_two_runs();
    let mut runs = Runs::scan(root.path(), &[""]).unwrap();
    let malicious_text = "\"><script>alert(1)</script>";
    runs.all[0].system = malicious_text.into();
    runs.all[0].anomalies = vec![malicious_text.into()];
    runs.all[0].folder = "javascript:alert(1)?x=\"><img src=x>".into();
    runs.unreadable.push((malicious_text.into(), malicious_text.into()));
    for filter in [None, Some(&RunFilter { search: malicious_text.into(), ..RunFilter::default() })] {
        let page = index::render_page(root.path(), &runs, filter);
        assert_eq!(page.matches("<script").count(), 1);
        assert!(!page.contains("<img") && page.contains("&lt;script&gt;"));
        assert!(page.contains("href=\"javascript%3Aalert%281%29%3Fx%3D%22%3E%3Cimg%20src%3Dx%3E/report.html\""));
    }
}

#[test]
fn index_file_is_complete_and_deterministic() {
    let root = dir_with_two_runs();
    let write_index = || {
        index::write(root.path(), &[""]).unwrap();
        std::fs::read_to_string(root.path().join(index::FILE)).unwrap()
    };
    let page = write_index();
    assert!(page.contains("<a href=\"gallery/a/report.html\">redis-stale-cache</a>"), "the system links to the report");
    assert!(page.contains("href=\"gallery/a/report.html\"") && page.contains("href=\"runs/b/history.jsonl\""));
    assert_eq!(page, write_index());
}

/// Sends a raw HTTP GET request to a new server. Returns the status code, the lowercased headers and the body.
fn http_get(root: &Path, target: &str, host: &str) -> (u16, String, String) {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    runtime.block_on(async {
        use tokio::io::{AsyncReadExt, AsyncWriteExt};
        let (listener, address) = serve::listen(0).await.unwrap();
        assert!(address.ip().is_loopback());
        let exchange = async {
            let mut stream = tokio::net::TcpStream::connect(address).await.unwrap();
            let request = format!("GET {target} HTTP/1.1\r\nHost: {host}\r\nConnection: close\r\n\r\n");
            stream.write_all(request.as_bytes()).await.unwrap();
            let mut response = Vec::new();
            stream.read_to_end(&mut response).await.unwrap();
            String::from_utf8_lossy(&response).into_owned()
        };
        let response = tokio::select! {
            biased;
            response = exchange => response,
            server_result = serve::serve(listener, root.to_owned()) => panic!("the server ended: {server_result:?}"),
        };
        let (headers, body) = response.split_once("\r\n\r\n").expect("the response has headers");
        (headers[9..12].parse().unwrap(), headers.to_lowercase(), body.to_owned())
    })
}

#[test]
fn serves_the_index_and_the_files_of_each_run() {
    let root = dir_with_two_runs();
    let get = |target: &str| http_get(root.path(), target, "localhost");
    let (status, headers, body) = get("/?verdict=valid&sort=system");
    assert!(status == 200 && headers.contains("default-src 'none'") && headers.contains("nosniff"), "{headers}");
    assert!(body.contains("runs/b/report.html") && body.contains("<tr hidden class=\"invalid\""), "{body}");
    let (status, headers, body) = get("/gallery/a/report.html");
    assert!(status == 200 && headers.contains("text/html") && headers.contains("script-src 'sha256-"));
    assert!(body.contains("redis-stale-cache"));
    for (file, content_type) in
        [("history.jsonl", "text/plain"), ("log.txt", "text/plain"), ("capsule.json", "application/json")]
    {
        let (status, headers, _) = get(&format!("/runs/b/{file}"));
        assert!(status == 200 && headers.contains(content_type), "{file}: {headers}");
    }
    let (status, headers, _) = get("/runs/latest/");
    assert!(status == 307 && headers.contains("location: /runs/latest/report.html"), "{headers}");
}

#[test]
fn generates_a_missing_report_on_request() {
    let root = dir_with_two_runs();
    let run_dir = root.path().canonicalize().unwrap().join("runs/b");
    let trial =
        Trial::run(Capsule::read(&run_dir.join("capsule.json"), &Registry::builtin().with_programs()).unwrap().1)
            .unwrap();
    trial.write(&run_dir).and_then(|()| netsplit_core::capsule::update_latest_link(&run_dir)).unwrap();
    let original_report = std::fs::read_to_string(run_dir.join("report.html")).unwrap();
    std::fs::remove_file(run_dir.join("report.html")).unwrap();
    let get = |target: &str| http_get(root.path(), target, "localhost");
    assert!(get("/").2.contains("runs/b/report.html"));
    assert_eq!(get("/runs/b").0, 307);
    let (status, headers, body) = get("/runs/b/report.html");
    assert!(status == 200 && headers.contains("text/html") && body == original_report, "{status} {headers}");
    std::fs::write(run_dir.join("capsule.json"), "{}").unwrap();
    let (status, _, body) = get("/runs/b/report.html");
    assert!(status == 422 && body.contains("not a netsplit capsule"), "{status} {body}");
    assert_eq!(get("/runs/report.html").0, 404);
}

#[test]
fn rejects_an_oversized_file() {
    let root = tempfile::tempdir().unwrap();
    let file = std::fs::File::create(root.path().join("log.txt")).unwrap();
    file.set_len(1 << 33).unwrap();
    let (status, _, body) = http_get(root.path(), "/log.txt", "localhost");
    assert!(status == 413 && body.contains("Open the file directly"), "{status}: {body}");
}

#[test]
fn rejects_path_traversal() {
    let parent_dir = tempfile::tempdir().unwrap();
    let root = parent_dir.path().join("results");
    std::fs::create_dir(&root).unwrap();
    std::fs::write(parent_dir.path().join("secret"), "the secret").unwrap();
    #[cfg(unix)]
    std::os::unix::fs::symlink(parent_dir.path().join("secret"), root.join("link")).unwrap();
    let absolute_path = parent_dir.path().join("secret").display().to_string();
    let encoded_path = absolute_path.replace('/', "%2F");
    for target in [
        "/../secret",
        "/%2e%2e/secret",
        "/%2E%2E%2Fsecret",
        "/..%2fsecret",
        "/..%5csecret",
        "/%252e%252e/secret",
        "/runs/..;/../secret",
        "/.%2e/secret",
        "//../secret",
        "/link",
        "/%2e%2e/%2e%2e/etc/passwd",
        "/%00",
        "/%ff",
        &format!("/{absolute_path}"),
        &format!("/{encoded_path}"),
    ] {
        let (status, _, body) = http_get(&root, target, "127.0.0.1:80");
        assert!(status >= 400 && !body.contains("the secret") && !body.contains("root:"), "{target}: {status} {body}");
    }
}

#[test]
fn rejects_a_foreign_host_header() {
    let root = dir_with_two_runs();
    for host in ["evil.example", "evil.example:7227", "127.0.0.1.evil.example", ""] {
        assert_eq!(http_get(root.path(), "/", host).0, 421, "{host}");
    }
    assert_eq!(http_get(root.path(), "/", "localhost:7227").0, 200);
}
