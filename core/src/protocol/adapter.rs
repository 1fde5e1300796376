//! Offers a codec of the engine as a released [`Codec`](super::Codec).

use super::{Form, Input, Next, Reply, Script, convert};
use crate::engine;
use crate::engine::wire::Next as EngineNext;
use crate::error::{RequestError, RequestErrorV2};
use alloc::vec::Vec;

/// A codec of the engine, and what a released [`Next`] could not hold of its last result.
#[derive(Debug)]
pub(super) struct Adapter<C> {
    pub(super) codec: C,
    pub(super) script: Option<Script>,
    last_error: Option<RequestErrorV2>,
    /// The first word of the protocol's errors depends on their cause. A program that does not call `widen` must still
    /// send that word.
    encodes_last_cause: bool,
}

impl<C: engine::wire::Codec> Adapter<C> {
    pub(super) fn new(codec: C) -> Adapter<C> {
        Adapter { codec, script: None, last_error: None, encodes_last_cause: false }
    }

    pub(super) fn encoding_last_cause(self) -> Adapter<C> {
        Adapter { encodes_last_cause: true, ..self }
    }

    pub(super) fn next(&mut self, input: &mut Input) -> Next {
        match self.codec.next(input) {
            EngineNext::NeedMore => Next::NeedMore,
            EngineNext::Request(request) => Next::Request(convert::request(request)),
            EngineNext::InForm(request, form) => Next::InForm(convert::request(request), convert::released_form(form)),
            EngineNext::Answered(reply) => Next::Answered(reply),
            EngineNext::Script(script) => {
                self.script = Some(script);
                Next::Answered(Vec::new())
            }
            EngineNext::Refused(error) | EngineNext::RefusedTransaction(error) => Next::Refused(self.narrow(error)),
            EngineNext::Broken(error) => Next::Broken(self.narrow(error)),
        }
    }

    fn narrow(&mut self, error: engine::error::RequestError) -> RequestError {
        self.last_error.insert(RequestErrorV2::from_engine(error)).to_v1()
    }

    pub(super) fn widen(&mut self, error: RequestError) -> RequestErrorV2 {
        self.last_error.take().filter(|last| last.to_v1() == error).unwrap_or_else(|| error.into())
    }

    pub(super) fn encode(&self, out: &mut Vec<u8>, reply: &Reply, form: Option<&Form>) {
        if let (Reply::Error(error), Some(last), None) = (reply, &self.last_error, form)
            && self.encodes_last_cause
            && last.to_v1() == *error
        {
            return self.codec.encode_error(out, &last.to_engine(), None);
        }
        match (convert::reply(reply), form.and_then(convert::engine_form)) {
            (Ok(reply), None) => self.codec.encode(out, &reply),
            (Ok(reply), Some(form)) => self.codec.encode_as(out, &reply, &form),
            (Err(error), form) => self.codec.encode_error(out, &error, form.as_ref()),
        }
    }

    pub(super) fn encode_duplicate(&self, out: &mut Vec<u8>, reply: &Reply) {
        match convert::reply(reply) {
            Ok(reply) => self.codec.encode_duplicate(out, &reply),
            Err(_) => self.encode(out, reply, None),
        }
    }
}

/// Implements the released trait for a struct whose only field is an [`Adapter`].
macro_rules! released_codec {
    ($name:ident) => {
        const _: () = {
            use alloc::vec::Vec;
            use $crate::engine::wire::Codec as _;
            use $crate::error::{RequestError, RequestErrorV2};
            use $crate::protocol::{Codec, Features, Form, Input, Limits, Next, Reply, Script};

            impl Codec for $name {
                fn next(&mut self, input: &mut Input) -> Next {
                    self.0.next(input)
                }

                fn script(&mut self) -> Option<Script> {
                    self.0.script.take()
                }

                fn widen(&mut self, error: RequestError) -> RequestErrorV2 {
                    self.0.widen(error)
                }

                fn unfinished_bytes(&self) -> Option<u64> {
                    self.0.codec.unfinished_bytes()
                }

                fn drop_unfinished(&mut self) {
                    self.0.codec.drop_unfinished();
                }

                fn encode(&self, out: &mut Vec<u8>, reply: &Reply) {
                    self.0.encode(out, reply, None);
                }

                fn encode_as(&self, out: &mut Vec<u8>, reply: &Reply, form: &Form) {
                    self.0.encode(out, reply, Some(form));
                }

                fn encode_duplicate(&self, out: &mut Vec<u8>, reply: &Reply) {
                    self.0.encode_duplicate(out, reply);
                }

                fn encode_error(&self, out: &mut Vec<u8>, error: &RequestErrorV2) {
                    self.0.codec.encode_error(out, &error.to_engine(), None);
                }

                fn features(&self) -> Features {
                    self.0.codec.features()
                }

                fn set_limits(&mut self, limits: Limits) {
                    self.0.codec.set_limits(limits);
                }
            }
        };
    };
}

pub(super) use released_codec;
