//! Generates random Redis command sequences for two sessions and a few keys, including invalid commands.

use bytes::Bytes;
use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::select;

/// A request and the session that sends it.
#[derive(Clone, Debug)]
pub(crate) struct Step {
    pub(crate) session: usize,
    pub(crate) request: Vec<Bytes>,
}

/// The number of sessions in a sequence.
pub(crate) const SESSION_COUNT: usize = 2;

/// All keys that a generated sequence can use.
pub(crate) const KEYS: [&str; 6] = ["s", "n", "h", "t", "l", "k"];

/// Request templates with these placeholders:
///
/// - `$s`, `$n`, `$h`, `$t` and `$l` are keys that usually hold a string, number, hash, set and list, respectively.
/// - `$k` is any key.
/// - `$f` is a field or member.
/// - `$v` is a value.
/// - `$i` is a valid or malformed integer.
/// - `$o` is an option of `SET`.
/// - `$e` is `EX` or `PX`, and `$c` is a condition of `EXPIRE`.
/// - `$d` is a lifetime, and `$a` is a Unix time. A valid time is so distant that no key expires during a test.
const REQUEST_TEMPLATES: &[&str] = &[
    "ping",
    "ping $v",
    "echo $v",
    "select 0",
    "select $i",
    "client getname",
    "client setname $v",
    "client setinfo lib-name $v",
    "client $v",
    "wait 0 1",
    "wait $i -1",
    "wait 0 $i",
    "nosuch $v $k",
    "get $s",
    "get $s",
    "get $k",
    "set $s $v",
    "set $n $i",
    "set $k $v",
    "set $s $v $o",
    "set $s $v $o $o",
    "set $s $v $o $o $o",
    "setex $s $d $v",
    "psetex $k $d $v",
    "set $s $v $e $d",
    "set $s $v $o $e $d $o",
    "set $s $v $e $d $e $d",
    "set $k $v exat $a",
    "set $n $i pxat $a",
    "getex $s",
    "getex $s persist",
    "getex $s $e $d",
    "getex $s pxat $a",
    "getex $s $o",
    "expire $k $d",
    "pexpire $k $d nx",
    "expireat $k $a $c",
    "pexpireat $k $a",
    "pexpireat $k $a $c $c",
    "pexpireat $k 1",
    "persist $k",
    "touch $k $k",
    "setnx $s $v",
    "getset $s $v",
    "getdel $s",
    "mget $s $n $k",
    "mset $s $v $k $v",
    "mset $s $v $k",
    "msetnx $s $v $n $i",
    "append $s $v",
    "append $n $i",
    "strlen $s",
    "del $k",
    "del $k $k",
    "unlink $k",
    "exists $k $k",
    "type $k",
    "keys *",
    "keys ?",
    "keys [a-l]",
    "keys [^s]",
    "rename $k $k",
    "dbsize",
    "flushall",
    "flushdb async",
    "flushall $v",
    "incr $n",
    "incrby $n $i",
    "decr $n",
    "decrby $n $i",
    "incr $k",
    "hset $h $f $v",
    "hset $h $f $i",
    "hset $h $f $v $f $v",
    "hset $h $f $v $f",
    "hmset $h $f $v",
    "hsetnx $h $f $v",
    "hget $h $f",
    "hmget $h $f $f",
    "hgetall $h",
    "hdel $h $f",
    "hdel $h $f $f",
    "hexists $h $f",
    "hlen $h",
    "hkeys $h",
    "hvals $h",
    "hincrby $h $f $i",
    "sadd $t $f",
    "sadd $t $f $f $f",
    "srem $t $f $f",
    "sismember $t $f",
    "smembers $t",
    "scard $t",
    "lpush $l $v",
    "rpush $l $v $v",
    "lpop $l",
    "rpop $l",
    "lpop $l $i",
    "rpop $l $i",
    "lrange $l 0 -1",
    "lrange $l $i $i",
    "llen $l",
    "exec $v",
    "reset",
];

/// Transaction commands. These are generated more often, because a transaction needs several of them in the right
/// order.
const TRANSACTION_TEMPLATES: &[&str] =
    &["multi", "multi", "exec", "exec", "exec", "discard", "watch $k", "watch $s $n", "unwatch"];

const VALUES: &[&str] =
    &["", "x", "yy", "0", "41", "-1", "07", "9223372036854775807", "a\r\nb", "nx", "long long value"];
const INTEGERS: &[&str] = &[
    "0",
    "1",
    "2",
    "-1",
    "-2",
    "5",
    "-7",
    "100",
    "9223372036854775807",
    "-9223372036854775808",
    "9223372036854775808",
    "+1",
    "01",
    "-0",
    " 1",
    "1.5",
    "",
    "x",
];
const LIFETIMES: &[&str] = &["10000000", "20000000", "30000000", "0", "-1", "9223372036854775807", "x"];
const UNIX_TIMES: &[&str] = &["9000000000000", "9000000000499", "9000000000500", "0", "x"];
const SET_OPTIONS: &[&str] = &["nx", "XX", "get", "GET", "keepttl", "bad"];

/// Returns a strategy for nonempty sequences of fewer than `max_len` steps.
pub(crate) fn steps_strategy(max_len: usize) -> impl Strategy<Value = Vec<Step>> {
    vec(step_strategy(), 1..max_len)
}

fn step_strategy() -> impl Strategy<Value = Step> {
    let template = prop_oneof![4 => select(REQUEST_TEMPLATES), 1 => select(TRANSACTION_TEMPLATES)];
    let request = template.prop_flat_map(|template| template.split(' ').map(word_strategy).collect::<Vec<_>>());
    // Most requests are left unchanged. Occasionally, remove an argument, add an extra argument, or uppercase the
    // command name.
    (0..SESSION_COUNT, request, 0..40_u8).prop_map(|(session, mut request, mutation)| {
        match mutation {
            0 if request.len() > 1 => drop(request.pop()),
            1 => request.push("extra".into()),
            2..10 => request[0] = request[0].to_ascii_uppercase().into(),
            _ => {}
        }
        Step { session, request }
    })
}

fn word_strategy(word: &'static str) -> BoxedStrategy<Bytes> {
    let default_word = match word {
        "$k" => return one_of(&KEYS),
        "$f" => return one_of(&["f", "g", "7", "", "x"]),
        "$v" => return one_of(VALUES),
        "$i" => return one_of(INTEGERS),
        "$e" => return one_of(&["ex", "PX"]),
        "$c" => return one_of(&["nx", "xx", "GT", "lt", "bad"]),
        "$d" => return one_of(LIFETIMES),
        "$a" => return one_of(UNIX_TIMES),
        "$o" => return one_of(SET_OPTIONS),
        _ => match word.strip_prefix('$') {
            Some(key) => key,
            None => word,
        },
    };
    if default_word == word {
        return Just(Bytes::from_static(word.as_bytes())).boxed();
    }
    prop_oneof![7 => Just(Bytes::from_static(default_word.as_bytes())), 1 => one_of(&KEYS)].boxed()
}

fn one_of(words: &'static [&'static str]) -> BoxedStrategy<Bytes> {
    select(words).prop_map(|word| Bytes::from_static(word.as_bytes())).boxed()
}
