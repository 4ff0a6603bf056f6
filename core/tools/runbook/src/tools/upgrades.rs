//! Simulates how a runbook changes a node's version: with another package, another image, or Valkey's program
//! in place of Redis's.
//!
//! A `Release` is what the runbook names, such as 7.2.4. A `Version` is the nearest one that is simulated,
//! and a *product* is Redis or Valkey. An installation takes effect at the node's next start. An image
//! changes in two steps: `sed -i` on the Compose file marks the node as outdated (`edit_image`), and `docker
//! compose up` recreates it (`use_edited_image`).
//!
//! A simulated node has one installed version, but a real machine can have several programs. Two maps in
//! `Upgrades` remember the others, by node:
//!
//! - `beside` has the product that is installed but not in use. Installing Valkey on a Redis machine puts
//!   Valkey there. Starting `valkey-server` swaps the two, so that a rollback finds the old Redis.
//! - `packaged` has the package's release while the node runs another binary, such as one in
//!   `/opt/redis-7.2`. `binaries.rs` fills it. Starting the usual program again restores that release.

use super::binaries::RESTART_AS;
use crate::findings::NODE_NAMES;
use crate::tools::parts::{Installer, Software};
use crate::words::clipped;
use crate::workspace::hosts::has_process;
use crate::workspace::upgrades::ImageEdit;
use vitrine_core::sim::model::{Op, Restored};
use vitrine_core::sim::stored;
use vitrine_core::version::{Behavior, Version};
use vitrine_import::release::{Release, image_of};
use vitrine_kubernetes::image::Image;
use vitrine_report::runbook::{Finding, Topic};
use vitrine_report::{Level, NodeId};
use vitrine_shell::Run;

/// Returns whether Docker Hub is known to lack a repository. Only `redis` needs no namespace.
fn is_missing_from_docker_hub(Image { owner, name, .. }: Image<'_>) -> bool {
    match owner.trim_start_matches("docker.io").trim_start_matches('/') {
        "redis" => !name.starts_with("redis-"),
        "valkey" => !name.starts_with("valkey"),
        "" | "library" => name.starts_with("valkey") || name.starts_with("redis-"),
        _ => false,
    }
}

impl<'a> Software<'a> {
    /// Returns the image of the container that commands run in, if that is known.
    pub fn current_image(&self) -> Option<&'a str> {
        if let Some(image) = &self.upgrades.client_image {
            return Some(image);
        }
        let place = self.scope.place.as_ref().filter(|place| place.is_container)?;
        if let Some(shell) = &place.pod {
            return Some(&shell.environment.image);
        }
        self.named_image(place.nodes[0])
    }

    /// Returns the image that a node's container was created from, if a file or a command has named it.
    fn named_image(&self, node: NodeId) -> Option<&'a str> {
        let edited = self.upgrades.applied.get(&node);
        let edited = edited.filter(|_| !self.rehearsal.containers.created.contains_key(&node));
        edited.or(self.rehearsal.container(node).image.as_ref()).map(String::as_str)
    }

    /// Returns the image that Docker shows for a node. After `:restart NODE as VERSION`, it is that version's.
    pub(super) fn image_of_container(&self, node: NodeId) -> Option<String> {
        let run = self.rehearsal;
        let version = run.world.version_of(&run.name(node))?;
        let first = run.journal.baseline.as_ref().and_then(|it| it.releases.get(&node));
        let is_current = |image: &&str| {
            first == Some(&run.running_release(node))
                || Release::of_image(image).is_some_and(|it| it.version() == version)
        };
        Some(self.named_image(node).filter(is_current).map_or_else(|| image_of(version), str::to_owned))
    }

    /// Returns the version that a node would start as.
    pub(super) fn installed(&self, node: NodeId) -> Version {
        self.rehearsal.world.installed_version(node).unwrap_or_default()
    }

    /// Returns whether Redis and Valkey are both installed on a node's machine.
    pub(super) fn has_other_product(&self, node: NodeId) -> bool {
        self.upgrades.beside.contains_key(&node)
    }

    /// Returns the release that a node would start as.
    pub(super) fn installed_release(&self, node: NodeId) -> Release {
        self.rehearsal.release_of(node, self.installed(node))
    }

    /// Returns the release that is installed on the current machine, or else that of the first node.
    pub(super) fn local_release(&self) -> Release {
        self.installed_release(self.scope.place.as_ref().map_or(0, |place| place.nodes[0]))
    }

    /// Returns whether the runbook names both products' servers. If it names only one, it is taken to mean the
    /// servers of the user's setup, whichever product they run.
    fn changes_product(&self) -> bool {
        let mentions = |product: &str| {
            self.rehearsal.mentions(&format!("{product}-server"))
                || self.upgrades.uninstalled.contains(product)
                || ["stop", "start", "--now"]
                    .iter()
                    .any(|verb| self.rehearsal.mentions(&format!("{verb} {product}")))
        };
        mentions("redis") && mentions("valkey")
    }
}

impl Installer<'_> {
    /// Makes the check incomplete if a release's series does not exist.
    fn check_series(&mut self, release: Release) {
        if release.was_skipped() {
            self.rehearsal
                .mark_unchecked(&format!("{release} was never released. Name a version that exists."));
        }
    }

    /// Makes the check incomplete if an image cannot be pulled. The `old` image may be a local one.
    pub(in crate::tools) fn check_image(&mut self, old: &str, image: &str, release: Release) {
        let old = Image::of(old);
        let new = Image::of(image);
        if is_missing_from_docker_hub(new) && (new.owner, new.name) != (old.owner, old.name) {
            let name = format!("{}/{}", new.owner, new.name);
            let name = name.trim_start_matches("docker.io/library").trim_start_matches('/');
            self.rehearsal.mark_unchecked(&format!(
                "Docker Hub has no image `{}`. Write its full name, such as `valkey/valkey` or `redis`.",
                clipped(name, 1)
            ));
        }
        self.check_series(release);
    }

    /// Makes a node start as this release from now on, with the files that it has.
    fn install(&mut self, node: NodeId, release: Release) -> Run<()> {
        let old = self.software().installed_release(node);
        let version = self.rehearsal.change_release(node, old, release);
        if self.software().installed(node) == version {
            return Ok(());
        }

        self.rehearsal.begin_step();
        let name = self.rehearsal.name(node);
        let mut conf = self.rehearsal.world.source_conf(node);
        // Real Redis 7.0 images accept `activedefrag yes`, but the simulated version does not, so turn it off.
        if !version.has(Behavior::AcceptsActiveDefrag)
            && self.rehearsal.world.spec(node).container.image.is_some()
            && conf.contains("activedefrag yes")
        {
            conf = conf.replace("activedefrag yes", "activedefrag no");
            // The container's arguments could bring the directive back at the next start, so `adopt` makes
            // this text replace them. Skip that if the server can rewrite its file: arguments would override
            // whatever it saves later.
            if self.rehearsal.world.spec(node).restored.contains(&Restored::WholeFile) {
                conf.push('\n');
                stored::adopt(&mut conf);
            }
            self.rehearsal.act(Op::WriteConf { node: name.clone(), conf })?;
        }
        self.rehearsal.act(Op::Install { node: name, version }).map(drop)
    }

    /// Installs a release, and says so if only a nearby version is simulated.
    pub(super) fn install_release(&mut self, nodes: &[NodeId], release: Release) -> Run<()> {
        if !release.is_simulated() && !nodes.is_empty() {
            let advice = "Apart from RDB formats, commands and directives, differences between releases that are simulated as one version are not checked.";
            self.rehearsal.assume(Topic::Process, release.explain("This line"), advice);
        }
        nodes.iter().try_for_each(|&node| self.install(node, release))
    }

    /// Drops from `nodes` those that run another product than the package's `release`: a Valkey package does
    /// not affect a running Redis. The package is recorded in `beside` for them, unless the command `removes`
    /// (uninstalls) it.
    pub(super) fn leave_other_product(&mut self, nodes: &mut Vec<NodeId>, release: Release, removes: bool) {
        for node in std::mem::take(nodes) {
            if !self.software().changes_product()
                || self.software().installed_release(node).is_valkey == release.is_valkey
            {
                nodes.push(node);
            } else if !removes {
                self.upgrades.beside.insert(node, release);
                self.rehearsal.record_output("This is installed beside the server, which keeps running.", 1);
            }
        }
    }

    /// Installs a package. Returns whether it names a version, or another product than the nodes run.
    pub(super) fn install_package(&mut self, nodes: &[NodeId], release: Option<Release>) -> Run<bool> {
        // The new package replaces the one that these nodes would have returned to.
        self.upgrades.packaged.retain(|node, _| !nodes.contains(node));
        let is_redis = |node: &NodeId| !self.software().installed_release(*node).is_valkey;
        match release.filter(|it| it.major.is_some() || (it.is_valkey && nodes.iter().any(is_redis))) {
            Some(release) => {
                self.check_series(release);
                self.install_release(nodes, release).map(|()| true)
            }
            None => Ok(false),
        }
    }

    /// Switches stopped nodes to the product that a program or a unit is named after.
    pub(super) fn choose_program(&mut self, nodes: &[NodeId], name: &str) -> Run<()> {
        let wants_valkey = name.contains("valkey");
        for &node in nodes {
            if has_process(&self.rehearsal.world, node) {
                continue;
            }
            // A node that last ran another binary returns to its package's release.
            if let Some(release) = self.upgrades.packaged.remove(&node) {
                self.install(node, release)?;
            }
            let old_version = self.software().installed(node);
            let runs_valkey = self.software().installed_release(node).is_valkey;
            if runs_valkey == wants_valkey || !self.software().changes_product() {
                continue;
            }
            // Switch to the product in `beside`. Without one, assume the newest Valkey (an empty version).
            // Redis has no such default, because Valkey also installs itself as redis-server.
            let newest = Release::parse(true, "").filter(|_| wants_valkey);
            if let Some(release) = self.upgrades.beside.get(&node).copied().or(newest) {
                let old = self.rehearsal.release_of(node, old_version);
                let version = release.version();
                // The old product stays installed, for a rollback.
                self.upgrades.beside.insert(node, old);
                let text = format!(
                    "The check assumes that {version} starts with the configuration and the data directory of {old_version}."
                );
                self.rehearsal.assume(
                    Topic::Script,
                    text,
                    "The packages have separate directories. Make sure that the runbook copies these files.",
                );
                self.install(node, release)?;
            } else if name.contains("redis") && !self.rehearsal.mentions("-compat") {
                self.rehearsal.mark_unchecked(&format!(
                    "It is not known which Redis this starts, and no Redis loads the RDB files of Valkey 9. {RESTART_AS}"
                ));
            }
        }
        Ok(())
    }

    /// After the last line, warns of edited images that no container was created from.
    pub fn report_unused_images(&mut self) {
        for (node, ImageEdit { release, line }) in std::mem::take(&mut self.upgrades.outdated) {
            let own = self.software().installed_release(node);
            if (own.is_valkey, own.number()) != (release.is_valkey, release.number()) {
                let text = format!("The new image was never applied to {NODE_NAMES}.");
                let advice =
                    "Run `docker compose up -d SERVICE`. `restart` and `start` keep the old image.".into();
                let finding = Finding { line, level: Level::Warning, topic: Topic::Script, text, advice };
                self.rehearsal.add_node_finding(Some(node), finding);
            }
        }
    }
}
