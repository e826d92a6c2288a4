#pragma once

#include <algorithm>
#include <cstdint>
#include <string_view>

namespace plumbline::programs {

// One of Maelstrom's workloads, in the terms of the testbed.
struct WorkloadInfo {
  std::string_view name;
  std::string_view generator;  // its counterpart for servers, in workload/generators.h
  std::string_view model;      // of the checker
  const char* description;
  // By default. Otherwise lists would grow without a limit, and later writes would hide each loss.
  std::int64_t writes_per_key_max = INT64_MAX;

  // It has one object, whose reads may lag until some time after the last fault.
  bool is_eventual() const { return model == "set" || model == "counter"; }
  bool has_transactions() const { return name.starts_with("txn-"); }
};

inline constexpr WorkloadInfo kWorkloads[] = {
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

// REQUIRES: a workload has this name.
inline const WorkloadInfo& workload_named(std::string_view name) {
  return *std::ranges::find(kWorkloads, name, &WorkloadInfo::name);
}

}  // namespace plumbline::programs
