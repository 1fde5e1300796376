//! Chooses the address that each listener advertises to its clients, from `--advertise-listener` and `--advertise`.

use super::advertise;
use super::listener::Listener;
use super::options::ProcessOptions;
use plimsoll_core::addresses::{ListenerAddress, ListenerId};
use rustls::pki_types::CertificateDer;
use std::net::{IpAddr, SocketAddr};

struct BoundListener {
    id: ListenerId,
    /// Its value of `--listen`.
    listen_value: String,
    bound: SocketAddr,
}

impl BoundListener {
    /// The address that the operator has chosen to advertise for this listener. `None`: the broker derives one.
    ///
    /// An `--advertise-listener` with the whole value of `--listen` takes precedence over one with only the port.
    fn chosen_address<'a>(&self, options: &'a ProcessOptions) -> Option<&'a str> {
        let values = || options.advertised_listeners.iter();
        let exact = values().find(|value| value.listener == self.listen_value);
        match exact.or_else(|| values().find(|value| value.is_for(&self.listen_value))) {
            Some(value) => value.address.as_deref(),
            None => options.advertise.as_deref(),
        }
    }
}

/// Finds the addresses that the process's TCP listeners advertise.
pub(super) struct Advertiser {
    listeners: Vec<BoundListener>,
}

impl Advertiser {
    /// `listeners` begins with those of `--listen`, in that order.
    pub(super) fn new(options: &ProcessOptions, listeners: &[Listener]) -> Advertiser {
        let mut tcp = Vec::new();
        for (listen_value, listener) in options.listen.iter().zip(listeners) {
            if let Listener::Tcp(_, bound) = listener {
                let id = ListenerId { position: tcp.len(), port: bound.port() };
                tcp.push(BoundListener { id, listen_value: listen_value.clone(), bound: *bound });
            }
        }
        Advertiser { listeners: tcp }
    }

    /// The listener of a client that has connected to `local`, and the address that the operator has chosen for it.
    /// `local` is `None` for a Unix socket.
    pub(super) fn for_client<'a>(
        &self,
        options: &'a ProcessOptions,
        local: Option<SocketAddr>,
    ) -> (Option<ListenerId>, Option<&'a str>) {
        match local.and_then(|local| self.listener_at(local)) {
            Some(listener) => (Some(listener.id), listener.chosen_address(options)),
            None => (None, options.advertise.as_deref()),
        }
    }

    fn listener_at(&self, local: SocketAddr) -> Option<&BoundListener> {
        let on_port = || self.listeners.iter().filter(|listener| listener.bound.port() == local.port());
        let exact = on_port().find(|listener| listener.bound.ip().to_canonical() == local.ip());
        exact.or_else(|| on_port().find(|listener| listener.bound.ip().is_unspecified()))
    }

    /// The address of each listener, for the other broker of a pair to send clients here. `link_ip`: where that broker
    /// reaches this one. Without `--advertise-listener` one address serves all, and the list is empty.
    pub(super) fn for_partner(
        &self,
        options: &ProcessOptions,
        link_ip: IpAddr,
        certificate: Option<&CertificateDer<'_>>,
    ) -> Vec<ListenerAddress> {
        let mut addresses = Vec::new();
        if options.advertised_listeners.is_empty() {
            return addresses;
        }
        for listener in &self.listeners {
            let address = match listener.chosen_address(options) {
                Some(chosen) => chosen.to_owned(),
                // No client of the other machine can reach this listener.
                None if listener.bound.ip().is_loopback() && !link_ip.to_canonical().is_loopback() => continue,
                None => advertise::for_partner(listener.bound, link_ip, certificate),
            };
            addresses.push(ListenerAddress { listener: listener.id, address });
        }
        addresses
    }
}
