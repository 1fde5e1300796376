//! `plimsoll dump`: shows what is in one file of a data directory.

use super::escape;
use super::failure::{complain, output};
use super::segment::{self, Names, PIECE};
use crate::exit;
use plimsoll_core::damage::salvage::{Piece, Salvage, Unreadable};
use plimsoll_core::format::frame::{Frame, Kind, LogId, PREFIX_BYTES, Salt};
use plimsoll_core::format::journal::{JournalOperation, NOT_BEGUN, OffsetRun, PendingDeadLetter};
use plimsoll_core::format::kept_lease::KeptLease;
use plimsoll_core::format::message::Message;
use plimsoll_core::format::queue_state::Extension;
use plimsoll_core::format::sidecar::{self, Sidecar, SidecarEntry};
use plimsoll_core::format::watermark::{self, Watermark, WatermarkSlot};
use plimsoll_core::format::{backlog, commit_record, layout, offset_file};
use serde_json::Value;
use std::fs::File;
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::time::{Duration, UNIX_EPOCH};

/// How many bytes of a value are shown.
const PREVIEW: usize = 60;

/// Show what is in a file of a data directory
#[derive(clap::Args, Debug)]
#[command(after_help = "\
Each record of a segment is shown on a line. Damage is shown where it is, and the dump continues at the next valid record; \
`plimsoll verify` says whether the damage matters. Of a work queue's journal each operation is shown on a line, and \
of the commit log each message, operation and acknowledgement. The checksums depend on the log id in the file topic.toml or queue.toml beside log/. Without that file the id is found out from the records.

Examples:
  plimsoll dump data/topics/default/log/00000000000000000000.log
  plimsoll dump --json data/topics/default/log/00000000000000000000.log | jq .offset
  plimsoll dump data/topics/default/watermark
  plimsoll dump data/topics/default/groups/billing.offset
  plimsoll dump data/topics/orders/queues/mails/log/00000000000000000000.log
  plimsoll dump data/topics/.commit/log/00000000000000000000.log

Exit codes: 0, 2 usage (also a file of another kind), 5 unreadable.")]
pub(crate) struct Args {
    /// A segment (.log), its index (.index), a watermark or a group's .offset file
    #[arg(value_name = "FILE")]
    file: PathBuf,
    /// Print one JSON object on each line
    #[arg(long)]
    json: bool,
}

/// Shows the file.
pub(crate) fn run(args: Args) -> i32 {
    let mut lines = Lines { out: output(), json: args.json };
    let dumped = dump(&args.file, &mut lines).and_then(|()| Ok(lines.out.flush()?));
    match dumped {
        Ok(()) => 0,
        Err(Failure::Output(error)) if error.kind() == io::ErrorKind::BrokenPipe => 0,
        Err(Failure::Output(error)) => {
            complain("dump", format_args!("cannot write to standard output: {error}"));
            1
        }
        Err(Failure::Usage(message)) => {
            complain("dump", message);
            exit::USAGE
        }
        Err(Failure::Input(error)) => {
            complain("dump", format_args!("cannot read {}: {error}", args.file.display()));
            exit::DIRECTORY
        }
        Err(Failure::NoSalt) => {
            let message = format_args!(
                "{}: no topic.toml, queue.toml or watermark beside log/, and no record yields the salt of the checksums",
                args.file.display()
            );
            complain("dump", message);
            exit::DIRECTORY
        }
    }
}

enum Failure {
    Output(io::Error),
    Input(io::Error),
    Usage(String),
    NoSalt,
}

impl From<io::Error> for Failure {
    fn from(error: io::Error) -> Failure {
        Failure::Output(error)
    }
}

/// Prints name and value pairs, as `name=value` or as a JSON object.
struct Lines<W> {
    out: W,
    json: bool,
}

impl<W: Write> Lines<W> {
    fn line(&mut self, fields: &[(&str, Value)]) -> io::Result<()> {
        if self.json {
            let object: serde_json::Map<String, Value> =
                fields.iter().map(|(name, value)| ((*name).to_owned(), value.clone())).collect();
            return writeln!(self.out, "{}", escape::json(&Value::Object(object)));
        }
        let mut separator = "";
        for (name, value) in fields {
            match value {
                Value::String(text) if is_word(text) => write!(self.out, "{separator}{name}={text}")?,
                Value::Array(values) if values.iter().all(|value| value.as_str().is_some_and(is_word)) => {
                    let words: Vec<&str> = values.iter().filter_map(Value::as_str).collect();
                    write!(self.out, "{separator}{name}={}", words.join(","))?;
                }
                // In previews everything except the quote is escaped already.
                Value::String(text) => write!(self.out, "{separator}{name}=\"{}\"", text.replace('"', "\\\""))?,
                value => write!(self.out, "{separator}{name}={value}")?,
            }
            separator = " ";
        }
        writeln!(self.out)
    }
}

/// Whether a text can be printed without quotes.
fn is_word(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|b| b.is_ascii_graphic() && !matches!(b, b'"' | b'=' | b',' | b'\\'))
}

fn dump(path: &Path, lines: &mut Lines<impl Write>) -> Result<(), Failure> {
    let name = path.file_name().map(|name| name.to_string_lossy().into_owned()).unwrap_or_default();
    let name = name.strip_suffix(layout::TMP).unwrap_or(&name);
    let is_group = layout::parse_group_offset(name).is_some();
    let is_watermark = layout::watermark("").trim_start_matches('/') == name;
    let is_sidecar = name.ends_with(layout::INDEX_SUFFIX);
    if !is_group && !is_watermark && !is_sidecar && !name.ends_with(layout::LOG_SUFFIX) {
        let message = "is no segment (.log), no index (.index), no watermark and no group's .offset file";
        return Err(Failure::Usage(format!("{} {message}", path.display())));
    }
    let file = File::open(path).map_err(Failure::Input)?;
    let metadata = file.metadata().map_err(Failure::Input)?;
    if !metadata.is_file() {
        return Err(Failure::Input(io::Error::other("it is not a file")));
    }
    if is_watermark {
        dump_watermark(&read_at(&file, 0, watermark::FILE_BYTES)?, lines)
    } else if is_sidecar {
        dump_sidecar(&read_at(&file, 0, sidecar::FILE_BYTES_MAX + 1)?, lines)
    } else if is_group {
        let bytes = read_at(&file, 0, PIECE)?;
        Ok(match offset_file::parse_offset(&bytes) {
            Some(offset) => lines.line(&[("committed", offset.into())]),
            None => lines.line(&[("damage", "group-unreadable".into()), ("bytes", preview(&bytes))]),
        }?)
    } else {
        Segment::open(path, name, file, metadata.len())?.dump(lines)
    }
}

fn dump_watermark(bytes: &[u8], lines: &mut Lines<impl Write>) -> Result<(), Failure> {
    let slots = Watermark::read(bytes);
    let current = slots.current();
    for (name, position, slot) in [
        ("running", watermark::RUNNING_POSITION, slots.running),
        ("anchored", watermark::ANCHORED_POSITION, slots.anchored),
    ] {
        let place = [("slot", name.into()), ("position", position.into())];
        match slot {
            Some(slot) => {
                let WatermarkSlot { log_id, sequence, start, durable, clean } = slot;
                let values = [
                    ("sequence", sequence.into()),
                    ("start", start.into()),
                    ("durable", durable.into()),
                    ("clean", clean.into()),
                    ("logId", hex(&log_id).into()),
                    ("counts", (current == Some(slot)).into()),
                ];
                lines.line(&[&place[..], &values].concat())?;
            }
            None => lines.line(&[&place[..], &[("damage", "slot-unreadable".into())]].concat())?,
        }
    }
    Ok(())
}

fn dump_sidecar(bytes: &[u8], lines: &mut Lines<impl Write>) -> Result<(), Failure> {
    let Some(Sidecar { log_id, base, end, fingerprint, entries }) = sidecar::decode(bytes) else {
        return Ok(lines.line(&[("damage", "index-unreadable".into())])?);
    };
    lines.line(&[
        ("logId", hex(&log_id).into()),
        ("base", base.into()),
        ("end", end.into()),
        ("fingerprint", format!("{fingerprint:016x}").into()),
        ("entries", entries.len().into()),
    ])?;
    for SidecarEntry { offset, position, time_before_ms } in entries {
        let time = if time_before_ms == i64::MIN { Value::Null } else { time_before_ms.into() };
        lines.line(&[("offset", offset.into()), ("position", position.into()), ("timeBefore", time)])?;
    }
    Ok(())
}

/// A segment file, and the start value of its checksums.
struct Segment {
    file: File,
    length: u64,
    /// The offset in the file's name. Without one: the offset of the first frame.
    base: u64,
    next_base: Option<u64>,
    salt: Salt,
    /// For a segment of the commit log: the names of the logs beside it.
    names: Option<Names>,
    /// The `plimsoll.toml` of its data directory. Empty if there is none.
    format: Vec<u8>,
}

impl Segment {
    fn open(path: &Path, name: &str, file: File, length: u64) -> Result<Segment, Failure> {
        let named = layout::parse_segment(name);
        let path = path.canonicalize().map_err(Failure::Input)?;
        let log = path.parent();
        let log_id = log.and_then(Path::parent).and_then(segment::log_id);
        let (base, salt) = match (named, log_id) {
            (Some(base), Some(log_id)) => (base, Salt::new(&log_id, base)),
            (named, _) => {
                let found = segment::salt_from_frames(&file).map_err(Failure::Input)?;
                let (first, salt) = found.ok_or(Failure::NoSalt)?;
                (named.unwrap_or(first), salt)
            }
        };
        let bases = log.and_then(|log| segment::bases(log).ok()).unwrap_or_default();
        let next_base = bases.into_iter().find(|other| *other > base);
        let commit_log = log.and_then(Path::parent).filter(|dir| dir.ends_with(layout::COMMIT_LOG));
        let names = commit_log.and_then(Path::parent).map(segment::names);
        let topics = log.and_then(Path::parent).and_then(Path::parent);
        let format = topics.and_then(Path::parent).map(segment::format_file).unwrap_or_default();
        Ok(Segment { file, length, base, next_base, salt, names, format })
    }

    fn dump(&self, lines: &mut Lines<impl Write>) -> Result<(), Failure> {
        let mut salvage = Salvage::new(self.salt, self.base, self.next_base).with_format(&self.format);
        loop {
            match salvage.next() {
                Piece::Frame { position, frame } => match &self.names {
                    Some(names) if frame.kind == Kind::Message => dump_record(position, &frame, names, lines)?,
                    _ => dump_frame(&[("position", position.into())], &frame, lines)?,
                },
                Piece::Unreadable(part) => self.dump_unreadable(part, lines)?,
                Piece::NeedBytes { position } => salvage.push(&read_at(&self.file, position, PIECE)?.into()),
                Piece::End(end) if end.position >= self.length => return Ok(()),
                Piece::End(end) => {
                    let unused = self.length - end.position;
                    return Ok(lines.line(&[("position", end.position.into()), ("unusedBytes", unused.into())])?);
                }
            }
        }
    }

    fn dump_unreadable(&self, part: Unreadable, lines: &mut Lines<impl Write>) -> Result<(), Failure> {
        let Unreadable { begin, invalid, next } = part;
        let end = next.map_or(self.length, |next| next.position);
        let mut fields = vec![
            ("position", begin.position.into()),
            ("damage", invalid.as_str().into()),
            ("expectedOffset", begin.offset.into()),
            ("bytes", end.saturating_sub(begin.position).into()),
        ];
        match next {
            Some(next) => {
                fields.extend([("validRecordAt", next.position.into()), ("validRecordOffset", next.offset.into())])
            }
            None => fields.push(("preview", preview(&read_at(&self.file, begin.position, PREVIEW)?))),
        }
        Ok(lines.line(&fields)?)
    }
}

/// Prints a line for a record of the commit log, and then what it has for each log.
fn dump_record(position: u64, record: &Frame<'_>, names: &Names, lines: &mut Lines<impl Write>) -> io::Result<()> {
    let entries = commit_record::parse(record);
    let mut fields = vec![("position", position.into())];
    fields.extend(head_fields(record, "commit-record"));
    fields.push(match &entries {
        Some(entries) => ("entries", entries.len().into()),
        None => ("damage", "operation-unreadable".into()),
    });
    lines.line(&fields)?;
    let place = |log: &LogId| {
        let mut fields = vec![("record", record.offset.into())];
        match names.get(log) {
            Some((topic, queue)) => {
                fields.push(("topic", topic.as_str().into()));
                fields.extend(queue.as_deref().map(|queue| ("queue", queue.into())));
            }
            None => fields.push(("logId", hex(log).into())),
        }
        fields
    };
    for entry in entries.into_iter().flatten() {
        match entry {
            commit_record::CommitEntry::Frames { log, bytes } => {
                let place = place(&log);
                commit_record::frames(bytes).try_for_each(|frame| dump_frame(&place, &frame, lines))?;
            }
            commit_record::CommitEntry::Ack { log, group, offset } => {
                let ack = [
                    ("kind", "ack".into()),
                    ("group", group.escape_debug().to_string().into()),
                    ("committed", offset.into()),
                ];
                lines.line(&[&place(&log)[..], &ack].concat())?;
            }
        }
    }
    Ok(())
}

/// Prints a line for the frame, which begins with `place`. If it is a batch, also a line for each message; likewise for a
/// checkpoint and for notes.
fn dump_frame(place: &[(&str, Value)], frame: &Frame<'_>, lines: &mut Lines<impl Write>) -> io::Result<()> {
    lines.line(&[place, &frame_fields(frame)].concat())?;
    if frame.kind.is_batch() && frame.marker().is_none() {
        let mut buffer = Vec::new();
        let Some(messages) = frame.unpack(&mut buffer, crate::decoders::fastest()).and_then(|plain| plain.messages())
        else {
            return lines.line(&[("batch", frame.offset.into()), ("damage", "unknown-kind".into())]);
        };
        for (offset, message) in messages {
            let mut fields = vec![("batch", frame.offset.into()), ("offset", offset.into())];
            fields.extend(message_fields(&message));
            lines.line(&fields)?;
        }
    }
    if let Some(JournalOperation::Checkpoint { pending, .. }) = operation_of(frame) {
        for (offset, kept) in pending {
            let mut fields = vec![
                ("checkpoint", frame.offset.into()),
                ("message", offset.into()),
                ("deliveries", kept.deliveries.into()),
            ];
            if kept.due_ms != 0 {
                fields.extend(due_fields(kept.due_ms));
            }
            fields.extend(kept.dying.into_iter().flat_map(dying_fields));
            lines.line(&fields)?;
        }
    }
    if let Some(Extension::Notes { entries, errors, .. }) = extension_of(frame) {
        let of = |message: u64| vec![("notes", frame.offset.into()), ("message", message.into())];
        for entry in entries {
            lines.line(&[of(entry.offset), backlog_fields(entry)].concat())?;
        }
        for (offset, error) in errors {
            lines.line(&[of(offset), vec![("error", preview(error.as_bytes()))]].concat())?;
        }
    }
    Ok(())
}

/// A continued checkpoint counts as a checkpoint here.
fn operation_of(frame: &Frame<'_>) -> Option<JournalOperation> {
    match extension_of(frame) {
        Some(Extension::Continued { checkpoint, .. }) => JournalOperation::parse(checkpoint),
        _ => (frame.kind == Kind::QueueOperation)
            .then(|| JournalOperation::parse(&frame.payload[PREFIX_BYTES..]))
            .flatten(),
    }
}

fn extension_of<'a>(frame: &Frame<'a>) -> Option<Extension<'a>> {
    (frame.kind == Kind::QueueOperation).then(|| Extension::parse(&frame.payload[PREFIX_BYTES..])).flatten()
}

/// The fields of a frame in a journal. `None`: it is none, or can't be read.
fn journal_fields(frame: &Frame<'_>) -> Option<Vec<(&'static str, Value)>> {
    Some(match extension_of(frame) {
        Some(Extension::Continued { first, .. }) => {
            [operation_fields(operation_of(frame)?), vec![("backlogFrom", first.into())]].concat()
        }
        Some(Extension::Take(taken)) => vec![("operation", "take".into()), ("messages", runs(taken))],
        Some(Extension::Cancellations { ranges, forgotten_below }) => vec![
            ("operation", "cancellations".into()),
            ("messages", ranges.iter().map(|range| format!("{range:?}")).collect()),
            ("forgottenBelow", forgotten_below.into()),
        ],
        Some(Extension::Notes { page, entries, errors, by_key }) => {
            let mut fields = vec![("operation", "notes".into())];
            fields.extend((!page.is_empty()).then(|| ("page", format!("{}..{}", page.start, page.end).into())));
            fields.extend([("entries", entries.len().into()), ("errors", errors.len().into())]);
            for (name, jobs) in [("parked", by_key.parked), ("replaced", by_key.replaced), ("pausing", by_key.pausing)]
            {
                fields.extend((!jobs.is_empty()).then(|| (name, jobs.len().into())));
            }
            fields
        }
        _ => operation_fields(operation_of(frame)?),
    })
}

fn backlog_fields(entry: backlog::BacklogEntry) -> Vec<(&'static str, Value)> {
    let mut fields = match entry.due_ms {
        backlog::BacklogEntry::TAKEN => vec![("state", "taken".into())],
        0 => vec![("state", "due".into())],
        ms => vec![("state", if ms > 0 { "scheduled" } else { "due" }.into()), ("due", time_text(ms.abs()))],
    };
    fields.extend((entry.key != 0).then(|| ("keyHash", format!("{:016x}", entry.key).into())));
    fields
}

fn runs(runs: Vec<OffsetRun>) -> Value {
    let run = |(first, count): OffsetRun| match count {
        1 => first.to_string(),
        _ => format!("{first}..{}", first + u64::from(count)),
    };
    runs.into_iter().map(run).collect()
}

/// The fields of an operation of a work queue. The messages that it names are messages of the topic.
fn operation_fields(operation: JournalOperation) -> Vec<(&'static str, Value)> {
    match operation {
        JournalOperation::Reserve(mut reserved) => {
            let lease = KeptLease::of_reservation(&reserved).inspect(|_| _ = reserved.pop());
            let fields = [("operation", "reserve".into()), ("messages", runs(reserved))];
            fields.into_iter().chain(lease.into_iter().flat_map(lease_fields)).collect()
        }
        JournalOperation::Confirm(mut confirmed) => {
            let mark = confirmed.pop_if(|run| *run == (0, 0));
            let mut fields = vec![("operation", "confirm".into()), ("messages", runs(confirmed))];
            fields.extend(mark.map(|_| ("cancelled", true.into())));
            fields
        }
        JournalOperation::Abort { offset, due_ms: NOT_BEGUN } => {
            vec![("operation", "release".into()), ("message", offset.into())]
        }
        JournalOperation::Abort { offset, due_ms } => {
            let name = if KeptLease::from_due_ms(due_ms).is_some() { "extend" } else { "abort" };
            [vec![("operation", name.into()), ("message", offset.into())], due_fields(due_ms)].concat()
        }
        JournalOperation::Dying { offset, dying } => {
            let fields = [("operation", "dying".into()), ("message", offset.into())];
            fields.into_iter().chain(dying_fields(dying)).collect()
        }
        JournalOperation::Checkpoint { next, sequence, pending } => vec![
            ("operation", "checkpoint".into()),
            ("next", next.into()),
            ("sequence", sequence.into()),
            ("pending", pending.len().into()),
        ],
    }
}

/// A lease that outlasts a restart is stored in the place of that time.
fn due_fields(due_ms: i64) -> Vec<(&'static str, Value)> {
    KeptLease::from_due_ms(due_ms).map_or_else(|| vec![("due", time_text(due_ms))], |lease| lease_fields(lease).into())
}

fn lease_fields(lease: KeptLease) -> [(&'static str, Value); 2] {
    [("holder", format!("{:011x}", lease.holder().0).into()), ("leaseMs", lease.lease_ms().into())]
}

fn dying_fields(dying: PendingDeadLetter) -> [(&'static str, Value); 2] {
    [("sequence", dying.sequence.into()), ("reason", dying.reason.as_str().into())]
}

fn head_fields(frame: &Frame<'_>, kind: &str) -> Vec<(&'static str, Value)> {
    vec![
        ("offset", frame.offset.into()),
        ("count", frame.count.into()),
        ("kind", kind.into()),
        ("lag", frame.lag.into()),
        ("time", time_text(frame.stamped_ms())),
    ]
}

fn frame_fields(frame: &Frame<'_>) -> Vec<(&'static str, Value)> {
    let marker = frame.marker();
    let mut fields = head_fields(frame, if marker.is_some() { "marker" } else { kind_name(frame.kind) });
    if let Some(transaction) = frame.transaction() {
        fields.extend([("producerId", transaction.producer_id.into()), ("transaction", transaction.serial.into())]);
    }
    if let Some(marker) = marker {
        let outcome = if marker.commits { "commit" } else { "abort" };
        fields.extend([("outcome", outcome.into()), ("firstOffset", marker.first_offset.into())]);
        return fields;
    }
    if let Some(operation) = journal_fields(frame) {
        fields.extend(operation);
        return fields;
    }
    let Some(message) = Message::parse(frame.payload) else {
        if frame.kind == Kind::QueueOperation {
            fields.push(("damage", "operation-unreadable".into()));
        }
        let value = &frame.payload[PREFIX_BYTES..];
        fields.push(("valueBytes", value.len().into()));
        if let Some(batch) = frame.record_batch() {
            fields.push(("compression", batch.head.compression.name().into()));
            fields.push(("unpackedBytes", batch.head.unpacked_bytes.into()));
        }
        if frame.kind.is_batch() && frame.removed_offsets() > 0 {
            fields.push(("removed", frame.removed_offsets().into()));
        }
        if frame.kind != Kind::Padding && !frame.kind.is_batch() {
            fields.push(("value", preview(value)));
        }
        return fields;
    };
    fields.extend(message_fields(&message));
    fields
}

fn message_fields(message: &Message<'_>) -> Vec<(&'static str, Value)> {
    let mut fields = Vec::new();
    if let Some((producer, sequence)) = message.producer {
        fields.extend([("producer", producer.into()), ("sequence", sequence.into())]);
    }
    fields.extend(message.id_text().map(|text| ("idText", preview(text))));
    if let Some(key) = message.key {
        fields.push(("key", preview(key)));
    }
    let headers: Vec<Value> = message.headers().map(|(name, _)| preview(name)).collect();
    if !headers.is_empty() {
        fields.push(("headers", headers.into()));
    }
    if !message.nulls().is_empty() {
        fields.push(("nulls", serde_json::json!(crate::json::Nulls::from(message.nulls()))));
    }
    fields.extend([("valueBytes", message.value.len().into()), ("value", preview(message.value))]);
    fields
}

fn kind_name(kind: Kind) -> &'static str {
    match kind {
        Kind::Message => "message",
        Kind::LostRun => "lost-run",
        Kind::RemovedRun => "removed-run",
        Kind::QueueOperation => "queue-operation",
        Kind::PlainBatch | Kind::RecordBatch | Kind::BatchWithGaps => "batch",
        Kind::Padding => "padding",
    }
}

/// A date and time in UTC. The number itself if it is outside of the years that can be written.
fn time_text(ms: i64) -> Value {
    /// The last millisecond of the year 9999.
    const LAST: u64 = 253_402_300_799_999;
    match u64::try_from(ms) {
        Ok(ms) if ms <= LAST => {
            humantime::format_rfc3339_millis(UNIX_EPOCH + Duration::from_millis(ms)).to_string().into()
        }
        _ => ms.into(),
    }
}

/// The first bytes of a value. Bytes that can't be printed are escaped.
fn preview(bytes: &[u8]) -> Value {
    let mut text = escape::matching(&bytes[..bytes.len().min(PREVIEW)], |c| c == '\\' || escape::is_control(c));
    if bytes.len() > PREVIEW {
        text.push('…');
    }
    text.into()
}

fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

fn read_at(file: &File, position: u64, length: usize) -> Result<Vec<u8>, Failure> {
    segment::read_at(file, position, length).map_err(Failure::Input)
}
