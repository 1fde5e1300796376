//! Reads text as editors, Windows and spreadsheets save it.
//!
//! A UTF-8 byte order mark (BOM) is dropped. UTF-16 and UTF-32 are refused by name. A line ends with LF or CRLF. CR alone ends a line only
//! in input that has no LF, so that a CR inside a message stays there.

use std::fs::File;
use std::io::{self, BufRead, Cursor, ErrorKind, Read};
use std::path::Path;

/// The size limit of a configuration, a certificate, a key or a password file.
pub(crate) const SMALL_FILE_BYTES_MAX: u64 = 1 << 20;

const BOM: &[u8] = b"\xef\xbb\xbf";

/// Reads a whole file of UTF-8 text. Lines end with LF in the result. The error does not name the file.
pub(crate) fn read_file(path: &Path, bytes_max: u64) -> io::Result<String> {
    let mut bytes = Vec::new();
    // A pipe or a device has no size to look at first.
    File::open(path)?.take(bytes_max + 1).read_to_end(&mut bytes)?;
    check_size(&bytes, bytes_max)?;
    let text = utf8(without_bom(&bytes)?)?;
    Ok(text.replace(if text.contains('\n') { "\r\n" } else { "\r" }, "\n"))
}

/// Reads the first line, such as a password, without waiting for the end of the input.
pub(crate) fn first_line(input: impl BufRead) -> io::Result<String> {
    let mut lines = LineReader::new(input, SMALL_FILE_BYTES_MAX);
    let line = lines.next_line()?.unwrap_or_default();
    check_size(line, SMALL_FILE_BYTES_MAX)?;
    let line = utf8(line)?;
    match looks_wide(line.as_bytes()) {
        true => Err(invalid("the text looks like UTF-16; save it as UTF-8".into())),
        false => Ok(line.to_owned()),
    }
}

/// Drops the BOM from the start of a text. Fails if the text is UTF-16 or UTF-32.
pub(crate) fn without_bom(bytes: &[u8]) -> io::Result<&[u8]> {
    let is_text = |byte: &u8| byte.is_ascii_graphic() || byte.is_ascii_whitespace();
    let encoding = match bytes {
        [0xff, 0xfe, 0, 0, ..] | [0, 0, 0xfe, 0xff, ..] => "UTF-32",
        [0xff, 0xfe, ..] | [0xfe, 0xff, ..] => "UTF-16",
        [a, 0, b, 0, ..] | [0, a, 0, b, ..] if is_text(a) && is_text(b) => "UTF-16",
        _ => return Ok(bytes.strip_prefix(BOM).unwrap_or(bytes)),
    };
    Err(invalid(format!("the text is {encoding}; save it as UTF-8")))
}

/// Whether a line may be UTF-16 or UTF-32 in any script: it begins with a BOM, or a zero byte stands beside its LF. Binary data can look
/// the same.
pub(crate) fn looks_wide(line: &[u8]) -> bool {
    matches!(line, [0xff, 0xfe, ..] | [0xfe, 0xff, ..] | [0, ..] | [.., 0])
}

/// Splits a stream into lines, which need not be valid UTF-8.
pub(crate) struct LineReader<R> {
    /// What was read in search of the first LF, and then the rest.
    input: io::Chain<Cursor<Vec<u8>>, R>,
    line: Vec<u8>,
    read_bytes_max: u64,
    /// `None` before the first line.
    terminator: Option<u8>,
    is_raw: bool,
}

impl<R: BufRead> LineReader<R> {
    /// A line longer than `bytes_max` may be cut short, but stays longer than `bytes_max`. The caller must refuse it and stop.
    pub(crate) fn new(input: R, bytes_max: u64) -> Self {
        let read_bytes_max = bytes_max + (BOM.len() + b"\r\n".len()) as u64;
        let input = Cursor::new(Vec::new()).chain(input);
        LineReader { input, line: Vec::new(), read_bytes_max, terminator: None, is_raw: false }
    }

    /// Splits at LF and keeps every other byte.
    pub(crate) fn raw(input: R, bytes_max: u64) -> Self {
        LineReader { terminator: Some(b'\n'), is_raw: true, ..LineReader::new(input, bytes_max) }
    }

    pub(crate) fn get_ref(&self) -> &R {
        self.input.get_ref().1
    }

    /// The next line, without its line end.
    pub(crate) fn next_line(&mut self) -> io::Result<Option<&[u8]>> {
        let terminator = match self.terminator {
            Some(terminator) => terminator,
            None => self.detect_terminator()?,
        };
        self.line.clear();
        if self.input.by_ref().take(self.read_bytes_max).read_until(terminator, &mut self.line)? == 0 {
            return Ok(None);
        }
        let line = self.line.strip_suffix(&[terminator]).unwrap_or(&self.line);
        if self.is_raw {
            return Ok(Some(line));
        }
        // After `cat a b`, any line can be the first of a file.
        let line = line.strip_prefix(BOM).unwrap_or(line);
        Ok(Some(line.strip_suffix(b"\r").unwrap_or(line)))
    }

    fn detect_terminator(&mut self) -> io::Result<u8> {
        let (start, rest) = self.input.get_mut();
        let start = start.get_mut();
        if rest.take(self.read_bytes_max).read_until(b'\n', start)? == 0 {
            // A terminal reports the end of input only once, so a second read would wait.
            self.read_bytes_max = 0;
        }
        without_bom(start)?;
        let has_only_cr = !start.ends_with(b"\n") && start.contains(&b'\r');
        Ok(*self.terminator.insert(if has_only_cr { b'\r' } else { b'\n' }))
    }
}

fn check_size(bytes: &[u8], bytes_max: u64) -> io::Result<()> {
    if bytes.len() as u64 > bytes_max {
        return Err(invalid(format!("it is over the limit of {bytes_max} bytes; check that this is the right file")));
    }
    Ok(())
}

fn utf8(bytes: &[u8]) -> io::Result<&str> {
    std::str::from_utf8(bytes).map_err(|error| {
        let line = bytes[..error.valid_up_to()].split(|byte| *byte == b'\n').count();
        invalid(format!("line {line} is not UTF-8; save it as UTF-8"))
    })
}

fn invalid(message: String) -> io::Error {
    io::Error::new(ErrorKind::InvalidData, message)
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::io::BufReader;

    fn lines(mut reader: LineReader<impl BufRead>) -> Vec<String> {
        std::iter::from_fn(|| reader.next_line().unwrap().map(|line| utf8(line).unwrap().to_owned())).collect()
    }

    #[test]
    fn lines_do_not_depend_on_how_the_bytes_arrive() {
        for (text, expected) in [
            ("", &[][..]),
            ("a\r\n\r\nb\nc", &["a", "", "b", "c"]),
            ("\u{feff}abc\r\n\u{feff}d\n", &["abc", "d"]),
            ("aa\rbb\rcc\rdd\r", &["aa", "bb", "cc", "dd"]),
            ("a\rb\nc\rd", &["a\rb", "c\rd"]),
        ] {
            for chunk in 1..20 {
                assert_eq!(lines(LineReader::new(BufReader::with_capacity(chunk, text.as_bytes()), 3)), expected);
            }
        }
        assert_eq!(lines(LineReader::raw("\u{feff}a\r\n\r".as_bytes(), 9)), ["\u{feff}a\r", "\r"]);
    }

    #[test]
    fn a_line_that_was_cut_is_over_the_limit() {
        assert!(lines(LineReader::new("\u{feff}abcd\refg\n".as_bytes(), 3))[0].len() > 3);
    }

    #[test]
    fn other_encodings_are_named() {
        for (bytes, name) in [
            (&b"\xff\xfea\0"[..], "UTF-16"),
            (b"\xfe\xff\0a", "UTF-16"),
            (b"a\0b\0\n\0", "UTF-16"),
            (b"\xff\xfe\0\0a\0\0\0", "UTF-32"),
            (b"\x18\x04\x32\x04\r\0\n\0", "UTF-16"),
            (b"caf\xe9", "line 1 is not UTF-8"),
        ] {
            assert!(first_line(bytes).unwrap_err().to_string().contains(name), "{bytes:?}");
        }
    }

    #[test]
    fn endless_input_is_refused() {
        assert!(read_file(Path::new("/dev/zero"), 100).unwrap_err().to_string().contains("limit of 100 bytes"));
        assert!(first_line(BufReader::new(io::repeat(b'x'))).unwrap_err().to_string().contains("limit"));
    }
}
