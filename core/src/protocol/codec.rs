//! The released interface of a codec.

use super::form::StreamForm;
use crate::engine::api::Input;
use crate::engine::scripts::Script;
use crate::engine::wire::{Features, Limits, Traits};
use crate::error::{RequestError, RequestErrorV2};
use crate::protocol::{Compound, Reply, Request};
use alloc::boxed::Box;
use alloc::vec::Vec;

/// Reads the requests of one connection, and writes its replies.
pub trait Codec {
    /// Takes the next request from the front of `input`. The next call must get the same `input`, with the bytes that
    /// were left in it.
    fn next(&mut self, input: &mut Input) -> Next;

    /// The other operations of the request that [`Codec::next`] has just returned, if it has several.
    fn compound(&mut self) -> Option<Compound> {
        None
    }

    /// What carries out the command for which [`Codec::next`] has just returned [`Next::Answered`] without bytes.
    fn script(&mut self) -> Option<Script> {
        None
    }

    /// The error that [`Codec::next`] has just returned, with its added code if it has one.
    fn widen(&mut self, error: RequestError) -> RequestErrorV2 {
        error.into()
    }

    /// The memory of a request that the codec has begun to take from the input, over several calls of [`Codec::next`].
    /// `None`: there is no such request. It counts as the connection's memory, and must be complete within
    /// `--request-time` (P13).
    fn unfinished_bytes(&self) -> Option<u64> {
        None
    }

    /// Frees that memory, because the connection runs no more requests.
    fn drop_unfinished(&mut self) {}

    /// The memory that the codec keeps between requests. It counts as the connection's (P13).
    fn kept_bytes(&self) -> u64 {
        0
    }

    /// Appends an encoded reply to `out`. For [`Reply::Frames`] this is only the line before the frames: the backend
    /// sends the frames from their file. For [`Reply::End`], `out` has the parts of the list and nothing else.
    fn encode(&self, out: &mut Vec<u8>, reply: &Reply);

    /// Appends a reply in the form that the request wants.
    fn encode_as(&self, out: &mut Vec<u8>, reply: &Reply, form: &Form) {
        match form {
            Form::Nothing => {}
            Form::Id | Form::Stream(_) => self.encode(out, reply),
        }
    }

    /// Appends the [`Reply::Published`] of a publish that stored nothing, because its id was known (P16).
    fn encode_duplicate(&self, out: &mut Vec<u8>, reply: &Reply) {
        self.encode(out, reply);
    }

    /// Appends the reply to a request that the broker has refused. Unless a codec overrides this, its clients get only
    /// the codes of the closed set.
    fn encode_error(&self, out: &mut Vec<u8>, error: &RequestErrorV2) {
        self.encode(out, &Reply::Error(error.to_v1()));
    }

    /// What the connection has enabled. It changes only when [`Codec::next`] returns [`Next::Answered`].
    fn features(&self) -> Features {
        Features::default()
    }

    /// Changes the limits for the requests that are read from now on.
    fn set_limits(&mut self, limits: Limits);

    /// Tells it what kind of broker it speaks for, before the first request.
    fn set_traits(&mut self, _traits: Traits) {}
}

/// The form of a reply, if the request wants another one than usual.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Form {
    /// There is no reply (`QUIET`).
    Nothing,
    /// As a command for streams of Redis expects it.
    Stream(Box<StreamForm>),
    /// The same as [`StreamForm::Id`], which most replies to these commands have, without an allocation.
    Id,
}

/// What a codec finds at the front of the input.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Next {
    /// The input does not have a complete request yet.
    NeedMore,
    /// A request.
    Request(Request),
    /// A request whose reply has another form than usual.
    InForm(Request, Form),
    /// A request that concerns only the protocol, and its encoded reply. If that is empty, [`Codec::script`] will write
    /// it.
    Answered(Vec<u8>),
    /// A request with an error. The next request follows it.
    Refused(RequestError),
    /// An error after which the codec can't find the next request. Send the error and close the connection.
    Broken(RequestError),
}
