//! The gist of a job's long error, for a table or a line.

/// That of `queue work` begins with the exit code, and ends with the command's last words. Others say in their first
/// line what has happened.
pub(super) fn brief(error: &str) -> String {
    const HEAD: usize = 13;
    const TAIL: usize = 46;
    let is_of_command = error.starts_with("exit code") || error.starts_with("signal");
    let error = if is_of_command { error } else { error.lines().next().unwrap_or_default() };
    let chars: Vec<char> = error.chars().collect();
    match chars.len() > HEAD + 1 + TAIL {
        true if !is_of_command => chars[..HEAD + TAIL].iter().chain(&['…']).collect(),
        true => chars[..HEAD].iter().chain(&['…']).chain(&chars[chars.len() - TAIL..]).collect(),
        false => error.to_owned(),
    }
}
