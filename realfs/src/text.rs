//! Reads text as editors, Windows and spreadsheets save it.
//!
//! Text is UTF-8, or UTF-16 if its byte order mark (BOM) says so. A line ends with LF or CRLF. CR alone ends a line
//! only in input that has no LF, so that a CR inside a message stays there.

use encoding_rs::UTF_8;
use encoding_rs_io::DecodeReaderBytesBuilder;
use memchr::memchr;
use std::borrow::Cow;
use std::fs::File;
use std::io::{self, BufRead, BufReader, Cursor, ErrorKind, Read};
use std::path::Path;

/// The size limit of a configuration, a certificate, a key or a password file.
pub(crate) const SMALL_FILE_BYTES_MAX: u64 = 1 << 20;

const UTF8_BOM: &[u8] = b"\xef\xbb\xbf";
const BUFFER_BYTES: usize = 1 << 20;

/// Reads a whole file of text. Lines end with LF in the result. The error does not name the file.
pub(crate) fn read_file(path: &Path, bytes_max: u64) -> io::Result<String> {
    let mut bytes = Vec::new();
    // A pipe or a device has no size to look at first.
    File::open(path)?.take(bytes_max + 1).read_to_end(&mut bytes)?;
    check_size(&bytes, bytes_max)?;
    let text = decode(&bytes)?;
    Ok(text.replace(if text.contains('\n') { "\r\n" } else { "\r" }, "\n"))
}

/// Reads the first line, such as a password, without waiting for the end of the input.
pub(crate) fn first_line(input: impl Read) -> io::Result<String> {
    let mut lines = LineReader::new(input, SMALL_FILE_BYTES_MAX)?;
    let line = lines.next_line()?.unwrap_or_default();
    check_size(line, SMALL_FILE_BYTES_MAX)?;
    Ok(decode(line)?.into_owned())
}

/// Decodes a whole text, and drops its BOM.
pub(crate) fn decode(bytes: &[u8]) -> io::Result<Cow<'_, str>> {
    let (text, encoding, is_malformed) = UTF_8.decode(bytes);
    if is_malformed {
        let (before, _) = text.split_once(char::REPLACEMENT_CHARACTER).expect("it stands for the malformed bytes");
        let line = before.matches('\n').count() + 1;
        return Err(invalid(format!("line {line} is not {}; save it as UTF-8", encoding.name())));
    }
    Ok(text)
}

/// Splits a stream into lines. Bytes that are no valid UTF-8 stay as they are.
pub(crate) struct LineReader<'a> {
    /// What was read in search of the first LF, and then the rest.
    input: io::Chain<Cursor<Vec<u8>>, BufReader<Box<dyn Read + 'a>>>,
    line: Vec<u8>,
    read_bytes_max: u64,
    /// `None` before the first line.
    terminator: Option<u8>,
    is_raw: bool,
}

impl<'a> LineReader<'a> {
    /// Waits for the first byte of the input. A line longer than `bytes_max` may be cut short, but stays longer than
    /// `bytes_max`. The caller must refuse it and stop.
    pub(crate) fn new(input: impl Read + 'a, bytes_max: u64) -> io::Result<Self> {
        // With a larger buffer, lines could wait here where `has_line` does not see them.
        let mut input = BufReader::with_capacity(1, input);
        let decoded: Box<dyn Read + 'a> = match input.fill_buf()? {
            // A terminal reports the end of input only once, so a second read would wait.
            [] => Box::new(io::empty()),
            // The decoder waits for three bytes, and the first line in a pipe can be shorter. So it gets only input
            // that can begin with the BOM of UTF-16.
            [0xfe | 0xff] => Box::new(DecodeReaderBytesBuilder::new().strip_bom(true).build(input)),
            _ => Box::new(input),
        };
        Ok(LineReader { terminator: None, is_raw: false, ..LineReader::raw(decoded, bytes_max) })
    }

    /// Splits at LF and keeps every other byte.
    pub(crate) fn raw(input: impl Read + 'a, bytes_max: u64) -> Self {
        let input: Box<dyn Read + 'a> = Box::new(input);
        LineReader {
            input: Cursor::new(Vec::new()).chain(BufReader::with_capacity(BUFFER_BYTES, input)),
            line: Vec::new(),
            read_bytes_max: bytes_max + (UTF8_BOM.len() + b"\r\n".len()) as u64,
            terminator: Some(b'\n'),
            is_raw: true,
        }
    }

    /// Whether another line has been read from the input already.
    pub(crate) fn has_line(&self) -> bool {
        let (_, rest) = self.input.get_ref();
        memchr(b'\n', rest.buffer()).is_some()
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
        let line = line.strip_prefix(UTF8_BOM).unwrap_or(line);
        Ok(Some(line.strip_suffix(b"\r").unwrap_or(line)))
    }

    fn detect_terminator(&mut self) -> io::Result<u8> {
        let (start, rest) = self.input.get_mut();
        let start = start.get_mut();
        rest.take(self.read_bytes_max).read_until(b'\n', start)?;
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

fn invalid(message: String) -> io::Error {
    io::Error::new(ErrorKind::InvalidData, message)
}

/// Names and values, as the client library takes them.
pub(crate) fn borrowed<'a>(pairs: &'a [(&str, String)]) -> Vec<(&'a str, &'a str)> {
    pairs.iter().map(|(name, value)| (*name, value.as_str())).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Gives at most `bytes_max` bytes in each read, as a pipe may.
    struct Pieces<'a> {
        bytes: &'a [u8],
        bytes_max: usize,
    }

    impl Read for Pieces<'_> {
        fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
            let length = buffer.len().min(self.bytes_max);
            self.bytes.read(&mut buffer[..length])
        }
    }

    /// The rest of a pipe whose writer has paused.
    struct Silence;

    impl Read for Silence {
        fn read(&mut self, _: &mut [u8]) -> io::Result<usize> {
            panic!("this read would wait")
        }
    }

    fn lines(mut reader: LineReader<'_>) -> Vec<String> {
        std::iter::from_fn(|| reader.next_line().unwrap().map(|line| str::from_utf8(line).unwrap().into())).collect()
    }

    fn utf16(text: &str, unit_bytes: fn(u16) -> [u8; 2]) -> Vec<u8> {
        format!("\u{feff}{text}").encode_utf16().flat_map(unit_bytes).collect()
    }

    #[test]
    fn lines_do_not_depend_on_the_encoding_or_on_how_the_bytes_arrive() {
        for (text, expected) in [
            ("", &[][..]),
            ("a\r\n\r\nb\nc", &["a", "", "b", "c"]),
            ("\u{feff}abc\r\n\u{feff}d\n", &["abc", "d"]),
            ("aa\rbb\rcc\rdd\r", &["aa", "bb", "cc", "dd"]),
            ("a\rb\nc\rd", &["a\rb", "c\rd"]),
            // In UTF-16 the first two have a byte that equals LF.
            ("Ċ\n上\n😀\n", &["Ċ", "上", "😀"]),
        ] {
            for bytes in [text.into(), utf16(text, u16::to_le_bytes), utf16(text, u16::to_be_bytes)] {
                for bytes_max in 1..20 {
                    assert_eq!(lines(LineReader::new(Pieces { bytes: &bytes, bytes_max }, 3).unwrap()), expected);
                }
            }
        }
        assert_eq!(lines(LineReader::raw("\u{feff}a\r\n\r".as_bytes(), 9)), ["\u{feff}a\r", "\r"]);
    }

    #[test]
    fn lines_that_have_arrived_are_returned_without_a_wait() {
        assert_eq!(first_line(b"a\n".chain(Silence)).unwrap(), "a");
        let bytes = utf16("a\nb\n", u16::to_le_bytes);
        let mut reader = LineReader::new(bytes.chain(Silence), 9).unwrap();
        assert_eq!(reader.next_line().unwrap().unwrap(), b"a");
        assert!(reader.has_line());
        assert_eq!(reader.next_line().unwrap().unwrap(), b"b");
        assert!(!reader.has_line());
    }

    #[test]
    fn a_line_that_was_cut_is_over_the_limit() {
        assert!(lines(LineReader::new("\u{feff}abcd\refg\n".as_bytes(), 3).unwrap())[0].len() > 3);
    }

    #[test]
    fn malformed_text_is_refused_with_its_line() {
        for (bytes, error) in [(&b"a\ncaf\xe9"[..], "line 2 is not UTF-8"), (b"\xff\xfea\0b", "line 1 is not UTF-16LE")]
        {
            assert!(decode(bytes).unwrap_err().to_string().contains(error), "{bytes:?}");
        }
        assert!(first_line(&b"caf\xe9"[..]).unwrap_err().to_string().contains("not UTF-8"));
    }

    #[test]
    fn endless_input_is_refused() {
        assert!(read_file(Path::new("/dev/zero"), 100).unwrap_err().to_string().contains("limit of 100 bytes"));
        assert!(first_line(io::repeat(b'x')).unwrap_err().to_string().contains("limit"));
    }
}
