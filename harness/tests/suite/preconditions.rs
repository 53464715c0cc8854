//! Tests the conditional requests of every link shortener against section 13 of RFC 9110.

use netsplit_runtime::clients::shortener::OVERLAPPING_DELETES;
use netsplit_systems::system::Offer::{self, CompareAndSet, Count, Delete, Links, Locks, Retarget, Transactions};

use super::cluster::{TestCluster, run_scenario};
use super::http_api::shortener_systems;

const NEW_URL: &str = "https://new.example/";

/// The time after which even `raft-stale-read` serves a write.
const APPLY_MS: u64 = 150;

/// The effect of a request on its link.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Effect {
    Kept,
    Updated,
    Deleted,
}

use Effect::{Deleted, Kept, Updated};

/// The feature, the method and path, the headers, the status and the effect. Each row has a new link, and `CODE` and
/// `TAG` are replaced with its code and its entity tag.
type Row = (Offer, &'static str, &'static [&'static str], u16, Effect);

const ROWS: &[Row] = &[
    // `If-Match` uses the strong comparison (13.1.1).
    (Delete, "DELETE /CODE", &["If-Match: TAG"], 204, Deleted),
    (Delete, "DELETE /CODE", &["If-Match: \"other\""], 412, Kept),
    (Delete, "DELETE /CODE", &["If-Match: \"other\", TAG"], 204, Deleted),
    (Delete, "DELETE /CODE", &["If-Match: \"other\"", "If-Match: TAG"], 204, Deleted),
    (Delete, "DELETE /CODE", &["If-Match: W/TAG"], 412, Kept),
    (Delete, "DELETE /CODE", &["If-Match: *"], 204, Deleted),
    (Delete, "DELETE /missing", &["If-Match: *"], 412, Kept),
    (Delete, "DELETE /missing", &["If-Match: TAG"], 412, Kept),
    // `If-None-Match` uses the weak comparison (13.1.2).
    (Retarget, "PUT /CODE", &["If-None-Match: *"], 412, Kept),
    (CompareAndSet, "PUT /CODE", &["If-None-Match: TAG"], 412, Kept),
    (CompareAndSet, "PUT /CODE", &["If-None-Match: \"other\", W/TAG"], 412, Kept),
    (CompareAndSet, "PUT /CODE", &["If-None-Match: \"other\""], 200, Updated),
    (CompareAndSet, "PUT /missing", &["If-None-Match: \"other\""], 404, Kept),
    (Retarget, "PUT /missing", &["If-None-Match: *"], 404, Kept),
    (Delete, "DELETE /CODE", &["If-None-Match: *"], 412, Kept),
    (Delete, "DELETE /CODE", &["If-None-Match: W/TAG"], 412, Kept),
    (Delete, "DELETE /CODE", &["If-None-Match: \"other\""], 204, Deleted),
    // Both must hold (13.2.2).
    (CompareAndSet, "PUT /CODE", &["If-Match: TAG", "If-None-Match: TAG"], 412, Kept),
    (CompareAndSet, "PUT /CODE", &["If-Match: *", "If-None-Match: TAG"], 412, Kept),
    (CompareAndSet, "PUT /CODE", &["If-Match: TAG", "If-None-Match: \"other\""], 200, Updated),
    // A fencing token is one more condition.
    (Locks, "PUT /CODE", &["Fencing-Token: 1", "If-Match: TAG"], 200, Updated),
    (Locks, "PUT /CODE", &["Fencing-Token: 1", "If-Match: \"other\", TAG"], 200, Updated),
    (Locks, "PUT /CODE", &["Fencing-Token: 1", "If-Match: \"other\""], 412, Kept),
    (Locks, "PUT /CODE", &["Fencing-Token: 1", "If-None-Match: *"], 412, Kept),
    (Locks, "PUT /missing", &["Fencing-Token: 1", "If-Match: *"], 412, Kept),
    (Locks, "DELETE /CODE", &["Fencing-Token: 1", "If-Match: TAG"], 204, Deleted),
    (Locks, "DELETE /CODE", &["Fencing-Token: 1", "If-Match: \"other\""], 412, Kept),
    (Locks, "DELETE /missing", &["Fencing-Token: 1"], 404, Kept),
    // A write that cannot enforce a token must not ignore it.
    (Links, "POST /", &["Fencing-Token: 1"], 501, Kept),
    (Links, "POST /txn", &["Fencing-Token: 1"], 501, Kept),
    (Links, "POST /locks/CODE", &["Fencing-Token: 1"], 501, Kept),
    (Links, "DELETE /locks/CODE", &["Fencing-Token: 1"], 501, Kept),
    // A redirect or a failure takes precedence (13.2.1).
    (Links, "GET /CODE", &["If-Match: \"other\""], 302, Kept),
    (Links, "GET /CODE", &["If-None-Match: TAG"], 302, Kept),
    (Links, "GET /missing", &["If-Match: *"], 404, Kept),
    // A read that responds with 200 does not.
    (Count, "GET /CODE/aggregates", &["If-Match: \"other\""], 412, Kept),
    (Count, "GET /CODE/aggregates", &["If-Match: \"0\"", "If-None-Match: \"1\""], 200, Kept),
    (Count, "GET /CODE/aggregates", &["If-None-Match: W/\"0\""], 304, Kept),
    (Count, "HEAD /CODE/aggregates", &["If-None-Match: *"], 304, Kept),
    // These resources have no representation.
    (Links, "POST /", &["If-Match: *"], 412, Kept),
    (Links, "POST /", &["If-None-Match: *"], 201, Kept),
    (Transactions, "POST /txn", &["If-Match: TAG"], 412, Kept),
    (Transactions, "POST /txn", &["If-None-Match: *"], 200, Updated),
    (Locks, "POST /locks/CODE", &["If-Match: *"], 412, Kept),
    // A link has no modification date (13.1.4).
    (Retarget, "PUT /CODE", &["If-Unmodified-Since: Sat, 29 Oct 1994 19:43:31 GMT"], 200, Updated),
    // A malformed condition must not be ignored.
    (Links, "DELETE /CODE", &["If-Match: other"], 422, Kept),
    (Links, "DELETE /CODE", &["If-Match: *, TAG"], 422, Kept),
    (Links, "PUT /CODE", &["If-None-Match: W/\"other"], 422, Kept),
    (Links, "PUT /CODE", &["Fencing-Token: 1", "If-Match: other"], 422, Kept),
];

/// Sends the request of a row for a new link to `url`, and returns its status and its effect.
async fn observe(cluster: &mut TestCluster, (_, request, headers, ..): &Row, url: &str) -> (u16, Effect) {
    let code = cluster.create_link("n2", url).await.body;
    cluster.sleep_ms(APPLY_MS).await;

    let (method, path) = request.split_once(' ').expect("a row has a method");
    let lines: Vec<String> = headers.iter().map(|line| line.replace("TAG", &format!("\"{url}\""))).collect();
    let headers: Vec<(&str, &str)> =
        lines.iter().map(|line| line.split_once(": ").expect("a header has a name")).collect();
    let body = if path == "/txn" { format!(r#"[["w","{code}","{NEW_URL}"]]"#) } else { format!("url={NEW_URL}") };
    let status = cluster.request("n2", method, &path.replace("CODE", &code), &headers, &body).await.status;

    cluster.sleep_ms(APPLY_MS).await;
    let effect = match cluster.request("n2", "HEAD", &format!("/{code}"), &[], "").await.header("location") {
        "" => Deleted,
        NEW_URL => Updated,
        _ => Kept,
    };
    (status, effect)
}

#[test]
fn every_variant_evaluates_preconditions() {
    let mut mismatches = Vec::new();
    for system in shortener_systems() {
        mismatches.extend(run_scenario(system, async |cluster| {
            let mut mismatches = Vec::new();
            for (index, row) in ROWS.iter().enumerate().filter(|(_, row)| system.offers.contains(&row.0)) {
                let observed = observe(cluster, row, &format!("https://example.com/?a,{index}")).await;
                // A design without consensus must refuse a condition that it cannot enforce.
                let is_conditional_delete = row.0 == Delete && row.2 != ["If-Match: *"];
                let is_refused = is_conditional_delete && system.offers.contains(&OVERLAPPING_DELETES);
                if observed != if is_refused { (501, Kept) } else { (row.3, row.4) } {
                    mismatches.push(format!("{}: {row:?} gave {observed:?}", system.name));
                }
            }
            mismatches
        }));
    }
    assert!(mismatches.is_empty(), "{}", mismatches.join("\n"));
}

#[test]
fn a_link_and_a_count_have_an_entity_tag() {
    let redis = shortener_systems().find(|system| system.name == "redis").unwrap();
    run_scenario(redis, async |cluster| {
        let created = cluster.create_link("n1", "https://a.example/").await;
        assert_eq!(created.header("etag"), "\"https://a.example/\"");

        for (method, suffix, tag) in
            [("GET", "", created.header("etag")), ("HEAD", "", created.header("etag")), ("GET", "/aggregates", "\"1\"")]
        {
            let response = cluster.request("n1", method, &format!("/{}{suffix}", created.body), &[], "").await;
            assert_eq!(response.header("etag"), tag, "{method} {suffix}");
        }
    });
}

#[test]
fn a_matching_tag_does_not_excuse_a_stale_token_or_a_failed_condition_of_a_lock() {
    let systems: Vec<_> = shortener_systems().filter(|system| system.offers.contains(&Locks)).collect();
    assert!(!systems.is_empty());

    for system in systems {
        run_scenario(system, async |cluster| {
            let path = format!("/{}", cluster.create_link("n1", NEW_URL).await.body);
            for (token, tag, status) in [("9", "other", 412), ("5", NEW_URL, 200), ("4", NEW_URL, 412)] {
                let headers = [("fencing-token", token), ("if-match", &format!("\"{tag}\""))];
                let response = cluster.request("n1", "PUT", &path, &headers, &format!("url={NEW_URL}")).await;
                assert_eq!(response.status, status, "{} with token {token}", system.name);
            }

            let lock = cluster.request("n1", "POST", "/locks/door", &[], "").await;
            for (tag, status) in [("*", 412), (lock.header("etag"), 412), ("\"999\"", 204)] {
                let response = cluster.request("n1", "DELETE", "/locks/door", &[("if-none-match", tag)], "").await;
                assert_eq!(response.status, status, "{} with {tag}", system.name);
            }
        });
    }
}

#[test]
fn a_delete_checks_and_stores_its_fencing_token() {
    for system in shortener_systems().filter(|system| system.offers.contains(&Locks)) {
        run_scenario(system, async |cluster| {
            for (method, token, status) in
                [("PUT", "7", 200), ("DELETE", "6", 412), ("DELETE", "9", 204), ("PUT", "8", 412)]
            {
                let path = format!("/{}", cluster.create_link("n1", NEW_URL).await.body);
                let headers = [("fencing-token", token)];
                let response = cluster.request("n1", method, &path, &headers, &format!("url={NEW_URL}")).await;
                assert_eq!(response.status, status, "{}: {method} with token {token}", system.name);
            }
        });
    }
}
