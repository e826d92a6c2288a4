#include "nodes/etcd/monitor/monitor.h"

#include <algorithm>
#include <string>
#include <utility>

#include "nodes/etcd/state/machine.h"
#include "nodes/raft/membership.h"

namespace plumbline::etcd {
namespace {

// A leader that is replaced sooner may not be counted.
constexpr Duration kLookAtLeaderEvery = milliseconds(250);
// Their file descriptors are among those that the process keeps for itself.
constexpr std::uint64_t kScrapersMax = 64;

}  // namespace

Monitor::Monitor(World& world, replica::Group& group, Executor& executor,
                 const WatchService& watches, http2::Server& grpc, const Options& options)
    : world_(world),
      group_(group),
      watches_(watches),
      options_(options),
      health_(world, group, executor, grpc),
      traffic_(world.clock, grpc),
      alone_(world),
      scrapers_(std::make_shared<Clients>(Clients::Limits{.connections = kScrapersMax},
                                          group.options().notice)) {
  add_routes(alone_);
  world_.tasks.spawn("monitor.leader", [this](Yield& yield) {
    for (;;) {
      world_.tasks.sleep_until(yield, world_.clock.now() + kLookAtLeaderEvery);
      look_at_leader();
    }
  });
}

void Monitor::add_routes(http1::Server& http) {
  health_.add_routes(http);
  http.add("GET", "/metrics", [this](Yield&, const http1::Request&) { return answer_metrics(); });
  http.add("GET", "/version", [this](Yield&, const http1::Request&) {
    const std::string& version = options_.maintenance.etcd_version;
    return http1::Response{.content_type = "application/json",
                           .body = R"({"etcdserver":")" + version + R"(","etcdcluster":")" +
                                   version.substr(0, version.rfind('.')) + ".0\"}"};
  });
}

void Monitor::serve_at(std::unique_ptr<Listener> listener) {
  world_.tasks.spawn("monitor.accept",
                     [this, own = std::move(listener)](Yield& yield) { accept(yield, *own); });
}

void Monitor::accept(Yield& yield, Listener& listener) {
  for (;;) {
    Result<std::unique_ptr<Stream>> stream = listener.accept(yield);
    if (!stream) {
      return world_.tasks.halt("cannot accept a connection for metrics: " +
                               stream.error().message());
    }
    if (http1::Server::Place place = scrapers_->admit()) {
      alone_.serve(std::move(*stream), {}, std::move(place));
    }
    world_.tasks.sleep_until(yield, world_.clock.now());  // others have their turn
  }
}

void Monitor::look_at_leader() {
  const raft::Raft* const core = group_.core();
  if (core == nullptr || !core->leader() || core->term() == led_in_) return;
  led_in_ = core->term();
  ++leader_changes_;
}

http1::Response Monitor::answer_metrics() {
  look_at_leader();
  MetricsText text;
  text.gauge("etcd_server_version", "The version of etcd whose API this member has.")
      .add(1, "server_version=\"" + options_.maintenance.etcd_version + '"');
  text.gauge("plumbline_version", "The version of this program.")
      .add(1, "version=\"" PLUMBLINE_VERSION "\"");
  report_raft(text);
  report_store(text);
  traffic_.report(text);
  if (options_.report_process) options_.report_process(text);
  return {.content_type = "text/plain; version=0.0.4; charset=utf-8", .body = text.text()};
}

void Monitor::report_raft(MetricsText& text) const {
  wire::Status status;
  group_.describe(status);
  const auto add = [&](const char* name, const char* help, std::uint64_t value) {
    text.gauge(name, help).add(value);
  };
  add("etcd_server_has_leader", "1 if this member knows a leader.", status.leader_replica() != 0);
  add("etcd_server_is_leader", "1 if this member leads.", group_.core()->leading() != nullptr);
  add("etcd_server_is_learner", "1 if this member is a learner.",
      raft::find_learner(group_.core()->configuration(), group_.options().self) != nullptr);
  text.counter("etcd_server_leader_changes_seen_total", "Leaders that this member has seen.")
      .add(leader_changes_);
  if (group_.has_replayed()) {
    add("etcd_server_proposals_committed_total", "The last committed index.", status.commit());
    add("etcd_server_proposals_applied_total", "The last applied index.", status.applied());
    add("etcd_server_proposals_pending", "Entries of the log that are not applied yet.",
        status.last_index() - std::min(status.applied(), status.last_index()));
  }
  add("plumbline_raft_term", "The current term.", status.term());
  add("plumbline_raft_snapshot_index", "The index of the last snapshot.", status.snapshot_index());
  text.gauge("plumbline_raft_follower_lag_entries", "At the leader: entries that a member lacks.");
  for (const wire::PeerProgress& peer : status.peers()) {
    text.add(status.last_index() - peer.match(),
             "replica=\"" + std::to_string(peer.replica()) + '"');
  }
  add("plumbline_log_first_index", "The first index of the log.", status.first_index());
  add("plumbline_log_last_index", "The last index of the log.", status.last_index());
  add("plumbline_log_durable_index", "The last index that is synced.", status.durable());
  add("plumbline_log_size_bytes", "The size of the log on disk.", status.log_bytes());
  add("plumbline_log_disk_full", "1 if writes are refused for lack of space.", status.disk_full());
  add("plumbline_log_damaged", "1 until a leader has repaired the log.", status.doubt_until() != 0);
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
