// The steps and scopes of the model `witness`.

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "scenarios/stores/model/value_model.h"
#include "scenarios/stores/model/witness_group.h"

namespace plumbline::model {
namespace {

class WitnessState final : public ValueState {
 public:
  explicit WitnessState(const Bounds& bounds)
      : elections_(bounds.at("elections")),
        writes_(bounds.at("writes")),
        restarts_(bounds.at("restarts")),
        copies_(bounds.at("copies")),
        losses_(bounds.at("losses")),
        doubles_(bounds.at("doubles")),
        delays_(bounds.at("delays")),
        old_(bounds.at("old")),
        allows_unseen_(bounds.at("unseen") != 0) {}

  std::unique_ptr<ValueState> copy() const override {
    return std::make_unique<WitnessState>(*this);
  }

  void step(Choice& choice) override {
    if (has_ended_ || !(group_ ? step_group(choice) : found_group(choice))) return;
    finding = group_->finding();
  }

  std::uint64_t fingerprint() const override {
    if (!group_ || has_ended_) return fold_numbers(1, has_ended_);
    return fold_numbers(group_->hash(), elections_, writes_, restarts_, copies_, losses_, doubles_,
                        delays_);
  }

 private:
  using Number = WitnessGroup::Number;
  using Nodes = WitnessGroup::Nodes;
  static constexpr Number kVictim = WitnessGroup::kVictim;

  static bool spend(int& left, Choice& choice, std::string_view text, Number first = 0,
                    Number second = 0) {
    if (left == 0 || !choice.offer(text, first, second)) return false;
    --left;
    return true;
  }

  // This is a step because threads copy the first state, and must not share entries. Nodes 1 and 2
  // differ only if just one of them is old.
  bool found_group(Choice& choice) {
    for (const Number leader : WitnessGroup::kNumbers) {
      if ((leader == 2 && old_ != 2) || !choice.offer("node % leads the store", leader)) continue;
      group_.emplace(leader, old_);
      return true;
    }
    return false;
  }

  bool step_group(Choice& choice) {
    for (const Number number : WitnessGroup::kNumbers) {
      for (const Number other : WitnessGroup::kNumbers) {
        if (other != number && step_pair(choice, number, other)) return true;
      }
      if (step_start(choice, number)) return true;
    }
    return step_loss(choice) || step_others(choice);
  }

  bool step_pair(Choice& choice, Number from, Number to) {
    const WitnessNode& node = group_->node(from);
    const Nodes reached = Nodes().set(to);
    const bool may_delay = from == kVictim || to == kVictim;
    if (node.leads() && choice.offer("node % replicates to node %", from, to)) {
      group_->replicate(from, reached);
    } else if (node.leads() && spend(writes_, choice, "node % sends a write to node %", from, to)) {
      group_->write(from, reached);
    } else if (node.may_campaign() &&
               spend(elections_, choice, "node % asks node % for its vote", from, to)) {
      group_->campaign(from, reached);
    } else if (node.returns() && choice.offer("node % asks node % for a replica", from, to)) {
      group_->ask_for_seat(reached);
    } else if (may_delay &&
               spend(delays_, choice, "a stamp of node % for node % is delayed", from, to)) {
      group_->delay_stamp(from, to);
    } else {
      return false;
    }
    return true;
  }

  bool step_start(Choice& choice, Number number) {
    const bool is_upgraded = group_->node(number).is_upgraded();
    if ((group_->is_seated(number) && choice.offer("node % starts as its new replica", number)) ||
        (!is_upgraded && choice.offer("node % is upgraded", number))) {
      group_->restart(number, /*upgraded=*/true, WitnessGroup::kAll);
    } else if (spend(restarts_, choice, "node % restarts, and all answer", number)) {
      group_->restart(number, is_upgraded, WitnessGroup::kAll);
    } else if (spend(restarts_, choice, "node % restarts, and none answers", number)) {
      group_->restart(number, is_upgraded, Nodes());
    } else {
      return false;
    }
    return true;
  }

  bool step_loss(Choice& choice) {
    if (losses_ == 0) return false;
    const Nodes witnesses = group_->witnesses();
    for (Number other = 1; other < kVictim; ++other) {
      if ((witnesses[other] || allows_unseen_) &&
          spend(losses_, choice, "node % loses its disk, and node % answers", kVictim, other)) {
        group_->lose_disk(Nodes().set(other));
        if (losses_ == 0) forget_copy();
        return true;
      }
    }
    if (!spend(copies_, choice, "the disk of node % is copied", kVictim)) return false;
    group_->copy_disk();
    return true;
  }

  // After the last loss, states that differ only in their copies are equal.
  void forget_copy() {
    copies_ = 0;
    group_->drop_copy();
  }

  bool step_others(Choice& choice) {
    if (spend(doubles_, choice, "a second node % calls the roll", kVictim)) {
      group_->run_second_process(/*returns=*/false);
    } else if (spend(doubles_, choice, "a second node % asks for a replica", kVictim)) {
      group_->run_second_process(/*returns=*/true);
    } else if (group_->has_delayed() && choice.offer("the delayed stamp arrives")) {
      group_->deliver_delayed();
    } else if (choice.offer("all faults end")) {
      group_->heal();
      has_ended_ = true;
    } else {
      return false;
    }
    return true;
  }

  std::optional<WitnessGroup> group_;
  int elections_;
  int writes_;
  int restarts_;
  int copies_;
  int losses_;
  int doubles_;
  int delays_;
  Number old_;
  bool allows_unseen_;
  bool has_ended_ = false;
};

}  // namespace

Core witness_core() {
  const std::vector<std::string> small{"writes=1 copies=1 losses=1 doubles=1", "losses=2 old=1",
                                       "elections=1 losses=1"};
  Core core = with_values(
      {.name = "witness",
       .summary = "three nodes, of which one loses its disk and returns as a new replica",
       .scopes = {"elections=1 writes=1 copies=1 losses=1", "elections=2 copies=1 losses=1",
                  "elections=1 restarts=1 copies=1 losses=1", "restarts=1 copies=1 losses=2",
                  "elections=1 losses=2", "elections=1 copies=1 losses=1 doubles=1",
                  "copies=1 losses=2 delays=1", "elections=1 copies=1 losses=1 old=1",
                  "restarts=1 losses=1 old=3"},
       .small_scopes = small,
       .plant_scopes = small},
      {{"elections", "after the first one", 0, 9},
       {"writes", "after the first one", 0, 9},
       {"restarts", "of any node, with its disk", 0, 9},
       {"copies", "of the disk of node 3", 0, 1},
       {"losses", "node 3 starts on the copy, or on an empty disk if there is none", 0, 9},
       {"doubles", "second processes with the number 3", 0, 9},
       {"delays", "stamps that arrive at any later time", 0, 1},
       {"old", "nodes that have the first protocol until they are upgraded", 0, 3},
       {"unseen", "1: also losses that no answering node has seen, which lose writes", 0, 1}},
      [](const Bounds& bounds) { return std::make_unique<WitnessState>(bounds); });
  // Results are filed under the full form of a scope.
  for (auto* const list : {&core.scopes, &core.small_scopes, &core.plant_scopes}) {
    for (std::string& scope : *list) scope = *core.parse(scope);
  }
  return core;
}

}  // namespace plumbline::model
