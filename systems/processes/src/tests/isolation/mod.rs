//! Each node has a private view of the host. These tests only point programs at files and sockets that the tests
//! create.

mod disk;
mod files;
mod sockets;

use std::collections::BTreeMap;
use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::time::Duration;

use tempfile::TempDir;

use super::{find_program, single_node_engine};
use crate::{Engine, Machine, NodeId, Program};

/// A cluster of two nodes, and a host directory that scripts access through the variable `host`.
struct Fixture {
    engine: Engine,
    nodes: [NodeId; 2],
    python: PathBuf,
    host: TempDir,
    _cluster: TempDir,
}

impl Fixture {
    fn new() -> Fixture {
        let python = find_program("python3");
        let (cluster, mut engine, first) = single_node_engine(1);
        let second = engine.add_node(Machine { name: "n2".into(), address: [10, 0, 0, 2].into() }).unwrap();
        Fixture { engine, nodes: [first, second], python, host: tempfile::tempdir().unwrap(), _cluster: cluster }
    }

    fn host_path(&self, name: &str) -> PathBuf {
        self.host.path().join(name)
    }

    fn create_on_host(&self, name: &str, content: &str) {
        let path = self.host_path(name);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, content).unwrap();
    }

    /// Returns a program that runs a script. `attempt(f, …)` prints the result of a function, or the name of its error.
    fn program(&self, script: &str) -> Program {
        let prelude = "import errno, fcntl, os, socket, sys, time
host = sys.argv[1]
def attempt(function, *arguments):
    try: print(function(*arguments))
    except OSError as error: print(errno.errorcode[error.errno])
def write(path, text, mode='w'):
    with open(path, mode) as file: file.write(text)
def read(path):
    with open(path) as file: return file.read()
";
        Program::new(&self.python).args(["-ISuc", &format!("{prelude}{script}")]).args([self.host.path()])
    }

    /// Runs a script on a node for one simulated second, and returns its output.
    fn run(&mut self, node: usize, script: &str) -> String {
        self.run_program(node, &self.program(script))
    }

    fn run_program(&mut self, node: usize, program: &Program) -> String {
        self.engine.start(self.nodes[node], program).unwrap();
        self.resume(node)
    }

    /// Lets one simulated second pass, and returns the node's output during that time.
    fn resume(&mut self, node: usize) -> String {
        let output = self.engine.output(self.nodes[node]);
        let (start, end) = (fs::read(&output).unwrap().len(), self.engine.now() + Duration::from_secs(1));
        while self.engine.now() < end {
            self.engine.run().unwrap();
            self.engine.advance_to(self.engine.next_timer().map_or(end, |next| next.min(end)));
        }
        fs::read_to_string(output).unwrap().split_off(start)
    }
}

/// Describes every file below a directory. Any modification changes at least the file's `ctime`.
fn snapshot(directory: &Path) -> BTreeMap<PathBuf, (u32, u64, i64, i64)> {
    let metadata = directory.symlink_metadata().unwrap();
    let state = (metadata.mode(), metadata.len(), metadata.ctime(), metadata.ctime_nsec());
    let children = metadata.is_dir().then(|| fs::read_dir(directory).unwrap()).into_iter().flatten();
    children.flat_map(|entry| snapshot(&entry.unwrap().path())).chain([(directory.to_owned(), state)]).collect()
}
