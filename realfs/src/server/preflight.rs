//! The reasons to refuse a start that can be found without listening, locking or writing. Each error is one sentence.

use super::listener::{self, UNIX};
use super::options::{HttpAddress, ProcessOptions};
use super::secure::{self, SecurityFiles};
use super::store::Store;
use super::{copies, directory};
use plimsoll_core::access::exposure;
use plimsoll_core::config;
use plimsoll_core::copies::Needed;
use plimsoll_core::format::layout;
use std::collections::BTreeSet;
use std::net::{SocketAddr, ToSocketAddrs};
use std::path::Path;

const SECURE_IT: &str = "use --users, --tls-cert and --tls-key (PLIMSOLL_USERS, PLIMSOLL_TLS_CERT, PLIMSOLL_TLS_KEY), \
    or say --insecure (PLIMSOLL_INSECURE=on) if that is wanted";

/// Refuses what `serve` would. A port or a directory that is in use is no error: the broker may be running.
pub(crate) fn check(options: &ProcessOptions) -> Result<(), String> {
    let secured = settings(options)?;
    for address in &options.listen {
        let is_local = is_local(address).map_err(|error| format!("--listen {address}: {error}"))?;
        client_exposure(options, &secured, address, is_local)?;
    }
    if let Some(text) = options.http.text() {
        for address in
            text.to_socket_addrs().map_err(|error| format!("--http {text}: {error}; write host:port or off"))?
        {
            http_exposure(options, &secured, address)?;
        }
    }
    distinct_addresses(options)?;
    if let Some(configured) = copies::store(options)?.filter(|_| !cfg!(feature = "store")) {
        // Without the feature this only refuses. A real store is not contacted.
        Store::open(&configured.name, drop)?;
    }
    directories(options)
}

/// Checks the values, and reads the files that they name.
pub(super) fn settings(options: &ProcessOptions) -> Result<SecurityFiles, String> {
    options.validate(&options.config)?;
    let directories = options.copies.len() as u64 + 1;
    if let Needed::Number(needed) = options.copies_needed
        && needed > directories
    {
        return Err(format!("--copies-needed must be at most {directories}, the number of directories, not {needed}"));
    }
    if options.pair.is_some() {
        pair_settings(options)?;
    }
    check_effects(options)?;
    secure::read(options)
}

/// Refuses a setting that means something only together with another one.
fn check_effects(options: &ProcessOptions) -> Result<(), String> {
    let has_pair = options.pair.is_some();
    for (setting, is_given, needed, is_there) in [
        ("takeover-after", options.takeover_after_ms > 0, "pair", has_pair),
        ("pair-listen", options.pair_listen.is_some(), "pair", has_pair),
        ("pair-founder", options.pair_founder.is_some(), "pair", has_pair),
        ("tls-common-name", options.trusts_common_name, "tls-client-ca", options.tls_client_authorities.is_some()),
    ] {
        if is_given && !is_there {
            return Err(format!("--{setting} has no effect without --{needed}; give both, or neither"));
        }
    }
    Ok(())
}

fn pair_settings(options: &ProcessOptions) -> Result<(), String> {
    if options.store.is_some() || options.from.is_some() {
        return Err("--pair takes the place of --copy URL and --from; leave those out".into());
    }
    if (1..config::TAKEOVER_AFTER_MS_MIN).contains(&options.takeover_after_ms) {
        return Err(
            "--takeover-after must be at least 4s in a pair: the primary writes a heartbeat every 2 seconds".into()
        );
    }
    if options.pair_founder.is_some() && options.advertise.is_none() {
        return Err("--pair-founder is compared with --advertise; give each machine its own --advertise".into());
    }
    if let Some(address) = &options.pair_listen {
        listener::resolve(address).map_err(|_| format!("--pair-listen {address}: write host:port, or auto"))?;
    }
    Ok(())
}

/// What `--insecure` exposes at an address for clients. Without that flag it is an error.
pub(super) fn client_exposure(
    options: &ProcessOptions,
    secured: &SecurityFiles,
    address: &str,
    is_local: bool,
) -> Result<Option<&'static str>, String> {
    match exposure(is_local, secured.tls.is_some(), secured.users.is_some()) {
        Some(danger) if !options.insecure => Err(format!("--listen {address}: {danger}; {SECURE_IT}")),
        danger => Ok(danger),
    }
}

/// The same for the HTTP address.
pub(super) fn http_exposure(
    options: &ProcessOptions,
    secured: &SecurityFiles,
    address: SocketAddr,
) -> Result<Option<&'static str>, String> {
    match exposure(is_loopback(address), secured.tls.is_some(), secured.users.is_some()) {
        Some(danger) if !options.insecure => Err(format!("--http {address}: {danger}; {SECURE_IT}")),
        danger => Ok(danger),
    }
}

/// Whether only this machine reaches an address. Then HTTP has no TLS there.
pub(super) fn is_loopback(address: SocketAddr) -> bool {
    address.ip().to_canonical().is_loopback()
}

fn is_local(address: &str) -> std::io::Result<bool> {
    let Some(path) = address.strip_prefix(UNIX) else {
        return Ok(is_loopback(listener::resolve(address)?));
    };
    std::os::unix::net::SocketAddr::from_pathname(path)?;
    if has_parent(Path::new(path)) {
        Ok(true)
    } else {
        Err(std::io::Error::other("its directory does not exist; create that first"))
    }
}

/// The default HTTP address is left out: a broker starts without it if it is taken.
fn distinct_addresses(options: &ProcessOptions) -> Result<(), String> {
    let clash = |flag, address, other| {
        Err(format!("{flag} {address}: --listen {other} takes that address; choose another one"))
    };
    for (index, address) in options.listen.iter().enumerate() {
        if let Some(other) = options.listen[..index].iter().find(|other| overlap(address, other)) {
            return clash("--listen", address, other);
        }
    }
    if let HttpAddress::At(text) = &options.http {
        // The page takes the first free one of a name's addresses.
        let taken_by = |address: SocketAddr| options.listen.iter().find(|other| overlap(&address.to_string(), other));
        let others: Option<Vec<_>> = text.to_socket_addrs().into_iter().flatten().map(taken_by).collect();
        if let Some([other, ..]) = others.as_deref() {
            return clash("--http", text, other);
        }
    }
    Ok(())
}

/// Whether a process can't listen on both.
fn overlap(one: &str, other: &str) -> bool {
    let path = |address: &str| std::path::absolute(address.strip_prefix(UNIX)?).ok();
    if one.starts_with(UNIX) || other.starts_with(UNIX) {
        return path(one) == path(other);
    }
    let (Ok(one), Ok(other)) = (listener::resolve(one), listener::resolve(other)) else { return false };
    // `[::]` takes the IPv4 addresses too, unless the machine is set up otherwise (ipv6(7)).
    let is_dual_stack = || std::fs::read("/proc/sys/net/ipv6/bindv6only").is_ok_and(|value| value.starts_with(b"0"));
    let covers = |all: SocketAddr, any: SocketAddr| {
        all.ip().is_unspecified() && (all.is_ipv4() == any.is_ipv4() || (all.is_ipv6() && is_dual_stack()))
    };
    one.port() != 0 && one.port() == other.port() && (one == other || covers(one, other) || covers(other, one))
}

fn directories(options: &ProcessOptions) -> Result<(), String> {
    let mut seen = BTreeSet::new();
    let mut paths = [&options.data].into_iter().chain(&options.copies);
    for path in paths.clone() {
        directory::is_free(path).map_err(|message| format!("{}: {message}", path.display()))?;
        if let Ok(real) = path.canonicalize().or_else(|_| std::path::absolute(path))
            && !seen.insert(real)
        {
            return Err(directory::named_twice(path));
        }
    }
    // Only the first start needs all directories.
    if paths.clone().any(|path| path.join(layout::FORMAT).exists()) {
        return Ok(());
    }
    if options.require_data && options.from.is_none() && options.pair.is_none() {
        return Err("no directory has data; mount the disks; or, to begin anew, set --require-data=off".into());
    }
    paths.try_for_each(|path| is_usable(path))
}

fn is_usable(path: &Path) -> Result<(), String> {
    if path.exists() && !path.is_dir() {
        return Err(directory::not_a_directory(path));
    }
    if has_parent(path) { Ok(()) } else { Err(directory::without_parent(path)) }
}

fn has_parent(path: &Path) -> bool {
    std::path::absolute(path).is_ok_and(|path| path.parent().is_none_or(Path::is_dir))
}
