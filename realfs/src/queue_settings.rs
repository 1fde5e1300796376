//! The settings of a work queue, as the command line and HTTP show and check them.

use plimsoll_core::queue_settings::QUEUE_SETTINGS;

/// Completes the reply to CONFIGURE, which lists the later settings only if they are used. Their order is that of the
/// table, and those of a newer broker come last.
pub(crate) fn with_defaults(mut listed: Vec<(String, String)>) -> Vec<(String, String)> {
    for row in QUEUE_SETTINGS {
        if listed.iter().all(|(name, _)| name != row.name) {
            listed.push((row.name.to_owned(), row.show_default()));
        }
    }
    listed.sort_by_key(|(name, _)| QUEUE_SETTINGS.iter().position(|row| row.name == name).unwrap_or(usize::MAX));
    listed
}

/// Refuses a 0 that looks like "none", as in Sidekiq's `retry: 0`, but would mean "no limit" for this setting.
pub(crate) fn check_zero(name: &str, text: &str) -> Result<(), String> {
    let must = match name {
        "max-deliveries" => "must be 1 to deliver a job only once, or off to retry it for ever",
        "rate" | "concurrency" => "must be at least 1, or off for no limit; to stop all jobs, pause the queue",
        "key-rate" | "key-concurrency" => "must be at least 1, or off for no limit",
        _ => return Ok(()),
    };
    if text.parse() == Ok(0) { Err(must.to_owned()) } else { Ok(()) }
}
