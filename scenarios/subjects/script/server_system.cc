#include "scenarios/subjects/script/server_system.h"

#include "scenarios/subjects/script/script_observer.h"
#include "scenarios/subjects/script/server_workloads.h"
#include "scenarios/workload/generated_client.h"

namespace plumbline::harness {

scenarios::System server_system(const ServerFile& file, const std::string& folder) {
  scenarios::System system{
      .name = "server", .make_node = {}, .workloads = server_workloads(file, folder)};
  system.options = {
      {scenarios::kReadersOption, "so many of the clients only read", 0, {0, 1'000}},
      {scenarios::kRateOption, "operations a second of all clients; 0: no limit", 0, {0, 100'000}}};
  system.program = {
      .name = ServerFile::kShell,
      .arguments =
          [file](const scenarios::ProcessContext& process) {
            return file.arguments(process.servers, process.node,
                                  "export DATA=" + process.data + kSetUp + kStart);
          },
      .make_observer =
          [file, folder](World& world, const std::vector<scenarios::Server>& servers) {
            return std::make_unique<ScriptObserver>(world, file, servers, folder);
          }};
  return system;
}

}  // namespace plumbline::harness
