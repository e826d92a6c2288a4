#pragma once

#include <concepts>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "checker/check.h"
#include "nodes/base/why.h"
#include "nodes/world/world.h"
#include "scenarios/cluster/group.h"
#include "scenarios/spec/scenario.h"
#include "scenarios/workload/workload.h"

namespace plumbline {

namespace sim {
struct Options;
}

namespace scenarios {

class SimCluster;
struct Reasons;
struct Refused;

// REQUIRES: the node is among the servers.
const Address& address_of(NodeId node, const std::vector<Server>& servers);

// What a node of a system is made with. The references outlive the node.
struct NodeContext {
  World& world;
  const Scenario& scenario;            // drawn: each of its options is one number
  const std::vector<Server>& servers;  // all nodes of the cluster, in order
  // The node is none of the first members: with an empty disk, it waits until a leader adds it.
  bool joins = false;

  // Where clients reach this node: what it gives to Streams::listen().
  const Address& address() const { return address_of(world.self, servers); }
};

// A setting of a system. Scenario files give it under "options".
struct Option {
  std::string name;
  std::string description;
  Range value = 0;         // of scenarios that do not give it
  Range allowed = {0, 1};  // both ends included
  // For a size that changes no answer: with Swarm::variety_ppm, some seeds draw it from this range.
  std::optional<Range> varied = {};
};

// The nodes and clients of a simulated cluster, by number; nullptr stands for one that is down.
struct View {
  std::vector<const Node*> nodes;
  std::vector<const Node*> clients;
  // For System::recovered: the nodes that are up, without those on which a fault stays.
  std::vector<const Node*> must_recover = {};
};

// What must hold after each event of a simulated run.
struct Invariant {
  std::string name;
  // Returns a sentence that says what is wrong, or nothing.
  std::function<std::optional<std::string>(const View&)> violation;
};

// Whether the nodes have recovered. It is true, false, or the reason why they have not. Failures
// with different reasons get different identities; the numbers in a reason do not count.
struct Recovery {
  template <std::convertible_to<bool> Truth>
  Recovery(const Truth& has_recovered) : holds(has_recovered) {}
  Recovery(const char* why_not) : reason(why_not) {}
  Recovery(std::string why_not) : reason(std::move(why_not)) {}
  operator bool() const { return holds; }

  bool holds = false;
  std::string reason;
};

// Asks the processes of a real cluster for their progress, as a node of its own.
class Observer : public Node {
 public:
  virtual bool has_recovered() const = 0;
  virtual std::optional<NodeId> leader() const { return std::nullopt; }
  // One line per process.
  virtual std::string describe() const = 0;
};

// How a node runs as a process.
struct ProcessContext {
  const Scenario& scenario;
  const std::vector<Server>& servers;  // where each node listens for clients
  NodeId node;
  std::string data;                // its directory
  Address peers;                   // where it listens for other nodes
  std::map<NodeId, Address> book;  // the other nodes, through the links that faults cut
  std::uint64_t cluster = 0;       // the same for all nodes of a cluster, and for no other cluster
  std::string plant;               // a bug to switch on; empty: none
  bool trace = false;              // it prints each event
};

// The program that runs the nodes of a system, where that is not the program that tests them.
struct NodeProgram {
  std::string name;  // in the folder of the program that tests
  std::function<std::vector<std::string>(const ProcessContext&)> arguments;
  std::function<std::unique_ptr<Observer>(World&, const std::vector<Server>&)> make_observer;
};

// Asks the leader to do something about another node, or about itself. It runs as code of the
// leader, and must not suspend. It may do nothing: the testbed asks until it sees the effect.
using LeaderRequest = std::function<void(Node& leader, NodeId node)>;

// How the testbed sees and changes the members of a system. All but `add_learner` are needed.
struct MemberHooks {
  // Sets `voters`, `learners` and `settled`, as the leader knows them.
  std::function<Members(const Node& leader)> list = {};
  LeaderRequest add_voter = {};  // also promotes a learner
  LeaderRequest remove = {};
  LeaderRequest add_learner = {};
};

// A part of what a node has in memory and can load from its disk: its data, an index, a table of
// leases or of rights. A restart must not change the content unless it changes the version.
struct MemoryPart {
  std::string name;
  // Text, best with a line for each item: a failure shows the first line that differs.
  std::string content;
  // How far the node has come, such as the index of the last entry that it has applied.
  std::uint64_t version = 0;
};

// Failed requests that the system's manual allows without a fault. Each pattern is a list of texts,
// of which one must occur; an empty list matches all.
struct Allowance {
  std::string name;                       // reports count its uses
  std::vector<std::string> forms = {};    // in the method, the route, or the operation's name
  std::vector<std::string> answers = {};  // in the error
  // If there are any: a request of such a form was open within the settling time before.
  std::vector<std::string> causes = {};
  std::function<bool(const Scenario& drawn)> applies = {};  // absent: always
  bool needs_fault = false;  // it holds only among faults, or while a node is lost
  // It covers missing answers and true outages, but makes no reason of a refusal true.
  bool only_outages = false;
  std::vector<Why> reasons = {};  // if there are any: the request has failed with one of them
  // Whether the circumstances of this request allow it (scenarios/run/reasons.h). Absent: all do.
  std::function<bool(const Refused&)> covers = {};
};

// Work that a node does by itself when a condition holds. The functions get a node that is up and
// in service, and return the end of a sentence about it.
struct Duty {
  using Find = std::function<std::optional<std::string>(SimCluster&, NodeId)>;

  std::string name;
  Find find_undone;  // is asked at rest, when the condition must be false; may be absent
  // Only if the scenario slows this work down: how far it is. Each new answer restarts the time in
  // which the nodes must come to rest.
  Find find_slowed_step = {};
};

// How a run saves the system at rest, and goes on with a restored node (Scenario::restore).
struct Restorable {
  // Asks one server as a client does. Nothing: it has not answered.
  using Ask = std::function<std::optional<Bytes>(Yield&, World&, const Scenario&, const Address&)>;

  Ask back_up;
  // All that clients can see and that a restore must keep, as lines of text.
  Ask describe;
  // Makes the only node of a new store, on an empty disk.
  std::function<Result<std::unique_ptr<Node>>(NodeContext, const Bytes& backup)> restore;
  // Whether the clients of this workload can continue their history with that node.
  std::function<bool(const Scenario&, const std::string& workload)> goes_on;
};

// One seed of a scenario with crash points.
struct CrashSeed {
  std::optional<CrashSpec> drawn;   // none: the scenario has fewer seeds
  std::uint64_t points = 0;         // that are known so far
  std::uint64_t points_before = 0;  // whose cases all have lower seeds
  std::uint64_t groups = 0;         // of similar points
  std::uint64_t groups_before = 0;  // that have one of `points_before`
  // Cases of one kind lose the same kinds of calls in the same way.
  std::uint64_t kind = 0;
  std::uint64_t group = 0;  // of its point
  std::string cause = {};   // if it loses only one kind of call: the RunResult::cause for that
};

// A service that the testbed can test. A name, `make_node` and a workload are enough.
struct System {
  std::string name;  // lower-case letters, digits and dashes
  std::function<std::unique_ptr<Node>(NodeContext)> make_node;
  // Stands for a workload that has the system's name.
  std::function<std::unique_ptr<Node>(ClientContext)> make_client = {};
  std::vector<Workload> workloads = {};
  std::vector<Option> options = {};
  std::vector<Invariant> invariants = {};
  // Whether the nodes have recovered: the run fails unless this holds some time after the last
  // fault. In any case all nodes must be up then.
  std::function<Recovery(const View&)> recovered = {};
  // One line about a node that is up, for reports.
  std::function<std::string(const Node&)> status = {};
  // What runs when the command line names no scenario. What it leaves empty gets defaults.
  Scenario scenario = {};

  // -- For the stores of this project.
  std::optional<NodeProgram> program = {};
  // Makes a cluster of a class below SimCluster, for systems with members and a leader.
  std::function<std::unique_ptr<SimCluster>(const System&, const Scenario&, sim::Options)>
      make_cluster = {};
  // Whether the nodes have the settings of Raft that scenarios give under "cluster".
  bool has_raft_settings = false;

  // -- For `sim --search guided`: a number for the kind of state that the nodes are in. The search
  // continues runs from where a new number appeared. It is called after each event. Leave out
  // counters, times and names: a few thousand different numbers are best.
  std::function<std::uint64_t(const View&)> signature = {};

  // -- For the stores of plumbd: a node's directory has a file IDENTITY.
  bool has_identity = false;
  // The workloads use etcd's API, so `real --launch` can run them against other servers.
  bool speaks_etcd = false;

  // What histories are held to: a model, a level, or rules of the user. By default, the strictest
  // level of the model that fits the operations.
  checker::CheckOptions check = {};
  // The node's term if it acts as leader. Of several such nodes, the one of the highest term leads.
  std::function<std::optional<std::uint64_t>(const Node&)> leader_term = {};
  // Both need `leader_term`.
  LeaderRequest transfer_leadership = {};
  MemberHooks members = {};
  // In the simulator, rand(), time() and their relatives use the node's seed and clock.
  bool serve_libc = false;

  // The size of the stack of each task in a simulated run.
  std::size_t stack_kib = 256;
  // A simulated run fails if one event computes or blocks for longer than this. Time in which the
  // process waits for a processor does not count.
  Duration event_time_max = seconds(5);

  // For reports: what the two numbers of a MessageLabel mean, by its kind. With
  // {"append", "term {a}, prev {b}"}, a message reads "append(term 3, prev 7)".
  std::map<std::string, std::string> labels = {};

  // What a node has in memory, for the check `memory-equals-disk`. At the end of a run all nodes
  // restart, and each part is compared when it first reappears with its former version. So leave
  // out a part while it is being loaded or written. The hook must not use the node's ports.
  // A Raft store of this project sets no versions: RaftCluster::memory_of() does that.
  std::function<std::vector<MemoryPart>(const Node&)> memory = {};

  // Called with each scenario that was drawn from a swarm. It removes or changes the faults that
  // together exceed what the system promises to survive.
  std::function<void(Scenario& drawn)> keep_contract = {};

  std::vector<Allowance> allowances = {};
  std::vector<Duty> duties = {};
  std::optional<Restorable> restorable = {};

  // One line, for the command `list`.
  std::string description = {};
  // For a system that runs Scenario::program: checks and completes it. `origin` is the scenario's
  // file. Errors: kInvalid.
  std::function<Status(Scenario&, std::string_view origin)> prepare_program = {};

  // For strict runs: when the system's refusals are true (scenarios/run/reasons.h).
  std::shared_ptr<const Reasons> reasons = {};
  // The last round may repeat the random choices of an earlier operation. The workloads must then
  // take all that is unique from the operation's number, and not from ClientLoop::key_for().
  bool repeats_choices = false;
  // The workloads for whose clients any one server is enough. With Swarm::variety_ppm, they know or
  // reach only a few in some seeds.
  std::vector<std::string> served_by_any_node = {};
  // REQUIRES: prepare_program has completed the scenario, which has crash points.
  std::function<CrashSeed(const Scenario&, std::uint64_t seed)> draw_crash = {};

  const Workload* find_workload(std::string_view workload) const;
};

}  // namespace scenarios
}  // namespace plumbline
