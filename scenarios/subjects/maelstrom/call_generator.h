#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "checker/history/operation.h"
#include "nodes/base/keyed_random.h"
#include "scenarios/spec/scenario.h"
#include "scenarios/subjects/maelstrom/workloads.h"

namespace plumbline::programs {

// What a client asks for. With a name, it is an operation of Function::kOwn.
struct Call {
  checker::Function function = checker::Function::kOwn;
  std::string key = {};
  checker::Value::List arguments = {};
  std::string name = {};
  bool is_of_new_consumer = false;  // of a poll: the client forgets its offsets first
};

inline std::int64_t txn_length_max(const scenarios::Scenario& scenario) {
  return scenario.program->txn_length_max.value_or(4);
}

// Draws the calls of all clients of a run. No answer influences them, so a shrunk run that leaves
// some calls out has the same others. A poll has only its keys, because each client has its own
// offsets.
class CallGenerator {
 public:
  enum class Intent { kAny, kRead, kWrite, kSwap };

  CallGenerator(const scenarios::Scenario& scenario, KeyedRandom& random);

  // REQUIRES: each pair of a client and a number comes once.
  Call draw(std::uint32_t client, std::uint64_t number, Intent intent = Intent::kAny);

 private:
  struct KeyInUse {
    std::int64_t name = 0;
    std::int64_t writes = 0;
    std::int64_t last_value = 0;
  };

  std::int64_t below(std::int64_t bound);
  KeyInUse& draw_key();
  Call draw_for_register(Intent intent);
  Call draw_txn(Intent intent);
  Call draw_for_log(Intent intent);

  const scenarios::Scenario& scenario_;
  const scenarios::WorkloadSpec& spec_;
  const WorkloadInfo& workload_;
  KeyedRandom& random_;
  std::uint64_t bits_ = 0;  // of the call that is being drawn
  std::vector<KeyInUse> keys_;
  std::int64_t next_key_ = 0;
  std::int64_t next_value_ = 0;
};

}  // namespace plumbline::programs
