//! Translates the syntax of RE2, which Kafka uses, into that of the crate regex-syntax. They differ in these points:
//!
//! | | RE2 | regex-syntax |
//! |---|---|---|
//! | `--`, `&&`, `~~` and `[` in a class | characters | set operations, and a nested class |
//! | `[\w-.]` | the `-` is a character | an error |
//! | a `{` that begins no repetition | a character | an error, or `\b{start}` |
//! | `\<` and `\>` | characters | word boundaries |
//! | `\Q…\E`, and octal escapes | characters | errors |
//!
//! What is wrong in both is passed on, so that the parser names the mistake.

use alloc::string::String;

pub(super) fn translate(pattern: &str) -> String {
    let mut translator = Translator { rest: pattern, output: String::new() };
    while !translator.rest.is_empty() {
        translator.token();
    }
    translator.output
}

struct Translator<'a> {
    rest: &'a str,
    output: String,
}

impl<'a> Translator<'a> {
    fn token(&mut self) {
        if let Some(quoted) = self.rest.strip_prefix(r"\Q") {
            let (literal, after) = quoted.split_once(r"\E").unwrap_or((quoted, ""));
            regex_syntax::escape_into(literal, &mut self.output);
            self.rest = after;
        } else if self.rest.starts_with('[') {
            self.class();
        } else if self.rest.starts_with(['\\', '{']) && !begins_with_repetition(self.rest) {
            self.character();
        } else {
            self.copy(1);
        }
    }

    /// A class in brackets. All its characters are escaped, so only a `-` that makes a range keeps a meaning.
    fn class(&mut self) {
        self.copy(if self.rest.starts_with("[^") { 2 } else { 1 });
        // The first item can be a `]`.
        while !self.rest.is_empty() {
            self.class_item();
            if self.rest.starts_with(']') {
                return self.copy(1);
            }
        }
    }

    fn class_item(&mut self) {
        if let Some((name, _)) = self.rest.strip_prefix("[:").and_then(|rest| rest.split_once(":]")) {
            return self.copy(name.len() + "[::]".len());
        }
        if let [b'\\', b'd' | b'D' | b's' | b'S' | b'w' | b'W', ..] = self.rest.as_bytes() {
            return self.copy(2);
        }
        self.character();
        if self.rest.starts_with('-') && !self.rest.starts_with("-]") {
            self.copy(1);
            self.character();
        }
    }

    /// An escape sequence, or a character that stands for itself.
    fn character(&mut self) {
        match self.rest.as_bytes() {
            // A single digit other than 0 would be a backreference.
            [b'\\', b'0', ..] | [b'\\', b'1'..=b'7', b'0'..=b'7', ..] => self.octal_escape(),
            [b'\\', b'x' | b'u' | b'U' | b'p' | b'P', b'{', ..] => {
                self.copy(self.rest.find('}').map_or(self.rest.len(), |end| end + 1));
            }
            [b'\\', b'x', ..] => self.copy(4),
            [b'\\', b'<' | b'>', ..] => {
                self.take(1);
                self.copy(1);
            }
            [b'\\', ..] => self.copy(2),
            _ => regex_syntax::escape_into(self.take(1), &mut self.output),
        }
    }

    fn octal_escape(&mut self) {
        self.take(1);
        let length = self.rest.bytes().take(3).take_while(|digit| matches!(digit, b'0'..=b'7')).count();
        let code = u32::from_str_radix(self.take(length), 8).expect("one to three octal digits");
        self.output.push_str(&alloc::format!(r"\x{{{code:x}}}"));
    }

    fn copy(&mut self, bytes: usize) {
        let taken = self.take(bytes);
        self.output.push_str(taken);
    }

    /// Takes so many bytes, rounded up to whole characters, or all that are left.
    fn take(&mut self, bytes: usize) -> &'a str {
        let (taken, rest) = self.rest.split_at(self.rest.ceil_char_boundary(bytes));
        self.rest = rest;
        taken
    }
}

/// Whether the text begins with `{n}`, `{n,}` or `{n,m}`.
fn begins_with_repetition(text: &str) -> bool {
    let Some((counts, _)) = text.strip_prefix('{').and_then(|rest| rest.split_once('}')) else { return false };
    let (least, most) = counts.split_once(',').unwrap_or((counts, ""));
    is_count(least) && (most.is_empty() || is_count(most))
}

fn is_count(text: &str) -> bool {
    let has_leading_zero = text.len() > 1 && text.starts_with('0');
    !text.is_empty() && !has_leading_zero && text.bytes().all(|byte| byte.is_ascii_digit())
}
