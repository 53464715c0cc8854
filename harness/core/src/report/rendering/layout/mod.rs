//! The HTML template for every page that netsplit writes. Each page is a single file that loads no external resources,
//! works without JavaScript, and is safe to open even if its content is untrusted.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use maud::{DOCTYPE, Html, html};
use sha2::{Digest, Sha256};

use crate::untrusted::escape_for_file;

pub(crate) const COLORS: &str = include_str!("colors.css");
pub(crate) const FIGURE_STYLE: &str = include_str!("figure.css");
const STYLE: &str = include_str!("page.css");

/// The script that sorts and filters table rows.
pub const TABLE_SCRIPT: &str = include_str!("table.js");

/// The settings of an HTML page, without its content.
pub struct Page<'a> {
    /// The page title.
    pub title: &'a str,
    /// CSS that is added to the common style sheet.
    pub style: &'static str,
    /// Inline scripts that add optional interactive features.
    pub scripts: &'a [&'static str],
    /// Whether the page may submit forms and send requests to the server that served it.
    pub allows_forms: bool,
}

impl Page<'_> {
    /// Renders the page with the given `header` and `main` content. `class` is the CSS class of the `body` element.
    pub fn render(&self, class: Option<&str>, header: &Html, main: &Html) -> String {
        // `maud` escapes markup, but it lets control characters and bidi overrides through.
        let [header, main] =
            [header, main].map(|markup| Html::from_already_escaped(escape_for_file(&markup.clone().into_string())));
        let page = html! {
            (DOCTYPE)
            html lang="en" {
                head {
                    meta charset="utf-8";
                    meta http-equiv="Content-Security-Policy" content=(content_security_policy(self.scripts, self.allows_forms));
                    meta name="viewport" content="width=device-width, initial-scale=1";
                    title { (escape_for_file(self.title)) }
                    style { @for style in [COLORS, FIGURE_STYLE, STYLE, self.style] { (Html::from_already_escaped(style.to_owned())) } }
                }
                body class=[class] {
                    header { (header) }
                    main { (main) }
                    p #said aria-live="polite" {}
                    @for script in self.scripts { script { (Html::from_already_escaped((*script).to_owned())) } }
                }
            }
        };
        page.into_string()
    }
}

/// Renders text written by netsplit, and wraps each span between backticks in a `code` element.
pub fn render_inline_code(text: &str) -> Html {
    html! {
        @for (index, part) in text.split('`').enumerate() {
            @if index % 2 == 1 { code { (part) } } @else { (part) }
        }
    }
}

/// Returns a Content Security Policy that blocks all external resources and all scripts except `scripts`. The policy is
/// a second line of defense after HTML escaping.
pub fn content_security_policy(scripts: &[&str], allow_forms: bool) -> String {
    let script_hash = |script: &&str| format!(" 'sha256-{}'", STANDARD.encode(Sha256::digest(script)));
    let hashes: String = scripts.iter().map(script_hash).collect();
    let form_action = if allow_forms { "'self'; connect-src 'self'" } else { "'none'" };
    format!(
        "default-src 'none'; style-src 'unsafe-inline'; script-src{hashes}; base-uri 'none'; form-action {form_action}"
    )
}
