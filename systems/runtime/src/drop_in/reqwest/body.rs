//! The body of a request.

use bytes::Bytes;

/// The body of a request, which is in memory.
#[derive(Debug, Default)]
#[non_exhaustive]
pub struct Body(pub(super) Bytes);

impl Body {
    /// Returns the contents.
    pub fn as_bytes(&self) -> Option<&[u8]> {
        Some(&self.0)
    }
}

impl<T: Into<Bytes>> From<T> for Body {
    fn from(bytes: T) -> Body {
        Body(bytes.into())
    }
}
