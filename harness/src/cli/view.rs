//! `netsplit view`: serves a results directory for viewing in a browser.

use std::path::PathBuf;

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
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().map_err(CliError::internal)?;
    runtime.block_on(async {
        let port = arguments.port;
        let listen_error =
            |error| CliError::usage(format!("cannot listen on port {port}: {error}; use --port 0 to pick a free port"));
        let (listener, address) = serve::listen(port).await.map_err(listen_error)?;
        print_info(&format!(
            "Serving {} at http://{address}/ (local connections only). Press Ctrl-C to stop.",
            dir.display()
        ));
        serve::serve(listener, dir.clone()).await.map_err(CliError::internal)
    })?;
    Ok(0)
}
