#pragma once

#include <cstdint>

#include "network/http2/server.h"
#include "nodes/etcd/executor.h"
#include "nodes/etcd/frozen_readers.h"
#include "nodes/etcd/maintenance/compactor.h"
#include "nodes/etcd/maintenance/comparison.h"
#include "nodes/etcd/maintenance/maintenance_options.h"
#include "nodes/etcd/maintenance/quota.h"
#include "nodes/etcd/maintenance/space.h"
#include "nodes/etcd/maintenance/sweeper.h"
#include "nodes/etcd/state/live_state.h"
#include "nodes/replica/group.h"
#include "nodes/service/backup/places.h"
#include "nodes/world/world.h"

namespace plumbline::etcd {

// etcd's service Maintenance without MoveLeader, and what a member does by itself to stay healthy.
class Maintenance {
 public:
  // Snapshots that a member sends at a time. Each keeps the records of its moment on the disk.
  static constexpr std::uint32_t kSnapshotsMax = backup::Places::kCount;

  // REQUIRES: all but the options live as long as the node, as this does.
  Maintenance(World& world, replica::Group& group, LiveState& live, Executor& executor,
              http2::Server& server, const MaintenanceOptions& options);

  Quota& quota() { return quota_; }
  Sweeper& sweeper() { return sweeper_; }
  Space& space() { return space_; }

 private:
  // Another one after each suspension, possibly.
  const Machine& machine() const { return machine_of(group_); }

  http2::GrpcStatus answer_status(Yield& yield, http2::ServerCall& call);
  http2::GrpcStatus answer_hash(Yield& yield, http2::ServerCall& call);
  http2::GrpcStatus answer_hash_kv(Yield& yield, http2::ServerCall& call);
  http2::GrpcStatus answer_alarm(Yield& yield, http2::ServerCall& call);
  http2::GrpcStatus answer_snapshot(Yield& yield, http2::ServerCall& call);
  http2::GrpcStatus answer_defragment(Yield& yield, http2::ServerCall& call);

  http2::GrpcStatus defragment(Yield& yield, const Bytes& origin);
  Alarms shown_alarms() const;
  http2::GrpcStatus unreadable(const Error& error);

  World& world_;
  replica::Group& group_;
  Executor& executor_;
  const MaintenanceOptions options_;
  Space space_;
  Quota quota_;
  Compactor compactor_;
  Sweeper sweeper_;
  Comparison comparison_;
  bool is_defragmenting_ = false;
  backup::Places snapshots_{world_, store_of_readers(world_, group_)};
};

}  // namespace plumbline::etcd
