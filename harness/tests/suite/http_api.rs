//! Table-driven tests of the link shortener's HTTP API, run against every variant.

use netsplit::registry::{Registry, SYSTEMS};
use netsplit_systems::shortener::short_code;
use netsplit_systems::system::{Claim, Level, Offer, System};

use super::cluster::{HttpResponse, NODES, TestCluster, run_scenario};

/// A request, the feature that a variant needs in order to serve it, and the expected response.
struct ApiCase {
    required_feature: Offer,
    method: &'static str,
    path: &'static str,
    /// The name and value of an extra request header.
    request_header: Option<(&'static str, &'static str)>,
    /// The request body, which is usually a URL-encoded form.
    request_body: &'static str,
    expected_status: u16,
    expected_body: ExpectedBody,
    /// The name and value of a header that the response must have.
    expected_header: Option<(&'static str, &'static str)>,
}

#[derive(Clone, Copy)]
enum ExpectedBody {
    Equals(&'static str),
    Contains(&'static str),
}

use ExpectedBody::{Contains, Equals};

const fn api_case(
    required_feature: Offer,
    method: &'static str,
    path: &'static str,
    form: &'static str,
    status: u16,
    body: ExpectedBody,
) -> ApiCase {
    ApiCase {
        required_feature,
        method,
        path,
        request_header: None,
        request_body: form,
        expected_status: status,
        expected_body: body,
        expected_header: None,
    }
}

impl ApiCase {
    const fn with_header(self, name: &'static str, value: &'static str) -> ApiCase {
        ApiCase { request_header: Some((name, value)), ..self }
    }

    const fn expect_header(self, name: &'static str, value: &'static str) -> ApiCase {
        ApiCase { expected_header: Some((name, value)), ..self }
    }
}

/// Forms with two URLs that hash to the same short code, `6GKUHg`.
const COLLIDING_URL_FORMS: [&str; 2] = ["url=https://example.com/54605", "url=https://example.com/69454"];

/// The test cases. The requests are sent to a single node in order, so a row can depend on earlier rows.
const API_CASES: &[ApiCase] = &[
    // Creating and following links.
    api_case(Offer::Links, "GET", "/UNCc6Q", "", 404, Equals("Not Found")),
    api_case(Offer::Links, "POST", "/", "url=https://example.com", 201, Equals("UNCc6Q"))
        .expect_header("location", "http://n2/UNCc6Q"),
    api_case(Offer::Links, "POST", "/", "url=https://example.com", 201, Equals("UNCc6Q"))
        .expect_header("location", "http://n2/UNCc6Q"),
    api_case(Offer::Links, "POST", "/", "url=https%3A%2F%2Fkeathley.io", 201, Equals("FcghcA")),
    api_case(Offer::Links, "GET", "/UNCc6Q", "", 302, Equals("https://example.com"))
        .expect_header("location", "https://example.com"),
    api_case(Offer::Links, "POST", "/", "url=HTTP://EXAMPLE.COM", 201, Equals("OH-NIA")),
    api_case(Offer::Links, "POST", "/", "", 422, Contains("form")),
    api_case(Offer::Links, "POST", "/", "address=https://example.com", 422, Contains("`url` is missing")),
    api_case(Offer::Links, "POST", "/", "url=", 422, Contains("http:// or https://")),
    api_case(Offer::Links, "POST", "/", "url=ftp://example.com", 422, Contains("http:// or https://")),
    api_case(Offer::Links, "POST", "/", "url=https://", 422, Contains("no host")),
    api_case(Offer::Links, "POST", "/", "url=https:///path", 422, Contains("no host")),
    api_case(Offer::Links, "POST", "/", "url=https://example.com/a b", 422, Contains("percent-encoded")),
    api_case(Offer::Links, "POST", "/", "url=https://example.com/%0d%0aSet-Cookie:x", 422, Contains("percent-encoded")),
    api_case(Offer::Links, "POST", "/", "url=https://example.com/%3Ea", 422, Contains("percent-encoded")),
    // Short code collisions.
    api_case(Offer::Links, "POST", "/", COLLIDING_URL_FORMS[0], 201, Equals("6GKUHg")),
    api_case(Offer::Links, "POST", "/", COLLIDING_URL_FORMS[1], 409, Equals("https://example.com/54605")),
    api_case(Offer::Links, "GET", "/6GKUHg", "", 302, Equals("https://example.com/54605")),
    // Retargeting a link.
    api_case(Offer::Retarget, "PUT", "/UNCc6Q", "url=https://two.example", 200, Equals("https://two.example")),
    api_case(Offer::Retarget, "GET", "/UNCc6Q", "", 302, Equals("https://two.example"))
        .expect_header("location", "https://two.example"),
    api_case(Offer::Retarget, "POST", "/", "url=https://example.com", 409, Equals("https://two.example")),
    api_case(Offer::Retarget, "GET", "/UNCc6Q", "", 302, Equals("https://two.example")),
    api_case(Offer::Retarget, "PUT", "/missing", "url=https://two.example", 404, Equals("Not Found")),
    api_case(Offer::Retarget, "GET", "/missing", "", 404, Equals("Not Found")),
    api_case(Offer::Retarget, "PUT", "/UNCc6Q", "url=mailto:a", 422, Contains("http:// or https://")),
    api_case(Offer::Retarget, "PUT", "/UNCc6Q", "", 422, Contains("form")),
    api_case(Offer::Retarget, "PUT", "/UNCc6Q", "url=https://example.com", 200, Equals("https://example.com")),
    api_case(Offer::Retarget, "POST", "/", "url=https://example.com", 201, Equals("UNCc6Q")),
    // Claiming an alias.
    api_case(Offer::Claim, "POST", "/", "url=https://one.example&alias=mine", 201, Equals("mine"))
        .expect_header("location", "http://n2/mine"),
    api_case(Offer::Claim, "POST", "/", "url=https://one.example&alias=mine", 409, Equals("https://one.example")),
    api_case(Offer::Claim, "POST", "/", "url=https://two.example&alias=mine", 409, Equals("https://one.example")),
    api_case(Offer::Claim, "POST", "/", "url=https://two.example&alias=UNCc6Q", 409, Equals("https://example.com")),
    api_case(Offer::Claim, "GET", "/mine", "", 302, Equals("https://one.example")),
    api_case(Offer::Claim, "POST", "/", "url=ftp://one.example&alias=other", 422, Contains("http:// or https://")),
    api_case(Offer::Claim, "POST", "/", "url=https://one.example&alias=a/b", 422, Contains("alias")),
    api_case(Offer::Claim, "POST", "/", "url=https://one.example&alias=txn", 422, Contains("alias")),
    api_case(Offer::Claim, "GET", "/other", "", 404, Equals("Not Found")),
    // Compare-and-set.
    api_case(Offer::CompareAndSet, "PUT", "/FcghcA", "url=https://two.example", 412, Equals("https://keathley.io"))
        .with_header("if-match", "\"https://one.example\""),
    api_case(Offer::CompareAndSet, "GET", "/FcghcA", "", 302, Equals("https://keathley.io")),
    api_case(Offer::CompareAndSet, "PUT", "/FcghcA", "url=https://two.example", 200, Equals("https://two.example"))
        .with_header("if-match", "\"https://keathley.io\""),
    api_case(Offer::CompareAndSet, "GET", "/FcghcA", "", 302, Equals("https://two.example")),
    api_case(Offer::CompareAndSet, "PUT", "/FcghcA", "url=https://three.example", 412, Equals("https://two.example"))
        .with_header("if-match", "\"https://keathley.io\""),
    api_case(Offer::CompareAndSet, "PUT", "/missing", "url=https://two.example", 412, Equals(""))
        .with_header("if-match", "\"https://one.example\""),
    api_case(Offer::CompareAndSet, "GET", "/missing", "", 404, Equals("Not Found")),
    api_case(Offer::CompareAndSet, "PUT", "/FcghcA", "url=https://three.example", 422, Contains("double quotes"))
        .with_header("if-match", "https://two.example"),
    api_case(Offer::CompareAndSet, "PUT", "/FcghcA", "url=https://three.example", 422, Contains("double quotes"))
        .with_header("if-match", "\""),
    api_case(Offer::CompareAndSet, "PUT", "/FcghcA", "url=gopher://a", 422, Contains("http:// or https://"))
        .with_header("if-match", "\"https://two.example\""),
    api_case(Offer::CompareAndSet, "GET", "/FcghcA", "", 302, Equals("https://two.example")),
    api_case(Offer::CompareAndSet, "PUT", "/FcghcA", "url=https://three.example", 200, Equals("https://three.example"))
        .with_header("if-match", "\"https://one.example\", \"https://two.example\""),
    api_case(Offer::CompareAndSet, "PUT", "/FcghcA", "url=https://two.example", 412, Equals("https://three.example"))
        .with_header("if-match", "W/\"https://three.example\""),
    api_case(Offer::Retarget, "PUT", "/FcghcA", "url=https://two.example", 200, Equals("https://two.example"))
        .with_header("if-match", "*"),
    api_case(Offer::Retarget, "PUT", "/missing", "url=https://two.example", 412, Equals(""))
        .with_header("if-match", "*"),
    // Redirect counts.
    api_case(Offer::Count, "POST", "/", "url=https://counted.example", 201, Contains("")),
    api_case(Offer::Count, "HEAD", "/SaE7Rg", "", 302, Equals("")).expect_header("location", "https://counted.example"),
    api_case(Offer::Count, "GET", "/SaE7Rg/aggregates", "", 200, Equals("Redirects: 0")),
    api_case(Offer::Count, "GET", "/SaE7Rg", "", 302, Equals("https://counted.example")),
    api_case(Offer::Count, "GET", "/SaE7Rg", "", 302, Equals("https://counted.example")),
    api_case(Offer::Count, "GET", "/SaE7Rg/aggregates", "", 200, Equals("Redirects: 2")),
    api_case(Offer::Count, "GET", "/never-there", "", 404, Equals("Not Found")),
    api_case(Offer::Count, "GET", "/never-there/aggregates", "", 200, Equals("Redirects: 0")),
    // Deleting a link.
    api_case(Offer::Delete, "DELETE", "/6GKUHg", "", 204, Equals("")),
    api_case(Offer::Delete, "GET", "/6GKUHg", "", 404, Equals("Not Found")),
    api_case(Offer::Delete, "DELETE", "/6GKUHg", "", 404, Equals("Not Found")),
    api_case(Offer::Delete, "DELETE", "/never-there", "", 404, Equals("Not Found")),
    api_case(Offer::Delete, "POST", "/", COLLIDING_URL_FORMS[1], 201, Equals("6GKUHg")),
    api_case(Offer::Delete, "GET", "/6GKUHg", "", 302, Equals("https://example.com/69454")),
    // Transactions.
    api_case(
        Offer::Transactions,
        "POST",
        "/txn",
        r#"[["swap","UNCc6Q","FcghcA"],["r","UNCc6Q",null]]"#,
        200,
        Equals(r#"[["swap","UNCc6Q","FcghcA"],["r","UNCc6Q","https://two.example"]]"#),
    )
    .expect_header("content-type", "application/json"),
    api_case(Offer::Transactions, "GET", "/FcghcA", "", 302, Equals("https://example.com")),
    api_case(
        Offer::Transactions,
        "POST",
        "/txn",
        r#"[["w","UNCc6Q","https://w.example"],["swap","UNCc6Q","missing"]]"#,
        409,
        Contains("missing"),
    ),
    api_case(Offer::Transactions, "GET", "/UNCc6Q", "", 302, Equals("https://two.example")),
    api_case(
        Offer::Transactions,
        "POST",
        "/txn",
        r#"[["append","list",1],["append","list",2],["r","list",null]]"#,
        200,
        Equals(r#"[["append","list",1],["append","list",2],["r","list",[1,2]]]"#),
    ),
    api_case(Offer::Transactions, "POST", "/txn", r#"[["x","a",1]]"#, 422, Contains("micro-operation")),
    api_case(Offer::Transactions, "POST", "/txn", r#"[["w","c","javascript:alert(1)"]]"#, 422, Contains("http://")),
    api_case(Offer::Transactions, "POST", "/txn", r#"[["w","c","http://a"],["w","d",""]]"#, 422, Contains("http://")),
    api_case(Offer::Transactions, "POST", "/txn", r#"[["w","c","http://a\r\nb"]]"#, 422, Contains("percent-encoded")),
    api_case(Offer::Transactions, "GET", "/c", "", 404, Equals("Not Found")),
    api_case(Offer::Transactions, "POST", "/txn", "{", 422, Contains("micro-operation")),
    // Locks.
    api_case(Offer::Locks, "POST", "/locks/door", "", 200, Contains("")),
    api_case(Offer::Locks, "POST", "/locks/door", "", 409, Equals("held")),
    api_case(Offer::Locks, "DELETE", "/locks/door", "", 204, Equals("")),
    api_case(Offer::Locks, "DELETE", "/locks/door", "", 404, Equals("Not Found")),
    api_case(Offer::Locks, "DELETE", "/locks/door", "", 412, Equals("")).with_header("if-match", "*"),
    api_case(Offer::Locks, "DELETE", "/locks/door", "", 422, Contains("double quotes"))
        .with_header("if-match", "\"door\""),
    api_case(Offer::Locks, "POST", "/locks/door", "", 200, Contains("")),
    // Unknown paths and unsupported methods.
    api_case(Offer::Links, "GET", "/a/b", "", 404, Equals("oops")),
    api_case(Offer::Links, "GET", "/a/aggregates/b", "", 404, Equals("oops")),
    api_case(Offer::Links, "POST", "/a/b/c", "url=https://example.com", 404, Equals("oops")),
    api_case(Offer::Links, "GET", "/%ff", "", 404, Equals("oops")),
    api_case(Offer::Links, "GET", "/", "", 405, Equals("")).expect_header("allow", "POST"),
    api_case(Offer::Links, "DELETE", "/", "", 405, Equals("")).expect_header("allow", "POST"),
    api_case(Offer::Links, "POST", "/UNCc6Q", "url=https://example.com", 405, Equals(""))
        .expect_header("allow", "GET,HEAD,PUT,DELETE"),
    api_case(Offer::Links, "PATCH", "/UNCc6Q", "", 405, Equals("")).expect_header("allow", "GET,HEAD,PUT,DELETE"),
    api_case(Offer::Links, "DELETE", "/UNCc6Q/aggregates", "", 405, Equals("")).expect_header("allow", "GET,HEAD"),
    api_case(Offer::Links, "GET", "/txn", "", 405, Equals("")).expect_header("allow", "POST"),
    api_case(Offer::Links, "GET", "/locks/door", "", 405, Equals("")).expect_header("allow", "POST,DELETE"),
];

pub(crate) fn shortener_systems() -> impl Iterator<Item = &'static System> {
    SYSTEMS.iter().filter(|system| system.offers.contains(&Offer::Links))
}

async fn send_request(cluster: &mut TestCluster, case: &ApiCase) -> HttpResponse {
    let headers: Vec<(&str, &str)> = case.request_header.into_iter().collect();
    cluster.request("n2", case.method, case.path, &headers, case.request_body).await
}

/// The buggy variants that deliberately serve stale reads. Their responses to lookups and count queries do not have to
/// match the table.
const STALE_READ_VARIANTS: &[&str] = &["redis-stale-cache", "raft-stale-read"];

/// Returns whether the response is correct for the test case. A variant that lacks the required feature must respond
/// with 501, unless the request is malformed.
fn is_expected_response(system: &System, case: &ApiCase, response: &HttpResponse) -> bool {
    if !system.offers.contains(&case.required_feature) && case.expected_status != 422 {
        let is_unsupported = response.body.contains("is not offered by this variant");
        return response.status == 501 && is_unsupported && !response.headers.contains_key("effect");
    }
    // `raft-stale-read` serves HEAD from the same local state as GET.
    let may_be_stale = case.method == "GET" || case.method == "HEAD" && system.name == "raft-stale-read";
    if may_be_stale && case.expected_status < 405 && STALE_READ_VARIANTS.contains(&system.name) {
        return [200, 302, 404].contains(&response.status);
    }
    let body_matches = match case.expected_body {
        Equals(expected_body) => response.body == expected_body,
        Contains(substring) => response.body.contains(substring),
    };
    response.status == case.expected_status
        && body_matches
        && case.expected_header.is_none_or(|(name, value)| response.header(name) == value)
}

/// Returns whether the test case only reads or creates a link, without using the feature that the case is listed under.
fn is_read_or_setup(case: &ApiCase) -> bool {
    let is_read = ["GET", "HEAD"].contains(&case.method) && !case.path.ends_with("/aggregates");
    is_read || case.path == "/" && !case.request_body.contains("alias")
}

/// Returns whether the test case applies to `system`. The read and setup cases of an unsupported feature are skipped,
/// because they test nothing about that variant.
fn applies_to(system: &System, case: &ApiCase) -> bool {
    system.offers.contains(&case.required_feature) || case.expected_status == 422 || !is_read_or_setup(case)
}

#[test]
fn every_variant_returns_the_expected_responses() {
    let (mut variant_count, mut mismatches) = (0, Vec::new());
    for system in shortener_systems() {
        variant_count += 1;
        let responses = run_scenario(system, async |cluster| {
            let mut responses = Vec::new();
            for row in API_CASES.iter().filter(|row| applies_to(system, row)) {
                responses.push((row, send_request(cluster, row).await));
            }
            responses
        });
        for (row, response) in &responses {
            if !is_expected_response(system, row, response) {
                let ApiCase { method, path, request_header: header, request_body: form, .. } = row;
                mismatches.push(format!("{}: {method} {path} {header:?} {form:?} gave {response:?}", system.name));
            }
        }
    }
    assert!(variant_count > 15, "only {variant_count}");
    assert!(mismatches.is_empty(), "{}", mismatches.join("\n"));
}

#[test]
fn accepts_urls_up_to_2048_bytes() {
    let system = Registry::builtin().system("crdt").expect("it is registered");
    let url_of_length = |length: usize| format!("https://example.com/{}", "a".repeat(length - 20));
    let [at_limit_response, over_limit_response] = run_scenario(system, async move |cluster| {
        [cluster.create_link("n1", &url_of_length(2048)).await, cluster.create_link("n1", &url_of_length(2049)).await]
    });
    assert_eq!(at_limit_response.status, 201);
    assert!(
        over_limit_response.status == 422 && over_limit_response.body.contains("longer than 2048 bytes"),
        "{over_limit_response:?}"
    );
}

/// An isolated node responds with 503 to every request that it cannot serve. The body states whether the request may
/// still take effect, and the HTTP header "effect" must agree with the body.
#[test]
fn isolated_node_reports_whether_a_failed_request_may_take_effect() {
    for system in shortener_systems() {
        let mut other_hosts = vec!["n1", "n3"];
        other_hosts.extend(system.redis.map(|_| "redis"));
        let responses = run_scenario(system, async move |cluster| {
            for url in ["https://example.com", "https://keathley.io"] {
                assert_eq!(cluster.create_link("n2", url).await.status, 201);
            }
            cluster.partition(&["n2"], &other_hosts);
            let mut responses = Vec::new();
            for (required_feature, method, path, form) in [
                (Offer::Links, "POST", "/", "url=https://new.example"),
                (Offer::Links, "GET", "/UNCc6Q", ""),
                (Offer::Retarget, "PUT", "/UNCc6Q", "url=https://two.example"),
                (Offer::Claim, "POST", "/", "url=https://two.example&alias=mine"),
                (Offer::Delete, "DELETE", "/FcghcA", ""),
                (Offer::Transactions, "POST", "/txn", r#"[["append","a",1]]"#),
                (Offer::Locks, "POST", "/locks/door", ""),
            ] {
                if system.offers.contains(&required_feature) {
                    responses.push((method, path, cluster.request("n2", method, path, &[], form).await));
                }
            }
            responses
        });
        let is_linearizable_under_partition =
            |claim: &Claim| claim.level == Level::Linearizable && claim.under.contains(&"partition");
        let claims_linearizability =
            system.claims.iter().any(|claim| is_linearizable_under_partition(claim) && !claim.weakened);
        for (method, path, response) in responses {
            let context = format!("{}: {method} {path} gave {response:?}", system.name);
            let expected_suffix = match response.header("effect") {
                "none" => "; no effect",
                "unknown" => "; may still take effect",
                _ => "",
            };
            assert!(response.status < 400 || response.status == 503, "{context}");
            assert!(
                response.status != 503 || (!expected_suffix.is_empty() && response.body.ends_with(expected_suffix)),
                "{context}"
            );
            assert!(
                !claims_linearizability || response.status == 503,
                "an isolated node claims to be linearizable: {context}"
            );
        }
    }
}

/// If Redis does not respond to a write in time, the node must report that the write may still take effect. In this
/// test, the write does take effect later.
#[test]
fn timed_out_write_reports_an_unknown_effect() {
    for system_name in ["redis", "redis-cache"] {
        let system = Registry::builtin().system(system_name).expect("it is registered");
        let (write_response, read_response) = run_scenario(system, async |cluster| {
            cluster.create_link("n2", "https://warm.example").await;
            turmoil::hold("n2", "redis");
            let write_response = cluster.create_link("n2", "https://example.com").await;
            turmoil::release("n2", "redis");
            cluster.sleep_ms(1000).await;
            (write_response, cluster.lookup_link("n1", &short_code("https://example.com")).await)
        });
        assert_eq!(
            (write_response.status, write_response.header("effect")),
            (503, "unknown"),
            "{system_name}: {write_response:?}"
        );
        assert!(write_response.body.ends_with("may still take effect"), "{system_name}: {write_response:?}");
        assert_eq!(read_response.status, 302, "{system_name}: the held write arrives");
    }
}

/// When both sides of a partition claim the same alias, the later claim wins. After the partition heals, every node
/// lists the losing URL as an alternate.
#[test]
fn losing_claim_is_listed_as_an_alternate() {
    for form in [["url=https://a.example&alias=mine", "url=https://b.example&alias=mine"], COLLIDING_URL_FORMS] {
        let system = Registry::builtin().system("crdt").expect("it is registered");
        let responses = run_scenario(system, async move |cluster| {
            cluster.partition(&["n1"], &["n2", "n3"]);
            for (node, form) in ["n1", "n2"].into_iter().zip(form) {
                assert_eq!(cluster.request(node, "POST", "/", &[], form).await.status, 201);
                cluster.sleep_ms(10).await;
            }
            cluster.heal(&["n1"], &["n2", "n3"]);
            cluster.sleep_ms(2000).await;
            let mut responses = Vec::new();
            let code = if form[0].contains("alias") { "mine" } else { "6GKUHg" };
            for node in NODES {
                responses.push(cluster.lookup_link(node, code).await);
            }
            responses
        });
        let url_from_form = |form: &str| form.trim_start_matches("url=").trim_end_matches("&alias=mine").to_owned();
        let [earlier_url, later_url] = form.map(url_from_form);
        for response in responses {
            assert_eq!((response.status, response.header("location")), (302, later_url.as_str()), "{response:?}");
            assert_eq!(response.header("link"), format!("<{earlier_url}>; rel=\"alternate\""), "{response:?}");
        }
    }
}
