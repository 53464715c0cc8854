//! Accepts and serves connections, following `axum::serve`.

use std::io;
use std::pin::pin;

use axum::Router;
use futures::future::{Either, select};
use hyper_util::rt::TokioIo;
use tokio::sync::mpsc;

use super::make_router::MakeRouter;
use super::shutdown::Stop;
use crate::drop_in::spawn;
use crate::drop_in::tokio::net::TcpListener;
use crate::net::Stream;
use crate::net::http::traced_service;

/// Accepts connections until `stop` completes, and then waits for them to close.
pub(super) async fn run(listener: TcpListener, mut service: Box<dyn MakeRouter>, mut stop: Stop) -> io::Result<()> {
    // Each connection holds a sender, so the channel closes with the last connection.
    let (open_guard, mut all_closed) = mpsc::channel::<()>(1);

    while let Either::Right((connection, _)) = select(&mut stop, pin!(listener.accept_stream())).await {
        let (stream, peer) = connection?;
        let stop = (!listener.is_legacy).then(|| stop.clone());
        spawn(serve_connection(stream, service.make_router(peer), stop, open_guard.clone()));
    }

    drop(listener);
    drop(open_guard);
    all_closed.recv().await;
    Ok(())
}

async fn serve_connection(stream: Stream, router: Router, stop: Option<Stop>, _open_guard: mpsc::Sender<()>) {
    let service = traced_service(&stream, router);
    let mut server = hyper::server::conn::http1::Builder::new();
    // The `Date` header reads the real clock.
    server.auto_date_header(false);
    let connection = pin!(server.serve_connection(TokioIo::new(stream), service).with_upgrades());

    let result = match stop {
        None => connection.await,
        Some(stop) => match select(connection, stop).await {
            Either::Left((result, _)) => result,
            Either::Right((_, mut connection)) => {
                connection.as_mut().graceful_shutdown();
                connection.await
            }
        },
    };
    if let Err(error) = result {
        tracing::debug!("connection closed: {error}");
    }
}
