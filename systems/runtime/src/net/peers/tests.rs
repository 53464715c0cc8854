//! Tests for links between peers, including under network faults and process pauses.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use super::{Peers, serve};
use crate::net::Net;
use crate::net::call::CallError;
use crate::net::conditions::Conditions;
use crate::net::http;
use crate::net::tcp::OpenConnection;
use crate::node::{Node, NodeFuture, spawn};
use crate::test_cluster::Cluster;

const TIMEOUT: Duration = Duration::from_millis(500);

/// Starts a node that takes a number over HTTP, requests its double from `n2`, and responds with the result of that
/// request.
fn start_doubling_node(mut node: Node, n2_cookie: Option<&'static str>) -> NodeFuture {
    Box::pin(async move {
        if let (Some(cookie), "n2") = (n2_cookie, node.id.as_ref()) {
            node.cookie = cookie.into();
        }
        let peers: Peers<u64, u64> = Peers::new(&node);
        let server_node = node.clone();
        spawn(async move {
            serve(&server_node, |_, number: u64| async move { number * 2 }).await.expect("the port is free");
        });
        let router = axum::Router::new().fallback(move |number: String| async move {
            let number = number.parse().expect("the test sends numbers");
            format!("{:?}", peers.request(&"n2".into(), number, TIMEOUT).await)
        });
        http::serve(&node.net, router).await
    })
}

/// Sends the numbers 1 to `count` to `n1` and returns its responses.
async fn request_doubles(net: Net, count: u64) -> Vec<String> {
    let mut client = http::Client::new(net, Duration::from_secs(5));
    let n1: Arc<str> = "n1".into();
    let mut responses = Vec::new();
    for number in 1..=count {
        let request = hyper::Request::post("/").body(number.to_string().into()).unwrap();
        let response = client.call(&n1, request).await.unwrap();
        responses.push(String::from_utf8(response.into_body().to_vec()).unwrap());
    }
    responses
}

#[test]
fn peer_replies_to_a_request() {
    let mut cluster = Cluster::start_node(2, |node| start_doubling_node(node, None));
    assert_eq!(cluster.run_client(|net| request_doubles(net, 3)), ["Ok(2)", "Ok(4)", "Ok(6)"]);
}

#[test]
fn rejects_a_peer_with_a_different_cookie() {
    let mut cluster = Cluster::start_node(2, |node| start_doubling_node(node, Some("another")));
    let responses = cluster.run_client(|net| request_doubles(net, 1));
    assert_eq!(responses, [format!("{:?}", Err::<u64, _>(CallError::Lost("the link to n2 broke".into())))]);
}

#[test]
fn request_times_out_under_heavy_loss_and_the_next_request_reconnects() {
    let mut cluster = Cluster::start_node(2, |node| start_doubling_node(node, None));
    cluster.links.set("n1", "n2", Conditions { loss_permille: 500, ..Conditions::default() });
    let responses = cluster.run_client(|net| request_doubles(net, 40));
    let has_timed_out = |response: &str| response.contains("did not reply") || response.contains(" within ");
    let lost_count = responses.iter().filter(|response| has_timed_out(response)).count();
    assert!((3..30).contains(&lost_count), "{lost_count} of 40");
    for (index, response) in responses.iter().enumerate().filter(|(_, response)| !has_timed_out(response)) {
        assert_eq!(*response, format!("Ok({})", (index + 1) * 2));
    }
}

#[test]
fn corruption_duplication_and_reordering_never_cause_a_wrong_reply() {
    let mut cluster = Cluster::start_node(2, |node| start_doubling_node(node, None));
    let faulty_conditions = Conditions {
        duplication_permille: 300,
        reordering_permille: 200,
        corruption_permille: 200,
        ..Conditions::default()
    };
    cluster.links.set("n1", "n2", faulty_conditions);
    cluster.links.set("n2", "n1", faulty_conditions);
    let responses = cluster.run_client(|net| request_doubles(net, 60));
    for (index, response) in responses.iter().enumerate() {
        assert!(*response == format!("Ok({})", (index + 1) * 2) || response.contains("did not reply"), "{response}");
    }
    let counts = cluster.links.fault_counts("n1", "n2");
    assert!(counts.doubled > 0 && counts.overtaken > 0 && counts.damaged > 0, "{counts:?}");
}

#[test]
fn paused_process_responds_after_it_resumes() {
    let mut cluster = Cluster::start_node(2, |node| start_doubling_node(node, None));
    let timed_request = |net: Net| async move {
        tokio::time::sleep(Duration::from_millis(200)).await;
        let start_time = tokio::time::Instant::now();
        let responses = request_doubles(net, 1).await;
        (responses, start_time.elapsed())
    };
    let (responses, elapsed) = cluster.run_client_with_hook(timed_request, |cluster, now_ms| match now_ms {
        100 => cluster.pause_gates["n1"].pause(),
        2000 => cluster.pause_gates["n1"].resume(),
        _ => {}
    });
    assert_eq!(responses, ["Ok(2)"]);
    assert!(elapsed >= Duration::from_millis(1790) && elapsed < Duration::from_millis(1900), "{elapsed:?}");
}

/// Starts a node that calls `n2` ten times a second if it is `n1`, and always gives up before its own timeout.
fn start_impatient_node(node: Node, replies: Arc<Mutex<Vec<bool>>>) -> NodeFuture {
    Box::pin(async move {
        if &*node.id != "n1" {
            return serve(&node, |_, number: u64| async move { number * 2 }).await;
        }

        let peers: Peers<u64, u64> = Peers::new(&node);
        loop {
            let interval = tokio::time::sleep(Duration::from_millis(100));
            let reply = tokio::time::timeout(TIMEOUT / 10, peers.request(&"n2".into(), 1, TIMEOUT)).await;
            replies.lock().unwrap().push(matches!(reply, Ok(Ok(2))));
            interval.await;
        }
    })
}

#[test]
fn a_link_recovers_from_a_broken_connection_even_if_every_caller_gives_up_first() {
    for fault in [OpenConnection::reset, OpenConnection::silence] {
        let replies = Arc::new(Mutex::new(Vec::new()));
        let node_replies = replies.clone();
        let mut cluster = Cluster::start_node(2, move |node| start_impatient_node(node, node_replies.clone()));

        cluster.run_client_with_hook(
            |_| async { tokio::time::sleep(Duration::from_secs(3)).await },
            |cluster, now_ms| {
                if now_ms == 1005 {
                    let [n1, n2] = ["n1", "n2"].map(|host| cluster.links.kernel(host).unwrap());
                    n1.connections_to(&n2).iter().for_each(fault);
                }
            },
        );

        let replies = replies.lock().unwrap();
        assert!(replies.contains(&false) && replies.ends_with(&[true; 5]), "{replies:?}");
    }
}
