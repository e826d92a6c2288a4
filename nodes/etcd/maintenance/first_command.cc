#include "nodes/etcd/maintenance/first_command.h"

#include <algorithm>
#include <cstdint>
#include <optional>

#include "network/etcd/forward.pb.h"
#include "nodes/etcd/requests.h"

namespace plumbline::etcd {

Blob first_command(World& world, Revision first, const Bytes& signing_key) {
  forward::Restored restored;
  restored.set_revision(first.value);
  // Terms may fall, and clients such as Patroni refuse a term that falls under one cluster id.
  const auto now = static_cast<std::uint64_t>(world.clock.wall().ns);
  restored.set_cluster_id(world.random.bits(Key("etcd.cluster_id").with(now).counted()) | 1);
  restored.set_signing_key(signing_key);
  return Blob(encode({Method::kRestored, restored.SerializeAsString()}));
}

Blob first_command_after(World& world, Revision stored, const std::vector<raft::Entry>& entries) {
  // The engine may lack an earlier first command. The revisions of other entries are too few to
  // matter to restored_revision().
  for (const raft::Entry& entry : entries) {
    if (entry.kind != raft::EntryKind::kCommand) continue;
    const std::optional<Request> request = decode(entry.payload.view());
    forward::Restored earlier;
    if (request && request->method == Method::kRestored &&
        earlier.ParseFromString(Bytes(request->message)))
      stored = std::max(stored, Revision(earlier.revision()));
  }
  return first_command(world, restored_revision(stored, world.clock.wall(), kRevisionClock), {});
}

}  // namespace plumbline::etcd
