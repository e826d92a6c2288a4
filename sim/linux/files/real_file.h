#pragma once

#include <sys/stat.h>
#include <boost/icl/interval_set.hpp>

#include <cstdint>
#include <string>
#include <vector>

#include "sim/linux/descriptors/descriptor.h"
#include "sim/linux/protocol/file_notes.h"
#include "sim/linux/threads/program.h"

// The real files behind those of the hosts, and what the supervisor remembers about them.
namespace plumbline::supervisor {

inline constexpr std::int64_t kBlockBytes = 4096;
inline constexpr std::int64_t kFileBytesMax = (std::int64_t{1} << 44) - kBlockBytes;  // as on ext4
inline std::int64_t round_to_blocks(std::int64_t size) {
  return (size + kBlockBytes - 1) / kBlockBytes * kBlockBytes;
}

// Ranges of bytes. Those of a FileRecord begin and end at the borders of blocks.
using Blocks = boost::icl::interval_set<std::int64_t, std::less,
                                        boost::icl::right_open_interval<std::int64_t>>;

// What the kernel cannot store about a file that the run has created or changed.
struct FileRecord {
  unsigned user = 0;
  unsigned group = 0;
  Nanos modified = Nanos{1'700'000'000} * 1'000'000'000;  // before the start of each run
  unsigned flags = 0;                                     // of chattr
  std::int64_t node = 0;                                  // whose end removes the record
  bool has_tags = false;                                  // some descriptor may have an OpenTag
  // Only for a file on the disk of that node.
  std::uint64_t id = 0;      // in its notes; 0 for a directory
  std::uint64_t number = 0;  // of its inode
  dev_t device = 0;          // of its folder
  Blocks blocks = {};        // that take space
  Blocks preallocated = {};  // a part of them
  bool has_lost_pages = false;
};

// A file or a directory, during one call.
struct RealFile {
  explicit RealFile(int descriptor);
  bool exists() const { return status.st_mode != 0; }
  // Its absolute path; empty if it has none.
  std::string path() const;
  Descriptor reopen(int flags) const;

  Descriptor handle;
  struct stat status{};
  FileRecord* record = nullptr;
};

RealFile find_file(const std::string& path, bool follows_link = true);
RealFile find_parent(std::string path);
// The thread's open file. It does not exist unless it is a regular one.
RealFile borrow_file(Program& program, const Thread& thread, int descriptor);
FileRecord* find_record(const struct stat& file);
FileRecord& add_record(RealFile& file);
void remove_record(const struct stat& file);
void remove_records_of(std::int64_t node, dev_t kept_device = 0);
// In a fork. It drops the records that the new mounts have made.
void renumber_records(const Renumbering& numbers);

off_t position_of(const RealFile& file);
std::string read_bytes(const Descriptor& file, std::int64_t offset, std::int64_t size_max);
// The parts of [from, to) that are no holes. Moves the descriptor's position.
std::vector<file_note::Piece> read_pieces(const Descriptor& file, std::int64_t from,
                                          std::int64_t to);
// Throws Stopped if the machine has no memory for them.
void write_pieces(const Descriptor& file, const std::vector<file_note::Piece>& pieces);

// What Linux keeps for each open of a file, and shares among its duplicates. The supervisor stores
// it in the number of F_SETSIG, which the kernel shares in the same way and programs cannot use.
enum OpenTag : int {
  kDirect = 1,       // O_DIRECT, which files in memory refuse before Linux 6.6
  kUnseenError = 2,  // a sync of the file has failed since the last one through this descriptor
};
// REQUIRES of these three: `file` is borrowed from a thread.
bool has_tag(const RealFile& file, OpenTag tag);
void set_tag(const RealFile& file, OpenTag tag, bool is_set);
// After a sync through this descriptor. As on Linux, each open of a file reports an error once,
// whichever sync has met it.
bool take_sync_error(const RealFile& file, const file_note::Done& sync);
// For each descriptor that the program has of the file.
void tag_all(Program& program, const struct stat& file, OpenTag tag);

}  // namespace plumbline::supervisor
