#include "scenarios/stores/raft/operator_workload.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "nodes/client/admin.h"
#include "scenarios/cluster/cluster.h"
#include "scenarios/stores/raft/reasons.h"
#include "scenarios/workload/choosing_loop.h"

namespace plumbline::scenarios {
namespace {

constexpr char kOperatorWorkload[] = "operator";

class OperatorClient : public ChoosingLoop {
 public:
  explicit OperatorClient(ClientContext context) : ChoosingLoop(context) {}

 private:
  using Change = client::MemberChange;

  // What the servers have answered. It may be out of date.
  struct Survey {
    std::optional<Server> leader;
    ReplicaId leading_replica;
    wire::Members members;  // according to that leader
    Change newest;          // the replica with the highest id, and its node
  };

  void operate(Yield& yield, std::uint64_t /*n*/) override {
    if (!may_disturb()) return;
    const Survey found = survey(yield);
    if (!found.leader) return;
    client::Admin admin = admin_of(*found.leader);
    client::AdminOutcome outcome;
    bool is_valid = false;
    if (const std::optional<Change> change = choose_change(found)) {
      is_valid = allows(found.members, *change);
      outcome = admin.change_members(yield, {.changes = {*change}, .force = true}, deadline());
    } else {
      const ReplicaId to = choose(found.members.voters());
      is_valid = to != found.leading_replica;
      outcome = admin.transfer_leadership(yield, to, deadline());
    }
    const bool is_declined = outcome.result == wire::ClientReply::INVALID ||
                             outcome.result == wire::ClientReply::MEMBERS_DIFFER;
    if (is_valid && is_declined) report_unforeseen_refusal(*found.leader, outcome.detail);
  }

  // A node has one seat, and a learner may be about to replace the same voter.
  static bool allows(const wire::Members& members, const Change& change) {
    const auto has_node = [&](const wire::Member& one) { return one.node() == change.node.value; };
    return std::none_of(members.voters().begin(), members.voters().end(), has_node) &&
           std::none_of(members.learners().begin(), members.learners().end(), has_node) &&
           (!change.replaces || members.learners().empty());
  }

  Survey survey(Yield& yield) {
    Survey found;
    const std::vector<Server>& servers = context_.servers;
    const std::uint64_t first = draw("operator.server", servers.size());
    for (std::size_t i = 0; i < servers.size(); ++i) {
      const Server& server = servers[(first + i) % servers.size()];
      const auto status = admin_of(server).status(yield, server, attempt_deadline());
      if (!status) continue;
      if (ReplicaId(status->replica()) > found.newest.replica) {
        found.newest.replica = ReplicaId(status->replica());
        found.newest.node = server.node;
      }
      if (found.leader || status->role() != "leader") continue;
      found.leader = server;
      found.leading_replica = ReplicaId(status->replica());
      found.members = status->members();
    }
    return found;
  }

  // Nothing stands for a transfer of leadership.
  std::optional<Change> choose_change(const Survey& found) const {
    if (context_.scenario.cluster.spares.low == 0 || draw("operator.transfers", 4) == 0) {
      return std::nullopt;
    }
    const wire::Members& members = found.members;
    if (!members.learners().empty() && draw("operator.learner", 2) == 0) {
      const bool removes = draw("operator.removes", 4) == 0;
      return Change{.kind = removes ? Change::Kind::kRemove : Change::Kind::kPromote,
                    .replica = choose(members.learners())};
    }
    if (members.voters_size() > 2 && draw("operator.shrinks", 3) == 0) {
      return Change{.kind = Change::Kind::kRemove, .replica = choose(members.voters())};
    }
    if (found.newest.replica < ReplicaId(members.next_id())) return std::nullopt;
    Change change = found.newest;
    if (draw("operator.names_address", 2) == 0) change.address = name_of(change.node) + ":7001";
    if (draw("operator.adds_learner", 4) == 0) return change;
    change.kind = Change::Kind::kAddVoter;
    change.at_once = draw("operator.at_once", 2) == 0;
    if (draw("operator.replaces", 2) == 0) change.replaces = choose(members.voters());
    return change;
  }

  template <class Members>
  ReplicaId choose(const Members& members) const {
    const auto at = draw("operator.member", static_cast<std::uint64_t>(members.size()));
    return ReplicaId(members[static_cast<int>(at)].replica());
  }

  client::Admin admin_of(const Server& server) const {
    client::Options options;
    options.servers = {server};
    return {context_.world, std::move(options)};
  }
};

}  // namespace

Workload operator_workload() {
  return {kOperatorWorkload,
          "transfers of leadership, and with spares changes of members, at any server that claims "
          "to lead",
          [](ClientContext context) { return std::make_unique<OperatorClient>(context); }};
}

bool has_members_workload(const Scenario& scenario) {
  return std::any_of(scenario.workloads.begin(), scenario.workloads.end(),
                     [](const WorkloadSpec& one) { return one.kind == kMembersWorkload; });
}

std::int64_t count_operators(const Scenario& scenario) {
  std::int64_t count = 0;
  for (const WorkloadSpec& workload : scenario.workloads) {
    if (workload.kind == kOperatorWorkload) count += workload.clients.low;
  }
  return count;
}

}  // namespace plumbline::scenarios
