#include "scenarios/subjects/script/server_workloads.h"

#include "scenarios/subjects/script/client_process.h"
#include "scenarios/subjects/script/command_client.h"
#include "scenarios/subjects/script/own_workload.h"
#include "scenarios/workload/generated_client.h"
#include "scenarios/workload/generators.h"

namespace plumbline::harness {

std::vector<scenarios::Workload> server_workloads(const ServerFile& file,
                                                  const std::string& folder) {
  const auto connect = [=](const scenarios::ClientContext& context, NodeId node, std::uint32_t id) {
    return [process = std::make_shared<ClientProcess>(file, folder, context, node, id)](
               Yield& yield, const checker::Operation& call) { return process->ask(yield, call); };
  };
  std::vector<scenarios::Workload> workloads;
  for (const scenarios::GeneratorInfo& generator : scenarios::generators())
    workloads.push_back(scenarios::generated_workload(generator.name, connect));
  if (file.defines("generate"))
    workloads.push_back(scenarios::generated_workload(own_generator(), connect));
  workloads.push_back(commands_workload());
  return workloads;
}

}  // namespace plumbline::harness
