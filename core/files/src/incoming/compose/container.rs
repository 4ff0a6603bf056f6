//! What the container of a service does when it starts: its variables and files are put together, and its command is read.

use super::super::note::Note;
use super::super::words;
use super::command::{self, Process};
use super::dockerfile::Dockerfile;
use super::env_file::EnvFiles;
use super::image::{self, Image, mentions_redis, sounds_like_server};
use super::paths::{self, Files};
use super::project::Project;
use super::restart::Restart;
use super::service::{Mount, Service, source_of};
use super::shell::{Disk, FUEL, LEN_MAX, Lookup, ROUNDS_MAX, Shell};
use super::yaml::Yaml;

/// Where `redislabs/client-libs-test` finds the lines for all of its nodes, and the folders of single nodes.
const SHARED_CONF: &str = "/redis/config-default/redis.conf";
const NODE_CONFS: &str = "/redis/config";
/// Words in the names of services that use an image of Redis for its client.
const HELPERS: [&str; 8] = ["init", "creat", "setup", "bootstrap", "backup", "seed", "bench", "cli"];

/// The services of a project. Together their scripts get the fuel of eight.
pub(super) fn services(project: &Project, files: &Files<'_>) -> Vec<Service> {
    let mut fuel = 8 * FUEL;
    let service = |(number, (name, yaml)): (usize, &(String, Yaml))| {
        let mut service = Service { number, name: name.clone(), yaml: yaml.clone(), ..Service::default() };
        let built = service.build(project, files);
        service.variables.clone_from(&built.variables);
        service.built_healthcheck.clone_from(&built.healthcheck);
        service.set_variables(project, files);
        service.mounts =
            [built.copies.clone(), service.declared_mounts(&project.root, &project.variables)].concat();
        service.start(&built, files, &mut fuel);
        service.complete(files);
        service
    };
    let all = project.root.get("services").entries().iter().enumerate().map(service);
    all.filter(|service| service.scale() > 0).collect()
}

/// What is mounted at an absolute path of a container.
pub(super) fn look_up(mounts: &[(String, Mount)], files: &Files<'_>, path: &str) -> Lookup {
    match source_of(mounts, path) {
        Some(Mount::Text(text)) => Lookup::Text(text),
        Some(Mount::Path(host)) => match files.find(&host) {
            // Scripts only ask whether such a file is there.
            Some(file) if file.len() > LEN_MAX as u64 => Lookup::Text(String::new()),
            file => file.and_then(|file| files.text(file)).map_or_else(
                || Lookup::NotBrought {
                    path: paths::join("", &host),
                    is_file: mounts.iter().any(|it| it.0 == path),
                },
                Lookup::Text,
            ),
        },
        _ => Lookup::Nothing,
    }
}

/// Returns a command for a message, or only its first name if it may have a secret.
fn without_secrets(source: &str) -> String {
    if vitrine_data::secrets::is_sensitive(source) { super::rejection::shown(source) } else { source.into() }
}

/// Where commands may have done something else than in a real shell. Each text follows "The script of NAME".
fn doubts_of(shell: &Shell<'_>) -> Vec<String> {
    let doubts = [
        shell.has_guessed.then(|| "tests the result of programs that are not simulated. The first branch that does something is taken".into()),
        shell.has_cut_loop.then(|| format!("has a long loop. Only its first {ROUNDS_MAX} iterations are read")),
        shell.unclear.as_deref().map(without_secrets).map(|source| format!("has `{source}`, which is not supported. Check the configuration of its server")),
        // A file that was not brought is the likely cause, and has its own note.
        shell.partial_conf.as_deref().filter(|_| shell.missing_files.is_empty()).map(|path| {
            let path = if path == "-" { "its configuration" } else { path };
            format!("writes {path} with a command that is not simulated. Lines may be missing or different; drop the finished file to be sure")
        }),
    ];
    doubts.into_iter().flatten().collect()
}

impl Service {
    /// Finds out which image it has. Returns what its Dockerfile adds.
    fn build(&mut self, project: &Project, files: &Files<'_>) -> Dockerfile {
        let (image, build) = (self.yaml.get("image").text(), self.yaml.get("build"));
        let Some(context) = self.build_context() else {
            // The image may be a variable that is not set.
            let is_unknown =
                image.is_empty() && self.yaml.get("image") != &Yaml::Null || image.starts_with(':');
            self.image =
                if is_unknown && sounds_like_server(&self.name) { Image::Plain } else { Image::of(image) };
            self.is_before_6_2 = image::is_before_6_2(image);
            self.is_before_7 = image::is_before_7(image);
            self.chosen = image::chosen_by(image);
            self.is_distribution = image::is_distribution(image);
            return Dockerfile::default();
        };
        let name =
            Some(build.get("dockerfile").text()).filter(|name| !name.is_empty()).unwrap_or("Dockerfile");
        let path = paths::join(context, name);
        let is_server = [&self.name, words::file_name(context)]
            .iter()
            .any(|name| sounds_like_server(name) || name.to_ascii_lowercase().contains("sentinel"));
        let may_be = is_server || [&self.name, &path, image].iter().any(|name| mentions_redis(name));
        // A Dockerfile that was brought without its folder is not that of every service.
        let file = files.at(&path).or_else(|| files.find(&path).filter(|_| may_be));
        let inline = Some(build.get("dockerfile_inline").text().to_owned()).filter(|text| !text.is_empty());
        let Some(text) = inline.or_else(|| files.text(file?)) else {
            self.image = if is_server { Image::Plain } else { Image::of(image) };
            self.missing_start = may_be.then_some(path);
            return Dockerfile::default();
        };
        let built = Dockerfile::read(&text, build, &project.variables, files);
        self.image = Image::of(&built.image);
        self.is_before_6_2 = image::is_before_6_2(&built.image);
        self.is_before_7 = image::is_before_7(&built.image);
        self.chosen = image::chosen_by(&built.image);
        self.is_distribution = image::is_distribution(&built.image);
        built
    }

    fn set_variables(&mut self, project: &Project, files: &Files<'_>) {
        let host =
            Some(self.yaml.get("hostname").text()).filter(|name| !name.is_empty()).unwrap_or(&self.name);
        self.variables.insert("HOSTNAME".into(), host.to_owned());
        // The files see the project's variables first, then `environment` (compose-go, types/project.go).
        let mut outer =
            if self.yaml.has("env_file") { project.variables.clone() } else { Default::default() };
        for (name, value) in
            self.yaml.get("environment").pairs().into_iter().filter_map(|it| Some((it.0, it.1?)))
        {
            outer.values.entry(name.into()).or_insert_with(|| value.into());
        }
        let mut env = EnvFiles::new(outer);
        for file in self.yaml.get("env_file").items() {
            let path = paths::join("", file.text_or("path"));
            match files.read(&path) {
                Some(text) if file.get("format").text() == "raw" => env.read_raw(&text),
                Some(text) => env.read(&path, &text, &mut self.rejections),
                None if path == ".env" && !project.variables.values.is_empty() => {
                    env.values.extend(project.variables.values.clone());
                }
                None if file.get("required").text() == "false" => {}
                None => self.missing_env.push(path),
            }
        }
        self.variables.extend(env.values);
        for (name, value) in self.yaml.get("environment").pairs() {
            // A name alone takes its value from the .env file.
            match value.or_else(|| project.variables.get(name)) {
                Some(value) => self.variables.insert(name.to_owned(), value.to_owned()),
                None => self.variables.remove(name),
            };
        }
    }

    /// Runs the `RUN` lines of its Dockerfile. They see neither the variables nor the volumes of the service.
    fn run_build(&mut self, built: &Dockerfile, files: &Files<'_>, fuel: &mut usize) -> Disk {
        let mounted = |path: &str| look_up(&built.copies, files, path);
        let (mut disk, mut doubts) = (Disk::default(), Vec::new());
        for run in &built.runs {
            let mut shell = Shell::new(run.variables.clone(), &mounted);
            shell.scope.folder.clone_from(&run.folder);
            let written = |disk: &Disk| disk.files.values().map(|text| text.len() + 1).sum::<usize>();
            let before = written(&disk);
            (shell.disk, shell.fuel) = (disk, *fuel);
            shell.start(&run.words);
            // Most lines only install programs.
            if doubts.is_empty() && written(&shell.disk) != before {
                doubts = doubts_of(&shell);
            }
            (disk, *fuel) = (shell.disk, shell.fuel);
        }
        self.notes
            .extend(doubts.iter().map(|what| Note::Say(format!("The Dockerfile of {} {what}.", self.name))));
        let volumes = &self.mounts[built.copies.len()..];
        let is_kept =
            |path: &String| !matches!(source_of(volumes, path), Some(Mount::Path(_) | Mount::Text(_)));
        disk.files.retain(|path, _| is_kept(path));
        disk.partial.retain(is_kept);
        disk.removed.retain(is_kept);
        disk
    }

    /// Reads its command. `fuel` is what is left for all services.
    fn start(&mut self, built: &Dockerfile, files: &Files<'_>, fuel: &mut usize) {
        let mounts = self.mounts.clone();
        let mounted = |path: &str| look_up(&mounts, files, path);
        let mut shell = Shell::new(self.variables.clone(), &mounted);
        // Even when the others have used it up, a plain command is read.
        shell.fuel = (*fuel).clamp(FUEL / 64, FUEL);
        *fuel = fuel.saturating_sub(shell.fuel);
        shell.disk = self.run_build(built, files, &mut shell.fuel);
        shell.scope.folder = paths::join(built.folder(), self.yaml.get("working_dir").text());
        let own = command::words_of(self.yaml.get("entrypoint"));
        let usual = built.command.clone().filter(|_| own.is_none());
        let args = command::words_of(self.yaml.get("command")).or(usual).unwrap_or_default();
        let entrypoint = own.or(built.entrypoint.clone());
        let start = |shell: &mut Shell<'_>| match &entrypoint {
            Some(entrypoint) => shell.start(&[&entrypoint[..], &args[..]].concat()),
            None => shell.entry_point(&args),
        };
        let mut second = Shell::new(self.variables.clone(), &mounted);
        second.scope.folder.clone_from(&shell.scope.folder);
        let before = shell.fuel;
        start(&mut shell);
        if !shell.processes.is_empty() && shell.fuel > 0 {
            second.fuel = 2 * (before - shell.fuel) + FUEL / 64;
            self.restart = Restart::of(&shell, second, start);
        }
        if self.image.is_bitnami() {
            // These images read `NAME` from the file that `NAME_FILE` names.
            for (name, path) in self.variables.clone() {
                let Some(name) = name.strip_suffix("_FILE").filter(|it| it.ends_with("PASSWORD")) else {
                    continue;
                };
                self.variables
                    .extend(shell.read(&path).map(|value| (name.to_owned(), value.trim_end().to_owned())));
            }
        }
        if self.image == Image::ClientTests {
            let shared = shell.read(SHARED_CONF);
            shell.processes.iter_mut().filter(|it| !it.is_named).for_each(|it| it.text.clone_from(&shared));
        }
        *fuel += shell.fuel;
        self.take(shell);
    }

    /// Keeps what its command has done.
    fn take(&mut self, shell: Shell<'_>) {
        let name = &self.name;
        // A script that was cut off may have been about to start the server.
        let may_serve = shell.names_server || shell.fuel == 0;
        let is_hidden = may_serve && shell.processes.is_empty() && shell.creates.is_empty();
        let is_hidden = is_hidden && self.image != Image::Other && !self.is_helper();
        let remarks = [
            (
                is_hidden,
                "starts its server in an unsupported way. The simulated server uses the Redis defaults",
            ),
            (
                shell.has_failed,
                "exits with an error before it starts the server. The simulated server starts anyway",
            ),
            (shell.fuel == 0, "is too long or does not terminate. Only its beginning is read"),
        ];
        let remarks =
            remarks.into_iter().filter(|it| it.0).map(|it| it.1.to_owned()).chain(doubts_of(&shell));
        self.notes.extend(remarks.map(|what| Note::Say(format!("The script of {name} {what}."))));
        self.runs_script = shell.has_run_script || self.build_context().is_some();
        self.is_start_assumed = is_hidden || shell.has_failed;
        self.is_start_unclear = shell.fuel == 0 || shell.unclear.is_some() || shell.partial_conf.is_some();
        // A script that guesses may be choosing between the two products.
        self.runs_valkey = shell.runs_valkey && !shell.has_guessed;
        self.unknown_programs.clone_from(&shell.unknown_programs);
        self.folder.clone_from(&shell.scope.folder);
        self.processes = shell.processes;
        self.processes.extend(is_hidden.then(Process::default));
        self.processes.retain(|process| process.is_named || self.image != Image::Other);
        if self.image != Image::Other || self.is_server() {
            self.missing_start = self.missing_start.take().or(shell.missing_scripts.into_iter().next());
        }
        (self.creates, self.written, self.unset) = (shell.creates, shell.disk.files, shell.unset);
        (self.missing_files, self.has_looked_up) = (shell.missing_files, shell.has_looked_up);
    }

    /// Whether its name says that it runs no server.
    fn is_helper(&self) -> bool {
        let name = self.name.to_ascii_lowercase();
        name.split(['-', '_']).any(|part| HELPERS.iter().any(|word| part.starts_with(word)))
    }

    /// Adds what the image does by itself, and what a missing script probably does.
    fn complete(&mut self, files: &Files<'_>) {
        let name = self.name.to_ascii_lowercase();
        let is_unknown =
            self.missing_start.is_some() && self.image != Image::Other && self.creates.is_empty();
        if is_unknown && !self.is_server() && !self.is_helper() {
            self.processes.push(Process::default());
        }
        let names = [Some(name.as_str()), self.build_context(), self.missing_start.as_deref()];
        let says_sentinel = names.iter().flatten().any(|name| name.to_ascii_lowercase().contains("sentinel"));
        let is_sentinel = says_sentinel && (is_unknown || self.build_context().is_some());
        // Only the server that the image starts by itself is left.
        let [process @ Process { is_named: false, .. }] = &mut self.processes[..] else { return };
        process.is_sentinel |= self.image == Image::Sentinel || is_sentinel && process.conf.is_none();
        let process = process.clone();
        match self.image {
            Image::BitnamiCluster => self.creates.extend(image::bitnami_create(self)),
            Image::WholeCluster | Image::ClientTests => {
                let confs = self.node_confs(files);
                let (processes, create) = image::several(self, &process, confs);
                self.processes = processes;
                self.creates.extend(create);
            }
            _ => {}
        }
    }

    /// The texts of `node-*/redis.conf` in the mounted folder.
    fn node_confs(&mut self, files: &Files<'_>) -> Vec<String> {
        let Some(Mount::Path(folder)) = source_of(&self.mounts, NODE_CONFS) else { return Vec::new() };
        let mut paths = files.below(&folder);
        paths.retain(|path| path.starts_with("node-") && path.ends_with("/redis.conf"));
        paths.sort_unstable();
        if paths.is_empty() {
            self.missing_files.push(paths::join("", &folder));
        }
        paths.into_iter().filter_map(|path| files.read(&paths::join(&folder, path))).collect()
    }
}
