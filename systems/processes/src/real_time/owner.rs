//! Finds the program that owns a connection. All programs run on one machine, so the source address does not identify
//! the program.

use std::fs;
use std::net::SocketAddrV4;
use std::process::Command;

/// Returns the process group leader in `leader_pids` whose group owns the socket that connects `from` to `to`.
pub(super) fn find_owner(from: SocketAddrV4, to: SocketAddrV4, leader_pids: &[u32]) -> Option<u32> {
    match fs::read_to_string("/proc/net/tcp") {
        Ok(socket_table) => find_owner_in_proc(&find_socket_link(&socket_table, from, to)?, leader_pids),
        Err(_) => find_owner_with_lsof(from, leader_pids),
    }
}

/// Looks up a socket in the contents of `/proc/net/tcp`, and returns its descriptor link target, `socket:[inode]`.
fn find_socket_link(socket_table: &str, from: SocketAddrV4, to: SocketAddrV4) -> Option<String> {
    let format_address = |address: SocketAddrV4| {
        let ip = u32::from_ne_bytes(address.ip().octets());
        format!("{ip:08X}:{:04X}", address.port())
    };
    let (from, to) = (format_address(from), format_address(to));
    let is_match = |fields: &Vec<&str>| fields.get(1..3) == Some(&[&from, &to]);
    let row = socket_table.lines().map(|line| line.split_whitespace().collect::<Vec<_>>()).find(is_match)?;
    // The inode is 0 if the process has closed the socket.
    row.get(9).filter(|inode| **inode != "0").map(|inode| format!("socket:[{inode}]"))
}

fn find_owner_in_proc(socket_link: &str, leader_pids: &[u32]) -> Option<u32> {
    let has_socket = |pid: &u32| {
        let descriptors = fs::read_dir(format!("/proc/{pid}/fd")).into_iter().flatten().flatten();
        descriptors.filter_map(|file| fs::read_link(file.path()).ok()).any(|target| target.as_os_str() == socket_link)
    };
    // Check the leaders first, because most programs have a single process.
    leader_pids.iter().copied().find(has_socket).or_else(|| {
        let pids = fs::read_dir("/proc").ok()?.flatten().filter_map(|entry| entry.file_name().to_str()?.parse().ok());
        let process_groups = pids.filter_map(|pid: u32| Some((pid, process_group_id(pid)?)));
        process_groups
            .filter(|(_, group)| leader_pids.contains(group))
            .find(|(pid, _)| has_socket(pid))
            .map(|(_, group)| group)
    })
}

/// Returns the process group ID, which is the fifth field of `/proc/PID/stat`. The second field is a name in
/// parentheses that may contain spaces.
fn process_group_id(pid: u32) -> Option<u32> {
    let stat = fs::read_to_string(format!("/proc/{pid}/stat")).ok()?;
    stat.rsplit_once(')')?.1.split_whitespace().nth(2)?.parse().ok()
}

/// Finds the owner with `lsof`, on systems without `/proc` such as macOS.
fn find_owner_with_lsof(from: SocketAddrV4, leader_pids: &[u32]) -> Option<u32> {
    let socket_filter = format!("-iTCP@{}:{}", from.ip(), from.port());
    let output = Command::new("lsof").args(["-nP", "-Fg", "-g", &socket_filter]).output().ok()?;
    String::from_utf8_lossy(&output.stdout)
        .lines()
        .filter_map(|line| line.strip_prefix('g')?.parse().ok())
        .find(|group| leader_pids.contains(group))
}

#[cfg(test)]
#[cfg(target_os = "linux")]
mod tests {
    use std::net::{Ipv4Addr, SocketAddr, TcpListener, TcpStream};

    use super::*;

    /// Unwraps the IPv4 address of a test socket.
    fn expect_v4(address: std::io::Result<SocketAddr>) -> SocketAddrV4 {
        match address.expect("the socket has a local address") {
            SocketAddr::V4(address) => address,
            SocketAddr::V6(address) => panic!("expected an IPv4 address, got {address}"),
        }
    }

    #[test]
    fn finds_the_process_that_owns_a_connection() {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).expect("a port is free");
        let stream = TcpStream::connect(listener.local_addr().expect("the listener has an address"))
            .expect("the listener accepts connections");
        let (from, to, current_pid) =
            (expect_v4(stream.local_addr()), expect_v4(listener.local_addr()), std::process::id());
        assert_eq!(find_owner(from, to, &[1, current_pid]), Some(current_pid));
        assert_eq!(find_owner(from, SocketAddrV4::new(*to.ip(), 1), &[current_pid]), None);
    }
}
