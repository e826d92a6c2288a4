#include "nodes/replica/neighbours.h"

#include <algorithm>
#include <utility>

namespace plumbline::replica {
namespace {

constexpr trace::Kind kNodeAlive{"replica.node_alive", "exchanges heartbeats with n{a}"};
constexpr trace::Kind kNodeSilent{"replica.node_silent",
                                  "no longer exchanges heartbeats with n{a}"};

}  // namespace

Neighbours::Neighbours(World& world, const raft::Options& timing, Changed changed)
    : world_(world),
      interval_(timing.heartbeat_interval),
      timeout_(timing.election_timeout),
      grace_ticks_((timing.grace().ns + interval_.ns - 1) / interval_.ns),
      changed_(std::move(changed)),
      life_(world.random.bits(Key("replica.life")) | 1) {}

void Neighbours::start() { tick(); }

void Neighbours::add(NodeId node) {
  if (node == world_.self) return;
  const auto [added, is_new] = nodes_.try_emplace(node);
  if (is_new && ticks_ > 0) send_heartbeat(node, added->second);
}

void Neighbours::tick() {
  ++ticks_;
  for (auto& [node, neighbour] : nodes_) {
    if (neighbour.life != 0 && interval_ * (neighbour.silent_ticks++ - grace_ticks_) >= timeout_) {
      const std::uint64_t before = life_of(node);
      neighbour = {};
      report_change(node, before);
    }
    send_heartbeat(node, neighbour);
  }
  world_.tasks.call_at(world_.clock.now() + interval_, [this] { tick(); });
}

void Neighbours::send_heartbeat(NodeId to, const Neighbour& neighbour) {
  wire::PeerMessage message;
  message.mutable_heartbeat()->set_life(life_);
  message.mutable_heartbeat()->set_heard_life(neighbour.life);
  message.set_disk_full(log_ != nullptr && log_->is_full());
  world_.transport.send(to, {"node-heartbeat", ticks_}, message.SerializeAsString());
}

void Neighbours::receive(NodeId from, const wire::NodeHeartbeat& heartbeat) {
  const std::uint64_t before = life_of(from);
  Neighbour& neighbour = nodes_[from];
  const bool is_new = std::exchange(neighbour.life, heartbeat.life()) != heartbeat.life();
  neighbour.hears_us = heartbeat.heard_life() == life_;
  note_message(from);
  if (is_new) send_heartbeat(from, neighbour);
  report_change(from, before);
}

void Neighbours::note_message(NodeId from) {
  const auto found = nodes_.find(from);
  if (found == nodes_.end()) return;
  found->second.heard_at = world_.clock.now();
  found->second.silent_ticks = 0;
}

void Neighbours::connection_closed(NodeId node) {
  const auto found = nodes_.find(node);
  if (found == nodes_.end()) return;
  found->second.silent_ticks = std::max(found->second.silent_ticks, grace_ticks_);
}

void Neighbours::report_change(NodeId node, std::uint64_t life_before) {
  if (life_of(node) == life_before) return;
  world_.trace.emit(is_alive(node) ? kNodeAlive : kNodeSilent, node.value);
  changed_(node);
}

std::uint64_t Neighbours::life_of(NodeId node) const {
  if (node == world_.self) return life_;
  const auto found = nodes_.find(node);
  return found != nodes_.end() && found->second.hears_us ? found->second.life : 0;
}

}  // namespace plumbline::replica
