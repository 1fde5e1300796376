//! The job libraries against the real program: one list of scenarios for all workers, and each library's own checks.

use plimsoll_tests::broker::{binary, injecting_binary, tool};
use plimsoll_tests::{assert_declared, workspace};
use std::path::Path;
use std::process::Command;

fn script(path: &str, program: &Path) -> Command {
    let mut command = plimsoll_tests::command(workspace().join(path));
    command.env("PLIMSOLL_BIN", program);
    command
}

fn succeeds(command: &mut Command) {
    let output = command.output().expect("the script can be started");
    let (printed, errors) = (String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr));
    assert!(output.status.success(), "{printed}{errors}");
}

fn scenarios(worker: &str) -> Command {
    assert_declared(&["python3", "mount"]);
    // Only the program for tests is built with object stores, which a pair needs.
    let mut command = script("tests/workers/run", injecting_binary());
    command.arg(worker);
    command
}

#[test]
fn p15_scenarios_with_rust() {
    succeeds(scenarios("Rust").env("PLIMSOLL_TEST_RUST_WORKER", tool("scenario-worker")));
}

#[test]
fn p15_scenarios_with_python_threads() {
    succeeds(&mut scenarios("PythonThreads"));
}

#[test]
fn p15_scenarios_with_python_tasks() {
    succeeds(&mut scenarios("PythonTasks"));
}

#[test]
fn p15_scenarios_with_typescript() {
    succeeds(&mut scenarios("Typescript"));
}

#[test]
fn the_example_applications_finish_through_kills() {
    succeeds(&mut script("tests/workers/examples", binary()));
}

#[test]
fn the_typescript_library_passes_its_checks_and_installs_from_its_file() {
    succeeds(&mut script("realfs/client/typescript/check", binary()));
}

#[test]
fn the_python_library_works_with_opentelemetry_and_the_broker_for_tests() {
    let packages = tempfile::tempdir().unwrap();
    let install = ["-m", "pip", "install", "--quiet", "opentelemetry-api", "--target"];
    succeeds(plimsoll_tests::command("python3").args(install).arg(packages.path()));
    let path = std::env::join_paths([packages.path(), &workspace().join("realfs/package/wheel")]).unwrap();
    let mut tests = plimsoll_tests::command("python3");
    tests.args(["-B", "-m", "unittest", "tests.with_packages"]).current_dir(workspace().join("realfs/client/python"));
    succeeds(tests.env("PYTHONPATH", path).env("PLIMSOLL_BIN", binary()));
}
