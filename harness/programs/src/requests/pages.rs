//! Finds the next page of a list.

use serde_json::Value as Json;

use super::redirects::path_and_query;
use super::{HttpResponse, Pick, Selector, Values, parse_json};

/// The placeholders with which a query asks for a page.
pub(crate) const PLACEHOLDERS: [&str; 4] = ["page", "offset", "page0", "page1"];

/// The names of members that describe a page, in lower case and without underscores.
const MORE_FLAGS: [&str; 4] = ["hasmore", "hasnext", "hasnextpage", "more"];
const PREVIOUS_FLAGS: [&str; 3] = ["hasprevious", "hasprev", "haspreviouspage"];
const LINKS: [&str; 7] = ["next", "nextlink", "nextpage", "nextpagelink", "nextpageurl", "nexturl", "@odata.nextlink"];
const CURSORS: [&str; 9] = [
    "after",
    "continuation",
    "continuationtoken",
    "cursor",
    "nextcursor",
    "nextmarker",
    "nextoffset",
    "nextpagetoken",
    "nexttoken",
];
const PAGE_COUNTS: [&str; 3] = ["totalpages", "lastpage", "pages"];
const PAGE_SIZES: [&str; 4] = ["limit", "perpage", "pagesize", "size"];
const COUNTS: [&str; 6] = ["totalcount", "totalelements", "totalitems", "totalresults", "nbhits", "count"];

/// The parts of the name of an object that describes the page and not the data.
const METADATA_WORDS: [&str; 5] = ["pag", "meta", "link", "info", "cursor"];
const COMMON_PAGE_SIZES: [usize; 7] = [10, 15, 20, 25, 30, 50, 100];

/// The maximum number of pages of one list.
pub(crate) const MAX_PAGES: usize = 1000;

/// The way in which a query asks for its pages.
#[derive(Default)]
pub(crate) struct Paging {
    /// The config key `next_page`.
    pub(crate) selector: Option<Selector>,
    /// Whether the query has one of the [`PLACEHOLDERS`].
    pub(crate) has_placeholder: bool,
    /// Whether the query has `{offset}`. A server that honors an offset never repeats a page.
    pub(crate) uses_offset: bool,
    /// Whether the query has `{page0}` or `{page1}`, which say what the number of the first page is.
    pub(crate) knows_first_page: bool,
}

/// The request for one page.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Page {
    /// The path that replaces the path of the query.
    pub(crate) path: Option<String>,
    /// The number of the page or a cursor.
    position: Json,
    /// The number of rows on the earlier pages.
    offset: usize,
}

impl Page {
    pub(crate) fn zero() -> Page {
        Page { position: 0.into(), ..Page::default() }
    }

    pub(crate) fn values(&self) -> Values {
        let number_from_zero = self.position.as_u64().unwrap_or(1).saturating_sub(1);
        let values = [self.position.clone(), self.offset.into(), number_from_zero.into(), self.position.clone()];
        PLACEHOLDERS.map(String::from).into_iter().zip(values).collect()
    }
}

impl Paging {
    pub(crate) fn is_configured(&self) -> bool {
        self.has_placeholder || self.selector.is_some()
    }

    /// Returns whether only an empty, missing or repeated page shows the end of the list.
    pub(crate) fn counts_pages(&self) -> bool {
        self.has_placeholder && self.selector.is_none()
    }

    /// Returns whether the number of the first page is a guess.
    pub(crate) fn guesses_first_page(&self) -> bool {
        self.counts_pages() && !self.uses_offset && !self.knows_first_page
    }

    pub(crate) fn first(&self) -> Page {
        Page { position: if self.counts_pages() { 1.into() } else { "".into() }, ..Page::default() }
    }

    /// Returns the page after `page`, whose response had `row_count` rows. Fails if there is no way to ask for it.
    pub(crate) fn next(&self, page: &Page, response: &HttpResponse, row_count: usize) -> Result<Option<Page>, String> {
        let offset = page.offset + row_count;
        let body = parse_json(&response.text()).unwrap_or_default();
        if self.counts_pages() {
            let number = page.position.as_u64().unwrap_or_default() + 1;
            return Ok((row_count > 0).then(|| Page { path: None, position: number.into(), offset }));
        }
        let next = match &self.selector {
            Some(selector) => {
                select_last(selector, response).filter(|_| find_member(&body, &MORE_FLAGS) != Some(&false.into()))
            }
            None => find_link(response, &body).map(Json::from),
        };
        match next {
            Some(position) if self.has_placeholder => Ok(Some(Page { path: None, position, offset })),
            Some(link) => {
                let url = response
                    .url()
                    .zip(link.as_str().filter(|link| is_link(link)))
                    .and_then(|(url, link)| url.join(&link.replace("&amp;", "&")).ok());
                let url = url.ok_or("`next_page` selects no URL; put `{page}` in the query")?;
                Ok(Some(Page { path: Some(path_and_query(&url)), offset, ..page.clone() }))
            }
            None if page.offset == 0 && announces_more(response, &body) => {
                Err("the list seems to have more pages; read them with `{page}` or `next_page`, or set `next_page = 'none'`".into())
            }
            None => match self.selector.as_ref().and_then(|selector| find_similar_member(selector, &body)) {
                Some(name) => Err(format!("`next_page` selects nothing; did you mean `{name}`?")),
                None => Ok(None),
            },
        }
    }
}

/// Returns the member that a pointer would reach without a typo. The last page often has no cursor at all.
fn find_similar_member<'j>(selector: &Selector, mut json: &'j Json) -> Option<&'j String> {
    let Selector::Pointer(tokens) = selector else { return None };
    for token in tokens {
        let members = json.as_object()?;
        let Some(member) = members.get(token) else {
            return members.keys().find(|name| strsim::osa_distance(name, token) <= 1 + token.len() / 8);
        };
        json = member;
    }
    None
}

/// Returns whether the server may count pages from 0. `response` is page 1, and the pages from there on have
/// `record_count` records.
pub(crate) fn may_start_at_zero(response: &HttpResponse, record_count: usize) -> bool {
    let body = parse_json(&response.text()).unwrap_or_default();
    body["first"] == false
        || find_member(&body, &PREVIOUS_FLAGS) == Some(&true.into())
        || announced_total(response, &body) > Some(record_count as u64)
}

/// Returns the JSON pointer of the member that [`Paging::next`] takes for a link, if no `Link` header has one.
pub(crate) fn guessed_link_pointer(response: &HttpResponse) -> Option<String> {
    let body = parse_json(&response.text()).ok().filter(|_| find_link_in_header(response).is_none())?;
    pointer_to(&body, find_link_in_body(&body)?)
}

/// Returns the JSON pointer of `target`, which is a part of `json`.
fn pointer_to(json: &Json, target: &Json) -> Option<String> {
    let below = |token: String, child| Some(format!("/{token}{}", pointer_to(child, target)?));
    match json {
        _ if std::ptr::eq(json, target) => Some(String::new()),
        Json::Object(members) => {
            members.iter().find_map(|(name, member)| below(name.replace('~', "~0").replace('/', "~1"), member))
        }
        Json::Array(items) => items.iter().enumerate().find_map(|(index, item)| below(index.to_string(), item)),
        _ => None,
    }
}

fn is_link(text: &str) -> bool {
    text.starts_with(['/', '.']) || text.contains('?') || text.contains("://")
}

fn is_set(value: &Json) -> bool {
    !(value.is_null() || *value == "" || *value == false || *value == 0 || value.is_object())
}

fn select_last(selector: &Selector, response: &HttpResponse) -> Option<Json> {
    match selector.select(response.text().into(), Pick::All).ok()?.value {
        Json::Array(mut items) => items.pop().filter(is_set),
        value => Some(value).filter(is_set),
    }
}

/// Returns the link with the relation `next` in a `Link` header (RFC 8288) or in the body.
fn find_link(response: &HttpResponse, body: &Json) -> Option<String> {
    find_link_in_header(response).or_else(|| Some(find_link_in_body(body)?.as_str()?.to_owned()))
}

fn find_link_in_header(response: &HttpResponse) -> Option<String> {
    let headers = response.headers.get_all("link").iter().filter_map(|header| header.to_str().ok());
    let is_next = |parameter: &str| {
        parameter
            .trim()
            .strip_prefix("rel")
            .is_some_and(|relations| relations.split(['=', '"', ' ', ',']).any(|relation| relation == "next"))
    };
    let mut links = headers.flat_map(|header| header.split('<')).filter_map(|link| link.split_once('>'));
    let (link, _) = links.find(|(_, parameters)| parameters.to_ascii_lowercase().split(';').any(is_next))?;
    Some(response.url()?.join(link).ok()?.into())
}

fn find_link_in_body(body: &Json) -> Option<&Json> {
    let listed_link = || {
        let links = find_member(body, &["links", "link"])?.as_array()?;
        links.iter().find(|link| link["rel"] == "next" || link["relation"] == "next")
    };
    let link = find_member(body, &LINKS).or_else(listed_link)?;
    let link = link.get("href").or(link.get("url")).unwrap_or(link);
    link.as_str().is_some_and(is_link).then_some(link)
}

/// Returns the first member outside a list that has one of `names`.
fn find_member<'j>(json: &'j Json, names: &[&str]) -> Option<&'j Json> {
    json.as_object()?.iter().find_map(|(name, member)| {
        let name = name.replace('_', "").to_ascii_lowercase();
        if names.contains(&&*name) {
            Some(member)
        } else if METADATA_WORDS.iter().any(|word| name.contains(word))
            || name == "data"
            || longest_list(member).is_some()
        {
            find_member(member, names)
        } else {
            None
        }
    })
}

fn longest_list(json: &Json) -> Option<&Vec<Json>> {
    json.as_array().or_else(|| json.as_object()?.values().filter_map(longest_list).max_by_key(|list| list.len()))
}

/// Returns whether `total` is the sum of one field of the rows, such as a quantity.
fn is_sum_of_field(total: u64, rows: &[Json]) -> bool {
    let sum = |name: &String| rows.iter().filter_map(|row| row[name].as_u64()).fold(0, u64::saturating_add);
    let mut names = rows.first().and_then(Json::as_object).into_iter().flat_map(|row| row.keys());
    names.any(|name| name != "id" && sum(name) == total)
}

/// Returns whether the first page of a list says that it is not the only one.
pub(crate) fn announces_more(response: &HttpResponse, body: &Json) -> bool {
    if let Some(flag) = find_member(body, &MORE_FLAGS).and_then(Json::as_bool) {
        return flag;
    }
    [&LINKS[..], &CURSORS].iter().any(|names| find_member(body, names).is_some_and(is_set))
        || find_member(body, &PAGE_COUNTS).and_then(Json::as_u64) > Some(1)
        || longest_list(body)
            .zip(announced_total(response, body))
            .is_some_and(|(rows, total)| total > rows.len() as u64 && !is_sum_of_field(total, rows))
}

/// Returns the number of records that the whole list has according to one of its pages.
fn announced_total(response: &HttpResponse, body: &Json) -> Option<u64> {
    let number = |names| find_member(body, names).and_then(Json::as_u64);
    // A total that comes without a page size or a page number may be a sum of money.
    let is_page = number(&PAGE_SIZES).or(number(&PLACEHOLDERS)).is_some()
        || longest_list(body).is_some_and(|rows| COMMON_PAGE_SIZES.contains(&rows.len()));
    let search_hits = &body["hits"]["total"];
    number(&COUNTS)
        .or(number(&["total"]).filter(|_| is_page))
        .or(search_hits.get("value").unwrap_or(search_hits).as_u64())
        .or_else(|| response.header("x-total-count")?.parse().ok())
        .or_else(|| response.header("content-range")?.rsplit_once('/')?.1.parse().ok())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_next_page_is_found_or_reported() {
        for (selector, has_placeholder, link, body, expected) in [
            ("", false, r#"</a?p=0>; rel="prev", <2,3>; rel="next last""#, "[1]", Ok(Some("/v/2,3"))),
            ("", false, r#"</next>; rel="prev""#, r#"{"next": null, "items": [1], "total": 9}"#, Ok(None)),
            ("", false, "", r#"{"next": "https://example.com/a?p=2"}"#, Ok(Some("/a?p=2"))),
            ("", false, "", r#"{"data": {"pageInfo": {"hasNextPage": true}}}"#, Err(())),
            ("", false, "", r#"{"items": [1], "page": 1, "total": 9}"#, Err(())),
            ("", false, "", r#"{"data": [1], "count": 9}"#, Err(())),
            ("", false, "", r#"{"nextLink": "/a?p=2"}"#, Ok(Some("/a?p=2"))),
            ("", false, "", r#"{"_links": {"next": {"href": "/a?p=2"}}}"#, Ok(Some("/a?p=2"))),
            ("", true, "", "[1]", Ok(Some("2"))),
            ("", false, "", r#"{"items": [1,2,3,4,5,6,7,8,9,10], "total": 31}"#, Err(())),
            ("", false, "", r#"{"items": [{"qty": 2}], "total_items": 2}"#, Ok(None)),
            ("", false, "", r#"{"items": [1], "book": {"pages": 412}}"#, Ok(None)),
            ("/resme", true, "", r#"{"resume": "a"}"#, Err(())),
            ("/resume", true, "", r#"{"items": [1]}"#, Ok(None)),
            ("", false, "", r#"{"items": [1], "links": [{"rel": "next", "href": "/a?p=2"}]}"#, Ok(Some("/a?p=2"))),
            ("", false, "", r#"{"entry": [1], "link": [{"relation": "next", "url": "/a?p=2"}]}"#, Ok(Some("/a?p=2"))),
            ("", false, "", r#"{"items": [1], "links": [{"rel": "self", "href": "/a?p=1"}]}"#, Ok(None)),
            ("", false, "", r#"{"hits": {"total": {"value": 2}, "hits": [1]}}"#, Err(())),
            ("", false, "", r#"{"hits": {"total": {"value": 1}, "hits": [1]}}"#, Ok(None)),
            ("/next_cursor", true, "", r#"{"next_cursor": 7}"#, Ok(Some("7"))),
            ("/next_curser", true, "", r#"{"next_cursor": 7}"#, Err(())),
            ("/next_cursor", false, "", r#"{"next_cursor": "a"}"#, Err(())),
            ("/ids", true, "", r#"{"ids": [7], "has_more": false}"#, Ok(None)),
        ] {
            let paging = Paging { selector: Selector::parse(selector), has_placeholder, ..Paging::default() };
            let mut response =
                HttpResponse { request_url: "http://api/v/1".into(), body: body.into(), ..HttpResponse::default() };
            response.headers.insert("link", link.parse().unwrap());
            let next = paging
                .next(&paging.first(), &response, 1)
                .map(|page| page.map(|page| page.path.unwrap_or(page.position.to_string())));
            assert_eq!(next.as_ref().map(Option::as_deref).map_err(drop), expected, "{link} {body}");
        }
    }

    #[test]
    fn a_guessed_link_is_named_by_its_pointer() {
        let body = r#"{"items": ["/a?p=2"], "_links": {"next": {"href": "/a?p=2"}}}"#;
        let response = HttpResponse { body: body.into(), ..HttpResponse::default() };
        assert_eq!(guessed_link_pointer(&response).as_deref(), Some("/_links/next/href"));
    }

    #[test]
    fn missing_records_suggest_a_page_before_page_1() {
        for (body, expected) in [
            (r#"{"content": [1], "first": false}"#, true),
            (r#"{"items": [1], "total_count": 4}"#, true),
            (r#"{"items": [1], "total_count": 3}"#, false),
            ("[1]", false),
        ] {
            let response = HttpResponse { body: body.into(), ..HttpResponse::default() };
            assert_eq!(may_start_at_zero(&response, 3), expected, "{body}");
        }
    }
}
