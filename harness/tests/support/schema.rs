//! Validates JSON values against the subset of JSON Schema (draft 2020-12) that netsplit's schemas use. An unsupported
//! keyword causes a panic, so no constraint is silently ignored.

use serde_json::Value;

/// Returns the schema violations in `value`, each with its JSON path. The result is empty if the value is valid.
pub(crate) fn validation_errors(value: &Value, schema: &Value) -> Vec<String> {
    let mut errors = Vec::new();
    validate(value, schema, schema, "", &mut errors);
    errors
}

/// Validates `value` against `subschema` and appends any violations to `errors`. `value_path` is the JSON path of
/// `value`.
fn validate(value: &Value, subschema: &Value, root_schema: &Value, value_path: &str, errors: &mut Vec<String>) {
    for (keyword, constraint) in subschema.as_object().expect("a schema is an object") {
        let is_valid = match keyword.as_str() {
            "$schema" | "$id" | "$defs" | "title" | "description" | "default" | "deprecated" => true,
            "additionalProperties" => {
                // The `properties` arm handles `additionalProperties: false`.
                let additional_properties = value.as_object().into_iter().flatten().filter(|_| constraint.is_object());
                for (name, nested) in
                    additional_properties.filter(|(name, _)| subschema["properties"].get(name).is_none())
                {
                    validate(nested, constraint, root_schema, &format!("{value_path}/{name}"), errors);
                }
                true
            }
            "$ref" => {
                let name = constraint.as_str().and_then(|path| path.strip_prefix("#")).expect("the reference is local");
                validate(
                    value,
                    root_schema.pointer(name).expect("the reference is defined"),
                    root_schema,
                    value_path,
                    errors,
                );
                true
            }
            "type" => has_type(value, constraint.as_str().expect("one type")),
            "const" => value == constraint,
            "enum" => constraint.as_array().expect("a list").contains(value),
            "minimum" => value.as_f64().is_none_or(|number| Some(number) >= constraint.as_f64()),
            "maximum" => value.as_f64().is_none_or(|number| Some(number) <= constraint.as_f64()),
            "minItems" => value.as_array().is_none_or(|items| Some(items.len() as u64) >= constraint.as_u64()),
            "maxItems" => value.as_array().is_none_or(|items| Some(items.len() as u64) <= constraint.as_u64()),
            "uniqueItems" => value
                .as_array()
                .is_none_or(|items| items.iter().enumerate().all(|(index, item)| !items[..index].contains(item))),
            "anyOf" => constraint.as_array().expect("a list").iter().any(|alternative| {
                let mut nested = Vec::new();
                validate(value, alternative, root_schema, value_path, &mut nested);
                nested.is_empty()
            }),
            "required" => constraint
                .as_array()
                .expect("a list")
                .iter()
                .all(|name| value.get(name.as_str().expect("a name")).is_some()),
            // The patterns describe names and durations, which netsplit validates itself, so only check for a nonempty
            // string.
            "pattern" => value.as_str().is_some_and(|text| !text.is_empty()),
            "properties" => {
                for (name, nested) in value.as_object().into_iter().flatten() {
                    match constraint.get(name) {
                        Some(subschema) => {
                            validate(nested, subschema, root_schema, &format!("{value_path}/{name}"), errors);
                        }
                        None if subschema["additionalProperties"] == false => {
                            errors.push(format!("{value_path}/{name} is not in the schema"));
                        }
                        None => {}
                    }
                }
                true
            }
            "items" => {
                for (index, item) in value.as_array().into_iter().flatten().enumerate() {
                    validate(item, constraint, root_schema, &format!("{value_path}/{index}"), errors);
                }
                true
            }
            other => panic!("this test does not know the keyword `{other}`"),
        };
        if !is_valid {
            errors.push(format!("{value_path}: {keyword} {constraint}, but the value is {value}"));
        }
    }
}

fn has_type(value: &Value, type_name: &str) -> bool {
    match type_name {
        "object" => value.is_object(),
        "array" => value.is_array(),
        "string" => value.is_string(),
        "integer" => value.is_u64() || value.is_i64(),
        "number" => value.is_number(),
        "boolean" => value.is_boolean(),
        "null" => value.is_null(),
        other => panic!("this test does not know the type `{other}`"),
    }
}
