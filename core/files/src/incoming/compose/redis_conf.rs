//! The redis.conf that a server of a service runs with: its file, then what the image makes of variables, then the options of its command line.

use super::super::brought::Brought;
use super::super::conf::{self, Conf, LEFT_OUT};
use super::super::note::Note;
use super::super::recognise::{Found, Kind};
use super::super::version::Chosen;
use super::command::Process;
use super::container::look_up;
use super::image::{self, Image};
use super::paths::{self, Files};
use super::sentinel;
use super::service::{Service, sounds_like_replica};
use super::shell::Lookup;

/// Where images look for a configuration that no command names.
const CONF: [&str; 5] = [
    "/usr/local/etc/redis/redis.conf",
    "/usr/local/etc/valkey/valkey.conf",
    "/redis-stack.conf",
    "/opt/bitnami/redis/mounted-etc/redis.conf",
    "/opt/bitnami/valkey/mounted-etc/valkey.conf",
];
/// Where Bitnami's images look for lines that they add to their own.
const OVERRIDES: [&str; 2] =
    ["/opt/bitnami/redis/mounted-etc/overrides.conf", "/opt/bitnami/valkey/mounted-etc/overrides.conf"];

/// A configuration as the container has it.
#[derive(Default)]
pub(super) struct Draft {
    pub text: String,
    /// The file that it should be made of, and a sentence about what there is instead.
    pub missing: Option<(String, String)>,
    notes: Vec<Note>,
}

/// The configuration of a server or a Sentinel. Its notes name the files that are missing for it.
pub(super) fn conf(
    service: &Service,
    process: &Process,
    all: &[&Service],
    files: &Files<'_>,
    chosen: &Chosen,
) -> Conf {
    let Draft { text, missing, mut notes } =
        if process.is_sentinel { sentinel::draft } else { draft }(service, process, all, files);
    let (mut lines, mut named) = (String::new(), Vec::new());
    for line in text.lines() {
        if ["requirepass", "masterauth"].contains(&line.trim()) {
            let (text, why) = (line.trim().to_owned(), "it has no value".to_owned());
            let note = Note::Rejected { place: String::new(), text, why };
            notes.extend(service.missing_env.is_empty().then_some(note));
            lines.push_str(LEFT_OUT);
        } else if service.is_unknown(line) && line.contains(')') && !line.trim_start().starts_with('#') {
            let line = crate::redact::redacted_line(line);
            notes.push(Note::Say(format!("`{line}` is ignored: shell commands are not supported here.")));
            lines.push_str(LEFT_OUT);
        }
        lines.extend([line, "\n"]);
        named.extend(named_file(line, service, files));
    }
    for (name, _) in process.options.lines().filter_map(|line| line.split(' ').next()?.split_once('\u{a0}')) {
        let why = "a no-break space (U+00A0) follows it instead of a space".to_owned();
        notes.push(Note::Rejected { place: String::new(), text: name.to_owned(), why });
    }
    // The container's own files come before others of the same name.
    let found = if named.is_empty() { Vec::new() } else { [files.found, &named].concat() };
    let found = if named.is_empty() { files.found } else { &found };
    let mut conf =
        if process.is_sentinel { conf::read_sentinel } else { conf::read }(&lines, files.from, found, chosen);
    let is_redis = service.chosen.as_ref().and_then(|it| it.release).is_some_and(|it| !it.is_valkey);
    if service.runs_valkey && is_redis && service.build_context().is_none() {
        let (text, why) = ("valkey-server".to_owned(), "a Redis image has no such program".to_owned());
        notes.push(Note::Rejected { place: String::new(), text, why });
    }
    conf.notes.extend(notes);
    conf.notes.iter_mut().for_each(|note| relocate(note, service, files.from));
    let others = [
        (
            service.missing_start.as_slice(),
            "Drop it too, or continue with the settings from the other files.",
        ),
        (&service.missing_files[..], "Drop it too, or continue without its contents."),
        (&service.missing_env[..], "Drop it too, or continue without its variables."),
    ];
    let others = others
        .into_iter()
        .flat_map(|(paths, instead)| paths.iter().map(move |it| (it.clone(), instead.into())));
    let others = others.filter(|(path, _)| missing.as_ref().is_none_or(|it| it.0 != *path));
    conf.notes.extend(
        missing.clone().into_iter().chain(others).map(|(path, instead)| Note::FileMissing { path, instead }),
    );
    conf
}

/// Removes the line number from a note: it counts the lines of the assembled text, which is in no file.
fn relocate(note: &mut Note, service: &Service, compose_path: &str) {
    match note {
        Note::Rejected { place, .. } if place.is_empty() || place.ends_with(compose_path) => {
            *place = format!("service {}", service.name);
        }
        Note::LineLeftOut { line, text, .. } => {
            *line = 0;
            // Each service announces another address. One note for the directive is enough.
            if let Some((name, _)) = text.split_once(' ').filter(|(name, _)| name.contains("-announce-")) {
                *text = format!("{name} …");
            }
        }
        _ => {}
    }
}

/// The file that an `include` or `aclfile` line names, if the container has it.
fn named_file(line: &str, service: &Service, files: &Files<'_>) -> Option<Found> {
    let (name, path) = line.trim().split_once([' ', '\t'])?;
    let is_named = ["include", "aclfile"].iter().any(|it| name.eq_ignore_ascii_case(it));
    let path = paths::join("/data", is_named.then_some(path)?.trim().trim_matches(['"', '\'']));
    let text =
        service.written.get(&path).cloned().or_else(|| look_up(&service.mounts, files, &path).into_text())?;
    Some(Found { file: Brought::new(&path, text), kind: Kind::RedisConf })
}

/// The file to ask for when the configuration of a process is not known.
pub(super) fn missing_conf(service: &Service, process: &Process) -> Option<String> {
    let name = process.conf.as_deref().map(super::super::words::file_name);
    let mounted = service.missing_files.iter().find(|path| name.is_some_and(|name| path.ends_with(name)));
    mounted
        .or(service.missing_files.first())
        .or(service.missing_start.as_ref())
        .or(process.conf.as_ref())
        .cloned()
}

fn draft(service: &Service, process: &Process, all: &[&Service], files: &Files<'_>) -> Draft {
    let mounted = |paths: &[&str]| {
        let mut found = paths.iter().map(|path| look_up(&service.mounts, files, path));
        found.find(|it| matches!(it, Lookup::Text(_) | Lookup::NotBrought { is_file: true, .. }))
    };
    let mut draft = Draft::default();
    let file = match (&process.text, &process.conf) {
        (Some(text), _) => Ok(text.clone()),
        // An image may come with the file that its command names, and people may bring it.
        (None, Some(path)) if service.missing_files.is_empty() => {
            files.read(path).ok_or(missing_conf(service, process))
        }
        (None, Some(_)) => Err(missing_conf(service, process)),
        (None, None) => match mounted(&CONF) {
            Some(Lookup::Text(text)) => Ok(text),
            Some(Lookup::NotBrought { path, .. }) => Err(Some(path)),
            _ => {
                Err(service.missing_start.clone().filter(|_| !process.is_named && process.options.is_empty()))
            }
        },
    };
    match file {
        Ok(text) => draft.text = text + "\n",
        Err(Some(path)) => {
            let (text, instead) = guess(service, process, all, &path);
            (draft.text, draft.missing) = (text, Some((path, instead)));
        }
        Err(None) => {}
    }
    draft.text +=
        &image::variable_lines(service, master_of(service, all, "replica").map(|it| it.name.as_str()));
    match mounted(&OVERRIDES) {
        Some(Lookup::Text(text)) => draft.text.extend([&text, "\n"]),
        Some(Lookup::NotBrought { path, .. }) => {
            draft.notes.push(Note::FileMissing {
                path,
                instead: "Drop it too, or continue without its lines.".into(),
            });
        }
        _ => {}
    }
    draft.text += &process.options;
    draft.notes.extend(password_note(service, process, &draft.text));
    draft
}

/// The two usual ways in which a password does not reach the server.
fn password_note(service: &Service, process: &Process, text: &str) -> Option<Note> {
    let name = &service.name;
    let variable = process.option(&["requirepass"]).and_then(|value| value.strip_prefix('$'));
    let variable =
        variable.map(|it| it.trim_matches(['{', '}'])).filter(|it| service.variables.contains_key(*it));
    if let Some(variable) = variable {
        return Some(Note::Say(format!(
            "The password of {name} is the literal string `{}`, with Docker too: only a shell expands {variable}. Start the server with `sh -c '…'`.",
            process.option(&["requirepass"])?
        )));
    }
    let is_ignored = service.image == Image::Plain && service.password().is_some() && process.conf.is_none();
    (is_ignored && !text.contains("requirepass")).then(|| {
        Note::Say(format!("{name} has no password: its image does not read REDIS_PASSWORD. Add `--requirepass` to its command."))
    })
}

/// What a configuration that was not brought probably says: the password that the file names somewhere, and whose replica it is.
fn guess(service: &Service, process: &Process, all: &[&Service], path: &str) -> (String, String) {
    let password = service.password().or_else(|| all.iter().find_map(|other| other.password()));
    let conf = password.map(|it| image::password_lines(it, it)).unwrap_or_default();
    let with = if password.is_some() { " with the password from REDIS_PASSWORD" } else { "" };
    if process.option(&["replicaof", "slaveof", "cluster-enabled"]).is_some() {
        return (conf, format!("Drop it too, or start the server{with} without it."));
    }
    match master_of(service, all, path) {
        Some(Service { name, .. }) => (
            format!("{conf}replicaof {name} 6379\n"),
            format!("Drop it too, or start a replica of {name}{with}."),
        ),
        None if service.missing_start.is_some() => (
            conf,
            format!("Drop it too, or continue with the Redis defaults{}.", with.replace(" with", " and")),
        ),
        None => (conf, format!("Drop it too, or start a master{with}.")),
    }
}

/// The master of a service that seems to be a replica.
pub(super) fn master_of<'a>(service: &Service, all: &[&'a Service], conf_path: &str) -> Option<&'a Service> {
    let is_replica = |service: &Service, path: &str| match service
        .variable(&["REDIS_REPLICATION_MODE", "VALKEY_REPLICATION_MODE"])
    {
        Some("master" | "primary") => false,
        Some(_) => true,
        None => sounds_like_replica(&service.name) || sounds_like_replica(path),
    };
    if !is_replica(service, conf_path) {
        return None;
    }
    let depends = service.yaml.get("depends_on").names();
    let is_master =
        |other: &&Service| other.name != service.name && !other.is_sentinel() && !is_replica(other, "");
    let masters = || all.iter().copied().filter(is_master);
    all.iter()
        .copied()
        .find(|it| depends.contains(&it.name.as_str()) && is_master(it))
        .or_else(|| masters().next())
}
