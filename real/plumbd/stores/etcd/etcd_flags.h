#pragma once

#include <CLI/CLI.hpp>
#include <cstdint>
#include <optional>
#include <string>

#include "nodes/base/result.h"
#include "real/plumbd/replica_flags.h"

namespace plumbline::process {

// The flags of etcd for members, addresses, timing and limits, with its defaults.
struct EtcdFlags {
  std::string name = "default";
  std::string data_dir;
  std::string listen_client_urls = "http://localhost:2379";
  std::string advertise_client_urls;
  std::string listen_peer_urls = "http://localhost:2380";
  std::string initial_advertise_peer_urls;
  std::string initial_cluster;
  std::string initial_cluster_state = "new";
  std::string initial_cluster_token = "etcd-cluster";
  bool force_new_cluster = false;
  bool heal = false;
  bool strict_reconfig_check = true;
  std::optional<std::int64_t> heartbeat_interval;
  std::optional<std::int64_t> election_timeout;
  std::optional<std::uint64_t> snapshot_count;
  std::size_t max_txn_ops = etcd::RequestLimits().txn_operations;
  std::size_t max_request_bytes = etcd::RequestLimits().bytes;
  std::uint32_t max_concurrent_streams = http2::Limits().calls;
  std::string grpc_keepalive_interval = "60s";
  std::string grpc_keepalive_timeout = "20s";
  std::string watch_progress_interval = "10m";
  std::string listen_client_http_urls = {};
  bool enable_grpc_gateway = true;
  std::size_t max_learners = 1;
  std::optional<std::uint64_t> snapshot_catchup_entries = {};
};

// REQUIRES: `command` has the options of ReplicaFlags.
void add_flags(CLI::App& command, EtcdFlags& flags);

// Whether an option of the group kEtcdOptions was given, by flag or variable.
bool has_etcd_option(const CLI::App& command);

// The settings of `plumbd replica`, after `command` was parsed. Reads the data directory, which has
// the numbers of a member that etcd's flags name. Errors: one line for the operator.
Result<ReplicaSettings> understand(const CLI::App& command, ReplicaFlags flags,
                                   const EtcdFlags& etcd);

}  // namespace plumbline::process
