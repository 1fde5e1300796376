//! `plimsoll-sim`: runs the broker on a simulated disk that loses power, and checks that it keeps its promises.
#![forbid(unsafe_code)]

mod cli;

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> std::process::ExitCode {
    cli::main()
}
