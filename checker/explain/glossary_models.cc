#include "checker/explain/glossary_entries.h"

namespace plumbline::checker {
namespace {

using enum Subject;

constexpr GlossaryEntry kModelEntries[] = {
    {kModel, "linearizable", "linearizability, atomic-consistency, strong-consistency",
     "each operation takes effect at one instant between its call and its return",
     "To its clients, the store behaves like one copy that executes one operation at a time. Once "
     "a write is acknowledged, every later read sees it. Linearizability is a guarantee about each "
     "key alone: if every key keeps it, the whole store does.",
     "c1: put(x, 7)   0 ms to 10 ms\n"
     "c2: get(x) = 7  20 ms to 30 ms    5 would break it",
     "stale-read, lost-write, lost-update, future-read, non-monotonic-read",
     "sequential, strict-serializable, real-time-order, stale-read"},
    {kModel, "sequential", "sequential-consistency",
     "one order of all operations explains every answer and keeps the order of each client",
     "Like linearizable, but the order need not agree with real time. A client may see an old "
     "state, as long as it never returns to a still older one.",
     "c1: put(x, 7)   0 ms to 10 ms\n"
     "c2: get(x) = 5  20 ms to 30 ms    allowed",
     "missed-own-write, non-monotonic-read, incompatible-order", "linearizable, causal"},
    {kModel, "causal", "causal-consistency, causal+",
     "a client that sees a change also sees every change that led to it",
     "Changes that depend on each other are seen in that order by all clients. Independent changes "
     "may be seen in any order. This model combines the four session guarantees and extends them "
     "across sessions. As a level of transactions, it adds this to read-atomic and allows lost "
     "updates.",
     "c1: put(x, 1); c2: get(x) = 1, put(y, 2)\n"
     "c3: get(y) = 2, get(x) = nil    breaks it",
     "missed-own-write, non-monotonic-read, non-monotonic-write, write-before-read",
     "sequential, session, PRAM, writes-follow-reads"},
    {kModel, "session", "session-guarantees",
     "the guarantees for one client about its own reads and writes",
     "There are four: the client reads its own writes; its reads never go back; its writes take "
     "effect in their order; and they come after what it had read. A session is also the name "
     "under which a client retries a request, so that the request takes effect once.",
     "session 3, sequence 1: append(x, 8), tried twice",
     "missed-own-write, non-monotonic-read, non-monotonic-write, write-before-read",
     "read-your-writes, monotonic-reads, monotonic-writes, writes-follow-reads, at-most-once"},
    {kModel, "read-your-writes", "RYW, read-my-writes", "a client sees its own writes",
     "After its write is acknowledged, each read of the same client returns this write or a later "
     "one.",
     "c1: put(x, 7), then get(x) = 5    breaks it", "missed-own-write",
     "missed-own-write, session, monotonic-reads"},
    {kModel, "monotonic-reads", "MR, monotonic-read",
     "the reads of a client never go back to an older state",
     "Once a client has seen a state, it never sees an older one, whichever replica answers.",
     "c1: get(x) = 7, then get(x) = 5    breaks it if 7 replaced 5", "non-monotonic-read",
     "non-monotonic-read, session, read-your-writes"},
    {kModel, "monotonic-writes", "MW, monotonic-write",
     "the writes of a client take effect in the order in which it made them",
     "No client sees the second write without the first, and the second one replaces the first.",
     "c1: put(x, 1), put(y, 2); c2: get(y) = 2, get(x) = nil    breaks it", "non-monotonic-write",
     "non-monotonic-write, session, writes-follow-reads"},
    {kModel, "writes-follow-reads", "WFR, session-causality",
     "a write of a client comes after everything that the client had read before",
     "If a client reads a question and writes an answer, every client that sees the answer can "
     "also see the question.",
     "c1: get(x) = 1, put(y, 2); c2: get(y) = 2, get(x) = nil    breaks it", "write-before-read",
     "write-before-read, session, causal"},
    {kModel, "PRAM", "FIFO-consistency, pipelined-RAM",
     "the writes of each client are seen in their order, those of different clients in any order",
     "It consists of three of the four session guarantees and leaves out writes-follow-reads: a "
     "client sees its own writes, its reads never go back, and the writes of one client keep their "
     "order.",
     "c1: put(x, 1), put(x, 2); c2: get(x) = 2, get(x) = 1    breaks it",
     "missed-own-write, non-monotonic-read, non-monotonic-write", "causal, session"},
    {kModel, "eventual", "eventual-consistency, convergence",
     "once all writes have ended, all replicas reach the same state",
     "The model sets no time limit, and it says nothing about what clients read until then.",
     "c1: put(x, 7), no more writes, then at last every get(x) = 7", "", "causal, lost-write"},
    {kModel, "strict-serializable", "strict-serializability, strong-serializable, external",
     "transactions appear to run one after the other, in an order that agrees with real time",
     "It combines serializable and linearizable: a transaction sees everything that was committed "
     "before it began.",
     "T1: w(x, 1)   0 ms to 10 ms\n"
     "T2: r(x) = 1  20 ms to 30 ms    nil would break it",
     "G0, G1a, G1b, G1c, G-single, G2-item and their -realtime variants",
     "serializable, strong-session-serializable, linearizable, realtime-edge"},
    {kModel, "strong-session-serializable", "strong-session-serializability",
     "serializable, in an order that agrees with the order of each client",
     "A client never sees a state older than what it has already read or written. Between "
     "different clients, real time does not restrict the order.",
     "c1: T1 w(x, 1), then T2 r(x) = nil    breaks it",
     "G0, G1c, G2-item and their -process variants",
     "serializable, strict-serializable, process-edge"},
    {kModel, "serializable", "serializability",
     "transactions appear to run one after the other, in some order",
     "The order need not agree with real time. A transaction may even see a very old state.",
     "T1: r(x) = nil, w(y, 1)\n"
     "T2: r(y) = nil, w(x, 1)    together they break it",
     "G0, G1a, G1b, G1c, G-single, G2-item, G2",
     "strict-serializable, snapshot-isolation, G2-item"},
    {kModel, "snapshot-isolation", "SI",
     "each transaction reads one snapshot, and concurrent transactions never write the same item",
     "Reads come from a snapshot taken when the transaction begins. If two transactions overlap "
     "and write the same item, one of them fails. Write skew is allowed.",
     "T1: r(x) = 1, r(y) = 1, w(x, 0)\n"
     "T2: r(x) = 1, r(y) = 1, w(y, 0)    allowed",
     "G0, G1a, G1b, G1c, G-single, G-nonadjacent, lost-update",
     "strong-snapshot-isolation, parallel-snapshot-isolation, serializable, write-skew"},
    {kModel, "strong-snapshot-isolation", "strong-SI",
     "snapshot isolation whose snapshots hold everything committed before the transaction began",
     "It adds real time: a transaction that begins after another one has committed sees it.",
     "T1: w(x, 1) commits at 10 ms; T2 begins at 20 ms: r(x) = 1",
     "G-single-realtime, G-nonadjacent-realtime",
     "snapshot-isolation, strong-session-snapshot-isolation, strict-serializable"},
    {kModel, "strong-session-snapshot-isolation", "strong-session-SI",
     "snapshot isolation whose snapshots are never older than the client's own transactions",
     "It adds the order within each client, and no order between clients.",
     "c1: T1 w(x, 1), then T2 r(x) = nil    breaks it", "G-single-process, G-nonadjacent-process",
     "snapshot-isolation, strong-snapshot-isolation, process-edge"},
    {kModel, "parallel-snapshot-isolation", "PSI",
     "snapshot isolation whose snapshots need not agree on the order of unrelated transactions",
     "Each replica has an order of its own that respects causality, so a long fork is allowed.",
     "T3: r(x) = 1, r(y) = nil\n"
     "T4: r(x) = nil, r(y) = 1    allowed",
     "G0, G1a, G1b, G1c, lost-update", "snapshot-isolation, long-fork, causal"},
    {kModel, "repeatable-read", "PL-2.99",
     "serializable for single items; conditions over many items may find phantoms",
     "A value that a transaction has read does not change until the transaction ends.",
     "T1: r(x) = 1, r(x) = 2    breaks it", "G0, G1a, G1b, G1c, G-single, G2-item",
     "serializable, G2"},
    {kModel, "read-atomic", "RA", "other transactions see all writes of a transaction or none",
     "A reader never sees one write of a transaction without the others. The model does not say "
     "which transactions a reader must see.",
     "T1: w(x, 1), w(y, 1); T2: r(x) = 1, r(y) = nil    breaks it", "torn-transaction, G1a, G1b",
     "read-committed, torn-transaction"},
    {kModel, "read-committed", "PL-2",
     "reads return only committed values, and only the last value that a transaction wrote",
     "Two reads of the same transaction may return values from different moments.",
     "T1: w(x, 1), aborted; T2: r(x) = 1    breaks it", "G0, G1a, G1b, G1c",
     "read-uncommitted, repeatable-read"},
    {kModel, "read-uncommitted", "PL-1", "the writes of different transactions do not interleave",
     "All writes of one transaction come before all writes of another, or after them. Reads are "
     "not restricted.",
     "x: T1 then T2; y: T2 then T1    breaks it", "G0", "read-committed, G0"},
    {kModel, "cursor-stability", "",
     "read committed, and no lost update of an item that a transaction reads and then writes",
     "If a transaction reads an item and then writes it, no other transaction has changed the item "
     "in between.",
     "T1: r(x) = 1, w(x, 2); T2: r(x) = 1, w(x, 3)    breaks it", "G0, G1a, G1b, G1c, lost-update",
     "read-committed, lost-update"},
    {kModel, "monotonic-atomic-view", "MAV",
     "once a transaction has seen one write of another transaction, it sees all of them",
     "It is weaker than read-atomic: reads before that moment may have returned older values.",
     "T1: w(x, 1), w(y, 1); T2: r(x) = 1, r(y) = nil    breaks it",
     "G0, G1a, G1b, G1c, G-monotonic", "read-committed, read-atomic, G-monotonic"},
    {kModel, "consistent-view", "PL-2+",
     "a transaction sees all or nothing of each transaction that comes before it",
     "Its reads agree with one order of the transactions that it saw and of those on which they "
     "depended.",
     "T2: w(x, 2), w(y, 2); T1: r(x) = 1, r(y) = 2    breaks it", "G0, G1a, G1b, G1c, G-single",
     "read-committed, snapshot-isolation, G-single"},
    {kModel, "strong-read-committed", "",
     "read committed, and the order of writes agrees with real time",
     "A write does not come before a write that was committed before its transaction began.",
     "G0-realtime, G1c-realtime", "G0-realtime, G1c-realtime",
     "read-committed, strong-session-read-committed, realtime-edge"},
    {kModel, "strong-session-read-committed", "",
     "read committed, and the order of writes agrees with the order of each client",
     "A write of a client does not come before an earlier write of the same client. Writes of "
     "other clients may come in between.",
     "G0-process, G1c-process", "G0-process, G1c-process",
     "read-committed, strong-read-committed, process-edge"},
};

}  // namespace

std::span<const GlossaryEntry> consistency_models() { return kModelEntries; }

}  // namespace plumbline::checker
