//! Tests the figure of the account on every run of the gallery.

use super::shared_runs::{GALLERY_REPORTS, GalleryReport};

fn between<'t>(text: &'t str, start: &str, end: &str) -> &'t str {
    let (_, rest) = text.split_once(start).unwrap_or_else(|| panic!("{start} is missing"));
    rest.split_once(end).unwrap_or_else(|| panic!("{end} is missing")).0
}

fn number_after(text: &str, start: &str) -> u64 {
    text.split_once(start).unwrap().1.split(['"', ' ']).next().unwrap().parse().unwrap()
}

#[test]
fn the_figure_follows_one_sentence_and_explains_every_change_and_step() {
    for GalleryReport { trial, page, .. } in &*GALLERY_REPORTS {
        let name = trial.case.system.name;
        let opening = between(page, "</h1>", "<svg class=\"account\"");
        let figure = between(page, "<svg class=\"account\"", "</svg>");
        let steps = between(page, "<ol class=\"cause\">", "</ol>");

        assert!(opening.matches("<p").count() == 1 && !opening.contains(". "), "{name}: {opening}");
        assert_eq!(figure.matches("class=\"number\"").count(), steps.matches("<li>").count(), "{name}");
        assert_eq!(
            figure.matches("class=\"deciding\"").count(),
            steps.matches("(the deciding event)").count(),
            "{name}"
        );
        assert!(!figure.contains("cause not recorded"), "{name} has a change without an arrow or a timer");
        assert!(!steps.contains("&quot;…/"), "{name} has a value without a name: {steps}");

        let has_partition =
            trial.case.schedule.iter().any(|step| ["partition", "one-way", "flapping"].contains(&step.fault.family()));
        assert!(has_partition || !figure.contains("class=\"cut\""), "{name}");
        assert!(!steps.contains("stopped by the partition") || figure.contains("class=\"cut\""), "{name}");
    }
}

#[test]
fn labels_are_whole_and_neither_overlap_nor_leave_the_figure() {
    for GalleryReport { trial, page, .. } in &*GALLERY_REPORTS {
        let figure = between(page, "<svg class=\"account\"", "</svg>");
        let width = number_after(figure, "viewBox=\"0 0 ");
        let labels: Vec<[u64; 3]> = (figure.split("\"><rect x").skip(1))
            .map(|rect| [number_after(rect, "=\""), number_after(rect, " y=\""), number_after(rect, " width=\"")])
            .collect();

        let step_count = between(page, "<ol class=\"cause\">", "</ol>").matches("<li>").count();
        assert!(step_count > 1, "{} has an account of one step", trial.case.system.name);
        assert!(labels.len() >= step_count.min(3) && !figure.contains("…</text>"), "{figure}");
        for (position, [left, top, label_width]) in labels.iter().enumerate() {
            let overlaps = |[other_left, other_top, other_width]: &[u64; 3]| {
                top.abs_diff(*other_top) < 16 && *left < other_left + other_width && *other_left < left + label_width
            };
            assert!(
                left + label_width <= width && !labels[..position].iter().any(overlaps),
                "{}",
                trial.case.system.name
            );
        }
    }
}
