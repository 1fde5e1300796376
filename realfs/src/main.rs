//! The `plimsoll` command.

#[cfg(feature = "inject")]
compile_error!("the feature `inject` is for tests: build --bin plimsoll-inject with it, never this program");

fn main() {
    std::process::exit(plimsoll::cli::run(std::env::args_os()));
}
