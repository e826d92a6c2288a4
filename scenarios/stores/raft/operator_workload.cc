#include "scenarios/stores/raft/operator_workload.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "nodes/client/admin.h"
#include "scenarios/cluster/cluster.h"
#include "scenarios/workload/client_loop.h"

namespace plumbline::scenarios {
namespace {

constexpr char kOperatorWorkload[] = "operator";

class OperatorClient : public ClientLoop {
 public:
  explicit OperatorClient(ClientContext context) : ClientLoop(context, Pace::kAfterAnswer) {}

 private:
  using Change = client::MemberChange;

  // What the servers have answered. It may be out of date.
  struct Survey {
    std::optional<Server> leader;
    wire::Members members;  // according to that leader
    Change newest;          // the replica with the highest id, and its node
  };

  void operate(Yield& yield, std::uint64_t n) override {
    if (context_.faults_over) return;
    operation_ = n;
    const Survey found = survey(yield);
    if (!found.leader) return;
    client::Admin admin = admin_of(*found.leader);
    const Instant deadline = after_ms(context_.slot.spec.timeout_ms);
    if (const std::optional<Change> change = choose_change(found)) {
      admin.change_members(yield, {.changes = {*change}, .force = true}, deadline);
    } else {
      admin.transfer_leadership(yield, choose(found.members.voters()), deadline);
    }
  }

  Survey survey(Yield& yield) {
    Survey found;
    const std::vector<Server>& servers = context_.servers;
    const std::uint64_t first = draw("operator.server", servers.size());
    for (std::size_t i = 0; i < servers.size(); ++i) {
      const Server& server = servers[(first + i) % servers.size()];
      const auto status =
          admin_of(server).status(yield, server, after_ms(context_.slot.spec.attempt_ms.low));
      if (!status) continue;
      if (ReplicaId(status->replica()) > found.newest.replica) {
        found.newest.replica = ReplicaId(status->replica());
        found.newest.node = server.node;
      }
      if (found.leader || status->role() != "leader") continue;
      found.leader = server;
      found.members = status->members();
    }
    return found;
  }

  // Nothing stands for a transfer of leadership.
  std::optional<Change> choose_change(const Survey& found) const {
    if (context_.scenario.cluster.spares.low == 0 || one_in(4, "operator.transfers")) {
      return std::nullopt;
    }
    const wire::Members& members = found.members;
    if (!members.learners().empty() && one_in(2, "operator.learner")) {
      const bool removes = one_in(4, "operator.removes");
      return Change{.kind = removes ? Change::Kind::kRemove : Change::Kind::kPromote,
                    .replica = choose(members.learners())};
    }
    if (members.voters_size() > 2 && one_in(3, "operator.shrinks")) {
      return Change{.kind = Change::Kind::kRemove, .replica = choose(members.voters())};
    }
    if (found.newest.replica < ReplicaId(members.next_id())) return std::nullopt;
    Change change = found.newest;
    if (one_in(2, "operator.names_address")) change.address = name_of(change.node) + ":7001";
    if (one_in(4, "operator.adds_learner")) return change;
    change.kind = Change::Kind::kAddVoter;
    change.at_once = one_in(2, "operator.at_once");
    if (one_in(2, "operator.replaces")) change.replaces = choose(members.voters());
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

  Instant after_ms(std::int64_t ms) const { return context_.world.clock.now() + milliseconds(ms); }
  std::uint64_t draw(const char* purpose, std::uint64_t bound) const {
    return context_.random.below(key_for(purpose, operation_), bound);
  }
  bool one_in(std::uint64_t cases, const char* purpose) const { return draw(purpose, cases) == 0; }

  std::uint64_t operation_ = 0;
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
