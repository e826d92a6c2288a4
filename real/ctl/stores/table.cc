#include "real/ctl/stores/table.h"

#include <algorithm>
#include <iterator>

#include "real/ctl/stores/controller/controller.h"
#include "real/ctl/stores/etcd/accounts.h"
#include "real/ctl/stores/partition/partitions.h"
#include "real/ctl/stores/ring/ring.h"

namespace plumbline::ctl {
namespace {

constexpr StoreKind kStoreKinds[] = {
    {.name = "partition",
     .program = "plumbd partition",
     .keys = partitioned_keys,
     .status = partitioned_status,
     .add_commands = add_partition_commands},
    {.name = "controller",
     .program = "plumbd controller",
     .default_server = "127.0.0.1:8080",
     .has_urls = true,
     .has_browse = true,
     .has_namespaces = true,
     .keys = controller::refuse_plain_keys,
     .increment = controller::increment,
     .backup = controller::backup},
    {.name = "mvcc", .has_browse = true, .keys = replica_keys_in_session, .sign_in = etcd::sign_in},
    {.name = "map", .program = "plumbd replica"},
    {.name = "ring",
     .has_urls = true,
     .keys = ring::keys,
     .status = ring::status,
     .list_members = ring::list_members,
     .remove_member = ring::remove_member,
     .group = ring::refuse_group},
    {.name = "discovery", .program = "plumbd discovery", .secret_variable = "PLUMBCTL_API_KEY"},
    {.name = "any other"},
};

}  // namespace

std::span<const StoreKind> store_kinds() { return kStoreKinds; }

const StoreKind& kind_named(std::string_view name) {
  const auto* const kind = std::ranges::find(kStoreKinds, name, &StoreKind::name);
  return kind == std::end(kStoreKinds) ? store_kinds().back() : *kind;
}

// Servers of releases that had only the map report no kind.
std::string kind_name(const wire::Status& status) {
  return status.store().empty() ? "map" : status.store();
}

const StoreKind& kind_at_urls(bool has_namespaces) {
  return *std::ranges::find_if(kStoreKinds, [&](const StoreKind& kind) {
    return kind.has_urls && kind.has_namespaces == has_namespaces;
  });
}

}  // namespace plumbline::ctl
