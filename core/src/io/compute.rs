//! Lets other threads do long computations, so that small requests don't wait behind them (P13).
//!
//! A computation is a pure function that owns its input: it verifies, unpacks or encodes bytes. It decides nothing, and
//! its result is the same wherever it runs. Whoever finds no [`ComputeRoom`] does the work in its own turns.

use super::Io;
use crate::budget::account::{Account, Reservation};
use crate::effect::{ConnectionId, EffectId};
use crate::ordered::OrderedMap;
use alloc::boxed::Box;
use alloc::collections::VecDeque;
use alloc::rc::Rc;
use core::any::Any;
use core::cell::{Cell, RefCell};
use core::marker::PhantomData;

/// The most memory of all computations together. It keeps a few threads busy.
const MEMORY_BYTES_MAX: u64 = 32 << 20;

type ComputeOutput = Box<dyn Any + Send + Sync>;
type Function = Box<dyn FnOnce() -> ComputeOutput + Send + Sync>;

/// Work for any thread.
pub struct Computation {
    id: EffectId,
    function: Function,
}

impl Computation {
    /// No effect has the same.
    pub fn id(&self) -> EffectId {
        self.id
    }

    /// Does the work, which never blocks.
    pub fn run(self) -> Computed {
        Computed { id: self.id, output: (self.function)() }
    }
}

/// The result of a [`Computation`].
pub struct Computed {
    id: EffectId,
    output: ComputeOutput,
}

/// Which computations can be handed off now. The default is none.
#[derive(Clone, Copy, Default)]
pub(crate) struct ComputeRoom {
    /// With less input, the hand-over takes longer than the work.
    pub(crate) input_bytes_min: u32,
    memory_bytes: u32,
}

impl ComputeRoom {
    /// `memory_bytes`: the most that the input and the output take together.
    #[inline]
    pub(crate) fn admits(self, input_bytes: usize, memory_bytes: usize) -> bool {
        memory_bytes < self.memory_bytes as usize && input_bytes >= self.input_bytes_min as usize
    }
}

/// A function that is not handed off yet.
pub(crate) struct Prepared {
    function: Function,
    memory_bytes: u64,
    slot: Rc<OutputSlot>,
}

/// Where the result of a [`Prepared`] function will be.
pub(crate) struct PendingOutput<T> {
    slot: Rc<OutputSlot>,
    output: PhantomData<T>,
}

/// The memory counts until the thread has ended, and the result is taken or nobody wants it any more.
#[derive(Default)]
struct OutputSlot {
    output: Cell<Option<ComputeOutput>>,
    memory: RefCell<[Reservation; 2]>,
}

pub(crate) fn prepare<T: Send + Sync + 'static>(
    memory_bytes: usize,
    function: impl FnOnce() -> T + Send + Sync + 'static,
) -> (Prepared, PendingOutput<T>) {
    let slot = Rc::new(OutputSlot::default());
    let function: Function = Box::new(move || Box::new(function()));
    let prepared = Prepared { function, memory_bytes: memory_bytes as u64, slot: slot.clone() };
    (prepared, PendingOutput { slot, output: PhantomData })
}

impl<T: 'static> PendingOutput<T> {
    pub(crate) fn take(self) -> T {
        *self.slot.output.take().expect("it has ended").downcast().expect("its function has this type")
    }
}

/// Who waits for a computation.
#[derive(Clone, Copy)]
enum Waiter {
    Task,
    Script(ConnectionId),
}

/// The computations that were handed off.
#[derive(Default)]
pub(super) struct Computations {
    /// `None`: the backend takes none now.
    input_bytes_min: Option<u32>,
    /// The share of `--memory`, if there is a budget.
    pub(super) memory_bytes_max: Option<u64>,
    memory: Account,
    untaken: VecDeque<Computation>,
    running: OrderedMap<EffectId, (Waiter, Rc<OutputSlot>)>,
}

impl Io {
    pub(crate) fn hand_off_computations(&self, input_bytes_min: Option<u32>) {
        self.shared.borrow_mut().computations.input_bytes_min = input_bytes_min;
    }

    #[inline]
    pub(crate) fn compute_room(&self) -> ComputeRoom {
        let computations = &self.shared.borrow().computations;
        let Some(input_bytes_min) = computations.input_bytes_min else { return ComputeRoom::default() };
        let limit = computations.memory_bytes_max.unwrap_or(u64::MAX).min(MEMORY_BYTES_MAX);
        ComputeRoom { input_bytes_min, memory_bytes: limit.saturating_sub(computations.memory.bytes()) as u32 }
    }

    /// Has another thread run a function that [`Io::compute_room`] admits. The task goes on in a turn of its own.
    pub(crate) async fn compute<T: Send + Sync + 'static>(
        &self,
        memory_bytes: usize,
        function: impl FnOnce() -> T + Send + Sync + 'static,
    ) -> T {
        let (prepared, pending_output) = prepare(memory_bytes, function);
        let id = self.park();
        self.hand_off(id, Waiter::Task, prepared);
        // This is no effect, and can't fail.
        let _ = self.wait(id).await;
        pending_output.take()
    }

    pub(crate) fn compute_for_script(&self, connection: ConnectionId, prepared: Prepared) {
        self.hand_off(EffectId(self.unique()), Waiter::Script(connection), prepared);
    }

    fn hand_off(&self, id: EffectId, waiter: Waiter, Prepared { function, memory_bytes, slot }: Prepared) {
        let shared = &mut *self.shared.borrow_mut();
        for (part, account) in slot.memory.borrow_mut().iter_mut().zip([&shared.buffers, &shared.computations.memory]) {
            part.join(account);
            part.set(memory_bytes);
        }
        shared.computations.running.insert(id, (waiter, slot));
        shared.computations.untaken.push_back(Computation { id, function });
    }

    pub(crate) fn take_computation(&self) -> Option<Computation> {
        self.shared.borrow_mut().computations.untaken.pop_front()
    }

    /// Takes a result. Returns the connection if it is that of a script.
    pub(crate) fn computed(&self, Computed { id, output }: Computed) -> Option<ConnectionId> {
        let (waiter, slot) = self.shared.borrow_mut().computations.running.remove(&id)?;
        slot.output.set(Some(output));
        match waiter {
            Waiter::Script(connection) => Some(connection),
            Waiter::Task => {
                self.unpark(id);
                None
            }
        }
    }
}
