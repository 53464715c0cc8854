//! Serves a results directory over HTTP on localhost.
//!
//! The files are untrusted. Response headers therefore forbid the browser from loading external resources, running
//! scripts other than netsplit's, and sniffing content types. Requests for other host names are rejected to prevent DNS
//! rebinding.

use std::net::{Ipv4Addr, SocketAddr};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::{fs, io};

use axum::extract::{Path as Asked, Query, State};
use axum::http::{HeaderName, StatusCode, header};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::get;
use axum::{Router, middleware};
use netsplit_core::report::layout::{TABLE_SCRIPT, content_security_policy};
use netsplit_core::untrusted;
use netsplit_learn::{lessons, playground};
use netsplit_runtime::net::browser_guard;
use tokio::net::TcpListener;

use super::cache::RunCache;
use super::filter::RunFilter;
use super::resolve::resolve_under;
use super::runs::{REPORT_FILE, Runs};
use super::{index, regenerate};

/// Binds to `port` on the loopback interface, and returns the listener and its address. Port 0 selects any free port.
pub async fn listen(port: u16) -> io::Result<(TcpListener, SocketAddr)> {
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, port)).await?;
    let address = listener.local_addr()?;
    Ok((listener, address))
}

/// Serves `root` until the process exits.
pub async fn serve(listener: TcpListener, root: PathBuf) -> io::Result<()> {
    axum::serve(listener, router(root)).await
}

/// Builds the HTTP routes for the directory `root`.
pub(super) fn router(root: PathBuf) -> Router {
    secured(Router::new().route("/", get(serve_index)).route("/{*path}", get(serve_file)).with_state(Arc::new(root)))
}

type RootDirState = State<Arc<PathBuf>>;

/// Scans the directory and responds with an up-to-date index page.
async fn serve_index(State(root): RootDirState, Query(filter): Query<RunFilter>) -> Response {
    let mut runs = Runs::scan_cached(&root, &[""], &mut RunCache::default());
    for run in &mut runs.all {
        // Always link to the report. A missing report is generated on request.
        if !run.files.contains(&REPORT_FILE) {
            run.files.insert(0, REPORT_FILE);
        }
    }
    filter.sort(&mut runs.all);
    html_response(index::render_page(&root, &runs, Some(&filter)), true)
}

/// Serves a file. A request for a run directory is redirected to the run's report.
async fn serve_file(State(root): RootDirState, Asked(path): Asked<String>) -> Response {
    let Some(resolved_path) = resolve_under(&root, &path) else {
        let dir = path.strip_suffix("/report.html").and_then(|dir| resolve_under(&root, dir));
        let Some(dir) = dir.filter(|dir| regenerate::has_missing_report(dir)) else { return not_found() };
        let report_result = regenerate::regenerate_report(&dir).await;
        return report_result.map_or_else(
            |message| (StatusCode::UNPROCESSABLE_ENTITY, format!("{message}\n")).into_response(),
            |bytes| html_response(bytes, false),
        );
    };
    if resolved_path.is_dir() {
        let is_run = resolved_path.join("report.html").is_file() || regenerate::has_missing_report(&resolved_path);
        let report_url = format!("/{}/report.html", index::encode_path(path.trim_end_matches('/')));
        return if is_run { Redirect::temporary(&report_url).into_response() } else { not_found() };
    }
    match fs::metadata(&resolved_path) {
        Ok(metadata) if metadata.len() > MAX_FILE_BYTES => too_large_response(&resolved_path),
        _ => untrusted::read_bytes(&resolved_path, MAX_FILE_BYTES)
            .map_or_else(|_| not_found(), |bytes| file_response(&resolved_path, bytes)),
    }
}

/// The maximum size of a served file. The whole file is held in memory, and browsers cannot display larger text files.
const MAX_FILE_BYTES: u64 = 256 << 20;

fn too_large_response(path: &Path) -> Response {
    let message = format!("{} is too large for a browser. Open the file directly.\n", path.display());
    (StatusCode::PAYLOAD_TOO_LARGE, message).into_response()
}

fn not_found() -> Response {
    (StatusCode::NOT_FOUND, "not found\n").into_response()
}

pub(super) fn html_response(page: impl IntoResponse, allow_forms: bool) -> Response {
    let scripts = [
        netsplit_core::report::SCRIPTS,
        &[TABLE_SCRIPT, netsplit_learn::matrix::page::SCRIPT, lessons::SCRIPT, playground::SCRIPT],
    ]
    .concat();
    let headers = [
        (header::CONTENT_TYPE, "text/html; charset=utf-8".to_owned()),
        (
            header::CONTENT_SECURITY_POLICY,
            format!("{}; frame-ancestors 'none'", content_security_policy(&scripts, allow_forms)),
        ),
    ];
    (headers, page).into_response()
}

/// Sets the content type from the file extension. Files of unknown type are served as downloads.
fn file_response(path: &Path, bytes: Vec<u8>) -> Response {
    let content_type = match path.extension().and_then(|extension| extension.to_str()) {
        Some("html") => return html_response(bytes, false),
        Some("json") => "application/json",
        Some("txt" | "jsonl" | "md" | "csv") => "text/plain; charset=utf-8",
        _ => return ([(header::CONTENT_DISPOSITION, "attachment")], bytes).into_response(),
    };
    ([(header::CONTENT_TYPE, content_type)], bytes).into_response()
}

/// Rejects requests for other hosts and from other sites, and adds security headers to the responses.
pub(super) fn secured(router: Router) -> Router {
    browser_guard::protect(router.layer(middleware::map_response(add_security_headers)), [])
}

async fn add_security_headers(mut response: Response) -> Response {
    let security_headers = [
        (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
        (header::REFERRER_POLICY, "no-referrer"),
        (header::CACHE_CONTROL, "no-store"),
        (HeaderName::from_static("cross-origin-resource-policy"), "same-origin"),
    ];
    for (name, value) in security_headers {
        response.headers_mut().insert(name, header::HeaderValue::from_static(value));
    }
    response
}
