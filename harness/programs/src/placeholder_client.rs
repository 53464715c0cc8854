//! The client in the definition of a workload whose real client depends on the config.

use std::future::ready;
use std::sync::Arc;
use std::time::Duration;

use futures::FutureExt;
use netsplit_runtime::net::Net;
use netsplit_runtime::net::call::CallError;
use netsplit_workloads::{Client, Invocation, Op, Workload};

/// A client that fails every operation.
struct PlaceholderClient;

impl Client for PlaceholderClient {
    fn invoke<'a>(&'a mut self, _: &'a Arc<str>, op: &'a Op) -> Invocation<'a> {
        ready(Err(CallError::NotSent(format!("no cluster says which request does `{}`", op.f)))).boxed_local()
    }
}

pub(crate) fn placeholder_client(_: Net, _: Duration) -> Box<dyn Client> {
    Box::new(PlaceholderClient)
}

/// The base of a workload whose scripts, clients and checks come from the config.
pub(crate) const PLACEHOLDER_WORKLOAD: Workload = Workload {
    name: "",
    about: "",
    needs: &[],
    generate: |_, shape| vec![Vec::new(); shape.clients],
    setup: |_| Vec::new(),
    finale: |_| Vec::new(),
    client: placeholder_client,
    checkers: |_| Vec::new(),
    pure: |_| false,
};
