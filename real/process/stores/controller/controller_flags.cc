#include "real/process/stores/controller/controller_flags.h"

#include <algorithm>

#include "real/process/backup_file.h"
#include "real/process/stores/controller/kind.h"
#include "real/process/stores/table.h"

namespace plumbline::process {
namespace {

Status add_backup(ReplicaSettings& settings, const std::string& path) {
  if (settings.options.join) {
    return invalid(
        "--restore starts a store of one member; a node with --join receives its data from that "
        "member, so start it without --restore");
  }
  if (settings.options.members.size() > 1) {
    // All nodes must name the same one. Otherwise each would restore a store of its own.
    const auto& members = settings.options.members;
    const auto lowest =
        std::ranges::min_element(members, {}, [](const auto& one) { return one.node.value; });
    const std::string first = std::to_string(lowest->node.value);
    return invalid("--restore starts a store of one member; restore only on node " + first +
                   ", with --members " + first +
                   ". Add each other node with `plumbctl members add`, "
                   "and start it with --join and without --restore");
  }
  const auto backup = open_backup(path, "GET /v1/backup");
  if (!backup) return backup.error();
  settings.backup = *backup;
  return {};
}

// An empty name, as from a variable that a script has not set, must not count as no flag.
void add_file_flag(CLI::App& command, const char* name, std::optional<std::string>& path,
                   const char* what) {
  adder(command)(name, path, what)->type_name("FILE")->check([](const std::string& text) {
    return text.empty() ? "a file without a name cannot be read" : "";
  });
}

}  // namespace

void add_token_flag(CLI::App& command, std::optional<std::string>& path) {
  add_file_flag(command, "--admin-token-file", path,
                "has the secret of a controller's administrator, the same for all members; each"
                " request then needs a token");
}

Result<ReplicaSettings> with_token(Result<ReplicaSettings> settings,
                                   const std::optional<std::string>& path) {
  if (!settings || !path) return settings;
  if (&kind_named(settings->store) != &kControllerKind) {
    return invalid("--admin-token-file does not protect --store " + settings->store +
                   "; it is for --store controller");
  }
  const auto token = read_token(*path);
  if (!token) return token.error();
  settings->controller.admin_token = *token;
  return settings;
}

void add_flags(CLI::App& command, ControllerFlags& flags) {
  const auto add = adder(command);
  add_token_flag(command, flags.admin_token_file);
  add("--history-seconds", flags.history_seconds, "time for which a replaced version is kept")
      ->check(CLI::Range(0, 1 << 30))
      ->capture_default_str();
  add("--history-mib", flags.history_mib, "maximum size of these versions")
      ->check(CLI::Range(0, 1 << 30))
      ->capture_default_str();
  add_file_flag(command, "--restore", flags.restore,
                "start a new store with this file from GET /v1/backup; only for its first start");
  ReplicaFlags& replica = flags.replica;
  replica.node = 1;
  replica.data = "plumbd-controller";
  replica.listen = "127.0.0.1:8080";
  replica.peers = {"1=127.0.0.1:0"};
  add_flags_of_kind(command, replica, kControllerKind.name);
}

Result<ReplicaSettings> understand(const ControllerFlags& flags) {
  Result<ReplicaSettings> settings = with_token(understand(flags.replica), flags.admin_token_file);
  if (!settings) return settings;
  settings->controller.history_age = seconds(flags.history_seconds);
  settings->controller.history_bytes = flags.history_mib << 20;
  const Status added = flags.restore ? add_backup(*settings, *flags.restore) : Status();
  return added ? settings : added.error();
}

}  // namespace plumbline::process
