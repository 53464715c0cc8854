//! The target of a link. Unlike a [`Register`], a link must exist before it is updated, and every refusal needs a reason.

use std::sync::Arc;

use super::register::{Register, RegisterOp, RegisterRet};
use super::{DecodedOp, Model, NilReads, RegisterSpec, Specification, Undecodable};
use crate::finding::Anomaly;
use crate::{Evidence, Operation, Value};

/// The two objects that the link shortener's specification can describe.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub enum LinkKind {
    /// A [`Link`].
    Link,
    /// A [`Register`] that starts empty.
    Register,
}

/// The target, or nil if the link does not exist.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Link(Register);

impl Model for Link {
    type Op = RegisterOp;
    type Ret = RegisterRet;

    fn step(&self, op: &RegisterOp, ret: Option<&RegisterRet>) -> Option<Link> {
        let Link(register @ Register(target)) = self;
        let is_refused = matches!(ret, Some(RegisterRet::Refused(_)));
        let is_legal = match op {
            RegisterOp::Write(_) | RegisterOp::Delete => is_refused == target.is_nil(),
            RegisterOp::Create(url) => !is_refused || url != target,
            _ => true,
        };
        if is_legal { register.step(op, ret).map(Link) } else { None }
    }

    fn is_read(op: &RegisterOp, ret: Option<&RegisterRet>) -> bool {
        Register::is_read(op, ret)
    }

    fn legal(&self, op: &RegisterOp) -> String {
        self.0.legal(op)
    }
}

/// Decodes history operations as operations on links. A register's shortcuts assume that a write needs no earlier write,
/// so links use the general search.
#[derive(Clone, Copy, Debug)]
pub struct LinkSpec;

const REGISTER: RegisterSpec = RegisterSpec { initial: Value::Nil, nil_reads: NilReads::Absent, tuples: false };

impl Specification for LinkSpec {
    type Model = Link;

    fn initial(&self) -> Link {
        Link(REGISTER.initial())
    }

    fn decode(&self, operation: &Operation<'_>) -> Result<Option<DecodedOp<Link>>, Undecodable> {
        REGISTER.decode(operation)
    }

    fn tests(&self, _: &RegisterOp, ret: Option<&RegisterRet>) -> bool {
        ret.is_some()
    }

    fn say(&self, op: &RegisterOp, ret: Option<&RegisterRet>) -> String {
        REGISTER.say(op, ret)
    }

    fn classify(&self, operations: &[Operation<'_>], evidence: &Evidence) -> Option<Arc<dyn Anomaly>> {
        REGISTER.classify(operations, evidence)
    }

    fn link_kind(&self) -> Option<LinkKind> {
        Some(LinkKind::Link)
    }
}
