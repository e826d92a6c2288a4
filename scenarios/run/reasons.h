#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "nodes/base/why.h"
#include "scenarios/run/sim_cluster.h"

// The reasons of refusals that are plain facts, such as who leads. Such a refusal passes only if
// its reason was true at some moment of the request. A rate or a limit is no such fact, because its
// predicate would restate the server's decision. Give those an Allowance.
namespace plumbline::scenarios {

class CauseCheck;

// What holds for a node between two of its events. A node that is down has the defaults.
struct Facts {
  std::uint32_t flags = 0;  // the system defines them
  NodeId leader = {};       // that the node follows, or the node itself
  std::uint64_t term = 0;
  std::uint64_t members = 0;  // changes with the members

  friend bool operator==(const Facts&, const Facts&) = default;
};
using FactHistory = std::map<NodeId, std::multimap<TrueTime, Facts>>;

// A refused attempt, and what the simulator knows about its time.
struct Refused {
  // Those of the node during the request, in order. Node zero stands for all nodes.
  std::vector<Facts> facts(NodeId node = {}) const;
  bool had(std::uint32_t any_flag, NodeId node = {}) const;
  // Whether at least `count` other requests of this kind may have been open at a server during the
  // request, or within `before` before it. One without an answer can stay open for any time.
  bool had_rivals(std::int64_t count, const std::function<bool(const sim::Request&)>& is_of_kind,
                  Duration before = {}) const;
  const std::string& workload() const;

  const sim::Request& request;
  const SimCluster& cluster;
  const CauseCheck& check;
  const FactHistory& history;
};

struct Reason {
  Why why;  // as the server has named it (nodes/base/why.h)
  std::function<bool(const Refused&)> was_true;
};

struct Reasons {
  // Called after each event of a node that is up.
  std::vector<std::function<void(const SimCluster&, NodeId, Facts&)>> observers = {};
  std::vector<Reason> all = {};
  // Whether a model judges this answer, which has none of these reasons. Any other such answer
  // needs a fault or an Allowance. Absent: the models judge all declined requests.
  std::function<bool(const Refused&)> has_model = {};
};

// Whether one of `parts` occurs in the text. An empty list matches all.
bool has_any_of(const std::string& text, const std::vector<std::string>& parts);
bool has_any_reason(const sim::Request& request, const std::vector<Why>& reasons);
// Whether the client has no definite answer: after a timeout, or a failure of its connection.
bool is_unanswered(const sim::Request& request);

}  // namespace plumbline::scenarios
