//! Runs only the first half of recovery, for tools that look at a data directory.

use crate::config::Config;
use crate::format::layout;
use crate::io::Io;
use crate::recovery::data_format::check_format;
use crate::recovery::inspect::{DirectoryFindings, inspect};
use crate::recovery::tool::Tool;
use alloc::string::{String, ToString};

/// Runs the first half of recovery, for tools that look at a data directory and never change it. It emits only `List`,
/// `Open`, `Read` and `CloseFile`.
pub type Inspector = Tool<DirectoryFindings>;

impl Default for Inspector {
    fn default() -> Inspector {
        Inspector::new()
    }
}

impl Inspector {
    /// Creates an inspector. It begins with the event `Start`.
    pub fn new() -> Inspector {
        Inspector::with_config(Config::default())
    }

    /// The same with the settings of a broker. It reads every segment, however few of them that broker's start reads.
    pub fn with_config(mut config: Config) -> Inspector {
        config.check_before_ready_bytes = 0;
        Tool::running(|io| look(io, config))
    }
}

async fn look(io: Io, config: Config) -> Result<DirectoryFindings, String> {
    io.set_threshold_divisor(config.threshold_divisor);
    if check_format(&io).await.map_err(|refusal| refusal.to_string())?.is_none() {
        return Ok(DirectoryFindings { never_started: true, ..DirectoryFindings::default() });
    }
    let mut findings = inspect(&io, &config).await.map_err(|error| error.to_string())?;
    for entry in io.list(layout::DATA).await.map_err(|error| error.to_string())? {
        if entry.name.ends_with(layout::TMP) || entry.name == layout::SNAPSHOT {
            findings.leftovers.push(entry.name);
        } else if !layout::is_data_entry(&entry.name) {
            findings.unknown.push(entry.name);
        }
    }
    Ok(findings)
}
