//! Tests the append-only log. Replaying any prefix of the log must restore a state that once existed.

use netsplit_systems::redis::{Engine, aof};
use proptest::prop_assert_eq;
use proptest::strategy::{Strategy, ValueTree};

use super::backends::{EmbeddedRedis, RealRedis, Redis, dump, start_server_or_skip};
use super::differential::proptest_runner;
use super::generate::{Step, steps_strategy};

/// Executes `steps` and returns the log, along with the log length and the engine state at each command boundary.
fn execute_steps(steps: &[Step]) -> (Vec<u8>, Vec<(usize, Engine)>) {
    let mut embedded = EmbeddedRedis::default();
    let mut states = vec![(0, Engine::default())];
    for Step { session, request } in steps {
        embedded.execute(*session, request);
        states.push((embedded.log.len(), embedded.engine.clone()));
    }
    (embedded.log, states)
}

#[test]
fn any_log_prefix_restores_the_state_after_its_last_complete_record() {
    let result = proptest_runner().run(&steps_strategy(40), |steps| {
        let (log, states) = execute_steps(&steps);
        for prefix_len in 0..=log.len() {
            let replay = aof::replay(&log[..prefix_len]).expect("a truncated log is still valid");
            let (valid_len, state) = states.iter().rev().find(|(length, _)| *length <= prefix_len).unwrap();
            prop_assert_eq!(replay.kept_bytes, *valid_len, "cut at {}", prefix_len);
            prop_assert_eq!(&replay.engine, state, "cut at {}", prefix_len);
        }
        Ok(())
    });
    result.unwrap_or_else(|failure| panic!("{failure}"));
}

#[test]
fn real_and_embedded_redis_recover_the_same_state_from_a_truncated_log() {
    let mut server = start_server_or_skip();
    let mut runner = proptest_runner();
    let cases = (steps_strategy(60), 0..=1000_usize);
    // Run only a few cases, because each case restarts a process.
    for _ in 0..40 {
        let (steps, permille) = cases.new_tree(&mut runner).unwrap().current();
        let (log, _) = execute_steps(&steps);
        let truncated_log = &log[..log.len() * permille / 1000];
        server.kill().unwrap();
        server.replace_aof(truncated_log).unwrap();
        server.restart().unwrap();
        let replay = aof::replay(truncated_log).unwrap();
        let valid_len = replay.kept_bytes;
        // If the log is truncated inside a transaction, Redis 7.0 leaves the open `MULTI` in the file.
        if !truncated_log[valid_len..].starts_with(b"*1\r\n$5\r\nMULTI\r\n") {
            assert_eq!(server.aof_len().unwrap(), valid_len as u64, "{steps:?}");
        }
        let (embedded, real) = (&mut EmbeddedRedis::from_engine(replay.engine), &mut RealRedis::connect(&server));
        assert_eq!(dump(embedded), dump(real), "{steps:?}");
    }
}

#[test]
fn loads_the_log_that_a_real_redis_wrote() {
    let server = start_server_or_skip();
    let result = proptest_runner().run(&steps_strategy(60), |steps| {
        let mut real = RealRedis::connect_and_flush(&server);
        let initial_len = usize::try_from(server.aof_len().unwrap()).unwrap();
        for Step { session, request } in &steps {
            real.execute(*session, request);
        }
        // Use new connections, because a transaction that is still open would queue the reads.
        let mut real = RealRedis::connect(&server);
        let appended_log = server.read_aof().unwrap().split_off(initial_len);
        let replay = aof::replay(&appended_log).expect("Redis writes good logs");
        prop_assert_eq!(dump(&mut EmbeddedRedis::from_engine(replay.engine)), dump(&mut real));
        Ok(())
    });
    result.unwrap_or_else(|failure| panic!("{failure}"));
}
