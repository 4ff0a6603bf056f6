//! The names that Docker and the opened files have for a node. They are comments in its configuration, so that scenarios and stored clusters keep them.

use vitrine_core::sim::world::World;

/// A kind of name.
#[derive(Clone, Copy)]
pub enum Label {
    /// The `container_name` of its service.
    Container,
    /// Its service, if that has several containers.
    Service,
    /// The `image` of its service.
    Image,
    /// The name of its Compose file, unless an override file changes that.
    File,
    /// Where its container has the configuration file.
    Conf,
    /// Its real release, if only a nearby version is simulated.
    Release,
    /// The servers' services that Compose starts before its service, separated by spaces.
    Dependencies,
    /// The program that its service starts, if only Valkey's images have that.
    Program,
}

/// The labels that describe a service of a Compose file.
const OF_COMPOSE: [Label; 7] = [
    Label::Container,
    Label::Service,
    Label::Image,
    Label::File,
    Label::Conf,
    Label::Dependencies,
    Label::Program,
];

/// Returns whether a line of a configuration describes a service of a Compose file, and holds no other text.
pub fn is_of_compose(line: &str) -> bool {
    OF_COMPOSE.iter().any(|label| label.read(line).is_some_and(|name| label.allows(name)))
}

impl Label {
    fn prefix(self) -> &'static str {
        match self {
            Label::Container => "# Docker container: ",
            Label::Service => "# Compose service: ",
            Label::Image => "# Compose image: ",
            Label::File => "# Compose file: ",
            Label::Conf => "# Container configuration: ",
            Label::Release => "# Real release: ",
            Label::Dependencies => "# Compose dependencies: ",
            Label::Program => "# Compose program: ",
        }
    }

    /// Returns false if Docker would refuse a name.
    pub fn allows(self, name: &str) -> bool {
        let signs = if matches!(self, Label::Container | Label::Service) { "_.-" } else { "_.-:/@ " };
        name.chars().all(|c| c.is_ascii_alphanumeric() || signs.contains(c))
    }

    /// Appends a name to a configuration, if it is allowed.
    pub fn write(self, conf: &mut String, name: &str) {
        if self.allows(name) {
            let line_end = if conf.is_empty() || conf.ends_with('\n') { "" } else { "\n" };
            conf.extend([line_end, self.prefix(), name, "\n"]);
        }
    }

    /// Returns this name in a configuration.
    pub fn read(self, conf: &str) -> Option<&str> {
        conf.lines().rev().find_map(|line| line.strip_prefix(self.prefix()))
    }

    /// Returns this name of a node.
    pub fn of(self, world: &World, node: u32) -> Option<&str> {
        self.read(&world.setup().nodes.get(node as usize)?.conf)
    }

    /// Returns the nodes that have this name.
    pub fn nodes(self, world: &World, name: &str) -> Vec<u32> {
        let all = world.present_nodes();
        let named = all.iter().map(|(node, _)| *node).filter(|&node| self.of(world, node) == Some(name));
        // `add-node … like` copies the comment, but a container's name is unique.
        named.take(if matches!(self, Label::Container) { 1 } else { usize::MAX }).collect()
    }
}

/// How the comments start that say that the real Sentinel knows its master only by an IP address. Stored clusters
/// have them, so they must not change.
pub const RESOLVES_ONCE: [&str; 2] = ["# The container looks up", "# Before Redis 6.2"];
