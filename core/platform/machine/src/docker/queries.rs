//! The commands that only read: `docker ps`, `inspect`, `logs` and `port`.

use super::command_line::Frontend;
use super::daemon::Containers;
use super::description::Description;
use super::error::{DockerError, Outcome};
use super::template::Rendered;
use serde_json::Value;
use vitrine_shell::Run;
use vitrine_shell::options::Options;

const PS_FORMAT: &str = "table {{.ID}}\t{{.Image}}\t{{.Status}}\t{{.Ports}}\t{{.Names}}";
/// The number of spaces between the columns of a table.
const COLUMN_GAP: usize = 3;

/// Returns objects as JSON, or each through a template. A template that begins with `table` gets a header.
pub fn format_objects(objects: Vec<Value>, format: Option<&str>) -> Run<Rendered> {
    let format = match format {
        None => return Ok(Rendered { text: format!("{:#}\n", Value::Array(objects)), is_approximate: true }),
        Some("json") => "{{json .}}".to_owned(),
        Some(format) => format.replace("\\t", "\t"),
    };
    let columns = format.strip_prefix("table ");

    let mut output = Rendered::default();
    if let Some(columns) = columns {
        output.text =
            columns.replace("{{.ID}}", "CONTAINER ID").replace(['{', '}', '.'], "").to_uppercase() + "\n";
    }
    for object in &objects {
        output.append(columns.unwrap_or(&format), object).ok_or(
            "This format is not supported here. Use a name, an ID, a state or an address, or repeat the command \
             without it.",
        )?;
        output.text.push('\n');
    }

    if columns.is_some() {
        output.text = aligned(&output.text);
    }
    Ok(output)
}

pub(super) fn print_objects(host: &mut dyn Containers, objects: Vec<Value>, format: Option<&str>) -> Run {
    let Rendered { text, is_approximate } = format_objects(objects, format)?;
    if is_approximate { host.print_approximation(&text) } else { host.print(&text) }
}

/// Aligns the tab-separated cells of lines.
fn aligned(table: &str) -> String {
    let mut widths = Vec::new();
    for (column, cell) in table.lines().flat_map(|row| row.split('\t').enumerate()) {
        widths.resize(widths.len().max(column + 1), 0);
        widths[column] = cell.len().max(widths[column]);
    }
    let pad = |(cell, width): (&str, &usize)| cell.to_owned() + &" ".repeat(width + COLUMN_GAP - cell.len());
    let row =
        |row: &str| row.split('\t').zip(&widths).map(pad).collect::<String>().trim_end().to_owned() + "\n";
    table.lines().map(row).collect()
}

/// Returns the containers with these names, each of which must exist.
fn named(host: &dyn Containers, names: &[String]) -> Outcome<Vec<Description>> {
    let mut containers = Vec::new();
    for name in names {
        let found = host.find(name)?;
        if !found.iter().any(Description::exists) {
            return Err(DockerError::NoSuchContainer(name.clone()).into());
        }
        containers.extend(found.into_iter().filter(Description::exists));
    }
    Ok(containers)
}

/// Returns the existing containers of these Compose services, or all.
fn selected(host: &dyn Containers, services: &[String]) -> Run<Vec<Description>> {
    let mut containers = if services.is_empty() { host.all()? } else { Vec::new() };
    for name in services {
        containers.extend(host.find(name)?);
    }
    containers.retain(Description::exists);
    Ok(containers)
}

/// Returns, for each container, whether it passes a filter of `docker ps`.
fn apply_filter(host: &dyn Containers, containers: &[Description], key: &str, value: &str) -> Run<Vec<bool>> {
    let test = |passes: &dyn Fn(&Description) -> bool| Vec::from_iter(containers.iter().map(passes));
    let has_details = containers.iter().all(|it| it.details.is_some());
    Ok(match key {
        "status" => test(&|it| it.status.word() == value),
        "ancestor" if has_details => test(&|it| it.image == value),
        "network" if has_details => {
            test(&|it| it.details.iter().flat_map(|details| &details.networks).any(|name| name == value))
        }
        "name" => {
            // Approximates Docker's regular expression: a substring, with optional `^` and `$`.
            let pattern = value.replacen('/', "", 1);
            let pattern = pattern.trim_end_matches(['*', '.']);
            let passed = test(&|it| format!("^{}$", it.name).contains(pattern));
            if passed.contains(&true) {
                return Ok(passed);
            }
            // The host may know a container by another name than the real one.
            let meant = host.find(pattern.trim_matches(['^', '$']))?;
            test(&|it| meant.first().is_some_and(|meant| meant.name == it.name))
        }
        _ => return Err("This filter is not supported here. Use `name=` or `status=`.".into()),
    })
}

/// Runs `docker ps` or `docker compose ps`.
pub(super) fn ps(host: &mut dyn Containers, options: &Options<'_>) -> Outcome {
    let containers = selected(host, &options.rest)?;
    let mut filters = Vec::new();
    for filter in options.values("f filter") {
        let (key, value) = filter.split_once('=').unwrap_or((filter, ""));
        filters.push((key, apply_filter(host, &containers, key, value)?));
    }

    // Filters with the same key are alternatives. The newest container comes first.
    let shows_all = options.has("a all") || filters.iter().any(|(key, _)| *key == "status");
    let passes = |at: usize, key: &str| filters.iter().any(|(other, passed)| *other == key && passed[at]);
    let shown = containers.iter().enumerate().rev().filter(|(at, container)| {
        (shows_all || container.status.is_up()) && filters.iter().all(|(key, _)| passes(*at, key))
    });
    let rows = shown.map(|(_, container)| container.summary(options.has("no-trunc"))).collect();

    let format = match options.value("format") {
        _ if options.has("q quiet") => "{{.ID}}",
        _ if options.has("services") => "{{.Service}}",
        format => format.unwrap_or(PS_FORMAT),
    };
    Ok(print_objects(host, rows, Some(format))?)
}

pub(super) fn inspect(host: &mut dyn Containers, options: &Options<'_>) -> Outcome {
    let objects = named(host, &options.rest)?.iter().map(Description::inspection).collect();
    Ok(print_objects(host, objects, options.value("f format"))?)
}

pub(super) fn logs(host: &mut dyn Containers, frontend: Frontend, options: &Options<'_>) -> Outcome {
    let is_compose = frontend == Frontend::Compose;
    let containers = if is_compose { selected(host, &options.rest)? } else { named(host, &options.rest)? };
    let count = if options.value("n tail") == Some("all") { None } else { options.number("n tail")? };

    let mut text = String::new();
    for container in &containers {
        let prefix = if is_compose { format!("{}  | ", container.name) } else { String::new() };
        let log = host.log(container);
        let skipped = count.map_or(0, |count| log.lines().count().saturating_sub(count));
        text.extend(log.lines().skip(skipped).flat_map(|line| [&prefix, line, "\n"]));
    }

    // Compose interleaves the lines of several containers.
    let is_exact = containers.len() <= 1 && !options.has("f follow since");
    Ok(if is_exact { host.print(&text)? } else { host.print_approximation(&text)? })
}

pub(super) fn port(host: &mut dyn Containers, options: &Options<'_>) -> Outcome {
    let containers = named(host, options.rest.get(..1).unwrap_or_default())?;
    let ports = containers.iter().flat_map(|container| &container.ports);
    let lines = ports.map(|port| format!("{}/tcp -> 0.0.0.0:{}\n", port.inner, port.host));
    // Docker also lists the IPv6 addresses.
    Ok(host.print_approximation(&lines.collect::<String>())?)
}
