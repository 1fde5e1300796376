//! Keeps the primary's [`Agreement`] up to date, and in the file `topics/.settings`, which is copied like any other.
//!
//! What is on disk if the power fails: the old file or the new one. A start writes its own before it serves. With the
//! predecessor's file the next start holds the same values again, and with an older one of its own it holds no fewer.

use super::agreement::Agreement;
use super::link::Link;
use super::message::LinkMessage;
use super::{compared, protection};
use crate::api::{Level, OperationId};
use crate::config::Config;
use crate::context::Context;
use crate::context::tasks::Tasks;
use crate::copies::settings_file::SettingsFile;
use crate::effect::{FieldValue, Report};
use crate::error::{Code, RequestError};
use crate::format::frame::LogId;
use crate::format::layout;
use crate::io::reading::read_whole;
use crate::io::{Io, StorageError, TaskId, TaskOwner};
use crate::log::files;
use crate::operation::{Operation, ReplyAt};
use crate::units::Instant;
use alloc::format;
use alloc::rc::Rc;
use alloc::string::String;
use alloc::vec::Vec;
use core::mem;
use siphasher::sip::SipHasher24;

/// How often the settings file is read, and written again if it is damaged. An unreadable one would block new copies.
const CHECK_MS: u64 = 30_000;

/// What a primary knows of its predecessor before it has read the settings file.
#[derive(Clone)]
pub(crate) struct PredecessorInfo {
    writer: u64,
    heard: String,
    link_addresses: Vec<String>,
}

impl PredecessorInfo {
    pub(super) fn new(set: LogId, heard: String, link_addresses: Vec<String>) -> PredecessorInfo {
        // The file gets only a hash, because the id is the link's secret.
        PredecessorInfo { writer: SipHasher24::new().hash(&set), heard, link_addresses }
    }

    /// Reads the settings file. This is the first step of a start, because recovery already forgets state according to
    /// these settings.
    pub(crate) async fn read(self, io: &Io, config: Rc<Config>) -> Agreement {
        let file = match read_whole(io, layout::SETTINGS).await {
            Ok(None) => Some(SettingsFile::default()),
            Ok(Some(bytes)) => SettingsFile::parse(&bytes),
            Err(_) => None,
        };
        let file = file.or_else(|| (!self.heard.is_empty()).then(SettingsFile::default)).unwrap_or_else(|| {
            let message = format!(
                "{} is damaged, so the last primary's settings are not known; no default removes messages until the \
                 standby has the same one, or you run plimsoll pair accept",
                layout::SETTINGS
            );
            io.report(Report { name: "WARN", fields: Vec::from([("message", FieldValue::Text(message))]) });
            SettingsFile { values: protection::keeping_all(&config), ..SettingsFile::default() }
        });
        let mut agreement = Agreement::new(config, self.writer, file, compared::parse(&self.heard));
        agreement.remember_partner(&self.link_addresses);
        agreement
    }
}

/// Writes the settings file, as the last step of a start. A full disk must not prevent the start (P11):
/// [`SettingsKeeper`] tries again.
pub(crate) async fn store_at_start(io: &Io, agreement: &Agreement) -> Result<(), StorageError> {
    store(io, agreement.file().render()).await.or_else(StorageError::unless_full)
}

pub(crate) struct SettingsKeeper {
    agreement: Agreement,
    /// The standby's settings that were compared last. `None`: the next ones are compared even if they are unchanged.
    compared: Option<String>,
    /// The agreement's configuration has changed, and the broker has not yet taken it.
    has_new_config: bool,
    /// The task that writes the file; only one runs at a time. It returns the operations that waited for that write.
    tasks: Tasks<(Vec<OperationId>, Result<(), StorageError>)>,
    /// The operations that have accepted the differences, and wait for the next write of the file.
    accepting: Vec<OperationId>,
    /// When the last write of the file began. `None`: a write is due.
    stored: Option<Instant>,
}

impl SettingsKeeper {
    pub(super) fn new(cx: &mut Context, link: &mut Link, agreement: Agreement) -> SettingsKeeper {
        let keeper = SettingsKeeper {
            agreement,
            compared: None,
            has_new_config: false,
            tasks: Tasks::new(TaskOwner::Pair),
            accepting: Vec::new(),
            stored: None,
        };
        keeper.tell(cx, link);
        keeper
    }

    /// Returns the configuration to put into effect, once after each change.
    pub(crate) fn take_config(&mut self) -> Option<Config> {
        mem::take(&mut self.has_new_config).then(|| self.agreement.config())
    }

    /// This machine's own configuration, without held values.
    pub(crate) fn own_config(&self) -> &Config {
        self.agreement.own_config()
    }

    /// Called when the operator has changed this machine's settings. Returns the configuration to put into effect.
    pub(super) fn reconfigure(&mut self, cx: &mut Context, link: &mut Link, own: Config) -> Config {
        self.agreement.reconfigure(own);
        // Only a new message from the standby can end a hold, so the next one is compared in any case.
        self.compared = None;
        self.changed(cx, link);
        self.agreement.config()
    }

    pub(super) fn holds_users(&self) -> bool {
        self.agreement.holds_users()
    }

    /// Handles the settings, users and link addresses in a message from the standby.
    pub(super) fn heard(&mut self, cx: &mut Context, link: &mut Link, standby: &LinkMessage) {
        let settings = standby.settings.as_str();
        let has_new_users = standby.users.as_ref().is_some_and(|users| self.agreement.follow_users(users));
        let has_moved = self.agreement.remember_partner(&standby.link_addresses);
        let has_expired = self.agreement.mark_if_expired(cx.io.now().wall_ms);
        self.has_new_config |= has_new_users;
        if has_new_users || has_moved || has_expired || self.compared.as_deref() != Some(settings) {
            self.compared = Some(settings.into());
            let held = self.agreement.held().len();
            self.agreement.compare(compared::parse(settings));
            self.has_new_config |= self.agreement.held().len() != held;
            self.changed(cx, link);
        }
    }

    /// Accepts all differences. This takes effect at once, because removing messages may be needed to free disk space.
    /// The operation is answered when the copies have the new settings file.
    pub(super) fn accept(&mut self, cx: &mut Context, link: &mut Link, op: &Operation) {
        let open = self.agreement.differences().into_iter().filter(|difference| !difference.is_accepted);
        let settings = Vec::from_iter(open.map(|difference| difference.setting)).join(",");
        let (principal, peer) = (op.caller.principal().clone(), op.caller.peer());
        let fields =
            [("action", "ACCEPTSETTINGS"), ("settings", &settings), ("user", principal.name()), ("peer", peer)];
        cx.report("AUDIT", fields.map(|(name, text)| (name, FieldValue::Text(text.into()))));
        self.has_new_config |= !self.agreement.held().is_empty();
        self.agreement.accept();
        self.accepting.push(op.id);
        self.changed(cx, link);
    }

    fn changed(&mut self, cx: &mut Context, link: &mut Link) {
        self.tell(cx, link);
        self.stored = None;
        self.store_if_due(cx);
    }

    fn tell(&self, cx: &Context, link: &mut Link) {
        link.settings = compared::render(&self.agreement.values());
        link.set_differences(cx, self.agreement.differences());
    }

    pub(super) fn store_if_due(&mut self, cx: &mut Context) {
        debug_assert!(
            self.accepting.is_empty() || self.stored.is_none(),
            "a write is due while an operation waits for one"
        );
        if self.tasks.is_empty() && self.stored.is_none_or(|at| cx.now().ms_since(at) >= CHECK_MS) {
            self.stored = Some(cx.now());
            let (file, accepting) = (self.agreement.file().render(), mem::take(&mut self.accepting));
            self.tasks.spawn(cx, None, |io: Io| async move { (accepting, store(&io, file).await) });
        }
    }

    pub(super) fn resume(&mut self, cx: &mut Context, task: TaskId) {
        let Some((accepting, result)) = self.tasks.resume(task) else { return };
        debug_assert!(self.tasks.is_empty(), "only one task at a time writes the settings file");
        for operation in accepting {
            match result {
                Ok(()) => cx.answer_at(Some(Level::Replicated), ReplyAt::forced(operation)),
                Err(StorageError::Full(_)) => {
                    let message = "the differences are accepted, but the disk is too full to store that; make room, \
                                    and repeat it";
                    cx.outbox.refuse(operation, RequestError::new(Code::DiskFull, message));
                }
                // The broker's halt answers the operation.
                Err(StorageError::Halt(_)) => {}
            }
        }
        cx.halt_if_failed("writing the settings of the pair", result);
        if self.stored.is_none() && !cx.has_ended() {
            self.store_if_due(cx);
        }
    }
}

async fn store(io: &Io, file: Vec<u8>) -> Result<(), StorageError> {
    if read_whole(io, layout::SETTINGS).await.is_ok_and(|there| there.as_ref() == Some(&file)) {
        return Ok(());
    }
    files::replace(io, layout::TOPICS, layout::SETTINGS, file.into()).await
}
