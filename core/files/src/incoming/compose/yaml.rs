//! YAML as a tree: a docker-compose.yml says the same thing in several shapes, so types cannot be fixed beforehand.

use super::super::note::Problem;
use serde::de::{Deserialize, Deserializer, MapAccess, SeqAccess, Visitor};
use serde_saphyr::{Error, Tagged};
use std::fmt;
use vitrine_collections::OrdMap;
use vitrine_kubernetes::manifest::yaml_options;

/// A value. Numbers and truths are their text, since Docker makes text of them as well.
#[derive(Clone, Debug, Default, PartialEq)]
pub(in crate::incoming) enum Yaml {
    #[default]
    Null,
    Text(String),
    List(Vec<Yaml>),
    Map(Vec<(String, Yaml)>),
    /// `!override` or `!reset`: it takes the place of what it is laid over. [`Yaml::settle`] removes the mark.
    Replacing(Box<Yaml>),
}

impl Yaml {
    /// Reads a text. Its documents are laid over one another.
    ///
    /// # Errors
    /// The line and what is wrong there.
    pub fn parse(text: &str) -> Result<Yaml, Problem> {
        Ok(Yaml::documents(text)?.into_iter().reduce(|all, next| all.with(&next)).unwrap_or_default())
    }

    /// Reads the documents of a text.
    ///
    /// # Errors
    /// The line and what is wrong there.
    pub fn documents(text: &str) -> Result<Vec<Yaml>, Problem> {
        serde_saphyr::from_str_multiple_with_options(text, yaml_options(false)).map_err(|error| {
            let place = error.location().map_or(String::new(), |at| format!("Line {}: ", at.line()));
            if is_limit(&error) {
                let why = "with its anchors expanded, this file is too large or too deeply nested to open";
                return Problem::Text {
                    why: format!("{place}{why}. Drop a file with only the services that run Redis."),
                };
            }
            // Some editors indent with tabs, which YAML forbids and Docker names as the error.
            let why = error.without_snippet().to_string();
            let why = why.lines().next().unwrap_or_default().trim_end_matches('.').to_owned();
            Problem::Text { why: format!("{place}{why}. Docker cannot read this file either.") }
        })
    }

    /// About how much memory it takes, counted in values. A long text counts as several.
    pub fn size(&self) -> usize {
        1 + match self {
            Yaml::Null => 0,
            Yaml::Text(text) => text.len() / 64,
            Yaml::List(items) => items.iter().map(Yaml::size).sum(),
            Yaml::Map(entries) => entries.iter().map(|(_, value)| value.size()).sum(),
            Yaml::Replacing(value) => value.size(),
        }
    }

    /// The value under a name, to change it.
    pub fn get_mut(&mut self, name: &str) -> Option<&mut Yaml> {
        self.entries_mut().iter_mut().find(|(key, _)| key == name).map(|(_, value)| value)
    }

    /// The entries of a map, to change them.
    pub fn entries_mut(&mut self) -> &mut [(String, Yaml)] {
        match self {
            Yaml::Map(entries) => entries,
            Yaml::Replacing(value) => value.entries_mut(),
            _ => &mut [],
        }
    }

    /// The same as [`Yaml::items`], to change them.
    pub fn items_mut(&mut self) -> &mut [Yaml] {
        match self {
            Yaml::Null => &mut [],
            Yaml::List(items) => items,
            Yaml::Replacing(value) => value.items_mut(),
            other => std::slice::from_mut(other),
        }
    }

    /// Carries out `!reset` and `!override`, once nothing is laid over anything any more.
    pub fn settle(&mut self) {
        match self {
            Yaml::Replacing(value) => {
                *self = std::mem::take(value);
                self.settle();
            }
            Yaml::Map(entries) => {
                entries.retain(|(_, value)| !matches!(value, Yaml::Replacing(it) if **it == Yaml::Null));
                entries.iter_mut().for_each(|(_, value)| value.settle());
            }
            _ => {}
        }
    }

    /// What a map has under a name; nothing for anything else.
    pub fn get(&self, name: &str) -> &Yaml {
        const NULL: &Yaml = &Yaml::Null;
        match self {
            Yaml::Map(entries) => {
                entries.iter().find(|(key, _)| key == name).map_or(NULL, |(_, value)| value)
            }
            _ => NULL,
        }
    }

    /// The entries of a map.
    pub fn entries(&self) -> &[(String, Yaml)] {
        if let Yaml::Map(entries) = self { entries } else { &[] }
    }

    /// The elements of a list; one value alone is a list of one.
    pub fn items(&self) -> Vec<&Yaml> {
        match self {
            Yaml::Null => Vec::new(),
            Yaml::List(items) => items.iter().collect(),
            other => vec![other],
        }
    }

    /// A scalar's text; empty for anything else.
    pub fn text(&self) -> &str {
        if let Yaml::Text(text) = self { text } else { "" }
    }

    /// The names in a list of texts or in a map.
    pub fn names(&self) -> Vec<&str> {
        match self {
            Yaml::Map(entries) => entries.iter().map(|(name, _)| name.as_str()).collect(),
            other => other.items().iter().map(|item| item.text()).filter(|text| !text.is_empty()).collect(),
        }
    }

    /// `NAME=value` lines or a map of them. A name may stand alone.
    pub fn pairs(&self) -> Vec<(&str, Option<&str>)> {
        match self {
            Yaml::Map(entries) => entries
                .iter()
                .map(|(name, value)| (name.as_str(), (value != &Yaml::Null).then(|| value.text())))
                .collect(),
            other => {
                let lines = other.items().into_iter().map(Yaml::text);
                lines.map(|line| line.split_once('=').map_or((line, None), |it| (it.0, Some(it.1)))).collect()
            }
        }
    }

    fn into_map(self) -> Yaml {
        let entry = |(name, value): (&str, Option<&str>)| {
            (name.to_owned(), value.map_or(Yaml::Null, |value| Yaml::Text(value.to_owned())))
        };
        let Yaml::List(_) = self else { return self };
        // Of two lines with one name, the later one counts.
        let entries: OrdMap<_, _> = self.pairs().into_iter().map(entry).collect();
        Yaml::Map(entries.into_iter().collect())
    }

    /// Changes every text in it, but for the names.
    pub fn change_texts(&mut self, change: &mut dyn FnMut(&str) -> String) {
        match self {
            Yaml::Null => {}
            Yaml::Text(text) => *text = change(text),
            Yaml::Replacing(value) => value.change_texts(change),
            Yaml::List(items) => items.iter_mut().for_each(|item| item.change_texts(change)),
            Yaml::Map(entries) => entries.iter_mut().for_each(|(_, value)| value.change_texts(change)),
        }
    }

    /// This with another on top of it, as `extends` and docker-compose.override.yml lay them: maps together, lists one behind the other, and
    /// commands in place of commands.
    pub fn with(self, over: &Yaml) -> Yaml {
        match (self, over) {
            (base, Yaml::Null) => base,
            (Yaml::Replacing(base), other) if !matches!(other, Yaml::Replacing(_)) => {
                Yaml::Replacing(Box::new(base.with(other)))
            }
            (Yaml::Map(mut entries), Yaml::Map(others)) => {
                for (name, value) in others {
                    match entries.iter_mut().find(|(own, _)| own == name) {
                        Some((_, own)) if matches!(&**name, "command" | "entrypoint" | "test") => {
                            *own = value.clone()
                        }
                        Some((_, own @ Yaml::Text(_))) if name == "env_file" => {
                            let files = own.items().into_iter().chain(value.items()).cloned().collect();
                            *own = if matches!(value, Yaml::Replacing(_)) {
                                value.clone()
                            } else {
                                Yaml::List(files)
                            };
                        }
                        Some((_, own)) => *own = std::mem::take(own).with(value),
                        None => entries.push((name.clone(), value.clone())),
                    }
                }
                Yaml::Map(entries)
            }
            (Yaml::List(mut items), Yaml::List(others)) => {
                items.extend(others.iter().cloned());
                Yaml::List(items)
            }
            // The one may write variables as a list and the other as a map.
            (base @ (Yaml::List(_) | Yaml::Map(_)), other @ (Yaml::List(_) | Yaml::Map(_))) => {
                base.into_map().with(&other.clone().into_map())
            }
            (Yaml::List(mut items), Yaml::Text(_)) => {
                items.push(over.clone());
                Yaml::List(items)
            }
            (_, other) => other.clone(),
        }
    }
}

/// Whether a text was refused for its size, and not for a mistake.
fn is_limit(error: &Error) -> bool {
    match error.without_snippet() {
        Error::AliasError { error, .. } => is_limit(error),
        Error::Budget { .. }
        | Error::AliasReplayLimitExceeded { .. }
        | Error::AliasReplayStackDepthExceeded { .. } => true,
        _ => false,
    }
}

impl<'de> Deserialize<'de> for Yaml {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Yaml, D::Error> {
        from.deserialize_any(Tree)
    }
}

struct Tree;

impl<'de> Visitor<'de> for Tree {
    type Value = Yaml;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a value")
    }

    fn visit_bool<E>(self, value: bool) -> Result<Yaml, E> {
        Ok(Yaml::Text(value.to_string()))
    }

    fn visit_i64<E>(self, value: i64) -> Result<Yaml, E> {
        Ok(Yaml::Text(value.to_string()))
    }

    fn visit_u64<E>(self, value: u64) -> Result<Yaml, E> {
        Ok(Yaml::Text(value.to_string()))
    }

    fn visit_i128<E>(self, value: i128) -> Result<Yaml, E> {
        Ok(Yaml::Text(value.to_string()))
    }

    fn visit_u128<E>(self, value: u128) -> Result<Yaml, E> {
        Ok(Yaml::Text(value.to_string()))
    }

    fn visit_f64<E>(self, value: f64) -> Result<Yaml, E> {
        Ok(Yaml::Text(value.to_string()))
    }

    fn visit_str<E>(self, value: &str) -> Result<Yaml, E> {
        Ok(Yaml::Text(value.to_owned()))
    }

    fn visit_unit<E>(self) -> Result<Yaml, E> {
        Ok(Yaml::Null)
    }

    fn visit_none<E>(self) -> Result<Yaml, E> {
        Ok(Yaml::Null)
    }

    fn visit_some<D: Deserializer<'de>>(self, from: D) -> Result<Yaml, D::Error> {
        Yaml::deserialize(from)
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut from: A) -> Result<Yaml, A::Error> {
        let mut items = Vec::new();
        while let Some(item) = from.next_element()? {
            items.push(item);
        }
        Ok(Yaml::List(items))
    }

    fn visit_map<A: MapAccess<'de>>(self, mut from: A) -> Result<Yaml, A::Error> {
        let mut entries = Vec::new();
        while let Some((name, Tagged(value, tag))) = from.next_entry::<Yaml, Tagged<Yaml>>()? {
            let value = match tag.as_deref() {
                Some("!reset") => Yaml::Replacing(Box::default()),
                Some("!override") => Yaml::Replacing(Box::new(value)),
                _ => value,
            };
            entries.push((name.text().to_owned(), value));
        }
        Ok(Yaml::Map(entries))
    }
}
