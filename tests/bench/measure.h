#pragma once

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <set>
#include <string>
#include <vector>

// What the benchmarks that start processes have in common.
namespace plumbline::bench {

using Steady = std::chrono::steady_clock;

inline double seconds_since(Steady::time_point start) {
  return std::chrono::duration<double>(Steady::now() - start).count();
}

[[noreturn]] inline void give_up(const std::string& why) {
  std::fprintf(stderr, "%s: %s\n", program_invocation_short_name, why.c_str());
  std::exit(3);
}

// A new directory, removed with this object. It is in the current one, because a temporary one may
// not be on a disk.
class Scratch {
 public:
  Scratch() {
    std::string pattern = std::filesystem::current_path() / "bench-XXXXXX";
    if (::mkdtemp(pattern.data()) == nullptr) give_up("cannot make " + pattern);
    path_ = pattern;
  }
  ~Scratch() { std::filesystem::remove_all(path_); }
  Scratch(const Scratch&) = delete;
  Scratch& operator=(const Scratch&) = delete;
  const std::string& path() const { return path_; }

 private:
  std::string path_;
};

// The value that is not exceeded by this part of them; 0 when there are none.
inline double at_part(const std::vector<double>& sorted, double part) {
  if (sorted.empty()) return 0;
  return sorted[static_cast<std::size_t>(part * static_cast<double>(sorted.size() - 1))];
}

inline double mib(std::uint64_t bytes) { return static_cast<double>(bytes) / (1 << 20); }

// The disk space of all files below a directory. A file with several names counts once.
inline std::uint64_t disk_bytes(const std::string& directory) {
  constexpr std::uint64_t kBlockBytes = 512;  // unit of st_blocks
  std::uint64_t bytes = 0;
  std::set<ino_t> counted;
  std::error_code gone;  // files come and go meanwhile
  for (const auto& file : std::filesystem::recursive_directory_iterator(directory, gone)) {
    struct stat found{};
    if (::lstat(file.path().c_str(), &found) != 0 || !S_ISREG(found.st_mode)) continue;
    if (counted.insert(found.st_ino).second) bytes += kBlockBytes * found.st_blocks;
  }
  return bytes;
}

// Of a line of /proc/PROCESS/status, such as "VmRSS"; 0 when there is none.
inline double memory_mib(pid_t process, const std::string& line_name) {
  std::ifstream status("/proc/" + std::to_string(process) + "/status");
  for (std::string line; std::getline(status, line);) {
    if (line.starts_with(line_name + ":"))
      return std::stod(line.substr(line_name.size() + 1)) / 1024;
  }
  return 0;
}

}  // namespace plumbline::bench
