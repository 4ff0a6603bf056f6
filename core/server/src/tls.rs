//! TLS as in tls.c of Redis 7.0.15, with rustls instead of OpenSSL. [`Tls`] holds the configured
//! certificates, and [`TlsStream`] is one connection.
//!
//! As in Redis, hostnames are not verified: any certificate signed by a configured CA is trusted.

use crate::conf::{read_text, strerror};
use crate::log::Log;
use mio::net::TcpStream;
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::client::{Resumption, verify_server_cert_signed_by_trust_anchor};
use rustls::crypto::{
    CryptoProvider, WebPkiSupportedAlgorithms, ring, verify_tls12_signature, verify_tls13_signature,
};
use rustls::pki_types::pem::{self, PemObject};
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName, UnixTime};
use rustls::server::{
    NoServerSessionStorage, ParsedCertificate, ServerSessionMemoryCache, VerifierBuilderError,
    WebPkiClientVerifier,
};
use rustls::sign::{CertifiedKey, SigningKey, SingleCertAndKey};
use rustls::version::{TLS12, TLS13};
use rustls::{
    ClientConfig, ClientConnection, Connection, DigitallySignedStruct, Error, InconsistentKeys,
    RootCertStore, ServerConfig, ServerConnection, SignatureScheme, SupportedProtocolVersion,
};
use std::io::{self, IoSlice, Read, Write};
use std::path::Path;
use std::sync::Arc;
use vitrine_node::config::{Config, TlsAuthClients};
use vitrine_node::host::LogLevel;

/// Whether anything in a configuration needs TLS.
pub fn is_enabled(config: &Config) -> bool {
    config.tls_port != 0 || config.tls_cluster || config.tls_replication
}

/// Why TLS cannot be configured. The message is the one that Redis logs, with the reason.
#[derive(Debug, thiserror::Error)]
pub enum TlsError {
    #[error("No tls-cert-file configured!")]
    NoCertificate,
    #[error("No tls-key-file configured!")]
    NoKey,
    #[error(
        "Either tls-ca-cert-file or tls-ca-cert-dir must be specified when tls-cluster, tls-replication or \
         tls-auth-clients are enabled!"
    )]
    NoCa,
    #[error("{name} is specified in tls-protocols but not supported.")]
    UnsupportedProtocol { name: String },
    #[error("Invalid tls-protocols specified. Use a combination of 'TLSv1.2' and 'TLSv1.3'.")]
    InvalidProtocols,
    #[error("Failed to load certificate: {path}: {reason}")]
    Certificate { path: String, reason: PemFileError },
    #[error("Failed to load private key: {path}: {reason}")]
    Key { path: String, reason: PemFileError },
    #[error("Failed to configure CA certificate(s) file/directory: {path}: {reason}")]
    Ca { path: String, reason: PemFileError },
    #[error("Failed to configure TLS: {0}")]
    Versions(Error),
    #[error("Failed to configure TLS: {0}")]
    ClientVerifier(#[from] VerifierBuilderError),
}

/// Why a file with certificates or a key cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum PemFileError {
    #[error("{}", strerror(.0))]
    Unreadable(#[from] io::Error),
    #[error(transparent)]
    Malformed(#[from] pem::Error),
    /// rustls cannot use what the file contains.
    #[error(transparent)]
    Rejected(#[from] Error),
    #[error("the file contains no certificate")]
    NoCertificate,
    #[error("password-protected keys are not supported")]
    EncryptedKey,
    #[error("it does not match the certificate")]
    KeyMismatch,
}

/// The rustls configurations for new connections.
pub struct Tls {
    clients: Arc<ServerConfig>,
    /// For incoming cluster bus connections, which always need a client certificate.
    bus: Arc<ServerConfig>,
    outgoing: Arc<ClientConfig>,
}

impl Tls {
    /// Loads the configured certificates and keys, resolving relative paths against `dir`. Logs a
    /// warning for cipher directives, which have no effect.
    ///
    /// # Errors
    /// A setting is missing or invalid, or a file cannot be used.
    pub fn load(config: &Config, dir: &Path, log: &Log) -> Result<Tls, TlsError> {
        let cert_file = config.tls_cert_file.as_deref().ok_or(TlsError::NoCertificate)?;
        let key_file = config.tls_key_file.as_deref().ok_or(TlsError::NoKey)?;
        let needs_ca =
            config.tls_auth_clients != TlsAuthClients::No || config.tls_cluster || config.tls_replication;
        if needs_ca && config.tls_ca_cert_file.is_none() && config.tls_ca_cert_dir.is_none() {
            return Err(TlsError::NoCa);
        }

        let versions = parse_protocols(config.tls_protocols.as_deref())?;
        // The ring provider is deprecated because it has no post-quantum algorithms.
        #[allow(deprecated)]
        let provider = Arc::new(ring::default_provider());
        let key = load_certified_key(dir, cert_file, key_file, &provider)?;
        let client_key = match (&config.tls_client_cert_file, &config.tls_client_key_file) {
            (Some(cert_file), Some(key_file)) => load_certified_key(dir, cert_file, key_file, &provider)?,
            _ => Arc::clone(&key),
        };
        let roots = Arc::new(load_ca_certificates(config, dir)?);

        for (name, value) in [
            ("tls-ciphers", &config.tls_ciphers),
            ("tls-ciphersuites", &config.tls_ciphersuites),
            ("tls-dh-params-file", &config.tls_dh_params_file),
        ] {
            if value.is_some() {
                let text = format!("{name} has no effect: TLS ciphers are not configurable.");
                log.line(LogLevel::Warning, &text);
            }
        }

        let server_config = |auth: TlsAuthClients| -> Result<Arc<ServerConfig>, TlsError> {
            let builder = ServerConfig::builder_with_provider(Arc::clone(&provider))
                .with_protocol_versions(&versions)
                .map_err(TlsError::Versions)?;
            let verifier =
                WebPkiClientVerifier::builder_with_provider(Arc::clone(&roots), Arc::clone(&provider));
            let builder = match auth {
                TlsAuthClients::No => builder.with_no_client_auth(),
                TlsAuthClients::Yes => builder.with_client_cert_verifier(verifier.build()?),
                TlsAuthClients::Optional => {
                    builder.with_client_cert_verifier(verifier.allow_unauthenticated().build()?)
                }
            };

            let mut server = builder.with_cert_resolver(Arc::clone(&key) as _);
            server.ignore_client_order = config.tls_prefer_server_ciphers;
            if config.tls_session_caching {
                let sessions = usize::try_from(config.tls_session_cache_size).unwrap_or(0);
                server.session_storage = ServerSessionMemoryCache::new(sessions);
            } else {
                server.session_storage = Arc::new(NoServerSessionStorage {});
                server.send_tls13_tickets = 0;
            }
            Ok(Arc::new(server))
        };
        let clients = server_config(config.tls_auth_clients)?;
        let bus = if config.tls_cluster { server_config(TlsAuthClients::Yes)? } else { Arc::clone(&clients) };

        let verifier = ChainOnlyVerifier {
            roots: Arc::clone(&roots),
            algorithms: provider.signature_verification_algorithms,
        };
        let mut outgoing = ClientConfig::builder_with_provider(provider)
            .with_protocol_versions(&versions)
            .map_err(TlsError::Versions)?
            .dangerous()
            .with_custom_certificate_verifier(Arc::new(verifier))
            .with_client_cert_resolver(client_key);
        outgoing.enable_sni = false;
        // rustls caches sessions by server name, and `connect` uses one name for all servers.
        outgoing.resumption = Resumption::disabled();
        Ok(Tls { clients, bus, outgoing: Arc::new(outgoing) })
    }

    /// Starts the server side of a TLS session, with a client or another cluster node.
    pub fn accept(&self, stream: TcpStream, from_node: bool) -> Result<TlsStream, Error> {
        let config = if from_node { &self.bus } else { &self.clients };
        Ok(TlsStream::new(stream, ServerConnection::new(Arc::clone(config))?.into()))
    }

    /// Starts the client side of a TLS session.
    pub fn connect(&self, stream: TcpStream) -> Result<TlsStream, Error> {
        // rustls requires a name, but it is neither sent nor verified.
        let name = ServerName::try_from("redis").map_err(|e| Error::General(e.to_string()))?;
        Ok(TlsStream::new(stream, ClientConnection::new(Arc::clone(&self.outgoing), name)?.into()))
    }
}

/// Parses `tls-protocols`.
fn parse_protocols(protocols: Option<&str>) -> Result<Vec<&'static SupportedProtocolVersion>, TlsError> {
    let Some(protocols) = protocols else { return Ok(vec![&TLS12, &TLS13]) };

    let mut versions = Vec::new();
    for name in protocols.split(' ') {
        match name.to_ascii_lowercase().as_str() {
            "tlsv1.2" => versions.push(&TLS12),
            "tlsv1.3" => versions.push(&TLS13),
            "tlsv1" | "tlsv1.1" => {
                return Err(TlsError::UnsupportedProtocol { name: name.into() });
            }
            _ => return Err(TlsError::InvalidProtocols),
        }
    }
    Ok(versions)
}

/// Loads a certificate chain and its private key.
fn load_certified_key(
    dir: &Path,
    cert_file: &str,
    key_file: &str,
    provider: &CryptoProvider,
) -> Result<Arc<SingleCertAndKey>, TlsError> {
    let key_error = |reason| TlsError::Key { path: key_file.into(), reason };
    let chain = read_certificates(&dir.join(cert_file))
        .map_err(|reason| TlsError::Certificate { path: cert_file.into(), reason })?;
    let key = read_key(&dir.join(key_file), provider).map_err(key_error)?;

    let certified = CertifiedKey::new(chain, key);
    // Only a mismatch is fatal. Validating the certificate is up to the peer.
    if let Err(Error::InconsistentKeys(InconsistentKeys::KeyMismatch)) = certified.keys_match() {
        return Err(key_error(PemFileError::KeyMismatch));
    }
    Ok(Arc::new(certified.into()))
}

/// Reads the private key in a PEM file.
fn read_key(path: &Path, provider: &CryptoProvider) -> Result<Arc<dyn SigningKey>, PemFileError> {
    let text = read_text(path)?;
    if text.windows(9).any(|part| part == b"ENCRYPTED") {
        return Err(PemFileError::EncryptedKey);
    }
    Ok(provider.key_provider.load_private_key(PrivateKeyDer::from_pem_slice(&text)?)?)
}

/// Reads the certificates in a PEM file. Fails if there are none.
fn read_certificates(path: &Path) -> Result<Vec<CertificateDer<'static>>, PemFileError> {
    let found = CertificateDer::pem_slice_iter(&read_text(path)?).collect::<Result<Vec<_>, _>>()?;
    if found.is_empty() { Err(PemFileError::NoCertificate) } else { Ok(found) }
}

/// Loads the CA certificates from `tls-ca-cert-file` and `tls-ca-cert-dir`.
fn load_ca_certificates(config: &Config, dir: &Path) -> Result<RootCertStore, TlsError> {
    let failed = |path: &str, reason| TlsError::Ca { path: path.into(), reason };

    let mut roots = RootCertStore::empty();
    if let Some(path) = &config.tls_ca_cert_file {
        for certificate in read_certificates(&dir.join(path)).map_err(|reason| failed(path, reason))? {
            roots.add(certificate).map_err(|e| failed(path, e.into()))?;
        }
    }

    if let Some(path) = &config.tls_ca_cert_dir {
        let files = std::fs::read_dir(dir.join(path)).map_err(|e| failed(path, e.into()))?;
        for file in files.flatten() {
            // A CA directory may contain other files, so errors are ignored.
            roots.add_parsable_certificates(read_certificates(&file.path()).unwrap_or_default());
        }
    }
    Ok(roots)
}

/// Verifies a server's certificate chain, but not its hostname.
#[derive(Debug)]
struct ChainOnlyVerifier {
    roots: Arc<RootCertStore>,
    algorithms: WebPkiSupportedAlgorithms,
}

impl ServerCertVerifier for ChainOnlyVerifier {
    fn verify_server_cert(
        &self,
        certificate: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        _name: &ServerName<'_>,
        _ocsp_response: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        let certificate = ParsedCertificate::try_from(certificate)?;
        let algorithms = self.algorithms.all;
        verify_server_cert_signed_by_trust_anchor(&certificate, &self.roots, intermediates, now, algorithms)?;
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        verify_tls12_signature(message, certificate, signed, &self.algorithms)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        verify_tls13_signature(message, certificate, signed, &self.algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.algorithms.supported_schemes()
    }
}

/// A non-blocking TLS connection. Like a socket's, its methods can fail with `WouldBlock`.
pub struct TlsStream {
    stream: TcpStream,
    session: Connection,
    /// The last TLS protocol error. Socket errors are not stored.
    error: Option<Error>,
}

impl TlsStream {
    fn new(stream: TcpStream, session: Connection) -> TlsStream {
        TlsStream { stream, session, error: None }
    }

    pub fn socket(&self) -> &TcpStream {
        &self.stream
    }

    pub fn socket_mut(&mut self) -> &mut TcpStream {
        &mut self.stream
    }

    /// Returns the TLS protocol error, if there was one.
    pub fn error(&self) -> Option<&Error> {
        self.error.as_ref()
    }

    /// Advances the handshake. Returns true once it is complete.
    pub fn poll_handshake(&mut self) -> io::Result<bool> {
        while self.session.is_handshaking() {
            match self.flush().and_then(|()| self.receive()) {
                Ok(0) => return Err(io::ErrorKind::UnexpectedEof.into()),
                Ok(_) => {}
                Err(e) if e.kind() == io::ErrorKind::Interrupted => {}
                Err(e) if e.kind() == io::ErrorKind::WouldBlock => return Ok(false),
                Err(e) => return Err(e),
            }
        }
        Ok(true)
    }

    /// Reads from the socket once, and sends any response that TLS requires.
    fn receive(&mut self) -> io::Result<usize> {
        let len = self.session.read_tls(&mut self.stream)?;
        let processed = self.session.process_new_packets();

        // Flush before checking for an error, so that the peer receives the alert. Anything that
        // would block is sent later.
        let flushed = self.flush();
        if let Err(error) = processed {
            self.error = Some(error.clone());
            return Err(io::Error::new(io::ErrorKind::InvalidData, error));
        }
        match flushed {
            Err(e) if e.kind() != io::ErrorKind::WouldBlock => Err(e),
            _ => Ok(len),
        }
    }

    /// Reads until the buffer is full or the socket is drained. A close without `close_notify`
    /// counts as a normal EOF.
    pub fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let mut len = 0;
        while len < buffer.len() {
            match self.session.reader().read(&mut buffer[len..]) {
                Ok(0) => break,
                Ok(n) => {
                    len += n;
                    continue;
                }
                Err(e) if e.kind() == io::ErrorKind::UnexpectedEof => break,
                Err(e) if e.kind() == io::ErrorKind::WouldBlock => {}
                Err(e) => return Err(e),
            }

            // No plaintext is buffered, so read more records.
            match self.receive() {
                Ok(_) => {}
                // Return the data first. The next read hits the error again.
                Err(_) if len > 0 => break,
                Err(e) => return Err(e),
            }
        }
        Ok(len)
    }

    /// Encrypts and sends bytes, but only after earlier output is flushed. What the socket cannot
    /// take is buffered for [`TlsStream::flush`].
    pub fn write_vectored(&mut self, slices: &[IoSlice<'_>]) -> io::Result<usize> {
        self.flush()?;
        let len = self.session.writer().write_vectored(slices)?;
        match self.flush() {
            Err(e) if e.kind() != io::ErrorKind::WouldBlock => Err(e),
            _ => Ok(len),
        }
    }

    /// Sends buffered TLS records.
    pub fn flush(&mut self) -> io::Result<()> {
        while self.session.wants_write() {
            self.session.write_tls(&mut self.stream)?;
        }
        Ok(())
    }

    /// Whether [`TlsStream::flush`] has something to send.
    pub fn has_unsent(&self) -> bool {
        self.session.wants_write()
    }

    /// Sends the `close_notify` alert, if that is possible without blocking.
    pub fn send_close_notify(&mut self) {
        self.session.send_close_notify();
        // The connection may be gone already.
        let _ = self.flush();
    }
}
