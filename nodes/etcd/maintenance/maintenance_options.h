#pragma once

#include <cstdint>
#include <string>

#include "nodes/base/time.h"

namespace plumbline::etcd {

// What a member does by itself to stay healthy. Zero switches each of these off.
struct MaintenanceOptions {
  // The size of this member's records at which it raises the alarm NOSPACE.
  std::uint64_t quota_bytes = 0;
  // As the leader it compacts the history that is older, or has more revisions.
  Duration history_age = {};
  std::int64_t history_revisions = 0;
  // The members compare their states after this one has started, and this often while it leads.
  bool compares_at_start = false;
  Duration compare_every = {};
  // The response to a read may take half of this. Zero: it follows the budget of the node.
  std::uint64_t response_bytes = 0;
  // The version of etcd that it reports, as MAJOR.MINOR.PATCH. Clients choose features by it.
  std::string etcd_version = "3.4.23";
  // How often the leader applies `history_revisions`, as in etcd. REQUIRES: it is not zero.
  Duration compact_revisions_every = seconds(300);
};

}  // namespace plumbline::etcd
