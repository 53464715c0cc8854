//! Hidden aliases that keep the names of earlier releases compiling. New code should not use these names.

impl crate::rendering::table::Table {
    #[doc(hidden)]
    pub fn plain(&self) -> String {
        self.to_plain_text()
    }
}

impl<'a> crate::Report<'a> {
    /// Returns the context for a whole report. This released type has the path of its capsule only inside the replay
    /// command, so new code uses [`crate::SavedRun`].
    pub(crate) fn context_with_capsule(&self) -> crate::ReportContext<'a> {
        let mut context = crate::ReportContext::new(self);
        context.playground_capsule = self.replay.strip_prefix("netsplit replay ").map(std::path::Path::new);
        context
    }
}
