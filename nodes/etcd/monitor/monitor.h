#pragma once

#include <cstdint>
#include <memory>

#include "network/http1/server.h"
#include "network/http2/server.h"
#include "nodes/etcd/executor.h"
#include "nodes/etcd/maintenance/space.h"
#include "nodes/etcd/monitor/health.h"
#include "nodes/etcd/monitor/traffic.h"
#include "nodes/etcd/options.h"
#include "nodes/etcd/watch/watch_service.h"
#include "nodes/replica/group.h"
#include "nodes/service/front/metrics_text.h"
#include "nodes/service/raft_front/raft_front.h"
#include "nodes/world/world.h"

namespace plumbline::etcd {

// A front with the limits and checks of an MVCC store.
std::shared_ptr<service::RaftFront> make_front(World& world, replica::Group& group,
                                               const Options& options);

// Gives a front what etcd's tools expect of /health, /version and /metrics.
class Monitor {
 public:
  // REQUIRES: all of them live as long as the node, as this does.
  Monitor(std::shared_ptr<service::RaftFront> front, replica::Group& group, Executor& executor,
          const WatchService& watches, Space& space, const Options& options);

  // Serves them, and no keys, at a further address. REQUIRES: the log is recovered.
  void serve_at(std::unique_ptr<Listener> listener);

 private:
  void add_own_routes(http1::Server& http);
  void report(service::MetricsText& text) const;
  void report_raft(service::MetricsText& text) const;
  void report_space(service::MetricsText& text) const;
  void report_store(service::MetricsText& text) const;

  const std::shared_ptr<service::RaftFront> front_;
  replica::Group& group_;
  const WatchService& watches_;
  const Options& options_;
  Space& space_;
  const std::shared_ptr<Clients> scrapers_;  // the clients of serve_at()
};

}  // namespace plumbline::etcd
