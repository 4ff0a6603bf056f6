//! Supplies the backups that predate a runbook, and simulates the programs that compress, measure and prune
//! backups: `gzip`, `stat` and `find`.
//!
//! The check does not have the user's real backup. With `--var /backup/monday.rdb=db1`, `make_backups` saves
//! a dump of db1 in its place, and `find_backup` puts it at that path when the script first uses it. The live
//! data is then changed (it *diverges*), so that a restore has a visible effect.

use crate::shell::output;
use crate::tools::parts::{Disks, FilePrograms, Paths, Sessions};
use crate::words::{clipped, file_name, names};
use crate::workspace::files::{Entry, FileContent};
use crate::workspace::location::Location;
use vitrine_collections::OrdMap;
use vitrine_core::sim::World;
use vitrine_report::NodeId;
use vitrine_shell::Run;
use vitrine_shell::options::Options;

/// The hint shown in the input field for a backup.
const HINT: &str = "the node whose dump this is";

pub(in crate::tools) fn is_dump(path: &str) -> bool {
    file_name(path).contains(".rdb") && !path.contains(['*', '?'])
}

impl Paths<'_> {
    /// Returns what `stat -c %s FILE` prints for a copy.
    pub(in crate::tools) fn size_of_copy(&self, args: &[String]) -> Option<String> {
        let options = Options::of(args, "c format");
        let ([path], Some("%s")) = (&options.rest[..], options.value("c format")) else { return None };
        let content = self.files.created.get(&self.location(path).key())?;
        matches!(content, FileContent::Copy { .. }).then(|| format!("{}\n", self.len_of(content)))
    }

    /// Returns the paths of the backups that the user has assigned to each node.
    pub fn backups_by_node(&self) -> OrdMap<NodeId, Vec<String>> {
        let mut paths_by_node = OrdMap::<NodeId, Vec<String>>::new();
        for (path, name) in self.rehearsal.stand_ins.given.iter().filter(|it| is_dump(it.0)) {
            if let Some((node, _)) = self.rehearsal.world.present_nodes().find(|entry| entry.name == *name) {
                paths_by_node.entry(node).or_default().push(path.clone());
            }
        }
        paths_by_node
    }
}

impl Disks<'_> {
    /// If a path names a dump that neither the script nor a server has written, places the user's backup
    /// there. Fails with a request for one if there is none.
    pub(in crate::tools) fn find_backup(&mut self, location: &Location) -> Run<()> {
        let name = file_name(&location.path);
        let is_server_dump = || {
            let nodes = self.rehearsal.world.present_nodes();
            name == "dump.rdb"
                || nodes.iter().any(|(node, _)| self.paths().config_of(*node).dbfilename == name)
        };
        let is_data = match self.paths().data_at(location) {
            Ok(None) => false,
            Ok(Some(data)) => is_server_dump() || !self.paths().files_of(&data).is_empty(),
            Err(_) => is_server_dump(),
        };
        if !is_dump(name) || self.paths().entry(location).is_some() || is_data {
            return Ok(());
        }

        // The user may have spelled the path as the script does.
        let dotted = format!("./{}", location.path);
        let is_dotted = self.rehearsal.stand_ins.given.contains_key(&dotted);
        let given = self.rehearsal.stand_in(if is_dotted { &dotted } else { &location.path }, HINT);
        let file = self.files.backups.get(&location.path).cloned().ok_or_else(|| {
            if let Some(given) = given {
                let nodes = self.rehearsal.world.present_nodes();
                return self.rehearsal.request_input(format!(
                    "No node is named `{}`, so the backup `{}` is not available. Enter the node whose dump to use: {}.",
                    clipped(given, 1),
                    clipped(&location.path, 1),
                    names(&Vec::from_iter(nodes.iter().map(|(_, entry)| &entry.name)))
                ));
            }
            self.rehearsal.request_input(format!(
                "The backup `{}` is not available. If you mean a server's own dump, the path is wrong: the data folder is {}. \
                 Enter a node whose dump to use instead (`{}`), or copy it from a node above.",
                clipped(&location.path, 1),
                self.paths().describe_data_folders(location),
                self.rehearsal.advise_option(&clipped(&location.path, 1), "NODE")
            ))
        })?;

        self.files.created.insert(
            location.key(),
            if name.ends_with(".gz") { FileContent::Gzipped(Box::new(file)) } else { file },
        );
        Ok(())
    }

    /// Makes the dump that a node has now the content of the backups at these paths.
    pub fn supply_backups(&mut self, node: NodeId, paths: &[String]) -> Run<()> {
        let stashed_path = self.stash_copy(node, &self.paths().config_of(node).dbfilename)?;
        let name = self.rehearsal.name(node);
        for path in paths {
            self.rehearsal.assumptions.push(format!(
                    "`{path}` is a dump of {name} from just before the first line. An older backup lacks more writes."
                ));
            let file = self.paths().data_file(node, &stashed_path, path);
            self.rehearsal.journal.supplied.extend(file);
            self.files
                .backups
                .insert(self.paths().full_path(path), FileContent::Copy { node, path: stashed_path.clone() });
        }
        Ok(())
    }
}

impl FilePrograms<'_> {
    /// Runs `gzip`, `gunzip` or `zcat` on a copy of a file.
    pub(in crate::tools) fn gzip(&mut self, name: &str, args: &[String]) -> Run {
        let options = Options::of(args, "");
        options.only(name, "c d f k n q")?;
        let unpacks = name != "gzip" || options.has("d");
        if name == "zcat" || options.has("c") || options.rest.is_empty() {
            return self.gzip_to_output(unpacks, &options.rest);
        }
        let unsupported =
            || format!("`{name}` works only on a copy here. Copy the file to a backup folder first.");
        for path in &options.rest {
            let from = self.paths().location(path);
            self.disks().find_backup(&from)?;
            let (path, file) =
                match (self.files.created.get(&from.key()).cloned(), from.path.strip_suffix(".gz")) {
                    (Some(FileContent::Gzipped(file)), Some(path)) if unpacks => (path.to_owned(), *file),
                    (Some(file), None) if !unpacks => {
                        (format!("{}.gz", from.path), FileContent::Gzipped(Box::new(file)))
                    }
                    _ => return Err(unsupported().into()),
                };
            let to = Location { path, ..from.clone() };
            if to.path.ends_with("dump.rdb") && self.paths().data_at(&to) != Ok(None) {
                return Err(unsupported().into());
            }
            self.disks().store(&to, file)?;
            if !options.has("k") {
                self.disks().remove_created(&from)?;
            }
        }
        Ok(0)
    }

    /// Runs `find`, which may only list files or prune backups that are older than the runbook.
    pub(in crate::tools) fn find_files(&mut self, args: &[String]) -> Run {
        let is_action =
            |arg: &String| ["-delete", "-exec", "-ok", "-fpr", "-fls"].iter().any(|it| arg.starts_with(it));
        let Some(at) = args.iter().position(is_action) else {
            return output::run_read_only(self.state, self.rehearsal, "find");
        };
        let tests = &args[..at];
        let action = args[at..].join(" ");
        let folders: Vec<&String> = tests.iter().take_while(|arg| !arg.starts_with('-')).collect();
        let is_old = tests.windows(2).any(|pair| pair[0] == "-mtime" && pair[1].starts_with('+'))
            && !tests.iter().any(|arg| ["-o", "-or", "!", "-not", ","].contains(&arg.as_str()));
        let removes = action == "-delete" || (action.starts_with("-exec rm ") && !action.contains('/'));
        let has_backups = |path: &&String| {
            let at = self.paths().location(path);
            at.is_backup() && self.paths().entry(&at) != Some(Entry::Missing)
        };
        if !(is_old && removes) || folders.is_empty() || !folders.iter().all(has_backups) {
            return Err("This `find` may remove new or vital files. It is simulated if it only prunes a backup or log folder, with `-mtime +DAYS`. For other files, write `rm`.".into());
        }
        self.rehearsal.record_output("This removes no server file, and none that this run has written.", 1);
        Ok(0)
    }
}

impl Sessions<'_> {
    pub async fn save_dump(&mut self, node: NodeId) -> Run<()> {
        // At a declared size, SAVE would cause an outage that is not the runbook's.
        let work_us = self.rehearsal.work_us();
        let command = if work_us > 0 { "BGSAVE" } else { "SAVE" };
        let is_idle = |world: &World| world.node_at(node).is_none_or(|it| !it.snapshot_running());

        self.rehearsal.wait_until(work_us, is_idle).await?;
        if let Some(why) = self.send_own(node, &[command.to_owned()]).await? {
            let name = self.rehearsal.name(node);
            return Err(format!(
                "{name} cannot save a dump for your backup: {}. Enter another node.",
                clipped(&why, 1)
            )
            .into());
        }
        self.rehearsal.wait_until(work_us, is_idle).await.map(drop)
    }
}
