#include "real/plumbd/stores/ring/discovery_flags.h"

#include "real/plumbd/console_flags.h"
#include "real/plumbd/node_flags.h"
#include "real/plumbd/stores/ring/kind.h"

namespace plumbline::process {

void add_flags(CLI::App& command, DiscoveryFlags& flags) {
  adder(command)("--api-key", flags.api_key,
                 "clients must send it in the header X-Api-Key (default: none)");
  flags.replica = {.node = 1,
                   .data = "plumbd-discovery",

                   .peers = {"1=127.0.0.1:0"},
                   .listen = "127.0.0.1:6500"};
  add_flags_of_kind(command, flags.replica, kDiscoveryKind.name);
  add_host_flag(command, flags.origins);
}

Result<ReplicaSettings> understand(const DiscoveryFlags& flags) {
  Result<ReplicaSettings> settings = understand(flags.replica);
  if (!settings) return settings;
  settings->discovery_api_key = flags.api_key;
  settings->origins() = flags.origins;
  return settings;
}

}  // namespace plumbline::process
