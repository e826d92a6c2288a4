#include "scenarios/stores/raft/monitor_workload.h"

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "nodes/client/channel.h"
#include "scenarios/stores/raft/frames.h"
#include "scenarios/stores/raft/front_visit.h"
#include "scenarios/workload/choosing_loop.h"

namespace plumbline::scenarios {
namespace {

constexpr std::uint32_t kUnusedReplica = 999'998;
constexpr std::uint32_t kTooManyChanges = 17;
constexpr std::uint64_t kKindsWithoutRaft = 7;
constexpr std::uint64_t kKindsOfVisit = 10;

bool is_learner_in(const wire::Status& status) {
  return std::ranges::count(status.members().learners(), status.replica(),
                            &wire::Member::replica) != 0;
}

// Requests of an operator that no leader may grant, each with its description.
std::map<std::string, wire::ClientRequest> impossible_changes(const wire::Members& members) {
  using Change = wire::MemberChange;
  std::map<std::string, wire::ClientRequest> all;
  const auto request = [&](const char* what) -> wire::ClientRequest& {
    return all.try_emplace(what, empty_request()).first->second;
  };
  const auto add = [&](const char* what, Change::Kind kind, std::uint32_t replica) -> Change& {
    wire::ChangeMembers& changes = *request(what).mutable_change();
    changes.set_if_configuration(members.index());
    Change& change = *changes.add_changes();
    change.set_kind(kind);
    change.set_replica(replica);
    change.set_node(replica);
    return change;
  };
  request("to change nothing").mutable_change();
  request("to hand over to a stranger").mutable_transfer()->set_to(kUnusedReplica);
  wire::ClientRequest& detour = request("to hand over to a stranger through a stranger");
  detour.mutable_transfer()->set_to(kUnusedReplica);
  detour.set_forward_to(kUnusedReplica);
  detour.set_forward_ms(1000);
  add("a change of no kind", Change::UNSPECIFIED, kUnusedReplica);
  add("to add replica 0", Change::ADD_LEARNER, 0);
  add("to add the last possible replica", Change::ADD_LEARNER, UINT32_MAX);
  add("to use a number again", Change::ADD_LEARNER, members.next_id() - 1);
  add("to remove a stranger", Change::REMOVE, kUnusedReplica);
  add("to promote a stranger", Change::PROMOTE, kUnusedReplica).set_at_once(true);
  add("to replace a stranger", Change::ADD_VOTER, members.next_id()).set_replaces(kUnusedReplica);
  for (const wire::Member& voter : members.voters()) {
    add("to remove all voters", Change::REMOVE, voter.replica());
  }
  for (std::uint32_t i = 0; i < kTooManyChanges; ++i) {
    add("too many changes", Change::ADD_LEARNER, members.next_id() + i);
  }
  for (const auto& [what, index] : {std::pair("to change later members", UINT64_MAX),
                                    std::pair("to change earlier members", members.index() - 1)}) {
    if (index == 0) continue;
    add(what, Change::ADD_LEARNER, kUnusedReplica);
    request(what).mutable_change()->set_if_configuration(index);
  }
  return all;
}

class MonitorClient : public ChoosingLoop {
 public:
  explicit MonitorClient(ClientContext context) : ChoosingLoop(context) {}

 private:
  // What the members of one group have shown so far.
  struct Shown {
    std::uint64_t commit = 0;
    std::map<std::uint64_t, std::uint32_t> leaders;  // by term
    std::map<std::uint64_t, Bytes> members;          // committed ones, by index
  };

  bool has_raft() const { return !context_.scenario.system.starts_with("ring"); }

  void operate(Yield& yield, std::uint64_t /*n*/) override {
    pay_visit(yield, below(has_raft() ? 2 * kKindsOfVisit : kKindsWithoutRaft));
  }

  void end(Yield& yield) override {
    for (std::uint64_t kind = 0; kind < (has_raft() ? kKindsOfVisit : kKindsWithoutRaft); ++kind)
      pay_visit(yield, kind);
  }

  void pay_visit(Yield& yield, std::uint64_t kind) {
    FrontVisit visit(context_, pick(context_.servers));
    switch (kind) {
      case 0: return visit.check_probes(yield);
      case 1: return visit.check_single_probes(yield);
      case 2: return visit.check_grpc_health(yield);
      case 3: return visit.check_grpc_over_http1(yield);
      case 4: return visit.check_reflection(yield, "v1");
      case 5: return visit.check_reflection(yield, "v1alpha");
      case 6: return has_raft() ? check_metrics(yield, visit) : void(visit.scrape(yield));
      case 7: return visit.check_empty_requests(yield);
      case 8: return ask_the_impossible(yield, visit);
      default: return check_readiness(yield, visit);
    }
  }

  // Calls `judge(before, after)` with the statuses around `ask()`, if one process has sent both.
  void between_statuses(Yield& yield, FrontVisit& visit, const auto& ask, const auto& judge) {
    client::Channel channel(context_.world, visit.server());
    const std::optional<wire::Status> before = ask_status(yield, visit, channel);
    if (!before) return;
    ask();
    if (!channel.healthy()) return;
    if (const auto after = ask_status(yield, visit, channel)) judge(*before, *after);
  }

  void check_readiness(Yield& yield, FrontVisit& visit) {
    std::optional<bool> votes;
    std::optional<bool> is_ready;
    std::map<std::uint64_t, std::uint64_t> commits;
    const auto ask = [&] {
      for (const auto& [identity, shown] : shown_) commits[identity] = shown.commit;
      votes = visit.probe(yield, "/readyz/non_learner");
      is_ready = visit.probe(yield, "/readyz");
    };
    between_statuses(yield, visit, ask, [&](const wire::Status& before, const wire::Status& after) {
      const std::uint64_t commit = commits[after.group_identity()];
      visit.expect(is_ready != true || after.applied() >= commit,
                   "is ready with " + std::to_string(after.applied()) +
                       " applied entries, although " + std::to_string(commit) +
                       " were committed before");
      if (before.term() != after.term() || !before.members().committed() ||
          before.members().index() != after.members().index()) {
        return;
      }
      visit.expect(is_learner_in(after) ? votes != true && is_ready != true : votes != false,
                   "is a learner by only one of its status and its probes");
    });
  }

  void check_metrics(Yield& yield, FrontVisit& visit) {
    FrontVisit::Metrics metrics;
    const auto ask = [&] { metrics = visit.scrape(yield); };
    between_statuses(yield, visit, ask, [&](const wire::Status& before, const wire::Status& after) {
      if (metrics.empty()) return;
      const auto within = [&](const std::string& name, std::uint64_t low, std::uint64_t high) {
        visit.expect(low <= metrics[name] && metrics[name] <= high,
                     "reports " + name + " " + std::to_string(metrics[name]) + "; expected is " +
                         std::to_string(low) + " to " + std::to_string(high));
      };
      within("plumbline_raft_term", before.term(), after.term());
      within("plumbline_raft_commit_index", before.commit(), after.commit());
      within("plumbline_raft_applied_index", before.applied(), after.applied());
      within("plumbline_raft_snapshot_index", before.snapshot_index(), after.snapshot_index());
      within("plumbline_log_first_index", before.first_index(), after.first_index());
      within(R"(plumbline_requests_total{protocol="frames",method="status",code="OK"})", 1,
             UINT32_MAX);
      if (before.term() != after.term() || before.role() != "leader" || after.role() != "leader")
        return;
      within("plumbline_raft_is_leader", 1, 1);
      within("plumbline_raft_has_leader", 1, 1);
      within("plumbline_raft_leader_changes_total", 1, after.term());
      within("plumbline_log_last_index", before.last_index(), after.last_index());
      within("plumbline_log_durable_index", before.durable(), after.durable());
    });
  }

  void ask_the_impossible(Yield& yield, FrontVisit& visit) {
    client::Channel channel(context_.world, visit.server());
    const std::optional<wire::Status> status = ask_status(yield, visit, channel);
    if (!status || status->role() != "leader" || !status->members().committed()) return;
    const auto all = impossible_changes(status->members());
    std::vector<wire::ClientRequest> requests;
    for (const auto& [what, request] : all) requests.push_back(request);
    auto asked = all.begin();
    for (const auto& reply : exchange_frames(yield, context_, visit.server(), requests)) {
      visit.expect(reply.result() != wire::ClientReply::OK, "accepts " + (asked++)->first);
    }
  }

  std::optional<wire::Status> ask_status(Yield& yield, FrontVisit& visit,
                                         client::Channel& channel) {
    wire::ClientRequest request = empty_request();
    request.set_id(++requests_);
    request.mutable_status();
    const client::Attempt attempt = channel.call(yield, request, visit.deadline());
    if (attempt.result != client::Attempt::Result::kReplied) return std::nullopt;
    check_status(visit, attempt.reply.status());
    return attempt.reply.status();
  }

  void check_status(const FrontVisit& visit, const wire::Status& status) {
    const auto require = [&](bool holds, const std::string& rule) {
      visit.expect(holds, "has a status in term " + std::to_string(status.term()) +
                              " that breaks this rule: " + rule);
    };
    require(NodeId(status.node()) == visit.server().node, "it names its node");
    require(std::max({status.commit(), status.durable(), status.snapshot_index()}) <=
                status.last_index(),
            "no index is after the last one");
    require(status.first_index() <= status.snapshot_index() + 1, "the log continues the snapshot");
    require((status.role() == "leader") == (status.leader_replica() == status.replica()),
            "only a leader names itself as leader");
    require(status.protocol() <= status.latest_protocol(), "it supports its group's protocol");
    require(status.leader_replica() != 0 || !status.waits_for().empty(),
            "without a leader, it waits for something");
    for (const wire::PeerProgress& peer : status.peers()) {
      require(peer.match() < peer.next() && peer.match() <= status.last_index() &&
                  peer.snapshot_sent() <= peer.snapshot_total(),
              "a follower has no more than was sent");
    }
    if (status.group_identity() == 0) return;
    Shown& shown = shown_[status.group_identity()];
    shown.commit = std::max(shown.commit, status.commit());
    if (const std::uint32_t leader = status.leader_replica(); leader != 0) {
      require(shown.leaders.emplace(status.term(), leader).first->second == leader,
              "a term has one leader");
    }
    if (!status.members().committed() || status.members().index() == 0) return;
    const Bytes members = status.members().SerializeAsString();
    require(shown.members.emplace(status.members().index(), members).first->second == members,
            "committed members are the same everywhere");
  }

  std::map<std::uint64_t, Shown> shown_;  // by the identity of the group
  std::uint64_t requests_ = 0;
};

}  // namespace

Workload monitor_workload() {
  return {kMonitorWorkload,
          "probes, metrics, statuses, reflection and impossible changes of members, at each node",
          [](ClientContext context) { return std::make_unique<MonitorClient>(context); }};
}

}  // namespace plumbline::scenarios
