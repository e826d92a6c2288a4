#include "scenarios/subjects/maelstrom/latencies.h"

#include <algorithm>

namespace plumbline::programs {
namespace {

// REQUIRES: reads have their elements in order.
Duration stable_latency(const checker::History& history, const checker::Operation& add) {
  for (auto op = history.operations.rbegin(); op->invoked_at > add.returned_at; ++op) {
    if (op->function != checker::Function::kRead || op->outcome != checker::Outcome::kOk) continue;
    const checker::Value::List& elements = op->results[0].list();
    if (!std::binary_search(elements.begin(), elements.end(), add.arguments[0]))
      return nanoseconds(op->invoked_at - add.returned_at);
  }
  return {};
}

}  // namespace

std::map<std::string, std::vector<Duration>> latencies_of(const checker::History& history) {
  std::map<std::string, std::vector<Duration>> latencies;
  for (const checker::Operation& op : history.operations) {
    if (op.outcome != checker::Outcome::kOk) continue;
    latencies[std::string(op.name())].push_back(nanoseconds(op.returned_at - op.invoked_at));
    if (history.meta.semantics == "set" && op.function == checker::Function::kAdd)
      latencies["stable"].push_back(stable_latency(history, op));
  }
  return latencies;
}

}  // namespace plumbline::programs
