//! Tests the failure reports of a service that uses the drop-in modules.

use std::sync::{Arc, LazyLock};
use std::time::Duration;

use netsplit_testing::drop_in::{axum, reqwest, tokio};
use netsplit_testing::explore::ExplorationResult;
use netsplit_testing::prelude::*;

use axum::extract::Path;
use tokio::io::AsyncWriteExt;
use tokio::net::{TcpListener, TcpStream};

struct Caller(Duration);

impl Client for Caller {
    fn invoke<'a>(&'a mut self, node: &'a Arc<str>, op: &'a Op) -> Invocation<'a> {
        static HTTP: LazyLock<reqwest::Client> = LazyLock::new(reqwest::Client::new);

        let body = op.number(0).map(|number| number.to_string()).unwrap_or_default();
        let request = HTTP.post(format!("http://{node}/{}", op.key())).body(body).timeout(self.0);
        Box::pin(async move {
            match async { request.send().await?.text().await }.await {
                Ok(text) => Ok(to_history_value(text.parse().ok())),
                Err(error) if error.is_connect() => Err(CallError::NotSent(error.to_string())),
                Err(error) => Err(CallError::Lost(error.to_string())),
            }
        })
    }
}

fn explore(name: &'static str, nemesis: &str, start: fn(Node) -> NodeFuture) -> ExplorationResult {
    const WORKLOAD: Workload = read_write(|_, timeout| Box::new(Caller(timeout)));
    let claims = &[Claim { level: Level::Linearizable, under: &["none", "crash", "power-loss"], weakened: false }];
    let system = Box::leak(Box::new(System { offers: &[REGISTERS], claims, ..System::new(name, start) }));

    let dir = tempfile::tempdir().unwrap();
    let test = netsplit_testing::test(system).workload(&WORKLOAD).out(dir.path()).regressions(dir.path());
    test.nodes(1)
        .nemesis(nemesis)
        .rate(20)
        .time_limit(Duration::from_secs(10))
        .budget(Duration::ZERO)
        .seeds(0..4)
        .explore()
}

#[derive(Clone, Copy, PartialEq)]
enum Method {
    RenameSynced,
    RenameUnsynced,
    Rewrite,
}

async fn replace(key: &str, value: &str, method: Method) -> std::io::Result<()> {
    if method == Method::Rewrite {
        return tokio::fs::write(key, value).await;
    }

    let mut file = tokio::fs::File::create("new").await?;
    file.write_all(value.as_bytes()).await?;
    if method == Method::RenameSynced {
        file.sync_all().await?;
    }
    tokio::fs::rename("new", key).await
}

/// Serves registers from files.
async fn serve(method: Method) -> Result<(), NodeError> {
    let lock = Arc::new(tokio::sync::Mutex::new(()));
    let handle = async move |Path(key): Path<String>, value: String| {
        let _guard = lock.lock().await;
        if !value.is_empty() {
            replace(&key, &value, method).await.unwrap();
        }
        tokio::fs::File::open(".").await.unwrap().sync_all().await.unwrap();
        tokio::fs::read_to_string(key).await.unwrap_or_default()
    };
    let router = axum::Router::new().route(
        "/{key}",
        axum::routing::post(move |key, value| {
            let handle = handle.clone();
            async move { handle(key, value).await }
        }),
    );

    let listener = TcpListener::bind("0.0.0.0:80").await?;
    // A crash must be able to drop a write half.
    let _halves = TcpStream::connect("localhost:80").await?.into_split();
    Ok(axum::serve(listener, router).with_graceful_shutdown(async { tokio::signal::ctrl_c().await.unwrap() }).await?)
}

#[test]
fn a_store_that_renames_synced_files_passes() {
    let result = explore("synced", "crash+power-loss", |_| Box::pin(serve(Method::RenameSynced)));
    assert_eq!(result.found.map(|failure| failure.to_string()), None);
    assert!(result.valid > 0, "{:?}", result.empty);
}

#[test]
fn a_store_that_renames_unsynced_files_fails_under_power_loss() {
    let result = explore("unsynced", "power-loss", |_| Box::pin(serve(Method::RenameUnsynced)));
    assert_eq!(result.found.unwrap().signature.checker, "linearizable");
}

#[test]
fn a_store_that_rewrites_files_in_place_fails_under_crashes() {
    let result = explore("in-place", "crash", |_| Box::pin(serve(Method::Rewrite)));
    assert_eq!(result.found.unwrap().signature.checker, "linearizable");
}

#[test]
fn a_failure_includes_the_startup_error() {
    let result = explore("unconfigured", "none", |_| Box::pin(async { Err("DATABASE_URL is not set".into()) }));
    let message = result.found.map(|failure| failure.to_string()).or(result.empty).unwrap();
    assert!(message.contains("n1 exited at 0.000 s: DATABASE_URL is not set"), "{message}");
}
