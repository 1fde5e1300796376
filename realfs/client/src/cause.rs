//! Why the broker has refused a request, where its code does not say enough.

/// A special case of a [`Code`](crate::Code). Programs decide by it, and never by the sentence of an error.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Cause {
    /// The broker has halted because another one has taken over (P19).
    Fenced,
    /// The client has not signed in.
    SignInRequired,
    /// The broker has no such verb, so it is older than the client.
    UnknownVerb,
    /// The topic, work queue or flow to create exists, with other settings.
    OtherSettings,
    /// A message can't be given back for so long.
    DelayTooLong,
    /// A work queue can't have this value of a setting. [`BrokerError::setting`](crate::BrokerError::setting) names it.
    BadQueueSetting,
    /// A message has too many headers, or a wrong one.
    BadHeader,
    /// A part of a message is null, and is not empty.
    BadNulls,
    /// The timeout of its queue has taken the job from this worker.
    TimedOut,
    /// The topic has no schedule of this name.
    NoSchedule,
    /// The request needs copies, and the broker was started without any. A repetition does not help.
    NotConfigured,
    /// A job has become a dead letter, because the result of its confirmation is too large.
    ResultTooLarge,
    /// There is no flow of this name.
    NoFlow,
    /// The flow is done or cancelled.
    FlowEnded,
}

impl Cause {
    /// All causes that this client knows.
    pub const ALL: &[Cause] = &[
        Cause::Fenced,
        Cause::SignInRequired,
        Cause::UnknownVerb,
        Cause::OtherSettings,
        Cause::DelayTooLong,
        Cause::BadQueueSetting,
        Cause::BadHeader,
        Cause::BadNulls,
        Cause::TimedOut,
        Cause::NoSchedule,
        Cause::NotConfigured,
        Cause::ResultTooLarge,
        Cause::NoFlow,
        Cause::FlowEnded,
    ];

    /// The word in the reply.
    pub fn as_str(self) -> &'static str {
        match self {
            Cause::Fenced => "fenced",
            Cause::SignInRequired => "sign-in-required",
            Cause::UnknownVerb => "unknown-verb",
            Cause::OtherSettings => "other-settings",
            Cause::DelayTooLong => "delay-too-long",
            Cause::BadQueueSetting => "bad-queue-setting",
            Cause::BadHeader => "bad-header",
            Cause::BadNulls => "bad-nulls",
            Cause::TimedOut => "timed-out",
            Cause::NoSchedule => "no-schedule",
            Cause::NotConfigured => "not-configured",
            Cause::ResultTooLarge => "result-too-large",
            Cause::NoFlow => "no-flow",
            Cause::FlowEnded => "flow-ended",
        }
    }
}
