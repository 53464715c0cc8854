//! Tests the validation of `[links]`, its workloads, and the search for codes and targets.

use std::time::Duration;

use netsplit_runtime::node::rng::labeled_rng;
use netsplit_workloads::op::in_planned_order;
use netsplit_workloads::{Op, Workload, WorkloadShape};

use super::urls::{find_code, find_target};
use super::{RETARGET_WITHOUT_UPDATES, SINGLE_LIFECYCLE};
use crate::config::parse;

const CONFIG: &str = "command = 'a'\n[links]
create = { post = '/', body = '{url}', capture = { code = '/code', id = '/id' } }
resolve = { get = '/{code}' }";

#[test]
fn a_request_that_cannot_perform_its_operation_is_rejected_on_its_line() {
    for (old, new, line, message) in [
        ("body = '{url}', ", "", 3, "add `{url}`"),
        ("code = '/code', ", "", 3, "must capture the code"),
        ("capture = { code = '/code', id = '/id' }", "code = '/code'", 3, "capture = { code ="),
        ("post = '/',", "post = '/', retries = 1,", 3, "cannot have `retries`"),
        ("get = '/{code}'", "get = '/'", 4, "must name the link"),
        ("get = '/{code}'", "get = '/{cdoe}'", 4, "did you mean `code`"),
        ("get = '/{code}'", "get = '/{code}/{url}'", 4, "unknown placeholder `{url}`"),
        ("get = '/{code}'", "run = 'true'", 4, "needs an HTTP request"),
        ("'/{code}' }", "'/{id}' }\nclaim.put = '/{code}/{url}'", 4, "`{code}` alone"),
        ("'/{code}' }", "'/{code}' }\nclaim.put = '/{url}'", 5, "must send the alias"),
        ("'/{code}' }", "'/{code}' }\nupdate.put = '/{url}'", 5, "must name the link"),
        ("'/{code}' }", "'/{code}' }\nnone = ''", 5, "an empty text"),
        ("[links]", "api = 'shortener'\n[links]", 2, "keep only one"),
    ] {
        let error = parse(&CONFIG.replace(old, new)).expect_err(new);
        assert!(error.0 == line && error.1.contains(message), "{new}: {error:?}");
    }
}

#[test]
fn each_optional_request_enables_its_operation() {
    let operation_names = |request: &str| {
        let mut workloads = parse(&format!("{CONFIG}\n{request}")).unwrap().workloads();
        // The plan generator limits this workload to the operations of the other workloads.
        workloads.retain(|workload| workload.name != "link-api");
        let mut names: Vec<String> = workloads.into_iter().flat_map(generate).map(|op| op.f).collect();
        names.sort();
        names.dedup();
        names.join(" ")
    };

    assert_eq!(operation_names(""), "add create read");
    assert_eq!(operation_names("claim.put = '/{code}/{url}'"), "add claim create read");
    assert_eq!(operation_names("update.put = '/{id}/{url}'"), "add create read write");
    assert_eq!(operation_names("delete.delete = '/{id}'"), "add create delete read");
}

fn generate(workload: &Workload) -> Vec<Op> {
    let shape = WorkloadShape { nodes: vec!["n1".into()], clients: 3, length: Duration::from_secs(10), rate: 20 };
    let mut scripts = (workload.generate)(&mut labeled_rng(0, "test"), &shape);
    in_planned_order(&mut scripts).map(|op| op.clone()).collect()
}

#[test]
fn without_updates_most_reads_go_to_a_new_link() {
    let ops = generate(&RETARGET_WITHOUT_UPDATES);
    let follows_create = |index: &usize| ops[..*index].iter().any(|op| op.f == "create" && op.key == ops[*index].key);

    let reads: Vec<usize> = (0..ops.len()).filter(|index| ops[*index].f == "read").collect();
    assert!(2 * reads.iter().copied().filter(follows_create).count() > reads.len());
}

#[test]
fn a_link_is_created_once_and_then_deleted_at_most_once() {
    let ops = generate(&SINGLE_LIFECYCLE);
    for key in ops.iter().map(Op::key) {
        let writes: Vec<&str> = ops.iter().filter(|op| op.key() == key && op.f != "read").map(|op| &*op.f).collect();
        assert!(["create", "delete"].starts_with(&writes), "{key}: {writes:?}");
    }
}

#[test]
fn a_code_is_found_alone_or_at_the_end_of_a_short_url() {
    for text in ["a1B", " a1B\n", "/a1B", "sho.rt/a1B", "http://localhost:3000/s/a1B/"] {
        assert_eq!(find_code(text), "a1B", "{text}");
    }
}

#[test]
fn a_rewritten_target_is_restored() {
    for text in [
        "https://example.com/3/17",
        "http://www.example.com/3/17/",
        "https://example.com/3/17?utm_source=short#top",
        "https://example.com/?to=https%3A%2F%2Fexample.com%2F3%2F17&from=a",
    ] {
        assert_eq!(find_target(text).as_deref(), Some("https://example.com/3/17"), "{text}");
    }
    assert_eq!(["/404", "https://example.com/"].map(find_target), [None, None]);
}
