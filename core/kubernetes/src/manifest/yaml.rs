//! Converts between text and objects.

use super::fields::{items, kind};
use serde_json::Value;

/// The longest manifest, in bytes.
pub const MANIFEST_LEN_MAX: usize = 4 << 20;
/// How many values a YAML text may have with its aliases expanded.
pub const YAML_VALUES_MAX: usize = 500_000;

/// Reads the objects in YAML documents or in JSON. A list such as `kubectl get -o yaml` prints is replaced by its items.
///
/// # Errors
/// The line, and what is wrong there.
pub fn read_objects(text: &str) -> Result<Vec<Value>, String> {
    if text.len() > MANIFEST_LEN_MAX {
        let limit = MANIFEST_LEN_MAX >> 20;
        return Err(format!(
            "a manifest can have at most {limit} MiB; keep only the objects that belong to Redis"
        ));
    }
    let text = text.trim_start_matches('\u{feff}');
    let as_json = serde_json::Deserializer::from_str(text).into_iter().collect::<Result<Vec<Value>, _>>();
    let documents = as_json.or_else(|_| read_yaml(text))?;
    let objects = documents.into_iter().flat_map(|document| match document {
        Value::Array(objects) => objects,
        list if kind(&list).ends_with("List") => items(&list["items"]).to_vec(),
        object => vec![object],
    });
    Ok(objects.filter(|object| !kind(object).is_empty()).collect())
}

fn yaml_options() -> serde_saphyr::Options {
    serde_saphyr::options! {
        duplicate_keys: serde_saphyr::DuplicateKeyPolicy::LastWins,
        strict_booleans: true,
        leading_zero_numbers_as_strings: true,
        allow_numeric_underscores: false,
        non_finite_float_policy: serde_saphyr::NonFiniteFloatPolicy::AsString,
        // An anchor may be used any number of times. The size of the result is what has a limit.
        budget: serde_saphyr::budget! { enforce_alias_anchor_ratio: false, max_nodes: YAML_VALUES_MAX },
    }
}

/// Reads YAML documents of any shape.
///
/// # Errors
/// The line, and what is wrong there.
pub fn read_yaml(text: &str) -> Result<Vec<Value>, String> {
    serde_saphyr::from_str_multiple_with_options(text, yaml_options()).map_err(|error| {
        let place = error.location().map_or(String::new(), |at| format!("line {}: ", at.line()));
        let why = error.without_snippet().to_string();
        format!("{place}{}", why.lines().next().unwrap_or_default().trim_end_matches('.'))
    })
}

/// Writes objects as YAML documents.
pub fn write_objects(objects: &[Value]) -> String {
    let document = |object: &Value| {
        // JSON is YAML too, and is right for any text.
        let yaml = serde_saphyr::to_string(object).ok();
        let is_exact = |yaml: &String| read_yaml(yaml).is_ok_and(|read| read == std::slice::from_ref(object));
        yaml.filter(is_exact).unwrap_or_else(|| format!("{object:#}\n"))
    };
    objects.iter().map(document).collect::<Vec<_>>().join("---\n")
}
