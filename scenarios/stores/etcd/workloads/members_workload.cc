#include "scenarios/stores/etcd/workloads/members_workload.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "network/etcd/admin.pb.h"
#include "nodes/base/assert.h"
#include "scenarios/cluster/cluster.h"
#include "scenarios/stores/etcd/clients/store_client.h"
#include "scenarios/stores/raft/operator_workload.h"
#include "scenarios/stores/raft/reasons.h"
#include "scenarios/workload/choosing_loop.h"

namespace plumbline::scenarios {
namespace {

namespace pb = etcdserverpb;

const trace::Probe kMemberAdded{"members.added", trace::Probe::Need::kOptional};
const trace::Probe kMemberRemoved{"members.removed", trace::Probe::Need::kOptional};
const trace::Probe kMemberPromoted{"members.promoted", trace::Probe::Need::kOptional};
const trace::Probe kMemberUpdated{"members.updated", trace::Probe::Need::kOptional};
const trace::Probe kLeaderMoved{"members.leader_moved", trace::Probe::Need::kOptional};

constexpr std::uint64_t kSharedPorts = 4;  // few, so that members often ask for the same URL
constexpr Duration kUpdateAgainAfter = milliseconds(100);

// A simulated node needs no address for its peers. It is the first URL that makes a node a member
// only once, so an update changes the second.
std::string peer_url_of(NodeId node, std::uint64_t port = 2380) {
  return "http://" + name_of(node) + ":" + std::to_string(port);
}

// Each list of members must agree with all answers that this client has received before.
class MembersClient : public ChoosingLoop {
 public:
  explicit MembersClient(ClientContext context)
      : ChoosingLoop(context), client_(context.world, store_client_options(context)) {}

 private:
  void expect(bool holds, const std::string& sentence) const {
    ChoosingLoop::expect(holds, "members", sentence);
  }

  void operate(Yield& yield, std::uint64_t /*n*/) override {
    client_.move_to(draw("members.server", context_.servers.size()));
    const std::vector<pb::Member> members = list(yield);
    if (members.empty() || !may_disturb()) return;
    const pb::Member& member = members[draw("members.member", members.size())];
    const std::uint64_t kind = has_spares() ? draw("members.kind", 8) : 0;
    if (kind == 0) return move_leader(yield, member.id());
    if (kind == 1) return void(update(yield, member, 1 + draw("members.port", kSharedPorts)));
    if (kind <= 4) return add(yield, kind == 4);
    if (member.islearner() && kind != 5) return promote(yield, member.id());
    if (members.size() > 3 || draw("members.last", 3) == 0) remove(yield, member.id());
  }

  // No fault may block changes for good. A client that never ends fails the run.
  void end(Yield& yield) override {
    if (!has_spares()) return;
    for (std::uint64_t n = 0;; ++n) {
      const std::vector<pb::Member> members = list(yield);
      // Each attempt has a new URL, because an earlier one may have succeeded without an answer.
      const std::uint64_t port = (n + 1) * 100 + context_.slot.id;
      if (!members.empty() && update(yield, members[n % members.size()], port)) return;
      sleep(yield, kUpdateAgainAfter);
    }
  }

  // Only the simulator starts and stops the nodes of changes of members.
  bool has_spares() const {
    return std::cmp_greater(context_.servers.size(), context_.scenario.cluster.nodes.low);
  }

  std::vector<pb::Member> list(Yield& yield) {
    pb::MemberListRequest request;
    request.set_linearizable(true);
    const auto response = call<pb::MemberListResponse>(yield, "Cluster/MemberList", request, true);
    if (!response) return {};
    std::vector<pb::Member> members(response->members().begin(), response->members().end());
    check(members);
    return listed_ = members;
  }

  void check(const std::vector<pb::Member>& members) {
    std::set<std::uint64_t> ids;
    std::set<std::string> urls;
    int learners = 0;
    for (const pb::Member& member : members) {
      const std::string who = "member " + std::to_string(member.id());
      expect(!removed_.contains(member.id()), who + " is listed after its removal");
      expect(!member.islearner() || !voters_.contains(member.id()), who + " is a learner again");
      const bool is_first =
          static_cast<std::int64_t>(member.id()) <= context_.scenario.cluster.nodes.low;
      expect(is_first || !member.peerurls().empty(), who + " was added without its URL");
      for (const std::string& url : member.peerurls()) {
        expect(urls.insert(url).second, who + " has the peer URL of another member");
      }
      learners += member.islearner() ? 1 : 0;
      if (!member.islearner()) voters_.insert(member.id());
      ids.insert(member.id());
    }
    expect(learners <= 1, "the cluster has more than one learner");
    for (const std::uint64_t id : seen_) {
      if (!ids.contains(id)) removed_.insert(id);
    }
    seen_.merge(ids);
  }

  // Often a node that is a member already, which must be refused.
  void add(Yield& yield, bool as_learner) {
    const Server& server = context_.servers[draw("members.node", context_.servers.size())];
    pb::MemberAddRequest request;
    request.add_peerurls(peer_url_of(server.node));
    request.set_islearner(as_learner);
    const auto response = call<pb::MemberAddResponse>(yield, "Cluster/MemberAdd", request);
    if (!response) return;
    const std::uint64_t id = response->member().id();
    expect(seen_.empty() || id > *seen_.rbegin(),
           "number " + std::to_string(id) + " is given to a second member");
    seen_.insert(id);
    check_addition(*response);
    context_.world.trace.reached(kMemberAdded);
  }

  void check_addition(const pb::MemberAddResponse& response) const {
    const pb::Member& added = response.member();
    int voters = 0;
    int started = 0;
    for (const pb::Member& member : response.members()) {
      expect(member.id() != added.id() || member.islearner() == added.islearner(),
             "a member was added in another role");
      voters += member.islearner() ? 0 : 1;
      started += member.islearner() || member.name().empty() ? 0 : 1;
    }
    const bool needs_quorum = context_.scenario.option("strict") != 0 && !added.islearner();
    expect(!needs_quorum || voters <= 2 || 2 * started > voters,
           "a voter was added, although the started members are no majority then");
  }

  void remove(Yield& yield, std::uint64_t id) {
    pb::MemberRemoveRequest request;
    request.set_id(id);
    if (!call<pb::MemberRemoveResponse>(yield, "Cluster/MemberRemove", request)) return;
    removed_.insert(id);
    context_.world.trace.reached(kMemberRemoved);
  }

  void promote(Yield& yield, std::uint64_t id) {
    pb::MemberPromoteRequest request;
    request.set_id(id);
    if (!call<pb::MemberPromoteResponse>(yield, "Cluster/MemberPromote", request)) return;
    voters_.insert(id);
    context_.world.trace.reached(kMemberPromoted);
  }

  bool update(Yield& yield, const pb::Member& member, std::uint64_t port) {
    if (member.peerurls().empty()) return false;
    pb::MemberUpdateRequest request;
    request.set_id(member.id());
    request.add_peerurls(member.peerurls(0));
    request.add_peerurls(peer_url_of(NodeId(1), port));
    const auto response = call<pb::MemberUpdateResponse>(yield, "Cluster/MemberUpdate", request);
    if (!response) return false;
    for (const pb::Member& now : response->members()) {
      if (now.id() != member.id()) continue;
      expect(member.name().empty() || !now.name().empty(), "an update has removed a name");
      expect(now.peerurls_size() == 2, "an update has not replaced the peer URLs");
    }
    context_.world.trace.reached(kMemberUpdated);
    return true;
  }

  // All but the leader refuse it.
  void move_leader(Yield& yield, std::uint64_t id) {
    pb::MoveLeaderRequest request;
    request.set_targetid(id);
    for (const Server& server : context_.servers) {
      const CallResult result = client_.call_at(
          yield, server, "/etcdserverpb.Maintenance/MoveLeader", request.SerializeAsString());
      if (result.fate == CallResult::Fate::kOk) return context_.world.trace.reached(kLeaderMoved);
      check_refusal(request, result);
    }
  }

  // Whether this listed member is a reason for the answer.
  template <class Request>
  bool explains(const pb::Member& member, const Request& request, const std::string& answer) const {
    if constexpr (requires { request.peerurls(); }) {
      const auto& taken = member.peerurls();  // a founder's are unknown until it has started
      if (answer.ends_with("Peer URLs already exists"))
        return taken.empty() ||
               std::count(taken.begin(), taken.end(), *request.peerurls().rbegin()) != 0;
    }
    if constexpr (requires { request.islearner(); }) {
      if (answer.ends_with("too many learner members in cluster"))
        return request.islearner() && member.islearner();
    }
    if constexpr (requires { request.targetid(); })
      return member.id() == request.targetid() && member.islearner();
    return answer.ends_with("not enough started members") &&
           (member.name().empty() ||
            std::ranges::count(listed_, false, &pb::Member::islearner) == 1);
  }

  // The facts of the simulator judge the answers about leaders and lag.
  void check_refusal(const auto& request, const CallResult& result) const {
    if (result.fate != CallResult::Fate::kRefused ||
        has_any_of(result.problem, {"not leader", "in sync with leader", "for learner"}) ||
        std::ranges::any_of(
            listed_, [&](const pb::Member& one) { return explains(one, request, result.problem); }))
      return;
    report_unforeseen_refusal(client_.server(), result.problem);
  }

  template <class Response, class Request>
  std::optional<Response> call(Yield& yield, const std::string& method, const Request& request,
                               bool only_reads = false) {
    const CallResult result =
        client_.call(yield, "/etcdserverpb." + method, request.SerializeAsString(), only_reads);
    check_refusal(request, result);
    Response response;
    const bool is_done =
        result.fate == CallResult::Fate::kOk && response.ParseFromString(result.message);
    return is_done ? std::optional(std::move(response)) : std::nullopt;
  }

  StoreClient client_;
  std::vector<pb::Member> listed_;  // last
  std::set<std::uint64_t> seen_;
  std::set<std::uint64_t> removed_;
  std::set<std::uint64_t> voters_;
};

}  // namespace

Workload members_workload() {
  return {
      kMembersWorkload,
      "moves of leadership, and with spares changes of members, through etcd's API at any member",
      [](ClientContext context) { return std::make_unique<MembersClient>(context); }};
}

etcd::MemberOptions member_options(const Scenario& scenario) {
  etcd::MemberOptions options;
  if (!has_members_workload(scenario)) return options;
  for (std::uint32_t number = 1; number <= scenario.cluster.nodes.low; ++number) {
    const NodeId node(number);
    options.named.push_back({ReplicaId(number), name_of(node), {peer_url_of(node)}});
  }
  options.is_strict = scenario.option("strict") != 0;
  options.node_at = [](const Address& address) {
    return NodeId(static_cast<std::uint32_t>(std::stoul(address.host.substr(1))));
  };
  return options;
}

}  // namespace plumbline::scenarios
