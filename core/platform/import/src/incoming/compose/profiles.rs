//! Which services start: those without a profile, and those of the profiles that are chosen.

use super::super::note::Note;
use super::dependencies;
use super::service::Service;
use super::yaml::Yaml;
use crate::words;
use vitrine_collections::OrderBy;

/// The maximum number of offers for one project.
pub(super) const OFFERS_MAX: usize = 24;

/// The services that one choice of profiles starts.
pub(super) struct Selection<'a> {
    /// A suffix for the file's name, such as " with the profile cache". Empty for the default choice.
    pub label: String,
    pub services: Vec<&'a Service>,
    pub notes: Vec<Note>,
    pub profiles: Vec<String>,
    /// A service of another profile is required. Compose rejects that, and here it starts too.
    lacks_profile: bool,
}

impl Selection<'_> {
    /// Returns the names of its services that are related to Redis.
    fn relevant(&self) -> Vec<&str> {
        self.services.iter().filter(|it| it.is_relevant()).map(|it| it.name.as_str()).collect()
    }
}

/// Returns the selections to offer: first for `wanted`, which comes from `COMPOSE_PROFILES`, then for no
/// profile, each profile with those that it requires, and all profiles. Choices that start the same servers are
/// listed once.
pub(super) fn selections<'a>(services: &'a [Service], wanted: &[&str]) -> Vec<Selection<'a>> {
    let mut profiles: Vec<&str> = Vec::new();
    for profile in services.iter().filter(|it| it.is_relevant()).flat_map(Service::profiles) {
        if !profiles.contains(&profile) && profiles.len() < OFFERS_MAX {
            profiles.push(profile);
        }
    }

    let mut all = vec![select(services, wanted, String::new())];
    if !wanted.is_empty() {
        all.push(select(services, &[], " without a profile".into()));
    }
    all.extend(profiles.iter().map(|name| select_with_required(services, name)));
    all.push(select(services, &["*"], " with all profiles".into()));

    let mut distinct: Vec<Selection<'a>> = Vec::new();
    for selection in all {
        if distinct.iter().all(|other| {
            other.relevant() != selection.relevant() || other.lacks_profile && !selection.lacks_profile
        }) {
            distinct.push(selection);
        }
    }

    // If all servers belong to profiles, drop the selections that start none.
    if distinct.iter().any(|it| !it.relevant().is_empty()) {
        distinct.retain(|it| !it.relevant().is_empty());
    }
    distinct
}

/// Returns what starts with a profile and those of its dependencies. Compose rejects the profile without them, so
/// nobody uses it alone.
fn select_with_required<'a>(services: &'a [Service], profile: &'a str) -> Selection<'a> {
    let mut wanted = vec![profile];
    loop {
        let noun = if wanted.len() == 1 { "profile" } else { "profiles" };
        let selection = select(services, &wanted, format!(" with the {noun} {}", words::list(&wanted)));
        let inactive = selection.services.iter().find(|it| !is_active(&it.yaml, &selection.profiles));
        match inactive.and_then(|&service| service.profiles().first().copied()) {
            Some(required) if wanted.len() < OFFERS_MAX => wanted.push(required),
            _ => return selection,
        }
    }
}

/// Returns whether these profiles enable a service.
pub(super) fn is_active(service: &Yaml, profiles: &[String]) -> bool {
    let own = service.get("profiles").names();
    own.is_empty() || profiles.iter().any(|it| it == "*" || own.contains(&it.as_str()))
}

/// Returns what starts with these profiles.
pub(super) fn select<'a>(all: &'a [Service], wanted: &[&str], label: String) -> Selection<'a> {
    let profiles: Vec<String> = wanted.iter().map(|&name| name.into()).collect();
    let (mut services, mut others): (Vec<&Service>, Vec<&Service>) =
        all.iter().partition(|it| is_active(&it.yaml, &profiles));
    let mut notes = Vec::new();

    // Add the required dependencies, transitively, even if their profile is not active.
    let mut at = 0;
    let active = services.len();
    while let Some(&service) = services.get(at) {
        let needs = dependencies::of(&service.yaml);
        services.extend(others.extract_if(.., |other| needs.contains(&(other.name.as_str(), true))));
        at += 1;
    }
    services.order_by_key(|service| service.number);

    others.retain(|service| service.has_server_image());
    if !others.is_empty() {
        let names: Vec<&str> = others.iter().map(|service| service.name.as_str()).collect();
        let mut profiles: Vec<&str> = others.iter().map(|service| service.profiles()[0]).collect();
        profiles.order();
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
    Selection { label, lacks_profile: services.len() > active, services, notes, profiles }
}
