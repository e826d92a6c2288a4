#include "real/plumbd/stores/controller/controller_flags.h"

#include <algorithm>

#include "real/plumbd/backup_file.h"
#include "real/plumbd/stores/controller/kind.h"
#include "real/plumbd/stores/table.h"

namespace plumbline::process {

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
  add_restore_flag(command, flags.restore);
  ReplicaFlags& replica = flags.replica;
  replica.node = 1;
  replica.data = "plumbd-controller";
  replica.listen = kControllerKind.default_listen;
  replica.peers = {"1=127.0.0.1:0"};
  add_flags_of_kind(command, replica, kControllerKind.name);
}

Result<ReplicaSettings> understand(const ControllerFlags& flags) {
  Result<ReplicaSettings> settings = with_token(understand(flags.replica), flags.admin_token_file);
  if (!settings) return settings;
  settings->controller.history_age = seconds(flags.history_seconds);
  settings->controller.history_bytes = flags.history_mib << 20;
  return with_backup_for_one(std::move(settings), flags.restore);
}

}  // namespace plumbline::process
