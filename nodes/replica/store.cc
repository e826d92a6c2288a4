#include "nodes/replica/store.h"

#include <functional>
#include <memory>
#include <utility>

#include "nodes/replica/replica.h"

namespace plumbline::replica {
namespace {

// A group reaches the store through the callbacks in its options.
std::vector<ReplicaOptions> bind_first_group(std::vector<ReplicaOptions> groups, Store& store) {
  ReplicaOptions& options = groups.at(0);
  const Store::Traits traits = store.traits();
  options.store = traits.name;
  options.state_folders = traits.state_folders;
  options.rewritten_bytes_max = traits.rewritten_bytes_max;
  options.clients_connect_early = traits.clients_connect_early;
  options.make_machine = store.machines();
  options.encode_command = std::bind_front(&Store::encode_command, &store);
  options.encode_read = std::bind_front(&Store::encode_read, &store);
  options.frees_space = std::bind_front(&Store::frees_space, &store);
  if (traits.gives_reasons) options.reason_of = std::bind_front(&Store::reason_of, &store);
  if (traits.checks_rights) options.authorize = std::bind_front(&Store::authorize, &store);
  if (!traits.speaks_http) return groups;
  options.serve_http = [&store](auto... client) { store.serve_http({std::move(client)...}); };
  if (!options.serve_other_http) {
    options.serve_other_http = [&store](auto... client) {
      store.serve_other_http({std::move(client)...});
    };
  }
  return groups;
}

}  // namespace

Replica::Replica(std::shared_ptr<HeldSpace> disk, Store& store, std::vector<ReplicaOptions> groups)
    : Replica(std::move(disk), bind_first_group(std::move(groups), store), store.traits().host) {
  store.attach(*this);
}

}  // namespace plumbline::replica
