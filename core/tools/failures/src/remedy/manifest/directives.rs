//! Edits a directive where a manifest sets it: in arguments, a ConfigMap or a script.
//!
//! Another place may override the edited one. The retest of the fix detects that.
//!
//! A `Draft` holds the manifest's parsed objects while a fix is applied. Its setters return `None` if they
//! find no place for the setting.

use super::draft::Draft;
use crate::directives::conf_line;
use crate::pods::container_of;
use crate::remedy::fields::list;
use crate::remedy::text::lines::{self, LineEdit, is_server};
use vitrine_kubernetes::image::is_server_argument;
use vitrine_kubernetes::manifest::fields::{items, kind, name, text};
use vitrine_kubernetes::manifest::{Source, Value};
use vitrine_report::NodeId;

fn is_server_conf(file: &str) -> bool {
    file.ends_with(".conf") && !file.contains("sentinel")
}

impl Draft<'_> {
    /// Returns the ConfigMap files and the commands of a node's pod, each with its file name.
    fn texts(&mut self, node: NodeId) -> Vec<(String, &mut String)> {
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
    pub(super) fn edit_lines(&mut self, node: NodeId, edit: LineEdit) -> bool {
        let mut has_edited = false;
        for (file, text) in self.texts(node) {
            has_edited |= lines::edit(&file, text, edit);
        }
        has_edited
    }

    /// Sets an option on a server's command line, if the container starts it without a shell.
    pub(super) fn set_argument(&mut self, node: NodeId, directive: &str, value: &str) -> Option<()> {
        let original = container_of(self.world, node)?.1;
        let takes_options = original.args.first().is_none_or(|it| is_server_argument(it));
        if !(original.command.is_empty() && takes_options
            || original.command.iter().chain(&original.args).any(|it| is_server(it)))
        {
            return None;
        }

        let container = self.container(node)?;
        let option = format!("--{directive}");
        let is_option = |word: &Value| text(word).split(' ').next() == Some(option.as_str());
        let in_command = items(&container["command"]).iter().any(is_option)
            || original.args.is_empty() && !original.command.is_empty();
        let words = list(container, if in_command { "command" } else { "args" });
        lines::set_argument(words, directive, value);
        Some(())
    }

    /// Replaces the directive where it is already set. Otherwise, adds it to the configuration files, the
    /// container's arguments or a script's server command, in that order of preference.
    pub(super) fn set_directive(&mut self, node: NodeId, directive: &str, value: &str) -> Option<()> {
        let option = format!("--{directive}");
        let new = conf_line(directive, value);
        let original = container_of(self.world, node)?.1;
        let has_option = original
            .command
            .iter()
            .chain(&original.args)
            .any(|word| word.split(' ').next() == Some(option.as_str()));
        if has_option && self.set_argument(node, directive, value).is_some() {
            return Some(());
        }

        let word = &new[directive.len() + 1..];
        let replace = |file: &str, line: &str| {
            let in_conf = lines::with_directive(line, directive, word).filter(|_| !file.contains("sentinel"));
            in_conf.or_else(|| lines::with_option_value(line, directive, word))
        };
        if self.edit_lines(node, &replace) {
            return Some(());
        }

        let mut files = self.texts(node);
        files.retain(|it| is_server_conf(&it.0));
        // If there is a main file, change only that: the others usually include it.
        if let Some(common) =
            files.iter().position(|it| ["redis.conf", "valkey.conf"].contains(&it.0.as_str()))
        {
            files = vec![files.swap_remove(common)];
        }
        for (_, conf) in &mut files {
            lines::append(conf, &new);
        }

        if !files.is_empty() || self.set_argument(node, directive, value).is_some() {
            return Some(());
        }
        self.edit_lines(node, &|_, line| lines::with_option(line, &new)).then_some(())
    }

    pub(super) fn set_sentinel_option(&mut self, node: NodeId, option: &str, value: &str) -> Option<()> {
        let word = crate::directives::word(value);
        (self.edit_lines(node, &|_, line| lines::with_sentinel_value(line, option, &word))
            || self.edit_lines(node, &|_, line| lines::with_sentinel_option(line, option, &word)))
        .then_some(())
    }
}

/// Returns the items of the lists with these keys.
fn arrays<'a>(object: &'a mut Value, keys: [&'a str; 2]) -> impl Iterator<Item = &'a mut Value> {
    let fields = object.as_object_mut().into_iter().flatten().filter(move |it| keys.contains(&it.0.as_str()));
    fields.filter_map(|it| it.1.as_array_mut()).flatten()
}
