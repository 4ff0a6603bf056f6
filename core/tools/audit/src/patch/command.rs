//! Sets a directive as an option of the server's command, such as `--appendonly yes`.

use super::project::Project;
use super::spelling::Spelling;
use serde_json::Value;
use vitrine_failures::remedy::text::lines::{self, canonical, is_server};
use vitrine_kubernetes::manifest::fields::text;
use vitrine_report::NodeId;

impl Project<'_> {
    /// Adds a directive to the server's command, which may be a list, a string, a script or the image's
    /// default.
    pub fn add_option(&mut self, node: NodeId, directive: &str, value: &Spelling) -> Option<()> {
        if let Some(words) = self.arguments(node) {
            lines::set_argument(words, directive, &value.argument);
            return Some(());
        }

        let line = value.line(directive);
        self.extend_command_string(node, &line)
            .or_else(|| self.edit_lines(node, &|_, script_line| lines::with_option(script_line, &line)))
            .or_else(|| self.replace_default_command(node, &line))
    }

    /// Returns true if a node's command is a list of arguments that sets a directive.
    pub fn has_argument(&mut self, node: NodeId, directive: &str) -> bool {
        let option = canonical(&format!("--{directive}"));
        self.arguments(node).is_some_and(|words| words.iter().any(|it| canonical(&text(it)) == option))
    }

    /// Returns a node's command if that is a list of a server's arguments.
    fn arguments(&mut self, node: NodeId) -> Option<&mut Vec<Value>> {
        let key = if self.get(node, "command").is_some() { "command" } else { "entrypoint" };
        let words = self.get(node, key)?.as_array_mut()?;
        let first = text(words.first()?);
        // The official entry point puts `redis-server` before an option or a configuration file.
        let implies_server = first.starts_with("--") || first.ends_with(".conf") && !first.contains(' ');
        (implies_server || words.iter().any(|it| is_server(&text(it)))).then_some(words)
    }

    /// Appends an option to a node's command if that is a string that starts a server.
    fn extend_command_string(&mut self, node: NodeId, line: &str) -> Option<()> {
        let Value::String(command) = self.get(node, "command")? else { return None };
        let first = command.split_whitespace().next()?;
        let starts_server = is_server(first) || first.starts_with("--") || first.ends_with("/run.sh");
        if !starts_server {
            return None;
        }

        let separator = if command.trim_end().contains('\n') { '\n' } else { ' ' };
        command.insert_str(command.trim_end().len(), &format!("{separator}--{line}"));
        Some(())
    }

    /// Adds a command with one option to a node that runs an official image's default command. Any other image may
    /// have a command of its own, which a new one would replace.
    fn replace_default_command(&mut self, node: NodeId, line: &str) -> Option<()> {
        let name = self.image(node).split([':', '@']).next()?.rsplit('/').next()?.to_owned();
        let is_official = ["redis", "valkey"].contains(&&name[..]) && !self.image(node).contains("bitnami");
        let is_default = ["command", "entrypoint", "build"].iter().all(|key| self.get(node, key).is_none());
        if !is_official || !is_default {
            return None;
        }
        self.set(node, "command", format!("{name}-server --{line}").into())
    }
}
