//! Where the other machine of a pair reaches this one, and where it is to send its clients. Both machines can have the
//! same settings, so by default these addresses are found out.

use super::listener::{self, Listener};
use super::options::ProcessOptions;
use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, TcpListener};

/// The default port of the link is so far above that of the clients. The one between them is that of the page.
const PORT_DISTANCE: u16 = 2;

/// The listener that other machines can reach, or else the first one with TCP.
pub(super) fn of_clients(listeners: &[Listener]) -> Option<SocketAddr> {
    let all = listeners.iter().filter_map(|listener| match listener {
        Listener::Tcp(_, address) => Some(*address),
        Listener::Unix(..) => None,
    });
    all.min_by_key(|address| address.ip().to_canonical().is_loopback())
}

/// Listens for the link. `is_chosen`: the system has chosen the port of the clients.
pub(super) fn listen(
    options: &ProcessOptions,
    clients: Option<SocketAddr>,
    is_chosen: bool,
) -> io::Result<TcpListener> {
    if let Some(address) = &options.pair_listen {
        return TcpListener::bind(listener::resolve(address)?);
    }
    let ip = clients.map_or(Ipv4Addr::LOCALHOST.into(), |clients| clients.ip());
    let port = clients.filter(|_| !is_chosen).and_then(|clients| clients.port().checked_add(PORT_DISTANCE));
    TcpListener::bind((ip, port.unwrap_or(0))).or_else(|error| {
        let listener = TcpListener::bind((ip, 0))?;
        let (requested, got) = (port.unwrap_or(0), listener.local_addr()?.port());
        options.log.warn(format!(
            "the pair's link can't have the port {requested} ({error}), and has {got}; see --pair-listen"
        ));
        Ok(listener)
    })
}

/// The addresses at which the other machine is to try the link, the likeliest first.
pub(super) fn of_link(options: &ProcessOptions, bound: SocketAddr) -> Vec<String> {
    let advertised = options.advertise.as_deref().and_then(|address| address.rsplit_once(':'));
    let advertised = advertised.map(|(host, _)| format!("{host}:{}", bound.port()));
    let mut ips = if bound.ip().is_unspecified() { interface_ips() } else { vec![bound.ip()] };
    ips.retain(|ip| match ip {
        IpAddr::V4(_) => true,
        IpAddr::V6(ip) => bound.is_ipv6() && !ip.is_unicast_link_local(),
    });
    if ips.is_empty() && advertised.is_none() {
        options.log.warn(
            "the standby can't be told an address of this machine; give --pair-listen one, or allow AF_NETLINK"
                .to_owned(),
        );
    }
    ips.sort_by_key(|ip| (ip.is_loopback(), ip.is_ipv6()));
    advertised.into_iter().chain(ips.into_iter().map(|ip| SocketAddr::new(ip, bound.port()).to_string())).collect()
}

fn interface_ips() -> Vec<IpAddr> {
    let (mut ips, mut first) = (Vec::new(), std::ptr::null_mut());
    // SAFETY: getifaddrs(3) fills in a list that is valid until it is freed below. The family of each address says
    // which structure it is.
    unsafe {
        if libc::getifaddrs(&raw mut first) != 0 {
            return ips;
        }
        let mut next = first;
        while let Some(interface) = next.as_ref() {
            let address = interface.ifa_addr;
            match address.as_ref().map(|address| i32::from(address.sa_family)) {
                Some(libc::AF_INET) => {
                    let bits = address.cast::<libc::sockaddr_in>().read_unaligned().sin_addr.s_addr;
                    ips.push(Ipv4Addr::from(u32::from_be(bits)).into());
                }
                Some(libc::AF_INET6) => {
                    let bytes = address.cast::<libc::sockaddr_in6>().read_unaligned().sin6_addr.s6_addr;
                    ips.push(Ipv6Addr::from(bytes).into());
                }
                _ => {}
            }
            next = interface.ifa_next;
        }
        libc::freeifaddrs(first);
    }
    ips
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_interfaces_include_loopback() {
        assert!(interface_ips().contains(&Ipv4Addr::LOCALHOST.into()));
    }
}
