//! Names the Rust items that the manual, the READMEs, the crate docs, the templates and the examples show. Programs that
//! follow the docs rely on these items, so this file must keep compiling. Add an item when a page starts to show it.

#![expect(unused_imports, reason = "an import checks that its path exists")]

/// Fails to compile unless each function, method or constant exists.
macro_rules! values_exist {
    ($($path:expr),* $(,)?) => {
        const _: fn() = || {
            $(let _ = $path;)*
        };
    };
}

/// Fails to compile unless the type has each public field.
macro_rules! fields_exist {
    ($type:ty: $($field:ident),*) => {
        const _: fn(&$type) = |value| {
            $(let _ = &value.$field;)*
        };
    };
}

/// `docs/operations.md`.
mod operations {
    use netsplit::design::{MemberList, StartReason};
    use netsplit::runtime::node::{Lifecycle, Node};

    values_exist!(
        Lifecycle::start_reason,
        Lifecycle::member,
        StartReason::Ordinary,
        StartReason::Replacement,
        StartReason::Restore
    );
    fields_exist!(Node: lifecycle);
    fields_exist!(MemberList: number, members, previous);
}

/// `docs/rust.md`, `docs/verdicts.md` and the crate docs of `netsplit-testing`.
mod testing_crate {
    use netsplit_testing::direct::drive;
    use netsplit_testing::drop_in::{axum, grpc, reqwest, run_as_client, tokio, within};
    use netsplit_testing::explore::{Exploration, ExplorationResult};
    use netsplit_testing::nemesis::Nemesis;
    use netsplit_testing::prelude::{
        CallError, Checker, Claim, Client, ConsistencyGuarantee, HttpClient, Invocation, Level, Net, Node, NodeError,
        NodeFuture, Offer, Op, PlannedOp, REGISTERS, RpcClient, Script, System, Value, Workload, WorkloadShape,
        by_requests, read_write, rpc, spawn, to_history_value,
    };
    use netsplit_testing::rand::RngExt;
    use netsplit_testing::registry::Registry;
    use netsplit_testing::runtime::net::peers::{self, Peers};
    use netsplit_testing::runtime::node::disk::SimulatedDisk;
    use netsplit_testing::runtime::node::journal::Journal;
    use netsplit_testing::runtime::node::monitor::InvariantMonitor;
    use netsplit_testing::runtime::node::rng::labeled_rng;
    use netsplit_testing::runtime::system::FsyncPolicy;
    use netsplit_testing::runtime::test_cluster::{Cluster, standalone_node};
    use netsplit_testing::workloads::objects::{counter, lists, registers_with_cas, set};
    use netsplit_testing::{checker, test as explore_system};

    values_exist!(Exploration::workload, Exploration::nemesis, Exploration::seeds, Exploration::registry);
    values_exist!(Exploration::nodes, Exploration::rate, Exploration::time_limit);
    values_exist!(Exploration::durable, Exploration::exhaustive, Exploration::run, Exploration::explore);
    values_exist!(|exploration: Exploration| exploration.model(Level::Linearizable));
    values_exist!(Registry::new, Registry::with_workloads, Registry::with_nemeses);
    values_exist!(System::new, Node::majority, Op::key, Op::number, Offer::Other, FsyncPolicy::Always);
    values_exist!(CallError::NotSent, CallError::Refused, CallError::Lost);
    values_exist!(InvariantMonitor::record_leader, InvariantMonitor::record_follower);
    values_exist!(InvariantMonitor::record_vote, InvariantMonitor::record_election, InvariantMonitor::record_commit);
    values_exist!(|node: Node| node.board.record_value(&node.id, "key", None));

    fields_exist!(Node: id, peers, net, disk, clock, rng, board);
    fields_exist!(System: about, offers, claims, leads, redis);
    fields_exist!(Claim: level, under, weakened);
    fields_exist!(Op: f);
    fields_exist!(Workload: name, about, needs, generate, setup, finale, client, checkers, pure);
    fields_exist!(Nemesis: name, about, families, schedule);
}

/// `docs/own-design.md` and the crate docs of `netsplit`.
mod main_crate {
    use netsplit::design::{
        Design, Journal, Links, Parameter, Peers, Target, Unavailable, Values, WriteResult, api, http, peers,
    };
    use netsplit::pipeline::Trial;
    use netsplit::plan::{Case, Config};
    use netsplit::prelude::{Claim, Level, Node, NodeError, Offer, System};
    use netsplit::registry::Registry;
    use netsplit::simulate::direct;
    use netsplit::workloads::retarget::RETARGET;
    use netsplit::{Exploration, action, drop_in, hooks_of, main, sometimes, test as explore_system, threshold};
    use netsplit::{capsule, checker, cluster, judge, nemesis, recording, report, runtime, shrink, systems};

    values_exist!(Design::with_loss_reasons, Unavailable::NoEffect, Registry::builtin, Case::generate, Trial::run);
    values_exist!(|design: Design, reads: &'static Parameter<&'static str>| design.with_parameter(reads));
    values_exist!(|| Parameter::choice("reads", "local", &["local", "primary"]).about("The node that responds."));
    values_exist!(|trial: Trial| trial.results.digest);

    fields_exist!(Config: system, time_limit);
}

/// The README and the crate docs of `netsplit-checker`.
mod checker_crate {
    use netsplit_checker::models::Specification;
    use netsplit_checker::{Checker, Evidence, History, Verdict, formats::read, judge::judge, linearizable::register};

    fields_exist!(Evidence: anomaly, operations, legal);
}

/// The README of `netsplit-processes`.
mod engine_crate {
    use netsplit_processes::{Bounds, Carrier, Cluster, Engine, Event, Links, Machine, Network, Program, RealTime};

    values_exist!(Engine::new, Engine::add_node, Engine::start, Engine::run, Engine::set_date);
    values_exist!(Engine::next_timer, Engine::advance_to, Engine::now, Engine::timers_set);
    values_exist!(Engine::dial, Engine::connected, Engine::refuse, Engine::deliver, Engine::finish, Engine::reset);
    values_exist!(Engine::deliver_datagram, Engine::datagram_refused);
    values_exist!(Engine::enable_flow_control, Engine::acknowledge_sent, Engine::unread_bytes);
    values_exist!(Engine::write_input, Engine::end_input, Engine::output);
    values_exist!(Engine::exec, Engine::is_exec_running, Engine::finish_exec);
    values_exist!(Engine::capture_file, Engine::take_captured_writes, Engine::set_variable);
    values_exist!(Engine::kill, Engine::lose_power, Engine::pause, Engine::resume, Engine::set_clock);
    values_exist!(Engine::interleave, Engine::set_disk_fault, Engine::flip_bit, Engine::replace_disk);
    values_exist!(Engine::take_disk_use, Engine::take_thread_delay_count, Engine::take_ran);
    values_exist!(Engine::digest, Engine::files_read, Engine::can_disable_aslr);
    values_exist!(|| Engine::with_batched_runs(|| ()));
    values_exist!(|| Program::new("redis-server").args(["--protected-mode", "no"]).piped_stdio());

    fields_exist!(Machine: name, address);
}
