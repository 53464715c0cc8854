//! Sends reqwest's requests to axum's servers, on loopback.

use std::net::SocketAddr;
use std::time::Duration;

use super::{axum, reqwest, tokio};

use axum::extract::{ConnectInfo, Path, RawQuery};
use axum::http::{HeaderMap, HeaderValue, Method, StatusCode, Uri};
use axum::routing::{any, get};
use axum::{Json, Router};
use reqwest::redirect::Policy;
use reqwest::{Client, ClientBuilder, RequestBuilder};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpListener;

async fn listen() -> (TcpListener, String) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let host = format!("127.0.0.1:{}", listener.local_addr().unwrap().port());
    (listener, host)
}

async fn echo(method: Method, uri: Uri, headers: HeaderMap, body: String) -> Json<String> {
    let mut headers: Vec<String> = headers.iter().map(|header| format!("{header:?}")).collect();
    headers.sort();
    Json(format!("{method} {uri} {} {body}", headers.concat().replace('"', "")))
}

/// Starts a server. `/to/STATUS?LOCATION` redirects.
async fn start_server() -> String {
    let redirect = async |Path(status): Path<u16>, RawQuery(location): RawQuery, _body: String| {
        (StatusCode::from_u16(status).unwrap(), location.map(|location| [("location", location)]), ())
    };
    let router = Router::new()
        .route("/to/{status}", any(redirect))
        .route("/peer", get(async |ConnectInfo(peer): ConnectInfo<SocketAddr>| Json(peer)))
        .route("/hang", get(std::future::pending::<()>))
        .fallback(echo);

    let (listener, host) = listen().await;
    tokio::spawn(axum::serve(listener, router.into_make_service_with_connect_info::<SocketAddr>()).into_future());
    host
}

fn builder() -> ClientBuilder {
    Client::builder().no_proxy()
}

fn classify(error: reqwest::Error) -> String {
    let steps = [
        error.is_builder(),
        error.is_connect(),
        error.is_request(),
        error.is_redirect(),
        error.is_body(),
        error.is_decode(),
    ];
    format!("{steps:?} {} {:?} {:?}", error.is_timeout(), error.status(), error.url().map(reqwest::Url::as_str))
}

async fn describe(request: RequestBuilder) -> String {
    match request.send().await.and_then(reqwest::Response::error_for_status) {
        Ok(response) => {
            let head = format!("{} {}", response.status(), response.url());
            format!("{head} {:?}", response.json::<String>().await.map_err(classify))
        }
        Err(error) => classify(error),
    }
}

pub async fn redirects() -> Vec<String> {
    let host = start_server().await;
    let other = start_server().await;
    let client = builder().build().unwrap();
    let mut requests = Vec::new();

    for status in [300, 301, 302, 303, 304, 307, 308] {
        for method in [Method::GET, Method::HEAD, Method::POST, Method::PUT, Method::DELETE] {
            for query in ["", "?/a?b", "?../c", "?d", &format!("?http://{other}/e"), &format!("?ftp://{other}/")] {
                let request = client.request(method.clone(), format!("http://{host}/to/{status}{query}"));
                requests.push(request.bearer_auth("test").header("cookie", "a=b").header("x-kept", 1).json(&7));
            }
        }
    }

    let custom = Policy::custom(|attempt| if attempt.previous().len() < 2 { attempt.follow() } else { attempt.stop() });
    let policies = [Policy::none(), Policy::limited(0), Policy::limited(2), custom];
    for builder in policies.map(|policy| builder().redirect(policy)).into_iter().chain([builder().referer(false)]) {
        let client = builder.build().unwrap();
        for count in [1, 2, 3, 10, 11] {
            requests.push(client.get(format!("http://{host}{}/end", "/to/302?".repeat(count))));
        }
    }

    let mut lines = Vec::new();
    for request in requests {
        lines.push(describe(request).await.replace(&host, "HOST").replace(&other, "OTHER"));
    }
    lines
}

/// Starts a server that closes its connection in the middle of a response body.
async fn start_broken_server() -> String {
    let (listener, host) = listen().await;
    tokio::spawn(async move {
        let (mut stream, _) = listener.accept().await?;
        stream.read_buf(&mut Vec::with_capacity(1024)).await?;
        stream.write_all(b"HTTP/1.1 200 OK\r\ncontent-length: 9\r\n\r\nhalf").await
    });
    host
}

pub async fn requests() -> Vec<String> {
    let host = start_server().await;
    let broken = start_broken_server().await;
    let url = reqwest::Url::parse(&format!("http://{host}/a b/../ü?x=1#part")).unwrap();
    let headers = HeaderMap::from_iter([("x-id".parse().unwrap(), HeaderValue::from(1))]);
    let client = builder().user_agent("shop").default_headers(headers.clone()).build().unwrap();

    let mut lines = Vec::new();
    for request in [
        client.get(url.clone()).query(&[("y", "a&b c")]).basic_auth("ann", None::<&str>),
        client.get(format!("http://ann:a%40b@{host}")).query(&[("", ""); 0]),
        client.post(url.clone()).form(&[("a", "b c")]).header("x-id", 2_u64).try_clone().unwrap(),
        client.put(url.clone()).header(reqwest::header::CONTENT_TYPE, HeaderValue::from_static("a/b")).json(&[1]),
        client.patch(url.clone()).header("x-id", "3").headers(headers).body(reqwest::Body::from("text")),
        client.post(url.clone()),
        client.get(url).header("x-id", "\n"),
        client.get("/relative"),
        client.get(format!("http://{host}/to/503")),
        client.get(format!("http://{host}/to/307?/hang")).timeout(Duration::from_millis(50)),
        client.get(format!("http://{broken}")),
    ] {
        lines.push(describe(request).await.replace(&host, "HOST").replace(&broken, "BROKEN"));
    }

    for max_idle in [0, 1] {
        let client = builder().pool_max_idle_per_host(max_idle).build().unwrap();
        let request = || client.get(format!("http://{host}/peer")).timeout(Duration::from_secs(60)).build().unwrap();
        let peer = async || client.execute(request()).await.unwrap().text().await.unwrap();
        lines.push(format!("reuses the connection: {}", peer().await == peer().await));
    }
    lines
}

/// Serves a single handler instead of a router.
pub async fn single_handler() -> Vec<String> {
    let (listener, host) = listen().await;
    let server = axum::serve(listener, get(|| async { Json("finished") }).into_make_service());
    tokio::spawn(server.into_future());

    let response = require_send(describe(builder().build().unwrap().get(format!("http://{host}")))).await;
    vec![response.replace(&host, "HOST")]
}

fn require_send<F: Send>(future: F) -> F {
    future
}
