use std::time::Duration;

use super::{Options, ShrinkError, shrink};
use crate::pipeline::Trial;
use crate::plan::Config;
use crate::plan::case::Case;
use crate::registry::Registry;

#[test]
fn a_panic_in_the_search_is_an_error_of_the_search() {
    let config = Config {
        system: "crdt".into(),
        model: Some(crate::model::Model::LINEARIZABLE),
        workload: "retarget".into(),
        nemesis: "none".into(),
        time_limit: Duration::from_secs(2),
        ..Config::default()
    };
    let trial = Trial::run(Case::generate(0, &config, &Registry::builtin()).unwrap()).unwrap();
    let signature = trial.signatures().remove(0);

    for jobs in [1, 2] {
        let options = Options { jobs, condition: &|_| panic!("a bug"), ..Options::default() };
        let result = shrink(trial.clone(), &signature, &options);
        assert!(matches!(result, Err(ShrinkError::Panicked)));
    }
}
