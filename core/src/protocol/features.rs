//! `ENABLE`: a connection asks for additions to replies. Released clients reject words that they don't know, so no
//! connection gets an addition without asking.

use crate::error::{Code, RequestError};
use alloc::vec::Vec;

/// The verb. It concerns only the protocol, so the codecs answer it.
pub(super) const ENABLE: &str = "ENABLE";
const DUPLICATES: &str = "duplicates";
/// It changes nothing. A client asks for it because a broker without `TX` would run the parts one by one (P21).
const TRANSACTIONS: &str = "transactions";

/// What a connection has asked for.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Features {
    /// The reply to a repeated publish says that nothing new was stored (P16).
    pub(super) duplicates: bool,
}

impl Features {
    /// Enables the named features and returns those of them that exist. The others are ignored: a later client can ask for
    /// all that it knows.
    pub(super) fn enable<'a>(
        &mut self,
        names: impl Iterator<Item = &'a [u8]>,
    ) -> Result<Vec<&'static str>, RequestError> {
        let mut names = names.filter(|name| !name.is_empty()).peekable();
        if names.peek().is_none() {
            return Err(RequestError::new(Code::BadRequest, "a feature is missing; expected ENABLE duplicates"));
        }
        let mut known = [(DUPLICATES, false), (TRANSACTIONS, false)];
        for name in names {
            known.iter_mut().for_each(|(feature, is_named)| *is_named |= name.eq_ignore_ascii_case(feature.as_bytes()));
        }
        let enabled: Vec<_> = known.into_iter().filter_map(|(feature, is_named)| is_named.then_some(feature)).collect();
        self.duplicates |= enabled.contains(&DUPLICATES);
        Ok(enabled)
    }
}
