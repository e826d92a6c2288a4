#pragma once

#include <cstdint>
#include <functional>
#include <optional>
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
  // The memory for one response, however long it is. Zero: it follows the budget of the node.
  std::uint64_t response_bytes = 0;
  // The version of etcd that it reports, as MAJOR.MINOR.PATCH. Clients choose features by it.
  std::string etcd_version = "3.6.0";
  // How often the leader applies `history_revisions`, as in etcd. REQUIRES: it is not zero.
  Duration compact_revisions_every = seconds(300);
  // What a restore adds to the revision, up to 2^61. It then compacts the history, unless this is
  // zero. Absent: the store begins at restored_revision().
  std::optional<std::uint64_t> bump_revision = {};
  // The space that is left on the disk. May be absent.
  std::function<std::uint64_t()> free_bytes = {};

  // MAJOR.MINOR.0 of `etcd_version`.
  std::string cluster_version() const {
    return etcd_version.substr(0, etcd_version.rfind('.')) + ".0";
  }
  // Empty before 3.6, which has introduced it.
  std::string storage_version() const {
    const std::string version = cluster_version();
    return version.size() == 5 && version < "3.6" ? "" : version;
  }
};

}  // namespace plumbline::etcd
