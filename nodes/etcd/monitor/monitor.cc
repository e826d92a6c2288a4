#include "nodes/etcd/monitor/monitor.h"

#include <algorithm>
#include <string>
#include <utility>

#include "nodes/etcd/dkv/dkv.h"
#include "nodes/etcd/state/machine.h"
#include "nodes/service/raft_front/readiness.h"

namespace plumbline::etcd {
namespace {

// Their file descriptors are among those that the process keeps for itself.
constexpr std::uint64_t kScrapersMax = 64;

}  // namespace

std::shared_ptr<service::RaftFront> make_front(World& world, replica::Group& group,
                                               const Options& options) {
  const service::FrontOptions front{.http = http_limits_for(options.requests),
                                    .grpc = {.limits = options.connections},
                                    .health = service::ServerHealth::kAlwaysServing,
                                    .checks = state_checks(group)};
  return std::make_shared<service::RaftFront>(world, group, front, kErrorPrefix);
}

Monitor::Monitor(std::shared_ptr<service::RaftFront> front, replica::Group& group,
                 Executor& executor, const WatchService& watches, const Options& options)
    : front_(std::move(front)),
      group_(group),
      watches_(watches),
      options_(options),
      scrapers_(std::make_shared<Clients>(Clients::Limits{.connections = kScrapersMax},
                                          group.options().notice)) {
  front_->check_forwarding(executor);
  front_->add_metrics([this](MetricsText& text) { report(text); });
  add_own_routes(front_->http());
}

Monitor::Monitor(World& world, replica::Group& group, Executor& executor,
                 const WatchService& watches, http2::Server& grpc, const Options& options)
    : Monitor(make_front(world, group, options), group, executor, watches, options) {
  service::add_grpc_health(world, grpc, front_->probes(), service::ServerHealth::kAlwaysServing);
  traffic().count_calls(grpc);
}

void Monitor::add_routes(http1::Server& http) {
  add_own_routes(http);
  front_->add_routes(http);
}

void Monitor::add_own_routes(http1::Server& http) {
  add_health_route(http, group_, front_->probes());
  http.add("GET", "/version", [this](Yield&, const http1::Request&) {
    const std::string& version = options_.maintenance.etcd_version;
    return http1::Response{.content_type = "application/json",
                           .body = R"({"etcdserver":")" + version + R"(","etcdcluster":")" +
                                   version.substr(0, version.rfind('.')) + ".0\"}"};
  });
}

void Monitor::serve_at(std::unique_ptr<Listener> listener) {
  service::Front::Port& port = front_->add_port();
  add_own_routes(port.http);
  front_->serve_at(std::move(listener), scrapers_, &port);
}

void Monitor::report(MetricsText& text) const {
  text.gauge("etcd_server_version", "The version of etcd whose API this member has.")
      .add(1, "server_version=\"" + options_.maintenance.etcd_version + '"');
  report_raft(text);
  report_store(text);
  report_traffic(front_->traffic(), text);
  if (options_.report_process) options_.report_process(text);
}

void Monitor::report_raft(MetricsText& text) const {
  wire::Status status;
  group_.describe(status);
  const auto add = [&](const char* name, const char* help, std::uint64_t value) {
    text.gauge(name, help).add(value);
  };
  add("etcd_server_has_leader", "1 if this member knows a leader.", status.leader_replica() != 0);
  add("etcd_server_is_leader", "1 if this member leads.", group_.core()->leading() != nullptr);
  add("etcd_server_is_learner", "1 if this member is a learner.", service::is_learner(group_));
  text.counter("etcd_server_leader_changes_seen_total", "Leaders that this member has seen.")
      .add(front_->leader_changes());
  if (group_.has_replayed()) {
    add("etcd_server_proposals_committed_total", "The last committed index.", status.commit());
    add("etcd_server_proposals_applied_total", "The last applied index.", status.applied());
    add("etcd_server_proposals_pending", "Entries of the log that are not applied yet.",
        status.last_index() - std::min(status.applied(), status.last_index()));
  }
}

void Monitor::report_store(MetricsText& text) const {
  const auto& machine = machine_of(group_);
  // The second name is that of older dashboards. No space waits for a defragmentation.
  for (const char* const name :
       {"etcd_mvcc_db_total_size_in_bytes", "etcd_debugging_mvcc_db_total_size_in_bytes",
        "etcd_mvcc_db_total_size_in_use_in_bytes"}) {
    text.gauge(name, "The size of the records in RocksDB.").add(machine.bytes());
  }
  if (const std::uint64_t quota = options_.maintenance.quota_bytes; quota != 0) {
    text.gauge("etcd_server_quota_backend_bytes", "The size that raises NOSPACE.").add(quota);
  }
  text.gauge("plumbline_rocksdb_durable_index", "The last index that RocksDB has made durable.")
      .add(group_.saved().value_or(LogIndex()).value);
  const WatchService::Counts watches = watches_.counts();
  text.gauge("etcd_debugging_mvcc_watch_stream_total", "Open streams of watchers.")
      .add(watches.streams);
  text.gauge("etcd_debugging_mvcc_watcher_total", "Watchers.").add(watches.watchers);
  text.counter("etcd_debugging_mvcc_events_total", "Events that were sent to watchers.")
      .add(watches.events);
  if (!group_.has_replayed()) return;
  text.gauge("etcd_debugging_mvcc_compact_revision", "The revision of the last compaction.")
      .add(static_cast<std::uint64_t>(std::max<std::int64_t>(machine.compacted(), 0)));
  text.gauge("etcd_debugging_mvcc_current_revision", "The revision of the store.")
      .add(machine.revision().value);
}

}  // namespace plumbline::etcd
