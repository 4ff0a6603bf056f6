//! Which services start: those without a profile, and those of the profiles that are chosen.

use super::super::note::Note;
use super::super::words;
use super::service::Service;
use vitrine_collections::OrderBy;

/// One way to start a file.
pub(super) struct Selection<'a> {
    /// What is chosen, as words behind the file's name. Empty for what `docker compose up` starts.
    pub label: String,
    pub services: Vec<&'a Service>,
    pub notes: Vec<Note>,
}

impl Selection<'_> {
    /// The names of the services that make a difference here.
    fn relevant(&self) -> Vec<&str> {
        self.services.iter().filter(|it| it.is_relevant()).map(|it| it.name.as_str()).collect()
    }
}

/// What `docker compose up` starts with the profiles of `COMPOSE_PROFILES`, then each other profile, then all of them. Choices that start the same
/// servers are listed once.
pub(super) fn selections<'a>(services: &'a [Service], wanted: &str) -> Vec<Selection<'a>> {
    let wanted: Vec<&str> = wanted.split(',').map(str::trim).filter(|name| !name.is_empty()).collect();
    let mut profiles: Vec<&str> = Vec::new();
    for profile in services.iter().filter(|it| it.is_relevant()).flat_map(Service::profiles) {
        if !profiles.contains(&profile) && profiles.len() < super::OFFERS_MAX {
            profiles.push(profile);
        }
    }
    let mut all = vec![select(services, &wanted, String::new())];
    if !wanted.is_empty() {
        all.push(select(services, &[], " without a profile".into()));
    }
    all.extend(profiles.iter().map(|name| select(services, &[name], format!(" with the profile {name}"))));
    all.push(select(services, &["*"], " with all profiles".into()));
    let mut distinct: Vec<Selection<'a>> = Vec::new();
    for selection in all {
        if distinct.iter().all(|other| other.relevant() != selection.relevant()) {
            distinct.push(selection);
        }
    }
    // If all servers belong to profiles, they are what the file is about.
    if distinct.iter().any(|it| !it.relevant().is_empty()) {
        distinct.retain(|it| !it.relevant().is_empty());
    }
    distinct
}

fn select<'a>(all: &'a [Service], wanted: &[&str], label: String) -> Selection<'a> {
    let is_chosen = |service: &&Service| {
        let own = service.profiles();
        own.is_empty() || wanted.contains(&"*") || own.iter().any(|profile| wanted.contains(profile))
    };
    let (mut services, mut others): (Vec<&Service>, Vec<&Service>) = all.iter().partition(is_chosen);
    let (mut notes, mut at) = (Vec::new(), 0);
    while let Some(&service) = services.get(at) {
        let needs = service.needs();
        for other in others.extract_if(.., |other| needs.contains(&other.name.as_str())) {
            services.push(other);
            let (name, profile) = (&other.name, other.profiles()[0]);
            notes.extend(other.is_relevant().then(|| {
                Note::Say(format!(
                    "{} depends on {name}, so Docker does not start without the profile {profile}. Here {name} starts too.",
                    service.name
                ))
            }));
        }
        at += 1;
    }
    services.order_by_key(|service| service.number);
    others.retain(|service| service.is_server());
    if !others.is_empty() {
        let names: Vec<&str> = others.iter().map(|service| service.name.as_str()).collect();
        let mut profiles: Vec<&str> = others.iter().map(|service| service.profiles()[0]).collect();
        profiles.sort_unstable();
        profiles.dedup();
        notes.push(Note::Say(format!(
            "{} {} skipped: {} to the {} {}.",
            words::list(&names),
            if names.len() == 1 { "is" } else { "are" },
            if names.len() == 1 { "it belongs" } else { "they belong" },
            if profiles.len() == 1 { "profile" } else { "profiles" },
            words::list(&profiles)
        )));
    }
    Selection { label, services, notes }
}
