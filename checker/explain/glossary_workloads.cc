#include "checker/explain/glossary_entries.h"

namespace plumbline::checker {
namespace {

using enum Subject;

constexpr GlossaryEntry kAnomalies[] = {
    {kAnomaly, "wrong-total", "total-changed",
     "a read of all accounts does not add up to the expected total",
     "Transfers move money; they neither create nor destroy it. If the balances in a read add up "
     "to another total, the read saw half of a transfer, or a transfer took effect on one side "
     "only.",
     "the total is 100: transfer(a, b, 10)\n"
     "c2: read = a 40, b 50    10 are missing",
     "snapshot-isolation, serializable", "bank, torn-transaction, negative-balance"},
    {kAnomaly, "negative-balance", "overdraft",
     "an account fell below zero, although no transfer may take more than there is",
     "Two transfers read the same balance, and both took money from it.",
     "a has 10: transfer(a, b, 10) ok, transfer(a, c, 10) ok\n"
     "c3: read = a -10",
     "serializable", "bank, write-skew, wrong-total"},
    {kAnomaly, "wrong-account", "nil-balance, unknown-account",
     "a read of all accounts shows an unknown account, one twice, or one without a balance",
     "The set of accounts never changes, and each account has a balance. No state of the bank "
     "explains this read.",
     "accounts a, b\n"
     "c2: read = a 50, b 50, a 50",
     "snapshot-isolation, serializable", "bank, wrong-total, torn-transaction"},
    {kAnomaly, "lost-element", "missing-element",
     "an element is missing although its addition was acknowledged",
     "The client received the answer that the element was added. A read that was called later does "
     "not return it, and no operation removed it.",
     "c1: add(s, 7) ok\n"
     "c2: read(s) = [1, 2]   called later",
     "linearizable", "set, set-full, queue, lost-write"},
    {kAnomaly, "duplicate-element", "duplicate, duplicate-elements, repeated-element",
     "an element is there twice, or was returned by two dequeues",
     "The element was added once, but a queue returned it to two consumers, or a set contains it "
     "twice. The usual cause is a lost acknowledgement, after which the store executed the request "
     "again.",
     "c1: enqueue(q, 7)\n"
     "c2: dequeue(q) = 7, c3: dequeue(q) = 7",
     "linearizable", "queue, set, duplicate-effect"},
    {kAnomaly, "stale-element", "late-element",
     "an element was missing from a read after its addition, and appeared later",
     "The addition was acknowledged. A read that was called afterwards did not return the element, "
     "but a still later read did. The element was not lost: the first read was stale.",
     "c1: add(s, 7) ok, at 10 ms\n"
     "c2: read(s) = [], at 20 ms\n"
     "c2: read(s) = [7], at 90 ms",
     "linearizable", "set-full, stale-read, lost-element"},
    {kAnomaly, "phantom-element", "unexpected-element, never-added",
     "an element is there that no operation added",
     "No operation of the history adds this element, not even one of unknown outcome.",
     "c1: add(s, 7)\n"
     "c2: read(s) = [7, 8]",
     "all models", "set, queue, garbage-read"},
    {kAnomaly, "reordered-element", "out-of-order, fifo-violation",
     "elements left a queue or a log in another order than they entered it",
     "One enqueue had returned before the other was called, so the order of the two elements is "
     "fixed. Two dequeues, one after the other, returned them in the opposite order.",
     "c1: enqueue(q, 1), then enqueue(q, 2)\n"
     "c2: dequeue(q) = 2, then dequeue(q) = 1",
     "linearizable", "queue, incompatible-order"},
    {kAnomaly, "reused-offset", "inconsistent-offsets", "a log has two values at one offset",
     "Two answers disagree about a record. Usually the log has lost its end, and has given the "
     "same offsets to later records.",
     "c1: send(l, 7) = 3\n"
     "c2: send(l, 8) = 3",
     "linearizable", "log, lost-element"},
    {kAnomaly, "skipped-offset", "poll-skip", "a poll has passed over a record of a log",
     "The poll returned a later record, so its consumer never sees this one. Another poll did "
     "return it, so it is not lost.",
     "c1: poll(l, 0) = [[0, 7], [1, 8]]\n"
     "c2: poll(l, 0) = [[1, 8]]",
     "linearizable", "log, lost-element"},
    {kAnomaly, "out-of-bounds", "impossible-total",
     "a counter returned a number that no choice of additions explains",
     "A read must return at least the sum of all additions acknowledged before its call, and at "
     "most the sum of all additions called before its return. This number is outside these bounds.",
     "c1: add(n, 1) ok, add(n, 1) ok\n"
     "c2: read(n) = 1    at least 2",
     "linearizable", "counter, lost-write, duplicate-effect"},
    {kAnomaly, "duplicate-id", "id-handed-out-twice", "two callers received the same id",
     "A generator of unique ids returned the same id twice. A client that uses ids as keys then "
     "overwrites the data of another client.",
     "c1: generate = 42\n"
     "c2: generate = 42",
     "uniqueness", "unique-ids"},
    {kAnomaly, "double-acquire", "two-holders, mutual-exclusion, belief-of-exclusion",
     "two clients held one lock at the same time",
     "Both clients had acquired the lock, and the first had not begun to release it. This happens "
     "with a lock that relies on a lease, if the lease ends early or its holder does not notice "
     "the end.",
     "c1: acquire(l) ok at 10 ms\n"
     "c2: acquire(l) ok at 20 ms    c1 has not released it",
     "linearizable", "mutex, early-lease-end"},
    {kAnomaly, "release-without-acquire", "release-by-another",
     "a client released a lock that it did not hold",
     "The store acknowledged the release, although the client did not hold the lock at any time "
     "between the call and the return of the release.",
     "c1: acquire(l) ok\n"
     "c2: release(l) ok",
     "linearizable", "mutex, double-acquire"},
};

constexpr GlossaryEntry kCheckers[] = {
    {kChecker, "register", "cas-register, read-write-register, multi-register",
     "one value per key, with read, write and compare-and-swap",
     "The state of a key is one value, at first nil. A read returns it, a write replaces it, and a "
     "compare-and-swap replaces it if it equals the expected value. Each key is judged separately.",
     "write(x, 5), cas(x, 5, 7) = true, read(x) = 7", "", "cas, linearizable, kv-append"},
    {kChecker, "kv-append", "key-value, append",
     "one value per key, to which tokens can be appended",
     "A put sets the value to one token, an append adds a token at its end, and a delete sets it "
     "to nil. A read returns the whole sequence, so it shows every earlier change since the last "
     "put or delete.",
     "put(x, 1), append(x, 2), get(x) = [1, 2]", "", "register, list-append, duplicate-effect"},
    {kChecker, "bank", "bank-accounts", "accounts, and transfers of money between them",
     "The sum of all balances never changes. Unless the history says otherwise, no balance falls "
     "below zero.",
     "transfer(a, b, 10), read = a 40, b 60", "wrong-total, negative-balance",
     "wrong-total, negative-balance, snapshot-isolation"},
    {kChecker, "set", "grow-only-set", "elements are added, and the last read must return them",
     "The last read returns every element whose addition was acknowledged, and no element that no "
     "client tried to add. An element whose addition has an unknown outcome may be there or not.",
     "add(s, 1), add(s, 2), read(s) = [1, 2]", "lost-element, phantom-element",
     "set-full, lost-element, phantom-element"},
    {kChecker, "set-full", "full-set", "like set, but every read is judged, not only the last",
     "For each element, the check finds the time from which it is known to be there, and tests "
     "whether each later read returns it. So it distinguishes lost elements from late ones.",
     "add(s, 7) ok, read(s) = [], read(s) = [7]    7 was late",
     "lost-element, stale-element, duplicate-element", "set, stale-element, lost-element"},
    {kChecker, "queue", "unordered-queue, fifo, fifo-queue",
     "each element leaves the queue once, and none is lost",
     "Every dequeued element was enqueued before, and none is returned twice. No acknowledged "
     "element is missing after the queue was drained. The exact model (--level linearizable) also "
     "requires that elements leave in the order in which they entered; unordered-queue does not.",
     "enqueue(q, 1), dequeue(q) = 1, dequeue(q) = nil",
     "lost-element, duplicate-element, reordered-element",
     "lost-element, duplicate-element, reordered-element"},
    {kChecker, "total-queue", "", "each acknowledged element is dequeued, as Jepsen counts it",
     "An element may be returned twice. One that no answer returns is lost, also if a dequeue of "
     "unknown outcome may have taken it, or if the queue was never drained.",
     "enqueue(q, 1), dequeue(q) = 1, dequeue(q) = 1", "lost-element", "queue, at-least-once"},
    {kChecker, "at-least-once", "", "a queue or a log loses nothing, but may repeat an element",
     "These are the rules of queue or log, except that an element may be delivered or stored "
     "again. A dequeue of unknown outcome may have taken one element.",
     "enqueue(q, 1), dequeue(q) = 1, dequeue(q) = 1", "lost-element", "queue, log, total-queue"},
    {kChecker, "counter", "pn-counter, counter-bounds", "a number that operations add to",
     "A read must return a number between the smallest and the largest sum that the additions "
     "before and during the read allow.",
     "add(n, 2) ok, read(n) = 2", "out-of-bounds", "out-of-bounds, duplicate-effect"},
    {kChecker, "log", "kafka", "each record keeps its offset, and polls return them in order",
     "A send gives its value an offset. A poll returns the next records from an offset on. It may "
     "end anywhere, and offsets may have gaps. Sends get rising offsets in the order of real time; "
     "with the model kafka, only in the order of each client.",
     "send(l, 7) = 0, send(l, 8) = 1, poll(l, 1) = [[1, 8]]",
     "lost-element, duplicate-element, reordered-element, reused-offset, skipped-offset", "queue"},
    {kChecker, "durability", "final-read, unavailable",
     "in the end, each server has all acknowledged writes",
     "After the last fault, clients write until they succeed, and then read everything at every "
     "server. A write that no server has is lost. A server that has stopped following is stale. "
     "Servers that differ otherwise have diverged. One that does not serve is unavailable.",
     "add(s, 7) ok    n1: read(s) = [7]    n2: read(s) = []", "lost-write, left-behind, divergence",
     "set, eventual"},
    {kChecker, "unique-ids", "ids, unique-id", "every generated id is different",
     "Each answer of a generator differs from all others. Their order does not matter.",
     "generate = 41, generate = 42", "duplicate-id", "duplicate-id"},
    {kChecker, "mutex", "owned-mutex, lock", "a lock that at most one client holds",
     "A client holds the lock from some moment between the call and the return of its acquire, "
     "until some moment between the call and the return of its release.",
     "c1: acquire(l), release(l); c2: acquire(l)", "double-acquire, release-without-acquire",
     "double-acquire, lease"},
    {kChecker, "list-append", "append-transactions",
     "transactions that append to lists and read whole lists",
     "The longest read of a list shows the order of all appends to it. So almost every dependency "
     "between transactions is known, and a cycle of dependencies is a proof.",
     "T1: append(x, 1), r(x) = [1]\n"
     "T2: append(x, 2), r(x) = [1, 2]",
     "", "rw-register, dependency, G0, G1c, G-single, G2-item"},
    {kChecker, "rw-register", "read-write-transactions",
     "transactions that read and write single values",
     "Values are written once, so the writer of each read value is known. The order of versions is "
     "only partly known: from transactions that read before they write, from sessions and from "
     "real time. If the rest of the order matters, the verdict is unknown.",
     "T1: r(x) = 1, w(x, 2)", "", "list-append, dependency, unknown"},
    {kChecker, "revisions", "replay-by-revision, monotonic-revisions, revision-order",
     "whether the published revisions can be the order of the changes",
     "A store that numbers its changes publishes their order. The check replays the changes in "
     "this order and compares each answer with the state at its revision. It also compares the "
     "revisions with real time.",
     "put(x, 1) at revision 8, get(x) = 1 at revision 8",
     "revision-reuse, revision-gap, revision-backwards", "revision, mvcc, linearizable"},
    {kChecker, "mvcc", "mvcc-replay, mvcc-revisions, mvcc-compaction, multi-version, etcd",
     "a store that keeps old revisions, with transactions, watches, leases and compaction",
     "One replay in the order of the revisions judges everything: answers of reads and "
     "transactions, events of watches, ends of leases, and errors of reads at compacted revisions.",
     "txn at revision 8, watch from 8, compact(8)", "", "revisions, watch, lease, compaction"},
    {kChecker, "cached-key-value", "cache, cache-callbacks",
     "a store of keys whose clients read copies",
     "Reads whose server has a name that begins with cache may lag, but each client sees changes "
     "in their order, its own writes at once, and the final state in the end. All other operations "
     "are judged like those of kv-append.",
     "c1: put(x, 7) at revision 8    c2: get(x) = nil from cache2 soon after",
     "change-missed, stale-for-too-long, divergence", "kv-append, revision"},
    {kChecker, "cached-batches", "batch-is-whole",
     "a store of keys with atomic batches, whose clients read copies",
     "A cache may lag, but if it shows one write of a batch, it shows no older value of the other "
     "keys of that batch. All other transactions must be strictly serializable.",
     "c1: batch(x = 7, y = 7)    c2: x = 7 and y = nil from cache2", "fractured-read",
     "cached-key-value"},
    {kChecker, "expiring-key-value", "expiry-never-early, expiry-in-time, expiry-is-final",
     "a store whose keys are deleted after their time to live",
     "A value is a number and its time to live in milliseconds. A key is absent only after that "
     "time, is absent soon after it once all faults have ended, and never comes back by itself.",
     "c1: write(x, [7, 300]) at 1.0 s    c2: read(x) = nil at 1.1 s", "",
     "cached-key-value, lease"},
    {kChecker, "fenced-lock", "lock-exclusion",
     "a lock with a time to live, whose revision is a fencing token",
     "The next token is granted only after the lock was released or its time has passed. The "
     "resource that the lock protects accepts no token after a higher one.",
     "c1 takes the lock for 800 ms at 1.0 s    c2 takes it at 1.2 s", "", "lease, mutex"},
    {kChecker, "leased-lock", "lock-ownership",
     "a lock that lasts as long as a lease, with a fencing token",
     "A lock is granted only to the client whose key is the oldest, and to no other before that "
     "client releases it or its lease may have ended. The resource accepts no older token.",
     "c1's lease ends while it waits    c1: acquire(l) ok", "", "fenced-lock, believed-lock"},
    {kChecker, "believed-lock", "", "no two clients believe at the same time that they hold a lock",
     "A client believes so from the answer to its acquire until it calls release. A lock with a "
     "lease fails this check even in a correct store, if a holder stalls until the lease has "
     "ended.",
     "c1: acquire(l) ok, then stalls for 5 s    c2: acquire(l) ok", "", "leased-lock, lease"},
    {kChecker, "guarded-key-value", "rights",
     "a store whose clients need a token with the right to read or write",
     "No read or write succeeds without its right, or after the revocation of its token. A cache "
     "may show older data for a limited time. A refused write has no effect.",
     "c1 revokes a token at 1 s    c2 reads with it at 2 s", "", "cached-key-value"},
    {kChecker, "at-most-once", "exactly-once, retries-answer-alike",
     "each request takes effect at most once, however often the client retries it",
     "Attempts with the same session and sequence are one request. The check looks for tokens that "
     "appear twice, tokens of requests that definitely failed, and acknowledged tokens that "
     "disappear.",
     "append(x, 8) timed out, append(x, 8) again: get(x) = [8]",
     "duplicate-effect, failed-effect, lost-write", "duplicate-effect, session, failed-effect"},
};

}  // namespace

std::span<const GlossaryEntry> workload_anomalies() { return kAnomalies; }
std::span<const GlossaryEntry> checker_names() { return kCheckers; }

}  // namespace plumbline::checker
