//! `plimsoll serve`: runs the broker.

use super::environment;
use super::failure::complain;
use super::settings::{self, CommandLineSettings};
use crate::exit;
use crate::server::{self, StartError};

/// Run the broker on a data directory.
#[derive(clap::Args, Debug)]
#[command(after_help = "--help shows all settings, with examples and exit codes.")]
#[command(after_long_help = "\
Every setting can also be given as an environment variable (PLIMSOLL_SEGMENT_BYTES=32MiB), or as a line in the file that --config \
names (segment-bytes = \"32 MiB\"). A flag overrides the environment, and the environment overrides the file. `plimsoll config show` prints \
the values and where they come from. At SIGHUP the broker reads the settings again. It applies those that can change without a restart, \
and prints their names.

Examples:
  plimsoll serve
  plimsoll serve --data /var/lib/plimsoll --listen 127.0.0.1:7717 --listen '[::1]:7717'
  plimsoll serve --listen 127.0.0.1:0 --log json
  plimsoll serve --config /etc/plimsoll.conf
  plimsoll serve --config /etc/plimsoll.conf --pair s3://shop/orders

Exit codes: 0 stopped cleanly, 2 usage, 3 corrupt data (nothing was changed), 4 halted on an I/O failure, \
5 the data directory is in use, unreadable or of an unknown format, 6 cannot listen, \
10 another broker has taken over from the object store.")]
pub(crate) struct Args {
    #[command(flatten)]
    given: CommandLineSettings,
}

/// Serves until the broker stops or halts.
pub(crate) fn run(args: Args) -> i32 {
    let served = settings::resolve(&args.given)
        .map_err(|message| StartError { exit_code: exit::USAGE, message })
        .and_then(|resolved| {
            let first = resolved.options.clone();
            environment::unknown().iter().for_each(|unknown| first.log.warn(unknown.message()));
            let (data, has_copies) = (first.data.clone(), !first.copies.is_empty());
            let hint = if first.config.serve_healthy { "" } else { "; with --serve-healthy the other topics are served" };
            let served = server::serve(resolved.options, Box::new(move || settings::reload(&args.given, &first)));
            server::end_output();
            if let Ok(exit::CORRUPT) = served && has_copies {
                complain("serve", format_args!("the copies could not heal this; keep all of them, and run plimsoll repair on the directory that the line DIRECTORY names{hint}"));
            } else if let Ok(exit::CORRUPT) = served {
                let data = data.display();
                complain("serve", format_args!("nothing was changed; plimsoll repair {data} says what can be saved{hint}"));
            }
            served
        });
    served.unwrap_or_else(|error| {
        complain("serve", error.message);
        error.exit_code
    })
}
