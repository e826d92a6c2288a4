// An operator who asks members about themselves. Their answers must agree with each other, and with
// all earlier ones. The workload writes nothing, so it can run beside any other.

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "network/etcd/admin.pb.h"
#include "network/etcd/dkv.pb.h"
#include "nodes/base/json/json.h"
#include "scenarios/stores/etcd/clients/judging_loop.h"
#include "scenarios/stores/etcd/workloads/workloads.h"

namespace plumbline::scenarios {
namespace {

namespace pb = etcdserverpb;

class MaintenanceClient : public JudgingLoop {
 public:
  explicit MaintenanceClient(ClientContext context) : JudgingLoop(context) {}

 private:
  static constexpr const char* kStatus = "member-status";
  static constexpr const char* kHashes = "member-hashes";
  static constexpr const char* kNeedsLeader = "requires-leader";

  void act(Yield& yield) override {
    move_to_any_server();
    const std::optional<pb::StatusResponse> status = ask_status(yield);
    if (!status) return;
    if (status->leader() == 0) return check_without_leader(yield);
    if (!watches_.contains(server().node) || one_in(4))
      watches_[server().node] = open_watch_with_leader(yield, 0);
    switch (roll(8)) {
      case 0: return check_metrics(yield);
      case 1: return check_dkv_status(yield);
      case 2: return move_leader(yield, *status);
      case 3: return compare_states(yield);
      case 4: return defragment(yield);
      default:
        return compare_histories(
            yield, std::max<std::int64_t>(status->header().revision() + 1 - roll(8), 0), 2);
    }
  }

  void end(Yield& yield) override {
    next_operation();
    compare_histories(yield, 0, context_.servers.size());
  }

  void move_to_next_server() {
    store_.client().move_to(&server() - store_.client().servers().data() + 1);
  }

  void note_leader(std::uint64_t term, std::uint64_t leader) {
    const std::uint64_t known = leaders_.try_emplace(term, leader).first->second;
    expect(known == leader, kStatus,
           "names member " + std::to_string(leader) + " as the leader of term " +
               std::to_string(term) + ", which was member " + std::to_string(known));
  }

  std::optional<pb::StatusResponse> ask_status(Yield& yield) {
    auto status = ask_here<pb::StatusResponse>(yield, "Maintenance/Status", pb::StatusRequest());
    if (!status) return status;
    if (status->leader() != 0) note_leader(status->raftterm(), status->leader());
    const auto& errors = status->errors();
    const bool misses_leader =
        std::count(errors.begin(), errors.end(), "etcdserver: no leader") != 0;
    expect(misses_leader == (status->leader() == 0) && status->dbsizeinuse() <= status->dbsize() &&
               status->raftterm() == status->header().raft_term() &&
               !(status->islearner() && status->leader() == status->header().member_id()),
           kStatus, "has a status that contradicts itself");
    return status;
  }

  // `agrees` may assume that the status holds throughout its calls.
  void expect_with_status(Yield& yield, const char* property, const std::string& deed,
                          const std::function<bool(const pb::StatusResponse&)>& agrees) {
    expect_repeatedly(yield, property, deed, [&] {
      const auto before = ask_status(yield);
      if (!before || agrees(*before)) return true;
      const auto after = ask_status(yield);
      return !after || after->SerializeAsString() != before->SerializeAsString();
    });
  }

  void check_metrics(Yield& yield) {
    expect_with_status(
        yield, kStatus, "has metrics that differ from its status",
        [&](const pb::StatusResponse& status) {
          const Bytes text = fetch_here(yield, {.method = "GET", .path = "/metrics"}).body;
          const auto shows = [&](const std::string& name, std::uint64_t value) {
            const std::string line = "\netcd_" + name + " ";
            return text.find(line) == Bytes::npos ||
                   text.find(line + std::to_string(value) + "\n") != Bytes::npos;
          };
          return shows("server_has_leader", status.leader() != 0) &&
                 shows("server_is_leader", status.leader() == status.header().member_id()) &&
                 shows("server_is_learner", status.islearner()) &&
                 shows("server_proposals_committed_total", status.raftindex()) &&
                 shows("server_proposals_applied_total", status.raftappliedindex()) &&
                 shows("mvcc_db_total_size_in_bytes", status.dbsize()) &&
                 shows("debugging_mvcc_current_revision", status.header().revision());
        });
  }

  void check_dkv_status(Yield& yield) {
    expect_with_status(
        yield, kStatus, "has other members or another leader in dkv.v0",
        [&](const pb::StatusResponse& status) {
          const auto list = ask_here<pb::MemberListResponse>(yield, "Cluster/MemberList",
                                                             pb::MemberListRequest());
          const CallResult result = call_here(yield, "/dkv.v0.ClusterService/Status", "");
          const http1::Reply page =
              fetch_here(yield, {.method = "GET", .path = "/v0/cluster/status"});
          dkv::v0::StatusReply reply;
          if (!list || result.fate != CallResult::Fate::kOk || page.status != 200) return true;
          if (!reply.ParseFromString(result.message)) return false;
          const dkv::v0::Cluster& cluster = reply.cluster();
          for (const pb::Member& member : list->members()) {
            if (member.name().empty()) continue;
            if (member.id() == status.leader() && member.name() != cluster.leader().id())
              return false;
            if (member.id() == status.header().member_id() && member.name() != reply.node_id())
              return false;
          }
          return cluster.followers_size() + (cluster.has_leader() ? 1 : 0) ==
                     list->members_size() &&
                 parse_json_text(page.body).value("nodeId", "") == reply.node_id();
        });
  }

  // A call with `hasleader` lets a client leave a member that is cut off.
  std::unique_ptr<StoreStream> open_watch_with_leader(Yield& yield, std::uint64_t style) {
    http2::CallOptions options = call_options(seconds(3600));
    options.metadata.emplace_back("hasleader", "true");
    return open_stream(yield, context_.world, server().address, "/etcdserverpb.Watch/Watch",
                       options, style);
  }

  static bool reports_progress(Yield& yield, StoreStream& watch) {
    pb::WatchRequest request;
    request.mutable_progress_request();
    watch.write(yield, request.SerializeAsString());
    return watch.read(yield).has_value();
  }

  void check_without_leader(Yield& yield) {
    expect_with_status(
        yield, kNeedsLeader, "has no leader, but is healthy or begins a call that requires one",
        [&](const pb::StatusResponse& status) {
          if (status.leader() != 0 || context_.faults_over) return true;
          return fetch_here(yield, {.method = "GET", .path = "/health"}).status != 200 &&
                 !reports_progress(yield,
                                   *open_watch_with_leader(yield, store_.client().json_style()));
        });
    const auto watch = watches_.extract(server().node);
    const auto first = ask_status(yield);
    if (!watch || !first || may_delay_timers()) return;
    // The member ends such streams after three checks, which are one second apart.
    for (int polls = 0; polls < 18; ++polls) {
      sleep(yield, milliseconds(200));
      const auto status = ask_status(yield);
      if (!status || status->leader() != 0 || status->raftindex() != first->raftindex() ||
          context_.faults_over)
        return;
    }
    expect(!reports_progress(yield, *watch.mapped()), kNeedsLeader,
           "has had no leader for 3.6 s, but continues a stream that requires one");
  }

  bool may_delay_timers() const {
    return std::ranges::any_of(context_.scenario.faults, [](const Fault& fault) {
      return fault.kind == FaultKind::kClockDrift || fault.kind == FaultKind::kPause ||
             fault.kind == FaultKind::kSlowProcessor || fault.kind == FaultKind::kStall;
    });
  }

  void move_leader(Yield& yield, const pb::StatusResponse& status) {
    if (!may_disturb()) return;
    const std::uint64_t target =
        one_in(4) ? status.leader() + (1ULL << 32) : 1 + roll(context_.servers.size());
    pb::MoveLeaderRequest request;
    request.set_targetid(target);
    const CallResult result =
        call_here(yield, "/etcdserverpb.Maintenance/MoveLeader", request.SerializeAsString());
    // After a fault, a member may have returned under another number.
    const bool is_voter = target <= context_.servers.size() && context_.scenario.faults.empty() &&
                          context_.scenario.cluster.spares.low == 0;
    expect(!is_voter || !result.problem.ends_with("bad leader transferee"), "members",
           "refuses a voter as the next leader");
    pb::MoveLeaderResponse moved;
    if (result.fate != CallResult::Fate::kOk || !moved.ParseFromString(result.message)) return;
    note_leader(moved.header().raft_term(), target);
    ask_status(yield);
  }

  // Returns the revision that was hashed, or zero.
  std::int64_t hash_history(Yield& yield, std::int64_t revision) {
    pb::HashKVRequest request;
    request.set_revision(revision);
    const auto response = ask_here<pb::HashKVResponse>(yield, "Maintenance/HashKV", request);
    if (!response) return 0;
    const std::int64_t last = response->header().revision();
    const std::int64_t compacted = response->compact_revision();
    const std::int64_t hashed = revision != 0 ? revision : last;
    const std::string what = " revision " + std::to_string(hashed) + " after the compaction at " +
                             std::to_string(compacted);
    expect(revision == 0 || (compacted <= revision && revision <= last), kHashes,
           "has hashed" + what + ", although it has no such revision");
    // Each revision adds to the history, so hashes are equal exactly if their revisions are.
    for (const auto& [other, hash] : histories_[compacted]) {
      expect((other == hashed) == (hash == response->hash()), kHashes,
             "has a hash of" + what + " that contradicts an earlier hash of revision " +
                 std::to_string(other));
    }
    histories_[compacted].emplace(hashed, response->hash());
    return hashed;
  }

  void compare_histories(Yield& yield, std::int64_t revision, std::size_t servers) {
    for (; servers > 0; --servers, move_to_next_server()) hash_history(yield, revision);
  }

  void defragment(Yield& yield) {
    const std::int64_t revision = hash_history(yield, 0);
    call_here(yield, "/etcdserverpb.Maintenance/Defragment", "");
    hash_history(yield, revision);
  }

  // Leases have no revisions, so states are compared at an index of the log.
  void compare_states(Yield& yield) {
    for (int left = 2; left > 0; --left, move_to_next_server()) {
      const auto before = ask_status(yield);
      if (!before) return;
      const auto state = ask_here<pb::HashResponse>(yield, "Maintenance/Hash", pb::HashRequest());
      const auto after = ask_status(yield);
      const std::uint64_t index = before->raftappliedindex();
      if (!state || !after || after->raftindex() != index) continue;
      expect(states_.try_emplace(index, state->hash()).first->second == state->hash(), kHashes,
             "has another state after entry " + std::to_string(index) + " than an earlier answer");
    }
  }

  std::map<std::uint64_t, std::uint64_t> leaders_;                           // by term
  std::map<std::int64_t, std::map<std::int64_t, std::uint32_t>> histories_;  // by compaction
  std::map<std::uint64_t, std::uint32_t> states_;                            // by log index
  std::map<NodeId, std::unique_ptr<StoreStream>> watches_;  // that require a leader
};

}  // namespace

std::unique_ptr<Node> make_maintenance_client(ClientContext context) {
  return std::make_unique<MaintenanceClient>(context);
}

}  // namespace plumbline::scenarios
