//! The types that are accepted as URLs and header values: those that reqwest accepts, and any `AsRef<str>`.

use super::error::Kind;
use super::header::HeaderValue;
use super::{Error, Result, Url};

/// A URL or a string.
pub trait IntoUrl: AsRef<str> + Sized {
    /// Parses the URL, which must have a host.
    fn into_url(self) -> Result<Url> {
        let url = Url::parse(self.as_ref()).map_err(Error::builder)?;
        if url.has_host() { Ok(url) } else { Err(Error::new(Kind::Builder, "the URL has no host").with_url(url)) }
    }
}

impl<T: AsRef<str>> IntoUrl for T {}

/// A header value. The compiler infers `Marker`, which only keeps the implementations from overlapping.
pub trait IntoHeaderValue<Marker> {
    /// Validates the value.
    fn into_header_value(self) -> Result<HeaderValue>;
}

impl<T: AsRef<str>> IntoHeaderValue<String> for T {
    fn into_header_value(self) -> Result<HeaderValue> {
        // `http` accepts text that is not ASCII only as bytes.
        HeaderValue::from_bytes(self.as_ref().as_bytes()).map_err(Error::builder)
    }
}

macro_rules! impl_into_header_value {
    ($($value:ty),*) => {$(
        impl IntoHeaderValue<HeaderValue> for $value {
            fn into_header_value(self) -> Result<HeaderValue> {
                convert(self)
            }
        }
    )*};
}
impl_into_header_value!(HeaderValue, &HeaderValue, &[u8], Vec<u8>, i16, u16, i32, u32, i64, u64, isize, usize);

fn convert(value: impl TryInto<HeaderValue, Error: Into<hyper::http::Error>>) -> Result<HeaderValue> {
    value.try_into().map_err(|error| Error::builder(error.into()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_header_value_may_contain_any_letter_but_no_line_break() {
        assert_eq!("Zoë".into_header_value().unwrap().as_bytes(), "Zoë".as_bytes());
        assert!("a\nb".into_header_value().is_err());
    }
}
