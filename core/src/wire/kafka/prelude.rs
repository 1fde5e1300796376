//! What the file of nearly every request needs.

pub(super) use super::encode::Streamed;
pub(super) use super::exchange::{Api, Exchange};
pub(super) use super::failure::*;
pub(super) use super::message::{request, response};
pub(super) use alloc::boxed::Box;
pub(super) use alloc::string::String;
pub(super) use alloc::vec::Vec;
