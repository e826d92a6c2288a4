#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "nodes/base/hash.h"
#include "nodes/partition/two_phase/coordinator.h"
#include "scenarios/stores/model/partition_replica.h"
#include "scenarios/stores/model/value_model.h"

namespace plumbline::model {
namespace {

// Each participant is a group with one key, whose log is durable. So its crash is a call without an
// answer, which may take effect later. Transaction N appends the digit N: the first to all keys,
// the second to the last two, with the last one as its primary key.
class TwoPhaseState final : public ValueState {
 public:
  explicit TwoPhaseState(const Bounds& bounds)
      : groups_(bounds.at("participants")),
        answers_(bounds.at("transactions"), mkv::UNSPECIFIED),
        crashes_(bounds.at("crashes")),
        resumes_(bounds.at("resumes")) {
    for (std::size_t i = 0; i < groups_.size(); ++i) {
      mkv::Shape& shape = *groups_[i].state.mutable_shape();
      shape.set_id(i + 1);
      shape.set_start(key(i));
      shape.set_end(key(i + 1));
    }
    for (std::size_t txn = 0; txn < answers_.size(); ++txn) {
      mkv::Command request;
      for (const std::size_t group : groups_of(txn)) add_append(request, key(group), id(txn));
      start({two_phase::Coordinator(id(txn), 0, request), txn});
    }
  }

  std::unique_ptr<ValueState> copy() const override {
    return std::make_unique<TwoPhaseState>(*this);
  }

  void step(Choice& choice) override {
    if (!step_coordinator(choice) && !step_participant(choice)) return;
    for (std::size_t txn = 0; txn < answers_.size(); ++txn) check(txn);
    const Bytes last = groups_.back().value_of(key(groups_.size() - 1));
    const Bytes other = groups_[groups_.size() - 2].value_of(key(groups_.size() - 2));
    if (!last.starts_with(other) && !other.starts_with(last))
      finding = {"serializability", "one key has " + last + ", and another " + other};
  }

  // Sums, because the order of coordinators and of late calls has no effect.
  std::uint64_t fingerprint() const override {
    std::uint64_t hash = combine(mix(crashes_), resumes_);
    for (const PartitionReplica& group : groups_) hash = combine(hash, group.hash());
    for (const mkv::Status answer : answers_) hash = combine(hash, answer);
    for (const mkv::Call& call : late_) hash += hash_bytes(call.SerializeAsString());
    for (const auto& actor : actors_) hash += actor->hash;
    return hash;
  }

 private:
  struct Actor {
    two_phase::Coordinator coordinator;
    std::optional<std::size_t> client = {};
    std::vector<mkv::Call> calls = {};
    std::map<std::size_t, mkv::Reply> replies = {};
    std::uint64_t hash = 0;
  };

  static Bytes key(std::size_t group) { return Bytes(1, static_cast<char>('a' + group)); }
  static std::size_t group_of(BytesView key) { return key[0] - 'a'; }
  static Bytes id(std::size_t txn) { return std::to_string(txn + 1); }

  std::vector<std::size_t> groups_of(std::size_t txn) const {
    if (txn > 0) return {groups_.size() - 1, groups_.size() - 2};
    std::vector<std::size_t> all;
    for (std::size_t i = 0; i < groups_.size(); ++i) all.push_back(i);
    return all;
  }

  void start(Actor actor) {
    if (actor.coordinator.done()) return;
    actor.calls = actor.coordinator.calls([](BytesView one) { return GroupId(group_of(one)); });
    actor.replies.clear();
    actor.hash = combine(actor.coordinator.hash(), actor.client.has_value());
    actors_.push_back(std::make_shared<Actor>(std::move(actor)));
  }

  Actor extract(std::size_t at) {
    Actor actor = *actors_[at];
    actors_.erase(actors_.begin() + static_cast<std::ptrdiff_t>(at));
    return actor;
  }

  void answer(Actor actor, std::size_t call, const mkv::Reply& reply) {
    actor.replies[call] = reply;
    actor.hash += hash_bytes(reply.SerializeAsString(), combine(actor.coordinator.hash(), call));
    if (actor.replies.size() < actor.calls.size())
      return actors_.push_back(std::make_shared<Actor>(std::move(actor)));
    std::vector<mkv::Reply> replies;
    for (auto& [place, one] : actor.replies) replies.push_back(std::move(one));
    actor.coordinator.take(replies);
    if (const auto& told = actor.coordinator.answer(); told && actor.client)
      answers_[*std::exchange(actor.client, {})] = told->response().status();
    start(std::move(actor));
  }

  mkv::Reply execute(const mkv::Call& call) {
    return groups_[group_of(call.key())].apply(call.command()).reply;
  }

  bool step_coordinator(Choice& choice) {
    for (std::size_t at = 0; at < actors_.size(); ++at) {
      const std::shared_ptr<const Actor> actor = actors_[at];
      const bool crashes = crashes_ > 0 && choice.offer("coordinator % crashes", at);
      for (std::size_t i = 0; i < actor->calls.size(); ++i) {
        if (actor->replies.contains(i)) continue;
        const mkv::Call& call = actor->calls[i];
        const std::string what = mkv::Command::Kind_Name(call.command().kind()) +
                                 " of transaction " + call.command().txn().id() +
                                 " from coordinator %";
        if (crashes) {
          late_.push_back(call);
        } else if (choice.offer("group % applies " + what, group_of(call.key()), at)) {
          answer(extract(at), i, execute(call));
          return true;
        } else if (crashes_ > 0 &&
                   choice.offer("group % does not answer " + what, group_of(call.key()), at)) {
          --crashes_;
          late_.push_back(call);
          answer(extract(at), i, mkv::Reply());
          return true;
        }
      }
      if (!crashes) continue;
      --crashes_;
      extract(at);
      return true;
    }
    return false;
  }

  bool step_participant(Choice& choice) {
    for (auto call = late_.begin(); call != late_.end(); ++call) {
      if (!choice.offer("group % applies late call %", group_of(call->key()), call - late_.begin()))
        continue;
      execute(*call);
      late_.erase(call);
      return true;
    }
    for (std::size_t group = 0; resumes_ > 0 && group < groups_.size(); ++group) {
      const mkv::Ledger& ledger = groups_[group].state.ledger();
      for (int i = 0; i < ledger.prepared_size() + ledger.committed_size(); ++i) {
        if (!choice.offer("group % resumes entry % of its ledger", group, i)) continue;
        --resumes_;
        start({two_phase::Coordinator(i < ledger.prepared_size()
                                          ? ledger.prepared(i)
                                          : ledger.committed(i - ledger.prepared_size()))});
        return true;
      }
    }
    return false;
  }

  // Once a transaction is visible or acknowledged, a reader of any of its keys sees it or waits.
  void check(std::size_t txn) {
    bool is_visible = false;
    bool is_missing = false;
    for (const std::size_t group : groups_of(txn)) {
      const Bytes value = groups_[group].value_of(key(group));
      const auto& locks = groups_[group].state.ledger().prepared();
      const auto times = std::count(value.begin(), value.end(), id(txn)[0]);
      is_visible |= times > 0;
      is_missing |=
          times + std::count_if(locks.begin(), locks.end(),
                                [&](const mkv::Transaction& one) { return one.id() == id(txn); }) !=
          1;
    }
    if (is_missing && (is_visible || answers_[txn] == mkv::SUCCESS))
      finding = {"atomic commit",
                 "transaction " + id(txn) + " has committed, but not once on each key"};
    if (is_visible && answers_[txn] == mkv::TRY_AGAIN)
      finding = {"atomic commit",
                 "transaction " + id(txn) + " has committed, but was reported as failed"};
  }

  std::vector<PartitionReplica> groups_;
  std::vector<mkv::Status> answers_;
  std::vector<std::shared_ptr<const Actor>> actors_;
  std::vector<mkv::Call> late_;
  int crashes_;
  int resumes_;
};

}  // namespace

Core two_phase_core() {
  const std::string small = "participants=2 transactions=1 crashes=1 resumes=2";
  return with_values(
      {.name = "two-phase",
       .summary = "transactions on common keys, with their coordinators and participants",
       .scopes = {"participants=3 transactions=2 crashes=1 resumes=1",
                  "participants=3 transactions=2 crashes=1 resumes=2"},
       .small_scopes = {small},
       .plant_scopes = {small, "participants=3 transactions=2 crashes=1 resumes=1"}},
      {{"participants", "groups, each with one key", 2, 4},
       {"transactions", "at the same time", 1, 2},
       {"crashes", "of coordinators and participants", 0, 9},
       {"resumes", "how often a participant stops waiting", 0, 9}},
      [](const Bounds& bounds) { return std::make_unique<TwoPhaseState>(bounds); });
}

}  // namespace plumbline::model
