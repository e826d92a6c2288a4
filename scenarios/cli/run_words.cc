#include "scenarios/cli/run_words.h"

namespace plumbline::cli {
namespace {

checker::GlossaryEntry word(std::string_view name, std::string_view aliases, std::string_view line,
                            std::string_view text) {
  return {.name = name, .aliases = aliases, .line = line, .text = text};
}

void add_verdicts(std::vector<checker::GlossaryEntry>& words) {
  words.insert(
      words.end(),
      {word("pass", "", "no check failed, and enough happened",
            "The verdict is about one seed. The report counts expected errors and skipped checks."),
       word("crash", "endless event", "the code crashed, hung, or failed an assertion",
            "The page of the run has the message and the stack. An endless event computes or "
            "blocks without letting simulated time pass."),
       word("liveness", "stuck", "after the last fault, the system did not finish its work",
            "The page of the run shows the nodes, when progress ended, and what repeats since."),
       word("nondeterminism", "determinism", "a second run of the seed differed from the first",
            "Something other than the seed influences the code: the machine's clock, an address, "
            "a thread, or memory that was never set. The sentence names the first difference."),
       word("infrastructure", "files", "the test machine failed, not the system under test",
            "Its disk is full, or a worker was killed or ran out of time. Repeat the command."),
       word("protocol", "silent-node", "a node of --bin has broken Maelstrom's protocol",
            "It printed a line that is no message, gave an answer of the wrong form, or gave none. "
            "The sentence says what to change."),
       word("committed-offset", "", "a consumer of the workload kafka would miss a message",
            "A node lists a committed offset after an acknowledged message that no client has "
            "polled."),
       word("unseen", "", "no read of a node of --bin has returned some acknowledged writes",
            "A log, or a weak level of isolation, may lag for any time. So the writes may be lost, "
            "but the run is only indeterminate."),
       word("echo", "", "a node of --bin has not answered a request with its text",
            "An error or a timeout counts too, unless a fault stops a node meanwhile."),
       word("interrupted", "", "an interrupt has ended a run of --bin early",
            "Its directory has the history and the trace so far. Repeat the command to run the "
            "whole seed."),
       word("hang", "exit", "a node of --bin computes without an end, or has exited",
            "The page of the run has the node's stacks and its last output."),
       word("out-of-memory", "", "a container was killed, because it exceeded its mem_limit",
            "Look for a leak in that service, or raise the limit."),
       word("node", "", "a member of the cluster; as the cause of a crash, the program under test",
            "The page of the run has the node's stacks and its last output."),
       word("availability", "no-success", "too few operations of a node of --bin succeeded",
            "--availability sets their share. In any case, requests must succeed again after the "
            "last fault."),
       word("vacuous", "", "nothing was wrong, but the run did not test what it names",
            "A kind of operation never succeeded, or a fault of the scenario's own list had no "
            "effect. Faults that a swarm draws are judged over the whole campaign. Give the "
            "clients enough operations to stay busy until the faults end. For a kind of fault, "
            "explain says what it needs.")});
}

void add_causes_of_stalls(std::vector<checker::GlossaryEntry>& words) {
  words.insert(
      words.end(),
      {word("no-leader", "several-leaders", "the nodes have not agreed on one leader",
            "Look at the terms and votes in the table of what repeats."),
       word("node-down", "halt", "a node has stopped, although no fault explains that",
            "The rest of the identity is the beginning of the reason that the node gave."),
       word("not-ready", "", "the script's ready() does not succeed after the last fault",
            "Read the server's log. If its recovery is only slow, raise RECOVER_WITHIN."),
       word("no-cure", "", "the script's cure of one of its custom faults does not succeed",
            "The function cure_NAME must undo fault_NAME, and end with status 0."),
       word("node-lags", "", "a replica does not catch up with the committed entries",
            "Look at what the leader sends to it again and again, and at its answers."),
       word("not-committed", "", "a replica has entries that are neither committed nor removed",
            "Look at which members the leader needs for a quorum, and at their answers."),
       word("in-doubt", "not-healed", "a node that has lost data has not got it back",
            "Such a node counts in no quorum until it has caught up with a leader."),
       word("client-waits", "", "the nodes look well, but a client has not finished",
            "An operation has no answer, or the client's last reads never succeed."),
       word("not-recovered", "", "the system's own condition for recovery does not hold",
            "Let System::recovered return a reason, so that different causes get different "
            "identities."),
       word("no-write-in-time", "", "no write succeeded soon enough after the last fault",
            "The scenario sets the limit with recovery_timeouts."),
       word("needless-election", "", "a term began although no fault was left",
            "The scenario asks for this check with steady_timeouts."),
       word("slow-operation", "not-served", "a client was not served during the faults",
            "The workload sets the limit with served_within_ms."),
       word("no-compaction", "no-alarm", "an MVCC store has not done what its options demand",
            "The leader has not compacted the history in time, or no member has noticed a "
            "forged state."),
       word("unfinished-step",
            "not-rebuilt, replica-missing, replica-differs, replica-remains, open-transaction, "
            "planner",
            "the partitioned store has not come to rest",
            "A split, merge or move is still open, the replicas differ from the registry, a "
            "transaction is undecided, or the planner has work left.")});
}

void add_campaign_words(std::vector<checker::GlossaryEntry>& words) {
  words.insert(
      words.end(),
      {word("identity", "fingerprint",
            "what equal failures have in common, also after edits of the code",
            "It has the system, the verdict, the property and the cause, with slashes between "
            "them. After with: follow the functions of a hang, or the message of a command. "
            "Explain takes a whole identity too."),
       word("signature", "", "what the failed seeds of one group in a report have in common",
            "It has the verdict and the property, and for a crash or a stall also what has "
            "happened. A ledger uses the identity instead. In guided search, a signature is a "
            "number that sums up a state of the system."),
       word("caution", "", "something that breaks no rule, but may be a mistake",
            "For example, a node has never shown writes that another has acknowledged, at a level "
            "that allows any lag. A caution changes neither the verdict nor the exit status."),
       word("unsupported-program", "", "the program needs something that the simulator lacks",
            "The sentence names it, and what to use instead. For example, a node of --bin cannot "
            "write files, and stores its data with the service disk."),
       word("neighbour", "neighbours, neighbouring-runs",
            "a run with the faults and clients of a failed run, under another seed",
            "A change of timing can make one run pass, but seldom all its reseeded runs."),
       word("regression", "whole-run", "a saved failure that runs before the seeds",
            "It holds the shrunk run and the whole one. Both run, and so do ten reseeded runs."),
       word("new", "", "no earlier campaign of the ledger or baseline had this failure",
            "The campaign shrinks and explains its first seed."),
       word("known", "", "an earlier campaign had this failure, and it still fails",
            "A seed or its retest has failed. The job fails unless the failure is accepted."),
       word("back-again", "", "this failure was fixed, and has returned",
            "Jobs fail until it is fixed again, or accepted with another last day."),
       word("fixed", "gone", "a retest has passed so often that chance does not explain it",
            "The reseeded runs failed often enough when the run was saved, and none fails now."),
       word("not-seen", "unproven", "no run has this failure now, but that proves nothing",
            "Too few reseeded runs failed when the run was saved, or they were never counted."),
       word("not-run", "", "the campaign has none of the scenarios of this failure",
            "It says nothing about the failure, which stays in the ledger."),
       word("accepted", "", "a failure that does not fail the job, up to a day",
            "The file of --accept has a line with its identity and that day."),
       word("probe", "", "a marker on a rare branch of the code",
            "A campaign of 1,000 seeds must reach each required probe."),
       word("swarm", "", "the part of a scenario from which each seed draws its faults",
            "A seed has only some of the kinds, so that one kind does not hide another."),
       word("plant", "", "a known bug that is compiled in on purpose",
            "It shows that the testbed can find such a bug."),
       word("excuse", "excused", "a reason for which a judge has allowed what it would refuse",
            "The page of a campaign counts each excuse."),
       word("future", "", "a run that equals another up to some time, and then has another seed",
            "The share of forked runs that fail shows when a failure became likely.")});
}

}  // namespace

std::vector<checker::GlossaryEntry> run_words() {
  std::vector<checker::GlossaryEntry> words;
  add_verdicts(words);
  add_causes_of_stalls(words);
  add_campaign_words(words);
  return words;
}

}  // namespace plumbline::cli
