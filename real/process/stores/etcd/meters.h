#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <mutex>

#include "nodes/etcd/monitor/metrics_text.h"
#include "nodes/world/world.h"

namespace plumbline::process {

// Measures what an MVCC store does with its disk and its peers, and what its process uses.
class Meters : private Disk, private Transport {
 public:
  // REQUIRES: the ports of `inner` outlive this, and this outlives the node.
  explicit Meters(const World& inner);

  // The same ports, measured.
  World& world() { return world_; }
  void report(etcd::MetricsText& text) const;

 private:
  // Of the log, or of RocksDB, which uses its files on workers.
  struct Files {
    mutable std::mutex mutex;
    etcd::Histogram syncs;
    std::uint64_t read_bytes = 0;
    std::uint64_t written_bytes = 0;
  };
  struct Peer {
    std::uint64_t received_bytes = 0;
    std::uint64_t sent_bytes = 0;
  };
  class MeteredFile;

  Result<std::unique_ptr<File>> open(Yield& yield, std::string_view path, OpenMode mode) override;
  Status remove(Yield& yield, std::string_view path) override { return disk_.remove(yield, path); }
  Status rename(Yield& yield, std::string_view from, std::string_view to) override {
    return disk_.rename(yield, from, to);
  }
  Status link(Yield& yield, std::string_view from, std::string_view to) override {
    return disk_.link(yield, from, to);
  }
  Status make_directory(Yield& yield, std::string_view path) override {
    return disk_.make_directory(yield, path);
  }
  Status sync_directory(Yield& yield, std::string_view path) override {
    return disk_.sync_directory(yield, path);
  }
  Result<std::vector<std::string>> list(Yield& yield, std::string_view path) override {
    return disk_.list(yield, path);
  }

  void send(NodeId to, MessageLabel label, Bytes payload) override;
  void set_receiver(Receiver receiver) override;

  Disk& disk_;
  Transport& transport_;
  World world_;
  Files log_;
  Files engine_;
  std::map<NodeId, Peer> peers_;
};

}  // namespace plumbline::process
