//! The report in a terminal.

use super::invalid;
use crate::Paper;

#[test]
fn a_terminal_s_lines_keep_to_its_width_and_are_plain_unless_colours_are_wanted() {
    let sample = invalid("http://a");
    let long = |text: &str, width: usize| {
        text.lines()
            .filter(|line| !line.trim_start().starts_with("netsplit "))
            .find(|line| console::measure_text_width(line) > width)
            .map(str::to_owned)
    };
    for width in [40, 80, 120] {
        let text = sample.report().terminal(Paper { width, is_coloured: false });
        assert_eq!(long(&text, width), None);
        assert!(!text.contains('\u{1b}'));
    }
    let coloured = sample.report().terminal(Paper { width: 80, is_coloured: true });
    assert!(coloured.contains('\u{1b}'));
    assert_eq!(console::strip_ansi_codes(&coloured), sample.terminal());
}
