//! The variables by which a command of `--exec` differs from the process that starts it.

pub(super) const MARK_PREFIX: &str = "PLIMSOLL_RUN_";

/// An argument would show the password in the list of processes. A command does not get this variable.
pub(super) const PASSWORD: &str = "PLIMSOLL_PASSWORD";

/// Whether this process is a command of `--exec`, or was started by one.
pub(super) fn is_in_command() -> bool {
    std::env::vars_os().any(|(name, _)| name.as_encoded_bytes().starts_with(MARK_PREFIX.as_bytes()))
}
