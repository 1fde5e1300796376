//! Accounts of what many owners use together, of memory or of disk space. Each owner has a [`Reservation`]. It leaves
//! the account when it is dropped, so no owner can forget to.

use alloc::rc::Rc;
use core::cell::Cell;

/// What all owners use together, in bytes.
#[derive(Clone, Debug, Default)]
pub(crate) struct Account(Rc<Cell<u64>>);

impl Account {
    /// The sum of all parts.
    pub(crate) fn bytes(&self) -> u64 {
        self.0.get()
    }
}

/// What one owner uses.
#[derive(Debug, Default)]
pub(crate) struct Reservation {
    bytes: u64,
    account: Account,
}

impl Reservation {
    /// The bytes of this owner.
    pub(crate) fn bytes(&self) -> u64 {
        self.bytes
    }

    /// The bytes of all owners in the account.
    pub(crate) fn account_bytes(&self) -> u64 {
        self.account.bytes()
    }

    /// Changes them.
    pub(crate) fn set(&mut self, bytes: u64) {
        let account = &self.account.0;
        account.set(account.get() - self.bytes + bytes);
        self.bytes = bytes;
    }

    /// Moves the part into an account.
    pub(crate) fn join(&mut self, account: &Account) {
        let bytes = self.bytes;
        self.set(0);
        self.account = account.clone();
        self.set(bytes);
    }

    /// Takes the part out of its account, although the owner stays.
    pub(crate) fn leave(&mut self) {
        self.join(&Account::default());
    }
}

impl Drop for Reservation {
    fn drop(&mut self) {
        self.set(0);
    }
}

/// Counts users: each has a clone for as long as it needs something.
#[derive(Clone, Debug, Default)]
pub(crate) struct InUse(Rc<()>);

impl InUse {
    /// Whether anybody else has a clone.
    pub(crate) fn is_shared(&self) -> bool {
        Rc::strong_count(&self.0) > 1
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_account_has_the_sum_of_its_parts() {
        let account = Account::default();
        let (mut one, mut other) = (Reservation::default(), Reservation::default());
        one.set(3);
        one.join(&account);
        other.join(&account);
        other.set(4);
        assert_eq!((account.bytes(), one.bytes(), other.bytes()), (7, 3, 4));
        one.set(1);
        assert_eq!(account.bytes(), 5);
        drop(other);
        assert_eq!(account.bytes(), 1);
        one.leave();
        one.set(9);
        assert_eq!(account.bytes(), 0);
    }
}
