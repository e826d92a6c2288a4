#include "real/plumbctl/stores/table.h"

#include <algorithm>
#include <iterator>

#include "nodes/base/json/json.h"
#include "real/plumbctl/stores/controller/controller.h"
#include "real/plumbctl/stores/etcd/accounts.h"
#include "real/plumbctl/stores/etcd/snapshot.h"
#include "real/plumbctl/stores/partition/partitions.h"
#include "real/plumbctl/stores/ring/ring.h"
#include "real/plumbctl/stores/ring/ring_status.h"

namespace plumbline::ctl {
namespace {

constexpr StoreKind kStoreKinds[] = {
    {.name = "partition",
     .program = "plumbd partition",
     .default_servers = "127.0.0.1:6011",
     .has_one_leader = false,
     .has_revisions = true,
     .keys = partitioned_keys,
     .status = partitioned_status,
     .add_commands = add_partition_commands,
     .lost_with = partitions_lost_with},
    {.name = "controller",
     .program = "plumbd controller",
     .default_servers = "127.0.0.1:8080",
     .has_history = true,
     .has_revisions = true,
     .has_namespaces = true,
     .keys = controller::refuse_plain_keys,
     .increment = controller::increment,
     .backup = controller::backup},
    {.name = "mvcc",
     .default_servers = "127.0.0.1:2379",
     .has_history = true,
     .has_revisions = true,
     .keys = replica_keys_in_session,
     .backup = etcd::download_snapshot,
     .sign_in = etcd::sign_in},
    {.name = "map", .program = "plumbd replica"},
    {.name = "ring",
     .default_servers = "127.0.0.1:7000",
     .has_group = false,
     .has_one_leader = false,
     .secret_variable = "PLUMBCTL_API_KEY",
     .keys = ring::keys,
     .status = ring::status,
     .list_members = ring::list_members,
     .remove_member = ring::remove_member,
     .group = ring::refuse_group,
     .refill = ring::refill},
    {.name = "discovery",
     .program = "plumbd discovery",
     .has_keys = false,
     .secret_variable = "PLUMBCTL_API_KEY"},
    {.name = "any other", .has_keys = false},
};

}  // namespace

std::span<const StoreKind> store_kinds() { return kStoreKinds; }

const StoreKind& kind_named(std::string_view name) {
  const auto* const kind = std::ranges::find(kStoreKinds, name, &StoreKind::name);
  return kind == std::end(kStoreKinds) ? store_kinds().back() : *kind;
}

const StoreKind* kind_in_version(const http1::Reply& reply) {
  nlohmann::json version = parse_json_text(reply.body);
  if (reply.status != 200 || !version.is_object()) return nullptr;
  if (version["store"].is_string()) return &kind_named(version["store"].get<std::string>());
  return version.contains("etcdserver") ? &kind_named("mvcc") : nullptr;
}

}  // namespace plumbline::ctl
