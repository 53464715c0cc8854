//! Tests a user's own design, with the shortener that `netsplit new --design` writes.

#[path = "../../template/design/lib.rs"]
#[expect(unreachable_pub, clippy::disallowed_methods, reason = "this file is the root of a user's crate")]
mod template;

use std::time::Duration;

use netsplit::design::{Design, Links, LossReason, Parameter, Target, Unavailable, WriteResult};
use netsplit::judge::Overall;
use netsplit::pipeline::Trial;
use netsplit::plan::{Case, Config};
use netsplit::prelude::{Level, System};
use netsplit::registry::Registry;
use netsplit::systems::shortener::crdt::CRDT;

use crate::program::{netsplit, run_expecting_exit};

const SYSTEM: System = System::new("mine", |_| Box::pin(std::future::pending()));
const BATCH: Parameter<usize> = Parameter::number("batch", 10, 1..=1000);

#[test]
fn parameters_reach_the_nodes_the_claims_and_the_final_reads() {
    let variants = [
        ("own-system", Level::Eventual),
        ("own-system:poll=8s", Level::Eventual),
        ("own-system:reads=primary", Level::Linearizable),
    ];

    for (name, level) in variants {
        let config = Config {
            system: name.into(),
            workload: "retarget".into(),
            nemesis: "none".into(),
            time_limit: Duration::from_secs(2),
            nodes: 2,
            ..Config::default()
        };
        let trial = Trial::run(Case::generate(0, &config, &template::registry()).unwrap()).unwrap();
        assert_eq!((trial.case.system.claims[0].level, trial.results.overall), (level, Overall::Valid), "{name}");
    }
}

#[test]
fn a_number_must_be_in_its_range() {
    let registry = Registry::new(&[]).with_design(Design::new(&SYSTEM).with_parameter(&BATCH));

    assert!(registry.system("mine:batch=1000").is_ok());
    let error = registry.system("mine:batch=1001").err().unwrap().to_string();
    assert!(error.contains("valid values: 1 to 1000"), "{error}");
}

#[test]
fn a_declaration_needs_a_free_name_and_a_valid_default() {
    let mistakes = [("batch", 1, "taken"), ("nodes", 1, "taken"), ("a=b", 1, "not a name"), ("size", 0, "default")];

    for (name, default, reason) in mistakes {
        let design = Design::new(&SYSTEM).with_parameter(&BATCH);
        let panic = std::panic::catch_unwind(|| design.with_parameter(&Parameter::number(name, default, 1..=2)));
        assert!(panic.err().unwrap().downcast::<String>().unwrap().contains(reason), "{name}");
    }
}

#[test]
fn a_new_design_cannot_have_the_name_of_a_built_in_system() {
    let dir = tempfile::tempdir().unwrap();

    let output = run_expecting_exit(64, netsplit().args(["new", "--design", "raft"]).current_dir(&dir));
    assert!(output.stderr.contains("built-in system") && !dir.path().join("raft").exists(), "{}", output.stderr);
}

#[tokio::test]
async fn a_store_with_only_the_required_methods_answers_a_plain_read() {
    struct Store;

    #[async_trait::async_trait]
    impl Links for Store {
        async fn create(&self, _code: &str, _url: &str) -> Result<WriteResult, Unavailable> {
            Ok(WriteResult::Done)
        }

        async fn follow(&self, code: &str) -> Result<Option<Target>, Unavailable> {
            Ok(Some(format!("http://{code}").into()))
        }
    }

    assert_eq!(Store.look("a").await.unwrap().unwrap().url, "http://a");
}

#[test]
fn a_design_with_loss_reasons_may_lose_writes_only_for_them() {
    let design = || Design::new(&System { name: "mine", ..CRDT });
    let designs = [
        (design(), Overall::Valid),
        (design().with_loss_reasons(&[LossReason::AliasRace]), Overall::Valid),
        (design().with_loss_reasons(&[LossReason::ClockSkew]), Overall::Invalid),
    ];

    for (design, verdict) in designs {
        let config = Config {
            system: "mine".into(),
            workload: "claim".into(),
            nemesis: "none".into(),
            time_limit: Duration::from_secs(1),
            ..Config::default()
        };
        let trial = Trial::run(Case::generate(0, &config, &Registry::builtin().with_design(design)).unwrap()).unwrap();
        assert_eq!((trial.results.overall, trial.assessment().losses().count()), (verdict, 1));
    }
}
