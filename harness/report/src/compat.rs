//! Hidden aliases that keep the names of earlier releases compiling. New code should not use these names.

impl crate::table::Table {
    #[doc(hidden)]
    pub fn plain(&self) -> String {
        self.to_plain_text()
    }
}
