//! Turns a panic into a finding.

use std::cell::Cell;
use std::panic::{AssertUnwindSafe, PanicHookInfo, catch_unwind};

thread_local! {
    static IS_CATCHING: Cell<bool> = const { Cell::new(false) };
    static PLACE: Cell<String> = const { Cell::new(String::new()) };
}

/// The error says where `work` has panicked, and why.
pub(crate) fn catch<T>(work: impl FnOnce() -> T) -> Result<T, String> {
    IS_CATCHING.set(true);
    let result = catch_unwind(AssertUnwindSafe(work));
    IS_CATCHING.set(false);
    result.map_err(|panic| {
        let words = panic.downcast_ref::<String>().map(String::as_str).or(panic.downcast_ref::<&str>().copied());
        format!("panicked at {}: {}", PLACE.take(), words.unwrap_or("without a message"))
    })
}

/// For a panic hook: whether [`catch`] will report this panic. If so, its file and line are kept for that.
pub(crate) fn record_panic(info: &PanicHookInfo<'_>) -> bool {
    let is_catching = IS_CATCHING.get();
    if is_catching {
        PLACE.set(info.location().map_or_else(String::new, |place| format!("{}:{}", place.file(), place.line())));
    }
    is_catching
}
