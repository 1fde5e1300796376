//! Programs that were written against released libraries. If one of them stops compiling, change the library and not the program.

mod at_0722fae;
mod at_2dcbd70;
mod at_fc89cb9;

use std::io::{BufRead, BufReader};
use std::process::{Child, Command, Stdio};

struct Running(Child);

impl Drop for Running {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// Runs a program with the address of a new broker.
fn with_broker<E: std::fmt::Debug>(program: impl FnOnce(&str) -> Result<(), E>) {
    let data = tempfile::tempdir().unwrap();
    let mut command = Command::new(env!("CARGO_BIN_EXE_plimsoll"));
    command.args(["serve", "--listen", "127.0.0.1:0", "--http", "off", "--data"]).arg(data.path().join("data"));
    let mut broker = Running(command.stdout(Stdio::piped()).spawn().unwrap());
    let mut lines = BufReader::new(broker.0.stdout.take().unwrap()).lines().map_while(Result::ok);
    let ready = lines.find(|line| line.starts_with("READY ")).expect("it starts");
    program(ready.split(' ').find_map(|word| word.strip_prefix("address=")).unwrap()).unwrap();
}
