#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "network/http2/session.h"
#include "nodes/etcd/auth/account_options.h"
#include "nodes/etcd/maintenance/maintenance_options.h"
#include "nodes/etcd/members/member_options.h"
#include "nodes/etcd/state/slicing.h"
#include "nodes/service/lease/leases.h"
#include "nodes/service/watch/watches.h"
#include "nodes/storage/engine.h"

namespace plumbline::etcd {

// What a member of an MVCC store has beyond the options of its replica.
struct Options {
  // None: all records are in memory. All members of a group do the same.
  std::optional<storage::EngineOptions> engine = storage::EngineOptions();
  watch::Watches::Options watches;

  // Members, and the limits of requests.
  MemberOptions members;
  RequestLimits requests;
  http2::Limits connections;
  Duration progress_interval = seconds(600);  // for watchers that ask for reports, as in etcd

  // Maintenance.
  MaintenanceOptions maintenance = {};

  AccountOptions accounts;
  std::vector<std::string> origins = {};  // for /v0; see access::OriginPolicy

  Duration lease_checkpoint_interval = lease::kCheckpointInterval;
  Slicing slicing = {};
  bool has_gateway = true;
  // For the index of keys and revisions (state/live_index.h). None: 1/16 of the memory budget.
  std::optional<std::uint64_t> key_index_bytes = {};
};

}  // namespace plumbline::etcd
