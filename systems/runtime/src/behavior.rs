//! The one table from a plan's format to its behaviors.
//!
//! A stored capsule must replay exactly, so a change that a run can observe applies only from a new format on. Code tests for
//! the [`Behavior`] by name instead of comparing the plan with a particular format.

/// The plan format of new runs.
pub const LATEST_FORMAT: u32 = 12;

/// Defines [`Behavior`] from the behaviors that each format introduced.
macro_rules! behaviors {
    ($($format:literal => { $($(#[$doc:meta])* $name:ident,)* })*) => {
        /// Something that the plans of older formats lack.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        #[non_exhaustive]
        pub enum Behavior {
            $($($(#[$doc])* $name,)*)*
        }

        impl Behavior {
            /// Returns the oldest format that has this behavior.
            pub const fn first_format(self) -> u32 {
                match self {
                    $($(Behavior::$name)|* => $format,)*
                }
            }
        }
    };
}

behaviors! {
    5 => {
        /// The variants that used to replicate in batches replicate at once.
        PromptReplication,
        /// Programs see the project at a fixed path.
        MountedProject,
        /// The clients of real programs behave as `ClientVersion::Current`.
        CurrentClients,
    }
    6 => {
        /// Programs do not see the host's resource limits, CPU features and file metadata.
        HiddenHost,
        /// The mounted project includes the files above the config that it refers to.
        OuterProject,
        /// A capsule records the host and the contents of the messages.
        Provenance,
        /// TCP keepalive detects a peer that has forgotten a connection.
        Keepalive,
    }
    7 => {
        /// Rules run until the very end and follow pages, and clients notice every kind of lost login.
        Evidence,
    }
    8 => {
        /// Services stop and restart as containers do.
        Containers,
        /// A crash of an application's own program can fall between two file operations.
        KillsBetweenFileCalls,
        /// The engine has none of the differences from Linux of formats 4 to 7.
        SecondEngineRevision,
    }
    9 => {
        /// The engine has none of the differences from Linux of format 8.
        ThirdEngineRevision,
        /// The recovery checks retry the failed actions.
        ActionRetries,
        /// The files that an exercise's server creates at its first start are durable.
        StartupSync,
        /// A client sends its cookies in the order that a browser does.
        BrowserCookieOrder,
    }
    10 => {
        /// Simulated nodes have the TCP of Linux instead of turmoil's.
        Kernels,
        /// `crdt` is known to have its present gossip messages.
        CurrentGossip,
        /// A node of `raft` compacts its log.
        RaftSnapshots,
        /// A sentinel does not wait for a peer that has missed a ping.
        SkippedSilentPeers,
        /// A node of `redis-ring` waits for the owner's last attempt at a compare-and-set.
        LongerCasTimeout,
        /// Redis has expiry and 16 databases.
        RedisExpiry,
        /// An action accepts every status as a refusal, and a redirect to a host outside the cluster.
        AnyStatus,
    }
    11 => {
        /// Packet loss drops the segments of TCP, and a large write arrives in pieces.
        LossyKernels,
        /// The clients of real programs have the TCP of Linux, and a lost SYN-ACK has the timer of a handshake.
        ProgramKernels,
        /// A create or a claim cannot undo an update.
        CreatesRankLowest,
        /// The Redis pool discards closed connections.
        DiscardedConnections,
        /// A design needs a declared reason to lose a write.
        LossReasons,
        /// A stored history ends with the label of its run.
        HistoryLabel,
        /// The setup must create every link, and the refusals of `[links]` are checked.
        CheckedLinks,
    }
    12 => {
        /// A node of `quorum` with hints tells its peers that it has restarted, and they resend their records.
        AnnouncedRestarts,
        /// A node with an erased disk does not reuse its incarnation numbers.
        UniqueIncarnations,
        /// The link shortener sends entity tags, and the Redis designs redirect even if they cannot count the click.
        ShortenerResponses,
        /// Ping-pong completes a ping whose client has disconnected.
        PingsOutliveClients,
        /// The first retransmissions of a SYN do not back off, as on Linux 6.5 and later.
        LinearSynTimeouts,
        /// The settle time starts after the last slow sync.
        SettledSyncs,
    }
}

impl Behavior {
    /// Returns whether a plan of `format` has this behavior.
    pub const fn is_in(self, format: u32) -> bool {
        format >= self.first_format()
    }
}

/// Returns whether released builds sent different messages for one plan of `design`. A capsule does not identify its build.
pub fn has_revised_messages(design: &str, format: u32) -> bool {
    design == "crdt" && !Behavior::CurrentGossip.is_in(format)
}
