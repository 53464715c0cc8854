//! What `ioctl` tells of the node's interfaces, by which Java, `MariaDB` and ifconfig ask: netdevice(7).

use std::net::Ipv4Addr;

use nix::errno::Errno;
use nix::libc;

use crate::engine::Engine;
use crate::engine::calls::{Action, Call, Fault};
use crate::engine::descriptors::Kind;
use crate::engine::sockets::addresses::Family;
use crate::engine::sockets::netlink::{BROADCAST, INTERFACES, Interface, PREFIX};

/// A question and its answer: the name of an interface, and what is said of it.
const NAME_BYTES: usize = 16;
const REQUEST_BYTES: usize = 40;

impl Engine {
    /// `None` if the request is about something else.
    pub(crate) fn ask_interface(&mut self, call: &Call) -> Result<Option<Action>, Fault> {
        let (request, place, memory) = (u64::from(call.args[1] as u32), call.args[2], call.memory());
        if !(libc::SIOCGIFNAME..=libc::SIOCGIFINDEX).contains(&request) {
            return Ok(None);
        }
        // Any socket will do: `if_nametoindex` uses a Unix socket.
        if self.descriptor(call, call.int(0))?.kind != Kind::Socket {
            return Ok(None);
        }
        let own = self.node(call).machine.address;
        if request == libc::SIOCGIFCONF {
            let all: Vec<u8> = INTERFACES.iter().flat_map(|it| answer(it, &address(it.address(own)))).collect();
            let room = memory.half(place)? as usize / REQUEST_BYTES * REQUEST_BYTES;
            let list = memory.word(place + 8)?;
            // Without a place for the list, only its length is asked for.
            let listed = if list == 0 { &all[..] } else { &all[..all.len().min(room)] };
            if list != 0 {
                memory.write(list, listed)?;
            }
            memory.write(place, &(listed.len() as u32).to_le_bytes())?;
            return Ok(Some(Action::Answer(0)));
        }
        let asked = memory.bytes(place, REQUEST_BYTES)?;
        let number = u32::from_le_bytes(asked[NAME_BYTES..NAME_BYTES + 4].try_into().expect("4 bytes"));
        let is_asked = |it: &&Interface| match request {
            libc::SIOCGIFNAME => it.number == number,
            _ => asked.starts_with(it.name),
        };
        let it = INTERFACES.iter().find(is_asked).ok_or(Errno::ENODEV)?;
        let is_loopback = it.kind == libc::ARPHRD_LOOPBACK;
        let listed = match request {
            libc::SIOCGIFNAME => asked[NAME_BYTES..].to_vec(),
            libc::SIOCGIFFLAGS => (it.flags as u16).to_le_bytes().to_vec(),
            libc::SIOCGIFADDR => address(it.address(own)),
            libc::SIOCGIFBRDADDR => address(if is_loopback { Ipv4Addr::UNSPECIFIED } else { BROADCAST }),
            libc::SIOCGIFNETMASK => address(Ipv4Addr::from(u32::MAX << (32 - u32::from(PREFIX)))),
            libc::SIOCGIFMTU => it.mtu.to_le_bytes().to_vec(),
            libc::SIOCGIFINDEX => it.number.to_le_bytes().to_vec(),
            libc::SIOCGIFMETRIC => vec![0; 4],
            // an address that is given out locally, with the one of the network in it
            libc::SIOCGIFHWADDR if is_loopback => [&it.kind.to_le_bytes()[..], &[0; 6]].concat(),
            libc::SIOCGIFHWADDR => [&it.kind.to_le_bytes()[..], &[2, 0], &own.octets()].concat(),
            _ => return Err(Errno::EPERM.into()),
        };
        memory.write(place, &answer(it, &listed))?;
        Ok(Some(Action::Answer(0)))
    }
}

impl Interface {
    fn address(&self, own: Ipv4Addr) -> Ipv4Addr {
        if self.kind == libc::ARPHRD_LOOPBACK { Ipv4Addr::LOCALHOST } else { own }
    }
}

fn address(ip: Ipv4Addr) -> Vec<u8> {
    Family::V4.shown((ip, 0).into())
}

fn answer(interface: &Interface, listed: &[u8]) -> Vec<u8> {
    let mut answer = interface.name.to_vec();
    answer.resize(NAME_BYTES, 0);
    answer.extend(listed);
    answer.resize(REQUEST_BYTES, 0);
    answer
}
