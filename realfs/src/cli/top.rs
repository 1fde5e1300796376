//! `plimsoll top`: shows what a broker does now, in a terminal.
//!
//! One thread asks the broker, another draws and takes keys. So the keys work also while the broker doesn't answer.

mod snapshot;
mod view;

use super::connection::Connection;
use super::failure::{Failure, exit_code, output};
use super::{escape, values};
use crate::ages::Ages;
use plimsoll_client::{Client, Features, Options};
use ratatui::buffer::Buffer;
use ratatui::crossterm::event::{self, Event, KeyCode, KeyEvent, KeyEventKind, KeyModifiers};
use ratatui::layout::Rect;
use snapshot::{Sample, Snapshot};
use std::io::{self, IsTerminal, Write};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{Receiver, Sender, TryRecvError, channel};
use std::thread;
use std::time::{Duration, Instant};
use view::View;

/// Watch a broker in the terminal
#[derive(clap::Args, Debug)]
#[command(after_help = "\
Examples:
  plimsoll top
  plimsoll top --every 5s --address broker:7717
  plimsoll top --once > now.txt

Keys: up and down choose a topic, page up and page down scroll its groups and work queues, q leaves.

In the column `log`, the part to the left of the line │ is durable: it survives a power loss. ▒ is written, ░ is only in memory. \
`oldest` is the age of the first message that is still there, or that a group or work queue has not done yet. Each \
row has the sums of all partitions.

If the output is not a terminal, one picture is printed as text, as with --once.

Exit codes: 0 left or printed, 1 the broker answered ERR, 2 usage, 6 cannot connect, 7 the connection was lost at the start.")]
pub(crate) struct Args {
    /// How often to ask the broker
    #[arg(long, value_name = "TIME", default_value = "1s", value_parser = values::interval)]
    every: Duration,
    /// Print one picture as text. It takes the time of --every, to measure the messages per second
    #[arg(long)]
    once: bool,
    #[command(flatten)]
    connection: Connection,
}

/// How long the broker may take to answer before it counts as gone.
const PATIENCE: Duration = Duration::from_secs(5);
/// How often keys and new samples are looked for.
const LOOK: Duration = Duration::from_millis(50);
/// The width of a picture that is not shown in a terminal.
const TEXT_COLUMNS: u16 = 80;

/// Shows the broker.
pub(crate) fn run(args: Args) -> i32 {
    exit_code("top", top(args))
}

fn top(args: Args) -> Result<(), Failure> {
    let options = Options {
        reply_timeout: PATIENCE,
        start_timeout: Duration::ZERO,
        features: Features::SingleLogs,
        ..Options::default()
    };
    let options = args.connection.options(options)?;
    let mut client = Client::connect(&args.connection.address, options.clone())?;
    let mut ages = Ages::default();
    let first = Sample::take(&mut client, &mut ages)?;
    let address = client.current_address().to_owned();
    if args.once || !io::stdout().is_terminal() {
        thread::sleep(args.every);
        let second = Sample::take(&mut client, &mut ages)?;
        return print(&Snapshot::new(address, &second, Some(&first)));
    }
    if !options.reconnect_for.is_zero() {
        // From here on the screen tells of a lost broker. A client that waits would freeze it.
        client = Client::connect(client.address(), Options { reconnect_for: Duration::ZERO, ..options })?;
    }
    // A signal must not leave the terminal as it is now.
    let is_over = Arc::new(AtomicBool::new(false));
    for signal in [signal_hook::consts::SIGTERM, signal_hook::consts::SIGHUP, signal_hook::consts::SIGINT] {
        signal_hook::flag::register(signal, is_over.clone())?;
    }
    let (sender, samples) = channel();
    let start = Snapshot::new(address, &first, None);
    thread::spawn(move || watch(client, ages, first, args.every, &sender));
    // This also restores the terminal if the program panics.
    let mut terminal = ratatui::try_init()?;
    let shown = show(&mut terminal, start, &samples, &is_over);
    ratatui::try_restore()?;
    shown
}

/// Asks the broker again and again. After an error the client connects again by itself.
fn watch(mut client: Client, mut ages: Ages, first: Sample, every: Duration, sender: &Sender<Snapshot>) {
    let mut last = first;
    let mut next = Instant::now() + every;
    loop {
        thread::sleep(next.saturating_duration_since(Instant::now()));
        next = Instant::now() + every;
        let snapshot = match Sample::take(&mut client, &mut ages) {
            Ok(sample) => {
                let snapshot = Snapshot::new(client.current_address().to_owned(), &sample, Some(&last));
                last = sample;
                snapshot
            }
            Err(error) => {
                let seconds = last.taken.elapsed().as_secs();
                let trouble = escape::text(format!("no answer for {seconds} s, trying again: {error}"));
                Snapshot { trouble: Some(trouble), ..Snapshot::new(client.current_address().to_owned(), &last, None) }
            }
        };
        if sender.send(snapshot).is_err() {
            return;
        }
    }
}

/// Draws until the user leaves.
fn show(
    terminal: &mut ratatui::DefaultTerminal,
    mut snapshot: Snapshot,
    samples: &Receiver<Snapshot>,
    is_over: &AtomicBool,
) -> Result<(), Failure> {
    let mut view = View::default();
    let mut is_new = true;
    while !is_over.load(Ordering::Relaxed) {
        if is_new {
            terminal.draw(|frame| view::render(&snapshot, &mut view, frame.area(), frame.buffer_mut()))?;
        }
        is_new = event::poll(LOOK)?;
        if is_new {
            match event::read()? {
                Event::Key(key) if is_end(key) => break,
                Event::Key(key) if key.kind != KeyEventKind::Release => view.press(key.code, &snapshot),
                _ => {}
            }
        }
        match samples.try_recv() {
            Ok(newer) => (snapshot, is_new) = (newer, true),
            Err(TryRecvError::Empty) => {}
            Err(TryRecvError::Disconnected) => break,
        }
    }
    Ok(())
}

fn is_end(key: KeyEvent) -> bool {
    let is_interrupt = key.code == KeyCode::Char('c') && key.modifiers.contains(KeyModifiers::CONTROL);
    is_interrupt || matches!(key.code, KeyCode::Char('q') | KeyCode::Esc)
}

/// Prints a picture with everything, as text.
fn print(snapshot: &Snapshot) -> Result<(), Failure> {
    let area = Rect::new(0, 0, TEXT_COLUMNS, view::height(snapshot));
    let mut buffer = Buffer::empty(area);
    view::render(snapshot, &mut View::text(), area, &mut buffer);
    let rows = buffer.content.chunks(usize::from(area.width));
    let lines = rows.map(|row| row.iter().map(|cell| cell.symbol()).collect::<String>().trim_end().to_owned());
    let text = lines.collect::<Vec<String>>().join("\n");
    let mut out = output();
    writeln!(out, "{}", text.trim_end())?;
    Ok(out.flush()?)
}
