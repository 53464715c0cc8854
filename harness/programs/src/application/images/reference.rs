//! Parses image references such as `docker.io/bitnami/redis:7.2@sha256:...`.

use super::{IMAGES, Image};

/// A reference to a supported image.
#[derive(Clone, Copy, Debug)]
pub(super) struct Reference<'a> {
    pub(super) image: &'static Image,
    /// The last component of the repository's path, such as `postgis`.
    pub(super) repository: &'a str,
    /// The tag, or an empty string if the reference has no tag.
    pub(super) tag: &'a str,
    /// Whether this is one of Bitnami's images, which have their own environment variables.
    pub(super) is_bitnami: bool,
}

impl<'a> Reference<'a> {
    /// Returns `None` if the image is not supported. The registry and the namespace do not matter, because teams mirror
    /// the official images under many prefixes.
    pub(super) fn parse(reference: &'a str) -> Option<Reference<'a>> {
        let path = reference.split_once('@').map_or(reference, |(path, _digest)| path);
        let (prefix, name) = path.rsplit_once('/').unwrap_or(("", path));
        let (repository, tag) = name.split_once(':').unwrap_or((name, ""));
        let image = IMAGES.iter().find(|image| image.name == repository || image.variants.contains(&repository))?;
        let is_bitnami = prefix.split('/').any(|component| component.starts_with("bitnami"));
        Some(Reference { image, repository, tag, is_bitnami })
    }

    /// Returns the server's major version if the tag names it, as `16.2-alpine`, `pg16` and `latest-pg16` do.
    pub(super) fn major_version(self) -> Option<&'a str> {
        let version = self.tag.split('-').find_map(|part| part.strip_prefix("pg")).unwrap_or(self.tag);
        version.split(|character: char| !character.is_ascii_digit()).next().filter(|digits| !digits.is_empty())
    }
}
