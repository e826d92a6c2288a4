#include "nodes/service/raft_front/raft_front.h"

#include <utility>

#include "nodes/base/why.h"
#include "nodes/service/raft_front/frame_counter.h"
#include "nodes/service/raft_front/readiness.h"

namespace plumbline::service {
namespace {

// A leader that is replaced sooner may not be counted.
constexpr Duration kLookAtLeaderEvery = milliseconds(250);

void hold_for_members(Front& front, const replica::ReplicaOptions& options) {
  // An operator must be able to get a token and to add the members. A request that a member
  // forwards has passed the hold of that member.
  front.hold_while(options.hold, {"/etcdserverpb.Cluster/", "/etcdserverpb.Auth/Authenticate",
                                  "/etcdserverpb.Maintenance/Status", "/v3/cluster/",
                                  "/v3/auth/authenticate", "/plumbline.Member/", "/mkv.Peer/"});
  // If another cluster calls the node, a load balancer must send the clients to that one.
  const auto check = [&options](Yield&) {
    Problem why = options.hold();
    wire::Status status;
    if (why) options.describe(status);
    return status.other_stores().empty() ? Problem() : why;
  };
  front.probes().add({.name = "members", .run = check, .is_quiet = true});
}

// An operator must be able to repair the member, and to save its data.
void send_clients_away_while_behind(Front& front, const replica::Group& group) {
  front.send_away_while([&group] { return group.why_behind(); },
                        {"/etcdserverpb.Cluster/", "/etcdserverpb.Auth/Authenticate",
                         "/etcdserverpb.Maintenance/", "/v3/cluster/", "/v3/auth/authenticate",
                         "/v3/maintenance/", "/v1/backup", "/plumbline.Member/"});
}

}  // namespace

RaftFront::RaftFront(World& world, replica::Group& group, FrontOptions options,
                     const std::string& error_prefix)
    : Front(world, group.options().store, std::move(options)), world_(world), group_(group) {
  if (group.options().refusal) refuse_while(group.options().refusal);
  if (group.options().hold) hold_for_members(*this, group.options());
  add_raft_checks(probes(), world, group, error_prefix);
  set_identity(
      [&group] { return http1::NamedStore{group.identity().value, group.is_on_purpose()}; });
  add_metrics([this](MetricsText& text) { report(text); });
  world.tasks.spawn("monitor.leader", [this](Yield& yield) {
    for (;;) {
      world_.tasks.sleep_until(yield, world_.clock.now() + kLookAtLeaderEvery);
      look_at_leader();
    }
  });
}

void RaftFront::attach(replica::Replica& node) {
  node.client_port().set_observer(*this);
  // A hosted group has a leader and a lag of its own, so the node may serve it well.
  if (node.hosted() == nullptr) send_clients_away_while_behind(*this, group_);
  for (const auto& [id, group] : node.fixed_groups()) {
    replica::Group* const other = group.get();
    if (other == &group_) continue;
    probes().add({"group_" + std::to_string(id.value), [this, other](Yield& yield) {
                    const Problem problem = check_linearizable_read(yield, world_, *other);
                    return problem ? problem_because(why::kHindered, *problem) : problem;
                  }});
  }
}

std::unique_ptr<Stream> RaftFront::observe(std::unique_ptr<Stream> stream, std::size_t received) {
  return traffic().count(std::move(stream), received);
}

std::shared_ptr<replica::RequestObserver> RaftFront::observe_requests() {
  return make_frame_counter(world_.clock, traffic());
}

void RaftFront::look_at_leader() {
  const raft::Raft* const core = group_.core();
  if (core == nullptr || !core->leader() || core->term() == led_in_) return;
  led_in_ = core->term();
  ++leader_changes_;
}

void RaftFront::report(MetricsText& text) {
  look_at_leader();
  wire::Status status;
  group_.describe(status);
  const auto add = [&](const char* name, const char* help, std::uint64_t value) {
    text.gauge(name, help).add(value);
  };
  add("plumbline_raft_has_leader", "1 if this member knows a leader.",
      status.leader_replica() != 0);
  add("plumbline_raft_is_leader", "1 if this member leads.", group_.core()->leading() != nullptr);
  add("plumbline_raft_is_behind", "1 while this member cannot follow the log.", status.is_behind());
  add("plumbline_raft_is_learner", "1 if this member is a learner.", is_learner(group_));
  text.counter("plumbline_raft_leader_changes_total", "Leaders that this member has seen.")
      .add(leader_changes_);
  if (group_.has_replayed()) {
    add("plumbline_raft_commit_index", "The last committed index.", status.commit());
    add("plumbline_raft_applied_index", "The last applied index.", status.applied());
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

}  // namespace plumbline::service
