//! Decides whether a runbook's client is redis-cli or valkey-cli. Valkey also installs its client as
//! `redis-cli`, so the name is not enough.
//!
//! The *product*, Redis or Valkey, decides whether `VALKEYCLI_AUTH` and options such as `--cluster-replica`
//! work. If a line depends on that and the product is unknown, the check is incomplete.

use crate::rehearsal::Rehearsal;
use crate::shell::output;
use crate::tools::parts::Software;
use crate::workspace::hosts::Place;
use vitrine_core::version::Version;
use vitrine_import::release::{Release, is_valkey};
use vitrine_report::runbook::Topic;
use vitrine_report::{NodeId, node_ids};
use vitrine_shell::programs::redis::Refusal;
use vitrine_shell::{Run, State};

/// valkey-cli's aliases, each with the option of redis-cli.
const ALIASES: [(&str, &str); 5] = [
    ("--cluster-replica", "--cluster-slave"),
    ("--cluster-primary-id", "--cluster-master-id"),
    ("--cluster-only-primaries", "--cluster-only-masters"),
    ("--cluster-use-empty-primaries", "--cluster-use-empty-masters"),
    ("--cluster-fix-with-unreachable-primaries", "--cluster-fix-with-unreachable-masters"),
];
const ATOMIC: &str = "--cluster-use-atomic-slot-migration";

/// Whose client a command runs.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Product {
    Redis,
    Valkey,
    Unknown,
}

impl Product {
    pub(in crate::tools) fn of(version: Version) -> Product {
        if is_valkey(version) { Product::Valkey } else { Product::Redis }
    }

    /// Replaces valkey-cli's options with those of the simulated redis-cli. Returns the status if the client rejects one.
    pub(in crate::tools) fn translate_valkey_options(
        self,
        state: &mut State<Place>,
        rehearsal: &mut Rehearsal,
        program: &str,
        args: &mut [String],
    ) -> Run<Option<i32>> {
        for arg in args {
            let option = ALIASES.iter().find(|it| it.0 == arg.as_str()).map(|it| it.1);
            if option.is_none() && arg.as_str() != ATOMIC {
                continue;
            }
            match (self, option) {
                (Product::Redis, _) => {
                    let text = Refusal::Unknown(arg.clone()).to_string();
                    let instead = option.map_or("Remove it".into(), |it| format!("Write `{it}`"));
                    let advice = format!("Only Valkey's client has this option. {instead}.");
                    return output::fail(state, rehearsal, text, &advice, 1).map(Some);
                }
                (_, None) => {
                    return Err(format!("`{ATOMIC}` is not simulated. Send `CLUSTER MIGRATESLOTS`, or remove the option to move the slots key by key.").into());
                }
                (Product::Unknown, Some(option)) => return Err(unknown_client(arg, option).into()),
                (Product::Valkey, Some(option)) => {
                    if program != "valkey-cli" {
                        rehearsal.assume(
                            Topic::Script,
                            "The check assumes that `redis-cli` is Valkey's link to valkey-cli here.",
                            "",
                        );
                    }
                    *arg = option.into();
                }
            }
        }
        Ok(None)
    }
}

pub(in crate::tools) fn unknown_client(what: &str, instead: &str) -> String {
    format!(
        "Only Valkey's client accepts `{what}`, and it is not known which client runs here. Write `{instead}`, or run valkey-cli on a Valkey host."
    )
}

impl Software<'_> {
    /// Returns whose client runs under a name on the current machine.
    pub(in crate::tools) fn client_product(&self, program: &str) -> Product {
        if let Some(image) = &self.upgrades.client_image {
            return Release::of_image(image).map_or(Product::Unknown, |it| Product::of(it.version()));
        }

        let world = &self.rehearsal.world;
        let installed = |node: NodeId| Product::of(self.installed(node));
        let initial = |node: NodeId| Product::of(world.spec(node).version.unwrap_or_default());
        // A host may keep the old product's tools after a switch.
        let has_both = |node: NodeId| self.has_other_product(node) || initial(node) != installed(node);
        let mut all = node_ids(world);
        let has_valkey = all.any(|node| installed(node) == Product::Valkey || has_both(node));

        match &self.scope.place {
            Some(place) if place.is_container => installed(place.nodes[0]),
            _ if program == "valkey-cli" && has_valkey => Product::Valkey,
            _ if program == "valkey-cli" => Product::Unknown,
            _ if !has_valkey => Product::Redis,
            Some(place) => {
                let product = installed(place.nodes[0]);
                // The image of a container says nothing about its host.
                let is_unambiguous = |&node: &NodeId| {
                    installed(node) == product && !has_both(node) && world.spec(node).container.conf.is_none()
                };
                if place.nodes.iter().all(is_unambiguous) { product } else { Product::Unknown }
            }
            None => Product::Unknown,
        }
    }

    /// Returns the release of the current container's client. That of a host's client is unknown.
    pub(in crate::tools) fn client_release(&self) -> Option<Release> {
        let release = Release::of_image(self.current_image()?)?;
        let place =
            self.scope.place.as_ref().filter(|it| it.pod.is_none() && self.upgrades.client_image.is_none());
        // `:restart NODE as VERSION` upgrades a container without naming an image.
        Some(place.map_or(release, |it| self.installed_release(it.nodes[0])))
    }
}
