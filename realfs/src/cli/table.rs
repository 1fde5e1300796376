//! Tables for people. Each column is as wide as its widest cell, within a limit. Numbers are aligned to the right.

use super::escape;
use std::io::{self, Write};

/// A longer cell, such as a long name, is printed whole, but widens only its own row.
const WIDTH_MAX: usize = 64;

/// A column: its name, when it is shown, and its cell for a row.
pub(crate) type Column<T> = (&'static str, When, fn(&T) -> String);

/// When a column is shown. Without `--wide` a table should fit 80 columns.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum When {
    Always,
    /// With `--wide`.
    Wide,
    /// With `--wide`, or if a row has something other than 0 or `-`. For what is rare and must be seen.
    IfAny,
}

/// A table that is being filled.
pub(crate) struct Table {
    rows: Vec<Vec<String>>,
}

impl Table {
    /// A table with these names of columns.
    pub(crate) fn new(heads: &[&str]) -> Table {
        Table { rows: vec![heads.iter().map(|head| (*head).to_owned()).collect()] }
    }

    /// A table of these rows, with the columns that are shown.
    pub(crate) fn of<T>(columns: &[Column<T>], rows: &[T], wide: bool) -> Table {
        let is_shown = |(_, when, cell): &&Column<T>| match when {
            _ if wide => true,
            When::Always => true,
            When::Wide => false,
            When::IfAny => rows.iter().any(|row| !matches!(&cell(row)[..], "0" | "-")),
        };
        let columns: Vec<&Column<T>> = columns.iter().filter(is_shown).collect();
        let mut table = Table { rows: vec![columns.iter().map(|(head, ..)| (*head).to_owned()).collect()] };
        for row in rows {
            table.row(columns.iter().map(|(.., cell)| cell(row)));
        }
        table
    }

    /// Adds a last column. It must have a cell for each row.
    pub(crate) fn column(&mut self, head: &str, cells: impl IntoIterator<Item = String>) {
        let cells = [head.to_owned()].into_iter().chain(cells);
        for (row, cell) in self.rows.iter_mut().zip(cells) {
            row.push(escape::text(&cell));
        }
    }

    /// Adds a row. It must have a cell for each column. Control characters are escaped.
    pub(crate) fn row(&mut self, cells: impl IntoIterator<Item = String>) {
        let cells: Vec<String> = cells.into_iter().map(escape::text).collect();
        debug_assert_eq!(cells.len(), self.rows[0].len());
        self.rows.push(cells);
    }

    /// Prints it.
    pub(crate) fn print(&self, out: &mut dyn Write) -> io::Result<()> {
        let columns = self.rows[0].len();
        let widest = |column: usize| {
            let widths = self.rows.iter().map(|row| row[column].chars().count());
            widths.filter(|width| *width <= WIDTH_MAX).max().unwrap_or(0)
        };
        let widths: Vec<usize> = (0..columns).map(widest).collect();
        // An address or a cron pattern can begin with a digit, but is not a number.
        let is_number =
            |cell: &String| cell == "-" || cell.starts_with(|c: char| c.is_ascii_digit()) && !cell.contains([':', '*']);
        let numeric: Vec<bool> =
            (0..columns).map(|column| self.rows[1..].iter().all(|row| is_number(&row[column]))).collect();
        for row in &self.rows {
            let mut line = String::new();
            for (column, cell) in row.iter().enumerate() {
                let width = widths[column];
                match numeric[column] {
                    true => line.push_str(&format!("{cell:>width$}  ")),
                    false => line.push_str(&format!("{cell:<width$}  ")),
                }
            }
            writeln!(out, "{}", line.trim_end())?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rare_and_wide_columns_are_shown_when_they_are_wanted() {
        let columns: [Column<[u64; 3]>; 3] = [
            ("a", When::Always, |row| row[0].to_string()),
            ("b", When::Wide, |row| row[1].to_string()),
            ("c", When::IfAny, |row| row[2].to_string()),
        ];
        for (rows, wide, heads) in
            [([[0, 1, 0]], false, &["a"][..]), ([[0, 1, 2]], false, &["a", "c"]), ([[0, 0, 0]], true, &["a", "b", "c"])]
        {
            assert_eq!(Table::of(&columns, &rows, wide).rows[0], heads, "{rows:?} {wide}");
        }
    }

    #[test]
    fn a_cell_stays_in_its_row() {
        let mut table = Table::new(&["path"]);
        table.row(["a b\n\u{202e}".to_owned()]);
        assert_eq!(table.rows[1], [r"a b\n\u{202e}"]);
    }

    #[test]
    fn a_long_name_widens_only_its_own_row() {
        let (mut table, long, mut out) = (Table::new(&["topic", "next"]), "x".repeat(249), Vec::new());
        table.row([long.clone(), "1".to_owned()]);
        table.row(["a", "2"].map(str::to_owned));
        table.print(&mut out).unwrap();
        assert_eq!(String::from_utf8(out).unwrap(), format!("topic  next\n{long}     1\na         2\n"));
    }

    #[test]
    fn columns_are_aligned() {
        let mut table = Table::new(&["topic", "next", "peer"]);
        table.row(["default", "7", "192.0.2.1:5"].map(str::to_owned));
        table.row(["x", "12345", "-"].map(str::to_owned));
        let mut out = Vec::new();
        table.print(&mut out).unwrap();
        assert_eq!(
            String::from_utf8(out).unwrap(),
            "topic     next  peer\ndefault      7  192.0.2.1:5\nx        12345  -\n"
        );
    }
}
