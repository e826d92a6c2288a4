#pragma once

#include <cstdint>
#include <memory>

#include "network/http1/server.h"
#include "network/http2/server.h"
#include "nodes/etcd/executor.h"
#include "nodes/etcd/monitor/health.h"
#include "nodes/etcd/monitor/metrics_text.h"
#include "nodes/etcd/monitor/traffic.h"
#include "nodes/etcd/options.h"
#include "nodes/etcd/watch/watch_service.h"
#include "nodes/replica/group.h"
#include "nodes/world/world.h"

namespace plumbline::etcd {

// What monitoring asks a member: /metrics, /version, and the checks of its health.
class Monitor {
 public:
  // Counts calls as Traffic does. REQUIRES: all of them live as long as the node, as this does.
  Monitor(World& world, replica::Group& group, Executor& executor, const WatchService& watches,
          http2::Server& grpc, const Options& options);

  void add_routes(http1::Server& http);
  // Serves these routes, and nothing else, at a further address. REQUIRES: the log is recovered.
  void serve_at(std::unique_ptr<Listener> listener);
  Traffic& traffic() { return traffic_; }

 private:
  void accept(Yield& yield, Listener& listener);
  void look_at_leader();
  http1::Response answer_metrics();
  void report_raft(MetricsText& text) const;
  void report_store(MetricsText& text) const;

  World& world_;
  replica::Group& group_;
  const WatchService& watches_;
  const Options& options_;
  Health health_;
  Traffic traffic_;
  http1::Server alone_;                      // for serve_at()
  const std::shared_ptr<Clients> scrapers_;  // its clients
  Term led_in_;                              // the last term with a leader
  std::uint64_t leader_changes_ = 0;
};

}  // namespace plumbline::etcd
