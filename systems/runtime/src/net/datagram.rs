//! Messages without connections, as UDP carries them: each is lost, late or doubled by itself, and may overtake others.

use std::cell::RefCell;
use std::io;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use tokio::task::spawn_local;
use tokio::time::sleep;
use turmoil::net::UdpSocket;

use super::conditions::Fate;
use super::message_log::{Connection, MessageEvent, now};
use super::{Net, Segment, World};

/// The longest message that is received whole.
const LONGEST_BYTES: usize = 32 << 20;

/// How much later a message arrives that the next one overtakes.
pub(super) const OVERTAKEN: Duration = Duration::from_millis(20);

/// Before each message stands its exchange: two bytes for the number, one for the side.
const HEAD_BYTES: usize = 3;

/// By what the record of the network finds the arrival of a message, and the answer to a question.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Exchange {
    /// A number that the question and its answer share. Of two hosts hardly any two under way have the same.
    pub number: u16,
    /// Whether this is the answer.
    pub is_answer: bool,
}

/// A port of a host in the simulated network; clones are the same.
#[derive(Clone, Debug)]
pub struct Datagrams(Rc<Socket>);

#[derive(Debug)]
struct Socket {
    udp: UdpSocket,
    net: Net,
}

thread_local! {
    /// Where messages arrive. Memory that nothing was written to yet takes no room.
    static ARRIVED: RefCell<Vec<u8>> = RefCell::new(vec![0; LONGEST_BYTES]);
}

impl Net {
    /// Takes messages on `port`, or on a free one if that is 0. There are none on real sockets.
    pub async fn datagrams(&self, port: u16) -> io::Result<Datagrams> {
        if let World::Real(_) = self.world {
            return Err(io::Error::new(io::ErrorKind::Unsupported, "datagrams are supported only in a simulation"));
        }
        let udp = UdpSocket::bind(("0.0.0.0", port)).await?;
        Ok(Datagrams(Rc::new(Socket { udp, net: self.clone() })))
    }
}

impl Datagrams {
    /// Its port.
    pub fn port(&self) -> u16 {
        self.0.udp.local_addr().map_or(0, |address| address.port())
    }

    /// Sends `bytes`, which leave after `latency`. `says` is what the record of the network shows in their place.
    pub fn send(&self, to: (&Arc<str>, u16), exchange: Exchange, bytes: &[u8], says: &[u8], latency: Duration) {
        let (Socket { net, .. }, host) = (&*self.0, to.0);
        let Exchange { number, is_answer } = exchange;
        let connection = Connection { port: number, dialled: !is_answer };
        let mut said = says.to_vec();
        said.resize(bytes.len(), b' ');
        // A checksum finds what is damaged, and it is thrown away.
        let (what, late) = match net.fate(host) {
            Fate::Lost | Fate::Damaged(_) => (MessageEvent::Lose, Vec::new()),
            Fate::Delivered => (MessageEvent::Send, vec![Duration::ZERO]),
            Fate::Doubled => (MessageEvent::Send, vec![Duration::ZERO; 2]),
            Fate::Overtaken => (MessageEvent::Send, vec![OVERTAKEN]),
            Fate::Delayed(delay) => (MessageEvent::Send, vec![delay]),
            Fate::Echoed(delay) => (MessageEvent::Send, vec![Duration::ZERO, delay]),
        };
        net.note(&net.me, host, connection, what, &said);
        let leaves_at = self.queue(host, bytes.len());
        let packet: Rc<[u8]> = [&number.to_le_bytes()[..], &[u8::from(is_answer)], bytes].concat().into();
        for late in late {
            self.clone().depart((host.clone(), to.1), packet.clone(), leaves_at, latency + late);
        }
    }

    /// Until when a narrow link makes a message wait for those before it.
    fn queue(&self, to: &str, size_bytes: usize) -> Option<Duration> {
        let World::Simulated { links, .. } = &self.0.net.world else { return None };
        links.queue(&self.0.net.me, to, size_bytes, now())
    }

    /// Sends it so long after it has left the queue, which it does at once when the link is wide again.
    fn depart(self, to: (Arc<str>, u16), packet: Rc<[u8]>, leaves_at: Option<Duration>, after: Duration) {
        let (net, host) = (self.0.net.clone(), to.0.clone());
        let leave = move || {
            // Nobody is notified of a message that does not arrive.
            let _ = self.0.udp.try_send_to(&packet, (&*to.0, to.1));
        };
        if after.is_zero() && leaves_at.is_none() {
            return leave();
        }
        spawn_local(async move {
            while let Some(Segment::Queues(_, look)) = leaves_at.map(|leaves_at| net.still_queues(&host, leaves_at)) {
                look.await;
            }
            sleep(after).await;
            leave();
        });
    }

    /// The next message, and the host that it is from.
    pub async fn receive(&self) -> io::Result<(Arc<str>, Vec<u8>)> {
        loop {
            self.0.udp.readable().await?;
            if let Some(message) = ARRIVED.with_borrow_mut(|buffer| self.take(buffer)) {
                return Ok(message);
            }
        }
    }

    /// What has arrived, if it is a message.
    fn take(&self, buffer: &mut [u8]) -> Option<(Arc<str>, Vec<u8>)> {
        let Socket { udp, net } = &*self.0;
        let (size_bytes, address) = udp.try_recv_from(buffer).ok()?;
        let (head, bytes) = buffer[..size_bytes].split_first_chunk::<HEAD_BYTES>()?;
        let from: Arc<str> = turmoil::reverse_lookup(address.ip()).unwrap_or_else(|| address.ip().to_string()).into();
        let connection = Connection { port: u16::from_le_bytes([head[0], head[1]]), dialled: head[2] == 0 };
        net.note(&from, &net.me, connection, MessageEvent::Deliver, bytes);
        Some((from, bytes.to_vec()))
    }
}
