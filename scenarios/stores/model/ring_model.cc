#include "scenarios/stores/model/ring_model.h"

#include <algorithm>
#include <sstream>
#include <type_traits>
#include <utility>

#include "nodes/base/hash.h"
#include "scenarios/stores/model/ring_tables.h"

namespace plumbline::model {
namespace {

constexpr int kRingSlots = RingTables::kWriters + 1;  // the last one reads
constexpr int kRingReader = RingTables::kWriters;
constexpr RingTables::Id kOperationOver = 0xffff;

struct RingState {
  RingTables::Id operations[kRingSlots] = {kOperationOver, kOperationOver, kOperationOver};
  std::uint8_t must_see[kRingSlots] = {};           // `answered` when the operation began
  std::uint8_t written[RingTables::kWriters] = {};  // the version of each write, once it has one
  std::uint8_t epochs[RingTables::kNodes] = {};
  std::uint8_t copies[RingTables::kNodes] = {};
  std::uint8_t epoch = 0;     // of the discovery
  std::uint8_t sources = 0;   // of the joiner
  std::uint8_t answered = 0;  // the greatest version of an operation that has ended
  std::uint8_t writes = 0;    // of the scope; the others count down
  std::uint8_t reads = 0;
  std::uint8_t crashes = 0;
  std::uint8_t replacements = 0;

  BytesView bytes() const { return {reinterpret_cast<const char*>(this), sizeof *this}; }
};
static_assert(std::has_unique_object_representations_v<RingState>);

Result<RingState> parse_ring_scope(const std::string& text) {
  RingState state;
  std::istringstream words(text);
  for (std::string word; words >> word;) {
    const std::size_t which = BytesView("WRCX").find(word[0]);
    if (word.size() != 2 || which == BytesView::npos || word[1] < '0' || word[1] > "2991"[which]) {
      return Error{Errc::kInvalid,
                   "unknown word " + word + "; a scope of the ring has up to W2 R9 C9 X1"};
    }
    std::uint8_t* const counts[] = {&state.writes, &state.reads, &state.crashes,
                                    &state.replacements};
    *counts[which] = static_cast<std::uint8_t>(word[1] - '0');
  }
  for (RingTables::Id slot = 0; slot < state.writes; ++slot) state.operations[slot] = slot;
  if (state.reads > 0) state.operations[kRingReader] = kRingReader;
  return state;
}

struct RingStep {
  enum class Kind : std::uint8_t { kTalk, kOvertake, kLateWrite, kLearn, kCopy, kCrash, kAdvance };
  Kind kind;
  int node = 0;
  int number = 0;  // of a slot, or an epoch
  std::string words;
};

std::vector<RingStep> all_ring_steps() {
  using enum RingStep::Kind;
  const std::string slots[] = {"write 1", "write 2", "the read"};
  std::vector<RingStep> steps = {{kAdvance, 0, 0, "the discovery stores the next epoch"},
                                 {kCrash, 0, kRingSlots, "n4 crashes"}};
  for (int slot = 0; slot < kRingSlots; ++slot) {
    steps.push_back({kCrash, 0, slot, "the coordinator of " + slots[slot] + " crashes"});
    if (slot != kRingReader) steps.push_back({kOvertake, 0, slot, slots[slot] + " sees the other"});
  }
  for (int node = 0; node < RingTables::kNodes; ++node) {
    const std::string name = "n" + std::to_string(node + 1);
    for (int slot = 0; slot < kRingSlots; ++slot) {
      steps.push_back({kTalk, node, slot, name + " answers " + slots[slot]});
      if (slot == kRingReader) continue;
      steps.push_back({kLateWrite, node, slot, name + " stores " + slots[slot] + " unnoticed"});
    }
    for (int epoch = 1; epoch < RingTables::kEpochs; ++epoch) {
      steps.push_back({kLearn, node, epoch, name + " learns epoch " + std::to_string(epoch + 1)});
    }
    if (node != RingTables::kJoiner) steps.push_back({kCopy, node, 0, "n4 copies from " + name});
  }
  return steps;
}

class RingRules {
 public:
  enum class Made : std::uint8_t { kImpossible, kDone, kStale };

  static Finding stale() {
    return {"linearizability",
            "an operation misses a version that another had returned before it began"};
  }
  const std::vector<RingStep>& steps() const { return steps_; }

  // Only an operation that has yet to ask for copies can miss a version.
  static bool can_go_wrong(const RingState& state) {
    int asking = state.reads;
    for (int slot = 0; slot < RingTables::kWriters; ++slot) {
      if (state.operations[slot] != kOperationOver && state.written[slot] == 0) ++asking;
    }
    return asking > 0;
  }

  Made make(const RingStep& step, RingState& state) const {
    using enum RingStep::Kind;
    bool done = false;
    switch (step.kind) {
      case kTalk: return talk(state, step.number, step.node);
      case kLateWrite: done = store(state, step.node, state.written[step.number]); break;
      case kOvertake: done = overtake(state, step.number); break;
      case kLearn: done = learn(state, step.node, step.number); break;
      case kCopy: done = copy(state, step.node); break;
      case kCrash: done = crash(state, step.number); break;
      case kAdvance: done = advance(state); break;
    }
    return done ? Made::kDone : Made::kImpossible;
  }

 private:
  using Phase = quorum::Operation::Phase;

  bool owns(const RingState& state, int node) const {
    return (tables_.owners[state.epochs[node]] >> node & 1) != 0;
  }

  bool store(RingState& state, int node, std::uint8_t version) const {
    if (version <= state.copies[node] || !owns(state, node)) return false;
    state.copies[node] = version;
    return true;
  }

  bool learn(RingState& state, int node, int epoch) const {
    if (epoch <= state.epochs[node] || epoch > state.epoch) return false;
    state.epochs[node] = static_cast<std::uint8_t>(epoch);
    if (!owns(state, node)) state.copies[node] = 0;
    return true;
  }

  bool copy(RingState& state, int node) const {
    if (state.epoch != RingTables::kCopying || state.epochs[node] != state.epoch ||
        state.epochs[RingTables::kJoiner] != state.epoch) {
      return false;
    }
    store(state, RingTables::kJoiner, state.copies[node]);
    state.sources |= 1U << node;
    return true;
  }

  // Copies and epochs are durable before they show, so a crash takes only what is in progress.
  static bool crash(RingState& state, int slot) {
    if (state.crashes == 0) return false;
    --state.crashes;
    if (slot == kRingSlots) return std::exchange(state.sources, 0) != 0;
    if (state.operations[slot] == slot || state.operations[slot] == kOperationOver) return false;
    end(state, slot);
    return true;
  }

  bool advance(RingState& state) const {
    int stored = 0;
    for (int node = 0; node < RingTables::kNodes; ++node) {
      if (state.epochs[node] == state.epoch) stored |= 1 << node;
    }
    const bool is_done =
        tables_.is_step_done[state.epoch][tables_.has_copied[state.sources] ? 1 : 0][stored];
    if (std::exchange(state.replacements, 0) == 0 && !is_done) return false;
    ++state.epoch;
    state.sources = 0;
    return true;
  }

  static void end(RingState& state, int slot) {
    const bool reads_again = slot == kRingReader && --state.reads > 0;
    state.operations[slot] = reads_again ? kRingReader : kOperationOver;
    state.must_see[slot] = 0;
  }

  // Whether another operation has a part of a quorum.
  bool is_another_halfway(const RingState& state, int slot) const {
    for (int other = 0; other < kRingSlots; ++other) {
      const RingTables::Id id = state.operations[other];
      if (other == slot || id == other || id == kOperationOver) continue;
      const auto& operation = tables_.operations[id];
      if (operation.phase == Phase::kAsk || operation.holders != 0) return true;
    }
    return false;
  }

  // Stands for all ways in which a write can see the other one while further operations run.
  bool overtake(RingState& state, int slot) const {
    RingTables::Id& id = state.operations[slot];
    const std::uint8_t seen = state.written[1 - slot];
    if (id != slot || seen == 0) return false;
    for (const int node : {0, 1}) id = tables_.operations[id].after_copy[node][seen];
    state.written[slot] = tables_.operations[id].version;
    return true;
  }

  // A node with a later epoch refuses; the coordinator follows, and asks it again.
  Made talk(RingState& state, int slot, int node) const {
    RingTables::Id& id = state.operations[slot];
    if (id == kOperationOver || state.epochs[node] < tables_.operations[id].epoch)
      return Made::kImpossible;
    const bool begins = id == slot || state.epochs[node] > tables_.operations[id].epoch;
    const auto& before = tables_.operations[tables_.operations[id].after_epoch[state.epochs[node]]];
    if ((before.silent >> node & 1) == 0) return Made::kImpossible;
    if (is_another_halfway(state, slot)) return Made::kImpossible;
    if (before.phase == Phase::kAsk) {
      if (begins) state.must_see[slot] = state.answered;
      id = before.after_copy[node][state.copies[node]];
    } else {
      store(state, node, before.version);
      id = before.after_stored[node];
    }
    const auto& after = tables_.operations[id];
    if (after.phase == Phase::kAsk) return Made::kDone;
    if (after.version < std::exchange(state.must_see[slot], 0)) return Made::kStale;
    if (slot != kRingReader) state.written[slot] = after.version;
    if (after.phase == Phase::kEnded) {
      state.answered = std::max(state.answered, after.version);
      end(state, slot);
    }
    return Made::kDone;
  }

  const RingTables tables_;
  const std::vector<RingStep> steps_ = all_ring_steps();
};

class RingWalker final : public Walker {
 public:
  explicit RingWalker(const RingRules& rules) : rules_(rules) {}

  void expand(BytesView bytes, Successors& out) override {
    RingState state;
    bytes.copy(reinterpret_cast<char*>(&state), sizeof state);
    if (!RingRules::can_go_wrong(state)) return;
    Action action = 0;
    for (const RingStep& step : rules_.steps()) {
      RingState next = state;
      const RingRules::Made made = rules_.make(step, next);
      if (made == RingRules::Made::kStale) return out.broken(action, RingRules::stale());
      if (made == RingRules::Made::kDone && out.is_new(hash_bytes(next.bytes())))
        out.add(action, next.bytes());
      ++action;
    }
  }

 private:
  const RingRules& rules_;
};

class RingModel final : public Model {
 public:
  explicit RingModel(const RingState& first) : first_(first) {}

  std::unique_ptr<Walker> walker() override { return std::make_unique<RingWalker>(rules_); }
  Bytes initial() override { return Bytes(first_.bytes()); }
  std::uint64_t fingerprint_of_initial() override { return hash_bytes(first_.bytes()); }
  std::vector<std::string> words(const std::vector<Action>& path) override {
    std::vector<std::string> all;
    for (const Action action : path) all.push_back(rules_.steps().at(action).words);
    return all;
  }
  // The tables are the same in each process of one build.
  Bytes save_parts() override { return {}; }
  bool load_parts(BytesView parts) override { return parts.empty(); }
  std::uint64_t table_bytes() const override { return 0; }

 private:
  const RingState first_;
  RingRules rules_;
};

class RingStory final : public Story {
 public:
  explicit RingStory(const RingState& first) : state_(first) {}

  std::optional<std::string> make(const std::string& words) override {
    const auto step = std::ranges::find(rules_.steps(), words, &RingStep::words);
    if (step == rules_.steps().end()) return "is no step of the ring";
    const RingRules::Made made = rules_.make(*step, state_);
    if (made == RingRules::Made::kImpossible) return "is not possible here";
    if (made == RingRules::Made::kStale) finding_ = RingRules::stale();
    return std::nullopt;
  }
  const std::optional<Finding>& finding() const override { return finding_; }
  std::vector<std::string> take_lines() override {
    std::string line = "versions on the nodes:";
    for (const std::uint8_t version : state_.copies) line += " " + std::to_string(version);
    return {line + "; returned to a client: " + std::to_string(state_.answered)};
  }

 private:
  RingState state_;
  RingRules rules_;
  std::optional<Finding> finding_;
};

}  // namespace

Core ring_core() {
  Core core;
  core.name = "ring";
  core.summary = "one key of a hash ring with three copies, whose nodes learn of each epoch late";
  core.scopes = {"W2 R2 C1 X1"};
  core.small_scopes = {"W2 R1 C0 X0", "W1 R1 C0 X1"};
  core.plant_scopes = core.small_scopes;
  core.words = {"W<n>  writes, at most 2", "R<n>  reads", "C<n>  crashes", "X1    n4 replaces n3"};
  core.parse = [](const std::string& text) -> Result<std::string> {
    const Result<RingState> first = parse_ring_scope(text);
    if (!first) return first.error();
    return "W" + std::to_string(first->writes) + " R" + std::to_string(first->reads) + " C" +
           std::to_string(first->crashes) + " X" + std::to_string(first->replacements);
  };
  core.model = [](const std::string& scope) {
    return std::make_unique<RingModel>(*parse_ring_scope(scope));
  };
  core.story = [](const std::string& scope) {
    return std::make_unique<RingStory>(*parse_ring_scope(scope));
  };
  return core;
}

}  // namespace plumbline::model
