//! Serves the playground, with the same protections as a results directory.

use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use axum::Router;
use axum::extract::{Query, State};
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::get;
use netsplit_learn::playground::{BadRequest, Playground, Reply};
use tokio::net::TcpListener;
use tokio::sync::Semaphore;

use super::serve::{html_response, secured};

/// The number of simulations that can run at once. Further requests wait.
const MAX_SIMULATIONS: usize = 2;

type Fields = Vec<(String, String)>;
type Handler = fn(&Playground, &Fields) -> Result<Response, BadRequest>;

struct Server {
    playground: Playground,
    simulations: Arc<Semaphore>,
}

/// Serves `playground` until the process exits.
pub(crate) async fn serve(listener: TcpListener, playground: Playground) -> io::Result<()> {
    let route = |handler: Handler| get(move |State(server), Query(fields)| simulate(server, fields, handler));
    let download = route(|playground, fields| playground.capsule(fields).map(attachment));
    let router = Router::new()
        .route("/", route(main_page))
        .route("/report", route(|playground, fields| Ok(html_response(playground.report(fields)?, false))))
        .route("/capsule.json", download)
        .route("/history.jsonl", route(|playground, fields| playground.history(fields).map(attachment)))
        .fallback(|| async { (StatusCode::NOT_FOUND, "There is no such page. The playground starts at /.\n") })
        .with_state(Arc::new(Server { playground, simulations: Arc::new(Semaphore::new(MAX_SIMULATIONS)) }));
    axum::serve(listener, secured(router)).await
}

fn main_page(playground: &Playground, fields: &Fields) -> Result<Response, BadRequest> {
    Ok(match playground.respond(fields)? {
        Reply::Redirect(address) => Redirect::to(&address).into_response(),
        Reply::Page(page) => html_response(page, true),
    })
}

fn attachment(bytes: Vec<u8>) -> Response {
    ([(header::CONTENT_DISPOSITION, "attachment")], bytes).into_response()
}

/// Cancels a simulation on drop. The server drops the future of a request when its client disconnects.
#[derive(Default)]
struct CancelOnDrop(Arc<AtomicBool>);

impl Drop for CancelOnDrop {
    fn drop(&mut self) {
        self.0.store(true, Ordering::Relaxed);
    }
}

/// Calls `handler` on another thread, because a simulation has its own runtime.
#[expect(clippy::disallowed_methods, reason = "this server runs outside the simulation")]
async fn simulate(server: Arc<Server>, fields: Fields, handler: Handler) -> Response {
    let permit = server.simulations.clone().acquire_owned().await.expect("the semaphore is never closed");
    let cancel_guard = CancelOnDrop::default();
    let playground = server.playground.with_cancel_flag(cancel_guard.0.clone());

    let task = tokio::task::spawn_blocking(move || {
        let _permit = permit;
        handler(&playground, &fields)
    });
    match task.await {
        Ok(Ok(response)) => response,
        Ok(Err(error)) => (StatusCode::BAD_REQUEST, html_response(error.to_html(), true)).into_response(),
        Err(error) => {
            (StatusCode::INTERNAL_SERVER_ERROR, format!("This is a bug in netsplit: {error}\n")).into_response()
        }
    }
}
