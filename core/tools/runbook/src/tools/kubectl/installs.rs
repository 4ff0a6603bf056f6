//! Simulates `kubectl apply`, `kubectl create` and helm in a runbook, and skips the lines that only install
//! the setup.
//!
//! The servers already exist: they come from the manifest that the user has imported, the *open* manifest. A
//! file that the check cannot read might be that manifest, or might contain the very change under test. So
//! the check treats it as the open manifest only if the user confirms that, and only before the runbook's
//! first change.

use super::GLOBAL_OPTIONS;
use crate::programs::HELM_READERS;
use crate::shell::output;
use crate::tools::parts::Pods;
use crate::words::clipped;
use vitrine_collections::OrderBy;
use vitrine_import::word_list::is_in;
use vitrine_report::NodeId;
use vitrine_report::runbook::Topic;
use vitrine_shell::Run;
use vitrine_shell::options::Options;

/// The input with which the user confirms that a file or a release is the open manifest.
const OPEN: &str = "open";

impl Pods<'_> {
    /// Skips a line that installs what is already open, if the user has confirmed that for `name`.
    fn skip_installation(&mut self, name: &str, instead: &str) -> Run<()> {
        let shown = clipped(name, 1);
        if self.rehearsal.last_step().line != 0 {
            return Err(format!("The content of `{shown}` is not known. {instead}").into());
        }
        if self.rehearsal.stand_in(name, "`open`, if this is part of the open manifest") != Some(OPEN) {
            return Err(format!(
                "The content of `{shown}` is not known. If it is part of the manifest that is open, enter `{OPEN}` for it. \
                 {instead}"
            )
            .into());
        }
        self.rehearsal.assume(
            Topic::Script,
            format!("`{shown}` is already installed, so this line was skipped."),
            "",
        );
        Ok(())
    }

    /// Returns the workloads that kubectl has not found, if that is its only complaint. They may well exist, because an
    /// open manifest has only the objects that belong to Redis.
    pub(super) fn absent_workloads(&self, errors: &str) -> Vec<String> {
        let absent = |line: &str| {
            let (kind, rest) = line.strip_prefix("Error from server (NotFound): ")?.split_once(" \"")?;
            let name = rest.split('"').next()?;
            let is_absent = self.rehearsal.world.manifest()?.workload(name).is_none();
            (is_in("deployments.apps statefulsets.apps", kind) && is_absent).then(|| name.to_owned())
        };
        errors
            .lines()
            .map(absent)
            .collect::<Option<_>>()
            .filter(|_| !self.state.expects_failure())
            .unwrap_or_default()
    }

    /// Fails if any workload is absent, and offers an input to declare each one unrelated.
    pub(super) fn refuse_workloads(&self, workloads: &[String]) -> Run<()> {
        for name in workloads {
            self.rehearsal.stand_in(name, "`unrelated`, if this workload does not affect the servers");
            self.rehearsal.note_unknown(name);
        }
        match workloads {
            [] => Ok(()),
            _ => Err(format!("The manifest has no workload `{}`. Check the name.", workloads.join("` or `"))
                .into()),
        }
    }

    /// Returns the arguments and the standard input for `apply` or `create`; `None` if there is nothing to do.
    pub(super) fn objects_to_apply(&mut self, args: &[String]) -> Run<Option<(Vec<String>, Option<String>)>> {
        let options = Options::of(args, &format!("{GLOBAL_OPTIONS} f filename k kustomize"));
        let paths: Vec<&str> =
            options.values("f filename k kustomize").flat_map(|it| it.split(',')).collect();
        let mut texts = Vec::new();
        let mut unknown = Vec::new();
        for &path in &paths {
            match path {
                "-" | "/dev/stdin" => {
                    texts.push(self.state.input.as_mut().map(std::mem::take).unwrap_or_default())
                }
                _ => match self.paths().read_file(path) {
                    Ok(text) => texts.push(text),
                    Err(_) => unknown.push(path),
                },
            }
        }

        let instead = "To check a change, put the objects into the runbook: `kubectl apply -f - <<EOF`.";
        // Visit every file before failing, so that the user is asked about all of them at once.
        let skipped: Vec<Run<()>> =
            unknown.iter().map(|path| self.skip_installation(path, instead)).collect();
        skipped.into_iter().collect::<Run<()>>()?;
        if texts.is_empty() {
            return Ok(paths.is_empty().then(|| (args.to_vec(), None)));
        }

        // The simulated kubectl gets all files on its standard input.
        let mut kept = Vec::new();
        let mut words = args.iter();
        while let Some(word) = words.next() {
            match word.as_str() {
                "-f" | "--filename" => drop(words.next()),
                _ if word.starts_with("-f") || word.starts_with("--filename=") => {}
                _ => kept.push(word.clone()),
            }
        }
        kept.extend(["-f".to_owned(), "-".to_owned()]);
        Ok(Some((kept, Some(texts.join("\n---\n")))))
    }

    pub(in crate::tools) fn helm(&mut self, args: &[String]) -> Run {
        let options =
            Options::of(args, "n namespace f values set set-string version kube-context timeout repo");
        let words: Vec<&str> = options.rest.iter().map(String::as_str).collect();
        let instead = "To check a change, put the output of `helm template` into the runbook: `kubectl apply -f - <<EOF`.";
        match words[..] {
            [verb, ..] if is_in(HELM_READERS, verb) => output::run_read_only(self.state, self.rehearsal, "helm"),
            _ if !self.rehearsal.world.has_pods() => {
                Err("helm is not simulated. Open the output of `helm template`, and write the steps with kubectl.".into())
            }
            ["install", release, ..] => self.skip_installation(release, instead).map(|()| 0),
            ["upgrade", release, ..] if options.has("i install") => self.skip_installation(release, instead).map(|()| 0),
            _ => Err(format!("helm cannot render a chart here, so its changes are not known. {instead}").into()),
        }
    }

    /// Skips `--cluster create` if the setup has already formed this cluster from the pods. Returns whether it has.
    pub(in crate::tools) fn skips_creation(&mut self, nodes: &[NodeId], args: &[String]) -> bool {
        let world = &self.rehearsal.world;
        let formation = world.deployment().formation.as_ref().filter(|_| world.has_pods());
        let Some(formation) = formation.filter(|_| self.rehearsal.last_step().line == 0) else {
            return false;
        };

        let replicas =
            Options::of(args, "cluster-replicas").number("cluster-replicas").ok().flatten().unwrap_or(0);
        let mut formed: Vec<Option<NodeId>> = formation
            .shards
            .iter()
            .flat_map(|shard| &shard.nodes)
            .map(|name| world.node_index(name))
            .collect();
        let mut named: Vec<Option<NodeId>> = nodes.iter().copied().map(Some).collect();
        formed.order();
        named.order();
        let is_same = formed == named && formation.shards.len() == nodes.len() / replicas.saturating_add(1);
        if is_same {
            self.rehearsal.assume(
                Topic::Script,
                "The open setup has already formed this cluster, so this line was skipped.",
                "",
            );
        }
        is_same
    }
}
