//! Builds an HTTP request from its config keys.

use std::collections::BTreeMap;

use axum::http::{self, HeaderName, Method};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use http_body_util::Full;
use serde_json::Value as Json;

use super::conventions::{CONFIGURED_HEADERS, Sender};
use super::template::{Part, RenderError, Template, TemplateParser, Values};
use super::{KeyError, escape, one_or_many, to_plain_text};
use crate::config_types::{RequestKeys, split_url};

const JSON_TYPE: &str = "application/json";
const FORM_TYPE: &str = "application/x-www-form-urlencoded";

/// An HTTP request that is ready to be sent.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct HttpRequest {
    pub(super) method: Method,
    /// The path and the query.
    pub(super) path: String,
    /// The headers in the config, with lowercase names.
    pub(super) headers: Vec<(String, String)>,
    /// The headers that the body and the credentials imply.
    pub(super) implied_headers: Vec<(&'static str, String)>,
    pub(super) body: String,
    pub(super) follows_redirects: bool,
}

impl HttpRequest {
    pub(super) fn remove_headers(&mut self, is_removed: fn(&str) -> bool) {
        self.headers.retain(|(name, _)| !is_removed(name));
        self.implied_headers.retain(|(name, _)| !is_removed(name));
    }

    /// Builds the message for `host`. `cookies` is `None` if the client keeps no cookies.
    pub(super) fn to_message(
        &self,
        sender: Sender,
        host: &str,
        cookies: Option<Vec<String>>,
    ) -> http::Result<http::Request<Full<Bytes>>> {
        let mut headers = self.headers.clone();
        let mut defaults = self.implied_headers.clone();
        defaults.extend(
            [("host", host), ("user-agent", "netsplit"), ("accept", "*/*")]
                .map(|(name, value)| (name, value.to_owned())),
        );
        if let Some(mut cookies) = cookies {
            cookies.extend(headers.extract_if(.., |(name, _)| name == "cookie").map(|(_, value)| value));
            defaults.extend((!cookies.is_empty()).then(|| ("cookie", cookies.join("; "))));
        }
        let is_configured = |name: &str| headers.iter().any(|(configured_name, _)| configured_name == name);
        // hyper omits `Content-Length` for an empty body, but these methods need it (RFC 9110, section 8.6).
        if self.body.is_empty()
            && [Method::POST, Method::PUT, Method::PATCH].contains(&self.method)
            && !is_configured("transfer-encoding")
        {
            defaults.push(("content-length", "0".to_owned()));
        }
        // `http` accepts a value that is not ASCII only as bytes.
        let mut builder = http::Request::builder().method(&self.method).uri(&self.path);
        for &name in sender.header_order().iter().filter(|name| !is_configured(name)) {
            if name == CONFIGURED_HEADERS {
                builder = headers.iter().fold(builder, |builder, (name, value)| builder.header(name, value.as_bytes()));
            } else if let Some((_, value)) = defaults.iter().find(|(default_name, _)| *default_name == name) {
                builder = builder.header(name, value.as_bytes());
            }
        }
        builder.body(Full::new(self.body.clone().into()))
    }
}

/// An HTTP request with placeholders.
pub(super) struct HttpTemplate {
    method: Method,
    pub(super) path: Template,
    query: Fields,
    headers: Fields,
    body: Body,
    /// The user name and the password for basic authentication.
    credentials: Option<[Template; 2]>,
    /// Whether the text of the path is sent without any encoding, as a table does.
    has_raw_path: bool,
    follows_redirects: bool,
}

/// The names and values of query parameters, form fields or headers.
type Fields = Vec<(Template, Template)>;

enum Body {
    Empty,
    Json(JsonTemplate),
    Form(Fields),
    /// Text with the given content type, which selects the escaping.
    Text(Template, String),
}

enum JsonTemplate {
    Constant(Json),
    Text(Template),
    Array(Vec<JsonTemplate>),
    Object(Vec<(Template, JsonTemplate)>),
}

impl HttpTemplate {
    /// Parses the request whose method is the config key `key`. `path` is the URL without its authority.
    pub(super) fn parse(
        (key, path): (&'static str, &str),
        keys: &RequestKeys,
        parser: &mut TemplateParser,
    ) -> Result<HttpTemplate, KeyError> {
        if let Some(name) =
            keys.headers.iter().flat_map(BTreeMap::keys).find(|name| name.parse::<HeaderName>().is_err())
        {
            return Err(KeyError::new(
                "headers",
                format!("invalid header name `{name}`; use letters, digits and hyphens"),
            ));
        }
        let has_credentials = keys.user.is_some() || keys.password.is_some();
        Ok(HttpTemplate {
            method: key.to_ascii_uppercase().parse().expect("each key is the name of a method"),
            path: parser.parse(key, path),
            query: parse_fields("query", keys.query.as_ref(), parser)?,
            headers: parse_fields("headers", keys.headers.as_ref(), parser)?,
            body: parse_body(keys, parser)?,
            credentials: has_credentials.then(|| {
                [("user", &keys.user), ("password", &keys.password)]
                    .map(|(key, text)| parser.parse(key, text.as_deref().unwrap_or_default()))
            }),
            has_raw_path: parser.is_for_table(),
            follows_redirects: keys.follow_redirects.unwrap_or(true),
        })
    }

    /// Returns whether the method is `GET` or `HEAD`.
    pub(super) fn is_read_only(&self) -> bool {
        self.method.is_safe()
    }

    pub(super) fn render(&self, values: &Values) -> Result<HttpRequest, RenderError> {
        let (body, content_type) = match &self.body {
            Body::Empty => (String::new(), None),
            Body::Json(json) => (json.render(values)?.to_string(), Some(JSON_TYPE)),
            Body::Form(fields) => (encode_fields(fields, values)?, Some(FORM_TYPE)),
            Body::Text(text, content_type) => (render_text(text, content_type, values)?, Some(content_type.as_str())),
        };
        let mut headers = Vec::new();
        for (name, value) in &self.headers {
            headers.push((name.literal_prefix().to_ascii_lowercase(), value.render(values, escape::header_value)?));
        }
        let mut implied_headers = Vec::from_iter(
            content_type.filter(|value| !value.is_empty()).map(|value| ("content-type", value.to_owned())),
        );
        if let Some([user, password]) = &self.credentials {
            let credentials = [user.render(values, str::to_owned)?, password.render(values, str::to_owned)?].join(":");
            implied_headers.push(("authorization", format!("Basic {}", STANDARD.encode(credentials))));
        }
        let mut path = self.render_path(values)?;
        if !self.query.is_empty() {
            path.push(if path.contains('?') { '&' } else { '?' });
            path.push_str(&encode_fields(&self.query, values)?);
        }
        Ok(HttpRequest {
            method: self.method.clone(),
            path,
            headers,
            implied_headers,
            body,
            follows_redirects: self.follows_redirects,
        })
    }

    /// Fills in the path. A placeholder at the start holds a whole path or URL, such as a captured `Location` header.
    /// The host of such a URL is ignored, so that a response cannot direct requests to another host.
    fn render_path(&self, values: &Values) -> Result<String, RenderError> {
        let path = match self.path.0.split_first() {
            Some((Part::Placeholder(link), rest)) => {
                let link = to_plain_text(&link.value(values)?);
                let link = link.strip_prefix("https://").map_or_else(|| link.clone(), |rest| format!("http://{rest}"));
                split_url(&link).1.to_owned() + &Template(rest.to_vec()).render(values, escape::url_component)?
            }
            _ => self.path.render(values, escape::url_component)?,
        };
        if self.has_raw_path {
            return Ok(path);
        }
        Ok(format!("/{}", escape::whole_url(path.strip_prefix('/').unwrap_or(&path))))
    }
}

/// Parses a table of fields. A list repeats the field for each element.
fn parse_fields(
    key: &'static str,
    table: Option<&BTreeMap<String, Json>>,
    parser: &mut TemplateParser,
) -> Result<Fields, KeyError> {
    let mut fields = Fields::new();
    for (name, value) in table.into_iter().flatten() {
        for element in one_or_many(value) {
            if element.is_object() || element.is_array() {
                return Err(KeyError::new(key, format!("`{key}.{name}` must be a string, a number or a list of them")));
            }
            let text = to_plain_text(element);
            if key == "headers" && text.contains(char::is_control) {
                return Err(KeyError::new(
                    key,
                    format!("`headers.{name}` has a control character; write it on one line"),
                ));
            }
            fields.push((parser.parse(key, name), parser.parse(key, &text)));
        }
    }
    Ok(fields)
}

fn encode_fields(fields: &Fields, values: &Values) -> Result<String, RenderError> {
    let encode = |template: &Template| template.render(values, str::to_owned).map(|text| escape::url_component(&text));
    let pairs = fields.iter().map(|(name, value)| Ok(format!("{}={}", encode(name)?, encode(value)?)));
    Ok(pairs.collect::<Result<Vec<_>, _>>()?.join("&"))
}

fn parse_body(keys: &RequestKeys, parser: &mut TemplateParser) -> Result<Body, KeyError> {
    Ok(match (&keys.json, &keys.form, &keys.body) {
        (None, None, None) => Body::Empty,
        (Some(Json::String(text)), None, None) => Body::Text(parser.parse("json", text), JSON_TYPE.into()),
        (Some(json), None, None) => Body::Json(JsonTemplate::parse(json, parser)),
        (None, Some(form), None) => Body::Form(parse_fields("form", Some(form), parser)?),
        (None, None, Some(text)) => {
            let template = parser.parse("body", text);
            let looks_like_json = template.literal_prefix().trim_start().starts_with(['{', '[']);
            let header = keys.headers.iter().flatten().find(|(name, _)| name.eq_ignore_ascii_case("content-type"));
            let default_type = if looks_like_json {
                JSON_TYPE
            } else if parser.is_for_table() {
                ""
            } else {
                "text/plain"
            };
            let content_type = header.and_then(|(_, value)| value.as_str()).unwrap_or(default_type);
            Body::Text(template, content_type.to_ascii_lowercase())
        }
        (_, _, body) => {
            let key = if body.is_some() { "body" } else { "form" };
            return Err(KeyError::new(key, "a request has one body; keep only one of `json`, `form` and `body`"));
        }
    })
}

fn render_text(template: &Template, content_type: &str, values: &Values) -> Result<String, RenderError> {
    if content_type.contains("json") {
        escape::json_text(template, values)
    } else if content_type.starts_with(FORM_TYPE) {
        template.render(values, escape::url_component)
    } else if content_type.contains("xml") || content_type.contains("html") {
        template.render(values, escape::markup)
    } else {
        template.render(values, str::to_owned)
    }
}

impl JsonTemplate {
    fn parse(json: &Json, parser: &mut TemplateParser) -> JsonTemplate {
        match json {
            Json::String(text) => JsonTemplate::Text(parser.parse("json", text)),
            Json::Array(items) => {
                JsonTemplate::Array(items.iter().map(|item| JsonTemplate::parse(item, parser)).collect())
            }
            Json::Object(members) => JsonTemplate::Object(
                members
                    .iter()
                    .map(|(name, member)| (parser.parse("json", name), JsonTemplate::parse(member, parser)))
                    .collect(),
            ),
            Json::Null | Json::Bool(_) | Json::Number(_) => JsonTemplate::Constant(json.clone()),
        }
    }

    fn render(&self, values: &Values) -> Result<Json, RenderError> {
        match self {
            JsonTemplate::Constant(json) => Ok(json.clone()),
            JsonTemplate::Text(template) => template.render_typed(values),
            JsonTemplate::Array(items) => items.iter().map(|item| item.render(values)).collect(),
            JsonTemplate::Object(members) => members
                .iter()
                .map(|(name, member)| Ok((name.render(values, str::to_owned)?, member.render(values)?)))
                .collect(),
        }
    }
}
