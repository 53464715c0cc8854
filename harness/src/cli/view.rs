//! `netsplit view`: serves a results directory for viewing in a browser.

use std::io;
use std::path::PathBuf;

use serde_json::json;
use tokio::net::TcpListener;

use super::arguments::OpenArgument;
use super::{CliError, Result, print_info};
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
pub(super) fn view(arguments: &Arguments) -> Result<u8> {
    let dir = &arguments.folder;
    if !dir.is_dir() {
        return Err(CliError::usage(format!(
            "{} is not a directory; pass a results directory, or create one with `netsplit run`",
            dir.display()
        )));
    }
    let subject = format!("Serving {}", dir.display());
    serve_on(arguments.port, "/", &subject, arguments.open, |listener| serve::serve(listener, dir.clone()))
}

/// Listens on a loopback port, announces that `subject` is at the URL of `path`, and runs `server` with the listener.
pub(super) fn serve_on(
    port: u16,
    path: &str,
    subject: &str,
    open: OpenArgument,
    server: impl AsyncFnOnce(TcpListener) -> io::Result<()>,
) -> Result<u8> {
    super::new_runtime()?.block_on(async {
        let listen_error =
            |error| CliError::usage(format!("cannot listen on port {port}: {error}; use --port 0 to pick a free port"));
        let (listener, address) = serve::listen(port).await.map_err(listen_error)?;
        let url = format!("http://{address}{path}");
        super::output::emit_json("server", &json!({ "url": url }));
        print_info(&format!("{subject} at {url} (local connections only). Press Ctrl-C to stop."));
        open.show(url);
        server(listener).await.map_err(CliError::internal)
    })?;
    Ok(0)
}
