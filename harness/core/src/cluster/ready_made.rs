//! The description of a built-in server. The crate `netsplit-programs` has the list of these servers.

use netsplit_runtime::system::story::Story;

use super::clients::ClientProgram;
use super::template::{OfNode, Template};
use super::words::Words;
use super::{ProgramCluster, installed};
use crate::cluster::plugin;

/// A cluster that needs no file.
#[derive(Clone, Copy, Debug)]
pub struct ReadyMade {
    /// What `--system` calls it; its file says the same.
    pub name: &'static str,
    /// What runs, and what to look for.
    pub about: &'static str,
    /// What it gives up.
    pub gives_up: &'static str,
    /// The config file.
    #[doc(hidden)]
    pub text: &'static str,
    /// Parts of the text, and what stands there instead.
    #[doc(hidden)]
    pub instead: &'static [(&'static str, &'static str)],
    /// Programs of ours that the text names, each with its source in Python: a plan has all of them, and so runs anywhere.
    #[doc(hidden)]
    pub scripts: &'static [(&'static str, &'static str)],
    /// How it works, and how that fails.
    pub story: Story,
    /// The server that it runs.
    pub server: Server,
    /// What the makers of the server promise.
    pub promised: Source,
    /// What was found in it, by others or by its makers; `None` where nothing was.
    pub published: Option<Source>,
}

/// A program that somebody else made.
#[derive(Clone, Copy, Debug)]
pub struct Server {
    /// As people call it.
    pub name: &'static str,
    /// The command that prints its version.
    pub version: &'static [&'static str],
    /// How to install it, in Markdown.
    pub install: &'static str,
}

/// What somebody says, and where.
#[derive(Clone, Copy, Debug)]
pub struct Source {
    /// In Markdown. What stands in quotation marks is quoted.
    pub says: &'static str,
    /// The page that says it.
    pub link: &'static str,
}

impl ReadyMade {
    /// What its file describes.
    pub fn cluster(&self) -> ProgramCluster {
        let text = self.instead.iter().fold(self.text.to_owned(), |text, (part, other)| text.replacen(part, other, 1));
        let cluster = plugin::programs()
            .parse(&text)
            .unwrap_or_else(|(line, reason)| panic!("{}, line {line}: {reason}", self.name));
        let client = cluster.client.map(|client| ClientProgram { command: self.whole(client.command), ..client });
        let prepare = cluster.prepare.map(|command| self.whole(command));
        ProgramCluster { prepare, client, ..cluster }
    }

    /// A command with the source of a script in the place of its name.
    fn whole(&self, command: Words<OfNode>) -> Words<OfNode> {
        command.flat_map(|word| match self.scripts.iter().find(|(name, _)| *name == word.as_str()) {
            Some((_, source)) => vec![Template::literal("-c"), Template::literal(source)],
            None => vec![word],
        })
    }

    /// The one of this name, if that is the same server with other settings.
    pub fn variant(&self, name: &str) -> Option<&'static ReadyMade> {
        plugin::built_in_servers().iter().find(|one| one.name == name && one.text == self.text)
    }

    /// Returns the first program or file of the server that is not installed.
    pub fn missing(&self) -> Option<String> {
        let cluster = self.cluster();
        // The version command also names ZooKeeper's JAR file, which can be missing although `java` is installed.
        let files = self.server.version.iter().copied().filter(|word| word.starts_with('/'));
        let programs = cluster.all_commands().map(|command| command[0].as_str());
        let mut required = programs.chain(self.server.version.first().copied()).chain(files);
        required.find(|program| installed(program).is_none()).map(str::to_owned)
    }

    /// Returns a message with the install command if the server is not installed.
    pub fn install_hint(&self) -> Option<String> {
        let program = self.missing()?;
        let install = if program == PYTHON { "`apt-get install python3`" } else { self.server.install };
        Some(format!("`{program}` is not installed; install it with {install}"))
    }
}

/// The interpreter of the built-in client programs.
const PYTHON: &str = "/usr/bin/python3";

impl ProgramCluster {
    /// Returns the config of the built-in server `name`, if it is the same server as this one with different settings.
    pub(crate) fn variant(&self, name: &str) -> Option<ProgramCluster> {
        let other = self.ready_made()?.variant(name)?.cluster();
        (other.nodes == self.nodes && !self.real_time).then(|| ProgramCluster { date: self.date.clone(), ..other })
    }

    /// The well-known server that it is; a file of somebody's own describes none, whatever its name.
    #[doc(hidden)]
    pub fn ready_made(&self) -> Option<&'static ReadyMade> {
        let name = self.name.as_ref().filter(|_| self.file.is_none() && self.maelstrom.is_none())?;
        plugin::built_in_servers().iter().find(|one| one.name == name)
    }
}
