#pragma once

#include <memory>
#include <string>

#include "nodes/etcd/node.h"
#include "real/plumbd/driver.h"
#include "real/plumbd/stores/etcd/meters.h"
#include "real/plumbd/stores/etcd/rosters.h"

namespace plumbline::process {

// Beside its node, a member of an MVCC store has rosters for the addresses of its peers.
class MvccDriver final : public Driver {
 public:
  using Driver::Driver;

  Status open() override;
  Status force_new_cluster() override;
  Transport& transport() override { return *rosters_; }
  std::unique_ptr<replica::Replica> make_node(World& world,
                                              replica::ReplicaOptions options) override;
  // Listens at --listen-metrics-urls.
  Status before_ready() override;
  void after_ready() override { update_rosters(); }
  void report(const real::Meters& meters, service::MetricsText& text) override;
  void peer_listed(NodeId node, const Address& address) override { rosters_->pin(node, address); }
  void before_halt(const std::string& reason) override;
  bool finds_peers() const override { return settings().naming.has_value(); }

 private:
  void update_rosters();
  void report_removal();
  void refuse_lost_data();
  void warn(const std::string& what) const;
  replica::Replica& replica() { return *node_; }

  std::unique_ptr<Rosters> rosters_;
  etcd::Node* node_ = nullptr;
};

}  // namespace plumbline::process
