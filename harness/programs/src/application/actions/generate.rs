//! Generates the operations of the `actions` workload.
//!
//! A race needs simultaneous requests for the same object, which random values rarely produce at a low rate. A large
//! share of the operations therefore arrives in *bursts*, whose members start together and share their random values.

use std::collections::BTreeMap;
use std::time::Duration;

use netsplit_core::deployment::OuterPhases;
use netsplit_runtime::node::rng::labeled_rng;
use netsplit_workloads::{Op, PlannedOp, Script, WorkloadShape};
use rand::RngExt;
use rand::seq::SliceRandom;
use rand_chacha::ChaCha8Rng;

use super::carried_values::CarriedValues;
use super::definition::{Definition, Definitions};
use super::random_values::{RandomNumbers, generate_built_in_values, generate_values, select};
use super::run_state::SETUP_CLIENT;
use crate::config_types::{CLIENT_FACING_PREFIX, CLIENT_SETUP, PlannedAction, ProgramCluster, SETUP};
use crate::requests::template::Source;
use crate::requests::to_plain_text;

/// The number of operations per second for seed 0. A request to an application costs milliseconds of real CPU time.
const DEFAULT_RATE: u32 = 5;

/// The number of clients for seed 0, which is also the size of the largest burst.
const DEFAULT_CLIENTS: usize = 8;

/// One in this many batches is a burst. The other batches have a single operation.
const BURST_ONE_IN: u32 = 6;

/// An action usually takes its captured values from one of this many most recent operations.
const RECENT_SOURCES: usize = 4;

/// The maximum length of an operation's key, in characters.
const MAX_KEY_CHARS: usize = 60;

/// Returns the number of clients and the rate for a seed.
pub(crate) fn clients_and_rate(cluster: &ProgramCluster, seed: u64) -> (usize, u32) {
    let (rate, rng) = (cluster.rate.unwrap_or(DEFAULT_RATE), &mut labeled_rng(seed, "clients and rate"));
    if seed == 0 {
        return (DEFAULT_CLIENTS, rate);
    }
    let (clients, fifths) = (*select(&[6, 8, 8, 12], rng.random()), *select(&[3, 5, 5, 8], rng.random()));
    (clients, rate.saturating_mul(fifths).div_ceil(5))
}

/// Generates the operations before and after the main phase.
pub(crate) fn generate_phases(cluster: &ProgramCluster, seed: u64, shape: &WorkloadShape) -> OuterPhases {
    let definitions = parse_definitions(cluster, shape);
    Generator::new(&definitions, seed, shape).generate_phases(cluster)
}

/// Generates the script of each client.
pub(crate) fn generate_scripts(cluster: &ProgramCluster, seed: u64, shape: &WorkloadShape) -> Vec<Script> {
    let definitions = parse_definitions(cluster, shape);
    let mut generator = Generator::new(&definitions, seed, shape);
    // The scripts continue the numbering of the other phases, and they use the values of the setup.
    generator.generate_phases(cluster);
    generator.generate_scripts()
}

/// Generates the values of the actions that `old_config` did not have or defined differently. A changed
/// placeholder inherits its stored value. Operations with the same key get the same values for a new placeholder, so that
/// they still compete for one object.
pub(crate) fn update_values(old_config: &ProgramCluster, config: &ProgramCluster, seed: u64, ops: Vec<&mut Op>) {
    let shape = WorkloadShape { nodes: config.all_nodes(), clients: 1, length: Duration::ZERO, rate: 1 };
    let definitions = parse_definitions(config, &shape);
    let mut generator = Generator::new(&definitions, seed, &shape);
    let mut choices: BTreeMap<Option<String>, SharedChoices> = BTreeMap::new();
    let stored_values =
        ops.iter().filter_map(|op| PlannedAction::from_op(op)).flat_map(|action| action.values.into_values());
    let mut carried_values = CarriedValues::new(stored_values.collect(), labeled_rng(seed, "carried values"));
    for op in ops {
        let Some(mut stored) = PlannedAction::from_op(op).filter(|_| definitions.actions.contains_key(&op.f)) else {
            continue;
        };
        generator.op_count = stored.number.saturating_sub(1).min(u32::MAX / 2);
        let (fresh_op, _) = generator.generate_op(&op.f, stored.client, choices.entry(op.key.clone()).or_default());
        let mut values = PlannedAction::from_op(&fresh_op).expect("the operation is an action").values;
        let definition = |config: &ProgramCluster, name: &String| {
            let (_, action) = config.application.all_actions().find(|(action, _)| *action == op.f)?;
            action.values.get(name).or(config.application.values.get(name)).cloned()
        };
        let is_outdated =
            |name: &String| !values.contains_key(name) || definition(old_config, name) != definition(config, name);
        let outdated = stored.values.extract_if(.., |name, _| is_outdated(name)).collect();
        values.retain(|name, _| !stored.values.contains_key(name));
        carried_values.carry_over(&op.f, &definitions.actions[&op.f], outdated, &mut values);
        values.append(&mut stored.values);
        *op = PlannedAction { values, ..stored }.to_op(&op.f, op.key.clone());
    }
}

fn parse_definitions(cluster: &ProgramCluster, shape: &WorkloadShape) -> Definitions {
    let command_nodes = cluster.service_nodes(CLIENT_FACING_PREFIX, &shape.nodes);
    let nodes = if command_nodes.is_empty() { cluster.all_nodes() } else { cluster.node_names(command_nodes.len()) };
    Definitions::parse(cluster, &nodes).expect("the config was validated")
}

/// An operation whose values later operations can use.
struct Provider<'d> {
    action: &'d Definition,
    number: u32,
    client: u32,
    key: Option<String>,
}

/// The random choices that the members of a burst can share.
#[derive(Default)]
struct SharedChoices {
    numbers: RandomNumbers,
    /// For each imported name, the position of its provider in [`Generator::providers`].
    providers: BTreeMap<String, usize>,
}

struct Generator<'d> {
    definitions: &'d Definitions,
    shape: &'d WorkloadShape,
    rng: ChaCha8Rng,
    /// The value of `{unique}` minus the operation's number. The values have nine digits, so they fit in a 32-bit
    /// column, and no value is a substring of another.
    unique_base: u32,
    op_count: u32,
    providers: Vec<Provider<'d>>,
    /// For each exported name, the positions of its providers in `providers`.
    providers_by_name: BTreeMap<&'d str, Vec<usize>>,
}

impl<'d> Generator<'d> {
    fn new(definitions: &'d Definitions, seed: u64, shape: &'d WorkloadShape) -> Generator<'d> {
        let mut rng = labeled_rng(seed, "actions");
        let unique_base = rng.random_range(1000..9000) * 100_000;
        Generator {
            definitions,
            shape,
            rng,
            unique_base,
            op_count: 0,
            providers: Vec::new(),
            providers_by_name: BTreeMap::new(),
        }
    }

    fn generate_phases(&mut self, cluster: &ProgramCluster) -> OuterPhases {
        let (actions, mut phases) = (&self.definitions.actions, OuterPhases::default());
        if let Some(setup) = &cluster.application.setup {
            for _ in 0..setup.repeat.unwrap_or(1) {
                let (op, provider) = self.generate_op(SETUP, SETUP_CLIENT, &mut SharedChoices::default());
                phases.setup.push(op);
                self.add_provider(provider);
            }
        }
        if actions.contains_key(CLIENT_SETUP) {
            for client in (1..).take(self.shape.clients) {
                phases.setup.push(self.generate_op(CLIENT_SETUP, client, &mut SharedChoices::default()).0);
            }
        }
        for (name, action) in actions.iter().filter(|(_, action)| action.weight > 0) {
            phases.final_ops.push(self.generate_op(name, 1, &mut SharedChoices::default()).0);
            phases.final_nodes.extend(self.nodes_for(action));
        }
        phases.final_nodes.sort();
        phases.final_nodes.dedup();
        phases
    }

    fn generate_scripts(&mut self) -> Vec<Script> {
        let mut scripts = vec![Script::new(); self.shape.clients];
        let length_us = u64::try_from(self.shape.length.as_micros()).unwrap_or(u64::MAX);
        let interval_us = (1_000_000 / u64::from(self.shape.rate.max(1))).max(1);
        let (mut slot_us, mut choices) = (0, SharedChoices::default());
        let mut script_order: Vec<usize> = (0..scripts.len()).collect();
        while slot_us < length_us {
            let is_burst = self.rng.random_ratio(1, BURST_ONE_IN);
            let sizes = [2, 3, DEFAULT_CLIENTS.max(scripts.len().min(4 * DEFAULT_CLIENTS)), DEFAULT_CLIENTS];
            let size = if is_burst { scripts.len().min(*select(&sizes, self.rng.random())) } else { 1 };
            // A burst uses the time slots of all its members, so that the average rate is unchanged.
            let end_us = slot_us.saturating_add(interval_us.saturating_mul(size as u64));
            let at_ms = self.rng.random_range(slot_us..end_us.min(length_us)) / 1000;
            // Sometimes a batch accesses the same object as the previous batch, even if the range of objects is large.
            if !self.rng.random_ratio(1, 4) {
                choices = SharedChoices::default();
            }
            let (script_indices, _) = script_order.partial_shuffle(&mut self.rng, size);
            for (script_index, planned_op) in self.generate_batch(script_indices, at_ms, &mut choices) {
                scripts[script_index].push(planned_op);
            }
            slot_us = end_us;
        }
        for script in &mut scripts {
            script.retain(|planned_op| planned_op.at_ms < length_us / 1000);
            script.sort_by_key(|planned_op| planned_op.at_ms);
        }
        scripts
    }

    /// Generates one operation for each script in `script_indices`.
    fn generate_batch(
        &mut self,
        script_indices: &[usize],
        at_ms: u64,
        choices: &mut SharedChoices,
    ) -> Vec<(usize, PlannedOp)> {
        let is_mixed = self.rng.random_ratio(1, 3);
        let shares_all_values = self.rng.random_ratio(2, 3);
        let shares_client = self.rng.random_ratio(1, 2);
        let spread_ms = *select(&[0, 0, 0, 20, 80], self.rng.random());
        let (mut batch, mut providers, mut name) = (Vec::new(), Vec::new(), self.choose_action());
        for (position, &script_index) in script_indices.iter().enumerate() {
            if position > 0 && is_mixed {
                name = self.choose_action();
            }
            let action = &self.definitions.actions[name];
            if position == 0 || !shares_all_values {
                retain_object_choices(action, choices);
            }
            // Two commands of one client could use the same files, so they do not run at the same time.
            let has_command = action.steps.iter().any(|step| step.task.request().is_none());
            let client_index = if shares_client && !has_command { script_indices[0] } else { script_index };
            let client = u32::try_from(client_index + 1).unwrap_or(u32::MAX);
            let (op, provider) = self.generate_op(name, client, choices);
            let node = select(&self.nodes_for(action), self.rng.random()).clone();
            let delay_ms = if position == 0 { 0 } else { self.rng.random_range(0..=spread_ms) };
            batch.push((script_index, PlannedOp { at_ms: at_ms + delay_ms, node, op }));
            providers.push(provider);
        }
        for provider in providers {
            self.add_provider(provider);
        }
        batch
    }

    /// Chooses an action by weight, among the actions whose imported values have a provider.
    fn choose_action(&mut self) -> &'d str {
        let is_ready =
            |action: &Definition| action.imports.iter().all(|name| self.providers_by_name.contains_key(name.as_str()));
        let candidates: Vec<_> = self.definitions.actions.iter().filter(|(_, action)| is_ready(action)).collect();
        let mut remaining_weight =
            self.rng.random_range(0..candidates.iter().map(|(_, action)| action.weight).sum::<u32>());
        for (name, action) in candidates {
            match remaining_weight.checked_sub(action.weight) {
                Some(weight) => remaining_weight = weight,
                None => return name,
            }
        }
        unreachable!("the random number is less than the sum of the weights")
    }

    /// Returns the nodes that an action's operations can be planned for. A command on a machine of its own is
    /// attributed to the first client-facing node.
    fn nodes_for(&self, action: &Definition) -> Vec<String> {
        action
            .nodes()
            .map_or_else(|| self.shape.nodes[..1].to_vec(), |nodes| nodes.iter().map(ToString::to_string).collect())
    }

    fn add_provider(&mut self, provider: Provider<'d>) {
        for name in &provider.action.exports {
            self.providers_by_name.entry(name).or_default().push(self.providers.len());
        }
        self.providers.push(provider);
    }

    fn generate_op(&mut self, name: &str, client: u32, choices: &mut SharedChoices) -> (Op, Provider<'d>) {
        let action = &self.definitions.actions[name];
        self.op_count += 1;
        let mut planned = PlannedAction { number: self.op_count, client, ..PlannedAction::default() };
        let provider_indices = self.choose_providers(action, choices, &mut planned);
        let first_provider = provider_indices.first().map(|index| &self.providers[*index]);
        // Most applications let only the owner of an object change it.
        if let Some(provider) =
            first_provider.filter(|provider| provider.client != SETUP_CLIENT && self.rng.random_ratio(7, 8))
        {
            planned.client = provider.client;
        }
        let built_in_values = generate_built_in_values(action, &planned, self.unique_base, &mut self.rng);
        planned.values = generate_values(action, built_in_values, &mut choices.numbers, &mut self.rng);
        // The shrinker keeps operations with the same key together, so an action has the key of its provider.
        let object_value = action.object_placeholders().find_map(|placeholder| planned.values.get(&placeholder.key));
        let object_key = object_value.map(|value| to_plain_text(value).chars().take(MAX_KEY_CHARS).collect());
        let captures_values = action.steps.iter().any(|step| !step.captures.is_empty());
        let key = first_provider.and_then(|provider| provider.key.clone()).or(object_key);
        let key = key.or_else(|| captures_values.then(|| format!("{name} {}", planned.number)));
        (planned.to_op(name, key.clone()), Provider { action, number: planned.number, client: planned.client, key })
    }

    /// Chooses the earlier operations from which an action takes its imported values, and returns their positions.
    fn choose_providers(
        &mut self,
        action: &Definition,
        choices: &mut SharedChoices,
        planned: &mut PlannedAction,
    ) -> Vec<usize> {
        let mut chosen: Vec<usize> = Vec::new();
        for name in &action.imports {
            let Some(candidates) = self.providers_by_name.get(name.as_str()) else { continue };
            // Values that belong together, such as an id and its token, come from the same operation.
            let related = chosen.iter().copied().find(|index| self.providers[*index].action.exports.contains(name));
            let index = related.or(choices.providers.get(name).copied()).unwrap_or_else(|| {
                let is_from_setup =
                    candidates.last().is_some_and(|index| self.providers[*index].client == SETUP_CLIENT);
                let skipped_count = candidates.len().saturating_sub(RECENT_SOURCES);
                let skipped_count = if is_from_setup || self.rng.random_ratio(1, 3) { 0 } else { skipped_count };
                *select(&candidates[skipped_count..], self.rng.random())
            });
            choices.providers.insert(name.clone(), index);
            planned.sources.insert(name.clone(), self.providers[index].number);
            chosen.push(index);
        }
        chosen
    }
}

/// Forgets the random numbers that do not select the object of `action`, so that it writes other data to that object.
fn retain_object_choices(action: &Definition, choices: &mut SharedChoices) {
    let selects_object = |key: &String| action.object_placeholders().any(|placeholder| placeholder.key == *key);
    let has_random_object = action
        .object_placeholders()
        .any(|placeholder| placeholder.source != Source::Named || action.named_values.contains_key(&placeholder.key));
    choices.numbers.retain(|generator, _| match generator {
        (Some(name), _) => selects_object(name) || !has_random_object,
        (None, key) => key.as_ref().is_some_and(selects_object),
    });
}
