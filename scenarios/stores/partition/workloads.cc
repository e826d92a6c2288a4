#include "scenarios/stores/partition/workloads.h"

#include <algorithm>
#include <any>
#include <set>

#include "nodes/partition/placement/policy.h"
#include "scenarios/stores/partition/data_judge.h"

namespace plumbline::scenarios {

Bytes boundary(const Scenario& scenario, std::uint64_t number) {
  const auto keys = static_cast<std::uint64_t>(scenario.workloads.front().keys.low);
  return "w1k" + std::to_string(keys - number % keys) + std::string(number / keys, '+');
}

std::size_t count_judged_keys(const Scenario& scenario) {
  for (const WorkloadSpec& workload : scenario.workloads) {
    if (workload.kind == kRequestsWorkload) return static_cast<std::size_t>(workload.keys.low);
  }
  return 0;
}

Bytes judged_key(std::size_t number) {
  return reference::kFirstJudgedKey + std::to_string(10'000 + number).substr(1);
}

std::vector<Bytes> first_splits(const Scenario& scenario) {
  std::set<Bytes> keys;
  for (std::int64_t i = 1; i < scenario.option("partitions"); ++i)
    keys.insert(boundary(scenario, 2 * i - 1));
  if (const std::size_t judged = count_judged_keys(scenario); judged > 0) {
    keys.insert(reference::kFirstJudgedKey);
    if (scenario.option("partitions") > 1) keys.insert(judged_key(judged / 2));
  }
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

std::string token_of(const Scenario& scenario) {
  return scenario.option("token") != 0 ? kControlToken : "";
}

partition::Client::Options client_options(const ClientContext& context, std::string token) {
  partition::Client::Options options;
  options.token = std::move(token);
  for (const Server& server : context.servers) options.servers.push_back(server.address);
  const auto first = static_cast<std::ptrdiff_t>(context.slot.id % options.servers.size());
  std::rotate(options.servers.begin(), options.servers.begin() + first, options.servers.end());
  options.attempt = milliseconds(context.slot.spec.attempt_ms.low);
  return options;
}

PartitionAudit* audit_of(const ClientContext& context) {
  auto* const own = std::any_cast<PartitionAudit*>(&context.recorder.reference());
  return own == nullptr ? nullptr : *own;
}

}  // namespace plumbline::scenarios
