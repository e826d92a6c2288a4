#include "checker/explain/glossary_entries.h"

namespace plumbline::checker {
namespace {

using enum Subject;

constexpr GlossaryEntry kWordEntries[] = {
    {kWord, "valid", "passed", "the history keeps every guarantee that was checked",
     "The check found an explanation for every answer: an order of the operations for "
     "linearizability, a dependency graph without a forbidden cycle for transactions. The verdict "
     "is about this run only. Another run of the same store may still show a bug.",
     "", "", "invalid, unknown, verdict"},
    {kWord, "invalid", "violation", "the history breaks a guarantee",
     "The check excluded every possible explanation of the answers. The proof is the witness: a "
     "few operations that suffice. One violation makes the whole verdict invalid, whatever the "
     "other checks found.",
     "", "", "witness, valid, unknown"},
    {kWord, "unknown", "undecided, judgeable", "the check reached no verdict",
     "The search spent its budget before it found an order or excluded all of them, or the model "
     "does not know a function of the history. The report lists the operations that the search did "
     "not place. A larger budget may decide the case.",
     "plumbline check history.jsonl --budget 200000000", "",
     "budget, indeterminate, valid, unknown-outcome"},
    {kWord, "indeterminate", "", "a run with too little evidence for a verdict",
     "It is the verdict on a whole run; unknown is the verdict of one check. Too few operations "
     "succeeded, or a checker spent its budget. The exit code is 4.",
     "", "", "unknown, budget"},
    {kWord, "verdict", "", "valid, unknown or invalid: the worst result of all checks",
     "Each check reports separately. The verdict is invalid if one check found a violation, "
     "otherwise unknown if one check is undecided, otherwise valid. It depends on the history and "
     "on the budget in steps, never on the machine.",
     "", "", "valid, unknown, invalid"},
    {kWord, "malformed-history", "illegal-history, well-formed, not-well-formed, malformed",
     "the recording contradicts itself, so it cannot be judged",
     "An operation returns before its call, a client has two open operations, or the calls are not "
     "in order of time. This is an error of the program that recorded the history, not of the "
     "store.",
     "", "", "history, process"},
    {kWord, "never-read", "not-read", "no read was answered, so the check has nothing to compare",
     "The check compares what was written with what is read later, and this history has no "
     "answered read. Let a client read at the end of the run.",
     "", "", "not-drained, unknown, set"},
    {kWord, "not-drained", "undrained",
     "the queue was not emptied at the end, so elements may still be in it",
     "An element is known to be lost only if the queue was emptied and the element did not come "
     "out. Let a client drain the queue after the last enqueue.",
     "", "", "never-read, queue, lost-element"},
    {kWord, "no-revisions", "without-revisions",
     "the answers carry no revision, so a check that needs revisions cannot run",
     "The store does not publish revisions, or the recorder did not write them to the history.", "",
     "", "revision, revisions, unknown"},
    {kWord, "no-version-order", "", "the history does not show which value replaced which",
     "Values are not unique, or no client read between two writes. A check that needs the order of "
     "the versions is undecided. Unique values, appends or revisions make the order known.",
     "", "", "list-append, revision, unknown"},
    {kWord, "history", "", "the operations of all clients, with their answers and times",
     "It holds the call and the return of each operation on one clock. A check reads nothing else: "
     "no log and no state of a node.",
     "", "", "operation, invocation, process"},
    {kWord, "operation", "op", "one request of one client with its answer",
     "It has a call, usually a return, a function such as put, a key, arguments and results. Its "
     "position in the history is its number, written #4.",
     "#4  c2  put(x, 7)  12.031 s to 12.044 s  ok", "", "invocation, outcome, unknown-outcome"},
    {kWord, "invocation", "call, return", "the moment at which a client begins an operation",
     "An operation takes effect between its call and its return. Two operations overlap if neither "
     "returned before the other was called. Either of them may then take effect first.",
     "", "", "operation, real-time-order"},
    {kWord, "outcome", "ok, fail", "what the client knows about its operation: ok, fail or unknown",
     "Ok: the store answered. Fail: the operation had no effect and never will have one. Unknown: "
     "the operation may have taken effect, or may do so later. A comparison that did not hold is "
     "an answer, so its outcome is ok.",
     "", "", "unknown-outcome, failed-effect"},
    {kWord, "unknown-outcome", "info, timeout, crashed-operation",
     "the operation may have taken effect, may do so later, or never",
     "A timeout proves nothing. The operation may take effect at any time after its call, even "
     "after the end of the history, or never. A check must allow all of these. Figures draw it "
     "hatched and open to the right.",
     "c1: put(x, 7)   0 ms to never\n"
     "c2: get(x) = 5  20 ms, get(x) = 7  900 ms    both are allowed",
     "", "outcome, operation, failed-effect"},
    {kWord, "process", "client, lane", "one client, which runs one operation at a time",
     "Written c3. Its operations follow each other. After an operation of unknown outcome the "
     "client continues, although that operation may still take effect.",
     "", "", "operation, session"},
    {kWord, "real-time-order", "real-time, happened-before",
     "an operation that returned before another was called comes before it",
     "This is the only order that a history shows directly. Operations that overlap have no order "
     "in real time.",
     "c1: put(x, 7) returns at 10 ms\n"
     "c2: get(x) called at 20 ms    must see it",
     "", "linearizable, invocation, realtime-edge"},
    {kWord, "witness", "counterexample, core", "a few operations that suffice to prove a violation",
     "No order explains the answers of these operations, whatever the others did. The check makes "
     "the witness as small as it can, and then judges it by itself. A report calls it a proof only "
     "if it is refused again. Otherwise it only shows where the violation is.",
     "", "", "invalid, argument, sub-history"},
    {kWord, "argument", "proof", "the proof, line by line, so that a person can check it",
     "Lines with Let name the operations. Each line with Then draws one conclusion. The last line "
     "is a contradiction. Facts about the run, such as faults, are never part of the proof.",
     "", "", "witness, orders"},
    {kWord, "orders", "all-orders, order-table",
     "every order of the witness that agrees with real time, and what breaks each",
     "All orders are listed if the witness has at most six operations. In each order there is a "
     "first operation whose answer is wrong. Orders with the same beginning fail at the same "
     "operation, so one line may stand for many orders. Operations of unknown outcome may be "
     "missing from an order.",
     "#0 #1 #2   #2: expected 7, got 5", "", "witness, real-time-order, argument"},
    {kWord, "ruled-out", "still-possible",
     "the consistency models that a violation excludes, and those that it leaves possible",
     "A stale read excludes linearizable and leaves sequential possible. Possible means only that "
     "this witness does not contradict the model.",
     "", "", "linearizable, sequential, serializable"},
    {kWord, "sub-history", "minimised-history",
     "the operations of the witness as a separate history",
     "It can be saved, attached to a bug report, and judged without the rest.",
     "plumbline check minimal.jsonl", "", "witness, history"},
    {kWord, "zone", "zones, cluster, block", "the time span of all operations on one value",
     "If a value is written only once, its zone holds the write and all reads of the value, from "
     "the earliest return to the latest call. Two zones that must each come before the other prove "
     "a violation without any search.",
     "", "", "frontier, linearizable, algorithm"},
    {kWord, "frontier", "configurations, search",
     "all states that some order may have reached at one point of the history",
     "The search tries one order after another. It remembers each state that it has reached at a "
     "return, with the open operations that led to it. If no state gets past some return, no order "
     "explains the answers.",
     "", "", "zone, budget, linearizable"},
    {kWord, "algorithm", "", "the method by which a check reached its verdict",
     "Replay if revisions give the order; zones if values are written once; otherwise a search for "
     "an order. Transactions are judged by cycles in their dependency graph. All these methods "
     "are exact.",
     "", "", "zone, frontier, revisions, dependency"},
    {kWord, "budget", "steps, step-budget", "the number of steps after which a search gives up",
     "Budgets count steps, not seconds, so the verdict is the same on every machine. If the budget "
     "is spent, the verdict is unknown, and the report lists the undecided operations.",
     "plumbline check history.jsonl --budget 200000000", "", "unknown, frontier"},
    {kWord, "revision", "version-number", "the number that the store gives to a state",
     "It grows by one with each change. An answer with a revision names the state from which it "
     "was read, so even very long histories can be checked exactly and quickly.",
     "put(x, 7) ok, at revision 12", "", "revisions, revision-gap, revision-backwards"},
    {kWord, "cas", "compare-and-swap, compare-and-set",
     "replace a value only if it equals the expected value",
     "True: the value was the expected one and has been replaced. False: the value was another one "
     "and has not changed. Some stores also return the value that they found.",
     "cas(x, 5, 7) = true", "", "register, lost-update"},
    {kWord, "watch", "", "a stream of the changes to a range of keys",
     "It begins at a revision and delivers every change from there on exactly once, in order. All "
     "changes of one revision arrive together.",
     "watch(x) from 8: events 8, 9", "",
     "watch-gap, watch-duplicate, watch-reorder, watch-split, watch-wrong-event, watch-filter"},
    {kWord, "lease", "ttl", "a time limit for keys, which a client can extend",
     "A lease lasts for its time to live after the grant or after the last answered keep-alive. "
     "When it ends, the store deletes the keys that are attached to it.",
     "", "", "early-lease-end, late-lease-end, lease-lives-on, lease-torn, lease-lost"},
    {kWord, "compaction", "compact", "the removal of old revisions",
     "After a compaction, a read at a lower revision than the compacted one returns an error. The "
     "current state does not change.",
     "compact(9)", "", "compacted-read, revision"},
    {kWord, "dependency", "edge, ww, wr, rw, anti-dependency",
     "a reason why one transaction must come before another",
     "ww: the second overwrote a value of the first. wr: the second read a value of the first. rw: "
     "the first read a value that the second then overwrote. A cycle of dependencies is a "
     "contradiction.",
     "", "", "G0, G1c, G2-item, process-edge, realtime-edge"},
    {kWord, "process-edge", "-process", "one client ran both transactions, one after the other",
     "The ending -process means that the cycle closes only because the transactions of one client "
     "must keep their order. It excludes models that guarantee this order, such as "
     "strong-session-serializable, but not plain serializable.",
     "G2-item-process", "", "dependency, realtime-edge, strong-session-serializable"},
    {kWord, "realtime-edge", "-realtime", "one transaction had ended before the other began",
     "The ending -realtime means that the cycle closes only because transactions that do not "
     "overlap must keep their order. It excludes models that guarantee this order, such as "
     "strict-serializable, but not plain serializable.",
     "G2-item-realtime", "", "dependency, process-edge, strict-serializable"},
    {kWord, "semantics", "", "what a failure and nil mean in the recorded system",
     "In some recordings a failed compare-and-swap is an observation, in others it proves nothing. "
     "Some return nil if the value is not known. Choose the right meaning with --semantics: a "
     "wrong one causes false alarms.",
     "plumbline check etcd.log --semantics failed-cas-observed", "", "outcome, history, manifest"},
    {kWord, "manifest", "", "a table of histories with their expected verdicts",
     "One command judges all of them and reports each verdict that differs from the expected one.",
     "plumbline check --manifest histories.tsv", "", "verdict, history"},
};

}  // namespace

std::span<const GlossaryEntry> verdict_words() { return kWordEntries; }

}  // namespace plumbline::checker
