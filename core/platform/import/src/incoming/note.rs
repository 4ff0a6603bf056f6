//! The importer's messages. A [`Problem`] says why a file cannot be used, and a [`Note`] how the simulation
//! differs from the files.
//!
//! A message has one or two short sentences: the cause, then the remedy. It omits the file's name, which is
//! shown next to it.

use crate::{classes, words};
use std::fmt;
use vitrine_core::sim::model::{Gap, GapClass, GapKind, GapSource};
use vitrine_core::version::Version;

/// Why a file cannot be used.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Problem {
    /// It has no bytes.
    Empty,
    /// It is truncated.
    CutShort {
        /// How many bytes there are.
        at: u64,
    },
    /// Its contents are invalid.
    Corrupt {
        /// The reason, in Redis's wording.
        why: String,
        /// The length of its valid part, in bytes.
        at: u64,
    },
    /// A dump in a format that is not known.
    NewerFormat {
        /// The beginning of the file, such as `REDIS0099`.
        magic: String,
    },
    /// It has a recognized format that is not supported.
    Foreign {
        /// What it is: `a PNG image`.
        what: &'static str,
        /// What to do, as a sentence.
        advice: &'static str,
    },
    /// It is a resource of the Redis Enterprise operator.
    Enterprise,
    /// A tool turns it into a Kubernetes manifest.
    Unrendered {
        /// What it is: `a Helm chart template`.
        what: &'static str,
        /// The commands that print the manifest. Any one of them is enough.
        commands: Vec<String>,
    },
    /// Its format is not recognized.
    Unknown,
    /// A text file exceeds the size limit.
    TextTooLong {
        /// Its length in bytes.
        len: u64,
    },
    /// A text file is invalid.
    Text {
        /// What is wrong, with the line.
        why: String,
    },
    /// Reading it failed.
    Unreadable {
        /// The reason that was given.
        why: String,
    },
    /// The archive cannot be opened.
    Archive(ArchiveProblem),
    /// The manifest of an append-only file names files that were not provided.
    AofPartsMissing {
        /// Their names.
        names: Vec<String>,
    },
    /// A server failed to load it.
    NotLoaded {
        /// Lines of the node's log.
        log: Vec<String>,
    },
    /// The files describe no servers, or ones that cannot be simulated.
    NoServers {
        /// The reason.
        why: String,
    },
    /// A manifest starts its servers with scripts from a ConfigMap that it lacks.
    NoConfigMap {
        /// Which one, and how to add it.
        why: String,
    },
}

/// Why an archive is not opened.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ArchiveProblem {
    /// It is corrupt.
    Damaged {
        /// The archive reader's error.
        why: String,
    },
    /// An entry's path points outside the archive.
    OutsidePath {
        /// The first such name.
        name: String,
    },
    /// It exceeds the limit on the number of files.
    TooManyFiles,
    /// Its uncompressed size exceeds the limit.
    TooLarge {
        /// How large, in bytes.
        len: u64,
    },
    /// A zip bomb: its entries overlap, or its compression ratio is extreme.
    Bomb,
    /// Its inner archives are nested too deeply, or are too large.
    Nested,
    /// It needs a password.
    Encrypted,
    /// Its compression method is not supported.
    Method {
        /// The method's name.
        name: String,
    },
}

impl fmt::Display for Problem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Problem::Empty => f.write_str("This file is empty. Copy it again from the server."),
            Problem::CutShort { at } => write!(
                f,
                "This file is truncated after {}. Copy it again after the server has finished writing it.",
                words::bytes(*at)
            ),
            Problem::Corrupt { why, at } => write!(
                f,
                "This file is corrupt after {}: {}. Copy it again in binary mode, or use an older backup.",
                words::bytes(*at),
                why.trim_end_matches('.')
            ),
            Problem::NewerFormat { magic } => {
                write!(
                    f,
                    "This dump starts with {magic}, a format that this version of Vitrine does not support."
                )
            }
            Problem::Foreign { what, advice } => write!(f, "This is {what}. {advice}"),
            Problem::Enterprise => f.write_str(
                "This is a Redis Enterprise resource. Its proxy and its cluster manager are not simulated, and it is \
                 neither Redis Cluster nor Sentinel. Only its data can be opened: export a database as an RDB file.",
            ),
            Problem::Unrendered { what, commands } => {
                write!(f, "This is {what}. Drop the output of `{}`.", commands.join("` or `"))
            }
            Problem::Unknown => f.write_str(
                "This file type is not supported. Drop a dump.rdb, an append-only file, redis.conf, \
                 sentinel.conf, nodes.conf, docker-compose.yml, a Kubernetes manifest, a scenario, or a zip of them. Or paste the output of \
                 CLUSTER NODES, INFO, CONFIG GET or SENTINEL masters.",
            ),
            Problem::TextTooLong { len } => {
                write!(
                    f,
                    "This text file is {}, too large for a configuration or for pasted output; the limit is 16 MiB. Is it a log?",
                    words::bytes(*len)
                )
            }
            Problem::Text { why } => f.write_str(why),
            Problem::Unreadable { why } => {
                write!(
                    f,
                    "This file cannot be read: {}. Was it moved or changed? Drop it again.",
                    why.trim_end_matches('.')
                )
            }
            Problem::Archive(problem) => problem.fmt(f),
            Problem::AofPartsMissing { names } => write!(
                f,
                "The manifest lists {}, which {} missing. Drop the whole appendonlydir folder.",
                words::list(names),
                if names.len() == 1 { "is" } else { "are" }
            ),
            Problem::NotLoaded { log } => {
                let said = log.iter().map(|line| line.trim_end_matches('.')).collect::<Vec<_>>().join(". ");
                write!(f, "A server cannot load this. Its log says: {said}.")
            }
            Problem::NoServers { why } | Problem::NoConfigMap { why } => f.write_str(why),
        }
    }
}

impl fmt::Display for ArchiveProblem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            ArchiveProblem::Damaged { why } => {
                write!(
                    f,
                    "This archive is corrupt: {}. Download or create it again.",
                    why.trim_end_matches('.')
                )
            }
            ArchiveProblem::OutsidePath { name } => write!(
                f,
                "This archive was not opened: the path `{name}` points outside the archive. Unpack it yourself if you trust it, and drop the files."
            ),
            ArchiveProblem::TooManyFiles => {
                f.write_str("This archive has too many files. Unpack it, and drop only the Redis files.")
            }
            ArchiveProblem::TooLarge { len } => {
                write!(
                    f,
                    "Unpacked, this archive would be {}. Drop only the Redis files.",
                    words::bytes(*len)
                )
            }
            ArchiveProblem::Bomb => f.write_str(
                "This archive was not opened: a few bytes in it unpack to gigabytes, as in a zip bomb.",
            ),
            ArchiveProblem::Nested => {
                f.write_str("This archive contains nested archives. Unpack it, and drop what is inside.")
            }
            ArchiveProblem::Encrypted => {
                f.write_str("This archive is password-protected. Unpack it, and drop what is inside.")
            }
            ArchiveProblem::Method { name } => {
                write!(
                    f,
                    "This archive is compressed with {name}, which is not supported. Unpack it, or create a standard zip."
                )
            }
        }
    }
}

/// Something that the user should know about the imported files.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Note {
    /// Directives were ignored because the simulated version lacks them.
    Newer {
        /// The version: `Redis 7.2`.
        version: &'static str,
        /// The version that lacks them.
        simulated: Version,
        /// The directives, in order.
        directives: Vec<String>,
    },
    /// A line is ignored.
    LineLeftOut {
        /// Its line number, starting at 1. It is 0 if the line is not from one of the user's files.
        line: u32,
        /// Its text.
        text: String,
        /// Why, as a clause.
        why: String,
    },
    /// A line keeps the real server from starting. The simulated one starts anyway.
    Rejected {
        /// Where it is: `line 2 of redis.conf`.
        place: String,
        /// The same as a file and a line, if it is known.
        source: Option<Box<GapSource>>,
        /// Whether the line is wrong for certain, or may have another value in the real deployment.
        class: &'static GapClass,
        /// Its text, without secrets.
        text: String,
        /// Why, as a clause.
        why: String,
    },
    /// Docker Compose would not start the project. The simulated servers start anyway.
    InvalidProject(Gap),
    /// Why real containers would have no server, as sentences.
    StartFailure(Gap),
    /// The import has changed a line.
    LineChanged {
        /// What it was.
        from: String,
        /// What it is.
        to: String,
        /// Why, as a clause.
        why: &'static str,
    },
    /// A file is named that was not provided.
    FileMissing {
        /// Its path.
        path: String,
        /// What is done without it, as a sentence.
        instead: String,
    },
    /// A service of a docker-compose.yml that is no Redis or Valkey.
    OtherServices {
        /// Their names.
        names: Vec<String>,
    },
    /// Data of modules, and of types that are newer than 7.0, cannot be used.
    ModuleKeys {
        /// How many keys.
        keys: u64,
        /// The names of the types.
        modules: Vec<String>,
    },
    /// A text is not UTF-8, and was assumed to be Windows-1252.
    GuessedEncoding,
    /// A likely mistake, or a fact that is needed to understand a finding. Short reports keep it.
    Hint(String),
    /// Why another Compose file could not be opened.
    Unopened {
        /// Its path.
        file: String,
        /// The reason, which names the file.
        why: String,
    },
    /// Anything else, as a sentence.
    Say(String),
}

impl Note {
    /// Returns its gap, if it says that the real setup does not start.
    pub(super) fn rejection(&self) -> Option<Gap> {
        let gap = match self {
            Note::Rejected { source, class, .. } => {
                Gap { source: source.clone(), ..Gap::omitted(self.to_string()).with_class(class) }
            }
            Note::InvalidProject(gap) | Note::StartFailure(gap) => gap.clone(),
            _ => return None,
        };
        Some(Gap { kind: GapKind::Rejected, ..gap })
    }
}

impl fmt::Display for Note {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Note::Newer { version, simulated, directives } => {
                let (are, them, they) = if directives.len() == 1 { ("is", "it", "it") } else { ("are", "them", "they") };
                let names = words::list(directives);
                write!(f, "{names} {are} from {version}. The simulated {simulated} lacks {them}, so {they} {are} ignored.")
            }
            Note::Rejected { place, text, why, class, .. } if **class == classes::UNRECOGNIZED_DIRECTIVE => write!(
                f,
                "The server may not start with `{text}` ({place}): {why}. The line is ignored here. Fix it, or accept \
                 this finding if your version has the directive."
            ),
            Note::Rejected { place, text, why, .. } => write!(
                f,
                "The server would not start with `{text}` ({place}): {}. The error is ignored here; fix the line.",
                why.trim_end_matches('.')
            ),
            Note::LineLeftOut { line: 0, text, why } => write!(f, "`{text}` is ignored: {why}."),
            Note::LineLeftOut { line, text, why } => {
                write!(f, "Line {line}, `{text}`, is ignored: {}.", why.trim_end_matches('.'))
            }
            Note::LineChanged { from, to, why } => write!(f, "`{from}` is `{to}` here: {why}."),
            Note::FileMissing { path, instead } => write!(f, "{path} was not provided. {instead}"),
            Note::OtherServices { names } => write!(
                f,
                "{} {} not Redis or Valkey and {} skipped.",
                words::list(names),
                if names.len() == 1 { "is" } else { "are" },
                if names.len() == 1 { "is" } else { "are" }
            ),
            Note::ModuleKeys { keys, modules } => write!(
                f,
                "{} of {} cannot be used: the simulated servers have no such type. They stay in your file.",
                words::ungrouped_count(*keys, "key", "keys"),
                words::list(modules)
            ),
            Note::GuessedEncoding => f.write_str(
                "The text is not UTF-8 and was read as Windows-1252. If a password has characters such as é, check it, or save the file as UTF-8.",
            ),
            Note::Say(text) | Note::Hint(text) | Note::Unopened { why: text, .. } => f.write_str(text),
            Note::InvalidProject(gap) | Note::StartFailure(gap) => gap.fmt(f),
        }
    }
}
