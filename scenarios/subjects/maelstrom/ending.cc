#include "scenarios/subjects/maelstrom/ending.h"

#include <algorithm>
#include <deque>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "checker/guarantees/final_reads.h"
#include "checker/guarantees/split_polls.h"
#include "checker/maelstrom/lagging_reads.h"
#include "checker/maelstrom/unseen_writes.h"
#include "scenarios/spec/fault_kinds.h"
#include "scenarios/subjects/maelstrom/checks.h"

namespace plumbline::programs {
namespace {

using checker::Function;
using checker::Operation;
using checker::Value;

constexpr Duration kRetryAfter = milliseconds(200);
constexpr Duration kLagMax = seconds(15);
constexpr Duration kRestOfMaelstrom = seconds(10);
constexpr Duration kReadingAllMax = seconds(10);
constexpr std::int64_t kKeysOfFinalPoll = 16;
constexpr int kFailuresInRowMax = 3;

class Ending {
 public:
  Ending(Yield& yield, World& world, ProgramCluster& cluster, Session& session)
      : yield_(yield),
        world_(world),
        cluster_(cluster),
        session_(session),
        scenario_(cluster.scenario()),
        workload_(workload_named(scenario_.workloads.front().kind)),
        history_(cluster.recorder().history()) {}

  void run() {
    if (workload_.is_eventual()) return read_once_at_each_node();
    if (is_log() && scenario_.program->as_maelstrom) wait(kRestOfMaelstrom);
    insist(Intent::kRead);
    const NodeId serving = session_.node();
    const std::vector<NodeId> nodes = nodes_from(serving);
    const TrueTime end_of_lag = deadline_in(kLagMax);
    wait_for_lag(nodes, end_of_lag, &Ending::look_for_unseen_writes);
    const TrueTime end = deadline_in(kReadingAllMax);
    const Reads all = reads_of_all_keys();
    for (const NodeId node : nodes) read_at(node, all, end);
    if (is_log()) {
      for (const NodeId node : nodes) list_offsets_at(node, all, end);
    }
    wait_for_lag(nodes, end_of_lag, &Ending::look_for_unshared_writes);
    session_.move_to(serving);
    insist(Intent::kWrite);
    if (workload_.name == "lin-kv") insist(Intent::kSwap);
  }

 private:
  using Intent = CallGenerator::Intent;
  using Reads = std::deque<std::pair<Value, std::int64_t>>;  // keys, with an offset for a poll

  bool is_log() const { return workload_.name == "kafka"; }
  void wait(Duration time) { world_.tasks.sleep_until(yield_, world_.clock.now() + time); }

  // A third of the quiet time is left for the last writes.
  TrueTime deadline_in(Duration time) const {
    return std::min(cluster_.now() + time,
                    TrueTime{} + milliseconds(scenario_.duration_ms - scenario_.quiet_ms / 3));
  }

  // Those that have to serve.
  std::vector<NodeId> nodes_from(NodeId first) const {
    const std::set<NodeId> absent = nodes_with_staying_faults(scenario_);
    std::vector<NodeId> nodes = cluster_.nodes();
    std::rotate(nodes.begin(), std::ranges::find(nodes, first), nodes.end());
    std::erase_if(nodes, [&](NodeId node) {
      return absent.contains(node) ||
             (cluster_.has_halted(node) && cluster_.disk_was_damaged(node));
    });
    return nodes;
  }

  // If no call ever succeeds, the run ends as a failure of liveness.
  void insist(Intent intent) {
    for (;; wait(kRetryAfter)) {
      cluster_.arrivals().count_final();
      if (session_.perform(yield_, cluster_.arrivals().draw_final(intent))) break;
      const Operation& last = session_.last();
      cluster_.set_refusal("no " + std::string(last.name()) + " succeeds at " +
                           last.server().str() + " (" + last.note().str() + ")");
      if (!workload_.is_eventual())
        session_.move_to(cluster_.nodes()[session_.node().value % cluster_.nodes().size()]);
    }
    cluster_.set_refusal("");
  }

  // Earlier reads would help a node that catches up only when it is asked. Only a whole round is
  // marked, because a part of it would make a difference between nodes look like a loss.
  void read_once_at_each_node() {
    const auto check_early_reads =
        workload_.model == "set" ? checker::check_early_sets : checker::check_early_sums;
    if (check_early_reads(history_)) return;  // the verdict is certain
    const Duration rest = scenario_.program->as_maelstrom ? kRestOfMaelstrom : kLagMax;
    wait(std::max(Duration{}, deadline_in(rest) - cluster_.now()));
    std::vector<std::size_t> round;
    for (const NodeId node : nodes_from(session_.node())) {
      session_.move_to(node);
      insist(Intent::kRead);
      round.push_back(history_.operations.size() - 1);
    }
    for (const std::size_t i : round) history_.operations[i].set_note(checker::kFinalRead);
  }

  // Lets `look` read at each node, with growing pauses, until it finds nothing left to read.
  void wait_for_lag(const std::vector<NodeId>& nodes, TrueTime end,
                    bool (Ending::*look)(NodeId, TrueTime)) {
    for (Duration pause = kRetryAfter;; pause = pause * 2) {
      for (const NodeId node : nodes) {
        if (!(this->*look)(node, end)) return;
      }
      if (cluster_.now() + pause >= end) return;
      wait(pause);
    }
  }

  static Reads reads_of(const checker::UnseenByKey& keys) {
    Reads reads;
    for (const auto& [key, unseen] : keys) reads.emplace_back(key, unseen.first_offset);
    return reads;
  }

  // These two return false if no node lags.
  bool look_for_unseen_writes(NodeId node, TrueTime end) {
    const Reads reads = reads_of(checker::find_unseen_writes(history_, ending_of(scenario_)));
    if (!reads.empty()) read_at(node, reads, end);
    return !reads.empty();
  }

  bool look_for_unshared_writes(NodeId node, TrueTime end) {
    auto writes = checker::find_unshared_writes(history_, ending_of(scenario_));
    auto commits = checker::find_unlisted_commits(history_, ending_of(scenario_));
    if (writes.empty() && commits.empty()) return false;
    const std::string name = cluster_.simulation().name(node);
    read_at(node, reads_of(writes[name]), end);
    list_offsets_at(node, reads_of(commits[name]), end);
    return true;
  }

  void list_offsets_at(NodeId node, Reads reads, TrueTime end) {
    session_.move_to(node);
    while (!reads.empty() && cluster_.now() < end) {
      Call list{.name = "list_committed_offsets"};
      for (; std::ssize(list.arguments) < keys_max_ && !reads.empty(); reads.pop_front())
        list.arguments.push_back(reads.front().first);
      cluster_.arrivals().count_final();
      if (!session_.ask(yield_, list)) return;
    }
  }

  Reads reads_of_all_keys() const {
    std::set<Value> keys;
    for (const Operation& op : history_.operations) {
      if (!op.key.empty()) keys.insert(op.key.view());
      if (op.function != Function::kTxn) continue;
      for (const Value& step : op.arguments) keys.insert(step.list()[1]);
    }
    Reads reads;
    for (const Value& key : keys) reads.emplace_back(key, 0);
    return reads;
  }

  Call take_call(Reads& reads, std::int64_t keys_max) const {
    Call call = is_log() ? Call{.name = "poll"} : Call{Function::kTxn};
    for (; keys_max > 0 && !reads.empty(); --keys_max) {
      const auto [key, offset] = reads.front();
      reads.pop_front();
      if (workload_.name == "lin-kv") return {Function::kRead, std::string(key.text())};
      call.arguments.emplace_back(is_log() ? Value::List{key, offset}
                                           : Value::List{"r", key, Value()});
    }
    return call;
  }

  void read_at(NodeId node, Reads reads, TrueTime end) {
    session_.move_to(node);
    int failures = 0;
    while (!reads.empty() && failures < kFailuresInRowMax && cluster_.now() < end) {
      cluster_.arrivals().count_final();
      const bool is_ok = session_.ask(yield_, take_call(reads, keys_max_));
      failures = is_ok ? 0 : failures + 1;
      // A correct node may need longer than the timeout for many keys.
      if (session_.last().note() == kTimeout) keys_max_ = 1;
      for (const Operation& poll : split_poll(session_.last())) {
        const std::int64_t offset = checker::last_polled(poll);
        if (offset >= 0 && offset >= poll.arguments[0].number() && offset < INT64_MAX)
          continue_poll(reads, poll.key.view(), offset + 1);
      }
    }
  }

  // A node may also return keys that the poll did not name.
  void continue_poll(Reads& reads, const Value& key, std::int64_t offset) {
    for (const Value& asked : session_.last().arguments) {
      if (asked.list()[0] == key) reads.emplace_back(key, offset);
    }
  }

  Yield& yield_;
  World& world_;
  ProgramCluster& cluster_;
  Session& session_;
  const scenarios::Scenario& scenario_;
  const WorkloadInfo& workload_;
  checker::History& history_;
  std::int64_t keys_max_ = is_log() ? kKeysOfFinalPoll : txn_length_max(scenario_);
};

}  // namespace

void run_ending(Yield& yield, World& world, ProgramCluster& cluster, Session& session) {
  Ending(yield, world, cluster, session).run();
}

}  // namespace plumbline::programs
