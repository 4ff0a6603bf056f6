//! Runs `sed -i` on a text file, a server's configuration or the images of a Compose file.

use crate::shell::Shell;
use crate::tools::docker::compose::is_compose_file;
use crate::words::{clipped, file_name};
use crate::workspace::upgrades::ImageEdit;
use vitrine_import::release::Release;
use vitrine_import::word_list::is_in;
use vitrine_report::runbook::Topic;
use vitrine_report::{Level, NodeId};
use vitrine_shell::options::Options;
use vitrine_shell::{Run, backup_path, sed};

/// The names under which a script may know the opened configuration, whatever that was called.
const USUAL_CONFS: &str = "redis.conf valkey.conf sentinel.conf";
/// The status of `sed` after an I/O error.
const SED_FAILED: i32 = 4;

/// Returns the pattern and the replacement of a `sed` command such as `s|redis:7.0|redis:7.2|g`.
fn substitution(script: &str) -> Option<(&str, &str)> {
    let rest = script.trim().strip_prefix('s')?;
    let parts: Vec<&str> = rest.split(rest.chars().next()?).collect();
    if let ["", pattern, replacement, "" | "g"] = parts[..] { Some((pattern, replacement)) } else { None }
}

/// Returns the image in a text such as `image: "redis:7.2"`.
fn image_in(text: &str) -> &str {
    text.trim().trim_start_matches("image:").trim().trim_matches(['"', '\''])
}

impl Shell {
    /// Runs `sed -i`.
    pub fn edit_files(&mut self, options: &Options<'_>, scripts: &[&str], files: &[String]) -> Run {
        for file in files {
            let location = self.paths().location(file);
            self.paths().refuse_write_in_pod(&location)?;
            if self.edit_image(options, scripts, file)? {
                continue;
            }
            if let Some(status) = self.file_programs().replace_conf("sed", &location, SED_FAILED)? {
                return Ok(status);
            }

            let before = self.paths().read_file(file)?;
            let edited = sed(self, options, scripts, &before)?;
            let after = edited.text;
            if edited.has_missed && location.is_conf() {
                self.report_missed_edit(options, scripts, file, after != before)?;
            }

            if after == before {
                self.rehearsal.record_output(&format!("`sed` changed nothing in {file}."), 1);
            } else {
                self.disks().write_file(file, &after, false)?;
            }
            if let Some(backup) = backup_path(options, file) {
                self.disks().write_file(&backup, &before, false)?;
            }
        }
        Ok(0)
    }

    /// Reports a `sed` pattern that matches no line of a node's configuration. The simulated file can lack
    /// lines of the real one, so only the user's own file shows that the edit has no effect.
    fn report_missed_edit(
        &mut self,
        options: &Options<'_>,
        scripts: &[&str],
        file: &str,
        has_changed: bool,
    ) -> Run<()> {
        let originals = self.rehearsal.originals();
        let node = self.rehearsal.name(self.paths().node_of(&self.paths().location(file))?);
        let is_meant = |name: &str| file_name(file) == name || is_in(USUAL_CONFS, file_name(file));
        let original = originals.conf(&node).filter(|(name, _)| is_meant(name));
        let file = clipped(file, 1);

        if let Some((_, text)) = original.filter(|_| !has_changed)
            && sed(self, options, scripts, text)?.text == text
        {
            let text =
                format!("A `sed` pattern matches no line of your `{file}`, so its edit has no effect.");
            let advice = "Correct the pattern, or append the directive with `>>`.";
            self.rehearsal.add_finding(Level::Warning, Topic::Config, text, advice);
            return Ok(());
        }

        let text =
            format!("A `sed` pattern matched no line of the simulated `{file}`, so its edit was not tried.");
        let advice = match original {
            Some(_) => {
                "Write one pattern for each `sed`, and match a line that is no comment. Or append the directive with `>>`."
            }
            None => "Open your own redis.conf before the check, or append the directive with `>>`.",
        };
        self.rehearsal.add_finding(Level::Unchecked, Topic::Config, text, advice);
        self.rehearsal.begin_gap(self.rehearsal.line);
        Ok(())
    }

    /// Handles `sed -i` on a Compose file. Returns whether the edit was a change of the image.
    fn edit_image(&mut self, options: &Options<'_>, scripts: &[&str], file: &str) -> Run<bool> {
        let ([script], true) = (scripts, is_compose_file(file_name(file))) else { return Ok(false) };
        let Some((pattern, replacement)) = substitution(script) else { return Ok(false) };
        let image = image_in(replacement);
        let line = self.rehearsal.line;
        let Some(release) = Release::of_image(image) else { return Ok(false) };

        // Apply the script to each node's `image:` line. A node without a known image is assumed to match.
        let nodes: Vec<NodeId> = self.rehearsal.world.present_nodes().iter().map(|it| it.0).collect();
        let mut has_matched = false;
        let mut is_assumed = false;
        for node in nodes {
            let edited = self.upgrades.images.get(&node).map(String::as_str);
            let old = edited.or(self.rehearsal.world.spec(node).container.image.as_deref());
            let Some(before) = old.map(|old| format!("    image: {old}\n")) else {
                has_matched = true;
                is_assumed = true;
                self.upgrades.outdated.insert(node, ImageEdit { release, line });
                continue;
            };
            let after = sed(self, options, scripts, &before)?.text;
            if after != before {
                has_matched = true;
                let new = image_in(&after);
                let release = Release::of_image(new).unwrap_or(release);
                self.installer().check_image(image_in(&before), new, release);
                self.upgrades.outdated.insert(node, ImageEdit { release, line });
                self.upgrades.images.insert(node, new.to_owned());
            }
        }

        if is_assumed {
            self.installer().check_image(image_in(pattern), image, release);
            self.rehearsal.assume(
                Topic::Script,
                format!("The check assumes that this gives every server the image `{}`.", clipped(image, 1)),
                "",
            );
        } else if !has_matched {
            self.rehearsal.mark_unchecked(
                "This `sed` changes no server's image, so no version changes. Make its pattern match the image in the opened Compose file.",
            );
        }
        Ok(true)
    }
}
