//! `plimsoll user`: writes the file of users.

use super::connection::{self, Connection, Security, topic_name};
use super::failure::{Failure, complain, exit_code, output};
use super::table::Table;
use super::{escape, provisioned};
use crate::escape::readable_names;
use crate::owner::{Owner, keep_access};
use crate::server::USERS_BYTES_MAX;
use crate::{calls, text};
use argon2::{Argon2, PasswordHash, PasswordHasher, PasswordVerifier};
use plimsoll_client::KafkaUser;
use plimsoll_core::access::{Right, Rights, User, Users, is_user_name};
use plimsoll_core::secret::Secret;
use ring::pbkdf2;
use rustix::fs::FlockOperation;
use serde_json::json;
use std::fs::File;
use std::io::{self, ErrorKind, IsTerminal, Write};
use std::path::{Path, PathBuf};

/// Add, remove and list the users of a broker
///
/// The users are in a file, which `plimsoll serve --users FILE` reads at its start and at SIGHUP.
#[derive(clap::Args, Debug)]
#[command(after_help = "\
Topics are names, beginnings of names (orders.*), or * for all topics. Who has any right for a topic can also see its state.

Examples:
  plimsoll user add shop --users users --publish 'orders,bills.*'
  plimsoll user add biller --users users --consume orders < password
  plimsoll user add anna --users users --manage '*' --consume '*'
  plimsoll user grant shop --users users --consume refunds
  plimsoll user revoke shop --users users --publish 'bills.*'
  plimsoll user password shop --users users
  plimsoll user list --users users --address unix:data/socket
  plimsoll user remove shop --users users")]
pub(crate) struct Args {
    #[command(subcommand)]
    verb: Verb,
}

#[derive(clap::Subcommand, Debug)]
enum Verb {
    /// Add a user, or replace one. The password comes from the terminal, or from the first line of standard input
    Add(AddArgs),
    /// Give a user more rights, and keep its password and its other rights
    Grant(RightsArgs),
    /// Take rights from a user, each written as it was given
    Revoke(RightsArgs),
    /// Set the password of a user, and keep its rights
    Password(PasswordArgs),
    /// Remove a user
    Remove(RemoveArgs),
    /// List the users and their rights. With --address, also those that Kafka's tools have made, with their ACLs
    List(ListArgs),
}

/// The file.
#[derive(clap::Args, Debug)]
struct UsersFile {
    /// The file of users
    #[arg(long, value_name = "FILE", env = "PLIMSOLL_USERS")]
    users: PathBuf,
}

#[derive(clap::Args, Debug)]
struct AddArgs {
    /// Its name: 1 to 100 of A-Z a-z 0-9 . _ -
    name: String,
    #[command(flatten)]
    rights: RightFlags,
    #[command(flatten)]
    hashing: Hashing,
    #[command(flatten)]
    at: UsersFile,
}

#[derive(clap::Args, Debug)]
struct RightsArgs {
    /// The user
    name: String,
    #[command(flatten)]
    rights: RightFlags,
    #[command(flatten)]
    at: UsersFile,
}

#[derive(clap::Args, Debug)]
struct RightFlags {
    /// Topics to which it may publish
    #[arg(long, value_name = "TOPICS", value_delimiter = ',', value_parser = topic_name)]
    publish: Vec<String>,
    /// Topics that it may read, with and without a group. A Kafka consumer also needs its group here: kafka:GROUP
    #[arg(long, value_name = "TOPICS", value_delimiter = ',', value_parser = topic_name)]
    consume: Vec<String>,
    /// Topics that it may create, change, purge and delete
    #[arg(long, value_name = "TOPICS", value_delimiter = ',', value_parser = topic_name)]
    manage: Vec<String>,
    /// Topics whose state it may see
    #[arg(long, value_name = "TOPICS", value_delimiter = ',', value_parser = topic_name)]
    observe: Vec<String>,
    /// Transactional ids that its Kafka producers may use, written like topics: billing-*
    #[arg(long, value_name = "IDS", value_delimiter = ',')]
    transact: Vec<String>,
    /// It may change ACLs and SCRAM credentials with Kafka's tools, and so give other users any access
    #[arg(long)]
    provision: bool,
}

impl RightFlags {
    fn rights(&self) -> Result<Rights, Failure> {
        let mut rights = Rights::default();
        let provision = Vec::from_iter(self.provision.then(|| "*".to_owned()));
        // The length lets the compiler find a right that has no flag.
        let given: [(Right, _); Right::ALL.len()] = [
            (Right::Publish, &self.publish),
            (Right::Consume, &self.consume),
            (Right::Manage, &self.manage),
            (Right::Observe, &self.observe),
            (Right::Transact, &self.transact),
            (Right::Provision, &provision),
        ];
        for (right, topics) in given {
            topics.iter().try_for_each(|topics| rights.grant(right, topics)).map_err(Failure::Usage)?;
        }
        Ok(rights)
    }
}

#[derive(clap::Args, Debug)]
struct PasswordArgs {
    /// The user
    name: String,
    #[command(flatten)]
    hashing: Hashing,
    #[command(flatten)]
    at: UsersFile,
}

/// What is stored of a password.
#[derive(clap::Args, Debug)]
struct Hashing {
    /// Store no verifier for Kafka's SCRAM. The password is then harder to guess from a stolen file
    #[arg(long)]
    no_scram: bool,
}

#[derive(clap::Args, Debug)]
struct RemoveArgs {
    /// The user
    name: String,
    #[command(flatten)]
    at: UsersFile,
}

#[derive(clap::Args, Debug)]
struct ListArgs {
    /// Print an array of JSON objects
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    at: UsersFile,
    /// The broker that has the users of Kafka's tools: host, host:port, or unix:/path. By default PLIMSOLL_ADDRESS
    #[arg(long, value_name = "ADDR", value_parser = connection::address)]
    address: Option<String>,
    #[command(flatten)]
    security: Security,
}

/// Adds, changes, removes or lists.
pub(crate) fn run(args: Args) -> i32 {
    match args.verb {
        Verb::Add(args) => exit_code("user add", add(&args)),
        Verb::Grant(args) => exit_code("user grant", change_rights(&args, true)),
        Verb::Revoke(args) => exit_code("user revoke", change_rights(&args, false)),
        Verb::Password(args) => exit_code("user password", set_password(&args)),
        Verb::Remove(args) => exit_code("user remove", remove(&args)),
        Verb::List(args) => exit_code("user list", list(&args)),
    }
}

fn add(args: &AddArgs) -> Result<(), Failure> {
    let AddArgs { name, rights, hashing, at } = args;
    if !is_user_name(name) {
        let name = name.escape_debug();
        return Err(Failure::Usage(format!("'{name}' can't be a user: a name is 1 to 100 of A-Z a-z 0-9 . _ -")));
    }
    let rights = rights.rights()?;
    let password = password(name)?;
    let user = User { name: name.clone(), hash: hash(&password)?, rights };
    let lost = lost_rights(&at.users, &user).unwrap_or_default();
    let was_there = change(&at.users, name, |users| insert(users, user, &password, hashing))?;
    if !lost.is_empty() {
        complain("user add", format_args!("warning: {name} no longer has {lost}; name all rights that it should keep"));
    }
    tell(&at.users, name, if was_there { "changed" } else { "added" })
}

/// Each right with one of its topics, as the file has them: `("publish", "orders")`.
fn entries(rights: &Rights) -> Vec<(String, String)> {
    let shown = rights.show();
    let words = shown.split(' ').filter_map(|word| word.split_once('='));
    words.flat_map(|(right, topics)| topics.split(',').map(move |it| (right.to_owned(), it.to_owned()))).collect()
}

fn change_rights(RightsArgs { name, rights, at }: &RightsArgs, grants: bool) -> Result<(), Failure> {
    let named = entries(&rights.rights()?);
    if named.is_empty() {
        return Err(Failure::Usage("name a right, such as --consume orders".to_owned()));
    }
    check_user(&at.users, name)?;
    let mut left = Rights::default();
    change(&at.users, name, |users| {
        let user = User::clone(users.get(name).ok_or_else(|| no_user(&at.users, name))?);
        let mut all = entries(&user.rights);
        if let Some((right, topics)) = named.iter().find(|entry| !grants && !all.contains(entry)) {
            let (topics, has) = (readable_names(topics), readable_names(&user.rights.show()));
            return Err(Failure::Refused(format!(
                "{name} has no right {right}={topics}, only {has}; nothing was changed"
            )));
        }
        all.retain(|entry| !named.contains(entry));
        for (word, topics) in all.iter().chain(named.iter().filter(|_| grants)) {
            left.grant(right_named(word), topics).map_err(Failure::Usage)?;
        }
        users.insert(User { rights: left.clone(), ..user });
        Ok(())
    })?;
    for (word, topics) in named.iter().filter(|(word, topics)| !grants && left.permit(right_named(word), topics)) {
        let topics = readable_names(topics);
        complain("user revoke", format_args!("warning: another right of {name} still includes {word}={topics}"));
    }
    tell(&at.users, name, "changed")
}

fn right_named(word: &str) -> Right {
    Right::ALL.iter().find(|(_, name)| *name == word).expect("the rights have shown it").0
}

fn set_password(PasswordArgs { name, hashing, at }: &PasswordArgs) -> Result<(), Failure> {
    check_user(&at.users, name)?;
    let password = password(name)?;
    let hash = hash(&password)?;
    change(&at.users, name, |users| {
        let rights = users.get(name).ok_or_else(|| no_user(&at.users, name))?.rights.clone();
        insert(users, User { name: name.clone(), hash, rights }, &password, hashing)
    })?;
    tell(&at.users, name, "changed")
}

fn insert(users: &mut Users, user: User, password: &Secret, hashing: &Hashing) -> Result<(), Failure> {
    // A new salt would close the user's connections, and provisioning jobs set the same password again and again.
    if let Some(old) = users.get(&user.name).filter(|old| is_hash_of(&old.hash, password))
        && users.has_scram(&user.name) != hashing.no_scram
    {
        users.insert(User { hash: old.hash.clone(), ..user });
        return Ok(());
    }
    if hashing.no_scram {
        users.insert(user);
        return Ok(());
    }
    // Kafka and most of its clients take the bytes as they are, without the RFC's SASLprep.
    let password = password.expose().as_bytes();
    users.insert_with_scram(user, [random()?, random()?], |salt, iterations| {
        let (mut sha256, mut sha512) = ([0; 32], [0; 64]);
        pbkdf2::derive(pbkdf2::PBKDF2_HMAC_SHA256, iterations, salt, password, &mut sha256);
        pbkdf2::derive(pbkdf2::PBKDF2_HMAC_SHA512, iterations, salt, password, &mut sha512);
        (sha256, sha512)
    });
    Ok(())
}

/// The rights that the file gives to this name, and that `user` lacks.
fn lost_rights(path: &Path, user: &User) -> Option<String> {
    let users = parse(path, &read(path).ok()?).ok()?;
    let before = users.iter().find(|old| old.name == user.name)?.rights.show();
    let mut lost = Vec::new();
    for (word, topics) in before.split(' ').filter_map(|right| right.split_once('=')) {
        let &(right, _) = Right::ALL.iter().find(|(_, name)| *name == word)?;
        lost.extend(
            topics.split(',').filter(|topic| !user.rights.permit(right, topic)).map(|topic| format!("{word}={topic}")),
        );
    }
    Some(lost.join(" "))
}

fn remove(RemoveArgs { name, at }: &RemoveArgs) -> Result<(), Failure> {
    check_user(&at.users, name)?;
    change(&at.users, name, |users| users.remove(name).map(drop).ok_or_else(|| no_user(&at.users, name)))?;
    tell(&at.users, name, "removed")
}

/// Fails if the file or the user is missing.
fn check_user(path: &Path, name: &str) -> Result<(), Failure> {
    if parse(path, &read(path)?)?.get(name).is_some() { Ok(()) } else { Err(no_user(path, name)) }
}

fn no_user(path: &Path, name: &str) -> Failure {
    Failure::Refused(format!(
        "{} has no user {}; if Kafka's tools have made it, change it with those",
        path.display(),
        name.escape_debug()
    ))
}

fn tell(users: &Path, name: &str, what: &str) -> Result<(), Failure> {
    let mut out = output();
    writeln!(out, "{what} {name}; a running broker reads {} at SIGHUP", users.display())?;
    Ok(out.flush()?)
}

fn list(args: &ListArgs) -> Result<(), Failure> {
    let users = parse(&args.at.users, &read(&args.at.users)?)?;
    // A broker that nobody has named for this command is asked only if somebody in the file can have made users.
    let has_provisioner = users.iter().any(|user| user.rights.permit(Right::Provision, ""));
    let of_environment = std::env::var("PLIMSOLL_ADDRESS").ok().and_then(|text| connection::address(&text).ok());
    let address = args.address.clone().or(of_environment.filter(|_| has_provisioner));
    let requested = match &address {
        Some(address) => ask_for_provisioned(address, &args.security),
        None => Ok(Vec::new()),
    };
    let of_kafka = requested.as_deref().unwrap_or_default();
    let mut out = output();
    if args.json {
        let mut all = Vec::new();
        for user in users.iter() {
            let scram = users.has_scram(&user.name);
            all.push(json!({ "user": user.name, "rights": user.rights.show(), "scram": scram }));
        }
        all.extend(of_kafka.iter().map(provisioned::object));
        writeln!(out, "{}", escape::json(&serde_json::Value::from(all)))?;
    } else {
        let mut table = Table::new(&["user", "rights", "scram"]);
        for user in users.iter() {
            let scram = if users.has_scram(&user.name) { "yes" } else { "no" };
            table.row([user.name.clone(), readable_names(&user.rights.show()), scram.to_owned()]);
        }
        table.print(&mut out)?;
        provisioned::print(&mut out, of_kafka)?;
    }
    out.flush()?;
    for user in of_kafka.iter().filter(|user| users.get(&user.name).is_some()) {
        let name = &user.name;
        complain(
            "user list",
            format_args!("warning: {name} is in the file, so what Kafka's tools gave it does not hold"),
        );
    }
    if address.is_none() && has_provisioner {
        complain("user list", format_args!("to see the users that Kafka's tools have made too, add --address"));
    }
    // The users of the file are shown even if the broker can't be asked.
    requested.map(drop)
}

fn ask_for_provisioned(address: &str, security: &Security) -> Result<Vec<KafkaUser>, Failure> {
    Ok(Connection::new(address.to_owned(), security.clone()).connect_to_logs()?.kafka_users()?)
}

/// Asks for a new password on the terminal, or reads it from standard input.
fn password(user: &str) -> Result<Secret, Failure> {
    let wrong = |what: String| Failure::Usage(format!("no password for {user}: {what}"));
    let password = if io::stdin().is_terminal() {
        let ask =
            |text: String| rpassword::prompt_password(text).map(Secret::new).map_err(|error| wrong(error.to_string()));
        let password = ask(format!("Password of {user}: "))?;
        if ask("The same again: ".to_owned())? != password {
            return Err(wrong("the two are different".to_owned()));
        }
        password
    } else {
        Secret::new(text::first_line(io::stdin().lock()).map_err(|error| wrong(error.to_string()))?)
    };
    match password.expose() {
        "" => Err(wrong("it is empty".to_owned())),
        text if text.contains(char::is_control) => Err(wrong("it has a control character".to_owned())),
        _ => Ok(password),
    }
}

fn hash(password: &Secret) -> Result<Secret, Failure> {
    match Argon2::default().hash_password_with_salt(password.expose().as_bytes(), &random()?) {
        Ok(hash) => Ok(Secret::new(hash.to_string())),
        Err(error) => Err(Failure::Refused(format!("cannot hash the password: {error}"))),
    }
}

fn is_hash_of(hash: &Secret, password: &Secret) -> bool {
    let hash = PasswordHash::new(hash.expose());
    hash.is_ok_and(|hash| Argon2::default().verify_password(password.expose().as_bytes(), &hash).is_ok())
}

fn random() -> Result<[u8; 16], Failure> {
    let mut random = [0; 16];
    calls::fill_random(&mut random)
        .map_err(|errno| Failure::Refused(format!("cannot hash the password: {}", io::Error::from(errno))))?;
    Ok(random)
}

fn read(path: &Path) -> Result<Secret, Failure> {
    let text = text::read_file(path, USERS_BYTES_MAX).map_err(|error| cannot("read", path, &error))?;
    Ok(Secret::new(text))
}

fn parse(path: &Path, text: &Secret) -> Result<Users, Failure> {
    Users::parse(text.expose()).map_err(|message| Failure::Usage(format!("{}: {message}", path.display())))
}

/// Replaces or removes the line of a user, as `edit` leaves that user. Returns whether the file had one.
fn change(path: &Path, name: &str, edit: impl FnOnce(&mut Users) -> Result<(), Failure>) -> Result<bool, Failure> {
    let failed = |error: io::Error| cannot("write", path, &error);
    // The broker may read the file behind a symbolic link, so that one is replaced.
    let real = path.canonicalize().unwrap_or_else(|_| path.to_owned());
    let parent = real.parent().filter(|parent| !parent.as_os_str().is_empty()).unwrap_or(Path::new("."));
    // Two changes at the same time must not lose one of them.
    let directory = File::open(parent).map_err(failed)?;
    rustix::io::retry_on_intr(|| rustix::fs::flock(&directory, FlockOperation::LockExclusive))
        .map_err(|errno| failed(errno.into()))?;
    let old = match text::read_file(&real, USERS_BYTES_MAX) {
        Ok(text) => Secret::new(text),
        Err(error) if error.kind() == ErrorKind::NotFound => Secret::new(String::new()),
        Err(error) => return Err(cannot("read", path, &error)),
    };
    let mut users = parse(path, &old)?;
    let was_there = users.get(name).is_some();
    edit(&mut users)?;
    let line = users.line(name);
    let is_other = |line: &&str| line.split_whitespace().next() != Some(name);
    let lines: Vec<&str> = old.expose().lines().filter(is_other).chain(line.as_ref().map(Secret::expose)).collect();
    let new = Secret::new(lines.iter().flat_map(|line| [*line, "\n"]).collect());
    replace(&real, parent, new.expose()).and_then(|()| directory.sync_all()).map_err(failed)?;
    Ok(was_there)
}

/// Replaces the file at once, and keeps who may read it. A first file has the mode 0600.
fn replace(path: &Path, parent: &Path, text: &str) -> io::Result<()> {
    if text.len() as u64 > USERS_BYTES_MAX {
        return Err(io::Error::other(format!(
            "it would be over the limit of {USERS_BYTES_MAX} bytes; remove users first"
        )));
    }
    let mut file = tempfile::NamedTempFile::new_in(parent)?;
    match path.try_exists()? {
        true => keep_access(path, file.as_file())?,
        false => Owner::of_path(parent)?.apply(file.as_file())?,
    }
    file.write_all(text.as_bytes())?;
    file.as_file().sync_all()?;
    file.persist(path)?;
    Ok(())
}

fn cannot(what: &str, path: &Path, error: &io::Error) -> Failure {
    Failure::Refused(format!("cannot {what} {}: {error}", path.display()))
}
