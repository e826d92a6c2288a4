#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "nodes/base/hash.h"
#include "nodes/partition/placement/registry.h"
#include "nodes/partition/placement/shape.h"
#include "nodes/partition/placement/step_run.h"
#include "scenarios/stores/model/partition_replica.h"
#include "scenarios/stores/model/value_model.h"

namespace plumbline::model {
namespace {

// A partition on nodes 1 and 2 is split and merged again. With `moves`, the child first moves from
// node 2 to node 3, and the merge moves it back. Raft is a committed log for each group: node 1
// leads and applies at once, the others apply and receive snapshots at any time.
class PartitionState final : public ValueState {
 public:
  explicit PartitionState(const Bounds& bounds)
      : moves_(bounds.at("moves")),
        writes_(bounds.at("writes")),
        snapshots_(bounds.at("snapshots")),
        elections_(bounds.at("elections")),
        give_ups_(bounds.at("give-ups")) {
    placement::Registry registry;
    registry.begin(job(mkv::Job::FOUND, 0, {1, 2}));
    mkv::Ending opened;
    opened.set_number(registry.state().last_number());
    registry.end_step(opened);
    const mkv::Placement& first = *registry.find(kKey);
    PartitionReplica empty;
    *empty.state.mutable_shape() = first.shape();
    for (const mkv::Replica& one : first.replicas())
      members_[{one.node(), first.shape().group()}] = {one.id(), 0, share(empty)};
    known_group_ = first.shape().group();
    registry.begin(job(mkv::Job::SPLIT, 1, {}));
    continue_with(std::move(registry));
  }

  std::unique_ptr<ValueState> copy() const override {
    return std::make_unique<PartitionState>(*this);
  }

  void step(Choice& choice) override {
    if (!step_driver(choice) && !step_client(choice) && !step_follower(choice) &&
        !step_snapshot(choice))
      return;
    const auto serves = [](const auto& one) {
      const mkv::Shape& shape = one.second.shape();
      return one.first.first == kLeader && placement::is_serving(shape) &&
             placement::range_of(shape).contains(kKey);
    };
    const auto owners = std::count_if(members_.begin(), members_.end(), serves);
    if (owners > 1 || (owners == 0 && registry_->state().jobs().empty()))
      finding = {"one owner of a key", std::to_string(owners) + " groups serve the key"};
  }

  std::uint64_t fingerprint() const override {
    std::uint64_t hash = hash_bytes(acknowledged_, registry_hash_);
    for (const int left : {moves_, writes_, snapshots_, elections_, give_ups_})
      hash = combine(hash, left);
    for (const auto* all : {&members_, &in_flight_}) {
      for (const auto& [place, one] : *all)
        hash = combine(combine(combine(combine(hash, place.first), one.id), one.applied),
                       one.data->hash);
      hash = mix(hash);
    }
    for (const auto& [group, log] : logs_) {
      for (const auto& entry : log)
        hash = combine(combine(hash, entry->command.kind()), entry->hash_after);
    }
    for (const auto& [place, id] : ended_)
      hash = combine(combine(combine(hash, place.first), place.second), id);
    for (const std::uint32_t id : cancelled_) hash = combine(hash, id);
    for (const auto& [number, run] : drivers_) {
      hash += combine(combine(mix(number), static_cast<int>(run->phase())),
                      run->ending() ? 1 + run->ending()->kind() : 0);
    }
    return combine(hash, known_group_);
  }

 private:
  static constexpr std::uint32_t kLeader = 1;
  static constexpr const char* kKey = "z";

  using Place = std::pair<std::uint32_t, std::uint32_t>;  // node and group
  struct Data {
    PartitionReplica replica;
    std::uint64_t hash = 0;
  };
  struct Member {
    const mkv::Shape& shape() const { return data->replica.state.shape(); }

    std::uint32_t id = 0;
    std::size_t applied = 0;
    std::shared_ptr<const Data> data;
  };
  struct Entry {
    mkv::Command command;
    std::uint64_t hash_after = 0;
  };

  static std::shared_ptr<const Data> share(PartitionReplica replica) {
    replica.drop_rows_outside();
    const std::uint64_t hash = replica.hash();
    return std::make_shared<Data>(Data{std::move(replica), hash});
  }

  static mkv::Job job(mkv::Job::Kind kind, std::uint64_t id,
                      const std::vector<std::uint32_t>& nodes) {
    mkv::Job made;
    made.set_kind(kind);
    made.mutable_shape()->set_id(id);
    if (kind == mkv::Job::SPLIT) made.add_keys("m");
    for (const std::uint32_t node : nodes) {
      mkv::Replica& replica = *made.add_replicas();
      replica.set_node(node);
      replica.set_member(node);
    }
    return made;
  }

  // A merge that was given up is tried again.
  void continue_with(placement::Registry registry) {
    if (registry.state().jobs().empty() && registry.placements().size() > 1) {
      registry.begin(std::exchange(moves_, 0) > 0 ? job(mkv::Job::MOVE, 2, {1, 3})
                                                  : job(mkv::Job::MERGE, 1, {}));
    }
    registry_hash_ = hash_bytes(registry.save().SerializeAsString());
    registry_ = std::make_shared<placement::Registry>(std::move(registry));
    add_driver();
  }

  void add_driver() {
    for (const mkv::Job& open : registry_->state().jobs())
      drivers_.emplace_back(open.step().number(),
                            std::make_shared<placement::StepRun>(open.step()));
  }

  const mkv::Shape* shape_at(Place place) const {
    return members_.contains(place) ? &members_.at(place).shape() : nullptr;
  }

  bool may_begin(Place place, std::uint32_t id) const {
    return !members_.contains(place) && (!ended_.contains(place) || ended_.at(place) < id);
  }

  void end(Place place, std::uint32_t up_to) {
    members_.erase(place);
    ended_[place] = up_to;
  }

  mkv::Reply apply(Place place, const mkv::Command& command) {
    Member& member = members_.at(place);
    const auto& listed = command.step().replicas();
    const auto own = std::find_if(listed.begin(), listed.end(), [&](const mkv::Replica& one) {
      return one.node() == place.first;
    });
    const bool absorbs = pipeline::absorbs(member.shape(), command);
    const Place source{place.first, absorbs ? command.step().others(0).group() : 0};
    if (absorbs && !members_.contains(source)) {
      finding = {"equal states",
                 "node " + std::to_string(place.first) + " applies a merge without its source"};
      return {};
    }
    PartitionReplica next = member.data->replica;
    const pipeline::Effects effects =
        next.apply(command, absorbs ? &members_.at(source).data->replica : nullptr);
    if (absorbs) end(source, UINT32_MAX);
    for (const mkv::GroupState& child : effects.children) {
      const Place born{place.first, child.shape().group()};
      if (own != listed.end() && may_begin(born, own->id()))
        members_[born] = {own->id(), 0, share({child, next.rows})};
    }
    member.data = share(std::move(next));
    ++member.applied;
    return effects.reply;
  }

  mkv::Reply propose(std::uint32_t group, mkv::Command command) {
    const Place place{kLeader, group};
    if (!members_.contains(place)) return placement::make_reply(mkv::Reply::ELSEWHERE);
    const Member before = members_.at(place);
    command.set_staged_for(before.shape().version());
    mkv::Reply reply = apply(place, command);
    // An entry without effect would only make more states.
    const std::uint64_t hash = members_.at(place).data->hash;
    if (hash == before.data->hash) {
      members_[place] = before;
    } else {
      logs_[group].push_back(std::make_shared<Entry>(Entry{std::move(command), hash}));
    }
    return reply;
  }

  mkv::Reply answer(const mkv::Call& call) {
    const mkv::Step& step = call.command().step();
    if (call.kind() == mkv::Call::EXECUTE) return propose(call.group(), call.command());
    if (step.kind() == mkv::Step::MERGE)
      return placement::answer_merge(call, shape_at({call.node(), call.group()}),
                                     shape_at({call.node(), step.others(0).group()}));
    const auto added = members_.find({step.add().node(), call.group()});
    const bool has_joined = added != members_.end() && added->second.id == step.add().id();
    if (call.kind() == mkv::Call::CANCEL_MOVE && !has_joined) cancelled_.insert(step.add().id());
    const bool is_cancelled = cancelled_.contains(step.add().id());
    mkv::Reply reply = placement::make_reply(has_joined || is_cancelled ? mkv::Reply::DONE
                                                                        : mkv::Reply::EXHAUSTED);
    if (is_cancelled) reply.mutable_ending()->set_kind(mkv::Ending::GIVEN_UP);
    return reply;
  }

  // A former leader of the registry goes on with its step, however late.
  bool step_driver(Choice& choice) {
    for (auto driver = drivers_.begin(); driver != drivers_.end(); ++driver) {
      const auto [number, before] = *driver;
      const std::size_t at = driver - drivers_.begin();
      if (before->ending()) {
        if (!choice.offer("driver % ends step %", at, number)) continue;
        drivers_.erase(driver);
        placement::Registry next = *registry_;
        next.end_step(*before->ending());
        if (hash_bytes(next.save().SerializeAsString()) != registry_hash_)
          continue_with(std::move(next));
        return true;
      }
      const bool gives_up = give_ups_ > 0 && choice.offer("driver % gives step % up", at, number);
      if (!gives_up && !choice.offer("driver % makes the next calls of step %", at, number))
        continue;
      const auto run = std::make_shared<placement::StepRun>(*before);
      driver->second = run;
      if (gives_up) {
        run->give_up();
        give_ups_ -= run->phase() == before->phase() ? 0 : 1;
        return true;
      }
      std::vector<mkv::Reply> replies;
      for (const mkv::Call& call : run->calls()) replies.push_back(answer(call));
      run->take(replies);
      return true;
    }
    if (elections_ == 0 || registry_->state().jobs().empty() ||
        !choice.offer("another node leads the registry"))
      return false;
    --elections_;
    add_driver();
    return true;
  }

  // The client asks the registry only after a refusal.
  bool step_client(Choice& choice) {
    if (writes_ == 0 || !choice.offer("the client writes to group %", known_group_)) return false;
    mkv::Command write;
    add_append(write, kKey, "x");
    const mkv::Reply reply = propose(known_group_, write);
    if (reply.fate() != mkv::Reply::DONE) {
      known_group_ = registry_->find(kKey)->shape().group();
      return true;
    }
    --writes_;
    acknowledged_ += "x";
    if (reply.response().rows(0).value() != acknowledged_)
      finding = {"linearizability", "an acknowledged write is lost"};
    return true;
  }

  bool step_follower(Choice& choice) {
    for (const auto& [own, member] : members_) {
      const Place place = own;
      const auto leader = members_.find({kLeader, place.second});
      if (leader != members_.end() && member.applied < leader->second.applied &&
          choice.offer("node % applies an entry of group %", place.first, place.second)) {
        const Entry& entry = *logs_.at(place.second).at(member.applied);
        apply(place, entry.command);
        if (!finding && member.data->hash != entry.hash_after)
          finding = {"equal states",
                     "node " + std::to_string(place.first) + " differs from the leader"};
        return true;
      }
      const bool may_end =
          registry_->has_ended(GroupId(place.second), ReplicaId(member.id)) &&
          !placement::awaits_merge(member.shape(),
                                   shape_at({place.first, member.shape().frozen_for()}));
      if (!may_end ||
          !choice.offer("node % ends its replica of group %", place.first, place.second))
        continue;
      end(place, member.id);
      return true;
    }
    return false;
  }

  bool step_snapshot(Choice& choice) {
    for (auto sent = in_flight_.begin(); sent != in_flight_.end(); ++sent) {
      const auto [place, image] = *sent;
      if (!choice.offer("node % receives a snapshot of group %", place.first, place.second))
        continue;
      in_flight_.erase(sent);
      const auto own = members_.find(place);
      const bool is_newer = own != members_.end() && own->second.id == image.id &&
                            own->second.applied < image.applied;
      if (is_newer || may_begin(place, image.id)) members_[place] = image;
      return true;
    }
    for (auto leader = members_.begin(); leader != members_.end() && leader->first.first == kLeader;
         ++leader) {
      for (std::uint32_t id = 1; id <= registry_->state().last_replica(); ++id) {
        if (offer_snapshot(choice, leader->second, id)) return true;
      }
    }
    return false;
  }

  // Only snapshots for a replica that could do without one count for the bound.
  bool offer_snapshot(Choice& choice, const Member& leader, std::uint32_t id) {
    const mkv::Replica* const listed =
        registry_->find_replica(GroupId(leader.shape().group()), ReplicaId(id));
    if (listed == nullptr) return false;
    const Place place{listed->node(), leader.shape().group()};
    const bool joins = may_begin(place, id);
    const bool lags =
        snapshots_ > 0 && members_.contains(place) && members_.at(place).applied < leader.applied;
    if (in_flight_.contains(place) || (!joins && !lags) ||
        !choice.offer("the leader of group % sends a snapshot to replica %", place.second, id))
      return false;
    snapshots_ -= joins ? 0 : 1;
    in_flight_[place] = {id, leader.applied, leader.data};
    return true;
  }

  int moves_;
  int writes_;
  int snapshots_;
  int elections_;
  int give_ups_;
  std::shared_ptr<const placement::Registry> registry_;
  std::uint64_t registry_hash_ = 0;
  std::vector<std::pair<std::uint64_t, std::shared_ptr<const placement::StepRun>>> drivers_;
  std::map<std::uint32_t, std::vector<std::shared_ptr<const Entry>>> logs_;
  std::map<Place, Member> members_;
  std::map<Place, Member> in_flight_;
  std::map<Place, std::uint32_t> ended_;
  std::set<std::uint32_t> cancelled_;  // replicas of moves
  std::uint32_t known_group_ = 0;      // by the client
  Bytes acknowledged_;
};

}  // namespace

Core partition_core() {
  const std::string small = "moves=0 writes=1 snapshots=1 elections=0 give-ups=1";
  return with_values(
      {.name = "partition",
       .summary = "a split, a move and a merge with late replicas, late snapshots and an old map",
       .scopes = {"moves=1 writes=2 snapshots=1 elections=0 give-ups=0",
                  "moves=1 writes=1 snapshots=1 elections=1 give-ups=1"},
       .small_scopes = {small},
       .plant_scopes = {small, "moves=0 writes=2 snapshots=0 elections=1 give-ups=1"}},
      {{"moves", "of the child before the merge", 0, 1},
       {"writes", "that are acknowledged", 0, 9},
       {"snapshots", "for replicas that lag", 0, 9},
       {"elections", "in the registry; the former leader goes on", 0, 9},
       {"give-ups", "of merges and moves", 0, 9}},
      [](const Bounds& bounds) { return std::make_unique<PartitionState>(bounds); });
}

}  // namespace plumbline::model
