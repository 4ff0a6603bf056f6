//! Finds the file and line of each flaw.
//!
//! `locate` picks the node that a finding is about, and searches its files for keywords of the cause, such as
//! `appendonly` for missing persistence. A node's `Origin` names its service and configuration files. Its
//! *definitions* are the parts of Compose files or manifests that declare it.

use super::sources::{Origin, Sources};
use std::ops::Range;
use vitrine_failures::cause::Cause;
use vitrine_failures::memory::setting_text;
use vitrine_failures::remedy::text::yaml;
use vitrine_kubernetes::manifest::fields::{kind, name, quantity};
use vitrine_kubernetes::manifest::read_objects;
use vitrine_report::audit::{Finding, Location, Report};

/// A file, and a range of its lines.
type Section<'a> = (&'a str, Range<usize>);

/// Returns the settings that decide a cause, the most specific first.
fn keywords(cause: Cause) -> &'static [&'static str] {
    match cause {
        Cause::EphemeralData => &["emptyDir", "tmpfs", "volumeMounts", "volumes"],
        Cause::NoPersistence | Cause::SnapshotsOnly => &["appendonly", "AOF_ENABLED", "save"],
        Cause::MasterAuth => &["masterauth", "MASTER_PASSWORD", "PRIMARY_PASSWORD", "replicaof"],
        Cause::SentinelAuth => &["auth-pass", "MASTER_PASSWORD", "monitor"],
        Cause::Quorum | Cause::Majority => &["QUORUM", "monitor"],
        Cause::NoPromotion | Cause::RoleReturns => &["replicaof", "slaveof", "monitor", "MASTER_HOST"],
        Cause::HangingResolver => &["replicaof", "slaveof", "monitor"],
        Cause::SigtermIgnored => &["redis-server", "valkey-server"],
        Cause::LivenessKill => &["livenessProbe", "healthcheck"],
        Cause::EarlyReadiness => &["readinessProbe"],
        Cause::DrainBlocked => &["minAvailable", "maxUnavailable"],
        Cause::StopTimeout => &["stop_grace_period", "terminationGracePeriodSeconds"],
        Cause::SharedClaim => &["strategy", "claimName"],
        Cause::SkippedTransactions => &["user default", "aclfile"],
        Cause::DurableEviction => &["maxmemory-policy"],
        Cause::SmallVolume => &["storage", "claimName"],
        Cause::NoRestart => &["restart"],
        Cause::OomKill => &["maxmemory", "mem_limit"],
        _ => &[],
    }
}

/// Returns the settings for a cause whose finding names one node, while the mistake is on another. For
/// example, a Sentinel cannot fail over because a replica has priority 0.
fn remote_keywords(cause: Cause) -> &'static [&'static str] {
    match cause {
        Cause::PriorityZero => {
            &["replica-priority 0", "slave-priority 0", "replica-priority", "slave-priority"]
        }
        Cause::FailoverForbidden => &["cluster-replica-no-failover yes", "cluster-slave-no-failover yes"],
        _ => &[],
    }
}

/// Returns where a text has a whole word, which may be an option or the end of a variable's name.
fn position(text: &str, word: &str) -> Option<usize> {
    let is_inner = |c: char| c.is_alphanumeric() || c == '-';
    text.match_indices(word).map(|(at, _)| at).find(|&at| {
        !text[..at].trim_end_matches("--").ends_with(is_inner)
            && !text[at + word.len()..].starts_with(is_inner)
    })
}

/// Returns false for the `kind:` line of a document that is not worth parsing. A schema can take megabytes.
fn may_define_node(line: &str) -> bool {
    let is_other = |kind: &str| {
        ["CustomResourceDefinition", "Role", "Service", "Policy"].iter().any(|it| kind.contains(it))
    };
    !line.strip_prefix("kind:").is_some_and(is_other)
}

impl Sources {
    /// Cuts the overridden `command` out of a service's sections, so that a search cannot find a setting in
    /// it. `sections` starts with the file that takes precedence.
    fn without_replaced_commands<'a>(&self, service: &str, sections: Vec<Section<'a>>) -> Vec<Section<'a>> {
        let mut kept = Vec::new();
        let mut has_command = false;
        for (path, range) in sections {
            let lines = Vec::from_iter(self.text(path).lines().map(str::to_owned));
            // In flow style, the command has no lines of its own.
            let command = yaml::find(&lines, &["services", service, "command"]).filter(|it| *it != range);
            match &command {
                Some(own) if has_command => {
                    kept.extend([(path, range.start..own.start), (path, own.end..range.end)])
                }
                _ => kept.push((path, range)),
            }
            has_command |= command.is_some();
        }
        kept
    }

    /// Returns the sections that define a node: its Compose service in each file, or else its workload
    /// followed by the ConfigMaps and PodDisruptionBudgets.
    pub(super) fn definitions_of(&self, origin: &Origin) -> Vec<Section<'_>> {
        let mut own = Vec::new();
        let mut others = Vec::new();
        let mut longest_name_len = 0;
        for path in &self.definitions {
            let lines: Vec<String> = self.text(path).lines().map(str::to_owned).collect();
            if let Some(service) = &origin.service {
                let range =
                    yaml::find(&lines, &["services", service]).or_else(|| yaml::find(&lines, &[service]));
                own.extend(range.map(|range| (&path[..], range)));
                continue;
            }

            // A pod's name contains its workload's. The longest match wins, so `redis-replica-0` is not of `redis`.
            let mut end = 0;
            for document in lines.chunk_by(|_, next| !next.starts_with("---")) {
                let start = end + document.iter().position(|it| it.starts_with("kind:")).unwrap_or(0);
                end += document.len();
                if !may_define_node(&lines[start]) {
                    continue;
                }
                for object in read_objects(&document.join("\n")).unwrap_or_default() {
                    let has_pods = object["spec"]["template"].is_object()
                        || kind(&object) == "Pod"
                        || kind(&object).starts_with("Redis");
                    if has_pods
                        && origin.node.contains(name(&object))
                        && name(&object).len() > longest_name_len
                    {
                        own = vec![(&path[..], start..end)];
                        longest_name_len = name(&object).len();
                    } else if ["ConfigMap", "PodDisruptionBudget"].contains(&kind(&object)) {
                        others.push((&path[..], end - document.len()..end));
                    }
                }
            }
        }
        [own, others].concat()
    }

    /// Returns the file that defines a node: its last Compose file, its workload's manifest or its configuration.
    pub fn file_of(&self, node: &str) -> Option<&str> {
        let origin = self.origin(node)?;
        match origin.service {
            Some(_) => self.definitions.last().map(String::as_str),
            None => self
                .definitions_of(origin)
                .first()
                .map(|&(path, _)| path)
                .or(origin.files.first().map(String::as_str)),
        }
    }

    /// Returns the file and the index of the line where a node's configuration has a word.
    fn search(&self, origin: &Origin, definitions: &[Section<'_>], word: &str) -> Option<(String, usize)> {
        let mut sections = definitions.to_vec();
        // The last Compose file that has a setting decides it.
        if let Some(service) = &origin.service {
            sections.reverse();
            sections = self.without_replaced_commands(service, sections);
        }
        sections.extend(origin.files.iter().map(|path| (&path[..], 0..usize::MAX)));

        let has_word = |line: &str| position(line.split('#').next().unwrap_or_default(), word).is_some();
        sections.into_iter().find_map(|(path, range)| {
            let found = self.texts[path].lines().take(range.end).skip(range.start).position(has_word)?;
            Some((path.to_owned(), range.start + found))
        })
    }

    /// Returns the file and the index of the line that has `memory` under `limits`. A pod can have one for
    /// each container, so the size that the finding names is preferred.
    fn memory_limit(&self, origin: &Origin, finding: &Finding) -> Option<(String, usize)> {
        let mut definitions = self.definitions_of(origin);
        // The last Compose file that has a setting decides it.
        if origin.service.is_some() {
            definitions.reverse();
        }

        let mut limits = Vec::new();
        for (path, range) in definitions {
            let mut is_in_limits = false;
            for (at, line) in self.texts[path].lines().enumerate().take(range.end).skip(range.start) {
                let code = line.split('#').next().unwrap_or_default();
                let mut words =
                    code.split(|c: char| !c.is_alphanumeric() && c != '.').filter(|it| !it.is_empty());
                while let Some(word) = words.next() {
                    match word {
                        "limits" => is_in_limits = true,
                        "requests" | "reservations" => is_in_limits = false,
                        "memory" if is_in_limits => limits.push((path, at, words.next().unwrap_or_default())),
                        _ => {}
                    }
                }
            }
        }

        let is_named = |value: &str| {
            let phrase = |size| format!("limit of {}", setting_text(size));
            quantity(&value.into()).is_some_and(|size| finding.cause.contains(&phrase(size)))
        };
        let &(path, at, _) = limits.iter().find(|(_, _, value)| is_named(value)).or(limits.first())?;
        Some((path.to_owned(), at))
    }

    /// Returns the `selector` of the Service that a finding is about.
    fn selector_location(&self, finding: &Finding) -> Option<Location> {
        self.definitions.iter().find_map(|path| {
            let lines = Vec::from_iter(self.texts[path].lines().zip(1..));
            let mut documents = lines.chunk_by(|_, (next, _)| !next.starts_with("---"));
            let service = documents.find(|document| {
                let objects = || {
                    read_objects(&String::from_iter(document.iter().flat_map(|&(line, _)| [line, "\n"])))
                        .unwrap_or_default()
                };
                document.iter().any(|(line, _)| line.trim_end() == "kind: Service")
                    && objects().iter().any(|it| finding.cause.contains(&format!("`{}`", name(it))))
            })?;
            let &(_, line) =
                service.iter().find(|(line, _)| line.contains("selector:")).or(service.first())?;
            Some(Location { file: path.clone(), line })
        })
    }

    /// Returns the nodes that a finding's text names, each with the offset of its name in that text.
    fn named_nodes<'a>(&'a self, finding: &'a Finding) -> impl Iterator<Item = (usize, &'a Origin)> {
        self.origins.iter().filter_map(|origin| Some((position(&finding.cause, &origin.node)?, origin)))
    }

    /// Returns the node that a finding is about: the first that its text names, or else one that failed.
    fn subject<'a>(&'a self, report: &Report, finding: &'a Finding) -> Option<&'a Origin> {
        // These causes name the master first, although the mistake is in the node that refers to it.
        let is_secondary = |origin: &Origin| match Cause::with_id(&finding.id) {
            Some(Cause::NoPromotion) => !finding.cause.contains(&format!("{} monitors", origin.node)),
            Some(Cause::HangingResolver) => !finding.cause.contains(&format!("blocks {} ", origin.node)),
            _ => false,
        };
        let first = self.named_nodes(finding).min_by_key(|&(at, origin)| (is_secondary(origin), at));

        let mut targets =
            finding.cells.iter().map(|&at| &report.targets[report.cells[at as usize].target as usize]);
        let origin = first.map(|(_, origin)| origin).or_else(|| targets.find_map(|it| self.origin(&it.name)));
        origin.or(self.origins.first())
    }

    /// Returns the line that best explains a finding.
    fn location(&self, report: &Report, finding: &Finding) -> Option<Location> {
        if finding.id == Cause::DeadService.id()
            && let Some(location) = self.selector_location(finding)
        {
            return Some(location);
        }
        let origin = self.subject(report, finding)?;

        // Choose the line: another node's setting, a keyword, a word that the finding quotes, or the
        // definition.
        let definitions = self.definitions_of(origin);
        let search = |word: &str| self.search(origin, &definitions, word);
        let remote = Cause::with_id(&finding.id).map(remote_keywords).unwrap_or_default();
        let remote = remote.iter().find_map(|word| {
            let mut all = self.named_nodes(finding).map(|(_, origin)| origin).chain(&self.origins);
            all.find_map(|it| self.search(it, &self.definitions_of(it), word))
        });

        let quoted = finding.cause.split('`').skip(1).step_by(2).filter_map(|it| it.split([' ', ':']).next());
        let known = Cause::with_id(&finding.id).map(keywords).unwrap_or_default();
        let is_about_memory = finding.id == Cause::OomKill.id();
        let found = known
            .iter()
            .copied()
            .find_map(search)
            .or_else(|| is_about_memory.then(|| self.memory_limit(origin, finding)).flatten())
            .or_else(|| quoted.filter(|it| !it.is_empty()).find_map(search));

        let definition = definitions.first().map(|(path, lines)| (path.to_string(), lines.start));
        let (file, line) =
            remote.or(found).or(definition).or_else(|| Some((origin.files.first()?.clone(), 0)))?;
        Some(Location { file, line: line as u32 + 1 })
    }

    /// Points each flaw to the setting that causes it, or else to the definition of its node.
    pub fn locate(&self, report: &mut Report) {
        for at in 0..report.findings.len() {
            if report.findings[at].level.fails() {
                let fallback = || Some(Location { file: self.fallback.clone()?, line: 1 });
                report.findings[at].location = self.location(report, &report.findings[at]).or_else(fallback);
            }
        }
    }
}
