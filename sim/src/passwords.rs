//! Passwords in the simulator. The hash of a password is the password itself after a `$`.

use plimsoll_core::secret::Secret;

/// The hash of a password.
pub fn hash(password: &str) -> Secret {
    Secret::new(format!("${password}"))
}

/// Whether a password belongs to a hash.
pub(crate) fn is_right(password: &Secret, of: &Secret) -> bool {
    hash(password.expose()) == *of
}
