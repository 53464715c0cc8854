//! Tests the append-only log. Replaying any prefix of the log must restore a state that once existed.

use netsplit_runtime::redis::{Engine, aof};
use proptest::prop_assert_eq;
use proptest::strategy::{Strategy, ValueTree};

use super::backends::{EmbeddedRedis, RealRedis, Redis, dump_all_keys, start_real_redis};
use super::differential::proptest_runner;
use super::generate::{Step, steps_strategy};

/// Executes `steps` and returns the log, along with the log length and the engine state at each command boundary.
fn execute_steps(steps: &[Step]) -> (Vec<u8>, Vec<(usize, Engine)>) {
    let mut embedded_redis = EmbeddedRedis::default();
    let mut states = vec![(0, Engine::default())];
    for Step { session, request } in steps {
        embedded_redis.execute(*session, request);
        states.push((embedded_redis.log.len(), embedded_redis.engine.clone()));
    }
    (embedded_redis.log, states)
}

#[test]
fn any_log_prefix_restores_the_state_after_its_last_complete_record() {
    let result = proptest_runner().run(&steps_strategy(40), |steps| {
        let (log, states) = execute_steps(&steps);
        for prefix_len in 0..=log.len() {
            let replay_result = aof::replay(&log[..prefix_len], aof::TornTransactionPolicy::CutOff)
                .expect("a truncated log is still valid");
            let (valid_len, state) = states.iter().rev().find(|(length, _)| *length <= prefix_len).unwrap();
            prop_assert_eq!(replay_result.kept_bytes, *valid_len, "cut at {}", prefix_len);
            prop_assert_eq!(&replay_result.engine, state, "cut at {}", prefix_len);
        }
        Ok(())
    });
    result.unwrap_or_else(|failure| panic!("{failure}"));
}

#[test]
fn real_and_embedded_redis_recover_the_same_state_from_a_truncated_log() {
    let mut server = start_real_redis();
    let mut runner = proptest_runner();
    let case_strategy = (steps_strategy(60), 0..=1000_usize);
    // Run only a few cases, because each case restarts a process.
    for _ in 0..40 {
        let (steps, prefix_permille) = case_strategy.new_tree(&mut runner).unwrap().current();
        let (log, _) = execute_steps(&steps);
        let truncated_log = &log[..log.len() * prefix_permille / 1000];
        server.kill().unwrap();
        server.replace_aof(truncated_log).unwrap();
        server.restart().unwrap();
        let replay_result = aof::replay(truncated_log, aof::TornTransactionPolicy::CutOff).unwrap();
        let valid_len = replay_result.kept_bytes;
        // If the log is truncated inside a transaction, Redis 7.0 leaves the open `MULTI` in the file.
        if !truncated_log[valid_len..].starts_with(b"*1\r\n$5\r\nMULTI\r\n") {
            assert_eq!(server.aof_len().unwrap(), valid_len as u64, "{steps:?}");
        }
        let (embedded_redis, real_redis) =
            (&mut EmbeddedRedis::from_engine(replay_result.engine), &mut RealRedis::connect(&server));
        assert_eq!(dump_all_keys(embedded_redis), dump_all_keys(real_redis), "{steps:?}");
    }
}

#[test]
fn loads_the_log_that_a_real_redis_wrote() {
    let server = start_real_redis();
    let result = proptest_runner().run(&steps_strategy(60), |steps| {
        let mut real_redis = RealRedis::connect_and_flush(&server);
        let initial_len = usize::try_from(server.aof_len().unwrap()).unwrap();
        for Step { session, request } in &steps {
            real_redis.execute(*session, request);
        }
        // Use new connections, because a transaction that is still open would queue the reads.
        let mut real_redis = RealRedis::connect(&server);
        let appended_log = server.read_aof().unwrap().split_off(initial_len);
        let replay_result =
            aof::replay(&appended_log, aof::TornTransactionPolicy::CutOff).expect("Redis writes good logs");
        prop_assert_eq!(
            dump_all_keys(&mut EmbeddedRedis::from_engine(replay_result.engine)),
            dump_all_keys(&mut real_redis)
        );
        Ok(())
    });
    result.unwrap_or_else(|failure| panic!("{failure}"));
}
