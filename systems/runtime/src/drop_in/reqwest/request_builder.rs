//! Builds a request. The first error is kept until the request is sent.

use std::fmt::Display;
use std::time::Duration;

use base64::prelude::{BASE64_STANDARD, Engine};
use percent_encoding::percent_decode_str;
use serde::Serialize;

use super::conversions::IntoHeaderValue;
use super::header::{AUTHORIZATION, CONTENT_TYPE, HeaderMap, HeaderName, HeaderValue};
use super::{Body, Client, Error, IntoUrl, Method, Request, Response, Result};

/// A builder for a request that has not been sent yet.
#[derive(Debug)]
#[must_use = "the request is not sent until `send` is called"]
pub struct RequestBuilder {
    client: Client,
    request: Result<Request>,
}

impl RequestBuilder {
    pub(super) fn new(client: Client, method: Method, url_text: &str) -> RequestBuilder {
        let request = url_text.into_url().map(|url| Request::new(method, url));
        RequestBuilder { client, request }.move_credentials_to_header()
    }

    fn move_credentials_to_header(mut self) -> RequestBuilder {
        let Ok(Request { url, .. }) = &mut self.request else { return self };
        let decode = |text: &str| percent_decode_str(text).decode_utf8_lossy().into_owned();
        let username = decode(url.username());
        let password = url.password().map(decode);
        if username.is_empty() && password.is_none() {
            return self;
        }

        url.set_username("").and(url.set_password(None)).expect("a URL with credentials has a host");
        self.basic_auth(username, password)
    }

    fn modify(self, change: impl FnOnce(&mut Request) -> Result<()>) -> RequestBuilder {
        let request = self.request.and_then(|mut request| change(&mut request).map(|()| request));
        RequestBuilder { request, ..self }
    }

    /// Adds a header. The value is a string, an integer, bytes or a `HeaderValue`.
    pub fn header<M>(self, name: impl AsRef<str>, value: impl IntoHeaderValue<M>) -> RequestBuilder {
        self.modify(|request| {
            let name = HeaderName::try_from(name.as_ref()).map_err(Error::builder)?;
            request.headers.append(name, value.into_header_value()?);
            Ok(())
        })
    }

    /// Adds headers, which replace earlier headers with the same names.
    pub fn headers(self, headers: HeaderMap) -> RequestBuilder {
        self.modify(|request| {
            request.headers.extend(headers);
            Ok(())
        })
    }

    /// Adds an `Authorization` header for basic authentication.
    pub fn basic_auth<U: Display, P: Display>(self, username: U, password: Option<P>) -> RequestBuilder {
        let password = password.map_or_default(|password| password.to_string());
        self.authorize(&format!("Basic {}", BASE64_STANDARD.encode(format!("{username}:{password}"))))
    }

    /// Adds an `Authorization` header with a bearer token.
    pub fn bearer_auth<T: Display>(self, token: T) -> RequestBuilder {
        self.authorize(&format!("Bearer {token}"))
    }

    fn authorize(self, credentials: &str) -> RequestBuilder {
        self.modify(|request| {
            let mut value = credentials.into_header_value()?;
            value.set_sensitive(true);
            request.headers.append(AUTHORIZATION, value);
            Ok(())
        })
    }

    /// Appends parameters to the query of the URL.
    pub fn query<T: Serialize + ?Sized>(self, query: &T) -> RequestBuilder {
        self.modify(|Request { url, .. }| {
            query.serialize(serde_urlencoded::Serializer::new(&mut url.query_pairs_mut())).map_err(Error::builder)?;
            if url.query() == Some("") {
                url.set_query(None);
            }
            Ok(())
        })
    }

    /// Sets the request body.
    pub fn body(self, body: impl Into<Body>) -> RequestBuilder {
        self.modify(|request| {
            request.body = Some(body.into());
            Ok(())
        })
    }

    /// Serializes `value` as JSON and uses it as the request body.
    pub fn json<T: Serialize + ?Sized>(self, value: &T) -> RequestBuilder {
        self.typed_body("application/json", serde_json::to_string(value).map_err(Error::builder))
    }

    /// Serializes `form` with URL encoding and uses it as the request body.
    pub fn form<T: Serialize + ?Sized>(self, form: &T) -> RequestBuilder {
        self.typed_body("application/x-www-form-urlencoded", serde_urlencoded::to_string(form).map_err(Error::builder))
    }

    fn typed_body(self, content_type: &'static str, body: Result<String>) -> RequestBuilder {
        self.modify(|request| {
            if !request.headers.contains_key(CONTENT_TYPE) {
                request.headers.append(CONTENT_TYPE, HeaderValue::from_static(content_type));
            }
            request.body = Some(body?.into());
            Ok(())
        })
    }

    /// Sets a timeout for this request, overriding the client's timeout.
    pub fn timeout(self, timeout: Duration) -> RequestBuilder {
        self.modify(|request| {
            request.timeout = Some(timeout);
            Ok(())
        })
    }

    /// Copies the builder, unless it holds an error.
    pub fn try_clone(&self) -> Option<RequestBuilder> {
        let request = self.request.as_ref().ok()?.try_clone()?;
        Some(RequestBuilder { client: self.client.clone(), request: Ok(request) })
    }

    /// Returns the request without sending it.
    pub fn build(self) -> Result<Request> {
        self.request
    }

    /// Sends the request like [`Client::execute`].
    pub async fn send(self) -> Result<Response> {
        self.client.execute(self.request?).await
    }
}
