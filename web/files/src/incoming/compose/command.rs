//! What a container runs: a server with its configuration and options, or `redis-cli` that forms a cluster.

use super::super::words;
use super::shell::Shell;
use super::yaml::Yaml;
use vitrine_core::config::text::quote;

/// The command of a service.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct Command {
    /// Whether it names a program that is no server.
    pub other: bool,
    /// Whether the server is a Sentinel.
    pub sentinel: bool,
    /// The configuration file, as the container sees it.
    pub conf: Option<String>,
    /// `--option value …` as lines of a redis.conf.
    pub options: String,
    /// The nodes that `redis-cli --cluster create` is given, and how many replicas each master gets.
    pub create: Option<(Vec<String>, usize)>,
}

/// Cuts a line as a shell does, as far as commands of compose files need it. `;`, `&&`, `||`, `|` and the end of a line are words of their own.
pub(super) fn split(line: &str) -> Vec<String> {
    let (mut words, mut word, mut open) = (Vec::new(), String::new(), false);
    let mut chars = line.chars().peekable();
    while let Some(c) = chars.next() {
        match c {
            '\'' | '"' => {
                open = true;
                while let Some(inner) = chars.next().filter(|&inner| inner != c) {
                    match inner {
                        '\\' if c == '"' && chars.peek().is_some_and(|next| "\"\\$`".contains(*next)) => {
                            word.extend(chars.next());
                        }
                        inner => word.push(inner),
                    }
                }
            }
            '\\' => match chars.next() {
                Some('\n') | None => {}
                Some(escaped) => {
                    open = true;
                    word.push(escaped);
                }
            },
            '\n' | ';' | '&' | '|' => {
                if open || !word.is_empty() {
                    words.push(std::mem::take(&mut word));
                }
                open = false;
                if words.last().is_some_and(|last| last != ";") {
                    words.push(";".into());
                }
            }
            c if c.is_whitespace() => {
                if open || !word.is_empty() {
                    words.push(std::mem::take(&mut word));
                }
                open = false;
            }
            c => word.push(c),
        }
    }
    if open || !word.is_empty() {
        words.push(word);
    }
    words
}

/// The words of `command` or `entrypoint`.
fn words_of(command: &Yaml) -> Vec<String> {
    match command {
        Yaml::List(items) => items.iter().map(|item| item.text().to_owned()).collect(),
        other => split(other.text()),
    }
}

/// Whether a program is a server.
fn is_server(program: &str) -> bool {
    ["redis-server", "valkey-server", "keydb-server"].contains(&words::file_name(program))
        || is_sentinel(program)
}

fn is_sentinel(program: &str) -> bool {
    ["redis-sentinel", "valkey-sentinel", "keydb-sentinel"].contains(&words::file_name(program))
}

/// Where the server's name stands in a command. Elsewhere than at its beginning, `redis-sentinel` is a host or a folder.
fn server_in(command: &[String]) -> Option<usize> {
    let runs_next = |word: &String| {
        word.ends_with(".sh")
            || word.contains('=')
            || ["gosu", "su-exec", "tini", "--", "redis", "valkey", "env"].contains(&words::file_name(word))
    };
    let is_it = |at: &usize| {
        is_server(&command[*at]) && (!is_sentinel(&command[*at]) || command[..*at].iter().all(runs_next))
    };
    (0..command.len()).find(is_it)
}

impl Command {
    /// The command of a service. What a script writes before it starts the server stays in `container`.
    pub fn of(service: &Yaml, container: &mut Shell<'_>) -> Command {
        let mut words = words_of(service.get("entrypoint"));
        words.extend(words_of(service.get("command")));
        Command::parse(&words, container, 0)
    }

    fn parse(words: &[String], container: &mut Shell<'_>, depth: u32) -> Command {
        let shell = words.iter().position(|word| ["sh", "bash", "ash"].contains(&words::file_name(word)));
        let script = shell.and_then(|at| {
            let script =
                words[at + 1..].iter().position(|word| word.starts_with('-') && word.ends_with('c'))?;
            words.get(at + 1 + script + 1)
        });
        if let Some(script) = script.filter(|_| depth < 4) {
            return Command::parse(&container.run(script), container, depth + 1);
        }
        // A mounted script counts if it starts a Sentinel.
        let file =
            words.iter().take(2).find(|word| word.ends_with(".sh")).and_then(|path| container.read(path));
        if let Some(script) = file.filter(|_| depth < 4) {
            let command = Command::parse(&container.run(&script), container, depth + 1);
            if command.sentinel {
                return command;
            }
        }
        if let Some(create) = create(words) {
            return Command { other: true, create: Some(create), ..Command::default() };
        }
        // Of several commands, the server's counts; what stands before its name does not.
        let part = words.split(|word| word == ";").find(|part| server_in(part).is_some());
        let part = part.unwrap_or(words.split(|word| word == ";").next().unwrap_or_default());
        let sentinel = server_in(part).is_some_and(|at| is_sentinel(&part[at]))
            || part.iter().any(|word| word == "--sentinel");
        let args = match server_in(part) {
            Some(at) => &part[at + 1..],
            // The images put the server's name before options, and have scripts that run it.
            None if part.first().is_none_or(|word| word.starts_with('-') || word.ends_with(".conf")) => part,
            None if part[0].ends_with("run.sh") || part[0].ends_with("entrypoint.sh") => &part[1..],
            None => return Command { other: true, ..Command::default() },
        };
        let conf = args.first().filter(|word| !word.starts_with('-')).cloned();
        let options =
            options(args).lines().filter(|line| *line != "sentinel").flat_map(|line| [line, "\n"]).collect();
        Command { sentinel, conf, options, ..Command::default() }
    }
}

/// `--port 7000 --save 60 1` as lines of a redis.conf.
pub(super) fn options(args: &[String]) -> String {
    let mut lines = String::new();
    for arg in args {
        match arg.strip_prefix("--") {
            Some(name) if !name.is_empty() => {
                let (name, value) = name.split_once('=').unwrap_or((name, ""));
                lines.push_str(if lines.is_empty() { "" } else { "\n" });
                lines.push_str(name);
                if !value.is_empty() {
                    lines.extend([" ", &argument(value)]);
                }
            }
            _ if lines.is_empty() => {}
            _ => lines.extend([" ", &argument(arg)]),
        }
    }
    if lines.is_empty() { lines } else { lines + "\n" }
}

fn argument(value: &str) -> String {
    let plain = !value.is_empty()
        && !value.contains(|c: char| c.is_whitespace() || "\"'\\#".contains(c) || c.is_control());
    if plain { value.to_owned() } else { quote(value.as_bytes()) }
}

/// The nodes of `redis-cli --cluster create`, in its form of before 5.0 as well.
fn create(words: &[String]) -> Option<(Vec<String>, usize)> {
    let cli = words
        .iter()
        .position(|word| ["redis-cli", "valkey-cli", "redis-trib.rb"].contains(&words::file_name(word)))?;
    let at = cli + words[cli..].iter().position(|word| word == "create")?;
    let (mut nodes, mut replicas) = (Vec::new(), 0);
    // The number of replicas may stand before or behind the nodes.
    let line = words[cli..].split(|word| word == ";").next().unwrap_or_default();
    for pair in line.windows(2) {
        if pair[0] == "--cluster-replicas" || pair[0] == "--replicas" {
            replicas = pair[1].parse().unwrap_or(0);
        }
    }
    for word in words[at + 1..].iter().take_while(|word| *word != ";") {
        if word.contains(':') && !word.starts_with('-') {
            nodes.push(word.clone());
        }
    }
    Some((nodes, replicas))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn command(yaml: &str) -> Command {
        Command::of(&Yaml::parse(yaml).unwrap(), &mut Shell::default())
    }

    #[test]
    fn a_server_is_found_in_every_form_of_a_command() {
        let expected = Command {
            conf: Some("/etc/redis.conf".into()),
            options: "port 7001\nsave \"\"\nrequirepass \"a b\"\n".into(),
            ..Command::default()
        };
        for yaml in [
            r#"command: redis-server /etc/redis.conf --port 7001 --save "" --requirepass 'a b'"#,
            r#"command: ["redis-server", "/etc/redis.conf", "--port", "7001", "--save", "", "--requirepass", "a b"]"#,
            r#"command: sh -c "sleep 1 && exec /usr/local/bin/redis-server /etc/redis.conf --port 7001 --save '' --requirepass 'a b'""#,
            r#"{entrypoint: [redis-server, /etc/redis.conf], command: "--port 7001 --save '' --requirepass='a b'"}"#,
            "command: >\n  valkey-server /etc/redis.conf\n  --port 7001 --save ''\n  --requirepass 'a b'\n",
            r#"command: /etc/redis.conf --port 7001 --save '' --requirepass 'a b'"#,
        ] {
            assert_eq!(command(yaml), expected, "{yaml}");
        }
        assert_eq!(command("image: redis"), Command::default());
        assert!(command("command: tail -f /dev/null").other);
    }

    #[test]
    fn who_forms_the_cluster_names_its_nodes() {
        let yaml = "command: >\n  bash -c \"sleep 5; redis-cli -a pw --cluster create r1:7001 r2:7002 r3:7003 --cluster-replicas 0 --cluster-yes\"";
        let nodes = ["r1:7001", "r2:7002", "r3:7003"].map(String::from).to_vec();
        assert_eq!(command(yaml).create, Some((nodes, 0)));
        let yaml =
            "command: sh -c 'echo yes | redis-trib.rb create --replicas 1 10.0.0.2:6379 10.0.0.3:6379'";
        assert_eq!(command(yaml).create.map(|create| (create.0.len(), create.1)), Some((2, 1)));
    }
}
