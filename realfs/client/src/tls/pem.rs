//! Certificates and keys in the PEM format.

use rustls::pki_types::pem::{self, PemObject};
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use std::fs::File;
use std::io::Read;
use std::path::Path;
use zeroize::Zeroizing;

const FILE_MIB_MAX: u64 = 1;

/// PEM text with certificates or a key, for example from a secret store.
pub struct Pem {
    pub(super) name: String,
    text: Zeroizing<String>,
}

impl Pem {
    /// `name` says in errors where the text is from.
    pub fn new(name: impl Into<String>, text: &str) -> Pem {
        // A byte order mark would hide the certificate behind it. After `cat a b` it can be in the middle.
        Pem { name: name.into(), text: Zeroizing::new(text.replace('\u{feff}', "")) }
    }

    pub(super) fn read(path: &Path) -> Result<Pem, String> {
        let name = path.display().to_string();
        let mut bytes = Zeroizing::new(Vec::new());
        let read = File::open(path).and_then(|file| file.take((FILE_MIB_MAX << 20) + 1).read_to_end(&mut bytes));
        if read.map_err(|error| format!("cannot read {name}: {error}"))? as u64 > FILE_MIB_MAX << 20 {
            return Err(format!("{name} is over the limit of {FILE_MIB_MAX} MiB; check that this is the right file"));
        }
        let (text, ..) = encoding_rs::UTF_8.decode(&bytes);
        Ok(Pem::new(name, &Zeroizing::new(text.into_owned())))
    }

    /// The certificates, at least one.
    ///
    /// # Errors
    /// One sentence.
    pub fn certificates(&self) -> Result<Vec<CertificateDer<'static>>, String> {
        match CertificateDer::pem_slice_iter(self.text.as_bytes()).collect::<Result<Vec<_>, _>>() {
            Ok(found) if !found.is_empty() => Ok(found),
            read => Err(self.describe("certificate", read.err().unwrap_or(pem::Error::NoItemsFound))),
        }
    }

    /// The private key.
    ///
    /// # Errors
    /// One sentence.
    pub fn private_key(&self) -> Result<PrivateKeyDer<'static>, String> {
        PrivateKeyDer::from_pem_slice(self.text.as_bytes()).map_err(|error| match self.text.contains("ENCRYPTED") {
            true => format!("the key {} has a passphrase; remove it with openssl pkey", self.name),
            false => self.describe("private key", error),
        })
    }

    /// The library's own errors quote the text, which may be a key.
    fn describe(&self, wanted: &str, error: pem::Error) -> String {
        let name = &self.name;
        match error {
            _ if self.text.contains('\0') => format!("{name} is binary; save the {wanted} as PEM in UTF-8"),
            pem::Error::NoItemsFound => format!("{name} has no {wanted} (PEM)"),
            _ => format!("{name} is cut short or is not valid PEM; copy the {wanted} again"),
        }
    }
}
