use rand::RngExt;

use super::*;
use crate::net::message_log::Connection;
use crate::node::rng::labeled_rng;

/// Returns the end of the initiator and the end of the acceptor.
fn connect(recorder: &CauseRecorder) -> [StreamCauses; 2] {
    [open(recorder, true), open(recorder, false)]
}

fn open(recorder: &CauseRecorder, is_initiator: bool) -> StreamCauses {
    let [host, peer] = if is_initiator { ["n1", "n2"] } else { ["n2", "n1"] };
    StreamCauses::open(recorder, &host.into(), &peer.into(), Connection { port: 1, is_initiator })
}

#[test]
fn each_frame_keeps_its_parents_however_the_writes_split_the_bytes() {
    let mut rng = labeled_rng(0, "frames");
    for _ in 0..200 {
        let recorder = CauseRecorder::default();
        let [sender, receiver] = connect(&recorder);
        let sizes: Vec<usize> = (0..5).map(|_| rng.random_range(1..10)).collect();
        for (operation, size) in (0..).zip(&sizes) {
            sender.announce(Outgoing::new(*size, Parents::of_operation(operation)));
        }

        let mut write_of_each_byte = Vec::new();
        for log_index in 0.. {
            let unwritten_bytes = sizes.iter().sum::<usize>() - write_of_each_byte.len();
            if unwritten_bytes == 0 {
                break;
            }
            let size = rng.random_range(1..=unwritten_bytes);
            sender.record_write(size, log_index);
            write_of_each_byte.extend(vec![log_index; size]);
        }

        let messages = recorder.take_messages();
        let mut end = 0;
        for (operation, size) in (0..).zip(sizes) {
            end += size;
            let reader = receiver.consume(size);
            let message = messages[reader.message.unwrap().position()];
            assert_eq!([reader.operation, message.parents.operation], [Some(operation); 2]);
            assert_eq!(message.log_index, write_of_each_byte[end - 1]);
        }
    }
}

#[test]
fn one_read_of_two_operations_has_no_parents() {
    let [sender, receiver] = connect(&CauseRecorder::default());
    for operation in [1, 2] {
        Parents::of_operation(operation).in_scope(|| sender.record_write(3, 0));
    }
    assert_eq!(receiver.consume(6), Parents::default());
}

#[test]
fn a_connection_that_was_never_accepted_does_not_pass_its_messages_to_the_next_on_its_port() {
    let recorder = CauseRecorder::default();
    Parents::of_operation(1).in_scope(|| open(&recorder, true).record_write(3, 0));

    let [sender, receiver] = connect(&recorder);
    Parents::of_operation(2).in_scope(|| sender.record_write(3, 1));
    assert_eq!(receiver.consume(3).operation, Some(2));
}

#[tokio::test]
async fn a_task_forgets_a_reply_when_it_waits_but_keeps_its_operation() {
    let [client, server] = connect(&CauseRecorder::default());
    server.record_write(3, 0);

    let task = async {
        client.record_read(3);
        assert!(Parents::current().message.is_some());
        tokio::task::yield_now().await;
        Parents::current()
    };
    assert_eq!(Parents::of_operation(7).scope(Box::pin(task)).await, Parents::of_operation(7));
}

#[tokio::test]
async fn a_start_or_a_timer_is_a_parent_until_the_task_waits() {
    let task = async {
        let mut wakeups = vec![Parents::current().wakeup];
        tokio::task::yield_now().await;
        wakeups.push(Parents::current().wakeup);
        sleep("lease", std::time::Duration::from_millis(1)).await;
        wakeups.push(Parents::current().wakeup);
        tokio::task::yield_now().await;
        wakeups.push(Parents::current().wakeup);
        wakeups
    };
    let wakeups = Parents::of_start().scope(Box::pin(task)).await;
    assert_eq!(wakeups, [Some(Wakeup::Start), None, Some(Wakeup::Timer("lease")), None]);
}
