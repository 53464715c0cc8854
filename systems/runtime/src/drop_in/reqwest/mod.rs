//! A drop-in replacement for the subset of `reqwest` 0.13 that services use to call each other: plain HTTP/1.1 on the
//! simulated network. There is no TLS, proxy, cookie store, compression, multipart form or streaming request body.

mod body;
mod client;
mod client_builder;
mod connections;
mod conversions;
mod error;
pub mod redirect;
mod request;
mod request_builder;
mod response;
mod timeouts;

#[doc(no_inline)]
pub use hyper::{Method, StatusCode, Version, header};
#[doc(no_inline)]
pub use url::Url;

pub use body::Body;
pub use client::Client;
pub use client_builder::ClientBuilder;
pub use conversions::IntoUrl;
pub use error::{Error, Result};
pub use request::Request;
pub use request_builder::RequestBuilder;
pub use response::Response;

/// Sends a GET request with a new client.
pub async fn get(url: impl IntoUrl) -> Result<Response> {
    Client::new().get(url).send().await
}
