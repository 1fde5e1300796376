//! Finds variables that look like Plimsoll's, and that nothing reads.

use super::settings;
use std::collections::BTreeSet;
use std::env;

const PREFIX: &str = "PLIMSOLL_";
/// Those that a shell's completion sets, and those that a worker's command gets.
const NO_SETTINGS: [&str; 10] =
    ["COMPLETE", "DELIVERIES", "GROUP", "ID", "KEY", "OFFSET", "OMITTED", "PARTITION", "POSITION", "TIME_MS"];
/// How the names of a worker's other variables begin, and those with which the project's tests run the program.
const BEGINNINGS: [&str; 12] = [
    "TOPIC",
    "HEADER_",
    "RUN_",
    "BIN",
    "INJECT",
    "SIM",
    "TEST_",
    "EMPTY_VALUES",
    "EVIDENCE",
    "PICTURES",
    "SAMPLE_STEP",
    "SEED_FACTOR",
];
/// Below this similarity a name is no slip of the pen.
const NEAR: f64 = 0.9;

/// A variable that nothing reads.
pub(super) struct Unknown {
    name: String,
    nearest: String,
    similarity: f64,
}

impl Unknown {
    /// Other variables may well be meant for the user's own programs.
    pub(super) fn is_near_miss(&self) -> bool {
        self.similarity >= NEAR
    }

    pub(super) fn message(&self) -> String {
        format!(
            "the variable {PREFIX}{} is unknown, and has no effect; the nearest name is {PREFIX}{}",
            self.name, self.nearest
        )
    }
}

/// Those of this process.
pub(super) fn unknown() -> Vec<Unknown> {
    let text = |text: std::ffi::OsString| text.to_string_lossy().into_owned();
    unknown_among(env::vars_os().map(|(name, value)| (text(name), text(value))))
}

fn unknown_among(variables: impl Iterator<Item = (String, String)>) -> Vec<Unknown> {
    let mut names = BTreeSet::new();
    for (variable, value) in variables {
        let Some(name) = variable.strip_prefix(PREFIX) else { continue };
        let is_own = NO_SETTINGS.contains(&name) || BEGINNINGS.iter().any(|beginning| name.starts_with(beginning));
        if !is_own && !is_of_kubernetes(&variable, &value) {
            names.insert(name.to_owned());
        }
    }
    // Most commands have none, and need not describe the whole command line again.
    if names.is_empty() {
        return Vec::new();
    }
    let mut known = BTreeSet::from(["PASSWORD".to_owned()]);
    known.extend(settings::variables().filter_map(|variable| variable.strip_prefix(PREFIX).map(String::from)));
    add_variables(&super::command(), &mut known);
    let mut unknown = Vec::new();
    for name in names.difference(&known) {
        let similar = known.iter().map(|other| (strsim::jaro_winkler(&name.to_uppercase(), other), other));
        let (similarity, nearest) = similar.max_by(|one, other| one.0.total_cmp(&other.0)).expect("some are known");
        unknown.push(Unknown { name: name.clone(), nearest: nearest.clone(), similarity });
    }
    unknown
}

fn add_variables(command: &clap::Command, known: &mut BTreeSet<String>) {
    let variables = command.get_arguments().filter_map(|argument| argument.get_env()?.to_str());
    known.extend(variables.filter_map(|variable| variable.strip_prefix(PREFIX)).map(String::from));
    for inner in command.get_subcommands() {
        add_variables(inner, known);
    }
}

/// Kubernetes describes each service to each pod, also one that is called `plimsoll` or `plimsoll-standby`.
fn is_of_kubernetes(variable: &str, value: &str) -> bool {
    let has_port_number = variable.split("_PORT_").skip(1).any(|rest| rest.starts_with(|c: char| c.is_ascii_digit()));
    let is_link = variable.ends_with("_PORT") && value.contains("://");
    has_port_number || is_link || variable.ends_with("_SERVICE_HOST") || variable.contains("_SERVICE_PORT")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn nearest(variables: &str) -> Vec<String> {
        let pairs = variables.split_whitespace().map(|pair| pair.split_once('=').unwrap());
        let unknown = unknown_among(pairs.map(|(name, value)| (format!("{PREFIX}{name}"), value.into())));
        unknown.into_iter().map(|it| it.nearest).collect()
    }

    #[test]
    fn a_wrong_name_gets_the_nearest_one() {
        assert_eq!(nearest("ADRESS=x DATA_DIR=x retain_age=1"), ["ADDRESS", "DATA", "RETAIN_AGE"]);
        assert_eq!(nearest("PORT=7717").len(), 1);
        assert_eq!(nearest("DATA=x CONFIG=x CA=x PASSWORD=x HEADER_a=x TOPIC=x").len(), 0);
    }

    #[test]
    fn the_variables_of_a_kubernetes_service_are_no_mistake() {
        let variables = "SERVICE_HOST=10.0.0.1 SERVICE_PORT=7717 SERVICE_PORT_HTTP=7718 PORT=tcp://10.0.0.1:7717 \
            PORT_7717_TCP=tcp://10.0.0.1:7717 PORT_7717_TCP_ADDR=10.0.0.1 STANDBY_SERVICE_HOST=10.0.0.2";
        assert_eq!(nearest(variables).len(), 0);
    }
}
