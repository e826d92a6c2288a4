#pragma once

#include <cstdint>
#include <vector>

#include "network/wire/messages.pb.h"
#include "scenarios/system/system.h"

namespace plumbline::scenarios {

// Asks each server for the status of each group, again and again while it lives.
class ReplicaObserver : public Observer {
 public:
  // The groups have the numbers from 1 on.
  ReplicaObserver(World& world, const std::vector<Server>& servers, std::uint32_t groups);

  // Each answered lately, and all have applied the same log of each group to its end.
  bool has_recovered() const override;
  // The one that last said that it leads the highest term of the first group.
  std::optional<NodeId> leader() const override;
  std::string describe() const override;

 private:
  struct Seen {
    Server server;
    GroupId group;
    std::optional<wire::Status> status;  // nothing when it did not answer the last time
  };
  void observe(Yield& yield, Seen& seen);

  World& world_;
  std::vector<Seen> seen_;  // group by group, each in the order of the servers
};

}  // namespace plumbline::scenarios
