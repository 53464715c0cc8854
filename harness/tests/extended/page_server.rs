//! Starts the commands that serve pages on loopback.

use std::ffi::OsStr;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::process::{Child, Stdio};

use crate::program::netsplit;

/// A running `netsplit view` or `netsplit playground`, which is stopped on drop.
pub(crate) struct PageServer {
    process: Child,
    /// The host and the port.
    pub(crate) host: String,
    pub(crate) start_url: String,
}

impl PageServer {
    pub(crate) fn start(subcommand: &str, arguments: &[&OsStr]) -> PageServer {
        let mut command = netsplit();
        command.args([subcommand, "--port", "0"]).args(arguments).stdout(Stdio::piped());
        let mut process = command.spawn().expect("netsplit starts");
        let mut line = String::new();
        BufReader::new(process.stdout.as_mut().expect("it is piped")).read_line(&mut line).expect("it prints a line");
        let start_url = line.split(' ').find(|word| word.starts_with("http://")).expect("it prints the address");
        let host = start_url.split('/').nth(2).expect("the address has a host").to_owned();
        PageServer { process, host, start_url: start_url.to_owned() }
    }

    /// Returns the status and the body of a response. `headers` replaces the `Host` header.
    pub(crate) fn get(&self, path: &str, headers: Option<&str>) -> (String, String) {
        let mut stream = TcpStream::connect(&self.host).expect("the server listens");
        let headers = headers.map_or_else(|| format!("Host: {}", self.host), str::to_owned);
        write!(stream, "GET {path} HTTP/1.0\r\n{headers}\r\n\r\n").expect("the server reads");
        let mut response = String::new();
        stream.read_to_string(&mut response).expect("the response is text");
        (response[9..12].to_owned(), response.split_once("\r\n\r\n").unwrap_or_default().1.to_owned())
    }
}

impl Drop for PageServer {
    fn drop(&mut self) {
        let _ignored_result = self.process.kill();
        let _ignored_result = self.process.wait();
    }
}
