//! Tests the server behavior that the simulation relies on: a kill loses no data, and truncating the log loses exactly
//! its tail.

use super::*;
use crate::redis::backends::start_real_redis;

const SET_A: &[u8] = b"*3\r\n$3\r\nSET\r\n$1\r\na\r\n$1\r\n1\r\n";
const SET_B: &[u8] = b"*3\r\n$3\r\nSET\r\n$1\r\nb\r\n$1\r\n2\r\n";
const MGET_A_AND_B: &[u8] = b"*3\r\n$4\r\nMGET\r\n$1\r\na\r\n$1\r\nb\r\n";

fn send_requests(server: &RedisServer, requests: &[u8]) -> String {
    let reply = server.connect().expect("it runs").send_requests(requests).expect("it answers");
    String::from_utf8(reply).expect("the replies are text")
}

#[test]
fn kill_loses_nothing_and_truncation_loses_the_log_tail() {
    let mut server = start_real_redis();
    assert_eq!(send_requests(&server, SET_A), "+OK\r\n");
    let synced_len = server.aof_len().unwrap();
    assert_eq!(send_requests(&server, SET_B), "+OK\r\n");

    server.kill().unwrap();
    assert!(server.connect().is_err());
    server.restart().unwrap();
    assert_eq!(send_requests(&server, MGET_A_AND_B), "*2\r\n$1\r\n1\r\n$1\r\n2\r\n");

    server.kill().unwrap();
    server.truncate_aof(synced_len + 5).unwrap();
    server.restart().unwrap();
    assert_eq!(send_requests(&server, MGET_A_AND_B), "*2\r\n$1\r\n1\r\n$-1\r\n");
    assert_eq!(server.aof_len().unwrap(), synced_len, "Redis cut the torn record off");
}

#[test]
fn refuses_to_modify_the_log_of_a_running_server() {
    let mut server = start_real_redis();
    assert!(matches!(server.truncate_aof(0), Err(RedisServerError::WrongState(_))));
    assert!(matches!(server.replace_aof(b""), Err(RedisServerError::WrongState(_))));
}

#[cfg(target_os = "linux")]
#[test]
fn drop_kills_the_process_and_removes_the_directory() {
    let server = start_real_redis();
    let dir = server.dir.clone();
    let proc_path = PathBuf::from(format!("/proc/{}", server.child.as_ref().unwrap().id()));
    drop(server);
    assert!(!proc_path.exists());
    assert!(!dir.exists());
}

#[test]
fn corrupt_log_error_includes_the_redis_message() {
    let mut server = start_real_redis();
    server.kill().unwrap();
    server.replace_aof(b"no log\r\n").unwrap();
    let error = server.restart().unwrap_err().to_string();
    assert!(error.contains("did not start"), "{error}");
    assert!(error.contains("Bad file format"), "{error}");
    assert!(!server.is_running());
}

#[test]
fn pipelined_requests_get_one_reply_each() {
    let server = start_real_redis();
    let mut conn = server.connect().unwrap();
    assert_eq!(conn.send_requests(&[SET_A, SET_B].concat()).unwrap(), b"+OK\r\n+OK\r\n");
    assert!(conn.send_requests(&SET_A[..9]).is_err(), "half a request would wait forever");
}
