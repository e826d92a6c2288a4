#include "real/plumbd/stores/controller/kind.h"

#include <utility>

#include "nodes/controller/restore.h"
#include "nodes/controller/survey/survey.h"
#include "real/console/nodes.h"
#include "real/plumbd/console_flags.h"
#include "real/plumbd/replica_process.h"
#include "real/plumbd/stores/controller/controller_flags.h"

namespace plumbline::process {
namespace {

void add_controller_command(CommandLine& line) {
  const auto console = std::make_shared<ConsoleFlags>(ConsoleFlags{line.console_files});
  CLI::App& command =
      line.add<ControllerFlags>("controller", "Run a store of typed values in namespaces, for HTTP",
                                [console](const auto& flags) {
                                  return run_or_refuse(with_console(understand(flags), *console));
                                });
  add_flags(command, *console);
}

std::optional<std::string> require_token(ReplicaSettings& settings) {
  if (!settings.controller.admin_token.empty()) return std::nullopt;
  return "add --client-cert-auth or --admin-token-file";
}

struct ControllerDriver final : Driver {
  using Driver::Driver;

  std::unique_ptr<replica::Replica> make_node(World& world,
                                              replica::ReplicaOptions options) override {
    return console::make_controller(world, std::move(options), settings().controller,
                                    settings().console);
  }
};

Result<std::string> restore_controller(World& world, const ReplicaSettings& settings) {
  const auto revision = controller::restore_store(world, settings.options, *settings.backup);
  if (!revision) return revision.error();
  return "as revision " + std::to_string(revision->value);
}

}  // namespace

const StoreKind kControllerKind{
    .name = "controller",
    .store_flag_help = "controller for HTTP",
    .add_command = add_controller_command,
    .default_listen = "127.0.0.1:8080",
    .protect_clients = require_token,
    .admin_secret = [](const ReplicaSettings& all) { return all.controller.admin_token; },
    .make_driver = make_driver<ControllerDriver>,
    .restore = restore_controller,
    .engine = {.survey = controller::survey_controller},
};

}  // namespace plumbline::process
