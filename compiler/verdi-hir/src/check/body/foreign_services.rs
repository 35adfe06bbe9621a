//! The names of real products and of their commands, with their counterparts in the library.

use crate::known::services::{CACHE, DATABASE};

const PRODUCTS: &[(&[&str], &str)] = &[
    (&["redis", "valkey", "memcached", "memcache", "elasticache"], CACHE),
    (&["postgres", "postgresql", "mysql", "sqlite", "sql", "db", "table", "rds"], DATABASE),
    (&["kafka", "kinesis", "topic", "stream", "pulsar"], "Log"),
    (&["s3", "gcs", "bucket", "blobstore", "minio"], "ObjectStore"),
    (&["sqs", "rabbitmq", "rabbit", "pubsub", "messagequeue", "queue", "nats"], "Broker"),
    (&["etcd", "kubernetes", "k8s", "zookeeper", "consul"], "Watched"),
];

/// A service, the names of commands in lower case, and what to write for them.
const COMMANDS: &[(&str, &[&str], &str)] = &[
    (CACHE, &["setnx", "add"], "`SETNX` and `SET … NX` are `SetIfAbsent(key, value)`"),
    (CACHE, &["setex", "psetex"], "`SETEX` and `SET … EX` are `SetFor(key, value, ttl)`"),
    (
        CACHE,
        &["incr", "incrby", "inc"],
        "`INCR` is `Increment(key, 1)`. List its values in the node: `counters: map[n: n for n in 0..=9]`",
    ),
    (
        CACHE,
        &["decr", "decrby", "decrement"],
        "`DECR` is `Increment(key, -1)`. List its values in the node: `counters: map[n: n for n in -1..=9]`",
    ),
    (CACHE, &["del", "unlink", "remove"], "`DEL` is `Delete(key)`"),
    (CACHE, &["exists", "has", "contains"], "`EXISTS` is `Get(key) != None`"),
    (CACHE, &["ttl", "pttl"], "`TTL` is `TimeToLive(key)`"),
    (CACHE, &["put"], "`SET` is `Set(key, value)`"),
    (CACHE, &["lock", "acquire"], "take a lock with `SetIfAbsentFor(key, owner, ttl)`"),
    (CACHE, &["unlock", "release"], "release a lock with `DeleteIfEqual(key, owner)`"),
    (
        CACHE,
        &["multi", "exec", "watch", "pipeline", "getset", "getdel", "evalsha"],
        "commands that run as one step are a script: `Eval(fn(entries) { … })`",
    ),
    (
        CACHE,
        &[
            "lpush",
            "rpush",
            "lpop",
            "rpop",
            "blpop",
            "brpop",
            "llen",
            "lrange",
            "lrem",
            "hget",
            "hset",
            "hsetnx",
            "hdel",
            "hgetall",
            "hincrby",
            "sadd",
            "srem",
            "sismember",
            "smembers",
            "zadd",
            "zrem",
            "zrange",
            "zpopmin",
            "xadd",
            "publish",
            "subscribe",
        ],
        "`Cache` has no lists, hashes, sets or streams. A node of your own can have them: \
         `node Redis { state jobs: List<int> = []; on call Push(job: int) { jobs.push(job) } }`",
    ),
    (
        DATABASE,
        &["query", "execute", "exec", "queryrow", "fetch", "fetchone", "fetchall", "find", "findone", "sql"],
        "the model has no SQL. `SELECT` is `Read(t, key)` or `SelectWhere(t, test)`, `UPDATE` is `Write(t, key, value)` \
         or `UpdateWhere(t, test, change)`, and `INSERT` is `Insert(t, key, value)`",
    ),
    (
        DATABASE,
        &["set", "save"],
        "a row is written with `Write(t, key, value)`, or `Put(key, value)` without a transaction",
    ),
    (
        DATABASE,
        &["create", "add"],
        "a row is added with `Insert(t, key, value)`, or `PutIfAbsent(key, value)`",
    ),
    (DATABASE, &["getforupdate", "lock", "lockrow"], "`SELECT … FOR UPDATE` is `ReadForUpdate(t, key)`"),
    (
        DATABASE,
        &["transaction", "begintx", "starttransaction"],
        "a transaction begins with `let t = await Db.Begin`",
    ),
    (DATABASE, &["abort"], "a transaction is undone with `Rollback(t)`"),
    ("Broker", &["send", "sendmessage", "push", "enqueue"], "a message is sent with `Publish(item)`"),
    ("Broker", &["ack", "delete", "deletemessage"], "a message is removed with `Acknowledge(item)`"),
    ("Broker", &["consume", "poll", "pop", "dequeue"], "a message is taken with `Receive` or `TryReceive`"),
    ("Log", &["send", "produce", "publish"], "a record is written with `Append(partition, item)`"),
    ("Log", &["poll", "consume", "read"], "records are read with `Fetch(partition, offset, limit)`"),
];

/// The calls of `Database` without a transaction, each with its twin that takes one.
pub(crate) const STATEMENTS: [(&str, &str); 9] = [
    ("Get", "Read"),
    ("Put", "Write"),
    ("Remove", "Delete"),
    ("PutIfAbsent", "Insert"),
    ("GetAll", "Scan"),
    ("GetWhere", "SelectWhere"),
    ("ModifyWhere", "UpdateWhere"),
    ("RemoveWhere", "DeleteWhere"),
    ("PutOrModify", "Upsert"),
];

/// The service that models a product.
pub(crate) fn service(product: &str) -> Option<&'static str> {
    let product = product.to_lowercase();
    PRODUCTS.iter().find(|(names, _)| names.contains(&product.as_str())).map(|(_, service)| *service)
}

/// What to write for a command of the product that a service models.
pub(crate) fn command_note(service: &str, command: &str) -> Option<&'static str> {
    let command = command.replace('_', "").to_lowercase();
    COMMANDS
        .iter()
        .find(|(own, names, _)| *own == service && names.contains(&command.as_str()))
        .map(|row| row.2)
}
