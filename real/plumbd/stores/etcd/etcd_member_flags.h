#pragma once

#include <CLI/CLI.hpp>
#include <string>

#include "real/plumbd/stores/etcd/etcd_flags.h"

// The flags of etcd that say who a member is and where it listens. Errors are one line for the
// operator.
namespace plumbline::process {

// For a member with a name. The flags --initial-... count only while its data directory is empty.
Result<ReplicaSettings> understand_named(const CLI::App& command, ReplicaFlags flags,
                                         const EtcdFlags& etcd);

// Refuses a data directory of etcd, with the commands that move its data.
Status check_is_not_of_etcd(const std::string& data);

// From the value of --advertise-client-urls, which may be empty.
Status set_client_urls(const std::string& list, ReplicaSettings& settings);

}  // namespace plumbline::process
