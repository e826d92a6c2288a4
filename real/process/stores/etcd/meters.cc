#include "real/process/stores/etcd/meters.h"

#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include <chrono>
#include <filesystem>
#include <fstream>
#include <string>
#include <utility>

#include "nodes/etcd/node.h"

namespace plumbline::process {
namespace {

const auto kProcessStart = std::chrono::system_clock::now().time_since_epoch();

Duration duration_of(const timeval& time) {
  return seconds(time.tv_sec) + microseconds(time.tv_usec);
}

std::uint64_t count_descriptors() {
  // Since Linux 6.2 this is the size of the folder, so ten thousand clients cost no listing.
  struct stat folder {};
  if (::stat("/proc/self/fd", &folder) == 0 && folder.st_size > 0) {
    return static_cast<std::uint64_t>(folder.st_size);
  }
  std::uint64_t count = 0;
  std::error_code failed;
  for (std::filesystem::directory_iterator at("/proc/self/fd", failed), end; !failed && at != end;
       at.increment(failed)) {
    ++count;
  }
  return count;
}

void report_process(etcd::MetricsText& text) {
  rusage usage{};
  ::getrusage(RUSAGE_SELF, &usage);
  text.counter("process_cpu_seconds_total", "Processor time of the program and of the kernel.")
      .add(duration_of(usage.ru_utime) + duration_of(usage.ru_stime));
  text.gauge("process_start_time_seconds", "When the process has started, since 1970.")
      .add(nanoseconds(std::chrono::nanoseconds(kProcessStart).count()));
  std::uint64_t all_pages = 0;
  std::uint64_t resident_pages = 0;
  if (std::ifstream("/proc/self/statm") >> all_pages >> resident_pages) {
    const auto page_bytes = static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE));
    text.gauge("process_virtual_memory_bytes", "Address space.").add(all_pages * page_bytes);
    text.gauge("process_resident_memory_bytes", "Memory in use.").add(resident_pages * page_bytes);
  }
  rlimit descriptors{};
  ::getrlimit(RLIMIT_NOFILE, &descriptors);
  text.gauge("process_open_fds", "Open file descriptors.").add(count_descriptors());
  text.gauge("process_max_fds", "The limit of file descriptors.").add(descriptors.rlim_cur);
}

bool is_in_folder(std::string_view path, std::string_view folder) {
  return path.substr(0, path.find('/')) == folder;
}

}  // namespace

class Meters::MeteredFile final : public File {
 public:
  MeteredFile(std::unique_ptr<File> inner, const Clock& clock, Files& files)
      : inner_(std::move(inner)), clock_(clock), files_(files) {}

  Result<std::size_t> read(Yield& yield, std::uint64_t offset, std::span<char> into) override {
    Result<std::size_t> size = inner_->read(yield, offset, into);
    const std::lock_guard lock(files_.mutex);
    if (size) files_.read_bytes += *size;
    return size;
  }
  Status write(Yield& yield, std::uint64_t offset, BytesView bytes) override {
    Status written = inner_->write(yield, offset, bytes);
    const std::lock_guard lock(files_.mutex);
    if (written) files_.written_bytes += bytes.size();
    return written;
  }
  Status sync(Yield& yield) override {
    const Instant began = clock_.now();
    Status synced = inner_->sync(yield);
    const std::lock_guard lock(files_.mutex);
    files_.syncs.add(clock_.now() - began);
    return synced;
  }
  Status allocate(Yield& yield, std::uint64_t size) override {
    return inner_->allocate(yield, size);
  }
  Status truncate(Yield& yield, std::uint64_t size) override {
    return inner_->truncate(yield, size);
  }
  Result<std::uint64_t> size(Yield& yield) override { return inner_->size(yield); }

 private:
  std::unique_ptr<File> inner_;
  const Clock& clock_;
  Files& files_;
};

Meters::Meters(const World& inner)
    : disk_(inner.disk), transport_(inner.transport), world_{inner.self,    inner.incarnation,
                                                             inner.clock,   inner.tasks,
                                                             *this,         inner.streams,
                                                             *this,         inner.random,
                                                             inner.workers, inner.trace} {}

Result<std::unique_ptr<File>> Meters::open(Yield& yield, std::string_view path, OpenMode mode) {
  Result<std::unique_ptr<File>> file = disk_.open(yield, path, mode);
  const bool is_of_log = is_in_folder(path, replica::Replica::kLogDirectory);
  if (file && (is_of_log || is_in_folder(path, etcd::Node::kDirectory))) {
    *file =
        std::make_unique<MeteredFile>(std::move(*file), world_.clock, is_of_log ? log_ : engine_);
  }
  return file;
}

void Meters::send(NodeId to, MessageLabel label, Bytes payload) {
  peers_[to].sent_bytes += payload.size();
  transport_.send(to, label, std::move(payload));
}

void Meters::set_receiver(Receiver receiver) {
  transport_.set_receiver(
      [this, next = std::move(receiver)](NodeId from, BytesView payload) mutable {
        peers_[from].received_bytes += payload.size();
        if (next) next(from, payload);
      });
}

void Meters::report(etcd::MetricsText& text) const {
  report_process(text);
  text.counter("etcd_network_peer_received_bytes_total", "Bytes of Raft from another node.");
  for (const auto& [node, peer] : peers_) {
    text.add(peer.received_bytes, "From=\"" + std::to_string(node.value) + '"');
  }
  text.counter("etcd_network_peer_sent_bytes_total", "Bytes of Raft to another node.");
  for (const auto& [node, peer] : peers_) {
    text.add(peer.sent_bytes, "To=\"" + std::to_string(node.value) + '"');
  }
  const std::scoped_lock lock(log_.mutex, engine_.mutex);
  text.histogram("etcd_disk_wal_fsync_duration_seconds", "Syncs of the log.").add(log_.syncs);
  text.counter("plumbline_log_written_bytes_total", "Bytes written to the log.")
      .add(log_.written_bytes);
  text.histogram("etcd_disk_backend_commit_duration_seconds", "Syncs of RocksDB's files.")
      .add(engine_.syncs);
  text.counter("plumbline_rocksdb_read_bytes_total", "Bytes read from RocksDB's files.")
      .add(engine_.read_bytes);
  text.counter("plumbline_rocksdb_written_bytes_total", "Bytes written to RocksDB's files.")
      .add(engine_.written_bytes);
}

}  // namespace plumbline::process
