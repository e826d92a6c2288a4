#pragma once

#include <map>
#include <memory>
#include <string>
#include <utility>

#include "nodes/replica/replica.h"
#include "nodes/service/startup/peer_finder.h"
#include "real/asio/asio_world.h"
#include "real/asio/loop.h"
#include "real/meters/meters.h"
#include "real/plumbd/stores/settings.h"

namespace plumbline::process {

// The parts of the process that a Driver may use, except in its destructor.
struct Host {
  const ReplicaSettings& settings;
  real::EventLoop& loop;
  real::AsioWorld& machine;
  std::map<NodeId, Address>& book;  // of the peers, as the transport has it
  startup::PeerFinder* finder = nullptr;
};

// What a store does in the process during one start of its node. It outlives that node. Most stores
// only make the node.
class Driver {
 public:
  explicit Driver(const Host& host) : host_(host) {}
  virtual ~Driver() = default;

  // The process calls these once, in this order. Errors: a line for the operator.
  virtual Status open() { return {}; }
  // Only for a member with --force-new-cluster, and only if that flag is to act.
  virtual Status force_new_cluster() { return {}; }
  virtual Transport& transport() { return host_.machine.world().transport; }
  virtual std::unique_ptr<replica::Replica> make_node(World& world,
                                                      replica::ReplicaOptions options) = 0;
  virtual Status before_ready() { return {}; }
  virtual void after_ready() {}

  // Adds to /metrics, after the process has reported these meters.
  virtual void report(const real::Meters& /*meters*/, service::MetricsText& /*text*/) {}
  // The roster that the driver gives to the finder overrides all other addresses.
  virtual bool finds_peers() const { return false; }
  // The process has read this address from --peers-file again.
  virtual void peer_listed(NodeId /*node*/, const Address& /*address*/) {}
  // The driver may end the process with a line of its own.
  virtual void before_halt(const std::string& /*reason*/) {}

 protected:
  const Host& host() const { return host_; }
  const ReplicaSettings& settings() const { return host_.settings; }

 private:
  const Host host_;
};

template <class StoreDriver>
std::unique_ptr<Driver> make_driver(const Host& host) {
  return std::make_unique<StoreDriver>(host);
}

}  // namespace plumbline::process
