//! Watches tell a Kafka consumer's connection which of its partitions have changed, so that a fetch need not look at
//! the others.
//!
//! A [`Watcher`] has a [`Watch`] for each partition. Reading the partition puts the watch into that partition's
//! [`WatchList`]. It stays there, across requests, until the partition changes or the watch is dropped.

use crate::effect::ConnectionId;
use alloc::rc::{Rc, Weak};
use alloc::vec::Vec;
use core::cell::{Cell, RefCell};

/// Collects the keys of the watches that have fired.
#[derive(Clone, Debug, Default)]
pub(crate) struct Watcher(Rc<WatcherState>);

#[derive(Debug, Default)]
struct WatcherState {
    fired: RefCell<Vec<u32>>,
    /// The connection to wake when the next watch fires.
    waiting: Cell<Option<ConnectionId>>,
}

impl Watcher {
    pub(crate) fn new_watch(&self, key: u32) -> Watch {
        Watch(Rc::new(WatchState { watcher: self.clone(), key, list: RefCell::default(), index: Cell::new(0) }))
    }

    pub(crate) fn has_fired(&self) -> bool {
        !self.0.fired.borrow().is_empty()
    }

    /// Some of these watches may have been dropped since.
    pub(crate) fn take_fired(&self) -> Vec<u32> {
        self.0.fired.take()
    }

    pub(crate) fn wake_at_next_change(&self, connection: ConnectionId) {
        self.0.waiting.set(Some(connection));
    }
}

/// Fires once for each time that it is added to a list.
#[derive(Clone, Debug)]
pub(crate) struct Watch(Rc<WatchState>);

#[derive(Debug)]
struct WatchState {
    watcher: Watcher,
    key: u32,
    /// The list that has it at `index`, if any.
    list: RefCell<Weak<Watches>>,
    index: Cell<usize>,
}

impl WatchState {
    fn leave_list(&self) {
        let Some(list) = self.list.take().upgrade() else { return };
        let (mut watches, index) = (list.borrow_mut(), self.index.get());
        watches.swap_remove(index);
        if let Some(moved) = watches.get(index).and_then(Weak::upgrade) {
            moved.index.set(index);
        }
        // The list counts as memory of the connections that are in it (P13).
        if watches.len() < watches.capacity() / 4 {
            watches.shrink_to_fit();
        }
    }
}

impl Drop for WatchState {
    fn drop(&mut self) {
        self.leave_list();
    }
}

type Watches = RefCell<Vec<Weak<WatchState>>>;

/// The watches of one partition.
#[derive(Default)]
pub(crate) struct WatchList(Option<Rc<Watches>>);

impl WatchList {
    pub(crate) fn add(&mut self, Watch(watch): &Watch) {
        watch.leave_list();
        let list = self.0.get_or_insert_default();
        watch.list.replace(Rc::downgrade(list));
        watch.index.set(list.borrow().len());
        list.borrow_mut().push(Rc::downgrade(watch));
    }

    /// Fires and removes all watches. `wake` gets the connections that wait for one of them.
    #[inline]
    pub(crate) fn fire(&mut self, mut wake: impl FnMut(ConnectionId)) {
        let Some(list) = self.0.take() else { return };
        for watch in list.take().iter().filter_map(Weak::upgrade) {
            watch.list.take();
            let Watcher(watcher) = &watch.watcher;
            watcher.fired.borrow_mut().push(watch.key);
            if let Some(connection) = watcher.waiting.take() {
                wake(connection);
            }
        }
    }
}

impl PartialEq for Watcher {
    fn eq(&self, other: &Watcher) -> bool {
        Rc::ptr_eq(&self.0, &other.0)
    }
}

impl Eq for Watcher {}

impl PartialEq for Watch {
    fn eq(&self, other: &Watch) -> bool {
        Rc::ptr_eq(&self.0, &other.0)
    }
}

impl Eq for Watch {}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_watch_that_is_left_fires_once_and_its_connection_is_woken_once() {
        let (watcher, mut list) = (Watcher::default(), WatchList::default());
        let mut watches = Vec::from_iter((0..9).map(|key| watcher.new_watch(key)));
        for watch in watches.iter().chain(&watches[2..5]) {
            list.add(watch);
        }
        watches.retain(|watch| watch.0.key % 3 == 1);
        assert_eq!(list.0.as_ref().unwrap().borrow().len(), 3);
        watcher.wake_at_next_change(ConnectionId(7));
        let mut woken = Vec::new();
        list.fire(|connection| woken.push(connection));
        list.fire(|connection| woken.push(connection));
        let mut fired = watcher.take_fired();
        fired.sort_unstable();
        assert_eq!((&fired[..], &woken[..]), (&[1, 4, 7][..], &[ConnectionId(7)][..]));
    }
}
