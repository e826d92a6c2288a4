#include "nodes/etcd/monitor/monitor.h"

#include <algorithm>
#include <string>
#include <utility>

#include "nodes/base/hex.h"
#include "nodes/etcd/dkv/dkv.h"
#include "nodes/etcd/leader_check.h"
#include "nodes/etcd/state/machine.h"
#include "nodes/service/raft_front/readiness.h"

namespace plumbline::etcd {
namespace {

// Their file descriptors are among those that the process keeps for itself.
constexpr std::uint64_t kScrapersMax = 64;

void report_counts(const LiveState::Counts& counts, service::MetricsText& text) {
  text.counter("etcd_mvcc_put_total", "Puts that were applied.").add(counts.puts);
  text.counter("etcd_mvcc_delete_total", "Keys that were deleted.").add(counts.deletes);
  text.counter("etcd_server_slow_apply_total", "Commands that took more than 100 ms to apply.")
      .add(counts.slow_commands);
  text.counter("etcd_debugging_lease_granted_total", "New leases.").add(counts.granted_leases);
  text.counter("etcd_debugging_lease_renewed_total", "Keep-alives of this member's clients.")
      .add(counts.renewed_leases);
  text.counter("etcd_debugging_lease_revoked_total", "Leases that have ended, for any reason.")
      .add(counts.revoked_leases);
  text.counter("etcd_debugging_server_lease_expired_total", "Leases that have expired.")
      .add(counts.expired_leases);
}

}  // namespace

std::shared_ptr<service::RaftFront> make_front(World& world, replica::Group& group,
                                               const Options& options) {
  const service::FrontOptions front{.http = http_limits_for(options.requests),
                                    .grpc = {.limits = options.connections},
                                    .health = service::ServerHealth::kAlwaysServing,
                                    .checks = state_checks(group),
                                    .word_lag = word_lag};
  return std::make_shared<service::RaftFront>(world, group, front, kErrorPrefix);
}

Monitor::Monitor(std::shared_ptr<service::RaftFront> front, replica::Group& group,
                 Executor& executor, const WatchService& watches, Space& space,
                 const Options& options)
    : front_(std::move(front)),
      group_(group),
      watches_(watches),
      options_(options),
      space_(space),
      scrapers_(std::make_shared<Clients>(Clients::Limits{.connections = kScrapersMax},
                                          group.options().notice)) {
  front_->check_forwarding(executor);
  front_->add_metrics([this](service::MetricsText& text) { report(text); });
  add_own_routes(front_->http());
}

void Monitor::add_own_routes(http1::Server& http) {
  add_health_route(http, group_, front_->probes());
  http.add("GET", "/version", [this](Yield&, const http1::Request&) {
    const MaintenanceOptions& versions = options_.maintenance;
    std::string body = R"({"etcdserver":")" + versions.etcd_version + R"(","etcdcluster":")" +
                       versions.cluster_version();
    if (!versions.storage_version().empty())
      body += R"(","storage":")" + versions.storage_version();
    return http1::Response{.content_type = "application/json", .body = body + "\"}"};
  });
}

void Monitor::serve_at(std::unique_ptr<Listener> listener) {
  service::Front::Port& port = front_->add_port();
  add_own_routes(port.http);
  front_->serve_at(std::move(listener), scrapers_, &port);
}

void Monitor::report(service::MetricsText& text) const {
  text.gauge("etcd_server_version", "The version of etcd whose API this member has.")
      .add(1, "server_version=\"" + options_.maintenance.etcd_version + '"');
  const std::string version = options_.maintenance.cluster_version();
  text.gauge("etcd_cluster_version", "The major and minor version of etcd's API.")
      .add(1, service::label("cluster_version", version.substr(0, version.rfind('.'))));
  const std::string id = hex16(group_.options().self.value);
  text.gauge("etcd_server_id", "The id of this member, in hexadecimal.")
      .add(1, service::label("server_id", id.substr(id.find_first_not_of('0'))));
  report_raft(text);
  report_space(text);
  report_store(text);
  report_traffic(front_->traffic(), text);
}

void Monitor::report_raft(service::MetricsText& text) const {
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

void Monitor::report_space(service::MetricsText& text) const {
  const Space::Sizes sizes = space_.sizes();
  // The second name is that of older dashboards.
  for (const char* const name :
       {"etcd_mvcc_db_total_size_in_bytes", "etcd_debugging_mvcc_db_total_size_in_bytes"}) {
    text.gauge(name, "The size of the records in RocksDB.").add(sizes.all);
  }
  text.gauge("etcd_mvcc_db_total_size_in_use_in_bytes", "The size without erased records.")
      .add(sizes.in_use);
  if (sizes.limit == 0) return;
  text.gauge("etcd_server_quota_backend_bytes", "The size at which writes stop.").add(sizes.limit);
}

void Monitor::report_store(service::MetricsText& text) const {
  const auto& machine = machine_of(group_);
  if (machine.live() != nullptr) report_counts(machine.live()->counts, text);
  text.gauge("plumbline_rocksdb_durable_index", "The last index that RocksDB has made durable.")
      .add(group_.saved().value_or(LogIndex()).value);
  const WatchService::Counts watches = watches_.counts();
  text.gauge("etcd_debugging_mvcc_watch_stream_total", "Open streams of watchers.")
      .add(watches.streams);
  text.gauge("etcd_debugging_mvcc_watcher_total", "Watchers.").add(watches.watchers);
  text.gauge("etcd_debugging_mvcc_slow_watcher_total", "Watchers with events that wait.")
      .add(watches.lagging_watchers);
  text.counter("etcd_debugging_mvcc_events_total", "Events that were sent to watchers.")
      .add(watches.events);
  if (!group_.has_replayed()) return;
  text.gauge("etcd_debugging_mvcc_keys_total", "Keys that exist.").add(machine.keys());
  text.gauge("etcd_debugging_mvcc_compact_revision", "The revision of the last compaction.")
      .add(static_cast<std::uint64_t>(std::max<std::int64_t>(machine.compacted(), 0)));
  text.gauge("etcd_debugging_mvcc_current_revision", "The revision of the store.")
      .add(machine.revision().value);
}

}  // namespace plumbline::etcd
