//! Converts the configs in stored plans of earlier formats. The [core](netsplit_core::capsule::migration) converts the rest
//! of a plan.
//!
//! | In the file | After the migration |
//! |---|---|
//! | A config file without a `date`, in format 4 | `retry = "never"` |
//! | An HTTP write of a config file, in format 4 | The statuses 202 and 207 in `ok`, and 429 in `refused` |

use crate::config_types::clients::Retry;
use crate::config_types::{ProgramCluster, ProtocolCall, Request};

/// Converts the config from a plan of the given `format`.
pub(crate) fn upgrade(cluster: &mut ProgramCluster, format: u32) {
    // A built-in server has no config file, and therefore none of these settings.
    if format == 4 && cluster.file.is_some() {
        keep_client_settings(cluster);
    }
}

fn keep_client_settings(cluster: &mut ProgramCluster) {
    if cluster.date.is_none() {
        cluster.retry.get_or_insert(Retry::Never);
    }

    for request in table_writes(cluster).filter(|request| is_http(request)) {
        for status in [202, 207] {
            if !is_listed(request, status) {
                request.ok.push(status);
            }
        }
        if !is_listed(request, 429) {
            request.refused.push(429);
        }
    }
}

/// Returns the requests with which the tables, such as `[registers]`, change data.
fn table_writes(cluster: &mut ProgramCluster) -> impl Iterator<Item = &mut Request> {
    let ProgramCluster { registers, set, counter, lists, .. } = cluster;
    registers
        .iter_mut()
        .flat_map(|registers| std::iter::once(&mut registers.write).chain(&mut registers.cas))
        .chain(set.iter_mut().map(|set| &mut set.add))
        .chain(counter.iter_mut().map(|counter| &mut counter.increment))
        .chain(lists.iter_mut().map(|lists| &mut lists.append))
}

fn is_http(request: &Request) -> bool {
    matches!(request.call(), ProtocolCall::Http(..))
}

fn is_listed(request: &Request, status: u16) -> bool {
    request.ok.contains(&status) || request.refused.contains(&status)
}
