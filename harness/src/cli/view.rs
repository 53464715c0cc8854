//! `netsplit view`: serves a results directory for viewing in a browser.

use std::io;
use std::net::SocketAddr;
use std::path::PathBuf;

use serde_json::json;
use tokio::net::TcpListener;

use super::arguments::OpenArgument;
use super::{CliError, print_info};
use crate::browse::serve;

/// Arguments of `view`.
#[derive(clap::Args)]
pub(super) struct Arguments {
    /// The directory that contains the results
    #[arg(value_name = "DIR", default_value = "results")]
    folder: PathBuf,
    /// The local port to listen on. Use 0 to pick a free port
    #[arg(long, default_value_t = 7227)]
    port: u16,
    #[command(flatten)]
    open: OpenArgument,
}

/// Serves the directory until the process is interrupted.
pub(super) fn view(arguments: &Arguments) -> Result<u8, CliError> {
    let dir = &arguments.folder;
    if !dir.is_dir() {
        let message = format!(
            "{} is not a directory; pass a results directory, or create one with `netsplit run`",
            dir.display()
        );
        return Err(CliError::usage(message));
    }
    serve_on(arguments.port, async |listener, address| {
        super::output::emit_json("server", &json!({ "url": format!("http://{address}/") }));
        print_info(&format!(
            "Serving {} at http://{address}/ (local connections only). Press Ctrl-C to stop.",
            dir.display()
        ));
        arguments.open.show(format!("http://{address}/"));
        serve::serve(listener, dir.clone()).await
    })
}

/// Listens on a loopback port, and runs `server` with the listener and its address.
pub(super) fn serve_on(
    port: u16,
    server: impl AsyncFnOnce(TcpListener, SocketAddr) -> io::Result<()>,
) -> Result<u8, CliError> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().map_err(CliError::internal)?;
    runtime.block_on(async {
        let listen_error =
            |error| CliError::usage(format!("cannot listen on port {port}: {error}; use --port 0 to pick a free port"));
        let (listener, address) = serve::listen(port).await.map_err(listen_error)?;
        server(listener, address).await.map_err(CliError::internal)
    })?;
    Ok(0)
}
