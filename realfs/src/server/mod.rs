//! What runs the broker: one event loop with its sockets, threads for the disk, and threads that send large replies.
//!
//! The broker in `plimsoll_core` decides everything. This module tells it what happened and carries out its effects. It never
//! decides about offsets, acknowledgements, order or recovery, and can't name a level of acknowledgement (a house rule checks that).

mod advertise;
mod advertised_listeners;
mod advertiser;
mod backend;
mod clock;
mod compared;
mod copies;
mod copy_watch;
mod descriptors;
mod directory;
pub mod disk;
mod driver;
mod entrance;
mod handshake;
#[cfg(feature = "inject")]
mod inject;
mod link;
mod link_stream;
mod listener;
mod local;
mod longest_turn;
mod memory;
pub(crate) mod mounts;
mod net;
mod options;
mod outgoing;
mod output;
mod pair;
mod pair_addresses;
mod pair_tls;
pub(crate) mod partner_probe;
mod passwords;
mod plaintext;
mod polling;
mod pool;
mod preflight;
mod process;
mod relay;
mod renewal;
mod report;
mod secure;
mod signals;
mod socket;
mod start;
pub(crate) mod store;
mod time_slice;
mod waiting;
mod workers;

#[cfg(not(feature = "inject"))]
use disk::Disk;
#[cfg(feature = "inject")]
use inject::Disk;

pub(crate) use advertise::parse_advertised;
pub(crate) use advertised_listeners::AdvertisedListener;
pub(crate) use copies::address_of;
pub(crate) use descriptors::{DescriptorLimits, HttpDescriptors, raise_limit};
pub(crate) use directory::{Directory, is_free};
pub(crate) use listener::{for_this_kernel, lengthen_backlog};
pub(crate) use local::{Connector, GatewayMemory, connect_as_operator};
pub(crate) use memory::{budget, configure_allocator};
pub(crate) use options::{HttpAddress, ProcessOptions, ReloadedSettings};
pub(crate) use output::end_output;
pub(crate) use preflight::check;
pub(crate) use process::StartError;
pub(crate) use report::{LogFormat, one_line};
pub(crate) use secure::{ServerTls, USERS_BYTES_MAX, client_tls};
pub(crate) use signals::take_signals_early;
pub(crate) use start::serve;
pub(crate) use store::is_address;

/// A map without an order. Paths contain names that clients choose, so the hasher has a random seed.
type FastMap<K, V> = std::collections::HashMap<K, V, foldhash::fast::RandomState>;
