//! The budget for memory, `--memory` (P13). It covers everything that clients can make grow.
//!
//! Whoever owns such memory has a [`Reservation`] of one of these accounts. Each account has a limit of its own. So a
//! client that fills one of them does not stop what the others are for:
//!
//! - [`MemoryCategory::State`] has half: topics, segments, groups, delivered messages of work queues, and remembered
//!   publishes. At the limit, silent producers are forgotten, and what would add to it is refused unless `reserve.rs`
//!   has room.
//! - [`MemoryCategory::Clients`] has a quarter: requests that have not arrived completely, and replies that were not
//!   taken. Large ones take turns (`permits.rs`). At the limit, the client that uses the most is disconnected.
//! - [`MemoryCategory::Messages`] has a quarter: messages that wait to be written. At the limit, publishes are refused.
//! - [`MemoryCategory::Caches`] has what the others leave: the newest messages, indexes, and unpacked batches. At the
//!   limit, they are emptied.
//!
//! A gateway in the same process, such as HTTP's, limits itself. What it uses is taken from the shares of clients and of
//! messages, and each keeps at least half.
//!
//! `broker/budget.rs` has what is done at a limit.

use crate::budget::account::{Account, Reservation};
use crate::budget::permits::Permits;
use crate::budget::reserve::{MemoryReserve, StateGrowth};
use crate::error::{Code, RequestError};
use alloc::format;
use alloc::rc::Rc;
use alloc::string::String;
use core::cell::{Cell, RefCell};

/// What memory is used for.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum MemoryCategory {
    State,
    Clients,
    Messages,
    Caches,
}

/// A row for each use: how many quarters of the budget it may take, and the words of a refusal.
static USES: [(u64, &str, &str); 4] = [
    (
        2,
        "topics, groups, reserved messages and remembered publishes",
        "delete or confirm what is not needed, remember fewer publishes (dedup-sequences), or raise --memory",
    ),
    (1, "requests and replies of clients", "try again, or raise --memory"),
    (1, "messages that wait to be written", "try again, or raise --memory"),
    (4, "caches", ""),
];

/// Who is charged for what the broker adds by itself, and for the clients of a broker without several users.
const NO_USER: &str = "";

/// Where an [`StateGrowth`] has found room.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum MemorySource {
    Share,
    Reserve,
}

/// The budget and its accounts. All owners share them.
#[derive(Clone, Debug)]
pub(crate) struct Memory(Rc<MemoryState>);

#[derive(Debug, Default)]
struct MemoryState {
    /// 0: there is no limit.
    budget: Cell<u64>,
    accounts: [Account; 4],
    /// The part of [`MemoryCategory::State`] that the lists of done jobs take.
    done_jobs: Account,
    permits: Permits,
    /// Its bytes are taken from the share of [`MemoryCategory::Messages`].
    reserve: RefCell<MemoryReserve>,
    gateway_bytes: Cell<u64>,
    limits: [Cell<u64>; 4],
    /// Whose request runs. `None`: there are no other users to protect.
    user: RefCell<Option<String>>,
}

impl Default for Memory {
    fn default() -> Memory {
        let memory = Memory(Rc::default());
        memory.update_limits();
        memory
    }
}

impl Memory {
    /// Changes the budget, in bytes. 0: there is no limit.
    pub(crate) fn set_budget(&self, bytes: u64) {
        self.0.budget.set(bytes);
        self.0.user.take();
        self.update_limits();
    }

    fn update_limits(&self) {
        let budget = self.0.budget.get();
        for (limit, (quarters, ..)) in self.0.limits.iter().zip(&USES) {
            limit.set(if budget == 0 { u64::MAX } else { budget / 4 * quarters });
        }
        let lent_bytes = self.0.reserve.borrow().bytes().min(self.reserve_capacity());
        let for_gateway = self.0.gateway_bytes.get().min(budget / 4) / 2;
        self.0.limits[MemoryCategory::Messages as usize].update(|limit| limit - lent_bytes - for_gateway);
        self.0.limits[MemoryCategory::Clients as usize].update(|limit| limit - for_gateway);
    }

    /// The most that one client can use: the share of all without a gateway, less an eighth for quiet connections.
    pub(crate) fn client_bytes_max(&self) -> Option<u64> {
        let share = self.0.budget.get() / 4 * USES[MemoryCategory::Clients as usize].0;
        (share > 0).then_some(share - share / 8)
    }

    #[inline]
    pub(crate) fn set_gateway_bytes(&self, bytes: u64) {
        if self.0.gateway_bytes.replace(bytes) != bytes {
            self.update_limits();
        }
    }

    /// A new part of an account.
    pub(crate) fn part(&self, of: MemoryCategory) -> Reservation {
        let mut part = Reservation::default();
        part.join(self.account(of));
        part
    }

    /// A new part of the account for the lists of done jobs. Its bytes must be counted as state too.
    pub(crate) fn part_for_done_jobs(&self) -> Reservation {
        let mut part = Reservation::default();
        part.join(&self.0.done_jobs);
        part
    }

    /// What these lists take, and what they may take.
    pub(crate) fn for_done_jobs(&self) -> (u64, u64) {
        (self.0.done_jobs.bytes(), self.limit(MemoryCategory::State) / 32)
    }

    /// The account for this use.
    pub(crate) fn account(&self, of: MemoryCategory) -> &Account {
        &self.0.accounts[of as usize]
    }

    /// How many bytes this use may take.
    pub(crate) fn limit(&self, of: MemoryCategory) -> u64 {
        self.0.limits[of as usize].get()
    }

    /// What all uses take together.
    pub(crate) fn used(&self) -> u64 {
        self.0.accounts.iter().map(Account::bytes).sum::<u64>() + self.0.gateway_bytes.get()
    }

    /// How many bytes are left for this use.
    pub(crate) fn left(&self, of: MemoryCategory) -> u64 {
        self.limit(of).saturating_sub(self.account(of).bytes())
    }

    /// Whether nothing is left for this use.
    pub(crate) fn is_full(&self, of: MemoryCategory) -> bool {
        self.left(of) == 0
    }

    /// Whether more than half of what this use may take is taken.
    pub(crate) fn is_tight(&self, of: MemoryCategory) -> bool {
        self.account(of).bytes() > self.limit(of) / 2
    }

    /// Whether more than a quarter of what this use may take is taken.
    pub(crate) fn is_crowded(&self, of: MemoryCategory) -> bool {
        self.account(of).bytes() > self.limit(of) / 4
    }

    /// How many bytes of the budget all uses but the caches leave.
    pub(crate) fn left_for_caches(&self) -> u64 {
        let others = [MemoryCategory::State, MemoryCategory::Clients, MemoryCategory::Messages]
            .map(|of| self.account(of).bytes());
        self.limit(MemoryCategory::Caches).saturating_sub(others.iter().sum::<u64>() + self.0.gateway_bytes.get())
    }

    pub(crate) fn permits(&self) -> &Permits {
        &self.0.permits
    }

    /// The most bytes of messages in the next reply. A gateway keeps a reply several times, so it is a small part.
    #[inline]
    pub(crate) fn reply_bytes_max(&self) -> u64 {
        match self.0.budget.get() {
            0 => u64::MAX,
            budget => budget / 64,
        }
    }

    /// How much must be left for clients before a reply of this size is built. Its buffer can have twice that size, and
    /// other requests go on meanwhile.
    pub(crate) fn room_for_reply(&self, bytes: u64) -> u64 {
        let limit = self.limit(MemoryCategory::Clients);
        (4 * bytes + limit / 8).min(limit / 4 * 3)
    }

    /// The reply to a request for which there is no memory.
    pub(crate) fn full_error(&self, of: MemoryCategory) -> RequestError {
        let (_, what, advice) = USES[of as usize];
        let (used, limit) = (self.account(of).bytes(), self.limit(of));
        let message = format!(
            "{what} take {used} bytes of memory, and --memory leaves them {limit}; nothing of this request was done; {advice}"
        );
        RequestError::new(Code::OverMemory, message)
    }

    /// Fails if nothing is left for this use.
    pub(crate) fn check(&self, of: MemoryCategory) -> Result<(), RequestError> {
        if self.is_full(of) { Err(self.full_error(of)) } else { Ok(()) }
    }

    // ---- new state ----

    /// Fails if there is no room for more state, neither in its share nor in the reserve for the current user.
    pub(crate) fn admit(&self, addition: StateGrowth<'_>) -> Result<MemorySource, RequestError> {
        if addition.added_bytes <= self.left(MemoryCategory::State) {
            return Ok(MemorySource::Share);
        }
        match self.0.user.borrow().as_deref() {
            // The last addition may exceed the share, because it takes nothing from others.
            None => self.check(MemoryCategory::State).map(|()| MemorySource::Share),
            Some(user) if self.charge(user, addition) => Ok(MemorySource::Reserve),
            Some(_) => Err(self.full_error(MemoryCategory::State)),
        }
    }

    /// As [`Memory::admit`] for work that has begun, such as a rebalance. That uses the reserve of a lone user too.
    pub(crate) fn admit_ongoing(&self, addition: StateGrowth<'_>) -> Result<MemorySource, RequestError> {
        match self.admit(addition) {
            Err(_) if self.0.user.borrow().is_none() && self.charge(NO_USER, addition) => Ok(MemorySource::Reserve),
            result => result,
        }
    }

    #[cold]
    fn charge(&self, user: &str, addition: StateGrowth<'_>) -> bool {
        // Each start forgets the charges, and the state that they were for stays.
        let is_far_over = user != NO_USER && self.account(MemoryCategory::State).bytes() > self.0.budget.get() / 4 * 3;
        let is_charged = !is_far_over && self.0.reserve.borrow_mut().charge(user, addition, self.reserve_capacity());
        self.update_limits();
        is_charged
    }

    fn reserve_capacity(&self) -> u64 {
        self.0.budget.get() / 16
    }

    /// The next additions are this user's. `None`: it is the only one.
    #[cold]
    pub(crate) fn set_user(&self, user: Option<&str>) {
        if self.0.user.borrow().as_deref() != user {
            self.0.user.replace(user.map(String::from));
        }
    }

    /// The next additions are the broker's own, such as dead letters.
    pub(crate) fn unset_user(&self) {
        if let Some(user) = &mut *self.0.user.borrow_mut() {
            *user = NO_USER.into();
        }
    }

    /// Call this when all state fits into its share again.
    pub(crate) fn forget_charges(&self) {
        self.0.reserve.take();
        self.update_limits();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn p13_each_use_has_its_share_and_the_caches_have_the_rest() {
        let memory = Memory::default();
        let mut parts =
            [MemoryCategory::State, MemoryCategory::Clients, MemoryCategory::Messages].map(|of| memory.part(of));
        parts[0].set(1 << 40);
        assert!(!memory.is_full(MemoryCategory::State), "there is no limit");
        memory.set_budget(400);
        assert!(memory.is_full(MemoryCategory::State) && memory.left_for_caches() == 0);
        parts[0].set(199);
        assert_eq!(
            [MemoryCategory::State, MemoryCategory::Clients, MemoryCategory::Messages].map(|of| memory.left(of)),
            [1, 100, 100]
        );
        parts[1].set(100);
        assert_eq!((memory.is_full(MemoryCategory::Clients), memory.left_for_caches()), (true, 101));
        let error = memory.check(MemoryCategory::Clients).unwrap_err();
        assert_eq!(
            format!("{error}"),
            "OVER_MEMORY requests and replies of clients take 100 bytes of memory, and --memory leaves them 100; nothing of this request was done; try again, or raise --memory"
        );
        drop(parts);
        assert_eq!(memory.left_for_caches(), 400);
    }

    #[test]
    fn p13_a_gateway_takes_at_most_half_of_the_shares_of_clients_and_messages() {
        let memory = Memory::default();
        memory.set_budget(400);
        for (gateway, each) in [(40, 80), (100, 50), (300, 50), (0, 100)] {
            memory.set_gateway_bytes(gateway);
            let limits =
                [MemoryCategory::State, MemoryCategory::Clients, MemoryCategory::Messages].map(|of| memory.limit(of));
            assert_eq!((limits, memory.used(), memory.left_for_caches()), ([200, each, each], gateway, 400 - gateway));
        }
    }
}
