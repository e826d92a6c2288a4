#pragma once

#include <memory>
#include <string>
#include <vector>

#include "nodes/machine/machine.h"

// The data directory that `etcdutl snapshot restore` writes.
namespace plumbline::etcd {

struct RestoredMember {
  std::string name;
  std::vector<std::string> peer_urls;
};

// The members in the beginning of etcd's write-ahead log. Empty unless the log is as the restore
// has left it: if etcd has run on it, it may have writes that the database lacks.
std::vector<RestoredMember> read_restored_log(BytesView log);

// The database as a backup with a content_hash(), because each restore of one snapshot orders its
// pages differently. It blocks the thread.
Result<std::shared_ptr<machine::Snapshot>> open_restored_database(
    std::shared_ptr<machine::Snapshot> file);

}  // namespace plumbline::etcd
