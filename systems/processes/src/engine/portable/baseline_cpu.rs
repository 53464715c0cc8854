//! Makes the common runtimes and libraries use the same CPU features on every host.
//!
//! Code that detects a feature takes another path, and the difference can be visible. For example, Go hashes map keys
//! with AES if the CPU has it, which changes the iteration order. The `cpuid` instruction cannot be intercepted on many
//! hosts, so the engine uses the switches of the runtimes instead. They select at most x86-64-v2 (SSE4.2). The CPU
//! still executes every instruction, so programs that were compiled for a newer CPU keep working.

/// An environment variable that restricts the CPU features.
struct Variable {
    name: &'static str,
    value: &'static str,
    /// The separator of a list in which later items take precedence, or `None` if the value is not a list.
    separator: Option<u8>,
}

const VARIABLES: [Variable; 3] = [
    // Naming single features would print a warning in programs that were compiled to require them.
    Variable { name: "GODEBUG", value: "cpu.all=off", separator: Some(b',') },
    // Versions before 2.33 need the suffix `_Usable`. XSAVE stays on, because lazy binding must preserve all registers.
    Variable {
        name: "GLIBC_TUNABLES",
        value: "glibc.cpu.hwcaps=-AVX,-AVX2,-AVX512F,-AVX512CD,-AVX512BW,-AVX512DQ,-AVX512VL,-FMA,-FMA4,-BMI1,-BMI2,\
                -LZCNT,-MOVBE,-ERMS,-RTM,-AVX_Fast_Unaligned_Load,-AVX_Usable,-AVX2_Usable,-AVX512F_Usable,-FMA_Usable",
        separator: Some(b':'),
    },
    // This clears the vendor bits, PCLMULQDQ, XOP, FMA, MOVBE, AES, AVX, F16C, RDRAND and all extended features.
    Variable { name: "OPENSSL_ia32cap", value: "~0x7240180250100000:0", separator: None },
];

/// The JVM's flags, each with the name by which a user would set it. `JAVA_TOOL_OPTIONS` is unsuitable, because it
/// makes the JVM print a line that breaks scripts that parse `java -version`.
const JVM_FLAGS: [(&str, &str); 4] =
    [("UseAVX", "-XX:UseAVX=0"), ("UseAES", "-XX:-UseAES"), ("UseSHA", "-XX:-UseSHA"), ("UseCLMUL", "-XX:-UseCLMUL")];

/// Returns the `NAME=value` entries to set in a program's environment. Each entry comes with the index of the entry
/// that it replaces, if any. The program's own settings take precedence.
pub(super) fn environment_changes(environment: &[&[u8]]) -> Vec<(Option<usize>, Vec<u8>)> {
    let mut changes = Vec::new();
    for Variable { name, value, separator } in VARIABLES {
        let entry = format!("{name}={value}").into_bytes();
        let prefix = &entry[..=name.len()];
        let Some(index) = environment.iter().position(|existing| existing.starts_with(prefix)) else {
            changes.push((None, entry));
            continue;
        };
        let own_value = &environment[index][prefix.len()..];
        if let Some(separator) = separator.filter(|_| !contains(own_value, value)) {
            changes.push((Some(index), [&entry[..], &[separator], own_value].concat()));
        }
    }
    changes
}

/// Returns the arguments to insert after a program's name. A flag that the arguments or the environment already mention
/// is omitted.
pub(super) fn extra_arguments(arguments: &[&[u8]], environment: &[&[u8]]) -> Vec<&'static str> {
    if !arguments.first().is_some_and(|program| *program == b"java" || program.ends_with(b"/java")) {
        return Vec::new();
    }
    let is_mentioned = |name| arguments.iter().chain(environment).any(|text| contains(text, name));
    JVM_FLAGS.into_iter().filter(|(name, _)| !is_mentioned(name)).map(|(_, flag)| flag).collect()
}

fn contains(text: &[u8], part: &str) -> bool {
    text.windows(part.len()).any(|window| window == part.as_bytes())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_programs_own_settings_take_precedence() {
        let changes = environment_changes(&[b"OPENSSL_ia32cap=~0x1", b"GODEBUG=cpu.aes=on"]);
        assert_eq!(changes[0], (Some(1), b"GODEBUG=cpu.all=off,cpu.aes=on".to_vec()));
        assert_eq!((changes.len(), changes[1].0), (2, None));
        let flags = extra_arguments(&[b"/usr/bin/java", b"-XX:+UseAES"], &[b"JAVA_TOOL_OPTIONS=-XX:UseAVX=2"]);
        assert_eq!(flags, ["-XX:-UseSHA", "-XX:-UseCLMUL"]);
        assert_eq!(extra_arguments(&[b"/bin/sh", b"/shims/java"], &[]), [""; 0]);
    }

    #[test]
    fn an_inherited_environment_does_not_grow() {
        let entries: Vec<Vec<u8>> = environment_changes(&[]).into_iter().map(|(_, entry)| entry).collect();
        assert_eq!(environment_changes(&entries.iter().map(Vec::as_slice).collect::<Vec<_>>()), []);
    }
}
