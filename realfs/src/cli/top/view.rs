//! Draws a snapshot. Nothing here reads a clock or asks a broker, so tests draw into memory.

use super::snapshot::{Copies, Group, Queue, Snapshot, Topic, Transactions};
use indicatif::HumanBytes;
use ratatui::buffer::Buffer;
use ratatui::crossterm::event::KeyCode;
use ratatui::layout::{Alignment, Constraint, Layout, Rect};
use ratatui::style::{Color, Modifier, Style, Stylize};
use ratatui::text::{Line, Span, Text};
use ratatui::widgets::{Paragraph, Row, Table, Widget, Wrap};
use std::time::Duration;

/// What the user has chosen.
#[derive(Default, Debug)]
pub(super) struct View {
    /// The topic whose groups and work queues are shown. `None`: those of all topics.
    topic: Option<String>,
    /// How many groups and work queues are scrolled past.
    scrolled: usize,
    /// There are no keys and no colours.
    is_text: bool,
}

/// How far a key scrolls.
const PAGE: usize = 5;
const TABLE_COLUMNS_MAX: u16 = 110;
/// A picture that is printed as text has at most so many lines for each table.
const TEXT_ROWS_MAX: usize = 1000;

impl View {
    /// For a picture that is printed.
    pub(super) fn text() -> View {
        View { is_text: true, ..View::default() }
    }

    /// Applies a key.
    pub(super) fn press(&mut self, key: KeyCode, snapshot: &Snapshot) {
        let last = snapshot.topics.len();
        let now = self.row(snapshot);
        let row = match key {
            KeyCode::Up | KeyCode::Char('k') => now.saturating_sub(1),
            KeyCode::Down | KeyCode::Char('j') => (now + 1).min(last),
            KeyCode::Home => 0,
            KeyCode::End => last,
            KeyCode::PageUp => return self.scrolled = self.scrolled.saturating_sub(PAGE),
            KeyCode::PageDown => return self.scrolled += PAGE,
            _ => return,
        };
        self.topic = row.checked_sub(1).map(|at| snapshot.topics[at].name.clone());
        self.scrolled = 0;
    }

    /// The chosen row of the topics. The first one stands for all topics.
    fn row(&self, snapshot: &Snapshot) -> usize {
        let chosen = self.topic.as_ref();
        chosen.and_then(|name| snapshot.topics.iter().position(|topic| topic.name == *name)).map_or(0, |at| at + 1)
    }

    fn shows(&self, topic: &str) -> bool {
        self.topic.as_ref().is_none_or(|chosen| chosen == topic)
    }
}

/// A column of a table.
struct Column<T> {
    head: &'static str,
    /// 0: it shares what the others leave with all columns of this width.
    width: u16,
    /// It is shown in terminals that have at least so many columns.
    from: u16,
    cell: fn(&T, u16) -> Line<'static>,
}

const fn column<T>(head: &'static str, width: u16, from: u16, cell: fn(&T, u16) -> Line<'static>) -> Column<T> {
    Column { head, width, from, cell }
}

const TOPICS: [Column<Topic>; 8] = [
    column("topic", 0, 0, |topic, width| name(&topic.name, width)),
    column("start", 9, 70, |topic, width| number(topic.start, width)),
    column("durable", 9, 40, |topic, width| number(topic.durable, width)),
    column("written", 9, 80, |topic, width| number(topic.written, width)),
    column("next", 9, 30, |topic, width| number(topic.next, width)),
    column("log", 10, 60, bar),
    column("msg/s", 7, 50, |topic, width| {
        topic.per_second.map_or("-".into(), |rate| number(rate.round() as u64, width))
    }),
    column("oldest", 6, 60, |topic, _| age(topic.oldest)),
];

const GROUPS: [Column<Group>; 6] = [
    column("topic", 0, 60, |group, width| name(&group.topic, width)),
    column("group", 0, 0, |group, width| name(&group.name, width)),
    column("committed", 10, 50, |group, width| number(group.committed, width)),
    column("lag", 9, 20, |group, width| match group.lag {
        0 => number(0, width),
        lag => number(lag, width).yellow(),
    }),
    column("held", 6, 40, |group, _| match (group.is_paused, group.is_held) {
        (true, _) => "paused".into(),
        (false, true) => "yes".into(),
        (false, false) => "no".into(),
    }),
    column("oldest", 6, 40, |group, _| age(group.oldest)),
];

const QUEUES: [Column<Queue>; 8] = [
    column("topic", 0, 70, |queue, width| name(&queue.topic, width)),
    column("work queue", 0, 0, |queue, width| name(&queue.name, width)),
    column("ready", 8, 20, |queue, width| number(queue.ready, width)),
    column("reserved", 8, 30, |queue, width| number(queue.reserved, width)),
    column("delayed", 7, 50, |queue, width| number(queue.delayed, width)),
    column("dying", 5, 70, |queue, width| number(queue.dying, width)),
    column("waiting", 7, 60, |queue, width| match queue.is_paused {
        true => "paused".into(),
        false => number(queue.waiting, width),
    }),
    column("oldest", 6, 40, |queue, _| age(queue.oldest)),
];

/// How many lines are needed to show everything.
pub(super) fn height(snapshot: &Snapshot) -> u16 {
    let rows = [snapshot.topics.len() + 1, snapshot.groups.len(), snapshot.queues.len()];
    head_lines(snapshot) + rows.into_iter().map(|rows| lines(rows.min(TEXT_ROWS_MAX))).sum::<u16>()
}

/// The lines above the tables: the broker, its forces or its trouble in two lines, its copies and its transactions.
fn head_lines(snapshot: &Snapshot) -> u16 {
    3 + u16::from(snapshot.copies.all > 0) + u16::from(snapshot.transactions.is_some())
}

/// The lines of a table: its head, its rows, and an empty one. A table without rows is not shown.
fn lines(rows: usize) -> u16 {
    if rows == 0 { 0 } else { u16::try_from(rows + 2).unwrap_or(u16::MAX) }
}

/// Draws everything.
pub(super) fn render(snapshot: &Snapshot, view: &mut View, area: Rect, buffer: &mut Buffer) {
    let keys = if view.is_text { 0 } else { 1 };
    let parts = [Constraint::Length(head_lines(snapshot)), Constraint::Fill(1), Constraint::Length(keys)];
    let [head, tables, foot] = Layout::vertical(parts).areas(area);
    // In a wider table the eye would lose the row between a name and its numbers.
    let tables = Rect { width: tables.width.min(TABLE_COLUMNS_MAX), ..tables };
    render_head(snapshot, head, buffer);
    render_keys(foot, buffer);

    let groups: Vec<&Group> = snapshot.groups.iter().filter(|group| view.shows(&group.topic)).collect();
    let queues: Vec<&Queue> = snapshot.queues.iter().filter(|queue| view.shows(&queue.topic)).collect();
    let all = all_topics(snapshot);
    let topics: Vec<&Topic> = [&all].into_iter().chain(&snapshot.topics).collect();
    let requested = [lines(topics.len()), lines(groups.len()), lines(queues.len())];
    let [of_topics, of_groups, of_queues] =
        Layout::vertical(share(tables.height, requested).map(Constraint::Length)).areas(tables);

    let chosen = view.row(snapshot);
    // The chosen topic stays in sight.
    let first = (chosen + 1).saturating_sub(rows_in(of_topics));
    render_table(&TOPICS, &topics, first, (!view.is_text).then_some(chosen), of_topics, buffer);
    // Not further than the end of the longer list.
    let left = |rows: usize, area| rows.saturating_sub(rows_in(area));
    view.scrolled = view.scrolled.min(left(groups.len(), of_groups).max(left(queues.len(), of_queues)));
    render_table(&GROUPS, &groups, view.scrolled.min(left(groups.len(), of_groups)), None, of_groups, buffer);
    render_table(&QUEUES, &queues, view.scrolled.min(left(queues.len(), of_queues)), None, of_queues, buffer);
}

/// How many rows of a table fit, without its head and the empty line.
fn rows_in(area: Rect) -> usize {
    usize::from(area.height.saturating_sub(2))
}

/// Divides lines among tables. What one doesn't need, the others get.
fn share(mut lines: u16, requested: [u16; 3]) -> [u16; 3] {
    let mut given = [0; 3];
    let mut order = [0, 1, 2];
    order.sort_by_key(|at| requested[*at]);
    for (served, at) in order.into_iter().enumerate() {
        let tables_left = (requested.len() - served) as u16;
        given[at] = requested[at].min(lines / tables_left);
        lines -= given[at];
    }
    given
}

/// The row that stands for all topics.
fn all_topics(snapshot: &Snapshot) -> Topic {
    let topics = &snapshot.topics;
    let sum = |of: fn(&Topic) -> u64| topics.iter().map(of).sum();
    Topic {
        name: format!("all {}", topics.len()),
        start: sum(|topic| topic.start),
        durable: sum(|topic| topic.durable),
        written: sum(|topic| topic.written),
        next: sum(|topic| topic.next),
        per_second: topics.iter().filter_map(|topic| topic.per_second).reduce(|sum, rate| sum + rate),
        oldest: topics.iter().filter_map(|topic| topic.oldest).max(),
    }
}

fn render_head(snapshot: &Snapshot, area: Rect, buffer: &mut Buffer) {
    let Snapshot { address, trouble, connections, disk_bytes, forces, .. } = snapshot;
    let plural = if *connections == 1 { "" } else { "s" };
    let mut first = vec![
        Span::from(format!("plimsoll {address}")).bold(),
        format!("   {connections} connection{plural}   {} on disk", HumanBytes(*disk_bytes)).into(),
    ];
    for (count, what) in [
        (u64::from(snapshot.is_disk_full), "THE DISK IS FULL".to_owned()),
        (snapshot.quarantined, format!("DAMAGED TOPICS: {}", snapshot.quarantined)),
        (snapshot.left_out, format!("not shown: {}", snapshot.left_out)),
    ] {
        if count > 0 {
            first.extend(["   ".into(), Span::from(what).red().bold()]);
        }
    }
    let second = match (trouble, forces) {
        (Some(trouble), _) => Line::from(trouble.clone()).red(),
        (None, None) => "forces: measuring".into(),
        (None, Some(forces)) => match forces.seconds {
            None => "forces: none now".into(),
            Some((mean, most)) => {
                let rate = forces.per_second;
                format!("forces: {rate:.0}/s   mean {}   99% within {}", time(mean), time(most)).into()
            }
        },
    };
    let copies = snapshot.copies;
    let mut below_first = vec![second];
    if trouble.is_none() && copies.all > 0 {
        let Copies { complete, all, behind_seconds } = copies;
        let state = Line::from(format!("copies: {complete} of {all} complete   {} behind", time(behind_seconds)));
        below_first.push(if complete < all { state.yellow() } else { state });
    }
    below_first.extend(snapshot.transactions.as_ref().filter(|_| trouble.is_none()).map(transactions_line));
    let [top, below] = Layout::vertical([Constraint::Length(1), Constraint::Fill(1)]).areas(area);
    Line::from(first).render(top, buffer);
    // An error message can be longer than a line.
    Paragraph::new(below_first).wrap(Wrap { trim: true }).render(below, buffer);
}

fn transactions_line(Transactions { open, oldest_age, oldest_id }: &Transactions) -> Line<'static> {
    if *open == 0 {
        return "transactions: none open".into();
    }
    let text = format!("transactions: {open} open   oldest {}", age(*oldest_age));
    if oldest_id.is_empty() {
        return text.into();
    }
    Line::from(format!("{text}   {}", crate::escape::text(oldest_id.as_str()))).yellow()
}

fn render_keys(area: Rect, buffer: &mut Buffer) {
    let keys = " ↑↓ topic   PgUp PgDn scroll   q quit ";
    let legend = "█ durable │ ▒ written ░ in memory ";
    let style = Style::new().add_modifier(Modifier::REVERSED);
    buffer.set_style(area, style);
    Line::from(keys).render(area, buffer);
    if usize::from(area.width) >= keys.chars().count() + legend.chars().count() {
        Line::from(legend).alignment(Alignment::Right).render(area, buffer);
    }
}

/// Draws the rows from `first` on. Columns without a width are names, all others are aligned to the right.
fn render_table<T>(
    columns: &[Column<T>],
    rows: &[&T],
    first: usize,
    chosen: Option<usize>,
    area: Rect,
    buffer: &mut Buffer,
) {
    let visible = rows_in(area);
    if visible == 0 {
        return;
    }
    let columns: Vec<&Column<T>> = columns.iter().filter(|column| column.from <= area.width).collect();
    let names = columns.iter().filter(|column| column.width == 0).count() as u16;
    // One character lies between two columns.
    let taken = columns.iter().map(|column| column.width).sum::<u16>() + columns.len() as u16 - 1;
    let name_width = area.width.saturating_sub(taken) / names;
    let aligned = |column: &Column<T>, line: Line<'static>| match column.width {
        0 => Text::from(line),
        _ => Text::from(line.alignment(Alignment::Right)),
    };
    let last = (first + visible).min(rows.len());
    let cut = (last - first < rows.len()).then(|| format!(" {}-{last} of {}", first + 1, rows.len()));
    let name = columns.iter().rposition(|column| column.width == 0);
    let heads = columns.iter().enumerate().map(|(at, column)| {
        let more = cut.as_deref().filter(|_| Some(at) == name).unwrap_or_default();
        aligned(column, format!("{}{more}", column.head).into())
    });
    let shown = rows[first..last].iter().enumerate().map(|(at, row)| {
        let cells = columns.iter().map(|column| {
            aligned(column, (column.cell)(row, if column.width == 0 { name_width } else { column.width }))
        });
        let style = if chosen == Some(first + at) { Style::new().reversed() } else { Style::new() };
        Row::new(cells).style(style)
    });
    let widths = columns.iter().map(|column| match column.width {
        0 => Constraint::Fill(1),
        width => Constraint::Length(width),
    });
    let header = Row::new(heads).style(Style::new().fg(Color::Cyan).bold());
    Widget::render(Table::new(shown, widths).header(header), area, buffer);
}

/// The messages of a topic. The Plimsoll line stands where the durable ones end. What is not durable has at least one character.
fn bar(topic: &Topic, width: u16) -> Line<'static> {
    let all = topic.next.saturating_sub(topic.start);
    let room = u64::from(width.saturating_sub(1));
    let part = |messages: u64| match messages {
        0 => 0,
        _ => (u128::from(messages) * u128::from(room) / u128::from(all.max(1))).max(1) as u64,
    };
    let in_memory = part(topic.next.saturating_sub(topic.written)).min(room);
    let written = part(topic.written.saturating_sub(topic.durable)).min(room - in_memory);
    let durable = if all == 0 { 0 } else { room - in_memory - written };
    let repeat = |text: &str, count: u64| text.repeat(count as usize);
    let rest = format!("{}{}", repeat("▒", written), repeat("░", in_memory));
    let empty = repeat(" ", room - durable - written - in_memory);
    Line::from(vec![repeat("█", durable).blue(), "│".bold(), rest.yellow(), empty.into()])
}

/// A name that fits. If it is too long, `…` stands for its end.
fn name(name: &str, width: u16) -> Line<'static> {
    let (name, width) = (crate::escape::text(name), usize::from(width));
    match name.chars().count() > width {
        true => name.chars().take(width.saturating_sub(1)).chain(['…']).collect::<String>().into(),
        false => name.into(),
    }
}

/// A number that fits. If it has too many digits, the last ones are left out: 1234567k.
fn number(number: u64, width: u16) -> Line<'static> {
    let units = ["", "k", "M", "G", "T", "P", "E"];
    let texts = units.iter().zip(0..).map(|(unit, thousands)| format!("{}{unit}", number / 1000_u64.pow(thousands)));
    let fits = |text: &String| text.len() <= usize::from(width);
    texts.clone().find(fits).or(texts.last()).unwrap_or_default().into()
}

fn age(age: Option<Duration>) -> Line<'static> {
    let Some(seconds) = age.map(|age| age.as_secs()) else { return "-".into() };
    match seconds {
        0..120 => format!("{seconds}s"),
        120..7200 => format!("{}m", seconds / 60),
        7200..172_800 => format!("{}h", seconds / 3600),
        _ => format!("{}d", seconds / 86_400),
    }
    .into()
}

fn time(seconds: f64) -> String {
    match seconds {
        0.0..0.001 => format!("{:.0} µs", seconds * 1e6),
        0.001..1.0 => format!("{:.1} ms", seconds * 1e3),
        _ => format!("{seconds:.1} s"),
    }
}

#[cfg(test)]
mod tests {
    use super::super::snapshot::Forces;
    use super::*;
    use ratatui::Terminal;
    use ratatui::backend::TestBackend;

    fn snapshot() -> Snapshot {
        let topic = |name: &str, next| Topic {
            name: name.into(),
            start: 10,
            durable: next - 20,
            written: next - 10,
            next,
            per_second: Some(250.4),
            oldest: Some(Duration::from_secs(3 * 3600)),
        };
        let group = |n: u64| Group { topic: "orders".into(), name: format!("g{n}"), lag: n, ..Group::default() };
        Snapshot {
            address: "127.0.0.1:7717".into(),
            connections: 3,
            forces: Some(Forces { per_second: 100.0, seconds: Some((0.0012, 0.005)) }),
            topics: vec![topic("mails", 1010), topic("orders", 12_345_678_901)],
            groups: (0..40).map(group).collect(),
            queues: vec![Queue { topic: "mails".into(), name: "send".into(), ready: 7, ..Queue::default() }],
            ..Snapshot::default()
        }
    }

    fn draw(snapshot: &Snapshot, view: &mut View, width: u16, height: u16) -> Vec<String> {
        let mut terminal = Terminal::new(TestBackend::new(width, height)).unwrap();
        terminal.draw(|frame| render(snapshot, view, frame.area(), frame.buffer_mut())).unwrap();
        let rows = terminal.backend().buffer().content.chunks(usize::from(width.max(1)));
        rows.map(|row| row.iter().map(|cell| cell.symbol()).collect::<String>().trim_end().to_owned()).collect()
    }

    #[test]
    fn an_old_transaction_is_named() {
        let old = Transactions { open: 2, oldest_age: Some(Duration::from_secs(45)), oldest_id: "shop\x1b".into() };
        let shown = draw(&Snapshot { transactions: Some(old), ..snapshot() }, &mut View::default(), 80, 24);
        assert_eq!(shown[2], r"transactions: 2 open   oldest 45s   shop\u{1b}");
    }

    #[test]
    fn a_small_terminal_shows_everything_that_matters() {
        let shown = draw(&snapshot(), &mut View::default(), 80, 24);
        let text = shown.join("\n");
        for line in [
            "plimsoll 127.0.0.1:7717   3 connections   0 B on disk",
            "forces: 100/s   mean 1.2 ms   99% within 5.0 ms",
            "mails                 10       990      1000      1010 ███████│▒░     250     3h",
            "orders                10 12345678k 12345678k 12345678k ███████│▒░     250     3h",
        ] {
            assert!(shown.iter().any(|found| found == line), "{line}\n{text}");
        }
        assert!(text.contains("group 1-10 of 40") && text.contains("work queue"), "{text}");
    }

    #[test]
    fn copies_have_a_line_of_their_own() {
        let copies = Copies { all: 2, complete: 1, behind_seconds: 0.25 };
        let shown = draw(&Snapshot { copies, ..snapshot() }, &mut View::default(), 80, 24);
        assert_eq!(shown[2..4], ["copies: 1 of 2 complete   250.0 ms behind", ""]);
    }

    #[test]
    fn keys_choose_a_topic_and_scroll() {
        let (snapshot, mut view) = (snapshot(), View::default());
        let press = |key, view: &mut View| {
            view.press(key, &snapshot);
            draw(&snapshot, view, 80, 24).join("\n")
        };
        let mails = press(KeyCode::Down, &mut view);
        assert!(mails.contains("send") && !mails.contains("g1"), "{mails}");
        let orders = press(KeyCode::End, &mut view);
        assert!(orders.contains("g1") && !orders.contains("send"), "{orders}");
        for _ in 0..20 {
            press(KeyCode::PageDown, &mut view);
        }
        let end = press(KeyCode::PageDown, &mut view);
        assert!(end.contains("g39") && !end.contains("g20 "), "{end}");
        assert!(!press(KeyCode::PageUp, &mut view).contains("g39"), "it scrolls back at once");
        assert!(press(KeyCode::Home, &mut view).contains("send"));
    }

    #[test]
    fn no_terminal_is_too_small() {
        let away = Snapshot { trouble: Some("no answer for 3 s".into()), ..snapshot() };
        let widths = [0, 1, 2, 7, 20, 45, 61, 79, 200];
        let sizes = widths.into_iter().flat_map(|width| (0..10).chain([50]).map(move |height| (width, height)));
        for snapshot in [snapshot(), away, Snapshot::default()] {
            for (width, height) in sizes.clone() {
                draw(&snapshot, &mut View::default(), width, height);
            }
        }
    }

    #[test]
    fn a_bar_shows_the_smallest_part_that_is_not_durable() {
        let told = |start, durable, written, next| {
            let topic = Topic { start, durable, written, next, ..Topic::default() };
            bar(&topic, 10).to_string()
        };
        assert_eq!(told(0, 0, 0, 0), "│         ");
        assert_eq!(told(5, 1_000_000, 1_000_000, 1_000_000), "█████████│");
        assert_eq!(told(0, 999_998, 999_999, 1_000_000), "███████│▒░");
        assert_eq!(told(0, 0, 0, 1_000_000), "│░░░░░░░░░");
        assert_eq!(told(0, u64::MAX / 2, u64::MAX, u64::MAX), "█████│▒▒▒▒");
    }
}
