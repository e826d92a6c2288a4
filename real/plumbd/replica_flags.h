#pragma once

#include <CLI/CLI.hpp>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "nodes/base/result.h"
#include "nodes/world/streams.h"
#include "real/plumbd/stores/settings.h"
#include "real/tls/options.h"

namespace plumbline::process {

// What `plumbd replica` is told, as text. A flag stands over its environment variable, which stands
// over the default.
struct ReplicaFlags {
  static const replica::ReplicaOptions& defaults();

  std::uint32_t node = 0;
  std::string data;
  std::uint64_t cluster = 1;
  std::string store = kDefaultStore;
  std::vector<std::string> peers;      // "N=host:port", of the nodes that are known from the start
  std::string peers_file;              // of those to come, and of those that move
  std::vector<std::uint32_t> members;  // nodes of the first configuration; empty: all peers
  std::uint32_t replica = 0;           // zero: the node's number
  bool join = false;
  std::string listen_peers;
  std::string listen;
  std::int64_t election_timeout_ms = defaults().raft.election_timeout.ns / milliseconds(1).ns;
  bool has_election_timeout = false;    // the operator has set it
  std::int64_t silence_timeout_ms = 0;  // zero: not set
  std::int64_t heartbeat_ms = defaults().raft.heartbeat_interval.ns / milliseconds(1).ns;
  std::uint64_t segment_kib = defaults().log.segment_bytes >> 10;
  std::uint32_t entries_per_append = defaults().raft.entries_per_append_max;
  std::uint32_t inflight_appends = defaults().raft.inflight_appends_max;
  std::uint32_t append_kib = defaults().raft.bytes_per_append_max >> 10;
  std::uint64_t inflight_kib = defaults().raft.inflight_bytes_max >> 10;
  std::uint64_t uncommitted_kib = defaults().raft.uncommitted_bytes_max >> 10;
  std::uint32_t apply_batch = defaults().apply_batch;
  std::int64_t apply_pause_us = 0;
  std::uint64_t snapshot_log_kib = defaults().snapshot_log_bytes >> 10;
  std::uint64_t snapshot_log_entries = defaults().snapshot_log_entries;
  std::uint64_t trailing_entries = defaults().raft.trailing_entries;
  std::uint64_t trailing_kib = defaults().raft.trailing_bytes_max >> 10;
  std::uint64_t catch_up_mib = defaults().raft.catch_up_bytes_max >> 20;
  std::uint64_t log_mib_max = defaults().log_bytes_max >> 20;
  std::uint64_t snapshot_kib_per_second = 0;
  std::uint64_t session_idle_entries = defaults().session_idle_entries;
  bool lease_reads = false;
  std::uint32_t clock_drift_ppm = defaults().raft.clock_drift_max_ppm;
  bool insecure = false;
  bool allow_local_locks = false;
  bool trace = false;
  std::string plant;
  tls::Options tls;
  std::optional<std::uint64_t> memory_mib_max = {};
  std::vector<std::string> join_to = {};
  std::optional<std::string> join_token_file = {};
  // The command of a store has set these fields, and the operator has not.
  bool has_default_node = false;
  bool has_default_peers = false;

  // With TLS, guard_public_addresses() decides later.
  bool may_be_public() const { return insecure || tls.listens_with_tls(); }
  std::optional<std::uint64_t> clients_max = {};
  BootstrapFlags bootstrap = {};
  std::optional<std::size_t> connection_threads = {};
};

void add_flags(CLI::App& command, ReplicaFlags& flags);
// The same for the command of one kind of store, which has no --store. The values in `flags` are
// its defaults.
void add_flags_of_kind(CLI::App& command, ReplicaFlags& flags, const char* store);

// Errors: kInvalid, with one line for the operator.
Result<ReplicaSettings> understand(const ReplicaFlags& given);
// A file of lines N=host:port, with comments behind #. Errors: the same.
Result<std::map<NodeId, Address>> read_peers(const std::string& path);

}  // namespace plumbline::process
