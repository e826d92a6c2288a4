#pragma once

#include <sys/types.h>

#include <array>
#include <cstdint>
#include <filesystem>
#include <future>
#include <map>
#include <mutex>
#include <optional>
#include <random>
#include <span>
#include <thread>
#include <vector>

#include "sim/linux/descriptors/descriptor.h"

namespace plumbline::oracle {

// A disk with a volatile cache and with write errors. It is a file of FUSE, to which a loop device
// passes each write, and each flush as an fsync.
//
// Invariants: reads return the newest bytes. `unflushed_` has all earlier contents of each sector
// since the last flush, beginning with the one that this flush has saved.
class Device {
 public:
  // What a loss of power leaves of the cache, or a failed write of its sectors.
  enum class Share : std::uint8_t { kNothing, kSome, kAll };

  // Creates the file `path`, and mounts itself there. Throws std::runtime_error if it cannot.
  explicit Device(const std::filesystem::path& path);
  // REQUIRES: no loop device uses the file any more, or is about to release it.
  ~Device();
  Device(const Device&) = delete;
  Device& operator=(const Device&) = delete;

  int file() const { return file_.get(); }
  void set_seed(std::uint64_t seed);

  // From now on, writes of the letters that Caller writes fail with EIO: the first one, and unless
  // `stored` is kNothing only half of the others. Metadata still succeeds, because an error there
  // would stop the file system.
  void begin_errors(Share stored);
  void end_errors();

  // Decides what the medium keeps. Later writes still seem to succeed, until power_on() undoes
  // them.
  void lose_power(Share kept);
  void power_on();

 private:
  static constexpr off_t kSectorBytes = 512;
  using Sector = std::array<char, kSectorBytes>;

  void serve(const std::filesystem::path& path, std::promise<pid_t> mounted);
  int write(std::span<const char> bytes, off_t offset);
  int store(std::span<const char> bytes, off_t offset);
  int clear(off_t offset, off_t count);
  int flush();
  Sector read_sector(off_t offset) const;

  Descriptor newest_;  // a file in memory
  Descriptor file_;
  std::thread server_;

  std::mutex mutex_;  // for all below
  std::mt19937_64 random_;
  std::map<off_t, std::vector<Sector>> unflushed_;  // by offset
  std::optional<Share> errors_;
  bool has_failed_ = false;  // since begin_errors()
  bool has_power_ = true;
};

}  // namespace plumbline::oracle
