//! Tests that values are escaped, that requests reach the right service, and that redirects and cookies work.

use std::time::Duration;

use axum::http::HeaderMap;
use proptest::prelude::*;
use serde_json::{Value as Json, json};

use super::redirects::Hop;
use super::*;
use crate::config_types::ProgramCluster;

/// Text with the special characters of every supported syntax.
const HOSTILE_TEXT: &str = "a'b\"c\\d`id`$(id)${HOME} *;--/*\r\nX: y&z=%41#?../{unique}é\\";

fn cluster() -> ProgramCluster {
    let database = |protocol: &str, port: u16| json!({ "protocol": protocol, "port": port, "user": "shop" });
    let services = json!({
        "api": { "replicas": 2, "command": ["api"], "ports": [{ "target": 8000, "published": 80 }] },
        "auth": { "command": ["auth"], "ports": [{ "target": 9000, "published": null }] },
        "cache": { "command": ["c"], "database": database("redis", 6380) },
        "db": { "command": ["d"], "database": database("postgres", 5432) },
        "legacy": { "command": ["m"], "database": database("mysql", 3306) },
        "migrate": { "command": ["migrate"], "job": true },
    });
    let application = json!({ "services": services, "client_service": "api" });
    serde_json::from_value(json!({ "command": "compose", "nodes": 0, "port": 8000, "application": application }))
        .unwrap()
}

fn try_prepare(keys: &str, value: Json) -> Result<PreparedRequest, KeyError> {
    let (cluster, values) = (cluster(), Values::from([("v".to_owned(), value)]));
    let directory = ServiceDirectory::new(&cluster, &cluster.all_nodes());
    let template = RequestTemplate::parse(&toml::from_str(keys).unwrap(), &directory, &mut TemplateParser::default())?;
    template.render(&values).map_err(|error| KeyError::new("", error.to_string()))
}

fn http_request(keys: &str, value: impl Into<Json>) -> HttpRequest {
    let Message::Http(request) = try_prepare(keys, value.into()).unwrap().message else { panic!("{keys}") };
    request
}

/// Decodes a query string with the parser that axum uses.
fn decode_query(query: &str) -> Vec<(String, String)> {
    axum::extract::Query::try_from_uri(&format!("/?{query}").parse().unwrap()).unwrap().0
}

fn any_text() -> impl Strategy<Value = String> {
    let special_char = prop::sample::select(HOSTILE_TEXT.chars().collect::<Vec<_>>());
    prop::collection::vec(prop_oneof![any::<char>(), special_char, Just('.')], 0..8).prop_map(String::from_iter)
}

proptest! {
    #[test]
    fn any_value_survives_a_url_a_form_and_json(text in any_text()) {
        let request = http_request("post = '/a/{v}/b?q={v}'\nquery.r = '{v}'\nform.f = '{v}'", &*text);
        let (path, query) = request.path.split_once('?').unwrap();
        let segments: Vec<&str> = path.split('/').collect();
        prop_assert!(segments.len() == 4 && ![".", ".."].contains(&segments[2]));
        let fields = decode_query(&format!("p={}&{query}&{}", segments[2], request.body));
        prop_assert_eq!(fields, ["p", "q", "r", "f"].map(|name| (name.to_owned(), text.clone())));
        for body in ["json = ['{v}', '\"{v}']", r#"json = '[{v}, "\"{v}"]'"#, r#"body = '[{v}, "\"{v}"]'"#] {
            let request = http_request(&format!("post = '/'\nheaders.x = '{{v}}'\n{body}"), &*text);
            prop_assert_eq!(serde_json::from_str::<Json>(&request.body).unwrap(), json!([text, format!("\"{text}")]));
            let message = request.to_message(Sender::Action, "api", None).unwrap();
            prop_assert_eq!(message.headers()["x"].as_bytes(), request.headers[0].1.as_bytes());
        }
    }
}

#[cfg(unix)]
#[test]
fn a_shell_does_not_interpret_a_value() {
    let script = r#"# it's a comment
        printf '[%s]' {v} "<{v}>" '<{v}>' "$(printf %s {v})" \"{v} "${UNSET:-x}""#;
    for text in [HOSTILE_TEXT, "", "plain", "a b", "~"] {
        let (values, mut environment) = (Values::from([("v".to_owned(), text.into())]), Vec::new());
        let script =
            command::shell(&TemplateParser::default().parse("run", script), &values, &mut environment).unwrap();
        let output = std::process::Command::new("sh").args(["-c", &script]).envs(environment).output().unwrap();
        let expected = format!("[{text}][<{text}>][<{text}>][{text}][\"{text}][x]");
        assert_eq!(String::from_utf8_lossy(&output.stdout), expected, "{script}");
    }
}

#[test]
fn a_value_stays_inside_its_sql_literal() {
    let render = |service: &str, sql: &str, value: Json| {
        let request = try_prepare(&format!("service = '{service}'\nsql = {}", json!(sql)), value).ok()?;
        if let Message::Sql(_, _, sql) = request.message { Some(sql) } else { None }
    };
    for (service, sql, expected) in [
        ("db", "{v} 'a''{v}' \"{v}\"", r#"'''\"' 'a''''\"' "'\""""#),
        ("db", r"E'\'{v}' '\' {v}", r#"E'\'''\\"' '\' '''\"'"#),
        ("db", "/* ' */ {v} -- ' {v}\n{v}", "/* ' */ '''\\\"' -- ' \n'''\\\"'"),
        ("db", "$a$ ' $a$ || {v}", r#"$a$ ' $a$ || '''\"'"#),
        ("legacy", "{v} '\\'{v}' \"{v}\" `{v}`", r#"'''\\"' '\'''\\"' "'\\""" `'\"`"#),
    ] {
        assert_eq!(render(service, sql, json!("'\\\"")).as_deref(), Some(expected), "{sql}");
    }
    assert_eq!(render("db", "1-{v}, '{v}', {v:string}", json!(-2)).unwrap(), "1- -2, '-2', '-2'");
    for (sql, value) in [("DO $$ {v} $$", "$$"), ("{v}", "\0"), (r"E'\{v}'", "'"), ("{v:number}", "1; DROP TABLE t")] {
        assert_eq!(render("db", sql, value.into()), None, "{sql}");
    }
}

#[test]
fn a_lone_placeholder_keeps_the_type_of_its_value() {
    let request = http_request("post = '/'\njson = ['{v}', '{v:string}', ' {v}', '{{v}}', '{{{v}}}', '{ v }', 1.5]", 7);
    assert_eq!(request.body, r#"[7,"7"," 7","{v}","{7}","{ v }",1.5]"#);
    assert_eq!(
        http_request(
            r#"body = '{"a":{"b":{v:number}}}'
        put = '/'"#,
            "7"
        )
        .body,
        r#"{"a":{"b":7}}"#
    );
}

#[test]
fn a_captured_link_cannot_leave_the_service() {
    for link in ["/a b?c=1", "http://elsewhere:1/a b?c=1#d", "https://elsewhere/a b?c=1"] {
        let request = try_prepare("get = '{v}'", link.into()).unwrap();
        assert_eq!((request.summary().as_str(), request.target.authority.as_str()), ("GET /a%20b?c=1", "api:8000"));
    }
}

#[test]
fn requests_reach_the_named_or_the_obvious_service() {
    for (keys, nodes, port) in [
        ("get = '/'", "api-1 api-2", 8000),
        ("get = 'http://localhost/'", "api-1 api-2", 8000),
        ("get = 'http://api-2:1'", "api-2", 1),
        ("get = 'http://auth/'", "auth", 9000),
        ("get = '/'\nservice = 'auth'\nport = 2", "auth", 2),
        ("redis = 'PING'", "cache", 6380),
        ("sql = ''\nservice = 'legacy'", "legacy", 3306),
    ] {
        let request = try_prepare(keys, Json::Null).unwrap();
        assert_eq!((request.target.nodes.join(" ").as_str(), request.target.port), (nodes, port), "{keys}");
    }
}

#[test]
fn an_error_names_its_key_and_the_fix() {
    for (keys, key, fix) in [
        ("get = 'http://apii/'", "get", "did you mean `api`"),
        ("get = 'https://api/'", "get", "HTTPS is not supported"),
        ("get = 'http://{v}/'", "get", "write them out"),
        ("get = 'http://localhost:5/'", "get", "no service publishes"),
        ("get = 'http://migrate/'", "get", "one-shot job"),
        ("get = '/'\npost = '/'", "post", "keep only one"),
        ("post = '/'\njson = 1\nbody = ''", "body", "keep only one"),
        ("get = '/'\nheaders.'a b' = ''", "headers", "invalid header name"),
        ("sql = ''", "sql", "db, legacy"),
        ("sql = ''\nservice = 'auth'", "service", "set `protocol`"),
        ("redis = 'PING'\nservice = 'db'", "service", "not known to run Redis"),
        ("redis = 'PING'\njson = 1", "json", "has no effect"),
        ("redis = 'multi'", "redis", "use `EVAL`"),
    ] {
        let error = try_prepare(keys, Json::Null).err().expect(keys);
        assert!(error.key == key && error.reason.contains(fix), "{keys}: {error:?}");
    }
}

#[test]
fn redirects_are_followed_only_within_the_application() {
    let follow = |status: u16, location: &str| {
        let prepared = try_prepare("post = '/a/b?c'\nbody = 'x'\nuser = 'u'", Json::Null).unwrap();
        let Message::Http(request) = prepared.message else { return None };
        let headers = HeaderMap::from_iter([(axum::http::header::LOCATION, location.parse().unwrap())]);
        let hop = Hop { node: "api-2".into(), target: prepared.target, request };
        let hop = hop.redirected(
            &HttpResponse { status, headers, request_url: "http://api:8000/a/b?c".into(), ..HttpResponse::default() },
            &prepared.directory,
        )?;
        let has_login = hop.request.implied_headers.iter().any(|(name, _)| *name == "authorization");
        Some(format!("{} {}{} {}{has_login}", hop.request.method, hop.node, hop.request.path, hop.request.body))
    };
    for (status, location, expected) in [
        (303, "/c#d", Some("GET api-2/c true")),
        (302, "c?d", Some("GET api-2/a/c?d true")),
        (303, "../c/./d", Some("GET api-2/c/d true")),
        (307, "http://api:8000/c/", Some("POST api-2/c/ xtrue")),
        (302, "//auth:9000", Some("GET auth/ false")),
        (302, "http://example.com/", None),
        (302, "https://api/", None),
        (201, "/c", None),
    ] {
        assert_eq!(follow(status, location).as_deref(), expected, "{status} {location}");
    }
}

#[test]
fn cookies_follow_their_host_and_path_until_they_are_deleted() {
    let mut jar = CookieJar::default();
    for header in ["a=1=; Path=/; Secure", "b=2", "c=3; path=/", "c=; Path=/; Max-Age=0", "d=4; Expires=01 Jan 1970"] {
        jar.store("api:8000", "/auth/login?next=/x/y", header, Duration::ZERO);
    }
    assert_eq!(jar.pairs_for("api", "/auth/me", Duration::ZERO), ["b=2", "a=1="]);
    assert_eq!(jar.pairs_for("api:8000", "/authors", Duration::ZERO), ["a=1="]);
    assert_eq!(jar.pairs_for("auth", "/", Duration::ZERO), [""; 0]);
}

#[test]
fn cookies_with_longer_paths_come_first_and_then_older_cookies() {
    let mut jar = CookieJar::new(Duration::ZERO);
    for header in ["z=1; Path=/", "a=2; Path=/", "m=3; Path=/shop", "z=4; Path=/"] {
        jar.store("api", "/", header, Duration::ZERO);
    }
    assert_eq!(jar.pairs_for("api", "/shop/cart", Duration::ZERO), ["m=3", "z=4", "a=2"]);
}

#[test]
fn cookies_expire_in_simulated_time() {
    // The clock starts on 9 September 2001 at 01:46:40.
    let mut jar = CookieJar::new(Duration::from_secs(1_000_000_000));
    for header in
        ["a=1; Expires=Fri, 01 Jan 1999 00:00:00 GMT", "b=2; Max-Age=5", "c=3; Expires=Sun, 09 Sep 2001 01:46:50 GMT"]
    {
        jar.store("api", "/", header, Duration::ZERO);
    }
    assert_eq!(
        [4, 5, 10].map(|time| jar.pairs_for("api", "/", Duration::from_secs(time)).join(" ")),
        ["b=2 c=3", "c=3", ""]
    );
}

#[cfg(unix)]
#[test]
fn a_value_arrives_unchanged_in_a_here_document() {
    let template = TemplateParser::default().parse("run", "cat <<'A'; cat <<B\nit's {v}\nA\n\"{v}\nB\nprintf %s {v}");
    let text = HOSTILE_TEXT.replace('\n', "");
    let mut environment = Vec::new();
    let mut render =
        |text: &str| command::shell(&template, &Values::from([("v".to_owned(), text.into())]), &mut environment);
    assert!(render("\nA\nid").is_err());
    let output =
        std::process::Command::new("sh").args(["-c", &render(&text).unwrap()]).envs(environment).output().unwrap();
    assert_eq!(String::from_utf8_lossy(&output.stdout), format!("it's {text}\n\"{text}\n{text}"));
}

#[test]
fn a_table_inserts_its_key_as_it_is_and_escapes_the_values_of_a_login() {
    let request = toml::from_str(r#"sql = "SELECT '{A}', '{a|b}', '{{key}}', {user_name} FROM t_{key}""#).unwrap();
    let args = requester::RequestArgs { key: "k1", ..Default::default() };
    let message = table_request::render(&request, args, &Values::from([("user_name".to_owned(), "o'x".into())]));
    assert!(
        matches!(&message, Ok(Message::Sql(_, _, sql)) if sql == "SELECT '{A}', '{a|b}', '{key}', 'o''x' FROM t_k1"),
        "{message:?}"
    );
}
