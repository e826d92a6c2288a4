#include "real/process/stores/etcd/meters.h"

#include <string>

namespace plumbline::process {

void report_as_etcd(const real::Meters& meters, etcd::MetricsText& text) {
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

}  // namespace plumbline::process
