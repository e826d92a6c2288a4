#include "real/meters/meters.h"

#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <filesystem>
#include <fstream>
#include <string>
#include <utility>

namespace plumbline::real {
namespace {

const auto kProcessStart = std::chrono::system_clock::now().time_since_epoch();
const auto kSteadyStart = std::chrono::steady_clock::now();

// No message of Protobuf begins with it.
constexpr char kNewsMark = '\1';

std::atomic<std::uint64_t> dropped_log_lines = 0;

struct Memory {
  std::uint64_t address_space = 0;
  std::uint64_t resident = 0;
};

std::optional<Memory> read_memory() {
  Memory pages;
  if (!(std::ifstream("/proc/self/statm") >> pages.address_space >> pages.resident)) return {};
  const auto page_bytes = static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE));
  return Memory{pages.address_space * page_bytes, pages.resident * page_bytes};
}

Duration duration_of(const timeval& time) {
  return seconds(time.tv_sec) + microseconds(time.tv_usec);
}

std::uint64_t count_descriptors() {
  // Since Linux 6.2 this is the size of the folder, so ten thousand clients cost no listing.
  struct stat folder{};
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

void report_process(service::MetricsText& text) {
  rusage usage{};
  ::getrusage(RUSAGE_SELF, &usage);
  text.counter("process_cpu_seconds_total", "Processor time of the program and of the kernel.")
      .add(duration_of(usage.ru_utime) + duration_of(usage.ru_stime));
  text.gauge("process_start_time_seconds", "When the process has started, since 1970.")
      .add(nanoseconds(std::chrono::nanoseconds(kProcessStart).count()));
  if (const std::optional<Memory> memory = read_memory()) {
    text.gauge("process_virtual_memory_bytes", "Address space.").add(memory->address_space);
    text.gauge("process_resident_memory_bytes", "Memory in use.").add(memory->resident);
  }
  rlimit descriptors{};
  ::getrlimit(RLIMIT_NOFILE, &descriptors);
  text.gauge("process_open_fds", "Open file descriptors.").add(count_descriptors());
  text.gauge("process_max_fds", "The limit of file descriptors.").add(descriptors.rlim_cur);
  text.counter("plumbline_dropped_log_lines_total", "Lines that the process could not print.")
      .add(dropped_log_lines.load());
}

void report_volume(const std::string& directory, service::MetricsText& text) {
  std::error_code failed;
  const std::filesystem::space_info space = std::filesystem::space(directory, failed);
  if (failed) return;
  text.gauge("plumbline_disk_size_bytes", "Size of the volume with the data.").add(space.capacity);
  text.gauge("plumbline_disk_free_bytes", "Space that is left on it.").add(space.available);
}

}  // namespace

class Meters::MeteredFile final : public File {
 public:
  MeteredFile(std::unique_ptr<File> inner, const Clock& clock, SharedFiles& files)
      : inner_(std::move(inner)), clock_(clock), files_(files) {}

  Result<std::size_t> read(Yield& yield, std::uint64_t offset, std::span<char> into) override {
    Result<std::size_t> size = inner_->read(yield, offset, into);
    const std::lock_guard lock(files_.mutex);
    if (size) files_.read_bytes += *size;
    return size;
  }
  bool read_cached(std::uint64_t offset, std::span<char> into) override {
    if (!inner_->read_cached(offset, into)) return false;
    const std::lock_guard lock(files_.mutex);
    files_.read_bytes += into.size();
    return true;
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
  SharedFiles& files_;
};

Meters::Meters(const World& inner, std::string directory)
    : disk_(inner.disk),
      transport_(inner.transport),
      world_{inner.self,    inner.incarnation, inner.clock,  inner.tasks,
             *this,         inner.streams,     *this,        inner.random,
             inner.workers, inner.trace,       inner.memory, inner.connection_threads},
      directory_(std::move(directory)) {}

// A ring has its log in a subfolder.
Meters::SharedFiles& Meters::files_of(std::string_view path) {
  if (path.starts_with("log/") || path.find("/log/") != path.npos) return log_;
  return path.starts_with("snapshots") || path.find('/') == path.npos ? others_ : engine_;
}

Result<std::unique_ptr<File>> Meters::open(Yield& yield, std::string_view path, OpenMode mode) {
  Result<std::unique_ptr<File>> file = disk_.open(yield, path, mode);
  if (file) *file = std::make_unique<MeteredFile>(std::move(*file), world_.clock, files_of(path));
  return file;
}

void Meters::send(NodeId to, MessageLabel label, Bytes payload) {
  peers_[to].sent_bytes += payload.size();
  transport_.send(to, label, std::move(payload));
}

void Meters::set_receiver(Receiver receiver) {
  transport_.set_receiver(
      [this, next = std::move(receiver)](NodeId from, BytesView payload) mutable {
        if (payload.starts_with(kNewsMark)) return take_news_(from, payload.substr(1));
        peers_[from].received_bytes += payload.size();
        if (next) next(from, payload);
      });
}

void Meters::send_news(NodeId to, BytesView news) {
  transport_.send(to, {.kind = "news"}, kNewsMark + Bytes(news));
}

void Meters::watch_certificates(std::function<SecondsLeft()> check) {
  certificates_ = check();
  if (certificates_.empty()) return;
  world_.tasks.spawn("certificates", [this, check = std::move(check)](Yield& yield) {
    for (;;) {
      world_.tasks.sleep_until(yield, world_.clock.now() + seconds(1));
      certificates_ = check();
    }
  });
}

// A full node has freed a few inodes with its reserve and its log.
static bool lacks_inodes(const std::filesystem::path& directory) {
  constexpr fsfilcnt_t kInodesMin = 32;
  struct statvfs volume = {};
  // A file system without a limit reports no inodes.
  return ::statvfs(directory.c_str(), &volume) == 0 && volume.f_files != 0 &&
         volume.f_favail < kInodesMin;
}

Meters::Usage Meters::usage() const {
  std::optional<std::uint64_t> least;
  for (const auto& [flag, left] : certificates_) least = std::min(left, least.value_or(left));
  std::error_code failed;
  const std::filesystem::space_info space = std::filesystem::space(directory_, failed);
  const std::chrono::nanoseconds uptime = std::chrono::steady_clock::now() - kSteadyStart;
  return {.uptime = nanoseconds(uptime.count()),
          .memory_bytes = read_memory().value_or(Memory()).resident,
          .disk_bytes = failed ? 0 : space.capacity,
          .free_disk_bytes = failed ? 0 : space.available,
          .certificate_seconds_left = least,
          .lacks_inodes = lacks_inodes(directory_)};
}

void Meters::count_ping(NodeId peer, std::optional<Duration> round_trip) {
  if (round_trip) return peers_[peer].round_trips.add(*round_trip);
  ++peers_[peer].failed_pings;
}

void Meters::report(service::MetricsText& text) const {
  report_process(text);
  report_volume(directory_, text);
  text.gauge("plumbline_certificate_expiry_seconds", "Time until a certificate expires; then 0.");
  for (const auto& [flag, left] : certificates_) text.add(left, service::label("flag", flag));
  const auto label_of = [](NodeId node) {
    return service::label("node", std::to_string(node.value));
  };
  text.counter("plumbline_peer_received_bytes_total", "Bytes of messages from another node.");
  for (const auto& [node, peer] : peers_) text.add(peer.received_bytes, label_of(node));
  text.counter("plumbline_peer_sent_bytes_total", "Bytes of messages to another node.");
  for (const auto& [node, peer] : peers_) text.add(peer.sent_bytes, label_of(node));
  const std::map<std::string, Files> all = {{service::label("files", "log"), log()},
                                            {service::label("files", "engine"), engine()},
                                            {service::label("files", "other"), others_.copy()}};
  text.histogram("plumbline_disk_sync_duration_seconds", "Syncs of files.");
  for (const auto& [labels, files] : all) text.add(files.syncs, labels);
  text.counter("plumbline_disk_read_bytes_total", "Bytes read from files.");
  for (const auto& [labels, files] : all) text.add(files.read_bytes, labels);
  text.counter("plumbline_disk_written_bytes_total", "Bytes written to files.");
  for (const auto& [labels, files] : all) text.add(files.written_bytes, labels);
}

void count_dropped_log_line() { ++dropped_log_lines; }

std::uint64_t free_bytes_of(const std::string& directory) {
  std::error_code failed;
  return std::filesystem::space(directory, failed).available;
}

}  // namespace plumbline::real
