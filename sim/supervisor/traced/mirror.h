#pragma once

#include <sys/stat.h>

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "sim/supervisor/file_notes.h"
#include "sim/supervisor/traced/descriptor.h"
#include "sim/supervisor/traced/disk_mounts.h"
#include "sim/supervisor/traced/host.h"

namespace plumbline::programs::supervisor {

inline constexpr std::int64_t kBlockBytes = 4096;
inline std::int64_t round_to_blocks(std::int64_t size) {
  return (size + kBlockBytes - 1) / kBlockBytes * kBlockBytes;
}

// What the kernel cannot store about a file that the run has created or changed.
struct FileRecord {
  unsigned user = 0;
  unsigned group = 0;
  Nanos modified = Nanos{1'700'000'000} * 1'000'000'000;  // before the start of each run
  unsigned flags = 0;                                     // of chattr
  std::int64_t node = 0;                                  // whose end removes the record
  std::uint64_t id = 0;                                   // in the notes of that node
  std::int64_t reserved = 0;                              // bytes of its disk
};

// A file or a directory, during one call.
struct RealFile {
  explicit RealFile(int descriptor);
  bool exists() const { return status.st_mode != 0; }
  // Its absolute path; empty if it has none.
  std::string path() const;

  Descriptor handle;
  struct stat status {};
  FileRecord* record = nullptr;
};

RealFile find_file(const std::string& path, bool follows_link = true);
FileRecord* find_record(const struct stat& file);
FileRecord& add_record(RealFile& file);
std::string read_bytes(const Descriptor& file, std::int64_t offset, std::int64_t size_max);

// Reports the changes of a host's files to its simulated disk. For a file that is not on that disk,
// such as one in /run, its functions only keep the record.
class Mirror {
 public:
  explicit Mirror(Host& host);
  ~Mirror();
  Mirror(const Mirror&) = delete;
  Mirror& operator=(const Mirror&) = delete;

  void take(const Note& note);
  std::optional<std::string> name_on_disk(const RealFile& file) const;
  bool is_below_disk(const std::string& path) const {
    return disk_path_of(roots_, path).has_value();
  }
  bool is_on_disk(const RealFile& file) const;
  std::uint64_t id_of(const RealFile& file) const;

  // Gives the file a record. If the disk should have the file but does not, it gets all its bytes.
  void track(RealFile& file);
  void send(FileVerb verb, const RealFile& file, std::int64_t a = 0, std::int64_t b = 0,
            std::string bytes = {});
  // Sets the time of the last change; by default, to now.
  void touch(RealFile& file, std::optional<Nanos> time = {});
  void report_size(RealFile& file, std::int64_t size);
  // After one of the file's names has been removed.
  void release(const RealFile& file);

  std::int64_t capacity() const { return capacity_; }
  std::int64_t free_bytes() const;
  // The size to which the file can grow.
  std::int64_t size_max(const RealFile& file) const;
  void reserve(const RealFile& file, std::int64_t size);
  void free_after(const RealFile& file, std::int64_t size);
  // Throws ENOSPC unless `fits`.
  void require_space(const RealFile& file, bool fits);
  bool draws_error(bool is_write);

  // The thread waits for the simulator's answer, also if a signal arrives. Then `next` runs, or the
  // call fails with EIO.
  void ask(Thread& thread, Note note, std::function<void()> next = {});
  void sync(Thread& thread, const RealFile& file, bool is_data_only = false);
  void sync_all(Thread& thread);

  // No call shows a write to a mapping. So from now on, each sync looks for changed pages.
  void watch_pages(const RealFile& file);
  bool watches_pages() const { return !mapped_.empty(); }
  void report_all_pages();
  // Before the host ends: reports the mapped files that are not on its disk as written.
  void report_stray_mappings();

  Host& host;
  Program& program;
  bool has_inotify = false;

 private:
  struct Mapped {
    Descriptor file;
    std::map<std::int64_t, std::uint64_t> hashes = {};  // of pages that the disk has, by offset
  };

  void restore(const Note& note);
  // Whether a server's file is neither on its disk nor in its shared memory.
  bool is_stray(const RealFile& file) const;
  void report_pages(std::uint64_t id, Mapped& mapped);

  DiskRoots roots_;
  dev_t shared_memory_;
  std::map<std::uint64_t, std::string> restored_;  // paths by id
  std::uint64_t last_id_ = 0;
  std::map<std::uint64_t, Mapped> mapped_;  // by id
  std::set<std::string> stray_mappings_;
  std::set<ThreadId> failed_;  // whose answer is an error
  std::int64_t capacity_ = 0;
  std::int64_t used_ = 0;
  bool is_full_ = false;
  std::uint64_t read_error_ppm_ = 0;
  std::uint64_t write_error_ppm_ = 0;
};

}  // namespace plumbline::programs::supervisor
