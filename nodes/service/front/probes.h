#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "network/http1/server.h"
#include "nodes/base/why.h"

namespace plumbline::service {

// What is wrong, for a person. None: the check has passed.
using Problem = std::optional<std::string>;
// As because(), for a text that is so short that other answers contain it too.
Problem problem_because(Why why, const std::string& text);

enum class Probe : std::uint8_t {
  kLive,   // a restart may help a node that fails it
  kReady,  // the node can serve requests; it includes the checks of kLive
};

struct Check {
  std::string name;
  std::function<Problem(Yield&)> run;
  Probe probe = Probe::kReady;
  // An answer lists it only when it fails.
  bool is_quiet = false;
  // Only its own path runs it, and a query that names it with `include`.
  bool is_apart = false;
};

// Whether the query has this parameter, with this value if one is given.
bool query_has(const http1::Request& request, std::string_view name,
               std::optional<std::string_view> value = {});

// The checks of a node, for load balancers and supervisors. The answers have the form that
// Kubernetes and etcd use.
class Probes {
 public:
  // Checks run in the order in which they are added. REQUIRES: add_routes() was not called yet.
  void add(Check check) { checks_.push_back(std::move(check)); }
  // Adds /livez, /readyz and /health. REQUIRES: this lives as long as the node.
  void add_routes(http1::Server& http) const;

  using Choice = std::function<bool(const Check&)>;
  // Of the first chosen check that fails.
  Problem find_problem(Yield& yield, const Choice& is_chosen) const;
  Problem find_problem(Yield& yield, Probe probe) const;

 private:
  http1::Response list(Yield& yield, const http1::Request& request, const Choice& is_chosen) const;
  http1::Response answer_health(Yield& yield, const http1::Request& request) const;

  std::vector<Check> checks_;
};

}  // namespace plumbline::service
