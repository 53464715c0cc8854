//! Runs a single program in virtual time, then prints its events and its log.
//!
//! `cargo run --release -p netsplit-processes --example alone -- SEED SECONDS PROGRAM ARGUMENT…`

use std::time::{Duration, Instant};

use netsplit_processes::{Bounds, Engine, Error, Network, NetworkEvent, Program};

fn main() -> Result<(), Error> {
    let mut arguments = std::env::args().skip(1);
    let mut next_number = || arguments.next().and_then(|argument| argument.parse().ok());
    let (Some(seed), Some(seconds)) = (next_number(), next_number()) else {
        eprintln!("usage: alone SEED SECONDS PROGRAM ARGUMENT…");
        std::process::exit(2);
    };
    let Some(program) = arguments.next() else {
        eprintln!("usage: alone SEED SECONDS PROGRAM ARGUMENT…");
        std::process::exit(2);
    };
    let dir = tempfile::tempdir().expect("the temporary directory is created");
    let started_at = Instant::now();
    let mut network = Network::new(Engine::new(seed, dir.path(), Bounds::default())?, seed);
    let node = network.add_node("n1", [10, 0, 0, 1])?;
    network.engine.start(node, &Program::new(program).args(arguments))?;
    while let Some(event) = network.next(Duration::from_secs(seconds))? {
        println!("{:?} {event:?}", network.engine.now());
        if matches!(event, NetworkEvent::Program(netsplit_processes::Event::Exited { .. })) {
            break;
        }
    }
    print!("{}", std::fs::read_to_string(network.engine.node_dir(node).join("log")).unwrap_or_default());
    eprintln!("{:?} simulated in {:.2?}", network.engine.now(), started_at.elapsed());
    Ok(())
}
