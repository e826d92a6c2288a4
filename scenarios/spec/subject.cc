#include "scenarios/spec/subject.h"

namespace plumbline::scenarios {
namespace {

constexpr const char* kAllOptions =
    "--workload --nodes --time --rate --clients --keys --faults --fault-interval --fault-length "
    "--level --file-system";
// A node that was written for Maelstrom expects no others.
constexpr FaultKind kFaultsOfMaelstrom[] = {FaultKind::kPartition, FaultKind::kBridgePartition,
                                            FaultKind::kDelay};
constexpr FaultKind kFaultsOfServers[] = {FaultKind::kPartition, FaultKind::kDelay,
                                          FaultKind::kKill,      FaultKind::kPause,
                                          FaultKind::kPowerLoss, FaultKind::kPowerLossAll};

}  // namespace

constinit const Subject kStoreSubject = {.seeds = 1'000,
                                         .repeated_percent = 0,
                                         .nodes_max = 9,
                                         .is_foreign = false,
                                         .has_processes = false};

// --fault-length and --file-system have no effect.
constinit const Subject kMaelstromSubject = {.option = "--bin",
                                             .options = kAllOptions,
                                             .system = "program",
                                             .faults = kFaultsOfMaelstrom,
                                             .first_node = 0,
                                             .gets_fault_hints = true};

constinit const Subject kScriptSubject = {.option = "--server",
                                          .options = kAllOptions,
                                          .takes_scenario_files = true,
                                          .system = "server",
                                          .faults = kFaultsOfServers,
                                          .has_hosts = true};

constinit const Subject kLaunchSubject = {.option = "--launch",
                                          .options = "--file-system",
                                          .takes_scenario_files = true,
                                          .system = "server",
                                          .faults = kFaultsOfServers,
                                          .has_hosts = true,
                                          .is_shell_line = true};

// Its file stands where a scenario does.
constinit const Subject kComposeSubject = {
    .options =
        "--workload --nodes --time --rate --clients --keys --faults --fault-interval "
        "--fault-length --file-system",
    .system = "server",
    .faults = kFaultsOfServers,
    .has_hosts = true,
    .has_images = true};

// --fault-length has no effect.
constinit const Subject kCommandSubject = {.option = "--run",
                                           .options = "--time --faults --fault-length",
                                           .refusal = "has no meaning with --run; remove it",
                                           .system = "command",
                                           .seconds = 600,
                                           .has_hosts = true,
                                           .is_shell_line = true};

bool Subject::takes(const std::string& name) const {
  return (std::string(options) + " ").find(name + " ") != std::string::npos;
}

// Files have no key for the kind, which follows from the keys of their program.
const Subject& Scenario::subject() const {
  if (!program) return kStoreSubject;
  if (!program->server) return kMaelstromSubject;
  if (system == kCommandSubject.system) return kCommandSubject;
  if (program->server->is_compose) return kComposeSubject;
  return program->server->is_launched ? kLaunchSubject : kScriptSubject;
}

const ServerSpec& ProgramSpec::on_hosts() const {
  static const ServerSpec kEmpty;
  return server ? *server : kEmpty;
}

const ServerSpec& Scenario::on_hosts() const {
  static const ProgramSpec kEmpty;
  return (program ? *program : kEmpty).on_hosts();
}

}  // namespace plumbline::scenarios
