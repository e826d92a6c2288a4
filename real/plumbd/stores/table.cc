#include "real/plumbd/stores/table.h"

#include <array>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "real/plumbd/console_flags.h"
#include "real/plumbd/help_groups.h"
#include "real/plumbd/log_line.h"
#include "real/plumbd/node_flags.h"
#include "real/plumbd/replica_process.h"
#include "real/plumbd/stores/controller/controller_flags.h"
#include "real/plumbd/stores/controller/kind.h"
#include "real/plumbd/stores/etcd/account_flags.h"
#include "real/plumbd/stores/etcd/config_file.h"
#include "real/plumbd/stores/etcd/etcd_flags.h"
#include "real/plumbd/stores/etcd/go_flags.h"
#include "real/plumbd/stores/etcd/kind.h"
#include "real/plumbd/stores/etcd/maintenance_flags.h"
#include "real/plumbd/stores/etcd/metrics_flags.h"
#include "real/plumbd/stores/map/kind.h"
#include "real/plumbd/stores/partition/kind.h"
#include "real/plumbd/stores/ring/kind.h"
#include "real/plumbd/tls_flags.h"

namespace plumbline::process {
namespace {

// In the order of --help.
constexpr std::array kStoreKinds = {
    &kMapKind,         // plumbd replica
    &kMvccKind,        // plumbd replica --store mvcc
    &kRingKind,        // plumbd ring
    &kDiscoveryKind,   // plumbd discovery
    &kControllerKind,  // plumbd controller
    &kPartitionKind,   // plumbd partition
};

// Several kinds share this command, so it has the flags of each.
// The operator has not typed this flag, so an error must name its place in the config file.
void name_origin(CLI::Option& option, const std::string& origin) {
  try {
    for (int i = 0;; ++i) {
      CLI::Validator& check = *option.get_validator(i);
      check.operation([plain = check, origin](std::string& value) {
        const std::string problem = plain(value);
        return problem.empty() ? problem : problem + " (" + origin + ")";
      });
    }
  } catch (const CLI::OptionNotFound&) {  // CLI11 does not tell the number of checks
  }
}

void add_replica_command(CommandLine& line) {
  struct Flags {
    ReplicaFlags replica;
    EtcdFlags etcd;
    AccountFlags accounts;
    MaintenanceFlags maintenance;
    std::optional<std::string> admin_token_file;
    ConsoleFlags console;
    MetricsFlags metrics;
  };
  const auto flags = std::make_shared<Flags>(Flags{.console = {line.console_files}});
  CLI::App& command =
      *line.app.add_subcommand("replica", "Run a member of a replicated key-value store");
  add_flags(command, flags->replica);
  add_flags(command, flags->etcd);
  add_flags(command, flags->accounts);
  add_flags(command, flags->maintenance);
  accept_etcd_tls_variables(command);
  add_token_flag(command, flags->admin_token_file);
  add_flags(command, flags->console);
  add_flags(command, flags->metrics);
  const std::vector<std::string> typed(line.argv, line.argv + line.argc);
  const Result<ConfiguredWords> configured = typed.size() > 1 && typed[1] == command.get_name()
                                                 ? apply_config_file(typed)
                                                 : ConfiguredWords{typed, {}};
  if (configured) {
    for (const auto& [flag, origin] : configured->origins) {
      if (CLI::Option* const option = command.get_option_no_throw(flag))
        name_origin(*option, origin);
    }
  }
  const auto words = std::make_shared<GoArguments>(command, configured ? configured->words : typed);
  line.argc = words->argc();
  line.argv = words->argv();
  // It captures `words` to keep line.argv valid.
  line.runs[&command] = [&command, flags, words, configured] {
    if (!configured) return run_or_refuse(configured.error());
    for (const std::string& name : configured->overridden)
      log_line("warning", "ignores " + name + ", because the config file has another value");
    if (has_etcd_option(command)) warn_of_unknown_variables(*command.get_parent(), "ETCD_");
    auto settings =
        with_accounts(understand(command, flags->replica, flags->etcd), flags->accounts);
    settings = with_maintenance(std::move(settings), flags->maintenance);
    settings = with_token(std::move(settings), flags->admin_token_file);
    settings = with_metrics(std::move(settings), flags->metrics, flags->replica.insecure);
    return run_or_refuse(with_console(std::move(settings), flags->console));
  };
}

}  // namespace

std::span<const StoreKind* const> store_kinds() { return kStoreKinds; }

const StoreKind& kind_named(std::string_view name) {
  for (const StoreKind* const kind : kStoreKinds) {
    if (kind->name == name) return *kind;
  }
  return kMapKind;
}

void add_store_commands(CommandLine& line) {
  add_replica_command(line);
  for (const StoreKind* const kind : kStoreKinds) {
    if (kind->add_command != nullptr) kind->add_command(line);
  }
  for (CLI::App* const command : line.app.get_subcommands([](CLI::App*) { return true; }))
    arrange_help(*command);
}

std::vector<std::pair<std::string, std::string>> first_commands() {
  return {
      {"plumbd controller",
       "serves typed values by HTTP on 127.0.0.1:8080, with a console at /kv-store"},
      {"plumbd replica --store mvcc", "serves etcd's clients on 127.0.0.1:2379"},
      {"plumbd replica",
       "begins a replicated map for plumbctl on 127.0.0.1:8001; for several nodes, add --peer"}};
}

}  // namespace plumbline::process
