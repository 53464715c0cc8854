//! Tests the terminal format of a report.

use crate::report::TerminalOptions;
use crate::report::tests::invalid_run;

#[test]
fn terminal_output_fits_the_width_and_uses_color_only_if_enabled() {
    let sample = invalid_run("http://a");
    let find_overlong_line = |text: &str, width: usize| {
        text.lines()
            .filter(|line| !line.trim_start().starts_with("netsplit "))
            .find(|line| console::measure_text_width(line) > width)
            .map(str::to_owned)
    };
    for width in [40, 80, 120] {
        let text = sample.report().terminal(TerminalOptions { width, is_coloured: false });
        assert_eq!(find_overlong_line(&text, width), None);
        assert!(!text.contains('\u{1b}'));
    }
    let colored_text = sample.report().terminal(TerminalOptions { width: 80, is_coloured: true });
    assert!(colored_text.contains('\u{1b}'));
    assert_eq!(console::strip_ansi_codes(&colored_text), sample.terminal());
}
