//! Checks the layering of the workspace: the dependencies between its crates, and the imports inside each crate.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

/// Maps each top-level module in `src` to the other top-level modules that it imports.
type ImportGraph = BTreeMap<String, BTreeSet<String>>;

fn list_files_recursively(dir: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(dir).expect("the source is here").map(|entry| entry.expect("it can be read").path());
    entries.flat_map(|path| if path.is_dir() { list_files_recursively(&path) } else { vec![path] }).collect()
}

/// Returns the names that follow `prefix` in a source file, ignoring comments and tests.
fn imported_modules(source: &str, prefix: &str) -> BTreeSet<String> {
    let non_test_code = source.split("#[cfg(test)]\nmod tests {").next().unwrap_or_default();
    let code: String = non_test_code
        .lines()
        .map(str::trim)
        .filter(|line| !line.starts_with("//"))
        .flat_map(|line| [line, " "])
        .collect();
    let import_paths = code.split(prefix).skip(1).flat_map(grouped_paths);
    let leading_identifier =
        |text: &str| text.chars().take_while(|c| c.is_ascii_alphanumeric() || *c == '_').collect::<String>();
    import_paths.map(leading_identifier).filter(|leading_identifier| !leading_identifier.is_empty()).collect()
}

/// Returns the paths in the group that `text` starts with, as in `{a::{b, c}, d}`, or else `text` itself.
fn grouped_paths(text: &str) -> Vec<&str> {
    let Some(group) = text.strip_prefix('{') else { return vec![text] };
    let (mut paths, mut depth) = (vec![group.trim_start()], 1);
    for (position, character) in group.char_indices() {
        match character {
            '{' => depth += 1,
            '}' if depth == 1 => break,
            '}' => depth -= 1,
            ',' if depth == 1 => paths.push(group[position + 1..].trim_start()),
            _ => {}
        }
    }
    paths
}

#[test]
fn grouped_imports_are_found() {
    let modules = imported_modules("use crate::{\n    a::{b, c},\n    d,\n};\nuse crate::e::{f, g};", "crate::");
    assert_eq!(Vec::from_iter(modules), ["a", "d", "e"]);
}

/// Returns whether the parent module declares the file at `path` with `#[cfg(test)]`.
fn is_test_submodule(path: &Path) -> bool {
    let dir = path.parent().expect("a file is in a directory");
    let declaration = format!("mod {};", path.file_stem().expect("a file has a name").display());
    let parent_source = fs::read_to_string(dir.join("mod.rs")).unwrap_or_default();
    let mut test_items = parent_source.split("#[cfg(test)]\n").skip(1).filter_map(|item| item.lines().next());
    test_items.any(|item| item.ends_with(&declaration))
}

/// Returns the imports of the crate in `directory`, which is relative to `harness/`.
fn import_graph(directory: &str) -> ImportGraph {
    module_import_graph(&format!("{directory}/src"), "crate::")
}

/// Returns the imports among the children of the module in `directory`, whose path is `prefix`.
fn module_import_graph(directory: &str, prefix: &str) -> ImportGraph {
    let src_dir = Path::new(env!("CARGO_MANIFEST_DIR")).join(directory);
    let mut imports = ImportGraph::new();
    for path in list_files_recursively(&src_dir)
        .into_iter()
        .filter(|path| path.extension().is_some_and(|extension| extension == "rs"))
    {
        let relative_path =
            path.strip_prefix(&src_dir).expect("it is below").to_string_lossy().replace(".rs", "").replace('\\', "/");
        let is_test = relative_path.split('/').any(|part| part == "tests") || is_test_submodule(&path);
        let top_module = relative_path.split('/').next().expect("a path has a part").to_owned();
        if !is_test && !["lib", "main", "mod"].contains(&top_module.as_str()) {
            let text = fs::read_to_string(&path).expect("source is text");
            imports.entry(top_module).or_default().extend(imported_modules(&text, prefix));
        }
    }
    for (top_module, imported) in &mut imports {
        imported.remove(top_module);
    }
    imports
}

/// Like [`import_graph`], but replaces each name that the crate's root re-exports with the module that it comes from.
fn resolved_import_graph(directory: &str) -> ImportGraph {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join(directory).join("src/lib.rs");
    let root_source = fs::read_to_string(path).expect("the crate is a library");
    let mut modules_by_name = BTreeMap::new();
    for item in root_source.split("\npub use ").skip(1) {
        let (import, _) = item.split_once(';').expect("an import ends with a semicolon");
        let (module, names) = import.split_once("::").expect("a re-export names its module");
        let names = names.split(|character: char| !character.is_ascii_alphanumeric() && character != '_');
        modules_by_name.extend(names.map(|name| (name, module)));
    }

    let mut imports = import_graph(directory);
    for (top_module, imported) in &mut imports {
        let modules = imported.iter().map(|name| modules_by_name.get(name.as_str()).copied().unwrap_or(name));
        *imported = modules.filter(|module| module != top_module).map(str::to_owned).collect();
    }
    imports
}

/// Asserts that `stages` lists every module of `imports`, and that no module uses a later module.
fn assert_one_way_order(imports: &ImportGraph, stages: &[&str]) {
    assert_eq!(imports.keys().map(String::as_str).collect::<BTreeSet<_>>(), stages.iter().copied().collect());

    for (index, stage) in stages.iter().enumerate() {
        for later_stage in &stages[index..] {
            assert!(!imports[*stage].contains(*later_stage), "`{stage}` must not use `{later_stage}`");
        }
    }
}

/// Returns the netsplit crates that the crate in `directory` depends on outside its tests, without their common prefix.
fn netsplit_dependencies(directory: &str) -> BTreeSet<String> {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join(directory).join("Cargo.toml");
    let manifest = fs::read_to_string(path).expect("the crate has a manifest");
    let manifest: toml::Table = manifest.parse().expect("the manifest is valid TOML");
    let names = manifest["dependencies"].as_table().expect("the dependencies are a table").keys();
    names.filter_map(|name| name.strip_prefix("netsplit")).map(|name| name.trim_start_matches('-').to_owned()).collect()
}

#[test]
fn each_crate_depends_only_on_the_layers_below_it() {
    const FOUNDATION_CRATES: [&str; 4] = ["checker", "runtime", "nemesis", "workloads"];
    let layers: [(&str, &[&str]); 8] = [
        ("../nemesis", &[]),
        ("../workloads", &[]),
        ("core", &[]),
        ("programs", &["core", "processes"]),
        ("testing", &["core", "programs"]),
        ("campaign", &["core", "programs"]),
        ("compare", &["core", "programs", "campaign", "systems"]),
        ("learn", &["core", "programs", "campaign", "systems", "compare"]),
    ];
    for (directory, allowed_dependencies) in layers {
        let dependencies = netsplit_dependencies(directory);
        assert!(dependencies.contains("runtime"), "{directory}: {dependencies:?}");
        for name in dependencies.iter().map(String::as_str) {
            assert!(
                FOUNDATION_CRATES.contains(&name) || allowed_dependencies.contains(&name),
                "`{directory}` must not depend on `{name}`"
            );
        }
    }
}

#[test]
fn the_code_under_test_and_the_checker_know_nothing_of_the_harness() {
    let layers: [(&str, &[&str]); 4] = [
        ("../checker", &[]),
        ("../systems", &["runtime"]),
        ("../systems/runtime", &[]),
        ("../systems/processes", &["runtime"]),
    ];
    for (directory, dependencies) in layers {
        assert_eq!(Vec::from_iter(netsplit_dependencies(directory)), dependencies, "{directory}");
    }
}

#[test]
fn each_stage_of_a_comparison_uses_only_earlier_stages() {
    const STAGES: [&str; 9] =
        ["statistics", "inputs", "plans", "metrics", "table", "experiment", "wording", "study", "side_by_side"];
    let mut imports = import_graph("compare");
    imports.remove("bugs");
    assert_one_way_order(&imports, &STAGES);
}

#[test]
fn each_stage_of_a_campaign_uses_only_earlier_stages() {
    let shared = ["counterexamples", "jobs", "statistics", "sweep_error"];
    let stages = ["specification", "execution", "findings", "output"];
    let drivers = ["event", "finalize", "narrowing", "run", "merge", "exercises"];
    let imports = import_graph("campaign");
    assert!(imports["output"].contains("findings"), "{imports:?}");

    assert_one_way_order(&imports, &[&shared[..], &stages, &drivers].concat());
}

#[test]
fn each_module_of_the_core_uses_only_earlier_modules() {
    let helpers = [
        "date",
        "suggestions",
        "untrusted",
        "commits",
        "fuzz",
        "notice",
        "optional_step",
        "output_dir",
        "real_duration",
        "text",
    ];
    let data = ["model", "system_name", "recording", "deployment"];
    let systems = ["builtin", "hooks", "variant", "design", "registry", "settings"];
    let stages =
        ["plan", "selection", "rerun_command", "simulate", "judge", "pause", "trial", "capsule", "report", "run_files"];
    let drivers = ["pipeline", "exhaustive", "shrink", "regressions"];
    let mut imports = import_graph("core");
    assert!(imports["plan"].contains("deployment"), "{imports:?}");
    // A deployment has a part for every stage, so its interface names them all.
    imports.insert("deployment".to_owned(), BTreeSet::new());

    assert_one_way_order(&imports, &[&helpers[..], &data, &systems, &stages, &drivers].concat());
}

#[test]
fn each_module_of_the_checker_uses_only_earlier_modules() {
    let helpers = ["macros", "collect_map", "escape", "hash", "sort"];
    let histories = ["history", "excerpt", "vocabulary", "lint", "data"];
    let files = ["records", "reading", "formats"];
    let interface = ["finding", "verdict", "limits", "engine", "checker"];
    let anomalies = ["lost_writes", "stale_reads", "double_claims"];
    let checkers = ["specification", "models", "linearizable", "txn", "registers", "objects"];
    let drivers = ["facts", "divergence", "judge"];
    let order = [&helpers[..], &histories, &files, &interface, &anomalies, &checkers, &drivers].concat();

    let imports = resolved_import_graph("../checker");
    assert!(imports["limits"].contains("verdict"), "`crate::Cause` comes from `verdict`: {imports:?}");
    let unresolved: Vec<&String> = imports.values().flatten().filter(|name| !imports.contains_key(*name)).collect();
    assert!(unresolved.is_empty(), "these imports name no module: {unresolved:?}");

    assert_one_way_order(&imports, &order);
}

#[test]
fn module_imports_have_no_cycles() {
    let facade_imports = import_graph(".");
    assert!(facade_imports["cli"].contains("serve"), "{facade_imports:?}");
    for mut remaining_modules in [
        facade_imports,
        import_graph("programs"),
        import_graph("compare"),
        import_graph("learn"),
        import_graph("testing"),
    ] {
        // Repeatedly remove the modules that import no remaining module. If none can be removed, there is a cycle.
        while !remaining_modules.is_empty() {
            let is_leaf =
                |imported: &BTreeSet<String>| !imported.iter().any(|name| remaining_modules.contains_key(name));
            let leaves: Vec<String> = remaining_modules
                .iter()
                .filter(|(_, imported)| is_leaf(imported))
                .map(|(module, _)| module.clone())
                .collect();
            assert!(!leaves.is_empty(), "these import one another in a circle: {remaining_modules:?}");
            remaining_modules.retain(|module, _| !leaves.contains(module));
        }
    }
}

#[test]
fn each_layer_of_a_report_uses_only_the_layers_before_it() {
    let imports = module_import_graph("core/src/report", "crate::report::");
    assert!(imports["rendering"].contains("sentences") && imports["sentences"].contains("facts"), "{imports:?}");

    // The module's root re-exports these parts of the later layers.
    let sentences = ["sentences", "formatting", "format_count", "assessment_text"];
    let rendering = ["rendering", "layout", "table", "escaped_for_markdown"];
    for (layer, later_parts) in [("facts", [sentences, rendering].concat()), ("sentences", rendering.to_vec())] {
        for part in later_parts {
            assert!(!imports[layer].contains(part), "`{layer}` must not import `{part}`");
        }
    }
}

#[test]
fn generic_code_does_not_import_the_maelstrom_module() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let cli_dir = root.join("src/cli");
    for directory in [
        "src",
        "core/src",
        "programs/src/diagnosis",
        "programs/src/plan",
        "programs/src/regressions",
        "programs/src/report",
        "programs/src/secrets",
        "programs/src/shrink",
        "programs/src/simulate",
        "testing/src",
        "campaign/src",
        "compare/src",
        "learn/src",
    ] {
        for path in list_files_recursively(&root.join(directory)) {
            let is_exempt = path.starts_with(&cli_dir);
            let is_test = path.strip_prefix(root).is_ok_and(|path| path.iter().any(|part| part == "tests"));
            if !is_exempt && !is_test && path.extension().is_some_and(|extension| extension == "rs") {
                let source = fs::read_to_string(&path).expect("source is text");
                let non_test_code = source.split("#[cfg(test)]\nmod tests {").next().unwrap_or_default();
                let path = path.display();
                assert!(
                    !non_test_code.contains("::maelstrom"),
                    "{path} imports `maelstrom`; use a `NodeKind` method instead"
                );
            }
        }
    }
}

#[test]
fn the_reader_of_compose_files_knows_nothing_else_of_netsplit() {
    assert_eq!(import_graph("programs")["compose"], BTreeSet::new());
}

#[test]
fn the_core_does_not_name_the_engine_or_compose() {
    let core_dir = Path::new(env!("CARGO_MANIFEST_DIR")).join("core/src");
    // A capsule has the revision of the simulator, which includes the engine.
    // The page layout uses a trait of base64 with this name.
    let exempt_files = ["layout/mod.rs", "capsule/migration.rs", "capsule/mod.rs", "capsule/provenance.rs"];

    for path in list_files_recursively(&core_dir) {
        let source = fs::read_to_string(&path).expect("source is text").to_lowercase();
        let code = source.split("#[cfg(test)]\nmod tests {").next().unwrap_or_default();
        let word = ["engine", "ptrace", "gdb", "compose", "docker"].into_iter().find(|word| code.contains(word));
        assert!(word.is_none() || exempt_files.iter().any(|file| path.ends_with(file)), "{}: {word:?}", path.display());
    }
}

#[test]
fn only_netsplit_testing_can_omit_the_engine_compose_and_database_protocols() {
    let list_packages = |package: &str, features: &str| {
        let mut cargo = Command::new(env!("CARGO"));
        cargo.args(["tree", "--frozen", "--edges=normal,build", "--prefix=none", "--no-default-features"]);
        let output = cargo.args(["--package", package, "--features", features]).output().expect("Cargo starts");
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        String::from_utf8_lossy(&output.stdout).into_owned()
    };

    let light = list_packages("netsplit-testing", "");
    for (package, features) in [("netsplit", ""), ("netsplit-testing", "programs")] {
        let full = list_packages(package, features);
        for name in ["netsplit-processes ", "netsplit-programs ", "yaml-rust2 ", "postgres-protocol "] {
            assert!(full.contains(name) && !light.contains(name), "{package} with `{features}`: {name}");
        }
    }
    assert!(!light.contains("iced-x86 "));
}
