//! The commands and their flags.

use super::{Effect, Outcome, Stop, error, time, unsupported};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Verb {
    Get,
    Describe,
    Logs,
    Exec,
    Wait,
    RolloutStatus,
    RolloutRestart,
    Delete,
    Scale,
    SetImage,
    SetEnv,
    Patch,
    Apply,
    Label,
    Cordon,
    Uncordon,
    Drain,
    Version,
    ClusterInfo,
    CurrentContext,
    UseContext,
    SetContext,
    Help,
}

/// A flag is `NAME`, then `,LETTER` if it has a short form, then `=` if it takes a value.
const GLOBAL_FLAGS: &str = "namespace,n= all-namespaces,A context= kubeconfig= request-timeout=";

const VERBS: [(&str, Verb, &str); 23] = [
    (
        "get",
        Verb::Get,
        "selector,l= field-selector= output,o= no-headers show-labels label-columns,L= ignore-not-found sort-by=",
    ),
    ("describe", Verb::Describe, "selector,l="),
    ("logs", Verb::Logs, "selector,l= container,c= all-containers previous,p tail= since= timestamps prefix"),
    ("exec", Verb::Exec, "container,c= stdin,i tty,t quiet,q"),
    ("wait", Verb::Wait, "selector,l= field-selector= all for= timeout="),
    ("rollout status", Verb::RolloutStatus, "selector,l= timeout= watch,w"),
    ("rollout restart", Verb::RolloutRestart, "selector,l="),
    (
        "delete",
        Verb::Delete,
        "selector,l= field-selector= all force grace-period= now wait timeout= ignore-not-found",
    ),
    ("scale", Verb::Scale, "selector,l= all replicas= current-replicas="),
    ("set image", Verb::SetImage, "selector,l= all"),
    ("set env", Verb::SetEnv, "selector,l= all containers,c= env,e="),
    ("patch", Verb::Patch, "patch,p= type="),
    ("apply", Verb::Apply, "filename,f="),
    ("label", Verb::Label, "selector,l= field-selector= all overwrite"),
    ("cordon", Verb::Cordon, "selector,l="),
    ("uncordon", Verb::Uncordon, "selector,l="),
    (
        "drain",
        Verb::Drain,
        "selector,l= pod-selector= force ignore-daemonsets delete-emptydir-data delete-local-data \
         disable-eviction grace-period= timeout=",
    ),
    ("version", Verb::Version, "client"),
    ("cluster-info", Verb::ClusterInfo, ""),
    ("config current-context", Verb::CurrentContext, ""),
    ("config use-context", Verb::UseContext, ""),
    ("config set-context", Verb::SetContext, "current"),
    ("help", Verb::Help, ""),
];

struct Flag {
    name: &'static str,
    letter: &'static str,
    has_value: bool,
}

fn flags_in(list: &'static str) -> impl Iterator<Item = Flag> {
    list.split_whitespace().map(|entry| {
        let names = entry.trim_end_matches('=');
        let (name, letter) = names.split_once(',').unwrap_or((names, ""));
        Flag { name, letter, has_value: entry.ends_with('=') }
    })
}

fn long_names(list: &'static str) -> String {
    flags_in(list).map(|flag| [" --", flag.name].concat()).collect()
}

pub fn help() -> String {
    let lines = VERBS.iter().map(|(name, _, flags)| format!("\n  {name}{}", long_names(flags)));
    format!("The simulated commands of kubectl, and their flags:{}", lines.collect::<String>())
}

impl Verb {
    /// Returns the command and its flags.
    pub fn find(args: &[String]) -> Outcome<(Verb, (&'static str, &'static str))> {
        let takes_next = |arg: &str| {
            let is_named = |flag: &Flag| match arg.strip_prefix("--") {
                Some(name) => name == flag.name,
                None => arg != "-" && arg[1..] == *flag.letter,
            };
            flags_in(GLOBAL_FLAGS).any(|flag| flag.has_value && is_named(&flag))
        };
        let (mut words, mut rest) = (Vec::new(), args.iter().take_while(|arg| *arg != "--"));
        while let Some(arg) = rest.next() {
            match arg.as_str() {
                "-h" | "--help" => return Ok((Verb::Help, ("help", ""))),
                flag if flag.starts_with('-') && takes_next(flag) => drop(rest.next()),
                flag if flag.starts_with('-') => {}
                word => words.push(word),
            }
        }
        let name = match words[..] {
            [] => "help".to_owned(),
            [group @ ("rollout" | "set" | "config"), word, ..] => format!("{group} {word}"),
            [word, ..] => word.to_owned(),
        };
        let found = VERBS.iter().find(|it| it.0 == name).map(|&(name, verb, flags)| (verb, (name, flags)));
        found.ok_or_else(|| {
            let remedy = match name.as_str() {
                "edit" | "annotate" => "use `kubectl patch`",
                "create" | "replace" => "use `kubectl apply -f -`",
                "rollout undo" => "restore the old values with `kubectl set image` or `kubectl patch`",
                "port-forward" | "run" | "debug" | "attach" | "cp" => "use `kubectl exec POD -- COMMAND`",
                _ => "`kubectl help` lists the commands that are",
            };
            unsupported(format!("`{name}`"), remedy)
        })
    }

    pub fn effect(self) -> Effect {
        use Verb::*;
        match self {
            Exec => Effect::Execs,
            Get | Describe | Logs | Wait | RolloutStatus | Version | ClusterInfo | CurrentContext
            | UseContext | SetContext | Help => Effect::Reads,
            RolloutRestart | Delete | Scale | SetImage | SetEnv | Patch | Apply | Label | Cordon
            | Uncordon | Drain => Effect::Changes,
        }
    }
}

#[derive(Clone, Debug)]
pub struct Args {
    pub verb: Verb,
    /// The arguments after the command that are not flags.
    pub words: Vec<String>,
    /// Where `--` was among the words.
    pub dashes_at: Option<usize>,
    name: &'static str,
    flags: Vec<(&'static str, String)>,
}

impl Args {
    pub fn parse(all: &[String]) -> Outcome<Args> {
        let (verb, (name, own_flags)) = Verb::find(all)?;
        let mut args = Args { verb, words: Vec::new(), dashes_at: None, name, flags: Vec::new() };
        let known = || flags_in(own_flags).chain(flags_in(GLOBAL_FLAGS));
        let unknown = |flag: String| {
            let remedy = match flag.as_str() {
                "-w" | "--watch" if verb == Verb::Get => "use `kubectl wait`, or repeat the command".into(),
                "-f" | "--follow" if verb == Verb::Logs => "remove it, and repeat the command".into(),
                _ => format!("these flags are:{} --namespace", long_names(own_flags)),
            };
            unsupported(format!("`{name} {flag}`"), &remedy)
        };
        let (mut rest, mut verb_words) = (all.iter().filter(|_| verb != Verb::Help), name.split(' '));
        while let Some(arg) = rest.next() {
            if arg == "--" {
                args.dashes_at = Some(args.words.len());
                args.words.extend(rest.by_ref().cloned());
            } else if let Some(long) = arg.strip_prefix("--") {
                let (long, value) = long.split_once('=').map_or((long, None), |it| (it.0, Some(it.1)));
                let flag = known().find(|it| it.name == long).ok_or_else(|| unknown(format!("--{long}")))?;
                args.add(&flag, value, &mut rest)?;
            } else if let Some(mut letters) = arg.strip_prefix('-').filter(|it| !it.is_empty()) {
                while let Some(first) = letters.chars().next() {
                    let (letter, after) = letters.split_at(first.len_utf8());
                    let flag = known()
                        .find(|it| it.letter == letter)
                        .ok_or_else(|| unknown(format!("-{letter}")))?;
                    let attached = Some(after).filter(|it| flag.has_value && !it.is_empty());
                    let value = after.strip_prefix('=').or(attached);
                    args.add(&flag, value, &mut rest)?;
                    letters = if value.is_some() { "" } else { after };
                }
            } else if verb_words.next().is_none() {
                args.words.push(arg.clone());
            }
        }
        Ok(args)
    }

    fn add(&mut self, flag: &Flag, value: Option<&str>, rest: &mut dyn Iterator<Item = &String>) -> Outcome {
        let value = match (flag.has_value, value) {
            (true, Some(value)) => value,
            (true, None) => {
                rest.next().ok_or_else(|| self.usage(format!("flag needs an argument: --{}", flag.name)))?
            }
            (false, None | Some("true" | "True" | "TRUE" | "t" | "T" | "1")) => "true",
            (false, Some("false" | "False" | "FALSE" | "f" | "F" | "0")) => "false",
            (false, Some(value)) => return Err(self.invalid(flag.name, value, "invalid syntax")),
        };
        self.flags.push((flag.name, value.to_owned()));
        Ok(())
    }

    fn usage(&self, text: String) -> Stop {
        error(format!("{text}\nSee 'kubectl {} --help' for usage.", self.name))
    }

    fn invalid(&self, flag: &str, value: &str, why: &str) -> Stop {
        self.usage(format!("invalid argument \"{value}\" for \"--{flag}\" flag: {why}"))
    }

    pub fn values(&self, flag: &'static str) -> impl Iterator<Item = &str> {
        self.flags.iter().filter(move |it| it.0 == flag).map(|it| it.1.as_str())
    }

    /// The last value of a flag. An empty one, as from an unset variable, counts as none.
    pub fn value(&self, flag: &'static str) -> Option<&str> {
        self.values(flag).last().filter(|it| !it.is_empty())
    }

    pub fn is_set(&self, flag: &'static str) -> bool {
        self.value(flag) == Some("true")
    }

    pub fn number(&self, flag: &'static str) -> Outcome<Option<i32>> {
        let parse = |text: &str| text.parse().map_err(|_| self.invalid(flag, text, "invalid syntax"));
        self.values(flag).last().map(parse).transpose()
    }

    /// In microseconds.
    pub fn duration(&self, flag: &'static str) -> Outcome<Option<i64>> {
        let parse = |text: &str| {
            time::parse_duration(text)
                .map_err(|why| self.invalid(flag, text, &format!("time: {why} duration \"{text}\"")))
        };
        self.values(flag).last().map(parse).transpose()
    }

    /// The virtual time at which `--timeout` expires, for a command where 0 means never.
    pub fn deadline_us(&self, now_us: u64) -> Outcome<Option<u64>> {
        Ok(self.duration("timeout")?.filter(|us| *us > 0).map(|us| now_us.saturating_add_signed(us)))
    }

    /// Splits the words into those that name objects, and those like `KEY=VALUE` or `KEY-`.
    pub fn objects_and_pairs(&self) -> (&[String], &[String]) {
        let first = self.words.iter().position(|word| word.contains('=') || word.ends_with('-'));
        self.words.split_at(first.unwrap_or(self.words.len()))
    }
}
