//! Lists the runs of one seed.

use std::collections::BTreeSet;

use netsplit_nemesis::NONE;
use netsplit_programs::config_types::{ProgramCluster, ProgramConfig};
use netsplit_runtime::node::REDIS_HOST;
use netsplit_runtime::system::Offer;

use super::Experiment;
use super::seeds::{Group, HEALTHY_RUNS};
use crate::inputs::{Operation, Situation, has_registers};
use crate::metrics::anomaly::STALE_READ;
use crate::plans::probes::session_regions;
use crate::plans::situations::fallible_hosts;
use crate::plans::{Probe, Run, Scenario};

impl Run {
    /// Returns the run in which an experiment sends its workload under the first of its default nemeses.
    pub fn under_first_nemesis(nemesis: &str, workload: &str, seed: u64) -> Run {
        let scenario = Scenario::Situation(Situation::Nemesis(nemesis.into()), Vec::new());
        Run::new(scenario, workload, seed, Group::Nemesis(0).plan_seed(seed))
    }
}

impl Experiment {
    pub(super) fn runs_of_seed(&self, seed: u64) -> Vec<Run> {
        let mut scenarios: Vec<(Group, Scenario)> =
            (0..HEALTHY_RUNS).map(|number| (Group::Healthy(number), Scenario::HEALTHY)).collect();
        let mut add = |group, situation: &Situation| {
            let placements = self.placements(situation).into_iter();
            scenarios.extend(placements.map(|hosts| (group, Scenario::Situation(situation.clone(), hosts))));
        };

        add(Group::Partitions, &Situation::Partition);
        add(Group::Losses, &Situation::NodeLoss);
        add(Group::Losses, &Situation::RegionLoss);
        for operation in Operation::ALL {
            add(Group::Operations, &Situation::Operation(operation));
        }

        let nemeses = self.settings.nemeses.iter().filter(|name| *name != NONE.name);
        let mut others: Vec<Situation> = nemeses.cloned().map(Situation::Nemesis).collect();
        for situation in self.settings.all_situations() {
            if !situation.is_standard() && !others.contains(&situation) {
                others.push(situation);
            }
        }
        for (number, situation) in others.iter().enumerate() {
            add(Group::Nemesis(number), situation);
        }

        if self.settings.names(&Situation::PowerLoss) {
            scenarios.extend(self.power_losses().map(|scenario| (Group::PowerLoss, scenario)));
        }
        if has_registers(self.sample.workload) {
            scenarios.extend(self.probes().into_iter().map(|(group, probe)| (group, Scenario::Probe(probe))));
        }

        scenarios.into_iter().map(|(group, scenario)| self.to_run(group, scenario, seed)).collect()
    }

    pub(super) fn to_run(&self, group: Group, scenario: Scenario, seed: u64) -> Run {
        Run::new(scenario, self.sample.workload.name, seed, group.plan_seed(seed))
    }

    /// Returns the runs that measure how much a power loss erases, unless the nemeses include them. The search has only the
    /// last requests before its fault.
    pub(super) fn power_losses(&self) -> impl Iterator<Item = Scenario> {
        let name = Situation::PowerLoss.name().to_owned();
        let is_needed = !self.settings.nemeses.contains(&name) && !fallible_hosts(&self.sample).is_empty();
        let situation = Situation::Nemesis(name);
        let placements = if is_needed { self.placements(&situation) } else { Vec::new() };
        placements.into_iter().map(move |hosts| Scenario::Situation(situation.clone(), hosts))
    }

    /// Returns the hosts that the fault of `situation` hits in each of its runs.
    fn placements(&self, situation: &Situation) -> Vec<Vec<String>> {
        let hosts = fallible_hosts(&self.sample);
        let single_hosts = hosts.iter().map(|host| vec![host.clone()]);
        let is_region = |hosts: &Vec<String>| self.placement.is_whole_region(hosts);

        match situation {
            Situation::Partition => {
                let minorities = self.minorities();
                let has_redis = self.sample.system.redis.is_some() && self.placement.sites().len() == 1;
                let redis_alone = (has_redis && !minorities.is_empty()).then(|| vec![REDIS_HOST.to_owned()]);
                minorities.into_iter().chain(redis_alone).collect()
            }
            // The loss of a region with one host also counts as the loss of that host.
            Situation::NodeLoss => single_hosts.filter(|hosts| !is_region(hosts)).collect(),
            Situation::RegionLoss if !hosts.is_empty() => {
                self.placement.sites().into_iter().filter(is_region).collect()
            }
            Situation::TwoNodeLoss => {
                let pairs_from = |(index, first): (usize, &String)| {
                    hosts[index + 1..].iter().map(|second| vec![first.clone(), second.clone()]).collect::<Vec<_>>()
                };
                hosts.iter().enumerate().flat_map(pairs_from).collect()
            }
            Situation::Nemesis(_) => [vec![Vec::new()], self.targets(situation)].concat(),
            Situation::Operation(operation) if self.measures(*operation) => vec![Vec::new()],
            Situation::Schedule(_) => vec![Vec::new()],
            Situation::Healthy | Situation::RegionLoss | Situation::PowerLoss | Situation::Operation(_) => Vec::new(),
        }
    }

    /// Returns whether the design gets a run for `operation`. The runs of a real program or of a study's workload are
    /// expensive, so they need a request for it. The first screen shows only a replacement, and the test suite tries the
    /// other operations on the correct example systems.
    fn measures(&self, operation: Operation) -> bool {
        let compared = &self.compared_system;
        let is_possible = match operation {
            Operation::Resize => self.sample.nodes.len() > 1 && compared.claims(operation),
            _ => self.sample.node_kind().unsupported_reason(operation.nemesis().families[0]).is_none(),
        };
        let is_default = if compared.is_real() {
            operation == Operation::Replace && compared.claims(operation)
        } else {
            let is_tested = compared.is_example() && compared.system.claims.iter().all(|claim| !claim.weakened);
            compared.is_shortener() && (operation == Operation::Replace || self.settings.is_detailed || !is_tested)
        };
        is_possible
            && (is_default && self.settings.traffic.is_none() || self.settings.names(&Situation::Operation(operation)))
    }

    /// Returns the hosts at which a nemesis is aimed. One that the user named hits every host of a simulated design. Otherwise,
    /// it hits one host of each kind, if there are several kinds.
    fn targets(&self, situation: &Situation) -> Vec<Vec<String>> {
        let aimed_at = |hosts: Vec<String>| Scenario::Situation(situation.clone(), hosts);
        let is_named = self.settings.names(situation) && !self.compared_system.is_real();
        let supporting_hosts = self.supporting_hosts();
        if supporting_hosts.is_empty() && !is_named || !aimed_at(Vec::new()).is_in_table(&self.settings) {
            return Vec::new();
        }

        // Some faults have no targets, and others cannot hit every host.
        let can_hit = |hosts: &Vec<String>| {
            let run = Run::new(aimed_at(hosts.clone()), self.sample.workload.name, 0, 0);
            let case = run.plan(&self.compared_system, &self.settings);
            case.is_ok_and(|case| case.schedule.iter().any(|step| step.fault.resolve_targets(None) == *hosts))
        };
        let nodes =
            self.placement.nodes.iter().take(if is_named { usize::MAX } else { 1 }).map(|(node, _)| node.clone());
        nodes.chain(supporting_hosts).map(|host| vec![host]).filter(can_hit).collect()
    }

    /// Returns the hosts that serve no clients, such as a database.
    fn supporting_hosts(&self) -> Vec<String> {
        let nodes = self.sample.client_facing_nodes();
        self.sample.fallible_hosts().into_iter().filter(|host| !nodes.contains(host)).collect()
    }

    /// Returns the smaller side of each long partition. With several regions, each region in turn is isolated. Actions get
    /// no partition, because their requests can go to any service.
    pub(super) fn minorities(&self) -> Vec<Vec<String>> {
        let sites = self.placement.sites();
        if sites.len() > 1 {
            return sites;
        }
        if self.sample.runs_actions() {
            return Vec::new();
        }

        let nodes = self.sample.client_facing_nodes();
        let mut minorities = self.largest_minorities(&nodes);
        if self.sample.program_config().is_some_and(ProgramCluster::is_application) {
            let mut hosts = self.supporting_hosts();
            // Two nodes have no minority, but one of them can lose the other hosts.
            if nodes.len() == 2 && !hosts.is_empty() {
                hosts.push(nodes[0].clone());
            }
            minorities.extend(hosts.into_iter().map(|host| vec![host]));
        }
        minorities
    }

    /// Returns minorities that together have every host, including the leader, whichever node that is. A cluster of fewer
    /// than three nodes has none.
    fn largest_minorities(&self, nodes: &[String]) -> Vec<Vec<String>> {
        let size = nodes.len().saturating_sub(1) / 2;
        if size == 0 {
            return Vec::new();
        }

        // Supporting hosts, such as Redis or the Sentinels, are spread over the sites of the nodes.
        let mut sites: Vec<Vec<String>> = nodes.iter().map(|node| vec![node.clone()]).collect();
        for (index, host) in self.sample.cluster().hosts().into_iter().filter(|host| !nodes.contains(host)).enumerate()
        {
            sites[index % nodes.len()].push(host);
        }
        let first_sites = (0..nodes.len()).step_by(size).map(|first| first.min(nodes.len() - size));
        first_sites.map(|first| sites[first..first + size].concat()).collect()
    }

    fn probes(&self) -> Vec<(Group, Probe)> {
        let mut probes = Vec::new();
        let counts_clicks = self.compared_system.system.offers.contains(&Offer::Count);
        let has_reads = self.settings.traffic.is_some_and(|traffic| traffic.reads > 0.0);
        if has_reads && self.compared_system.is_shortener() && counts_clicks {
            probes.extend((0..HEALTHY_RUNS).map(|number| (Group::Healthy(number), Probe::Redirects)));
        }

        if self.compared_system.is_shortener() {
            probes.extend(self.link_probes().into_iter().map(|probe| (Group::Links, probe)));
        }

        if self.settings.is_detailed {
            probes.push((Group::Staleness, Probe::Staleness));
            probes.extend(self.own_writes().into_iter().map(|probe| (Group::OwnWrites, probe)));
            probes.extend(
                self.minorities().into_iter().map(|minority| (Group::Convergence, Probe::Convergence { minority })),
            );
        }
        probes
    }

    fn link_probes(&self) -> Vec<Probe> {
        let system = &self.compared_system;
        let mut probes = vec![Probe::Links { situation: Situation::Healthy, hosts: Vec::new() }];

        // The search looks for the stale reads of a real program, whose runs are expensive.
        let may_be_stale = !system.is_real() && !system.rules_out(STALE_READ, "partition");
        if may_be_stale || self.settings.is_detailed {
            let in_partition = |hosts| Probe::Links { situation: Situation::Partition, hosts };
            probes.extend(self.minorities().into_iter().map(in_partition));
        }

        let has_cache = !system.cache_lifetime().is_zero();
        let is_wanted = self.settings.is_detailed && (may_be_stale || self.settings.names(&Situation::NodeLoss));
        let can_delete = system.system.offers.contains(&Offer::Delete);
        if can_delete && (has_cache || is_wanted) {
            let after_loss = |host| Probe::Links { situation: Situation::NodeLoss, hosts: vec![host] };
            probes.extend(fallible_hosts(&self.sample).into_iter().map(after_loss));
        }
        probes
    }

    /// On links without jitter, no read can overtake the replication of a write, so those runs are repeated with jitter.
    fn own_writes(&self) -> Vec<Probe> {
        let has_fixed_links =
            self.settings.regions.as_ref().is_some_and(|regions| regions.latencies_ms(0, 0).len() == 1);
        let groups: BTreeSet<_> = session_regions(&self.placement).map(|(_, distant_region)| distant_region).collect();

        let mut probes = Vec::new();
        for distant_region in groups {
            probes.push(Probe::OwnWrites { distant_region, adds_jitter: false });
            probes.extend(has_fixed_links.then_some(Probe::OwnWrites { distant_region, adds_jitter: true }));
        }
        probes
    }
}
