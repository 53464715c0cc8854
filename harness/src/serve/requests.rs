//! Example requests for the operations that a system supports, ready to paste into a shell.

use netsplit_runtime::system::{Offer, System};

use super::layout::Layout;

/// Returns `curl` commands that are meant to be run in order. The commands rotate through the nodes.
pub(crate) fn example_requests(system: &System, layout: &Layout) -> Vec<String> {
    let names = layout.node_names();
    let mut urls = names.iter().map(|name| format!("http://{}", layout.client_addr(name))).cycle();
    let mut next_url = || urls.next().expect("a cluster has a node");
    let mut lines = Vec::new();
    for (_, templates) in EXAMPLE_REQUESTS.iter().filter(|(offer, _)| system.offers.contains(offer)) {
        lines.extend(templates.iter().map(|template| template.replace("URL", &next_url())));
    }
    lines
}

/// Returns the text that a browser shows when it opens a node's address.
pub(super) fn landing_page(system: &System, name: &str, layout: &Layout) -> String {
    let requests = example_requests(system, layout).join("\n");
    format!("This is node {name} of `netsplit serve {}`. Try these requests from a shell:\n\n{requests}\n", system.name)
}

/// Example requests for each built-in operation, in a meaningful order. There are no examples for the custom operations
/// of a user's own system.
const EXAMPLE_REQUESTS: &[(Offer, &[&str])] = &[
    (Offer::Links, &["curl -i -d url=https://example.com URL/", "curl -i URL/UNCc6Q"]),
    (Offer::Retarget, &["curl -i -X PUT -d url=https://keathley.io URL/UNCc6Q"]),
    (
        Offer::CompareAndSet,
        &["curl -i -X PUT -H 'If-Match: \"https://keathley.io\"' -d url=https://example.com URL/UNCc6Q"],
    ),
    (Offer::Claim, &["curl -i -d url=https://elixiroutlaws.com -d alias=podcast URL/"]),
    (Offer::Count, &["curl -i URL/UNCc6Q/aggregates"]),
    (Offer::Transactions, &["curl -i -d '[[\"swap\",\"UNCc6Q\",\"podcast\"],[\"r\",\"podcast\",null]]' URL/txn"]),
    (Offer::Locks, &["curl -i -X POST URL/locks/door", "curl -i -X DELETE URL/locks/door"]),
    (Offer::Delete, &["curl -i -X DELETE URL/UNCc6Q"]),
    (Offer::Pings, &["curl -i -X POST URL/ping", "curl -i URL/total", "curl -i URL/counts"]),
    (Offer::Job, &["curl -i -X POST URL/act", "curl -i -X POST URL/act"]),
    (Offer::WordCounts, &["curl -i -X PUT -d 'a rose is a rose' URL/jobs/rose", "curl -i URL/jobs/rose"]),
    (Offer::Names, &["curl -i -X PUT -d worker-1 URL/names/printer", "curl -i URL/names/printer"]),
    (
        Offer::Children,
        &["curl -i -X PUT URL/children/cart", "curl -i -d 7 URL/children/cart/jobs", "curl -i URL/children/cart/jobs"],
    ),
    (Offer::Groups, &["curl -i -X POST URL/groups/room/ann", "curl -i URL/groups/room"]),
    (Offer::Mail, &["curl -i -d hello URL/mail/n2", "curl -i URL/mail"]),
];

#[cfg(test)]
mod tests {
    use netsplit_systems::catalog::SYSTEMS;

    use super::*;

    #[test]
    fn every_system_has_example_requests() {
        let layout = Layout::new(3, 8001).unwrap();
        for system in SYSTEMS {
            let lines = example_requests(system, &layout);
            assert!(
                lines.len() > 1 && lines.iter().all(|line| line.contains("http://127.0.0.1:800")),
                "{}",
                system.name
            );
        }
    }
}
