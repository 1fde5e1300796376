//! Recovery, first half: reads what a start has to know, decides whether it is damaged, and changes nothing.

use crate::format::frame::Frame;

pub use crate::engine::recovery::inspect::{
    Conclusion, Damage, DirectoryInspection as DirectoryFindings, FirstInvalid, LogInspection as TopicFindings,
    SegmentInspection as SegmentFindings, Tail, UNKNOWN_FORMAT, conclude,
};

impl TopicFindings {
    /// The frames behind its segments that only the commit log has. The next start appends them.
    pub fn in_commit_log(&self) -> impl Iterator<Item = Frame<'_>> {
        self.frames_in_commit_log().map(Frame::from_engine)
    }
}
