#include "tests/nodes/replica/hosted/stores.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <utility>

namespace plumbline::replica::test {
namespace {

// The fixed group has one member, so that it sends nothing.
ReplicaOptions options_of(NodeId node) {
  return {.self = ReplicaId(node.value),
          .members = {{ReplicaId(1), NodeId(1)}},
          .join = node != NodeId(1),
          .client_address = {"n" + std::to_string(node.value), 7070},
          .log = {.segment_bytes = 32 << 10, .identity = {1, node}}};
}

}  // namespace

Stores::Stores(Settings settings)
    : simulation(settings.options), invariants_(simulation, nodes, 1, [this](NodeId node) {
        const std::vector<sim::Damage>& all = simulation.damages();
        return std::count_if(all.begin(), all.end(),
                             [node](const auto& one) { return one.node == node; });
      }) {
  const bool checks = settings.checks_invariants;
  if (checks) simulation.set_after_event([this](NodeId node) { invariants_.after_event(node); });
  simulation.set_on_message([this, checks](NodeId from, std::string_view kind, BytesView payload) {
    ++sent[std::string(kind)];
    if (checks) invariants_.message_sent(from, kind, payload);
  });
  simulation.set_on_halt([](NodeId node, const std::string& why) {
    ADD_FAILURE() << "n" << node.value << " halts: " << why;
  });
  for (const NodeId node : nodes) {
    ReplicaOptions options = options_of(node);
    if (settings.tune) settings.tune(options);
    simulation.add_node(node, options.client_address.host, [options](World& world) {
      return std::make_unique<Store>(world, options);
    });
  }
  for (const NodeId node : nodes) simulation.start(node);
  simulation.run_for(milliseconds(200));
  for (std::uint32_t i = 0; i < settings.groups; ++i) groups.emplace_back(2 + i);
  for (const NodeId node : nodes) {
    on(node, [this](Store& store) {
      for (const GroupId id : groups) store.create(id);
    });
  }
  EXPECT_TRUE(settle()) << describe();
}

Stores::~Stores() {
  invariants_.at_end();
  if (const auto found = invariants_.violation())
    ADD_FAILURE() << found->property << ": " << found->sentence;
  simulation.set_after_event({});
}

Store* Stores::store(NodeId node) const {
  auto* const found = node ? static_cast<Store*>(simulation.node(node)) : nullptr;
  return found != nullptr && found->is_started ? found : nullptr;
}

Group* Stores::member(NodeId node, GroupId id) const {
  return store(node) == nullptr ? nullptr : store(node)->group(id);
}

NodeId Stores::leader(GroupId id) const {
  std::pair<Term, NodeId> latest;
  for (const NodeId node : nodes) {
    const Group* const group = member(node, id);
    if (group == nullptr || group->core()->leading() == nullptr) continue;
    latest = std::max(latest, {group->core()->term(), node});
  }
  return latest.second;
}

void Stores::on(NodeId node, std::function<void(Store&)> call) const {
  Store* const there = store(node);
  if (there == nullptr) return;
  there->world.tasks.call_at(there->world.clock.now(),
                             [there, call = std::move(call)] { call(*there); });
}

void Stores::on(NodeId node, GroupId id, std::function<void(Group&)> call) const {
  on(node, [id, call = std::move(call)](Store& store) {
    if (Group* const group = store.group(id)) call(*group);
  });
}

void Stores::write(GroupId id, const Blob& command) {
  on(leader(id), id, [this, id, command](Group& group) {
    group.propose(command, [this, id, before = acknowledged[id]](const Reply& reply) {
      ++endings[reply.how];
      if (reply.how != Ended::kDone) return;
      EXPECT_GT(reply.answer.revision, before);
      acknowledged[id] = std::max(acknowledged[id], reply.answer.revision);
    });
  });
}

void Stores::read(NodeId node, GroupId id) {
  on(node, id, [this, id](Group& group) {
    group.read({}, /*from_here=*/false, [this, before = acknowledged[id]](const Reply& reply) {
      ++endings[reply.how];
      EXPECT_TRUE(reply.how != Ended::kDone || reply.answer.revision >= before);
    });
  });
}

void Stores::move(GroupId id, NodeId from, NodeId to, ReplicaId as) const {
  on(leader(id), id, [=](Group& group) {
    const raft::Configuration& members = group.core()->configuration();
    raft::MemberChange change{.id = as, .node = to};
    for (const raft::Seat& seat : members.seats) {
      if (seat.node == to) return;
      if (seat.node == from) change.replaces = seat.id;
    }
    if (change.replaces) group.change_members({{change}}, [](const Reply&) {});
  });
}

void Stores::cut(NodeId a, NodeId b, bool blocked) {
  simulation.set_link(a, b, {.blocked = blocked});
  simulation.set_link(b, a, {.blocked = blocked});
}

bool Stores::is_settled(GroupId id) const {
  const Group* const leading = member(leader(id), id);
  if (leading == nullptr) return false;
  const auto& seats = leading->core()->configuration().seats;
  return std::all_of(seats.begin(), seats.end(), [&](const raft::Seat& seat) {
    const Group* const group = member(seat.node, id);
    if (group == nullptr) return !simulation.is_up(seat.node);
    return group->core()->is_asleep() && group->applied() == leading->core()->last_index();
  });
}

bool Stores::settle(Duration limit) {
  for (Duration passed; passed < limit; passed = passed + milliseconds(20)) {
    simulation.run_for(milliseconds(20));
    if (std::all_of(groups.begin(), groups.end(), [this](GroupId id) { return is_settled(id); }))
      return true;
  }
  return false;
}

std::string Stores::describe() const {
  const auto id =
      std::find_if(groups.begin(), groups.end(), [this](GroupId one) { return !is_settled(one); });
  if (id == groups.end()) return "all groups are settled";
  std::string text = "group " + std::to_string(id->value);
  for (const NodeId node : nodes) {
    const Group* const group = member(node, *id);
    text += "\n" + simulation.name(node) + ": " + (group == nullptr ? "none" : group->describe());
  }
  return text;
}

}  // namespace plumbline::replica::test
