//! `--advertise-listener`: an advertised address for each listener, so that containers and the host of their published
//! ports can use one broker.

use super::advertise::parse_advertised;
use super::listener::UNIX;
use std::fmt;

/// One value of `--advertise-listener`.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct AdvertisedListener {
    /// A value of `--listen`, or only its port.
    pub(super) listener: String,
    /// `None` is `auto`, also if there is `--advertise`.
    pub(super) address: Option<String>,
}

impl AdvertisedListener {
    /// Reads `off`, or values with commas between them.
    ///
    /// # Errors
    /// What the text must be.
    pub(crate) fn parse_list(text: &str) -> Result<Vec<AdvertisedListener>, String> {
        let mut all: Vec<AdvertisedListener> = Vec::new();
        if text == "off" {
            return Ok(all);
        }
        for value in text.split(',') {
            let Some((listener, address)) = value.split_once('=') else {
                return Err("must be a listener's port, = and an address, such as 29092=localhost:29092".into());
            };
            let listener = listener.trim().to_owned();
            if all.iter().any(|earlier| earlier.listener == listener) {
                return Err("must name each listener once".into());
            }
            let address = parse_advertised(address.trim()).map_err(|must| format!("{must} after the ="))?;
            all.push(AdvertisedListener { listener, address });
        }
        Ok(all)
    }

    /// Checks that each value is for one of these values of `--listen`.
    ///
    /// # Errors
    /// Half a sentence about the first one that is not.
    pub(crate) fn check_all(all: &[AdvertisedListener], listen: &[String]) -> Result<(), String> {
        match all.iter().find(|value| !listen.iter().any(|configured| value.is_for(configured))) {
            Some(value) => Err(format!(
                "names {}, which is no port or TCP address of --listen ({}); add it there too",
                value.listener,
                listen.join(",")
            )),
            None => Ok(()),
        }
    }

    pub(super) fn is_for(&self, configured: &str) -> bool {
        let has_port = configured.rsplit_once(':').is_some_and(|(_, port)| port == self.listener);
        !configured.starts_with(UNIX) && (has_port || configured == self.listener)
    }
}

impl fmt::Display for AdvertisedListener {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}={}", self.listener, self.address.as_deref().unwrap_or("auto"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(text: &str) -> Result<Vec<AdvertisedListener>, String> {
        AdvertisedListener::parse_list(text)
    }

    #[test]
    fn a_mistake_in_a_value_is_named() {
        let values = parse("1 = a:1, [::1]:2=auto").unwrap();
        assert_eq!(Vec::from_iter(values.iter().map(AdvertisedListener::to_string)), ["1=a:1", "[::1]:2=auto"]);
        assert!(parse("HOST://localhost:1").unwrap_err().contains("such as 29092="));
        assert!(parse("1=a:1,1=b:1").unwrap_err().contains("once"));
        assert!(parse("1=0.0.0.0:1").unwrap_err().contains("can connect to"));
        assert!(parse("1=localhost").unwrap_err().contains("host:port"));
    }

    #[test]
    fn a_value_needs_a_tcp_listener() {
        let listen = ["0.0.0.0:9092".to_owned(), "unix:1".to_owned()];
        let check = |text| AdvertisedListener::check_all(&parse(text).unwrap(), &listen);
        assert_eq!(check("9092=a:1,0.0.0.0:9092=b:1"), Ok(()));
        for text in ["92=a:1", "1=a:1", "unix:1=a:1", "=a:1", "localhost:9092=a:1"] {
            assert!(check(text).unwrap_err().contains("--listen (0.0.0.0:9092,unix:1)"), "{text}");
        }
    }
}
