#include "scenarios/workload/generated_client.h"

#include <algorithm>

#include "checker/guarantees/ending.h"
#include "scenarios/cluster/cluster.h"
#include "scenarios/spec/fault_kinds.h"
#include "scenarios/workload/client_loop.h"
#include "scenarios/workload/generators.h"
#include "scenarios/workload/timetable.h"

namespace plumbline::scenarios {
namespace {

constexpr Duration kLookAtStagesEvery = milliseconds(10);
constexpr Duration kTryAgainAfter = milliseconds(100);
constexpr int kQuickFailuresMax = 3;
constexpr Duration kBetweenRoundsMax = seconds(2);
// Otherwise reads of a growing set would make the history grow with the square of the time.
constexpr Duration kPausePerElement = microseconds(200);

std::vector<NodeId> nodes_with_clients(const ClientContext& context) {
  const std::set<NodeId>& declared = context.recorder.stages().serving;
  std::vector<NodeId> nodes;
  for (NodeId node(1); node.value <= context.scenario.cluster.nodes.low; ++node.value) {
    if (declared.empty() || declared.contains(node)) nodes.push_back(node);
  }
  PLUMB_ASSERT(!nodes.empty(), "some node serves");
  return nodes;
}

class GeneratedClient final : public ClientLoop {
 public:
  GeneratedClient(const GeneratorInfo& info, ConnectToNode connect, const ClientContext& context)
      : ClientLoop(context, Pace::kAfterAnswer),
        info_(info),
        generator_(info.make(context)),
        connect_(std::move(connect)),
        stages_(context.recorder.stages()),
        history_(context.recorder.history()),
        id_(context.slot.id),
        clients_(static_cast<std::uint32_t>(context.slot.spec.clients.low)),
        nodes_(nodes_with_clients(context)),
        node_(nodes_[(id_ - 1) % nodes_.size()]) {
    history_.meta.semantics = info.model;
  }

 private:
  using Call = Generator::Call;
  using Intent = Generator::Intent;
  using Reads = GeneratorInfo::Reads;

  Instant now() const { return context_.world.clock.now(); }
  void wait(Yield& yield, Duration time) { context_.world.tasks.sleep_until(yield, now() + time); }
  void wait_while(Yield& yield, const auto& holds) {
    while (holds()) wait(yield, kLookAtStagesEvery);
  }

  std::int64_t option(const char* name) const {
    const auto found = context_.scenario.options.find(name);
    return found == context_.scenario.options.end() ? 0 : found->second.low;
  }

  bool only_reads() const {
    return info_.reads == Reads::kAlways &&
           (context_.slot.spec.read_ppm == 1'000'000 || id_ + option(kReadersOption) > clients_);
  }

  bool any_node_suffices(Intent intent) const {
    return (intent == Intent::kRead ? stages_.reads : stages_.writes) == ServedBy::kAnyNode;
  }

  std::vector<NodeId> serving_nodes() const {
    const auto absent = stages_.absent.value_or(nodes_with_staying_faults(context_.scenario));
    std::vector<NodeId> nodes = nodes_;
    std::erase_if(nodes, [&](NodeId node) {
      return absent.contains(node) || stages_.took_no_read.contains(node);
    });
    return nodes;
  }

  // Each node has a further process, so that no session sees the nodes at different times.
  std::uint32_t reader_of(NodeId node) const { return clients_ + node.value; }

  // Returns whether the call has succeeded. Its answer is last().
  bool ask(Yield& yield, std::uint32_t process, NodeId node, const Call& call) {
    wait_while(yield, [&] { return stages_.paused.contains(process); });
    AskNode& line = lines_[{process, node}];
    if (!line) line = connect_(context_, node, process);
    last_ = context_.recorder.invoked(process, call.function, call.key, call.arguments);
    if (!call.own_name.empty()) history_.operations[last_].set_own_name(call.own_name);
    // It gets a copy, because the history grows meanwhile.
    checker::Operation answer = line(yield, checker::Operation(last()));
    if (answer.server().empty()) answer.set_server(context_.scenario.node_name(node.value));
    if (answer.outcome != checker::Outcome::kOk) answer.results = {};
    context_.recorder.answered(last_, answer);
    generator_->see(last());
    stages_.refusals.erase(process);
    if (answer.outcome == checker::Outcome::kOk) return true;
    const bool names_key = !stages_.is_rehearsal && !call.key.empty();
    stages_.refusals[process] = "no " + std::string(last().name()) +
                                (names_key ? " of key " + call.key : "") + " succeeds at " +
                                context_.scenario.node_name(node.value) +
                                (answer.note().empty() ? "" : " (" + answer.note() + ")");
    return false;
  }
  const checker::Operation& last() const { return history_.operations[last_]; }

  bool pay_debt(Yield& yield) {
    const std::optional<Call> owed = generator_->owed();
    return !owed || ask(yield, id_, node_, *owed);
  }

  Call draw_trial(Intent intent, std::int64_t key = 0) {
    ClientSlot& slot = context_.slot;
    slot.spec.operations = slot.spec.operations.high + 1;  // trials do not count
    const std::uint64_t n = slot.next_operation++;
    return generator_->draw({n, unique_value(n), intent, true, key});
  }

  bool try_once(Yield& yield, Intent intent, std::int64_t key = 0) {
    if (!generator_->prepare(yield)) return true;
    return pay_debt(yield) && ask(yield, id_, node_, draw_trial(intent, key)) && pay_debt(yield);
  }

  // Returns whether this client has no more to show. Where any node suffices, only the first client
  // has to find one that serves.
  bool try_or_move_on(Yield& yield, Intent intent, std::int64_t key = 0) {
    if (try_once(yield, intent, key)) return true;
    const std::vector<NodeId> nodes = serving_nodes();
    if (nodes.empty()) return true;
    if (!any_node_suffices(intent) && std::ranges::count(nodes, node_) > 0) return false;
    if (id_ != 1 && !generator_->owed()) return true;
    const auto next = std::ranges::upper_bound(nodes, node_);
    node_ = next == nodes.end() ? nodes.front() : *next;
    return false;
  }

  // The clients take the next free time in turn, so one that waits for an answer lowers no rate.
  void await_turn(Yield& yield, std::uint64_t n) {
    const std::int64_t rate = option(kRateOption);
    if (rate == 0) return;
    Recorder& recorder = context_.recorder;
    const TrueTime turn = std::max(recorder.now(), stages_.next_call);
    stages_.next_call =
        turn + context_.random.between(key_for("workload.rate", n), Duration(), seconds(2) / rate);
    while (!context_.faults_over && recorder.now() < turn)
      wait(yield, std::clamp(turn - recorder.now(), microseconds(1), kTryAgainAfter));
  }

  void operate(Yield& yield, std::uint64_t n) override {
    await_turn(yield, n);
    if (!generator_->prepare(yield)) {
      context_.slot.spec.operations = static_cast<std::int64_t>(n);
      return;
    }
    Intent intent = info_.reads == Reads::kAlways ? Intent::kAny : Intent::kWrite;
    if (only_reads()) intent = Intent::kRead;
    const std::optional<Call> owed = generator_->owed();
    const bool is_ok =
        ask(yield, id_, node_, owed ? *owed : generator_->draw({n, unique_value(n), intent}));
    // Thousands of unanswered writes to a node that is down would only burden the checker.
    failures_in_a_row_ = is_ok ? 0 : failures_in_a_row_ + 1;
    if (failures_in_a_row_ > kQuickFailuresMax) wait(yield, kTryAgainAfter);
    if (!last().results.empty() && last().results[0].is_list())
      wait(yield, kPausePerElement * std::ssize(last().results[0].list()));
    if (is_listed_) pay_debt_in_time(yield, n + 1);
  }

  // A shrunk run does not list what is owed, because a late release would outlast any lease. The
  // pauses are those of the operations from `n` on, which have paid the debt in the whole run.
  void pay_debt_in_time(Yield& yield, std::uint64_t n) {
    const Range think_ms = context_.slot.spec.think_ms;
    for (; generator_->owed() && !context_.faults_over; ++n) {
      wait(yield, context_.random.between(key_for("workload.think", n).counted(),
                                          milliseconds(think_ms.low), milliseconds(think_ms.high)));
      if (!pay_debt(yield)) wait(yield, kTryAgainAfter);
    }
  }

  // ---- the rehearsal ----

  void before_first_operation(Yield& yield) override {
    // A client that has restarted no longer believes that it holds a lock.
    pay_debt(yield);
    if (!stages_.is_rehearsal) return;
    const NodeId home = node_;
    if (rehearse(yield)) {
      if (clients_ >= nodes_.size()) node_ = home;  // the node that serves has its own client
      if (id_ == 1 && info_.reads != Reads::kNever) try_nodes_without_client(yield);
      stages_.rehearsed.insert(id_);
    } else {
      stages_.failed_rehearsals[id_] = stages_.refusals[id_];
    }
    wait_while(yield, [&] { return stages_.is_rehearsal; });
  }

  bool succeeds_soon(Yield& yield, const auto& attempt) {
    // A client's process may take long to start, so the first attempt at each node is free.
    for (std::size_t i = 0; i < nodes_.size(); ++i) {
      const NodeId tried = node_;
      if (attempt()) return true;
      if (node_ == tried) break;
    }
    for (const Instant end = now() + stages_.rehearsal_patience; now() < end;) {
      wait(yield, kTryAgainAfter);
      if (attempt()) return true;
    }
    return false;
  }

  // The first read shows the initial data, and the second one values of the client's type.
  bool rehearse(Yield& yield) {
    const auto can = [&](Intent intent) {
      return succeeds_soon(yield, [&] { return try_or_move_on(yield, intent); });
    };
    const auto can_read = [&] { return info_.reads == Reads::kNever || can(Intent::kRead); };
    if (!can_read()) return false;
    if (only_reads()) return true;
    if (!can(Intent::kWrite)) {
      if (stages_.writes != ServedBy::kAsRehearsed) return false;
      stages_.took_no_write.insert(node_);
      return std::ranges::any_of(history_.operations, [&](const checker::Operation& other) {
        return other.function == last().function && other.outcome == checker::Outcome::kOk &&
               effect_of(other) != checker::Effect::kNone;
      });
    }
    const bool swaps = std::ranges::count(info_.functions, checker::Function::kCas) > 0 &&
                       context_.slot.spec.cas_ppm > 0;
    return (!swaps || can(Intent::kSwap)) && can_read();
  }

  // Unless the server has declared which nodes serve, one without a client may be an arbiter.
  void try_nodes_without_client(Yield& yield) {
    if (!stages_.serving.empty() || any_node_suffices(Intent::kRead)) return;
    for (NodeId node(clients_ + 1); node.value <= nodes_.size(); ++node.value) {
      const auto read = [&] {
        return ask(yield, reader_of(node), node, draw_trial(Intent::kRead));
      };
      if (!succeeds_soon(yield, read)) stages_.took_no_read.insert(node);
      stages_.refusals.erase(reader_of(node));
      lines_.erase({reader_of(node), node});
    }
  }

  // ---- the ending ----

  void end(Yield& yield) override {
    pay_debt(yield);
    wait_while(yield, [&] { return stages_.awaits_nodes; });
    // Where only some nodes have taken writes, others may have become those.
    if (!stages_.took_no_write.empty()) stages_.writes = ServedBy::kAnyNode;
    const std::size_t first_in_peace = history_.operations.size();
    // A register shows its value for the last time.
    if (info_.reads == Reads::kAlways) try_once(yield, Intent::kRead);
    insist(yield, only_reads() ? Intent::kRead : Intent::kWrite, 0);
    stages_.done_writing.insert(id_);
    if (id_ != 1) return;
    wait_while(yield, [&] { return stages_.done_writing.size() < clients_; });
    if (!generator_->overwrites()) write_other_keys(yield);
    read_until_settled(yield, first_in_peace);
    if (generator_->overwrites()) write_other_keys(yield);
  }

  void insist(Yield& yield, Intent intent, std::int64_t key) {
    while (!try_or_move_on(yield, intent, key)) wait(yield, kTryAgainAfter);
    stages_.refusals.erase(id_);
  }

  // A sharded store may serve only some of them.
  void write_other_keys(Yield& yield) {
    if (only_reads()) return;
    for (std::int64_t key = 1; key < context_.slot.spec.keys.low; ++key)
      insist(yield, Intent::kWrite, key);
    stages_.has_written_in_peace = true;
  }

  // Repeats each read until it succeeds. Returns none if the node fails and does not have to serve.
  std::vector<std::size_t> read_at(Yield& yield, NodeId node, const Call& first) {
    std::vector<std::size_t> reads;
    for (std::optional call = first; call; call = generator_->read_on(last())) {
      while (!ask(yield, reader_of(node), node, *call)) {
        if (any_node_suffices(Intent::kRead) || std::ranges::count(serving_nodes(), node) == 0)
          return {};
        wait(yield, kTryAgainAfter);
      }
      reads.push_back(last_);
    }
    return reads;
  }

  // A damaged node may refuse, but must not give wrong data. One timeout there is enough.
  void read_if_it_answers(Yield& yield, NodeId node, const Call& call,
                          std::vector<std::size_t>& round) {
    if (!stages_.may_refuse.contains(node) || silent_.contains(node)) return;
    std::ranges::copy(read_at(yield, node, call), std::back_inserter(round));
    if (last().outcome == checker::Outcome::kUnknown) silent_.insert(node);
  }

  // Asks all nodes, until at least one has answered.
  void read_everywhere(Yield& yield, const Call& call, std::vector<std::size_t>& round) {
    for (const std::size_t before = round.size();; wait(yield, kTryAgainAfter)) {
      const std::vector<NodeId> nodes = serving_nodes();
      for (const NodeId node : nodes.empty() ? std::vector{node_} : nodes)
        std::ranges::copy(read_at(yield, node, call), std::back_inserter(round));
      for (const NodeId node : nodes_) {
        if (nodes.empty() ? node != node_ : std::ranges::count(nodes, node) == 0)
          read_if_it_answers(yield, node, call, round);
      }
      if (round.size() > before || nodes.empty()) break;
    }
    for (const NodeId node : nodes_) stages_.refusals.erase(reader_of(node));
  }

  // Only a complete round becomes the final one, so the run may end at any time.
  checker::Ending read_round(Yield& yield) {
    std::vector<std::size_t> round;
    for (const Call& call : generator_->final_reads()) read_everywhere(yield, call, round);
    for (const std::size_t i : std::exchange(final_round_, round))
      history_.operations[i].set_note("");
    for (const std::size_t i : round) history_.operations[i].set_note(checker::kFinalRead);
    return fault_of(history_) ? checker::Ending() : checker::judge_ending(history_, info_.model);
  }

  // Nodes that differ, or that lack the newest writes, get all of the quiet time. If they agree and
  // only older writes are missing, a sixth of it without a change is enough.
  void read_until_settled(Yield& yield, std::size_t first_in_peace) {
    const Duration settles_in = milliseconds(context_.scenario.quiet_ms) / 6;
    std::string before;
    Instant changed = now();
    for (Duration pause = kTryAgainAfter;; pause = std::min(pause * 2, kBetweenRoundsMax)) {
      const checker::Ending ending = read_round(yield);
      if (!ending.loss && !ending.difference) break;
      const std::string& seen = (ending.difference ? ending.difference : ending.loss)->sentence;
      if (std::exchange(before, seen) != seen) changed = now();
      const bool may_lag =
          ending.difference || (!ending.lost.empty() && ending.lost.back() >= first_in_peace);
      if (!may_lag && now() >= changed + settles_in) return;
      wait(yield, pause);
    }
    stages_.has_lagged = !before.empty();
  }

  const GeneratorInfo& info_;
  const std::unique_ptr<Generator> generator_;
  const ConnectToNode connect_;
  Stages& stages_;
  checker::History& history_;
  const std::uint32_t id_;
  const std::uint32_t clients_;
  const std::vector<NodeId> nodes_;
  NodeId node_;
  const bool is_listed_ = !context_.random.enabled(kUnlistedOperations);
  std::map<std::pair<std::uint32_t, NodeId>, AskNode> lines_;
  std::size_t last_ = 0;
  int failures_in_a_row_ = 0;
  std::vector<std::size_t> final_round_;
  std::set<NodeId> silent_;
};

}  // namespace

Workload generated_workload(std::string_view name, ConnectToNode connect) {
  const GeneratorInfo* const info = generator_named(name);
  PLUMB_ASSERT(info != nullptr, "no generator is named " + std::string(name));
  return generated_workload(*info, std::move(connect));
}

Workload generated_workload(const GeneratorInfo& info, ConnectToNode connect) {
  return {info.name, "", [&info, connect = std::move(connect)](ClientContext context) {
            PLUMB_ASSERT(context.scenario.workloads.size() == 1,
                         "a generated workload must be the only one of its scenario");
            return std::make_unique<GeneratedClient>(info, connect, context);
          }};
}

}  // namespace plumbline::scenarios
