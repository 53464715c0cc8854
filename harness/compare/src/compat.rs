//! Hidden aliases that keep the names of earlier releases compiling. New code should not use these names.

impl crate::statistics::Ratio {
    #[doc(hidden)]
    pub fn count(&mut self, hit: bool) {
        self.record(hit);
    }
}
