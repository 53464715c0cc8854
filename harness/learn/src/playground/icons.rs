//! The line icons of the page. They are inline, because the page loads no other resource.

use maud::{Output, ToHtml, html};

/// An SVG path in a square of 24 units.
#[derive(Clone, Copy)]
pub(super) struct Icon(&'static str);

pub(super) const BACK: Icon = Icon("M6 5v14M19 5l-9 7 9 7z");
pub(super) const CLOCK: Icon = Icon("M12 3a9 9 0 1 0 .01 0M12 7v5l3 3");
pub(super) const CLOSE: Icon = Icon("M6 6l12 12M18 6L6 18");
pub(super) const CRASH: Icon = Icon("M13 2L4 14h7l-1 8 10-13h-7z");
pub(super) const CROWN: Icon = Icon("M4 19L2 7l6 5 4-8 4 8 6-5-2 12z");
pub(super) const CUT: Icon = Icon("M6 3a3 3 0 1 0 .01 0M6 15a3 3 0 1 0 .01 0M8.5 8L21 19M8.5 16L21 5");
pub(super) const FORWARD: Icon = Icon("M18 5v14M5 5l9 7-9 7z");
pub(super) const HEAL: Icon = Icon("M9 3h6v6h6v6h-6v6H9v-6H3V9h6z");
pub(super) const HOURGLASS: Icon = Icon("M6 3h12v3L6 18v3h12v-3L6 6z");
pub(super) const PAUSE: Icon = Icon("M8 5v14M16 5v14");
pub(super) const PLAY: Icon = Icon("M7 4l13 8-13 8z");
pub(super) const POWER: Icon = Icon("M12 3v9M7 6.5a8 8 0 1 0 10 0");
pub(super) const REPLACE: Icon = Icon("M4 8h15l-4-4M20 16H5l4 4");
pub(super) const RESTART: Icon = Icon("M20 14a8 8 0 1 1-1-6M20 3v6h-6");
pub(super) const SLOW: Icon = Icon("M2 12q2.5-9 5 0t5 0 5 0 5 0");
pub(super) const UNDO: Icon = Icon("M9 4L4 9l5 5M4 9h11a5 5 0 0 1 0 11h-4");
pub(super) const USER: Icon = Icon("M12 3a4 4 0 1 0 .01 0M4 21a8 7 0 0 1 16 0z");

impl ToHtml for Icon {
    fn append_html_to(&self, output: &mut Output) {
        output.push(html! { svg.icon viewBox="0 0 24 24" aria-hidden="true" { path d=(self.0) {} } });
    }
}
