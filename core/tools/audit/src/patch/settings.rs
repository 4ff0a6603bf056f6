//! Sets a directive where a configuration file or a Compose service can have it.
//!
//! For example, `appendonly yes` can be a line of redis.conf, an option of the command, or Bitnami's
//! `REDIS_AOF_ENABLED`. The caller tries each `Place` in turn until the setting takes effect. A method
//! returns `None` if the node has no such place.

use super::place::Place;
use super::project::Project;
use super::spelling::Spelling;
use vitrine_failures::remedy::text::lines;
use vitrine_report::NodeId;

impl Project<'_> {
    /// Sets a server's directive in one place.
    pub fn set_directive(&mut self, node: NodeId, place: Place, directive: &str, value: &str) -> Option<()> {
        let value = self.spelling(directive, value)?;
        match place {
            Place::Existing => self.change_existing(node, directive, &value),
            Place::Variable => self.set_variable(node, directive, &value.argument),
            // Redis expands no variables in its configuration file.
            Place::File if value.in_line.starts_with('$') => None,
            Place::File => self.append_to_conf(node, &value.line(directive)),
            Place::Command => self.add_option(node, directive, &value),
            Place::Flags => self.add_flag(node, &value.line(directive)),
        }
    }

    /// Sets a Sentinel's option in one place. `group` is the name of the master that it applies to.
    pub fn set_sentinel_option(
        &mut self,
        node: NodeId,
        place: Place,
        group: &str,
        option: &str,
        value: &str,
    ) -> Option<()> {
        let Spelling { argument, in_line } = self.spelling(option, value)?;
        // A variable may stand for the group's name.
        let is_for_group = |line: &str| {
            line.contains('$') || line.split_whitespace().any(|it| it.trim_matches('"') == group)
        };
        match place {
            Place::Existing => self.edit_lines(node, &|_, line| {
                lines::with_sentinel_value(line, option, &in_line).filter(|_| is_for_group(line))
            }),
            Place::Variable => self.set_variable(node, option, &argument),
            Place::File => self.edit_lines(node, &|_, line| {
                lines::with_sentinel_option(line, option, &in_line).filter(|_| is_for_group(line))
            }),
            Place::Command | Place::Flags => None,
        }
    }

    /// Changes a directive where a node already has it. An option overrides the file, which then need not change.
    fn change_existing(&mut self, node: NodeId, directive: &str, value: &Spelling) -> Option<()> {
        if self.has_argument(node, directive) {
            return self.add_option(node, directive, value);
        }
        self.edit_lines(node, &|_, line| lines::with_option_value(line, directive, &value.in_line)).or_else(
            || self.edit_lines(node, &|_, line| lines::with_directive(line, directive, &value.in_line)),
        )
    }

    /// Appends a line to a server's configuration file, unless the file has it.
    fn append_to_conf(&mut self, node: NodeId, line: &str) -> Option<()> {
        let origin = self.origin(node)?;
        // A container also reads other files, such as scripts.
        let is_conf = |path: &&String| {
            let name = path.rsplit('/').next().unwrap_or_default();
            origin.service.is_none() || name.contains(".conf") && !name.contains("sentinel")
        };

        let conf = self.texts.get_mut(origin.files.iter().find(is_conf)?)?;
        if conf.lines().all(|old_line| old_line != line) {
            lines::append(conf, line);
        }
        Some(())
    }
}
