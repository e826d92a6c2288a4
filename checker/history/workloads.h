#pragma once

#include <cstdint>
#include <string_view>

#include "checker/history/result.h"

namespace plumbline::checker {

// One of Maelstrom's workloads.
struct MaelstromWorkload {
  std::string_view name;
  std::string_view generator;  // its counterpart for servers, in scenarios/workload
  std::string_view model;      // of the checker
  const char* description;
  // By default. Otherwise lists would grow without a limit, and later writes would hide each loss.
  std::int64_t writes_per_key_max = INT64_MAX;

  // It has one object, whose reads may lag until some time after the last fault.
  bool is_eventual() const { return model == "set" || model == "counter"; }
  bool has_transactions() const { return name.starts_with("txn-"); }
};

inline constexpr MaelstromWorkload kMaelstromWorkloads[] = {
    {"echo", "", "", "each answer has the text of its request"},
    {"unique-ids", "unique-ids", "unique-ids", "no id is generated twice"},
    {"broadcast", "set", "set", "each message reaches all nodes in the end"},
    {"g-set", "set", "set", "each element reaches all nodes in the end"},
    {"g-counter", "counter", "counter", "each node has the sum of all increments in the end"},
    {"pn-counter", "counter", "counter", "the same with decrements"},
    {"lin-kv", "register", "cas-register", "reads, writes and compare-and-sets are linearizable",
     20},
    {"txn-list-append", "list-append", "list-append", "transactions on lists are isolated", 200},
    {"txn-rw-register", "rw-register", "rw-register", "transactions on registers are isolated", 20},
    {"kafka", "log", "kafka", "logs neither lose, skip nor reorder messages"},
};

// The one place that turns a name into a workload. The problem names the nearest known one.
Result<const MaelstromWorkload*> find_workload(std::string_view name);

}  // namespace plumbline::checker
