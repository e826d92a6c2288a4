#include "checker/explain/glossary_entries.h"

namespace plumbline::checker {
namespace {

using enum Subject;

constexpr GlossaryEntry kSingleKeyEntries[] = {
    {kAnomaly, "stale-read", "stale, old-read",
     "a read returned a value that had been replaced before the read was called",
     "A write was acknowledged, and a later read returned the older value. The two operations do "
     "not overlap, so the read comes after the write and must return its value or a later one. "
     "Usual causes: a deposed leader that still answers, a follower that answers reads from its "
     "own copy, a cache.",
     "c1: put(x, 7)   0 ms to 10 ms\n"
     "c2: get(x) = 5  20 ms to 30 ms    7 had replaced 5",
     "linearizable, strict-serializable",
     "linearizable, sequential, non-monotonic-read, read-your-writes"},
    {kAnomaly, "lost-write", "lost-acknowledged-write, write-lost, lost-append, acknowledged-stays",
     "a write was acknowledged, and no later read shows it",
     "The client received the answer that its write is done. Afterwards the store answers as if "
     "the write had never happened, and no operation can have replaced the value. Usual causes: an "
     "answer before the write was durable on enough nodes, a log truncated too far after a change "
     "of leader, a disk that confirms data that it has not stored.",
     "c1: put(x, 5)     0 ms to 10 ms\n"
     "c1: put(x, 7)     20 ms to 30 ms   acknowledged\n"
     "c2: get(x) = 5    40 ms to 50 ms   and for ever after",
     "linearizable, sequential", "stale-read, lost-update, resurrected-value, lost-element"},
    {kAnomaly, "lost-update", "P4",
     "two clients changed the same value, both succeeded, and one change is gone",
     "Both clients read the same state and replaced it, so the second overwrote the first without "
     "having seen it. Compare-and-swap shows this directly: two swaps from one value succeeded, "
     "although the first had already replaced that value.",
     "c1: cas(x, 1, 2) = true\n"
     "c2: cas(x, 1, 3) = true    1 was written only once",
     "linearizable, snapshot-isolation, serializable", "lost-write, cas, G-single, write-skew"},
    {kAnomaly, "future-read", "read-from-the-future",
     "a read returned a value before the operation that wrote it was called",
     "The read had ended before the write began. Either the store returned the answer to another "
     "request, or the clocks of the recording disagree. In a transaction, it is a read of what the "
     "transaction itself wrote only later.",
     "c1: get(x) = 7   0 ms to 10 ms\n"
     "c2: put(x, 7)    20 ms to 30 ms    the only write of 7",
     "linearizable, sequential, causal", "garbage-read, history"},
    {kAnomaly, "garbage-read",
     "never-written, read-of-a-value-never-written, value-never-written, thin-air-read, "
     "cache-no-invention, no-invention",
     "a read returned a value that no operation wrote",
     "No operation of the history writes this value, not even one of unknown outcome. The store "
     "invented it, mixed two values, or returned the answer for another key. The history may also "
     "be incomplete, because one writer was not recorded.",
     "c1: put(x, 5)\n"
     "c2: get(x) = 6    no operation writes 6",
     "all models", "future-read, failed-effect, wrong-answer"},
    {kAnomaly, "failed-effect", "failed-write-seen, effect-of-a-failure, failed-leaves-no-trace",
     "a read returned the value of an operation that had definitely failed",
     "The client received the answer that its operation had no effect and never will have one, so "
     "it may have tried something else. Then the value appeared. If a store does not know the "
     "outcome, it must answer unknown. In transactions this anomaly is the aborted read, G1a.",
     "c1: put(x, 7) failed\n"
     "c2: get(x) = 7",
     "linearizable, sequential, causal", "G1a, unknown-outcome, garbage-read"},
    {kAnomaly, "split-brain", "two-leaders, diverged",
     "two parts of the system continued independently, and clients saw both",
     "Each side answers as if it were the only one. Both acknowledge writes, and the answers of "
     "one side contradict those of the other. In a history this appears as two values that fit "
     "into no common order.",
     "c1 on side A: put(x, 1), then get(x) = 1\n"
     "c2 on side B: put(x, 2), then get(x) = 2, then c1: get(x) = 1",
     "linearizable, sequential", "incompatible-order, long-fork, stale-read"},
    {kAnomaly, "resurrected-value",
     "resurrection, no-resurrection, zombie-value, reappearing-value",
     "a value that had been replaced or deleted returned, although no operation wrote it again",
     "A newer state was read or acknowledged, and afterwards the older one came back. Usual "
     "causes: a delayed message that was applied late, a retry that was executed twice, a replica "
     "that was restored from an old snapshot.",
     "c1: put(x, 5), put(x, 7)\n"
     "c2: get(x) = 7    40 ms to 50 ms\n"
     "c2: get(x) = 5    60 ms to 70 ms    5 was written once",
     "linearizable, sequential, causal", "stale-read, non-monotonic-read, duplicate-effect"},
    {kAnomaly, "duplicate-effect", "applied-twice, double-apply", "one request took effect twice",
     "A client retried after a lost answer, and the store executed both attempts, although their "
     "session marks them as one request. An append shows its token twice, a counter counts twice, "
     "and a put may undo a change that came in between.",
     "c1: append(x, 8), session 3, sequence 1: timed out\n"
     "c1: append(x, 8), session 3, sequence 1: ok\n"
     "c2: get(x) = [8, 8]",
     "at-most-once", "at-most-once, session, resurrected-value"},
    {kAnomaly, "non-monotonic-read", "reads-go-back, cache-monotonic",
     "one read returned a newer state, and a later read an older one",
     "Each read may be correct for some replica at some time, but the state went back between "
     "them. If one client made both reads, this breaks even weak models.",
     "c1: get(x) = 7   0 ms to 10 ms\n"
     "c1: get(x) = 5   20 ms to 30 ms    5 was replaced by 7",
     "linearizable, sequential if one client made both reads",
     "monotonic-reads, stale-read, resurrected-value"},
    {kAnomaly, "incompatible-order", "disagreeing-orders, order-conflict",
     "two readers saw the same changes in different orders",
     "If all changes have one order, one of the two lists must be the beginning of the other. "
     "These two reads disagree about which element came first, so no order of the appends explains "
     "both.",
     "c1: get(x) = [1, 2]\n"
     "c2: get(x) = [2, 1]",
     "linearizable, sequential, serializable, read-uncommitted", "split-brain, long-fork, G0"},
    {kAnomaly, "wrong-answer", "impossible-answer, wrong-comparison, wrong-value",
     "an answer that is wrong in every state",
     "No state of the store gives this answer. Examples: a compare-and-swap fails and returns the "
     "expected value as the one that it found; an append returns a list without the element that "
     "it appended.",
     "c1: cas(x, 5, 7) = false, saw 5", "all models", "garbage-read, internal"},
    {kAnomaly, "not-linearizable", "non-linearizable, no-order, data-wrong",
     "no order of the operations explains all answers",
     "Each operation should take effect at one instant between its call and its return. The check "
     "tried or excluded every order that agrees with real time, and in each order some answer is "
     "wrong. The witness is the smallest set of operations for which this holds.",
     "", "linearizable", "linearizable, witness, stale-read, lost-update"},
    {kAnomaly, "missed-own-write", "missing-own-write, cache-reads-own-writes",
     "a client did not see its own write",
     "After its write was acknowledged, the same client read an older state. Usually its read went "
     "to another replica that lagged.",
     "c1: put(x, 7)   acknowledged\n"
     "c1: get(x) = 5  by the same client, later",
     "read-your-writes, causal, sequential, linearizable", "read-your-writes, stale-read, session"},
    {kAnomaly, "non-monotonic-write", "writes-out-of-order",
     "the writes of one session took effect in another order than the client made them",
     "A client made two writes in sequence. The store applied the second before the first, or "
     "showed the second without the first.",
     "c1: put(x, 1), then put(y, 2)\n"
     "c2: get(y) = 2, then get(x) = nil",
     "monotonic-writes, causal, sequential, linearizable",
     "monotonic-writes, write-before-read, session"},
    {kAnomaly, "write-before-read", "effect-before-cause",
     "a write took effect before something that its writer had read",
     "A client read a value and then wrote another one in reaction to it. A third client saw the "
     "reaction, but not the value that caused it.",
     "c1: get(x) = 1, then put(y, 2)\n"
     "c2: get(y) = 2, then get(x) = nil    1 was written before",
     "writes-follow-reads, causal, sequential, linearizable",
     "writes-follow-reads, non-monotonic-write, session"},
};

}  // namespace

std::span<const GlossaryEntry> single_key_anomalies() { return kSingleKeyEntries; }

}  // namespace plumbline::checker
