//! Waits for children that end, stop or go on: `wait4` and `waitid`.

use nix::errno::Errno;
use nix::libc;
use syscalls::Sysno as S;

use crate::engine::Engine;
use crate::engine::calls::{Action, Call, Fault};
use crate::engine::identity::USER;
use crate::engine::siginfo::Siginfo;
use crate::engine::signals::News;
use crate::engine::tasks::{After, Next, ProcessId, Thread, ThreadId, Wait};
use crate::engine::time::usage;

/// What a thread waits for.
#[derive(Clone, Copy, Debug)]
struct Awaited {
    whom: Whom,
    options: i32,
}

#[derive(Clone, Copy, Debug)]
enum Whom {
    Any,
    Process(i32),
    Group(i32),
}

impl Awaited {
    fn means(&self, number: i32, group: i32) -> bool {
        match self.whom {
            Whom::Any => true,
            Whom::Process(meant) => number == meant,
            Whom::Group(meant) => group == meant,
        }
    }
}

impl Engine {
    /// The thread waits here until there is something to tell of a child that it means.
    pub(crate) fn handle_wait(&mut self, call: &Call) -> Result<Action, Fault> {
        let awaited = self.awaited(call)?;
        let own = &self.tasks.processes[&call.process];
        let mut ended = own.ended_children.iter().filter(|(number, child)| awaited.means(**number, child.group));
        if let Some((&number, child)) = ended.next().filter(|_| awaited.options & libc::WEXITED != 0) {
            // The kernel could take another child than the one that was found.
            let real = child.pid.as_raw() as u64;
            self.thread(call.thread).reaps = number;
            let exact = call.with(|args| match call.number {
                S::waitid => (args[0], args[1]) = (u64::from(libc::P_PID), real),
                _ => args[0] = real,
            });
            return Ok(Action::Then(exact, After::Follow(waited)));
        }
        let mut lives = false;
        for (&id, child) in self.tasks.processes.iter().filter(|(_, process)| process.parent == Some(call.process)) {
            if awaited.means(child.number, child.group) {
                lives = true;
                let wanted = |news: &News| match news.code {
                    libc::CLD_STOPPED => awaited.options & libc::WSTOPPED != 0,
                    _ => awaited.options & libc::WCONTINUED != 0,
                };
                if let Some(news) = child.news.filter(wanted) {
                    return self.tell_news(call, id, news, awaited.options);
                }
            }
        }
        if !lives && ended.next().is_none() {
            return Err(Errno::ECHILD.into());
        }
        if awaited.options & libc::WNOHANG == 0 {
            return Ok(Action::Wait(Wait::Child, None));
        }
        if call.number == S::waitid && call.args[2] != 0 {
            call.memory().write(call.args[2], &[0; 128])?;
        }
        Ok(Action::Answer(0))
    }

    fn awaited(&mut self, call: &Call) -> Result<Awaited, Fault> {
        let own = self.process(call).group;
        let number = call.int(usize::from(call.number == S::waitid));
        let whom = match (call.number, call.int(0) as u32) {
            (S::waitid, libc::P_ALL) => Whom::Any,
            (S::waitid, libc::P_PID) => Whom::Process(number),
            (S::waitid, libc::P_PGID) => Whom::Group(if number == 0 { own } else { number }),
            (S::waitid, libc::P_PIDFD) => Whom::Process(self.number_behind(call, number)?),
            (S::waitid, _) => return Err(Errno::EINVAL.into()),
            _ if number == -1 => Whom::Any,
            _ if number == 0 => Whom::Group(own),
            _ if number < 0 => Whom::Group(-number),
            _ => Whom::Process(number),
        };
        let options = if call.number == S::waitid { call.int(3) } else { call.int(2) | libc::WEXITED };
        Ok(Awaited { whom, options })
    }

    /// A child was stopped or goes on.
    fn tell_news(&mut self, call: &Call, child: ProcessId, news: News, options: i32) -> Result<Action, Fault> {
        let known = self.tasks.processes.get_mut(&child).expect("the child was looked up above");
        if options & libc::WNOWAIT == 0 {
            known.news = None;
        }
        let number = known.number;
        let [_, status, information, _, ..] = call.args;
        if call.number == S::waitid {
            if information != 0 {
                call.memory().write(information, &Siginfo::of_child(news.code, number, news.status).0)?;
            }
            return Ok(Action::Answer(0));
        }
        if status != 0 {
            let wait_status = if news.code == libc::CLD_STOPPED { news.status << 8 | 0x7f } else { 0xffff };
            call.memory().write(status, &wait_status.to_le_bytes())?;
        }
        Ok(Action::Answer(i64::from(number)))
    }

    /// Those of a process that wait for its children look again.
    pub(crate) fn wake_waiting_parent(&mut self, parent: ProcessId) {
        let waits = |thread: &Thread| thread.process == parent && matches!(thread.wait, Some(Wait::Child));
        let waiting: Vec<ThreadId> =
            self.tasks.threads.iter().filter(|(_, thread)| waits(thread)).map(|(&id, _)| id).collect();
        for id in waiting {
            self.wake(id, Next::HandleAgain);
        }
    }
}

/// The kernel reported a child that has ended: the program gets the number that it knows.
fn waited(engine: &mut Engine, call: &Call, result: i64) -> Result<i64, Fault> {
    if result < 0 {
        return Ok(result);
    }
    let waitid = call.number == S::waitid;
    let number = engine.tasks.threads[&call.thread].reaps;
    let children = &mut engine.process(call).ended_children;
    let Some(&child) = children.get(&number) else { return Ok(result) };
    if !waitid || call.int(3) & libc::WNOWAIT == 0 {
        children.remove(&number);
        engine.process(call).used_by_children += child.used;
    }
    let (information, used) = if waitid { (call.args[2], call.args[4]) } else { (0, call.args[3]) };
    if used != 0 {
        call.memory().write_words(used, &usage(child.used))?;
    }
    if information != 0 {
        call.memory().write(information + 16, &[number.to_le_bytes(), USER.to_le_bytes()].concat())?;
    }
    Ok(if waitid { result } else { i64::from(number) })
}
