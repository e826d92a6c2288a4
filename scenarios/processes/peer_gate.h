#pragma once

#include <sys/types.h>

#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "scenarios/processes/link_proxy.h"

namespace plumbline::harness {

// One address of a node for all its peers, for servers that cannot be given an address for each
// link. It finds out which process has dialled, and passes the connection to the proxy of that
// link. Connections of other processes are closed, so that none escapes a partition.
class PeerGate {
 public:
  // The processes that may dial now, each with the proxy of its link to this node.
  using Links = std::function<std::vector<std::pair<pid_t, LinkProxy*>>()>;

  // Listens on a loopback port of the kernel's choice. Errors: those of listening.
  static Result<std::unique_ptr<PeerGate>> open(real::EventLoop& loop, Links links);
  ~PeerGate();
  PeerGate(const PeerGate&) = delete;
  PeerGate& operator=(const PeerGate&) = delete;

  Address address() const;

 private:
  struct Core;
  explicit PeerGate(std::shared_ptr<Core> core) : core_(std::move(core)) {}
  std::shared_ptr<Core> core_;
};

}  // namespace plumbline::harness
