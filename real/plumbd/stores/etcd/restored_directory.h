#pragma once

#include <string>

#include "real/plumbd/stores/etcd/etcd_flags.h"
#include "real/plumbd/stores/settings.h"

// A start on a directory that `etcdutl snapshot restore` has written acts like --restore.
namespace plumbline::process {

bool is_restored_by_etcd(const std::string& data);
// etcd takes the first members from such a directory, so scripts may leave them out of the flags.
Result<EtcdFlags> with_restored_members(EtcdFlags flags, const std::string& data);
Status import_restored_directory(ReplicaSettings& settings);

}  // namespace plumbline::process
