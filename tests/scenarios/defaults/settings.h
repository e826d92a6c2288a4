#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <sstream>
#include <string>
#include <type_traits>

#include "nodes/controller/options.h"
#include "nodes/etcd/options.h"
#include "nodes/partition/options.h"
#include "nodes/replica/options.h"
#include "nodes/ring/options.h"

namespace plumbline::scenarios {

// The numbers, switches and durations in a store's options, by names like ".raft.pre_vote".
class Settings {
 public:
  template <class Options>
  static std::map<std::string, std::int64_t> of(const Options& options) {
    Settings settings;
    settings.add("", options);
    return settings.values_;
  }

 private:
  // Other fields are names, addresses and functions, which belong to their world.
  template <class Value>
  void add(const std::string& name, const Value& value) {
    if constexpr (std::is_integral_v<Value> || std::is_enum_v<Value>)
      values_[name] = static_cast<std::int64_t>(value);
  }
  template <class Value>
  void add(const std::string& name, const std::optional<Value>& value) {
    add(name, value.has_value());
    add(name + ".value", value.value_or(Value()));
  }
  void add(const std::string& name, const Duration& value) { add(name, value.ns); }

  void add_fields(const std::string& prefix, const char* names, const auto&... fields) {
    std::istringstream list(names);
    std::string name;
    ((std::getline(list >> std::ws, name, ','), add(prefix + "." + name, fields)), ...);
  }

// A new field fails to compile here until it is listed.
#define PLUMB_FIELDS(Type, ...)                              \
  void add(const std::string& prefix, const Type& options) { \
    const auto& [__VA_ARGS__] = options;                     \
    add_fields(prefix, #__VA_ARGS__, __VA_ARGS__);           \
  }
  PLUMB_FIELDS(raft::Options, self, election_timeout, election_spread_percent, heartbeat_interval,
               timeout_seed, entries_per_append_max, bytes_per_append_max, inflight_appends_max,
               inflight_bytes_max, uncommitted_bytes_max, trailing_entries, trailing_bytes_max,
               catch_up_entries, catch_up_bytes_max, pre_vote, check_quorum, noop_on_election,
               preferred, new_identity, lease_reads, clock_drift_max_ppm, silence_timeout)
  PLUMB_FIELDS(log::Options, segment_bytes, record_bytes_max, identity, in_memory, many_groups)
  PLUMB_FIELDS(replica::SnapshotSendOptions, chunk_bytes, window_chunks, bytes_per_second, retry,
               give_up)
  PLUMB_FIELDS(replica::ReplicaOptions, group, self, members, join, empty_disk_is_new,
               client_address, other_client_addresses, name, clients_max, raft, log,
               session_idle_entries, open_proposals_max, apply_batch, apply_pause,
               snapshot_log_bytes, snapshot_log_entries, log_bytes_max, entry_bytes_max, appliers,
               snapshot_send, notice, nodes, store, make_machine, encode_command, encode_read,
               authorize, reason_of, serve_http, serve_other_http, protocol, heals, state_folders,
               rewritten_bytes_max, frees_space, clients_connect_early, listen_first,
               needs_confirmation, greeted, joined_store, origin, advised, refusal, describe, hold)
  PLUMB_FIELDS(storage::EngineOptions, flush_bytes, cache_bytes, table_bytes, caches_indexes,
               group_of, open_tables_max, large_commit_bytes)
  PLUMB_FIELDS(watch::Watches::Options, shared_bytes, response_bytes, stream_bytes)
  PLUMB_FIELDS(http2::Rate, burst, per_second)
  PLUMB_FIELDS(http2::Limits, calls, header_bytes, message_bytes, long_message_bytes, unread_bytes,
               header_wait, silence, ping_wait, resets, idle_frames, message_wait)
  PLUMB_FIELDS(etcd::RequestLimits, txn_operations, bytes, response_bytes)
  PLUMB_FIELDS(etcd::MemberOptions, client_urls, client_scheme, peer_scheme, named, is_strict,
               node_at, changed, learners_max)
  PLUMB_FIELDS(etcd::MaintenanceOptions, quota_bytes, history_age, history_revisions,
               compares_at_start, compare_every, response_bytes, etcd_version,
               compact_revisions_every, bump_revision, free_bytes)
  PLUMB_FIELDS(etcd::AccountOptions, draw_secret, are_required, bcrypt_cost, token_ttl, signer)
  PLUMB_FIELDS(etcd::Slicing, records, pause, large_commit_bytes)
  PLUMB_FIELDS(etcd::Options, engine, watches, members, requests, connections, progress_interval,
               maintenance, accounts, origins, lease_checkpoint_interval, slicing, has_gateway,
               key_index_bytes)
  PLUMB_FIELDS(controller::Options, admin_token, origins, history_age, history_bytes,
               shared_event_bytes, page_bytes, streams_max)
  PLUMB_FIELDS(planner::Limits, partition_bytes_max, move_bytes_per_second, rebuild_after,
               settle_time, round)
  PLUMB_FIELDS(partition::Options, split_at, policy, stages, replicas, gateway, token, queue_max,
               data_rate, control_rate, patience, functions, stage_kinds, make_store, on_apply,
               origins, proxy_time, has_planner, planner, zone, free_bytes)
  PLUMB_FIELDS(quorum::Quorums, read, write)
  PLUMB_FIELDS(ring::Options, self, addresses, founders, book, replaces, copies, quorums, points,
               hash, merger, timeout, tombstone_ttl, interval, page_bytes, requests_max,
               hint_bytes_max, notice, refused, protocol, waiting_bytes_max, backup, listen_first,
               advised, waits_for_ring, expected_ring, listed)
#undef PLUMB_FIELDS

  std::map<std::string, std::int64_t> values_;
};

}  // namespace plumbline::scenarios
