//! The command and the health check of the image `plimsoll`, outside a container. `tests/long/release` runs the image.

use plimsoll_tests::broker::{Broker, binary, lasting_port};
use plimsoll_tests::workspace;
use std::fs;
use std::process::{Command, Stdio};

struct Container {
    volume: tempfile::TempDir,
    port: u16,
    variables: Vec<(&'static str, &'static str)>,
}

impl Container {
    fn new(variables: &[(&'static str, &'static str)]) -> Container {
        Container { volume: tempfile::tempdir().unwrap(), port: lasting_port(), variables: variables.to_vec() }
    }

    /// The command of the Containerfile's line that begins like this.
    fn command(&self, instruction: &str) -> Command {
        let file = fs::read_to_string(workspace().join("realfs/package/Containerfile")).unwrap();
        let line = file.lines().find_map(|line| line.strip_prefix(instruction)).unwrap();
        let line = line.replace("7717", &self.port.to_string()).replace("7718", "0").replace("/data/", "");
        let words: Vec<String> = serde_json::from_str(&line).unwrap();
        let mut command = Command::new(binary());
        command.args(words.iter().filter(|word| *word != "/plimsoll")).envs(self.variables.clone());
        command.current_dir(&self.volume).stdin(Stdio::null());
        command
    }

    fn assert_healthy_only_while_it_serves(&self) {
        let check = || self.command("HEALTHCHECK CMD ").output().unwrap();
        let broker = Broker::spawn(self.command("CMD "));
        assert!(check().status.success(), "{:?}", check());
        assert!(broker.stop().success());
        assert!(!check().status.success());
    }
}

#[test]
fn the_image_asks_for_users_or_for_one_variable() {
    let container = Container::new(&[]);
    let (mut command, errors) = (container.command("CMD "), container.volume.path().join("errors"));
    command.stderr(fs::File::create(&errors).unwrap());
    assert_eq!(Broker::launch(command, None).wait().code(), Some(2));
    let said = fs::read_to_string(errors).unwrap();
    assert!(said.contains("PLIMSOLL_USERS") && said.contains("PLIMSOLL_INSECURE=on"), "{said}");
    Container::new(&[("PLIMSOLL_INSECURE", "on")]).assert_healthy_only_while_it_serves();
}

#[test]
fn the_health_check_works_with_users_and_with_tls() {
    let (insecure, users) = (("PLIMSOLL_INSECURE", "on"), ("PLIMSOLL_USERS", "users"));
    let (certificate, key) = (("PLIMSOLL_TLS_CERT", "cert.pem"), ("PLIMSOLL_TLS_KEY", "key.pem"));
    // For commands that the operator runs in the container.
    let (ca, client_ca) = (("PLIMSOLL_CA", "cert.pem"), ("PLIMSOLL_TLS_CLIENT_CA", "cert.pem"));
    let made = rcgen::generate_simple_self_signed(["plimsoll".to_owned()]).unwrap();
    for variables in [
        &[users, certificate, key][..],
        &[users, certificate, key, ca, client_ca],
        &[insecure, users],
        &[insecure, certificate, key],
    ] {
        let container = Container::new(variables);
        let write = |name: &str, text: &str| fs::write(container.volume.path().join(name), text).unwrap();
        write("users", "# nobody\n");
        write("cert.pem", &made.cert.pem());
        write("key.pem", &made.signing_key.serialize_pem());
        container.assert_healthy_only_while_it_serves();
    }
}
