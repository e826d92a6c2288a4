#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "nodes/replica/port_observer.h"
#include "nodes/replica/replica.h"
#include "nodes/service/front/front.h"

namespace plumbline::service {

// The front of a member of a Raft group. It adds the group's readiness and metrics.
class RaftFront final : public Front, public replica::PortObserver {
 public:
  // See add_raft_checks() for `error_prefix`. REQUIRES: the group lives as long as the node.
  RaftFront(World& world, replica::Group& group, FrontOptions options = {},
            const std::string& error_prefix = {});

  // From now on it counts the node's requests in frames, and shuts down when the node does.
  void attach(replica::Replica& node);
  // For a store whose members send commands to the leader, with its forward::Executor.
  void check_forwarding(const auto& executor) {
    const auto run = [this, &executor](Yield&) {
      return group_.core()->leader() ? executor.forwarding_problem() : Problem();
    };
    probes().add({.name = "forwarding", .run = run, .is_quiet = true});
  }
  std::uint64_t leader_changes() const { return leader_changes_; }

 private:
  std::unique_ptr<Stream> observe(std::unique_ptr<Stream> stream, std::size_t received) override;
  std::shared_ptr<replica::RequestObserver> observe_requests() override;
  void send_clients_away() override { shut_down(); }
  bool clients_have_left() const override { return is_drained(); }

  void look_at_leader();
  void report(MetricsText& text);

  World& world_;
  replica::Group& group_;
  Term led_in_;  // the last term with a leader
  std::uint64_t leader_changes_ = 0;
};

// Null if none is attached.
inline Front* front_of(replica::Replica& node) {
  return dynamic_cast<RaftFront*>(node.client_port().observer());
}

}  // namespace plumbline::service
