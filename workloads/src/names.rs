//! The `names` workload registers processes under global names and calls them by name. The response identifies the
//! process that was reached.

use std::sync::Arc;

use netsplit_checker::objects::name_retention::NameRetention;
use netsplit_checker::objects::single_holder::SingleHolder;
use netsplit_checker::registers::eventual::Eventual;
use netsplit_checker::{Checker, Value};
use netsplit_runtime::clients::registry::{call, register};
use netsplit_runtime::net::http::Client;
use netsplit_runtime::system::{Level, Offer};
use rand::RngExt;
use rand_chacha::ChaCha8Rng;

use crate::load::KeyDistribution;
use crate::op::read_all_keys;
use crate::presence::FATAL_EVENTS;
use crate::{ConsistencyGuarantee, Op, OpResult, Script, Workload, WorkloadShape, http_client, unknown_operation};

/// The `names` workload, which checks that each global name has one holder.
pub const NAMES: Workload = Workload {
    name: "names",
    about: "register processes under global names and call them; checks that each name has one holder",
    needs: &[Offer::Names],
    generate,
    setup: |_| Vec::new(),
    finale: read_all_keys,
    client: |net, deadline| http_client(net, deadline, invoke),
    checkers,
    pure: |op| op.f == "read",
};

/// Each name gets enough operations to span several faults.
const NAME_ROTATION: KeyDistribution = KeyDistribution::rotating(5, 100);

fn generate(rng: &mut ChaCha8Rng, shape: &WorkloadShape) -> Vec<Script> {
    NAME_ROTATION.generate(rng, shape, |rng, key_index, op_count| {
        let name = format!("name{key_index}");
        if rng.random_range(0..100) < 30 {
            Op::on(&name, "claim", &[&format!("p{op_count}")])
        } else {
            Op::on(&name, "read", &[])
        }
    })
}

/// Returns the checkers. In a linearizable system, a name must never have two holders. Otherwise, all nodes must agree
/// on one holder after the quiet period. In both cases, a live process must not lose its name.
fn checkers(guarantee: ConsistencyGuarantee) -> Vec<Box<dyn Checker>> {
    let retention_checker = |settled_from| Box::new(NameRetention { deadly: FATAL_EVENTS, settled_from });
    let ConsistencyGuarantee { level, settled_from } = guarantee;
    match level {
        Level::Linearizable => vec![Box::new(SingleHolder { deadly: FATAL_EVENTS }), retention_checker(None)],
        // A process dies with its node, which frees its name.
        _ => {
            vec![
                Box::new(Eventual { settled_from, ephemeral: true, ..Eventual::default() }),
                retention_checker(Some(settled_from)),
            ]
        }
    }
}

async fn invoke(client: &mut Client, node: &Arc<str>, op: &Op) -> OpResult {
    match op.f.as_str() {
        "claim" => {
            let holder = register(client, node, op.key(), op.arg(0)).await?;
            let holder_value = Value::from(holder.as_str());
            Ok(if holder == op.arg(0) { holder_value } else { Value::refused(holder_value) })
        }
        "read" => Ok(call(client, node, op.key()).await?.as_deref().map_or(Value::Nil, Value::from)),
        unknown_op => Err(unknown_operation(unknown_op)),
    }
}
