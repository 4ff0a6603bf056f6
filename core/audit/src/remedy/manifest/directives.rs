//! Finds where a manifest sets a directive: in arguments, in a ConfigMap or in a script. Only the retest shows
//! whether that place decides.

use super::{Draft, list};
use crate::pods::container_of;
use crate::remedy::apply::conf_line;
use std::cell::Cell;
use vitrine_kubernetes::manifest::fields::{items, kind, name, text};
use vitrine_kubernetes::manifest::{Source, Value};

/// Returns the lines that replace one line of a file, if it changes. A script in a container's command has no file name.
type LineEdit<'a> = &'a dyn Fn(&str, &str) -> Option<Vec<String>>;

fn is_server(word: &str) -> bool {
    word.rsplit('/').next().is_some_and(|name| ["redis-server", "valkey-server"].contains(&name))
}

fn indent_of(line: &str) -> &str {
    &line[..line.len() - line.trim_start().len()]
}

fn is_server_conf(file: &str) -> bool {
    file.ends_with(".conf") && !file.contains("sentinel")
}

/// Returns a line with another word in place of the `skip`th after the first `keyword`. Quotes around it stay.
fn with_word(line: &str, keyword: &str, skip: usize, value: &str) -> Option<String> {
    let mut words: Vec<String> = line.split(' ').map(str::to_owned).collect();
    let start = words.iter().position(|word| word.trim_matches(['"', '\'']) == keyword)?;
    let word = words[start..].iter_mut().filter(|word| !word.is_empty()).nth(skip)?;
    let old = word.trim_start_matches(['"', '\'']).trim_end_matches(['"', '\'', ')', ';']).to_owned();
    *word = word.replacen(&old, value, 1);
    Some(words.join(" "))
}

impl Draft<'_> {
    /// Returns the ConfigMap files and the commands of a node's pod, each with its file name.
    fn texts(&mut self, node: u32) -> Vec<(String, &mut String)> {
        let Some(workload) = self.workload(node) else { return Vec::new() };
        let sources = workload.template.volumes.iter().flat_map(|volume| match &volume.source {
            Source::Objects(sources) => &sources[..],
            _ => &[],
        });
        let maps: Vec<String> = sources.map(|source| text(&source["configMap"]["name"])).collect();
        let mut texts: Vec<(String, &mut Value)> = Vec::new();
        for object in &mut self.objects {
            if kind(object) == "ConfigMap" && maps.iter().any(|it| it == name(object)) {
                let files = object.get_mut("data").and_then(Value::as_object_mut).into_iter().flatten();
                texts.extend(files.map(|(file, value)| (file.clone(), value)));
            } else if name(object) == workload.name {
                let path = if kind(object) == "Pod" { "/spec" } else { "/spec/template/spec" };
                let containers = object
                    .pointer_mut(path)
                    .into_iter()
                    .flat_map(|it| arrays(it, ["initContainers", "containers"]));
                let words = containers.flat_map(|it| arrays(it, ["command", "args"]));
                texts.extend(words.map(|word| (String::new(), word)));
            }
        }
        texts
            .into_iter()
            .filter_map(|(file, value)| if let Value::String(it) = value { Some((file, it)) } else { None })
            .collect()
    }

    /// Edits the lines of a pod's files and commands, except comments. Returns whether the edit applied to any.
    pub(super) fn edit_lines(&mut self, node: u32, edit: LineEdit) -> bool {
        let has_applied = Cell::new(false);
        for (file, text) in self.texts(node) {
            let edited = |line: &str| {
                let new = edit(&file, line).filter(|_| !line.trim_start().starts_with('#'));
                has_applied.set(has_applied.get() || new.is_some());
                new.unwrap_or_else(|| vec![line.to_owned()])
            };
            *text = text.split('\n').flat_map(edited).collect::<Vec<_>>().join("\n");
        }
        has_applied.get()
    }

    /// Sets an option on a server's command line, if the container starts it without a shell.
    pub(super) fn set_argument(&mut self, node: u32, directive: &str, value: &str) -> Option<()> {
        let own = container_of(self.world, node)?.1;
        let takes_options = own.args.first().is_none_or(|it| it.starts_with('-') || it.ends_with(".conf"));
        if !(own.command.is_empty() && takes_options
            || own.command.iter().chain(&own.args).any(|it| is_server(it)))
        {
            return None;
        }
        let (container, option) = (self.container(node)?, format!("--{directive}"));
        let is_option = |word: &Value| text(word).split(' ').next() == Some(option.as_str());
        let in_command = items(&container["command"]).iter().any(is_option)
            || own.args.is_empty() && !own.command.is_empty();
        let words = list(container, if in_command { "command" } else { "args" });
        let start = words.iter().position(is_option).unwrap_or(words.len());
        let end =
            (start + 1..words.len()).find(|&at| text(&words[at]).starts_with("--")).unwrap_or(words.len());
        let values: Vec<&str> =
            if directive.ends_with("-limit") { value.split(' ').collect() } else { vec![value] };
        words.splice(start..end, [option.as_str()].into_iter().chain(values).map(Value::from));
        Some(())
    }

    pub(super) fn set_directive(&mut self, node: u32, directive: &str, value: &str) -> Option<()> {
        let (option, new) = (format!("--{directive}"), conf_line(directive, value));
        let own = container_of(self.world, node)?.1;
        let has_option =
            own.command.iter().chain(&own.args).any(|word| word.split(' ').next() == Some(option.as_str()));
        if has_option && self.set_argument(node, directive, value).is_some() {
            return Some(());
        }
        let word = &new[directive.len() + 1..];
        let replace = |file: &str, line: &str| {
            let mut words = line.split_whitespace();
            let is_other_class = ["normal", "pubsub"].iter().any(|class| line.contains(class));
            match words.next() == Some(directive) && !is_other_class && !file.contains("sentinel") {
                true => Some(vec![format!("{}{new}", indent_of(line))]),
                false => {
                    with_word(line, &option, 1, word).filter(|_| !word.contains(' ')).map(|line| vec![line])
                }
            }
        };
        if self.edit_lines(node, &replace) {
            return Some(());
        }
        let mut files = self.texts(node);
        files.retain(|it| is_server_conf(&it.0));
        // The other files then usually include this one.
        if let Some(common) =
            files.iter().position(|it| ["redis.conf", "valkey.conf"].contains(&it.0.as_str()))
        {
            files = vec![files.swap_remove(common)];
        }
        for (_, conf) in &mut files {
            **conf = if conf.is_empty() || conf.ends_with('\n') {
                format!("{conf}{new}\n")
            } else {
                format!("{conf}\n{new}")
            };
        }
        if !files.is_empty() || self.set_argument(node, directive, value).is_some() {
            return Some(());
        }
        let extend = |_: &str, line: &str| {
            let is_simple = !line.contains(['\\', '&', '|', ';', '>', '#']) && !line.contains("sentinel");
            let starts = line.split_whitespace().find(|word| *word != "exec").is_some_and(is_server);
            (starts && is_simple).then(|| vec![format!("{} --{new}", line.trim_end())])
        };
        self.edit_lines(node, &extend).then_some(())
    }

    pub(super) fn set_sentinel_option(&mut self, node: u32, option: &str, value: &str) -> Option<()> {
        let word = crate::remedy::apply::word(value);
        let (keyword, skip) = if option == "quorum" { ("monitor", 4) } else { (option, 2) };
        let replace = |_: &str, line: &str| {
            let is_directive = line.contains(&format!("sentinel {keyword} "));
            with_word(line, keyword, skip, &word).filter(|_| is_directive).map(|line| vec![line])
        };
        let add = |_: &str, line: &str| {
            let group = line.trim_start().strip_prefix("sentinel monitor ")?.split_whitespace().next()?;
            Some(vec![line.to_owned(), format!("{}sentinel {option} {group} {word}", indent_of(line))])
        };
        (self.edit_lines(node, &replace) || option != "quorum" && self.edit_lines(node, &add)).then_some(())
    }

    /// Puts `exec` before each command that starts a server in the foreground.
    pub(super) fn add_exec(&mut self, node: u32) {
        let edit = |_: &str, line: &str| {
            let start = line.rfind([';', '&']).map_or(0, |at| at + 1);
            let (before, command) = line.split_at(start + indent_of(&line[start..]).len());
            let starts = command.split_whitespace().next().is_some_and(is_server) && !command.contains('|');
            starts.then(|| vec![format!("{before}exec {command}")])
        };
        // A word that is only the program's name is no script.
        self.edit_lines(node, &|file, line| {
            edit(file, line).filter(|_| !file.is_empty() || !is_server(line))
        });
    }
}

/// Returns the items of the lists with these keys.
fn arrays<'a>(object: &'a mut Value, keys: [&'a str; 2]) -> impl Iterator<Item = &'a mut Value> {
    let fields = object.as_object_mut().into_iter().flatten().filter(move |it| keys.contains(&it.0.as_str()));
    fields.filter_map(|it| it.1.as_array_mut()).flatten()
}
