//! Splits a key such as `http://n1/kv/a` into an origin and a path, because the replicas of a key have different hosts.

use super::Reading;
use super::fields::Fields;
use crate::hash::HashSet;
use crate::records::{Field, Records, Token};
use crate::vocabulary::roles::Role;

/// Replaces an inferred key that has URLs of several origins with the fields `NAME.origin` and `NAME.path`.
pub(super) fn split(records: &mut Records, stated: &Reading) {
    let is_stated = |name: &String| stated.fields.values().any(|names| names.contains(name));
    let is_candidate = |field: &&Field| has_several_origins(field) && !is_stated(&field.name);
    if !records.fields.iter().any(|field| is_candidate(&field)) {
        return;
    }

    let fields = Fields::assign(records, &Reading::default());
    let Some(name) = fields.all(Role::Key).iter().copied().find(is_candidate).map(|field| field.name.clone()) else {
        return;
    };
    let number = records.field_number(&name);
    let urls = std::mem::replace(&mut records.fields[number], Field::new(&name));
    let members = ["origin", "path"].map(|member| records.field_number(&format!("{name}.{member}")));
    for row in 0..records.len() {
        for (member, text) in members.into_iter().zip(urls.text(row).and_then(parse).into_iter().flatten()) {
            if !records.fields[member].has_row(row) {
                records.fields[member].set(row, Token::Text(text.into()));
            }
        }
    }
}

fn has_several_origins(field: &Field) -> bool {
    let origins = field.stored_values().map(|(_, cell)| Some(parse(cell.as_text()?)?[0]));
    origins.collect::<Option<HashSet<&str>>>().is_some_and(|origins| origins.len() > 1)
}

fn parse(url: &str) -> Option<[&str; 2]> {
    let host_start = url.find("://")? + "://".len();
    Some(url.split_at(host_start + url[host_start..].find('/')?).into())
}
