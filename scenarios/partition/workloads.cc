#include "scenarios/partition/workloads.h"

#include <algorithm>
#include <set>

#include "nodes/partition/placement/policy.h"

namespace plumbline::scenarios {

Bytes boundary(const Scenario& scenario, std::uint64_t number) {
  const auto keys = static_cast<std::uint64_t>(scenario.workloads.front().keys.low);
  return "w1k" + std::to_string(keys - number % keys) + std::string(number / keys, '+');
}

std::vector<Bytes> first_splits(const Scenario& scenario) {
  std::set<Bytes> keys;
  for (std::int64_t i = 1; i < scenario.option("partitions"); ++i)
    keys.insert(boundary(scenario, 2 * i - 1));
  return {keys.begin(), keys.end()};
}

mkv::Policy policy_of(const Scenario& scenario) {
  return static_cast<mkv::Policy>(scenario.option("policy"));
}

std::vector<std::string> stages_of(const Scenario& scenario) {
  if (scenario.option("binlog") == 0 ||
      !placement::guarantee_of(policy_of(scenario)).survives_restart)
    return {};
  return {"binlog:" + std::to_string(scenario.option("binlog"))};
}

partition::Client::Options client_options(const ClientContext& context) {
  partition::Client::Options options;
  for (const Server& server : context.servers) options.servers.push_back(server.address);
  const auto first = static_cast<std::ptrdiff_t>(context.slot.id % options.servers.size());
  std::rotate(options.servers.begin(), options.servers.begin() + first, options.servers.end());
  options.attempt = milliseconds(context.slot.spec.attempt_ms.low);
  return options;
}

}  // namespace plumbline::scenarios
