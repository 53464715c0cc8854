//! Turns the values of `--fault` into a schedule file, so that both have one parser.

/// Returns a schedule that has each fault on its own line.
pub(super) fn to_schedule(faults: &[String]) -> String {
    let tables: Vec<String> = faults.iter().map(|fault| to_table(fault)).collect();
    format!("fault = [{}]", tables.join(",\n"))
}

/// Validates one value.
pub(super) fn parse(text: &str) -> Result<String, String> {
    if !text.contains('=') {
        return Err("expected a timed fault such as `isolate=n1,at=2s,for=3s`; for random faults, use --nemesis".into());
    }
    if to_table(text.trim()).parse::<toml::Value>().is_err() {
        return Err("expected each key once, as in `isolate=n1,at=2s,for=3s`; a list of hosts is `[n1,n2]`".into());
    }
    Ok(text.trim().replace(['\n', '\r'], " "))
}

/// Converts `isolate=n1 at=2s` to a TOML table. A shell removes quotes, so the quotes and the commas are optional.
fn to_table(fault: &str) -> String {
    let fields = fault.strip_prefix('{').and_then(|rest| rest.strip_suffix('}')).unwrap_or(fault);
    let tokens = tokenize(fields);

    let mut table = String::from("{");
    for (index, &token) in tokens.iter().enumerate() {
        let is_key = tokens.get(index + 1) == Some(&"=");
        if is_key && !table.ends_with(['{', ',']) {
            table.push(',');
        }

        let is_literal = token.starts_with(PUNCTUATION) || token.parse::<toml::Value>().is_ok();
        if is_key || is_literal {
            table.push_str(token);
        } else {
            table.push_str(&toml::Value::from(token).to_string());
        }
        if !token.starts_with(PUNCTUATION) {
            table.push(' ');
        }
    }
    table + "}"
}

const PUNCTUATION: [char; 6] = ['=', ',', '[', ']', '{', '}'];

/// Splits `text` into punctuation, quoted strings and bare words.
fn tokenize(text: &str) -> Vec<&str> {
    let mut tokens = Vec::new();
    let mut rest = text.trim_start();
    while let Some(first) = rest.chars().next() {
        let length = match first {
            '"' | '\'' => rest[1..].find(first).map(|end| end + 2),
            _ if PUNCTUATION.contains(&first) => Some(1),
            _ => rest.find(|character: char| character.is_whitespace() || PUNCTUATION.contains(&character)),
        };
        let (token, remainder) = rest.split_at(length.unwrap_or(rest.len()));
        tokens.push(token);
        rest = remainder.trim_start();
    }
    tokens
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn quotes_and_commas_are_optional() {
        let full = r#"{ cut = [["n1"], ["n2", "n3"]], at = "2s", mid_sync = true, clock = { jump = -5 } }"#;
        for short in [
            full,
            "cut=[[n1],[n2,n3]],at=2s,mid_sync=true,clock={jump=-5}",
            "cut=[[n1],['n2', n3]] at = 2s mid_sync=true clock={jump=-5}",
        ] {
            assert_eq!(to_table(short).parse::<toml::Value>().unwrap(), full.parse().unwrap(), "{short}");
        }
    }
}
