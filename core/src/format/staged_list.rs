//! The list of the files that a staged heal renames: a line with a checksum, and then one path on each line.

use super::history::checksum_line;
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;

/// Names in paths are escaped, so no path has a line break.
pub(crate) fn render(paths: &[String]) -> String {
    let lines = paths.join("\n") + "\n";
    format!("{}\n{lines}", checksum_line(&lines))
}

/// `None`: the file is damaged.
pub(crate) fn parse(file: &[u8]) -> Option<Vec<String>> {
    let (checksum, lines) = str::from_utf8(file).ok()?.split_once('\n')?;
    (checksum == checksum_line(lines)).then(|| lines.lines().map(String::from).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_whole_list_is_read() {
        let paths = Vec::from(["topics/t/watermark", "topics/u"].map(String::from));
        let file = render(&paths).into_bytes();
        assert_eq!(parse(&file), Some(paths));
        for at in 0..file.len() {
            let mut flipped = file.clone();
            flipped[at] ^= 1;
            assert_eq!((parse(&flipped), parse(&file[..at])), (None, None), "{at}");
        }
    }
}
