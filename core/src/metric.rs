//! What a broker measures about itself, as plain data.

pub use crate::engine::metric::{COUNTS, Decimal, Histogram, Kind, Measured, Metric, TIMES_NS, Value};
