//! Splits a key such as `http://n1/kv/a` into its parts, because a host may only name a replica, and a query
//! may only have options.

use super::Reading;
use super::fields::Fields;
use crate::hash::HashSet;
use crate::records::{Field, Records, Token};
use crate::vocabulary::roles::Role;

/// Replaces an inferred key whose URLs may differ for one object with `NAME.origin`, `NAME.path` and `NAME.query`.
pub(super) fn split(records: &mut Records, stated: &Reading) {
    let is_stated = |name: &String| stated.fields.values().any(|names| names.contains(name));
    let is_candidate = |field: &&Field| has_variants(field) && !is_stated(&field.name);
    if !records.fields.iter().any(|field| is_candidate(&field)) {
        return;
    }

    let fields = Fields::assign(records, &Reading::default());
    let Some(name) = fields.all(Role::Key).iter().copied().find(is_candidate).map(|field| field.name.clone()) else {
        return;
    };
    let number = records.field_number(&name);
    let urls = std::mem::replace(&mut records.fields[number], Field::new(&name));
    let members = ["origin", "path", "query"].map(|member| records.field_number(&format!("{name}.{member}")));
    for row in 0..records.len() {
        for (member, text) in members.into_iter().zip(urls.text(row).and_then(parse).into_iter().flatten()) {
            if !text.is_empty() && !records.fields[member].has_row(row) {
                records.fields[member].set(row, Token::Text(text.into()));
            }
        }
    }
}

/// Returns whether every cell is a URL, and they have several origins, or only some of them have a query.
fn has_variants(field: &Field) -> bool {
    let urls = field.stored_values().map(|(_, cell)| parse(cell.as_text()?));
    let forms: Option<HashSet<_>> = urls.map(|url| url.map(|[origin, _, query]| (origin, query.is_empty()))).collect();
    forms.is_some_and(|forms| forms.len() > 1)
}

fn parse(url: &str) -> Option<[&str; 3]> {
    let host_start = if url.starts_with('/') { 0 } else { url.find("://")? + "://".len() };
    let (origin, target) = url.split_at(host_start + url[host_start..].find('/')?);
    let (path, query) = target.split_once('?').unwrap_or((target, ""));
    Some([origin, path, query])
}
