//! The subset of Go's templates that scripts pass to Docker's `--format`: fields, `range`, `index`, `json`
//! and `println`.
//!
//! For example, `{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}` prints a container's addresses.

use serde_json::Value;

/// The key of an entry whose real key is unknown. Any key selects it.
pub const ANY_KEY: &str = "*";
/// The maximum length of a template. It bounds the recursion, and the output of nested ranges.
const LEN_MAX: usize = 500;

/// The output of templates.
#[derive(Default)]
pub struct Rendered {
    /// The output so far.
    pub text: String,
    /// It shows a whole object, and Docker's objects have more fields than ours.
    pub is_approximate: bool,
}

impl Rendered {
    /// Appends a template's output. Returns `None` if it uses an unsupported action, or a field that the object
    /// lacks.
    pub(super) fn append(&mut self, template: &str, object: &Value) -> Option<()> {
        let mut rest = Some(template).filter(|it| it.len() <= LEN_MAX)?;
        while let Some((text, after)) = rest.split_once("{{") {
            let (action, after) = after.split_once("}}")?;
            let action = action.trim();
            self.text += text;
            rest = after;

            if let Some(operand) = action.strip_prefix("range") {
                let (body, after) = split_at_end(rest)?;
                let items: Vec<&Value> = match evaluate(operand, object)? {
                    Value::Object(fields) => fields.values().collect(),
                    other => other.as_array()?.iter().collect(),
                };
                self.is_approximate |= !items.iter().all(|item| item.is_object());
                items.into_iter().try_for_each(|item| self.append(body, item))?;
                rest = after;
            } else if matches!(action, "println" | r#""\n""#) {
                self.text.push('\n');
            } else {
                let json = action.strip_prefix("json ");
                let value = evaluate(json.unwrap_or(action), object)?;
                self.is_approximate |= value.is_object() || value.is_array();
                self.text +=
                    &value.as_str().filter(|_| json.is_none()).map_or(value.to_string(), String::from);
            }
        }
        self.text += rest;
        Some(())
    }
}

/// Splits the text after a `range` into its body and what follows its `end`.
fn split_at_end(text: &str) -> Option<(&str, &str)> {
    let mut depth = 0;
    for (at, _) in text.match_indices("{{") {
        let (action, after) = text[at + 2..].split_once("}}")?;
        match action.trim() {
            "end" if depth == 0 => return Some((&text[..at], after)),
            "end" => depth -= 1,
            action if action.starts_with("range") => depth += 1,
            _ => {}
        }
    }
    None
}

/// Evaluates a path such as `.State.Pid`, an `index` expression, or one in parentheses with a path after it.
fn evaluate<'a>(expression: &str, object: &'a Value) -> Option<&'a Value> {
    let expression = expression.trim();
    if let Some(rest) = expression.strip_prefix('(') {
        let (inner, fields) = rest.rsplit_once(')')?;
        return evaluate(&format!(".{fields}"), evaluate(inner, object)?);
    }
    if let Some(rest) = expression.strip_prefix("index ") {
        let (collection, key) = rest.rsplit_once(' ')?;
        let collection = evaluate(collection, object)?;
        return field(collection, key.trim_matches('"'))
            .or_else(|| collection.get(key.parse::<usize>().ok()?));
    }
    let mut names = expression.strip_prefix('.')?.split('.').filter(|name| !name.is_empty());
    names.try_fold(object, field)
}

fn field<'a>(object: &'a Value, name: &str) -> Option<&'a Value> {
    // The field `Id` of the JSON is `ID` in Docker's Go types, and templates accept both.
    object.get(name).or_else(|| object.get(if name == "ID" { "Id" } else { ANY_KEY }))
}
