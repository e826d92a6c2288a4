#include "real/plumbd/stores/etcd/meters.h"

#include <map>
#include <string>

namespace plumbline::process {

void report_as_etcd(const real::Meters& meters, service::MetricsText& text) {
  text.counter("etcd_network_peer_received_bytes_total", "Bytes of Raft from another node.");
  for (const auto& [node, peer] : meters.peers()) {
    text.add(peer.received_bytes, "From=\"" + std::to_string(node.value) + '"');
  }
  text.counter("etcd_network_peer_sent_bytes_total", "Bytes of Raft to another node.");
  for (const auto& [node, peer] : meters.peers()) {
    text.add(peer.sent_bytes, "To=\"" + std::to_string(node.value) + '"');
  }
  const real::Meters::Files log = meters.log();
  const real::Meters::Files engine = meters.engine();
  text.histogram("etcd_disk_wal_fsync_duration_seconds", "Syncs of the log.").add(log.syncs);
  text.counter("plumbline_log_written_bytes_total", "Bytes written to the log.")
      .add(log.written_bytes);
  text.histogram("etcd_disk_backend_commit_duration_seconds", "Syncs of RocksDB's files.")
      .add(engine.syncs);
  text.counter("plumbline_rocksdb_read_bytes_total", "Bytes read from RocksDB's files.")
      .add(engine.read_bytes);
  text.counter("plumbline_rocksdb_written_bytes_total", "Bytes written to RocksDB's files.")
      .add(engine.written_bytes);
}

void report_pings_as_etcd(const real::Meters& meters, const std::set<NodeId>& members,
                          service::MetricsText& text) {
  std::map<std::string, const real::Meters::Peer*> peers;
  for (const auto& [node, peer] : meters.peers()) {
    if (members.contains(node)) peers[service::label("To", std::to_string(node.value))] = &peer;
  }
  text.histogram("etcd_network_peer_round_trip_time_seconds", "Pings of another member.");
  for (const auto& [labels, peer] : peers) text.add(peer->round_trips, labels);
  text.counter("etcd_network_peer_sent_failures_total", "Pings of a member that does not answer.");
  for (const auto& [labels, peer] : peers) text.add(peer->failed_pings, labels);
}

}  // namespace plumbline::process
