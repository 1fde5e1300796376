//! Kafka's wire format, as simulated clients and scripted tests use it.

pub mod acls;
pub mod codes;
pub mod compression;
pub mod records;
pub mod schema;
pub mod scram;
pub mod transactions;
pub mod wire;
