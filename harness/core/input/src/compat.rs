//! Old names, which programs written against earlier releases still use.

impl crate::suggestions::UnknownNameError {
    #[doc(hidden)]
    pub fn what(&self) -> String {
        self.short_message()
    }
}
