//! The settings of `serve`: one list, from which flags, environment, file and `config show` are made.
//!
//! Most settings are rows of the core's tables and need nothing here. What only this process needs, such as paths and addresses, is a
//! field of [`ProcessOptions`], with its default and its row below.
//!
//! A flag goes before the environment, the environment before the file, the file before the default.

use super::topic_settings::{self, Flag};
use super::values;
use crate::server::{
    AdvertisedListener, HttpAddress, LogFormat, ProcessOptions, ReloadedSettings, is_address, parse_advertised,
};
use crate::text;
use clap::{Arg, ArgAction, ArgMatches, Command};
use plimsoll_core::config::{AtReload, ROWS, Row};
use plimsoll_core::copies::Needed;
use plimsoll_core::settings::Unit;
use std::ops::RangeInclusive;
use std::path::{Path, PathBuf};
use std::sync::LazyLock;
use std::{env, fmt};
use toml::de::{DeTable, DeValue};

/// One thing that `serve` can be told.
pub(crate) struct Setting {
    /// The flag without its dashes, and the key in the file.
    pub(crate) name: &'static str,
    /// The heading in `--help` below which it stands.
    heading: &'static str,
    /// What stands for a value in `--help`.
    placeholder: String,
    help: &'static str,
    /// May be given several times.
    several: bool,
    pub(crate) at_reload: AtReload,
    show: Box<dyn Fn(&ProcessOptions) -> String + Send + Sync>,
    set: Box<Set>,
}

/// Reads a value. An error is half a sentence that says what the value must be.
type Set = dyn Fn(&mut ProcessOptions, &str) -> Result<(), String> + Send + Sync;

/// In the order of `--help`.
static SETTINGS: LazyLock<Vec<Setting>> = LazyLock::new(|| {
    let of_process = of_process().into_iter();
    let for_all_topics = topic_settings::flags().filter(|flag| flag.rows[0].has_broker_default());
    of_process.chain(ROWS.iter().map(of_broker)).chain(for_all_topics.map(of_topics)).collect()
});

/// The data directory, if nothing else is said.
pub(crate) const DATA: &str = "plimsoll-data";

/// A standby takes over by itself, and must not read for long before it serves.
const DEFAULTS_IN_PAIR: [(&str, &str); 2] = [("takeover-after", "4s"), ("check-before-ready", "64MiB")];

const USE_PAIR: &str = "give both machines --pair URL, in place of --copy URL and --from";

fn defaults() -> ProcessOptions {
    ProcessOptions {
        data: DATA.into(),
        copies: Vec::new(),
        store: None,
        from: None,
        takeover_after_ms: 0,
        copies_needed: Needed::default(),
        listen: vec!["127.0.0.1:7717".into()],
        insecure: false,
        users: None,
        tls_certificate: None,
        tls_key: None,
        tls_client_authorities: None,
        http: HttpAddress::default(),
        log: LogFormat::Text,
        disk_threads: 16,
        config: Default::default(),
        http_allowed: Default::default(),
        advertise: None,
        advertised_listeners: Vec::new(),
        require_data: false,
        pair: None,
        pair_listen: None,
        pair_founder: None,
        allows_tls_12: false,
        trusts_common_name: false,
    }
}

/// What the broker does not know: paths, addresses, threads.
fn of_process() -> [Setting; 24] {
    [
        text(
            "data",
            "DIR",
            "Directory of the messages. It is created if it does not exist; its parent must exist",
            |options| options.data.display().to_string(),
            |options, text| {
                options.data = text.into();
                if text.is_empty() { Err("must be a directory".into()) } else { Ok(()) }
            },
        ),
        Setting {
            several: true,
            ..text(
                "copy",
                "DIR|URL",
                "Directory on another disk that gets the same data, or an object store: s3://bucket/prefix, or file:///directory. Can be given several \
                 times. Then a publish can ask for REPLICATED, and a start serves from a copy if a disk is lost",
                |options| {
                    let copies =
                        options.copies.iter().map(|copy| copy.display().to_string()).chain(options.store.clone());
                    let copies: Vec<String> = copies.collect();
                    if copies.is_empty() { "off".to_owned() } else { copies.join(",") }
                },
                |options, text| {
                    let copies = text.split(',').map(str::trim).filter(|copy| *copy != "off");
                    let (mut stores, directories): (Vec<&str>, Vec<&str>) = copies.partition(|copy| is_address(copy));
                    options.copies = directories.iter().map(PathBuf::from).collect();
                    options.store = stores.pop().map(str::to_owned);
                    match directories.contains(&"") || !stores.is_empty() {
                        true => Err("must be directories, and at most one object store".into()),
                        false => Ok(()),
                    }
                },
            )
        },
        number(
            "require-data",
            "Refuse to start if no directory has data, also on a new disk or in a container. Without it, a start is \
             refused only if a volume is missing that had the data",
            (Unit::Words(&["off", "on"]), 0..=1),
            |options| options.require_data.into(),
            |options, number| options.require_data = number == 1,
        ),
        text(
            "pair",
            "URL",
            "Object store of two machines that look after each other. Give both the same settings: one serves, and the \
             other takes over when that fails or stops. Other defaults then are --takeover-after 4s and \
             --check-before-ready 64MiB",
            |options| options.pair.clone().unwrap_or_else(|| "off".to_owned()),
            |options, text| {
                options.pair = store_address(text)?;
                Ok(())
            },
        ),
        text(
            "pair-listen",
            "auto|ADDR",
            "With --pair: the host:port for the other machine. `auto`: that of --listen, two ports higher",
            |options| options.pair_listen.as_deref().unwrap_or("auto").to_owned(),
            |options, text| {
                options.pair_listen = (text != "auto").then(|| text.to_owned());
                if text == "auto" || text.contains(':') { Ok(()) } else { Err("must be auto or host:port".into()) }
            },
        ),
        text(
            "pair-founder",
            "any|ADDR",
            "With --pair: only the machine whose --advertise is this may begin a new broker. The other one waits while \
             it and the store are empty",
            |options| options.pair_founder.as_deref().unwrap_or("any").to_owned(),
            |options, text| {
                options.pair_founder = (text != "any").then(|| text.to_owned());
                if text == "any" || text.contains(':') { Ok(()) } else { Err("must be any or host:port".into()) }
            },
        ),
        text(
            "from",
            "URL",
            "Object store from which to take over if --data has no messages yet: with everything that was answered REPLICATED. The broker that \
             used it halts. From then on it is a copy of this broker",
            |options| options.from.clone().unwrap_or_else(|| "off".to_owned()),
            |options, text| {
                options.from = store_address(text)?;
                Ok(())
            },
        ),
        number(
            "takeover-after",
            "With --pair: take over when the primary was silent for so long",
            (Unit::Or("off", &Unit::Milliseconds), 0..=86_400_000),
            |options| options.takeover_after_ms,
            |options, number| options.takeover_after_ms = number,
        ),
        text(
            "copies-needed",
            "majority|all|N",
            "How many directories, --data and its copies, must have a message before it is answered REPLICATED",
            |options| match options.copies_needed {
                Needed::Majority => "majority".to_owned(),
                Needed::All => "all".to_owned(),
                Needed::Number(number) => number.to_string(),
            },
            |options, text| {
                options.copies_needed = match (text, text.parse()) {
                    ("majority", _) => Needed::Majority,
                    ("all", _) => Needed::All,
                    (_, Ok(number)) if number > 0 => Needed::Number(number),
                    _ => return Err("must be majority, all or a number".into()),
                };
                Ok(())
            },
        ),
        Setting {
            several: true,
            ..text(
                "listen",
                "ADDR",
                "Address to listen on: host:port, or unix:/path. Can be given several times. With port 0 the system chooses a \
                 free port, and the line READY names it. An address that other machines can reach needs --users and --tls-cert",
                |options| options.listen.join(","),
                |options, text| {
                    options.listen = text.split(',').map(|address| address.trim().to_owned()).collect();
                    if options.listen.iter().any(String::is_empty) {
                        Err("must be host:port or unix:/path".into())
                    } else {
                        Ok(())
                    }
                },
            )
        },
        text(
            "advertise",
            "auto|ADDR",
            "The host:port under which Kafka's clients reach the broker, if a port mapping or a proxy is between them. `auto`: the \
             address that each has connected to, or with TLS the name that it has asked for",
            |options| options.advertise.as_deref().unwrap_or("auto").to_owned(),
            |options, text| {
                options.advertise = parse_advertised(text)?;
                Ok(())
            },
        ),
        Setting {
            several: true,
            at_reload: AtReload::Applied,
            ..text(
                "advertise-listener",
                "PORT=ADDR|off",
                "As --advertise, for the clients of one listener: 29092=localhost:29092. PORT can also be a whole \
                 value of --listen. Can be given several times",
                |options| match &options.advertised_listeners[..] {
                    [] => "off".to_owned(),
                    values => Vec::from_iter(values.iter().map(AdvertisedListener::to_string)).join(","),
                },
                |options, text| {
                    options.advertised_listeners = AdvertisedListener::parse_list(text)?;
                    Ok(())
                },
            )
        },
        path(
            "users",
            "File of users and their rights, which `plimsoll user` writes. Without it everybody may do everything. Read again at \
             SIGHUP",
            |options| &mut options.users,
            |options| &options.users,
        ),
        path(
            "tls-cert",
            "File with the certificate for TLS (PEM). Then every TCP connection is encrypted, except HTTP on \
             loopback. Read again when it changes",
            |options| &mut options.tls_certificate,
            |options| &options.tls_certificate,
        ),
        path(
            "tls-key",
            "File with the key of the certificate (PEM)",
            |options| &mut options.tls_key,
            |options| &options.tls_key,
        ),
        path(
            "tls-client-ca",
            "File with the certificates that sign those of clients (PEM). Then every client needs one, and is the user whose name \
             its certificate has",
            |options| &mut options.tls_client_authorities,
            |options| &options.tls_client_authorities,
        ),
        number(
            "tls-common-name",
            "With --tls-client-ca: the CN of a client's certificate names its user, if its DNS name does not. Turn it \
             on only if those CAs check the CN",
            (Unit::Words(&["off", "on"]), 0..=1),
            |options| options.trusts_common_name.into(),
            |options, number| options.trusts_common_name = number == 1,
        ),
        number(
            "tls-min-version",
            "The oldest version of TLS that clients may use",
            (Unit::Words(&["1.3", "1.2"]), 0..=1),
            |options| options.allows_tls_12.into(),
            |options, number| options.allows_tls_12 = number == 1,
        ),
        number(
            "insecure",
            "Listen also where everybody on the network can read and change messages",
            (Unit::Words(&["off", "on"]), 0..=1),
            |options| options.insecure.into(),
            |options, number| options.insecure = number == 1,
        ),
        text(
            "http",
            "off|ADDR",
            "Address of the web page, and of /metrics, /healthz, /readyz and /status.json for monitoring. An address \
             that other machines can reach needs --users and --tls-cert, and serves HTTPS",
            |options| options.http.text().unwrap_or("off").to_owned(),
            |options, text| {
                options.http = match text {
                    "off" => HttpAddress::Off,
                    address if address.contains(':') => HttpAddress::At(address.to_owned()),
                    _ => return Err("must be off or host:port".into()),
                };
                Ok(())
            },
        ),
        list(
            "http-allow-host",
            "NAME",
            "Host name under which the web page and the API are also served, such as that of a TLS proxy. Can be given several times",
            |options| &options.http_allowed.hosts,
            |options, text| options.http_allowed.set_hosts(text),
        ),
        list(
            "http-allow-origin",
            "ORIGIN",
            "Web site whose scripts may use the API (CORS), such as https://shop.example.com. Can be given several times",
            |options| &options.http_allowed.origins,
            |options, text| options.http_allowed.set_origins(text),
        ),
        number(
            "log",
            "Format of the lines on standard output: text, or one JSON object a line",
            (Unit::Words(&["text", "json"]), 0..=1),
            |options| options.log as u64,
            |options, number| options.log = [LogFormat::Text, LogFormat::Json][number as usize],
        ),
        number(
            "disk-threads",
            "Threads that wait for the disk. This is also the number of topics that can be forced at the same time",
            (Unit::Count, 1..=64),
            |options| options.disk_threads as u64,
            |options, number| options.disk_threads = number as usize,
        ),
    ]
}

/// `None` is `off`.
fn store_address(text: &str) -> Result<Option<String>, String> {
    match text {
        "off" => Ok(None),
        _ if is_address(text) => Ok(Some(text.to_owned())),
        _ => Err("must be an object store: s3://bucket/prefix, or file:///directory".into()),
    }
}

fn text(
    name: &'static str,
    placeholder: &str,
    help: &'static str,
    show: impl Fn(&ProcessOptions) -> String + Send + Sync + 'static,
    set: impl Fn(&mut ProcessOptions, &str) -> Result<(), String> + Send + Sync + 'static,
) -> Setting {
    Setting {
        name,
        heading: "Process",
        placeholder: placeholder.into(),
        help,
        several: false,
        at_reload: AtReload::NeedsRestart("it is used only at the start"),
        show: Box::new(show),
        set: Box::new(set),
    }
}

/// Several values, or `off`.
fn list(
    name: &'static str,
    placeholder: &str,
    help: &'static str,
    get: fn(&ProcessOptions) -> &Vec<String>,
    set: fn(&mut ProcessOptions, &str) -> Result<(), String>,
) -> Setting {
    let show = move |options: &ProcessOptions| match &get(options)[..] {
        [] => "off".to_owned(),
        values => values.join(","),
    };
    Setting { several: true, ..text(name, placeholder, help, show, set) }
}

/// The path of a file, or `off`.
fn path(
    name: &'static str,
    help: &'static str,
    field: impl Fn(&mut ProcessOptions) -> &mut Option<PathBuf> + Send + Sync + 'static,
    get: impl Fn(&ProcessOptions) -> &Option<PathBuf> + Send + Sync + 'static,
) -> Setting {
    let show = move |options: &ProcessOptions| match get(options) {
        Some(path) => path.display().to_string(),
        None => "off".to_owned(),
    };
    text(name, "FILE|off", help, show, move |options, text| {
        *field(options) = (text != "off").then(|| text.into());
        Ok(())
    })
}

fn number(
    name: &'static str,
    help: &'static str,
    (unit, range): (Unit, RangeInclusive<u64>),
    get: impl Fn(&ProcessOptions) -> u64 + Send + Sync + 'static,
    set: impl Fn(&mut ProcessOptions, u64) + Send + Sync + 'static,
) -> Setting {
    let show = move |options: &ProcessOptions| unit.show(get(options));
    text(name, &values::placeholder(unit), help, show, move |options, text| {
        values::number(unit, &range, text).map(|number| set(options, number))
    })
}

fn of_broker(row: &'static Row) -> Setting {
    let get = |options: &ProcessOptions| (row.get)(&options.config);
    let set = |options: &mut ProcessOptions, number| (row.set)(&mut options.config, number);
    Setting {
        heading: row.heading,
        at_reload: row.at_reload,
        ..number(row.name, row.help, (row.unit, row.range.clone()), get, set)
    }
}

/// What holds for topics that have no value of their own.
fn of_topics(flag: Flag) -> Setting {
    let show = move |options: &ProcessOptions| {
        flag.show(|setting| options.config.topic_defaults.get(setting).unwrap_or(setting.definition().default))
    };
    let set = move |options: &mut ProcessOptions, text: &str| flag.set(&mut options.config.topic_defaults, text);
    Setting {
        heading: "Defaults for topics",
        at_reload: AtReload::Applied,
        ..text(flag.name, &flag.placeholder(), flag.help(), show, set)
    }
}

/// Where a value comes from.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Origin {
    Default,
    File { path: PathBuf, line: usize },
    Environment(String),
    Flag(&'static str),
}

impl fmt::Display for Origin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Origin::Default => f.write_str("default"),
            Origin::File { path, line } => write!(f, "{}:{line}", path.display()),
            Origin::Environment(variable) => f.write_str(variable),
            Origin::Flag(name) => write!(f, "--{name}"),
        }
    }
}

impl Origin {
    /// The start of a sentence about the value.
    fn subject(&self, name: &str) -> String {
        match self {
            Origin::Default => name.to_owned(),
            Origin::Flag(name) => format!("--{name}"),
            _ => format!("{self}: {name}"),
        }
    }
}

/// What the command line says.
#[derive(Clone, Debug, Default)]
pub(crate) struct CommandLineSettings {
    file: Option<PathBuf>,
    flags: Vec<(&'static str, String)>,
}

impl clap::Args for CommandLineSettings {
    fn augment_args(command: Command) -> Command {
        let file = Arg::new("config")
            .long("config")
            .value_name("FILE")
            .env("PLIMSOLL_CONFIG")
            .value_parser(clap::value_parser!(PathBuf))
            .help("Read settings from this file: `name = value` lines (TOML), named as the flags");
        command.arg(file).args(SETTINGS.iter().map(argument))
    }

    fn augment_args_for_update(command: Command) -> Command {
        CommandLineSettings::augment_args(command)
    }
}

/// The settings that most people need. `-h` shows only these, and `--help` all.
const COMMON: [&str; 12] = [
    "data",
    "copy",
    "pair",
    "listen",
    "advertise",
    "users",
    "tls-cert",
    "tls-key",
    "http",
    "memory",
    "retain-age",
    "retain-consumed",
];

fn argument(setting: &'static Setting) -> Arg {
    let arg = Arg::new(setting.name)
        .long(setting.name)
        .value_name(&setting.placeholder)
        .help_heading(setting.heading)
        .hide_short_help(!COMMON.contains(&setting.name))
        .help(format!("{} [default: {}]", setting.help.trim_end_matches('.'), (setting.show)(&defaults())))
        .action(if setting.several { ArgAction::Append } else { ArgAction::Set });
    match &setting.placeholder[..] {
        // `--auto-create` alone is enough.
        "off|on" | "off|on|streams" => arg.num_args(0..=1).default_missing_value("on"),
        _ => arg,
    }
}

impl clap::FromArgMatches for CommandLineSettings {
    fn from_arg_matches(matches: &ArgMatches) -> Result<CommandLineSettings, clap::Error> {
        let mut given = CommandLineSettings::default();
        given.update_from_arg_matches(matches)?;
        Ok(given)
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        self.file = matches.get_one::<PathBuf>("config").cloned();
        self.flags.clear();
        for setting in SETTINGS.iter() {
            let Some(texts) = matches.get_many::<String>(setting.name) else { continue };
            self.flags.push((setting.name, texts.map(String::as_str).collect::<Vec<_>>().join(",")));
        }
        Ok(())
    }
}

/// `PLIMSOLL_SEGMENT_BYTES` for `segment-bytes`.
fn variable(name: &str) -> String {
    format!("PLIMSOLL_{}", name.replace('-', "_").to_uppercase())
}

/// Those of all settings.
pub(super) fn variables() -> impl Iterator<Item = String> {
    SETTINGS.iter().map(|setting| variable(setting.name))
}

/// Every setting with its value and where that comes from.
pub(crate) struct ResolvedSettings {
    pub(crate) options: ProcessOptions,
    origins: Vec<Origin>,
}

impl ResolvedSettings {
    /// Every setting with its value and its origin, in the order of `--help`.
    pub(crate) fn rows(&self) -> impl Iterator<Item = (&'static Setting, String, &Origin)> {
        SETTINGS.iter().zip(&self.origins).map(|(setting, origin)| (setting, (setting.show)(&self.options), origin))
    }

    fn is_given(&self, name: &str) -> bool {
        self.rows().any(|(setting, _, origin)| setting.name == name && *origin != Origin::Default)
    }

    fn set(&mut self, name: &str, text: &str, origin: Origin) -> Result<(), String> {
        let Some(at) = SETTINGS.iter().position(|setting| setting.name == name) else {
            let plain = |name: &str| name.replace(['-', '_', '.'], "").to_lowercase();
            let meant = SETTINGS.iter().find(|setting| plain(setting.name) == plain(name));
            let advice = match meant {
                Some(setting) => format!("it is called {}", setting.name),
                None if name == "standby" => USE_PAIR.into(),
                None => "`plimsoll config show` lists them".into(),
            };
            return Err(format!("{origin}: there is no setting {name}; {advice}"));
        };
        (SETTINGS[at].set)(&mut self.options, text).map_err(|must| {
            format!("{} {must}, not {}", origin.subject(name), if text.is_empty() { "empty" } else { text })
        })?;
        self.origins[at] = origin;
        Ok(())
    }

    /// Checks that the values go together. Each sentence about a mistake begins with the name of a setting.
    fn validate(&self) -> Result<(), String> {
        let ProcessOptions { config, advertised_listeners, listen, .. } = &self.options;
        let of_listeners = AdvertisedListener::check_all(advertised_listeners, listen);
        config.validate().and(of_listeners.map_err(|why| format!("advertise-listener {why}"))).map_err(|message| {
            let (name, why) = message.split_once(' ').unwrap_or_default();
            let origin = SETTINGS.iter().position(|setting| setting.name == name).map(|at| &self.origins[at]);
            format!("{} {why}", origin.unwrap_or(&Origin::Default).subject(name))
        })
    }
}

/// Puts everything together.
///
/// # Errors
/// One line: where, which setting, what is wrong with it.
pub(crate) fn resolve(given: &CommandLineSettings) -> Result<ResolvedSettings, String> {
    // An unknown variable has no effect. Without this one, `--from` would take over from a broker that serves.
    if env::var_os(variable("standby")).is_some_and(|value| value != "off") {
        return Err(format!("{}: there is no setting standby; {USE_PAIR}", variable("standby")));
    }
    let mut resolved = ResolvedSettings { options: defaults(), origins: vec![Origin::Default; SETTINGS.len()] };
    if let Some(path) = &given.file {
        let text = text::read_file(path, text::SMALL_FILE_BYTES_MAX)
            .map_err(|error| format!("the file of settings {} can't be read: {error}", path.display()))?;
        read_file(&mut resolved, path, &text)?;
    }
    for setting in SETTINGS.iter() {
        let variable = variable(setting.name);
        match env::var(&variable) {
            Ok(text) => resolved.set(setting.name, &text, Origin::Environment(variable))?,
            Err(env::VarError::NotPresent) => {}
            Err(error) => return Err(format!("{variable}: {error}")),
        }
    }
    for (name, text) in &given.flags {
        resolved.set(name, text, Origin::Flag(name))?;
    }
    if resolved.options.pair.is_some() {
        for (name, text) in DEFAULTS_IN_PAIR {
            if !resolved.is_given(name) {
                resolved.set(name, text, Origin::Default)?;
            }
        }
    } else if resolved.is_given("replicate") && resolved.options.config.replicates_directly {
        return Err("--replicate direct needs a pair; add --pair URL, or leave the setting out".into());
    }
    resolved.validate()?;
    Ok(resolved)
}

/// Puts everything together again, for a broker that was started with `first`.
///
/// # Errors
/// As [`resolve`].
pub(crate) fn reload(given: &CommandLineSettings, first: &ProcessOptions) -> Result<ReloadedSettings, String> {
    let requested = resolve(given)?.options;
    let (config, advertised_listeners) = (requested.config.clone(), requested.advertised_listeners.clone());
    // The broker decides about its own, and the event loop applies the addresses. The rest is used only at the start.
    let mut elsewhere = requested;
    elsewhere.config = first.config.clone();
    elsewhere.advertised_listeners.clone_from(&first.advertised_listeners);
    let differs = |setting: &&Setting| (setting.show)(first) != (setting.show)(&elsewhere);
    let kept = SETTINGS.iter().filter(differs).map(|setting| setting.name).collect();
    Ok(ReloadedSettings { config, advertised_listeners, kept })
}

fn read_file(resolved: &mut ResolvedSettings, path: &Path, text: &str) -> Result<(), String> {
    let at = |position: usize| Origin::File {
        path: path.into(),
        line: 1 + text.as_bytes()[..position.min(text.len())].iter().filter(|byte| **byte == b'\n').count(),
    };
    let table = DeTable::parse(text).map_err(|error| {
        let origin = at(error.span().map_or(0, |span| span.start));
        let hint = if text.contains('\u{a0}') {
            "; the file has a no-break space (U+00A0), which TOML does not take as a space"
        } else {
            ""
        };
        format!("{origin}: {}{hint}", error.message().replace('\n', ", "))
    })?;
    for (key, value) in table.get_ref() {
        let origin = at(key.span().start);
        let text = match value.get_ref() {
            DeValue::Array(items) => {
                let items: Option<Vec<String>> = items.iter().map(|item| scalar(item.get_ref())).collect();
                items.map(|items| items.join(","))
            }
            value => scalar(value),
        };
        let text =
            text.ok_or_else(|| format!("{origin}: {}: a value is a text, a number, true or false", key.get_ref()))?;
        resolved.set(key.get_ref(), &text, origin)?;
    }
    Ok(())
}

fn scalar(value: &DeValue<'_>) -> Option<String> {
    match value {
        DeValue::String(text) => Some(text.to_string()),
        DeValue::Integer(number) => Some(number.to_string()),
        DeValue::Float(number) => Some(number.to_string()),
        DeValue::Boolean(on) => Some(on.to_string()),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use clap::{Args, FromArgMatches};

    fn given(args: &[&str]) -> Result<CommandLineSettings, clap::Error> {
        let command = CommandLineSettings::augment_args(Command::new("serve").no_binary_name(true));
        CommandLineSettings::from_arg_matches(&command.try_get_matches_from(args)?)
    }

    fn resolved(args: &[&str]) -> ResolvedSettings {
        resolve(&given(args).expect("flags")).expect("settings")
    }

    fn from_file(text: &str) -> Result<ResolvedSettings, String> {
        let mut resolved = resolved(&[]);
        read_file(&mut resolved, Path::new("plimsoll.conf"), text)?;
        resolved.validate()?;
        Ok(resolved)
    }

    /// A value that is not the default, and the options with it.
    fn changed(setting: &Setting) -> ProcessOptions {
        let changed = [
            "4096",
            "7ms",
            "7",
            "on",
            "yes",
            "off",
            "drop-oldest",
            "messages=7",
            "json",
            "1MiB",
            "20s",
            "s3://a/b",
            "https://a.example",
            "a.example:9092",
            "7717=a.example:9092",
            "replicated",
            "durable",
            "store",
            "1.2",
        ]
        .iter()
        .find_map(|text| {
            let mut options = defaults();
            (setting.set)(&mut options, text).ok()?;
            let is_other = (setting.show)(&options) != (setting.show)(&defaults());
            (is_other && options.config.validate().is_ok()).then_some(options)
        });
        changed.unwrap_or_else(|| panic!("{} takes none of these", setting.name))
    }

    #[test]
    fn each_setting_changes_its_own_value_which_is_read_as_it_is_shown() {
        let shown =
            |options: &ProcessOptions| SETTINGS.iter().map(|of| (of.name, (of.show)(options))).collect::<Vec<_>>();
        assert_eq!(resolved(&[]).options.config, Default::default());
        for setting in SETTINGS.iter() {
            let options = changed(setting);
            let differing = shown(&options).into_iter().zip(shown(&defaults())).filter(|(one, other)| one != other);
            assert_eq!(differing.map(|((name, _), _)| name).collect::<Vec<_>>(), [setting.name]);
            for options in [defaults(), options] {
                let mut read = defaults();
                (setting.set)(&mut read, &(setting.show)(&options)).expect("what was shown");
                assert_eq!(shown(&read), shown(&options));
            }
        }
    }

    /// Whichever setting a file changes, a reload applies it, or says that it needs a restart.
    #[test]
    fn no_change_is_passed_over_by_a_reload() {
        // A pair changes other defaults too.
        for setting in SETTINGS.iter().filter(|setting| setting.name != "pair") {
            let text = (setting.show)(&changed(setting));
            let given = CommandLineSettings { file: None, flags: vec![(setting.name, text)] };
            let ReloadedSettings { config, advertised_listeners, kept } =
                reload(&given, &defaults()).expect("settings");
            let of_broker = defaults().config.reload(&config);
            let named = (of_broker.changed.len() + advertised_listeners.len(), of_broker.kept.len() + kept.len());
            assert_eq!(named, if setting.at_reload == AtReload::Applied { (1, 0) } else { (0, 1) }, "{}", setting.name);
        }
    }

    #[test]
    fn a_flag_goes_before_the_file_and_the_file_before_the_default() {
        let mut resolved = from_file("segment-bytes = \"32 MiB\"\nqueue-messages = 7\n").expect("a file");
        assert_eq!((resolved.options.config.segment_bytes, resolved.options.config.queue_messages), (32 << 20, 7));
        let flags = given(&["--segment-bytes", "1MiB", "--auto-create"]).expect("flags");
        for (name, text) in &flags.flags {
            resolved.set(name, text, Origin::Flag(name)).expect("a value");
        }
        assert_eq!(resolved.options.config.segment_bytes, 1 << 20);
        assert!(resolved.options.config.auto_create);
        let origin = |of: &str| resolved.rows().find(|(setting, ..)| setting.name == of).expect("a row").2.to_string();
        assert_eq!(origin("segment-bytes"), "--segment-bytes");
        assert_eq!(origin("queue-messages"), "plimsoll.conf:2");
        assert_eq!(origin("ballast-bytes"), "default");
    }

    #[test]
    fn a_mistake_says_where_and_what() {
        for (text, message) in [
            ("\nsegment_bytes = 5\n", "plimsoll.conf:2: there is no setting segment_bytes; it is called segment-bytes"),
            (
                "standby = true\n",
                "plimsoll.conf:1: there is no setting standby; give both machines --pair URL, in place of --copy URL and --from",
            ),
            ("fast = true\n", "plimsoll.conf:1: there is no setting fast; `plimsoll config show` lists them"),
            ("segment-bytes = 5\n", "plimsoll.conf:1: segment-bytes must be 512 to 1TiB, not 5"),
            ("gather = 5\n", "plimsoll.conf:1: gather must be a time like 500ms, 30s or 5m, not 5"),
            ("log = \"xml\"\n", "plimsoll.conf:1: log must be text or json, not xml"),
            ("[topic]\n", "plimsoll.conf:1: topic: a value is a text, a number, true or false"),
            ("a = 1\nb = \n", "plimsoll.conf:2: "),
            ("log = \"text\"\nlog = \"text\"\n", "plimsoll.conf:2: "),
            ("disk-threads = 0\n", "plimsoll.conf:1: disk-threads must be 1 to 64, not 0"),
        ] {
            let told = from_file(text).err().expect("a mistake");
            assert!(told.starts_with(message), "{text:?}: {told}");
            assert!(!told.contains('\n'), "{told:?}");
        }
        for (flag, text, message) in [
            ("--segment-bytes", "5", "--segment-bytes must be 512 to 1TiB, not 5"),
            ("--pad-forces", "5", "--pad-forces must be off or a power of two from 512 to 16KiB, not 5"),
        ] {
            assert_eq!(resolve(&given(&[flag, text]).expect("flags")).err().expect("a mistake"), message);
        }
    }
}
