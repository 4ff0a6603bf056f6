//! Reaches into a parsed YAML object to edit it, and creates the fields that are missing on the way.

use serde_json::json;
use vitrine_kubernetes::manifest::Value;

/// Returns the field at a dotted path such as `spec.replicas`. Each parent that is not an object is replaced
/// by an empty one, because indexing would panic.
pub fn field<'a>(value: &'a mut Value, path: &str) -> &'a mut Value {
    path.split('.').fold(value, |value, key| {
        if !value.is_object() {
            *value = json!({});
        }
        &mut value[key]
    })
}

/// Returns the array at a dotted path such as `spec.volumes`, and creates it if needed.
pub fn list<'a>(value: &'a mut Value, path: &str) -> &'a mut Vec<Value> {
    let value = field(value, path);
    if !value.is_array() {
        *value = json!([]);
    }
    value.as_array_mut().expect("it has just become an array")
}
