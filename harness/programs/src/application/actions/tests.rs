//! Tests the validation of actions, the generated operations and the meaning of responses.

use std::collections::{BTreeMap, BTreeSet};

use netsplit_core::deployment::ClientRun;
use netsplit_core::recording::action_record::PlannedAction;
use netsplit_runtime::net::call::CallError;
use netsplit_workloads::{PlannedOp, WorkloadShape};
use serde_json::{Value as Json, json};

use super::capture::Capture;
use super::outcome::{Effect, Handling, OutcomeRules, Reply};
use super::run_state::RunState;
use super::*;
use crate::config::parse;
use crate::config_types::application::actions::Action;
use crate::requests::protocol::sql::QueryResult;
use crate::requests::redirects::LoginPages;
use crate::requests::{CookieJar, HttpResponse, Response, Values};

const SHOP: &str = "command = 'a'
    values = { sku = 'sku-{0..999}' }
    setup = { post = '/tags/{index}', repeat = 2 }
    client_setup = { post = '/login/{client}', capture.token = '/token' }
    actions.buy.post = '/{sku}'
    actions.buy.json = ['{unique}', '{1..9}', '{1..9}', '{a|2}']
    actions.buy.capture.order = '/id'
    actions.buy.weight = 3
    actions.pay = { post = '/orders/{order}', headers.authorization = '{token}', body = '{uuid}' }
    actions.off = { get = '/', weight = 0 }";

fn shape(seconds: u64) -> WorkloadShape {
    WorkloadShape { nodes: vec!["n1".into(), "n2".into()], clients: 8, length: Duration::from_secs(seconds), rate: 5 }
}

fn planned_ops(seed: u64, seconds: u64) -> Vec<(PlannedOp, PlannedAction)> {
    let ops = generate_scripts(&parse(SHOP).unwrap(), seed, &shape(seconds)).concat();
    ops.into_iter().map(|planned| (planned.clone(), PlannedAction::from_op(&planned.op).unwrap())).collect()
}

#[test]
fn a_config_gets_its_defaults_and_survives_a_capsule() {
    let cluster = parse(SHOP).unwrap();
    let ids: Vec<_> = cluster.application.actions.values().map(|action| action.id.as_deref()).collect();
    assert_eq!((ids, cluster.deadline), (vec![Some("{unique}"), None, Some("{uuid}")], DEFAULT_REQUEST_TIMEOUT));
    assert_eq!(serde_json::from_value::<ProgramCluster>(json!(cluster)).unwrap(), cluster);
    assert_eq!(parse(&format!("{SHOP}\nrequest_timeout = '1s'")).unwrap().deadline, Duration::from_secs(1));
}

#[test]
fn the_schema_and_the_manual_have_every_key_of_an_action() {
    let read = |path: &str| std::fs::read_to_string(format!("{}/../{path}", env!("CARGO_MANIFEST_DIR"))).unwrap();
    let (schema, manual) = (read("schema/netsplit.schema.json").parse::<Json>().unwrap(), read("docs/actions.md"));
    let error = serde_json::from_value::<Action>(json!({ "?": 1 })).unwrap_err().to_string();
    let keys: BTreeSet<&str> = error.split('`').skip(3).step_by(2).collect();
    assert_eq!(keys, schema["$defs"]["action"]["properties"].as_object().unwrap().keys().map(String::as_str).collect());
    assert!(keys.iter().all(|key| manual.contains(&format!("`{key}`"))));
    for example in manual.split("```toml\n").skip(1).filter_map(|rest| rest.split("```").next()) {
        let example = example.replace("compose = \"docker-compose.yml\"", "").replace("http://api", "http://n");
        let provider = "[actions.other]\nget = '/'\ncapture.token = '/token'";
        assert_eq!(parse(&format!("command = 'a'\n{example}\n{provider}")).err(), None, "{example}");
    }
}

#[test]
fn an_error_has_the_line_and_the_fix() {
    for (keys, line, fix) in [
        ("weight = 2", 2, "add `get`, `post`"),
        ("get = '/'\nretry = 2", 4, "`retr"),
        ("\nget = '/{uniqe}'", 4, "did you mean `unique`"),
        ("get = '/'\nquery.a = '{9..1}'", 4, "write `{1..9}`"),
        ("get = '/{x}'\ncapture.x = '/x'", 3, "earlier step"),
        ("get = '/'\ncapture.x = '$.id'", 4, "JSON pointer"),
        ("get = '/'\nvalues.unique = 1", 4, "built-in"),
        ("get = '/'\nid = '{1..5}'", 4, "name it in `values`"),
        ("get = '/'\nok = 404\nrefused = 404", 4, "keep only one"),
        ("run = 'a'\nrefused = 404", 4, "only HTTP"),
        ("run = 'a'\nheaders.a = 'b'", 4, "has no effect"),
        ("get = '/'\nretries = 99", 4, "from 0 to 20"),
        ("get = '/'\nrepeat = 2", 4, "only to `[setup]`"),
        ("get = '/'\nsteps = [{ get = '/' }]", 4, "into a step"),
        ("steps = [\n{ get = '/' },\n{ get = '/', weight = 1 }]", 5, "out of the step"),
        ("[[actions.a.steps]]\nget = '/'\n[[actions.a.steps]]\n\nget = 'http://x/'", 7, "unknown service `x`"),
        ("get = '/{y}'\ncapture.x = '/x'\n[actions.b]\nget = '/{x}'\ncapture.y = '/y'", 2, "can never run"),
        ("get = '/'\n[actions.setup]\nget = '/'", 4, "write `[setup]`"),
        ("get = '/'\ncapture.x = '/x'\n[setup]\nget = '/{x}'", 6, "before `a` provides it"),
    ] {
        let error = parse(&format!("command = 'a'\n[actions.a]\n{keys}")).expect_err(keys);
        assert!(error.0 == line && error.1.contains(fix), "{keys}: {error:?}");
    }
}

#[test]
fn operations_follow_the_rate_the_weights_and_the_ranges() {
    let ops = planned_ops(1, 200);
    assert_eq!(ops, planned_ops(1, 200));
    let purchases: Vec<&PlannedAction> = ops.iter().filter(|(op, _)| op.op.f == "buy").map(|(_, op)| op).collect();
    assert!((990..=1010).contains(&ops.len()) && (650..850).contains(&purchases.len()), "{}", purchases.len());
    let distinct = |key: &str| purchases.iter().map(|op| op.values[key].to_string()).collect::<BTreeSet<_>>();
    assert_eq!((distinct("unique").len(), distinct("1..9").len()), (purchases.len(), 9));
    assert_eq!(Vec::from_iter(distinct("a|2")), ["\"a\"", "2"]);
    assert!(purchases.iter().any(|op| op.values["1..9"] != op.values["1..9#2"]));
    assert_eq!(ops.iter().map(|(op, _)| &*op.node).collect::<BTreeSet<_>>(), BTreeSet::from(["n1", "n2"]));
    for (planned, payment) in ops.iter().filter(|(planned, _)| planned.op.f != "buy") {
        let (source, _) = ops.iter().find(|(_, op)| op.number == payment.sources["order"]).unwrap();
        assert!(source.op.f == "buy" && source.op.key == planned.op.key && payment.sources["order"] < payment.number);
    }
}

#[test]
fn a_short_run_usually_has_a_large_burst_on_one_object() {
    let has_burst = |seed: &u64| {
        let mut counts: BTreeMap<_, usize> = BTreeMap::new();
        for (planned, op) in planned_ops(*seed, 30) {
            *counts.entry((planned.at_ms, op.values.get("sku").map(Json::to_string))).or_default() += 1;
        }
        counts.iter().any(|((_, sku), count)| sku.is_some() && *count >= 6)
    };
    assert!((0..20).filter(has_burst).count() >= 14);
}

#[test]
fn an_action_waits_for_a_value_and_survives_the_removal_of_its_source() {
    let cluster = parse(SHOP).unwrap();
    let setup = generate_phases(&cluster, 0, &shape(1)).setup;
    assert_eq!(setup.iter().map(|op| &*op.f).collect::<Vec<_>>()[..3], ["setup", "setup", "client_setup"]);
    let (start_time, request_timeout) = (Duration::ZERO, Duration::ZERO);
    let state = RunState::new(
        &cluster,
        &ClientRun { client_count: 8, nodes: &cluster.all_nodes(), setup: &setup, start_time, request_timeout },
    );
    let (buy, pay) = (&state.definitions.actions["buy"], &state.definitions.actions["pay"]);
    let payment = PlannedAction { client: 1, sources: [("order".into(), 20)].into(), ..PlannedAction::default() };
    assert_eq!(state.values_for(pay, &payment), None);
    for (number, client, expected) in [(30, 2, 30), (25, 1, 25), (20, 3, 20)] {
        let purchase = PlannedAction { number, client, ..PlannedAction::default() };
        state.export(buy, &purchase, Values::from([("order".into(), number.into())]));
        assert_eq!(state.values_for(pay, &payment).unwrap()["order"], expected);
    }
}

fn http_response(status: u16, body: &str) -> HttpResponse {
    HttpResponse { status, body: body.to_owned().into(), ..HttpResponse::default() }
}

#[test]
fn a_response_has_a_definite_outcome_only_if_it_proves_it() {
    let rules = toml::from_str("refused = [404, 503, 'sold out']\nunknown = 202\nok = 'duplicate'").unwrap();
    let rules = OutcomeRules::parse(&rules, true, None).unwrap();
    let http = |status, body| Ok(Response::Http(http_response(status, body)));
    let after_redirect = HttpResponse { redirects: vec![http_response(303, "")], ..http_response(403, "") };
    let sql = |table| Ok(Response::Sql(table));
    for (result, effect, handling) in [
        (http(201, ""), Effect::Applied, Handling::Acknowledged),
        (http(409, "duplicate"), Effect::Applied, Handling::Acknowledged),
        (http(200, "sold out"), Effect::None, Handling::ExpectedRefusal),
        (http(409, ""), Effect::None, Handling::ExpectedRefusal),
        (http(404, ""), Effect::None, Handling::ExpectedRefusal),
        (http(422, ""), Effect::None, Handling::UnexpectedRefusal),
        (http(503, ""), Effect::None, Handling::ExpectedRefusal),
        (http(202, ""), Effect::Unknown, Handling::Failed),
        (http(408, ""), Effect::Unknown, Handling::Failed),
        (http(500, ""), Effect::Unknown, Handling::Failed),
        (Ok(Response::Http(after_redirect)), Effect::Unknown, Handling::UnexpectedRefusal),
        (
            sql(QueryResult { row_counts: vec![0], ..QueryResult::default() }),
            Effect::Unknown,
            Handling::ExpectedRefusal,
        ),
        (sql(QueryResult { in_transaction: true, ..QueryResult::default() }), Effect::Unknown, Handling::Failed),
        (Ok(Response::Redis(Json::Null)), Effect::None, Handling::ExpectedRefusal),
        (Err(CallError::NotSent("refused".into()).into()), Effect::None, Handling::Failed),
        (Err(CallError::Lost("sold out".into()).into()), Effect::Unknown, Handling::Failed),
    ] {
        let description = format!("{result:?}");
        let attempt = rules.classify_request(result, &["set", "k", "v", "nx"].map(String::from));
        assert_eq!((attempt.effect, attempt.handling), (effect, handling), "{description}");
    }
}

#[test]
fn the_meaning_of_a_body_depends_on_the_request() {
    for (step, body, is_acknowledged) in [
        ("json.id = 1", "<!doctype html><div></div>", false),
        ("json.id = 1\nok = 200", "<!doctype html><div></div>", true),
        ("form.id = 1", "<!doctype html><div></div>", true),
        ("json.status = '{passed|failed}'", r#"{"id": 1, "status": "failed"}"#, true),
        ("json.status = 'paid'", r#"{"id": 1, "status": "failed"}"#, false),
    ] {
        let rules = OutcomeRules::parse(&toml::from_str(step).unwrap(), true, None).unwrap();
        let response = HttpResponse { method: "POST".parse().unwrap(), ..http_response(200, body) };
        let attempt = rules.classify_request(Ok(Response::Http(response)), &[]);
        assert_eq!(attempt.handling == Handling::Acknowledged, is_acknowledged, "{step}");
    }
}

#[test]
fn a_redirect_or_a_body_can_show_that_a_request_was_not_acknowledged() {
    use Handling::{Acknowledged, ExpectedRefusal, UnexpectedRefusal};
    let rules =
        OutcomeRules::parse(&toml::from_str("refused = 404").unwrap(), true, Some(LoginPages(vec!["/enter".into()])))
            .unwrap();
    let post = |status, body| HttpResponse {
        method: "POST".parse().unwrap(),
        request_url: "http://api/items".into(),
        ..http_response(status, body)
    };
    let redirect = |status, location: &str| {
        let mut response = post(status, "");
        response.headers.insert("location", location.parse().unwrap());
        response
    };
    let followed = |status, location, last_status| HttpResponse {
        redirects: vec![redirect(status, location)],
        ..http_response(last_status, "")
    };
    for (response, expected) in [
        (followed(302, "/items", 200), (Effect::Applied, Acknowledged, false)),
        (followed(303, "/receipt", 404), (Effect::Unknown, ExpectedRefusal, false)),
        (followed(302, "/users/sign_in?next=/items", 200), (Effect::Unknown, UnexpectedRefusal, true)),
        (followed(303, "enter", 404), (Effect::Unknown, UnexpectedRefusal, true)),
        (followed(301, "/v2/items", 200), (Effect::Unknown, UnexpectedRefusal, false)),
        (followed(302, "/items/", 200), (Effect::Unknown, UnexpectedRefusal, false)),
        (redirect(302, "https://api/items"), (Effect::Unknown, UnexpectedRefusal, false)),
        (redirect(303, "https://example.com/pay"), (Effect::Applied, Acknowledged, false)),
        (followed(302, "/error?code=500", 200), (Effect::Unknown, UnexpectedRefusal, false)),
        (post(200, r#"{"data":{"buy":{"userErrors":[{}]}}}"#), (Effect::Unknown, UnexpectedRefusal, false)),
        (post(200, r#"{"data":{"buy":{"userErrors":[]}}}"#), (Effect::Applied, Acknowledged, false)),
        (post(403, ""), (Effect::None, UnexpectedRefusal, true)),
        (post(200, r#"{"data":null,"errors":[{"message":"a"}]}"#), (Effect::Unknown, UnexpectedRefusal, false)),
        (post(200, r#"{"success":false}"#), (Effect::Unknown, UnexpectedRefusal, false)),
        (post(200, r#"{"status":"pending","errors":[]}"#), (Effect::Applied, Acknowledged, false)),
    ] {
        let attempt = rules.classify_request(Ok(Response::Http(response.clone())), &[]);
        assert_eq!((attempt.effect, attempt.handling, attempt.shows_logout), expected, "{response:?}");
    }
}

#[test]
fn only_a_new_plan_accepts_a_final_307_and_a_listed_500() {
    use Handling::{Acknowledged, ExpectedRefusal, Failed, UnexpectedRefusal};
    let rules = OutcomeRules::parse(&toml::from_str("refused = [503, 'taken']").unwrap(), true, None).unwrap();
    for (method, status, body, leaves_application, expected) in [
        ("GET", 307, "", false, Acknowledged),
        ("POST", 308, "", true, Acknowledged),
        ("POST", 307, "", false, UnexpectedRefusal),
        ("POST", 500, "taken", false, ExpectedRefusal),
        ("POST", 503, "", false, ExpectedRefusal),
        ("POST", 500, "broken", false, Failed),
    ] {
        let response =
            HttpResponse { method: method.parse().unwrap(), leaves_application, ..http_response(status, body) };
        let attempt = rules.classify_request(Ok(Response::Http(response)), &[]);
        assert_eq!(attempt.handling, expected, "{method} {status} {body}");
    }
}

#[test]
fn captures_find_values_in_every_kind_of_response() {
    let mut redirect = http_response(303, "");
    redirect.headers.insert("location", "/orders/7".parse().unwrap());
    let body = r#"{"a/b":[{"id":1},{"id":2}],"none":null,"html":"<i>x</i>"}"#;
    let http = Reply::Service(Response::Http(HttpResponse { redirects: vec![redirect], ..http_response(200, body) }));
    let table = QueryResult {
        column_names: vec!["id".into()],
        rows: vec![vec![json!(1)], vec![json!(2)]],
        ..QueryResult::default()
    };
    let sql = Reply::Service(Response::Sql(table));
    for (reply, location, expected) in [
        (&http, "/a~1b/0/id", Some(json!(1))),
        (&http, "/a~1b/*/id", Some(json!(2))),
        (&http, "<i>{value}</i>", Some(json!("x"))),
        (&http, "header:Location /orders/{value}", Some(json!("7"))),
        (&http, "/none", None),
        (&http, "cookie:session", None),
        (&sql, "/id", Some(json!(1))),
        (&sql, "/*/id", Some(json!(2))),
    ] {
        assert_eq!(
            Capture::parse(location, true).unwrap().extract(reply, &CookieJar::default(), 3),
            expected,
            "{location}"
        );
    }
}

#[test]
fn a_changed_placeholder_keeps_its_values_or_else_which_of_them_are_equal() {
    let config = |value: &str, inline: &str| {
        parse(&format!(
            "command = 'a'\nvalues.code = '{value}'\nactions.buy = {{ post = '/', json = ['{{code}}', '{inline}'] }}"
        ))
        .unwrap()
    };
    let old = config("c{1..12}", "{1..12}");
    let stored: Vec<_> = generate_scripts(&old, 0, &shape(10)).concat().into_iter().map(|planned| planned.op).collect();
    let updated_column = |new: &ProgramCluster, is_named: bool| -> Vec<Json> {
        let mut ops = stored.clone();
        update_values(&old, new, 0, ops.iter_mut().collect());
        let values = ops.iter().flat_map(|op| PlannedAction::from_op(op).unwrap().values);
        values.filter(|(name, _)| name != "unique" && (name == "code") == is_named).map(|(_, value)| value).collect()
    };
    let equalities =
        |values: &[Json]| values.iter().map(|value| values.iter().position(|other| other == value)).collect::<Vec<_>>();
    for is_named in [true, false] {
        let original = updated_column(&old, is_named);
        assert_eq!(updated_column(&config("c{1..15}", "{1..1000000}"), is_named), original);
        let moved = updated_column(&config("d{1..12}", "{101..112}"), is_named);
        assert!(moved.iter().all(|value| !original.contains(value)));
        assert_eq!(equalities(&moved), equalities(&original));
    }
}
