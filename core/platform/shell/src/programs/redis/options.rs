//! Parses the command line of the simulated redis-cli into an `Invocation`. Values stay text, and a `Refusal`
//! tells a real option that is not simulated from one that redis-cli would reject too.

/// The options that take a value and matter only for TLS or for speed.
const IGNORED: [&str; 8] =
    ["--cacert", "--cacertdir", "--cert", "--key", "--sni", "--tls-ciphers", "--tls-ciphersuites", "--count"];
/// The real options that are not simulated, without and with a value.
const UNSUPPORTED: &str = "-3 -6 --askpass --bigkeys --help --hotkeys --json --keystats --latency --latency-dist --latency-history \
    --ldb --ldb-sync-mode --memkeys --mono --pipe --quoted-input --quoted-json --replica --slave --stat";
const UNSUPPORTED_WITH_VALUE: &str = "-s -d -D -X --eval --functions-rdb --intrinsic-latency --lru-test --memkeys-samples \
    --name --pipe-timeout --quoted-pattern --rdb --show-pushes";
const BAD_OPTION: &str = "Unrecognized option or bad number of args for:";

/// Why a command line cannot be run. It displays as the real program's error.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Refusal {
    /// The option is the last argument, but takes a value.
    #[error("{BAD_OPTION} '{0}'")]
    NoValue(String),
    /// redis-cli has the option, but not every host simulates it.
    #[error("`{0}` is not simulated.")]
    Unsupported(String),
    /// redis-cli does not have the option.
    #[error("{BAD_OPTION} '{0}'")]
    Unknown(String),
    /// Only a later release has the option.
    #[error("{BAD_OPTION} '{0}'")]
    TooNew(String),
    /// The value of `-u` has no scheme, or an unknown one.
    #[error("Invalid URI scheme")]
    InvalidUri,
    /// The value of `-u` has a scheme that only valkey-cli knows.
    #[error("Invalid URI scheme")]
    ValkeyUri,
}

/// The command line of redis-cli.
#[derive(Clone, Debug, Default)]
pub struct Invocation {
    /// `-h`.
    pub host: Option<String>,
    /// `-p`.
    pub port: Option<String>,
    /// `-s`, which is not simulated.
    pub socket: Option<String>,
    /// `--rdb`, which is refused like `-s`.
    pub rdb_path: Option<String>,
    /// `--user`.
    pub user: Option<String>,
    /// `-a`.
    pub password: Option<String>,
    /// `-n`.
    pub database: Option<String>,
    /// `-c`.
    pub follows_redirects: bool,
    /// `-e`.
    pub fails_on_error: bool,
    /// `--no-raw` or `--raw`.
    pub is_formatted: Option<bool>,
    /// `--csv`.
    pub is_csv: bool,
    /// `--tls`.
    pub uses_tls: bool,
    /// `-u` has a scheme that only valkey-cli knows.
    pub has_valkey_uri: bool,
    /// `--no-auth-warning`.
    pub is_quiet: bool,
    /// `-x`.
    pub reads_last_argument: bool,
    /// `-r`.
    pub repeats: Option<String>,
    /// `-i`.
    pub interval: Option<String>,
    /// `-t`.
    pub connect_timeout: Option<String>,
    /// `--scan`.
    pub is_scan: bool,
    /// `--pattern`.
    pub pattern: Option<String>,
    /// `--version`.
    pub asks_version: bool,
    /// `--cluster` and its arguments.
    pub manager: Vec<String>,
    /// The command and its arguments.
    pub command: Vec<String>,
}

/// Decodes percent escapes: `%40` becomes `@`.
fn percent_decoded(text: &str) -> String {
    let mut parts = text.split('%');
    let mut bytes = parts.next().unwrap_or_default().as_bytes().to_vec();
    for part in parts {
        match part.get(..2).and_then(|digits| u8::from_str_radix(digits, 16).ok()) {
            Some(byte) => bytes.extend([byte].into_iter().chain(part[2..].bytes())),
            None => bytes.extend([b'%'].into_iter().chain(part.bytes())),
        }
    }
    String::from_utf8_lossy(&bytes).into_owned()
}

/// Parses a port as redis-cli does, ignoring whatever follows the digits.
pub fn port_of(text: &str) -> Option<u16> {
    text.trim_start().split(|c: char| !c.is_ascii_digit()).next()?.parse().ok()
}

impl Invocation {
    /// Parses a command line. It continues after an option that cannot be run, because a host may allow that.
    pub fn scan(args: &[String]) -> (Invocation, Vec<Refusal>) {
        let mut invocation = Invocation::default();
        let mut refusals = Vec::new();
        let mut args = args.iter();
        while let Some(arg) = args.next() {
            refusals.extend(invocation.take(arg, &mut args).err());
        }
        (invocation, refusals)
    }

    /// Returns true if the commands come from the standard input, which may be the keyboard.
    pub fn reads_commands(&self) -> bool {
        self.command.is_empty() && !self.is_scan
    }

    /// Returns the login as options, which precede `manager` in the arguments of the simulated `--cluster`.
    pub fn login_options(&self) -> Vec<String> {
        let login = [("-a", &self.password), ("--user", &self.user)];
        login
            .into_iter()
            .filter_map(|(option, value)| Some([option.to_owned(), value.clone()?]))
            .flatten()
            .collect()
    }

    /// Applies one argument, taking its value from `args`. The first that is no option starts the command.
    fn take(&mut self, arg: &str, args: &mut std::slice::Iter<'_, String>) -> Result<(), Refusal> {
        let rest = args.as_slice();
        let mut value = || args.next().cloned().ok_or_else(|| Refusal::NoValue(arg.to_owned()));
        match arg {
            "-h" => self.host = Some(value()?),
            "-p" => self.port = Some(value()?),
            "-a" | "--pass" => self.password = Some(value()?),
            "--user" => self.user = Some(value()?),
            "-n" => self.database = Some(value()?),
            "-u" => self.parse_uri(&value()?)?,
            "-r" => self.repeats = Some(value()?),
            "-i" => self.interval = Some(value()?),
            "-t" => self.connect_timeout = Some(value()?),
            "--pattern" => self.pattern = Some(value()?),
            "--scan" => self.is_scan = true,
            "-c" => self.follows_redirects = true,
            "-e" => self.fails_on_error = true,
            "-x" => self.reads_last_argument = true,
            "-v" | "--version" => self.asks_version = true,
            "--no-raw" | "--raw" => self.is_formatted = Some(arg == "--no-raw"),
            "--no-auth-warning" => self.is_quiet = true,
            "--csv" => self.is_csv = true,
            "--tls" => self.uses_tls = true,
            option if IGNORED.contains(&option) => drop(value()?),
            "--insecure" | "-2" | "-4" => {}
            "--verbose" if self.manager.is_empty() && !rest.iter().any(|it| it == "--cluster") => {}
            option
                if option.starts_with("--cluster") || option == "--verbose" || !self.manager.is_empty() =>
            {
                self.manager.push(arg.to_owned())
            }
            option if UNSUPPORTED_WITH_VALUE.split(' ').any(|it| it == option) => {
                match (option, value().ok()) {
                    ("-s", path @ Some(_)) => self.socket = path,
                    ("--rdb", path) => self.rdb_path = path,
                    _ => {}
                }
                return Err(Refusal::Unsupported(arg.to_owned()));
            }
            option if UNSUPPORTED.split(' ').any(|it| it == option) => {
                return Err(Refusal::Unsupported(arg.to_owned()));
            }
            option if option.starts_with('-') => return Err(Refusal::Unknown(arg.to_owned())),
            _ => self.command = [arg.to_owned()].into_iter().chain(args.cloned()).collect(),
        }
        Ok(())
    }

    /// Parses `redis://user:password@host:port/database`.
    fn parse_uri(&mut self, uri: &str) -> Result<(), Refusal> {
        let (scheme, rest) = uri
            .split_once("://")
            .filter(|it| ["redis", "rediss", "valkey", "valkeys"].contains(&it.0))
            .ok_or(Refusal::InvalidUri)?;
        self.uses_tls |= matches!(scheme, "rediss" | "valkeys");
        self.has_valkey_uri |= scheme.starts_with("valkey");
        let (login, place) = rest.rsplit_once('@').unwrap_or(("", rest));
        let (user, password) = login.split_once(':').unwrap_or(("", login));
        let (place, database) = place.split_once('/').unwrap_or((place, ""));
        let (host, port) = place.rsplit_once(':').unwrap_or((place, ""));
        let fields = [&mut self.user, &mut self.password, &mut self.database, &mut self.host, &mut self.port];
        for (field, text) in fields.into_iter().zip([user, password, database, host, port]) {
            if !text.is_empty() {
                *field = Some(percent_decoded(text));
            }
        }
        // redis-cli sends the empty user name of `redis://:password@host`, and so fails to log in.
        if login.starts_with(':') {
            self.user = Some(String::new());
        }
        Ok(())
    }
}
