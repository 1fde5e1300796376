//! The `plimsoll` command.

#[cfg(feature = "inject")]
compile_error!("the feature `inject` is for tests: build --bin plimsoll-inject with it, never this program");

fn main() {
    keep_freed_memory();
    std::process::exit(plimsoll::cli::run(std::env::args_os()));
}

/// glibc returns free memory to the system once there is twice as much as the largest block that was freed (mallopt(3)). A fetch needs
/// several buffers of 1 MiB, so each one would fault all their pages in again. A block that is never touched raises that limit.
fn keep_freed_memory() {
    const BLOCK_BYTES: usize = 4 << 20;
    drop(std::hint::black_box(Vec::<u8>::with_capacity(BLOCK_BYTES)));
}
