//! The patterns of `KEYS` and `SCAN`: `*`, `?`, `[a-c]`, `[^a]`, and `\` before a byte that stands for itself.

/// Takes no longer than the product of the two lengths: only the last `*` is ever tried again.
pub(super) fn matches(mut pattern: &[u8], mut text: &[u8]) -> bool {
    let mut retry: Option<(&[u8], &[u8])> = None;
    while let Some((byte, rest)) = text.split_first() {
        if let [b'*', behind @ ..] = pattern {
            (pattern, retry) = (behind, Some((behind, rest)));
        } else if let Some(behind) = take(pattern, *byte) {
            (pattern, text) = (behind, rest);
        } else if let Some(again) = retry {
            (pattern, text) = again;
            retry = text.get(1..).map(|rest| (pattern, rest));
        } else {
            return false;
        }
    }
    pattern.iter().all(|byte| *byte == b'*')
}

/// The rest of the pattern, if its first part matches the byte.
fn take(pattern: &[u8], byte: u8) -> Option<&[u8]> {
    let (is_negated, mut class) = match pattern {
        [] => return None,
        [b'?', rest @ ..] => return Some(rest),
        [b'[', b'^', class @ ..] => (true, class),
        [b'[', class @ ..] => (false, class),
        [b'\\', literal, rest @ ..] | [literal, rest @ ..] => return (*literal == byte).then_some(rest),
    };
    let mut is_in = false;
    loop {
        let (from, to, rest) = match class {
            [] => return (is_in != is_negated).then_some(class),
            [b']', rest @ ..] => return (is_in != is_negated).then_some(rest),
            [b'\\', one, rest @ ..] => (one, one, rest),
            [from, b'-', to, rest @ ..] => (from.min(to), from.max(to), rest),
            [one, rest @ ..] => (one, one, rest),
        };
        (is_in, class) = (is_in || (*from..=*to).contains(&byte), rest);
    }
}

#[cfg(test)]
mod tests {
    use super::matches;

    #[test]
    fn patterns_match_as_the_manual_of_redis_says() {
        for (pattern, matching, other) in [
            ("h?llo", "hxllo", "hllo"),
            ("h*llo", "hllo", "hellox"),
            ("*l*o*", "heello", "hell"),
            ("h[ae]llo", "hallo", "hillo"),
            ("h[^e]llo", "hallo", "hello"),
            ("h[a-b]llo", "hbllo", "hcllo"),
            ("a\\*", "a*", "ab"),
        ] {
            assert!(
                matches(pattern.as_bytes(), matching.as_bytes()) && !matches(pattern.as_bytes(), other.as_bytes()),
                "{pattern}"
            );
        }
    }
}
