//! Escapes what a terminal would obey instead of showing it.

/// Control characters (C0, DEL, C1), line and paragraph separators, and Unicode's `Bidi_Control` characters, which reorder text.
pub(crate) fn is_control(c: char) -> bool {
    c.is_control()
        || matches!(c, '\u{61c}' | '\u{200e}' | '\u{200f}' | '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
}

/// The bytes as one line of text, with escapes such as `\n`, `\u{1b}` and `\xff`.
pub(crate) fn text(bytes: impl AsRef<[u8]>) -> String {
    matching(bytes.as_ref(), is_control)
}

/// Escapes the chosen characters, and bytes that are not UTF-8.
pub(crate) fn matching(bytes: &[u8], is_escaped: impl Fn(char) -> bool) -> String {
    let mut text = String::with_capacity(bytes.len());
    for chunk in bytes.utf8_chunks() {
        for c in chunk.valid().chars() {
            match is_escaped(c) {
                true => text.extend(c.escape_default()),
                false => text.push(c),
            }
        }
        text.extend(chunk.invalid().escape_ascii().map(char::from));
    }
    text
}

/// Text as one argument of a command that the user may paste into a shell.
pub(crate) fn shell_word(text: &str) -> String {
    // Only NUL can't be quoted, and no argument can have it.
    shlex::try_quote(text).unwrap_or_default().into_owned()
}

/// The same compact JSON value without control characters. `serde_json` escapes only C0.
pub(crate) fn json(compact: &impl ToString) -> String {
    let compact = compact.to_string();
    // The rest of ASCII's control characters is escaped already.
    if compact.is_ascii() && !compact.contains('\x7f') {
        return compact;
    }
    let mut text = String::with_capacity(compact.len());
    for c in compact.chars() {
        match is_control(c) {
            true => text.push_str(&format!("\\u{:04x}", u32::from(c))),
            false => text.push(c),
        }
    }
    text
}

/// Shows the names of partitions and of Kafka's groups as they are typed, in a text that has them escaped. Characters
/// that could end a name stay escaped.
pub(crate) fn readable_names(text: &str) -> String {
    text.replace("%3A", ":").replace("%23", "#")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_control_character_is_left_and_json_keeps_its_value() {
        let all: String = ('\0'..=char::MAX).collect();
        let escaped = json(&serde_json::Value::from(all.as_str()));
        assert!(!text(&all).contains(is_control) && !escaped.contains(is_control));
        assert!(serde_json::from_str::<String>(&escaped).unwrap() == all);
    }

    #[test]
    fn ordinary_text_is_unchanged() {
        let ordinary = "Grüße \"C:\\dir\" 日本語 שלום 👩\u{200d}💻";
        assert_eq!(text(ordinary), ordinary);
        assert_eq!(text(b"\x1b[2J\r\n\x9b\xc2\x9b"), r"\u{1b}[2J\r\n\x9b\u{9b}");
    }
}
