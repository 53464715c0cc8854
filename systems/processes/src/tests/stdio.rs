//! Tests programs that communicate over standard input and output, as Maelstrom nodes do.

use std::time::Duration;

use super::{find_program, single_node_engine};
use crate::{Event, Program};

#[test]
fn a_node_responds_to_each_input_line() {
    let python = find_program("python3");
    let script = "
import json, sys, time
for line in sys.stdin:
    message = json.loads(line)
    time.sleep(message['body']['after'])
    print(json.dumps({'src': message['dest'], 'dest': message['src'], 'body': {'type': 'echo_ok'}}), flush=True)
print('end')";
    let (_dir, mut engine, node) = single_node_engine(1);
    engine.start(node, &Program::new(python).args(["-c", script]).piped_stdio()).unwrap();
    assert_eq!(engine.run().unwrap(), []);
    engine.write_input(node, b"{\"src\": \"c1\", \"dest\": \"n1\", \"body\": {\"type\": \"echo\", \"after\": 3}}\n");
    assert_eq!(engine.run().unwrap(), []);
    assert_eq!(engine.next_timer().unwrap().as_secs(), 3);
    engine.advance_to(Duration::from_secs(4));
    let bytes = b"{\"src\": \"n1\", \"dest\": \"c1\", \"body\": {\"type\": \"echo_ok\"}}\n".to_vec();
    assert_eq!(engine.run().unwrap(), [Event::Printed { node, bytes }]);
    engine.end_input(node);
    let final_events = [Event::Printed { node, bytes: b"end\n".to_vec() }, Event::Exited { node, status: 0 }];
    assert_eq!(engine.run().unwrap(), final_events);
}
