#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>

#include "nodes/service/front/metrics_text.h"
#include "nodes/world/world.h"

namespace plumbline::real {

// Of the volume that has the directory. The greatest number if it is not known.
std::uint64_t free_bytes_of(const std::string& directory);

// For the metric of the whole process. Any thread may call it.
void count_dropped_log_line();

// Measures what a node does with its disk and its peers, and what its process uses.
class Meters : private Disk, private Transport {
 public:
  struct Files {
    service::Histogram syncs;
    std::uint64_t read_bytes = 0;
    std::uint64_t written_bytes = 0;
  };
  struct Peer {
    std::uint64_t received_bytes = 0;
    std::uint64_t sent_bytes = 0;
    service::Histogram round_trips = {};
    std::uint64_t failed_pings = 0;
  };

  // It reports the space of the volume that has `directory`, unless that is empty.
  // REQUIRES: the ports of `inner` outlive this, and this outlives the node.
  explicit Meters(const World& inner, std::string directory = {});

  // The same ports, measured.
  World& world() { return world_; }
  void report(service::MetricsText& text) const;

  Files log() const { return log_.copy(); }
  Files engine() const { return engine_.copy(); }
  const std::map<NodeId, Peer>& peers() const { return peers_; }
  // Without a time, the ping has failed.
  void count_ping(NodeId peer, std::optional<Duration> round_trip);

  // Until each certificate expires, by the flag of its file.
  using SecondsLeft = std::map<std::string, std::uint64_t>;
  // Calls `check` now, and once a second if the node has certificates.
  void watch_certificates(std::function<SecondsLeft()> check);

  struct Usage {
    Duration uptime;
    std::uint64_t memory_bytes = 0;
    std::uint64_t disk_bytes = 0;
    std::uint64_t free_disk_bytes = 0;
    std::optional<std::uint64_t> certificate_seconds_left = {};  // the least
    bool lacks_inodes = false;
  };
  Usage usage() const;

  // Messages between the processes, which their nodes never see.
  using TakeNews = std::function<void(NodeId from, BytesView news)>;
  void send_news(NodeId to, BytesView news);
  void on_news(TakeNews take) { take_news_ = std::move(take); }

 private:
  // An engine uses its files on workers.
  struct SharedFiles : Files {
    Files copy() const {
      const std::lock_guard lock(mutex);
      return *this;
    }

    mutable std::mutex mutex;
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
  std::uint64_t free_bytes(Yield& yield) override { return disk_.free_bytes(yield); }
  std::uint64_t used_bytes(Yield& yield) override { return disk_.used_bytes(yield); }

  void send(NodeId to, MessageLabel label, Bytes payload) override;
  void set_receiver(Receiver receiver) override;
  void set_close_handler(CloseHandler handler) override {
    transport_.set_close_handler(std::move(handler));
  }

  SharedFiles& files_of(std::string_view path);

  Disk& disk_;
  Transport& transport_;
  World world_;
  const std::string directory_;
  SharedFiles log_;
  SharedFiles engine_;
  SharedFiles others_;
  std::map<NodeId, Peer> peers_;
  SecondsLeft certificates_;
  TakeNews take_news_ = [](NodeId, BytesView) {};
};

}  // namespace plumbline::real
