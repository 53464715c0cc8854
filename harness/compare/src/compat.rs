//! Hidden aliases that keep the names of earlier releases compiling. New code should not use these names.

#[doc(hidden)]
impl crate::bugs::Bug {
    pub fn known(
        &self,
        registry: &netsplit_core::registry::Registry,
    ) -> Result<(), netsplit_core::registry::UnknownNameError> {
        self.check_registered(registry)
    }

    pub fn shows(&self, signature: &netsplit_core::judge::signature::Signature) -> bool {
        self.is_detected_by(signature)
    }

    pub fn first(
        &self,
        last_seed: u64,
        registry: &netsplit_core::registry::Registry,
    ) -> Result<Option<(u64, netsplit_core::judge::signature::Signature)>, netsplit_campaign::SweepError> {
        self.first_detection(last_seed, registry)
    }
}

impl crate::statistics::Ratio {
    #[doc(hidden)]
    pub fn count(&mut self, hit: bool) {
        self.record(hit);
    }
}
