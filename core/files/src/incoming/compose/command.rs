//! The command lines that count: that of a server, and that of `redis-cli` when it forms a cluster.

use super::yaml::Yaml;
use vitrine_core::config::text::quote;

/// A server or a Sentinel that a container starts.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct Process {
    pub is_sentinel: bool,
    /// Whether its program is named. If not, it is the one that the image starts.
    pub is_named: bool,
    /// The configuration file, as the container sees it.
    pub conf: Option<String>,
    /// The text of that file when the process starts.
    pub text: Option<String>,
    /// `--option value …` as lines of a redis.conf.
    pub options: String,
}

impl Process {
    /// What a program does with these arguments; `None` if it only prints something.
    pub fn of(program: &str, args: &[String]) -> Option<Process> {
        if args.first().is_some_and(|first| ["-v", "--version", "-h", "--help"].contains(&first.as_str())) {
            return None;
        }
        let lines = options(args);
        Some(Process {
            is_sentinel: program.ends_with("-sentinel") || args.iter().any(|arg| arg == "--sentinel"),
            is_named: !program.is_empty(),
            conf: args.first().filter(|word| !word.starts_with("--") && !word.is_empty()).cloned(),
            text: None,
            options: lines.lines().filter(|line| *line != "sentinel").flat_map(|line| [line, "\n"]).collect(),
        })
    }

    /// The value of an option, as a line of a redis.conf has it.
    pub fn option(&self, names: &[&str]) -> Option<&str> {
        let mut options = self.options.lines().filter_map(|line| line.split_once(' '));
        options.find(|(name, _)| names.contains(name)).map(|(_, value)| value)
    }
}

/// `redis-cli --cluster create`.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct Create {
    /// The nodes, each as `host:port` or `host`.
    pub addresses: Vec<String>,
    /// How many replicas each master gets.
    pub replicas: usize,
}

impl Create {
    /// Reads the arguments of redis-cli, or those of redis-trib.rb, which did this before 5.0.
    pub fn of(args: &[String]) -> Option<Create> {
        let is_it = |at: &usize| args[*at] == "create" && (*at == 0 || args[at - 1] == "--cluster");
        let at = (0..args.len()).find(is_it)?;
        let replicas =
            args.windows(2).find(|pair| pair[0] == "--cluster-replicas" || pair[0] == "--replicas");
        let is_address =
            |word: &&String| !word.starts_with('-') && (word.contains(':') || word.contains("$("));
        Some(Create {
            addresses: args[at + 1..].iter().filter(is_address).cloned().collect(),
            replicas: replicas.and_then(|pair| pair[1].parse::<u8>().ok()).map_or(0, usize::from),
        })
    }
}

/// Whether a program is a server or a Sentinel.
pub(super) fn is_server(program: &str) -> bool {
    let product = program.strip_suffix("-server").or(program.strip_suffix("-sentinel"));
    product.is_some_and(|product| ["redis", "valkey", "keydb", "redis-stack"].contains(&product))
}

/// Whether a program can form a cluster.
pub(super) fn is_client(program: &str) -> bool {
    ["redis-cli", "valkey-cli", "keydb-cli", "redis-trib.rb"].contains(&program)
}

/// Splits words with the quoting of a shell, and expands nothing. The end of a line is a space, and `;`, `&` or `|` end the command.
pub(super) fn split(line: &str) -> Vec<String> {
    let (mut words, mut word) = (Vec::new(), None::<String>);
    let mut chars = line.chars().peekable();
    while let Some(c) = chars.next() {
        match c {
            '\'' | '"' => {
                let word = word.get_or_insert_default();
                while let Some(inner) = chars.next().filter(|&inner| inner != c) {
                    let escaped = chars.next_if(|next| inner == '\\' && c == '"' && "\"\\$`".contains(*next));
                    word.push(escaped.unwrap_or(inner));
                }
            }
            '\\' => match chars.next() {
                Some('\n') | None => {}
                Some(escaped) => word.get_or_insert_default().push(escaped),
            },
            ';' | '&' | '|' => break,
            c if c.is_whitespace() => words.extend(word.take()),
            c => word.get_or_insert_default().push(c),
        }
    }
    words.extend(word);
    words
}

/// The words of `command` or `entrypoint`; `None` if the service leaves it to the image.
pub(super) fn words_of(command: &Yaml) -> Option<Vec<String>> {
    match command {
        Yaml::Null => None,
        Yaml::List(items) => Some(items.iter().map(|item| item.text().to_owned()).collect()),
        // A line that Compose rejects is a gap, and is read as far as possible.
        other => super::formats::command_words(other.text()).or_else(|| Some(split(other.text()))),
    }
}

/// `--port 7000 --save 60 1` as lines of a redis.conf.
pub fn options(args: &[String]) -> String {
    let mut lines = String::new();
    for arg in args {
        match arg.strip_prefix("--") {
            Some(name) if !name.is_empty() => {
                // An argument may have its value in it: `--loglevel warning`.
                let assigned = name.split_once('=').filter(|(name, _)| !name.contains(' '));
                let (name, value) = assigned.unwrap_or((name, ""));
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

#[cfg(test)]
mod tests {
    use super::super::shell::{Lookup, Shell};
    use super::*;

    fn started(yaml: &str) -> (Vec<Process>, Vec<Create>) {
        let service = super::super::parser::parse(yaml).unwrap().documents.remove(0);
        let words = ["entrypoint", "command"].map(|name| words_of(service.get(name)).unwrap_or_default());
        let mut shell = Shell::new(Default::default(), &|_| Lookup::Nothing);
        shell.entry_point(&words.concat());
        (shell.processes.into_iter().map(|it| Process { is_named: false, ..it }).collect(), shell.creates)
    }

    #[test]
    fn a_server_is_found_in_every_form_of_a_command() {
        let expected = [Process {
            conf: Some("/etc/redis.conf".into()),
            options: "port 7001\nsave \"\"\nrequirepass \"a b\"\n".into(),
            ..Process::default()
        }];
        for yaml in [
            r#"command: redis-server /etc/redis.conf --port 7001 --save "" --requirepass 'a b'"#,
            r#"command: ["redis-server", "/etc/redis.conf", "--port", "7001", "--save", "", "--requirepass", "a b"]"#,
            r#"command: ["/etc/redis.conf", "--port 7001", '--save ""', '--requirepass "a b"']"#,
            r#"command: sh -c "sleep 1 && exec /usr/local/bin/redis-server /etc/redis.conf --port 7001 --save '' --requirepass 'a b'""#,
            r#"{entrypoint: [redis-server, /etc/redis.conf], command: "--port 7001 --save '' --requirepass='a b'"}"#,
            "command: >\n  valkey-server /etc/redis.conf\n  --port 7001 --save ''\n  --requirepass 'a b'\n",
            "command: |\n  valkey-server /etc/redis.conf\n  --port 7001 --save ''\n  --requirepass 'a b'\n",
            r#"command: /etc/redis.conf --port 7001 --save '' --requirepass 'a b'"#,
        ] {
            assert_eq!(started(yaml).0, expected, "{yaml}");
        }
        assert_eq!(started("image: redis").0, [Process::default()]);
        assert_eq!(started("command: tail -f /dev/null").0, []);
    }

    #[test]
    fn who_forms_the_cluster_names_its_nodes() {
        let yaml = "command: >\n  bash -c \"sleep 5; redis-cli -a pw --cluster create r1:7001 r2:7002 r3:7003 --cluster-replicas 0 --cluster-yes\"";
        let addresses = ["r1:7001", "r2:7002", "r3:7003"].map(String::from).to_vec();
        assert_eq!(started(yaml).1, [Create { addresses, replicas: 0 }]);
        let yaml =
            "command: sh -c 'echo yes | redis-trib.rb create --replicas 1 10.0.0.2:6379 10.0.0.3:6379'";
        let create = started(yaml).1.remove(0);
        assert_eq!((create.addresses.len(), create.replicas), (2, 1));
    }
}
