//! Recognizes the commands, subcommands and options that a real Redis has and this server lacks.
//!
//! The server rejects them like any unknown command. The service then takes a path that it would not take in
//! production, so the run is inconclusive.

use bytes::Bytes;

use super::commands;
use super::reply::parse_integer;

/// The missing entries of `COMMAND LIST` in Redis 7.0, which writes a subcommand as `command|subcommand`.
///
/// The cluster commands are not listed, because they also fail on a real standalone server. `COMMAND` and
/// `COMMAND DOCS` are not listed, because clients send them when they connect and ignore an error.
const COMMANDS: &str = "\
    acl|cat acl|deluser acl|dryrun acl|genpass acl|getuser acl|help acl|list acl|load acl|log acl|save acl|setuser \
    acl|users acl|whoami bgrewriteaof bgsave bitcount bitfield bitfield_ro bitop bitpos blmove blmpop blpop brpop \
    brpoplpush bzmpop bzpopmax bzpopmin client|caching client|getredir client|help client|info client|kill \
    client|list client|no-evict client|pause client|reply client|tracking client|trackinginfo client|unblock \
    client|unpause command|count command|getkeys command|getkeysandflags command|help command|info command|list \
    config|get config|help config|resetstat config|rewrite config|set copy debug dump eval eval_ro evalsha \
    evalsha_ro failover fcall fcall_ro function|delete function|dump function|flush function|help function|kill \
    function|list function|load function|restore function|stats geoadd geodist geohash geopos georadius georadius_ro \
    georadiusbymember georadiusbymember_ro geosearch geosearchstore getbit getrange hincrbyfloat hrandfield hscan \
    hstrlen incrbyfloat lastsave latency|doctor latency|graph latency|help latency|histogram latency|history \
    latency|latest latency|reset lcs lindex linsert lmove lmpop lolwut lpos lpushx lrem lset ltrim memory|doctor \
    memory|help memory|malloc-stats memory|purge memory|stats memory|usage migrate module|help module|list \
    module|load module|loadex module|unload monitor move object|encoding object|freq object|help object|idletime \
    object|refcount pfadd pfcount pfdebug pfmerge pfselftest psubscribe psync publish pubsub|channels pubsub|help \
    pubsub|numpat pubsub|numsub pubsub|shardchannels pubsub|shardnumsub punsubscribe randomkey renamenx replconf \
    replicaof restore restore-asking role rpoplpush rpushx save scan script|debug script|exists script|flush \
    script|help script|kill script|load sdiff sdiffstore setbit setrange shutdown sinter sintercard sinterstore \
    slaveof slowlog|get slowlog|help slowlog|len slowlog|reset smismember smove sort sort_ro spop spublish \
    srandmember sscan ssubscribe subscribe substr sunion sunionstore sunsubscribe swapdb sync unsubscribe xack xadd \
    xautoclaim xclaim xdel xgroup|create xgroup|createconsumer xgroup|delconsumer xgroup|destroy xgroup|help \
    xgroup|setid xinfo|consumers xinfo|groups xinfo|help xinfo|stream xlen xpending xrange xread xreadgroup \
    xrevrange xsetid xtrim zadd zcard zcount zdiff zdiffstore zincrby zinter zintercard zinterstore zlexcount zmpop \
    zmscore zpopmax zpopmin zrandmember zrange zrangebylex zrangebyscore zrangestore zrank zrem zremrangebylex \
    zremrangebyrank zremrangebyscore zrevrange zrevrangebylex zrevrangebyscore zrevrank zscan zscore zunion \
    zunionstore";

/// Data commands that later versions of Redis have added.
const NEWER_COMMANDS: &str = "\
    delex digest hexpire hexpireat hexpiretime hgetdel hgetex hpersist hpexpire hpexpireat hpexpiretime hpttl hsetex \
    httl msetex waitaof xackdel xdelex";

/// The options of `SET` that later versions of Redis have added.
const NEWER_SET_OPTIONS: &str = "ifdeq ifdne ifeq ifne";

/// The number of databases that Redis has by default. This server has only database 0.
const DATABASE_COUNT: i64 = 16;

/// Returns the name of the unsupported part of `command`, such as `ZADD` or `SCRIPT LOAD`.
pub(super) fn name_of(command: &[Bytes]) -> Option<String> {
    let (name, args) = command.split_first()?;
    let name = to_uppercase(name);

    let detail = match name.as_str() {
        "SET" => args.iter().skip(2).find(|option| is_listed(NEWER_SET_OPTIONS, &to_uppercase(option))),
        "SELECT" => args.first().filter(|index| matches!(parse_integer(index), Some(1..DATABASE_COUNT))),
        _ if commands::find(&name.to_ascii_lowercase()).is_some() => None,
        _ if is_listed(COMMANDS, &name) || is_listed(NEWER_COMMANDS, &name) => return Some(name),
        _ => args.first().filter(|subcommand| is_listed(COMMANDS, &format!("{name}|{}", to_uppercase(subcommand)))),
    };
    Some(format!("{name} {}", to_uppercase(detail?)))
}

fn to_uppercase(word: &[u8]) -> String {
    String::from_utf8_lossy(word).to_ascii_uppercase()
}

fn is_listed(list: &str, word: &str) -> bool {
    list.split(' ').any(|entry| entry.eq_ignore_ascii_case(word))
}
