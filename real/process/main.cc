#include <cstdio>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "real/command_line/manual.h"
#include "real/command_line/refusal.h"
#include "real/process/account_flags.h"
#include "real/process/console_flags.h"
#include "real/process/controller_flags.h"
#include "real/process/discovery_flags.h"
#include "real/process/dkv_variables.h"
#include "real/process/etcd_flags.h"
#include "real/process/go_flags.h"
#include "real/process/log_line.h"
#include "real/process/maintenance_flags.h"
#include "real/process/metrics_flags.h"
#include "real/process/partition_flags.h"
#include "real/process/replica_process.h"
#include "real/process/ring_process.h"
#include "real/process/salvage_commands.h"
#include "real/process/signals.h"
#include "real/process/tls_flags.h"

namespace {

using plumbline::process::Exit;

int run(const plumbline::Result<plumbline::process::ReplicaSettings>& settings,
        const char* program) {
  if (!settings) {
    std::fprintf(stderr, "%s: %s\n", program, settings.error().detail.c_str());
    return static_cast<int>(plumbline::process::exit_of(settings.error()));
  }
  return static_cast<int>(plumbline::process::run_replica(*settings));
}

// The same program, started under another name.
bool is_dkv(std::string_view path) { return path.substr(path.rfind('/') + 1) == "dkv"; }

int run_dkv(int argc) {
  if (argc == 1) return run(plumbline::process::read_dkv_variables(), "dkv");
  std::fprintf(stderr,
               "dkv: it takes no arguments, only the variables DKV_NODE_ID, DKV_RPC_PORT,"
               " DKV_REST_PORT, DKV_DB_PATH, DKV_CLUSTER, DKV_LOG_LEVEL, DKV_INSECURE, and those"
               " for TLS, such as DKV_CERT_FILE\n");
  return static_cast<int>(Exit::kUsage);
}

plumbline::Manual manual() {
  const auto code = [](Exit exit) { return static_cast<int>(exit); };
  return {
      {{"plumbd controller",
        "serves typed values by HTTP on 127.0.0.1:8080, with a console at /kv-store"},
       {"plumbd replica --name one --data-dir one.etcd", "serves etcd's clients on 127.0.0.1:2379"},
       {"plumbd replica --node 1 --data n1 --listen 127.0.0.1:8001 --peer 1=127.0.0.1:7001",
        "begins a replicated map for plumbctl, to which more nodes can be added"}},
      {{code(Exit::kStopped), "stopped by SIGTERM or SIGINT"},
       {code(Exit::kHalted), "halted; the last line has the reason"},
       {code(Exit::kUsage), "wrong usage or configuration: a later start fails too"},
       {code(Exit::kMachine),
        "the machine refused an address, a file or a lock: a later start may succeed"}}};
}

// The exit code, unless a command is to run.
std::optional<int> parse(CLI::App& app, int argc, char** argv) {
  plumbline::add_manual_options(app, manual());
  if (argc == 1) {
    std::fputs(plumbline::first_steps(app, manual()).c_str(), stderr);
    return static_cast<int>(Exit::kUsage);
  }
  try {
    app.parse(argc, argv);
  } catch (const CLI::ParseError& error) {
    if (error.get_exit_code() == 0) return app.exit(error);  // --help, --version
    std::fprintf(stderr, "plumbd: %s\n", plumbline::refusal(app, error, argc, argv).c_str());
    return static_cast<int>(Exit::kUsage);
  }
  return std::nullopt;
}

}  // namespace

int main(int argc, char** argv) {
  plumbline::process::mind_signals();
  if (is_dkv(argv[0])) return run_dkv(argc);
  CLI::App app{"Runs one node of a Plumbline store.", "plumbd"};
  app.require_subcommand(1);
  app.set_version_flag("--version", "plumbd " PLUMBLINE_VERSION);
  plumbline::process::ReplicaFlags flags;
  CLI::App* replica = app.add_subcommand("replica", "Run a member of a replicated key-value store");
  plumbline::process::add_flags(*replica, flags);
  plumbline::process::EtcdFlags etcd_flags;
  plumbline::process::add_flags(*replica, etcd_flags);
  plumbline::process::AccountFlags account_flags;
  add_flags(*replica, account_flags);
  plumbline::process::MaintenanceFlags maintenance;
  plumbline::process::add_flags(*replica, maintenance);
  plumbline::process::accept_etcd_tls_variables(*replica);
  plumbline::process::RingFlags ring_flags;
  CLI::App* ring = app.add_subcommand("ring", "Run a node of a hash ring, which has no leader");
  plumbline::process::add_flags(*ring, ring_flags);
  plumbline::process::DiscoveryFlags discovery_flags;
  CLI::App* discovery =
      app.add_subcommand("discovery", "Run the service that keeps the members of hash rings");
  plumbline::process::add_flags(*discovery, discovery_flags);
  plumbline::process::ControllerFlags controller_flags;
  CLI::App* controller =
      app.add_subcommand("controller", "Run a store of typed values in namespaces, for HTTP");
  plumbline::process::add_flags(*controller, controller_flags);
  plumbline::process::add_token_flag(*replica, controller_flags.admin_token_file);
  plumbline::process::ConsoleFlags console{plumbline::console::page_files()};
  for (CLI::App* const command : {replica, controller}) add_flags(*command, console);
  plumbline::process::MetricsFlags metrics;
  add_flags(*replica, metrics);
  plumbline::process::PartitionFlags partition_flags;
  CLI::App* partition = app.add_subcommand(
      "partition", "Run a node of a store whose keys are divided into partitions");
  plumbline::process::add_flags(*partition, partition_flags);
  plumbline::process::SalvageFlags salvage;
  add_salvage_commands(app, salvage);
  plumbline::process::GoArguments words(*replica, argc, argv);
  if (const std::optional<int> exit = parse(app, words.argc(), words.argv())) return *exit;
  if (salvage.command != plumbline::process::SalvageFlags::Command::kNone)
    return static_cast<int>(run_salvage(salvage));
  for (const std::string& line : plumbline::unknown_variables(app, "PLUMBLINE_")) {
    plumbline::process::log_line("warning", line);
  }
  if (ring->parsed()) return static_cast<int>(plumbline::process::run_ring(ring_flags));
  if (discovery->parsed()) return run(plumbline::process::understand(discovery_flags), "plumbd");
  if (partition->parsed()) {
    return run(plumbline::process::understand(partition_flags), "plumbd");
  }
  if (controller->parsed())
    return run(with_console(understand(controller_flags), console), "plumbd");
  if (plumbline::process::has_etcd_option(*replica)) {
    for (const std::string& line : plumbline::unknown_variables(app, "ETCD_")) {
      plumbline::process::log_line("warning", line);
    }
  }
  auto settings = with_accounts(understand(*replica, flags, etcd_flags), account_flags);
  settings = with_maintenance(std::move(settings), maintenance);
  settings = with_token(std::move(settings), controller_flags.admin_token_file);
  settings = with_metrics(std::move(settings), metrics, flags.insecure);
  return run(with_console(std::move(settings), console), "plumbd");
}
