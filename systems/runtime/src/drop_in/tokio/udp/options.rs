//! The options of a UDP socket, with the names from tokio and the defaults from ip(7) and ipv6(7).

use std::io;
use std::net::{Ipv4Addr, Ipv6Addr};

use super::{Backend, UdpSocket, simulated_or_return};

/// Defines [`Options`], and a getter and a setter for each option.
macro_rules! options {
    ($($(#[$cfg:meta])* $c_name:literal, $name:ident, $setter:ident: $kind:ty = $default:expr;)*) => {
        /// The options that a simulated socket stores.
        #[derive(Debug)]
        pub(super) struct Options {
            $($(#[$cfg])* $name: $kind,)*
            #[cfg(target_os = "linux")]
            device: Option<Vec<u8>>,
        }

        impl Default for Options {
            fn default() -> Options {
                Options {
                    $($(#[$cfg])* $name: $default,)*
                    #[cfg(target_os = "linux")]
                    device: None,
                }
            }
        }

        impl UdpSocket {$(
            #[doc = concat!("Returns the option `", $c_name, "`.")]
            $(#[$cfg])*
            pub fn $name(&self) -> io::Result<$kind> {
                Ok(simulated_or_return!(self.$name()).options().$name)
            }

            #[doc = concat!("Sets the option `", $c_name, "`.")]
            $(#[$cfg])*
            pub fn $setter(&self, value: $kind) -> io::Result<()> {
                simulated_or_return!(self.$setter(value)).options().$name = value;
                Ok(())
            }
        )*}
    };
}

options! {
    "SO_BROADCAST", broadcast, set_broadcast: bool = false;
    "IP_TTL", ttl, set_ttl: u32 = 64;
    "IP_TOS", tos_v4, set_tos_v4: u32 = 0;
    "IP_MULTICAST_LOOP", multicast_loop_v4, set_multicast_loop_v4: bool = true;
    "IP_MULTICAST_TTL", multicast_ttl_v4, set_multicast_ttl_v4: u32 = 1;
    "IPV6_MULTICAST_LOOP", multicast_loop_v6, set_multicast_loop_v6: bool = true;
    #[cfg(any(target_os = "linux", target_os = "macos"))]
    "IPV6_TCLASS", tclass_v6, set_tclass_v6: u32 = 0;
}

impl UdpSocket {
    /// The same as [`UdpSocket::tos_v4`].
    pub fn tos(&self) -> io::Result<u32> {
        self.tos_v4()
    }

    /// The same as [`UdpSocket::set_tos_v4`].
    pub fn set_tos(&self, tos: u32) -> io::Result<()> {
        self.set_tos_v4(tos)
    }

    /// Returns the option `SO_BINDTODEVICE`.
    #[cfg(target_os = "linux")]
    pub fn device(&self) -> io::Result<Option<Vec<u8>>> {
        Ok(simulated_or_return!(self.device()).options().device.clone())
    }

    /// Sets the option `SO_BINDTODEVICE`.
    #[cfg(target_os = "linux")]
    pub fn bind_device(&self, interface: Option<&[u8]>) -> io::Result<()> {
        simulated_or_return!(self.bind_device(interface)).options().device = interface.map(<[u8]>::to_vec);
        Ok(())
    }

    /// Joins an IPv4 multicast group.
    pub fn join_multicast_v4(&self, group: Ipv4Addr, interface: Ipv4Addr) -> io::Result<()> {
        simulated_or_return!(self.join_multicast_v4(group, interface));
        Ok(())
    }

    /// Joins an IPv6 multicast group.
    pub fn join_multicast_v6(&self, group: &Ipv6Addr, interface: u32) -> io::Result<()> {
        simulated_or_return!(self.join_multicast_v6(group, interface));
        Ok(())
    }

    /// Leaves an IPv4 multicast group.
    pub fn leave_multicast_v4(&self, group: Ipv4Addr, interface: Ipv4Addr) -> io::Result<()> {
        simulated_or_return!(self.leave_multicast_v4(group, interface));
        Ok(())
    }

    /// Leaves an IPv6 multicast group.
    pub fn leave_multicast_v6(&self, group: &Ipv6Addr, interface: u32) -> io::Result<()> {
        simulated_or_return!(self.leave_multicast_v6(group, interface));
        Ok(())
    }
}
