//! Sets a directive through an environment variable that the node's image reads.

use super::project::Project;
use serde_json::Value;
use vitrine_kubernetes::manifest::fields::text;
use vitrine_report::NodeId;

/// Bitnami's variables, without their prefix (github.com/bitnami/containers, the READMEs of redis and redis-sentinel).
const VARIABLES: [(&str, &str); 5] = [
    ("appendonly", "AOF_ENABLED"),
    ("masterauth", "MASTER_PASSWORD"),
    ("auth-pass", "MASTER_PASSWORD"),
    ("quorum", "SENTINEL_QUORUM"),
    ("down-after-milliseconds", "SENTINEL_DOWN_AFTER_MILLISECONDS"),
];

impl Project<'_> {
    /// Sets the Bitnami variable for a setting, if there is one.
    pub fn set_variable(&mut self, node: NodeId, setting: &str, value: &str) -> Option<()> {
        let name = self.bitnami_variable(node, VARIABLES.iter().find(|it| it.0 == setting)?.1)?;
        self.edit_variable(node, &name, &|_| value.into())
    }

    /// Adds a directive's line as an option to the variable that the image appends to the command, if it has one.
    pub fn add_flag(&mut self, node: NodeId, line: &str) -> Option<()> {
        // See <https://hub.docker.com/r/redis/redis-stack-server>.
        let of_stack = self.image(node).contains("redis-stack").then(|| "REDIS_ARGS".into());
        let name = self.bitnami_variable(node, "EXTRA_FLAGS").or(of_stack)?;
        self.edit_variable(node, &name, &|old| format!("{old} --{line}").trim_start().into())
    }

    /// Returns a variable's full name, such as `REDIS_AOF_ENABLED`, if the node has a Bitnami image.
    fn bitnami_variable(&self, node: NodeId, name: &str) -> Option<String> {
        let image = Some(self.image(node)).filter(|it| it.contains("bitnami"))?;
        Some(if image.contains("valkey") {
            format!("VALKEY_{}", name.replace("MASTER", "PRIMARY"))
        } else {
            format!("REDIS_{name}")
        })
    }

    /// Changes or adds a variable. `environment` is either a list of `NAME=VALUE` or a mapping.
    fn edit_variable(&mut self, node: NodeId, name: &str, edit: &dyn Fn(&str) -> String) -> Option<()> {
        match &mut self.service(node, "environment")?["environment"] {
            Value::Array(variables) => {
                let entry = |old: &str| Value::from(format!("{name}={}", edit(old)));
                // The last entry with a name takes effect.
                match variables.iter_mut().rfind(|it| text(it).split('=').next() == Some(name)) {
                    Some(old) => *old = entry(text(old).split_once('=').map_or("", |(_, value)| value)),
                    None => variables.push(entry("")),
                }
            }
            map @ (Value::Null | Value::Object(_)) => map[name] = edit(&text(&map[name])).into(),
            _ => return None,
        }
        Some(())
    }
}
