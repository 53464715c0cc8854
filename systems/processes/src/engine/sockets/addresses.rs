//! Reads and writes `sockaddr` structures in a program's memory. The engine treats an IPv4-mapped IPv6 address as the
//! IPv4 address (RFC 4291, 2.5.5.2).

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};

use nix::errno::Errno;
use nix::libc;

use crate::engine::Memory;

/// The address family of a socket.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum IpFamily {
    V4,
    V6,
}

impl IpFamily {
    pub(crate) fn as_raw(self) -> i32 {
        match self {
            IpFamily::V4 => libc::AF_INET,
            IpFamily::V6 => libc::AF_INET6,
        }
    }

    /// Returns the wildcard address with port 0.
    pub(crate) fn unspecified_address(self) -> SocketAddr {
        let wildcard: IpAddr = match self {
            IpFamily::V4 => Ipv4Addr::UNSPECIFIED.into(),
            IpFamily::V6 => Ipv6Addr::UNSPECIFIED.into(),
        };
        SocketAddr::new(wildcard, 0)
    }

    /// Encodes an address as a `sockaddr` of this family.
    pub(crate) fn encode_sockaddr(self, address: SocketAddr) -> Vec<u8> {
        let mut bytes = (self.as_raw() as u16).to_le_bytes().to_vec();
        bytes.extend(address.port().to_be_bytes());
        match (self, address.ip()) {
            (IpFamily::V4, IpAddr::V4(ip)) => bytes.extend(ip.octets().into_iter().chain([0; 8])),
            (IpFamily::V4, IpAddr::V6(_)) => bytes.extend([0; 12]),
            (IpFamily::V6, ip) => {
                let ip = match ip {
                    IpAddr::V4(ip) => ip.to_ipv6_mapped(),
                    IpAddr::V6(ip) => ip,
                };
                bytes.extend([0; 4].into_iter().chain(ip.octets()).chain([0; 4]));
            }
        }
        bytes
    }
}

/// Reads a `sockaddr` from a program's memory. Returns `None` for `AF_UNSPEC`, which disconnects a socket from its
/// peer.
pub(crate) fn read_address(
    memory: Memory,
    address: u64,
    length: u64,
    family: IpFamily,
) -> Result<Option<SocketAddr>, Errno> {
    if length < 2 {
        return Err(Errno::EINVAL);
    }
    let sa_family = i32::from(u16::from_le_bytes(memory.read::<2>(address)?));
    match sa_family {
        libc::AF_UNSPEC => Ok(None),
        libc::AF_INET if length >= 8 => {
            let [_, _, port_high, port_low, a, b, c, d] = memory.read::<8>(address)?;
            Ok(Some(SocketAddr::new(Ipv4Addr::new(a, b, c, d).into(), u16::from_be_bytes([port_high, port_low]))))
        }
        libc::AF_INET6 if length >= 24 && family == IpFamily::V6 => {
            let bytes = memory.read::<24>(address)?;
            let ip: [u8; 16] = bytes[8..].try_into().expect("16 of 24 bytes");
            let ip = Ipv6Addr::from(ip).to_canonical();
            Ok(Some(SocketAddr::new(ip, u16::from_be_bytes([bytes[2], bytes[3]]))))
        }
        libc::AF_INET | libc::AF_INET6 if sa_family == family.as_raw() => Err(Errno::EINVAL),
        _ => Err(Errno::EAFNOSUPPORT),
    }
}

/// Writes up to `capacity` bytes of a `sockaddr` to `address`, and stores its full length at `addrlen_ptr`.
pub(crate) fn write_address(
    memory: Memory,
    address: u64,
    addrlen_ptr: u64,
    capacity: u32,
    sockaddr: &[u8],
) -> Result<(), Errno> {
    if address == 0 || addrlen_ptr == 0 {
        return Ok(());
    }
    memory.write(address, &sockaddr[..sockaddr.len().min(capacity as usize)])?;
    memory.write(addrlen_ptr, &(sockaddr.len() as u32).to_le_bytes())
}
