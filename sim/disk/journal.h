#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "sim/disk/disk_state.h"
#include "sim/settings.h"

namespace plumbline::sim {

enum class WriteMode : std::uint8_t { kBuffered, kMapped, kDirect };

// What a FileSystem has changed beside bytes and names, and a loss of power can still undo. It
// belongs to the DiskState, and so outlives the processes of its node.
//
// Changes are numbered together with those of names. Under the rules of Linux they become durable
// in that order, as with the journals of ext4 and XFS. A write has no number of its own: it comes
// after the change that was the last at its time.
//
// Invariant: a sync commits the earlier cuts of its file before it writes a page. So the pages that
// a pending cut has replaced are all that is needed to undo it.
class Journal {
 public:
  // A page that needs a block.
  struct NewPage {
    std::uint64_t after;   // the last change before its first write
    std::uint8_t sectors;  // see first_sectors()
  };
  using NewPages = std::map<std::uint64_t, NewPage>;  // by number
  // A call has set the size of a file, and replaced its pages from some place on.
  struct Cut {
    std::uint64_t size;  // that it leaves on the disk
    std::uint64_t first_page;
    Inode::Pages pages;                            // before it, from the first page on
    std::map<std::uint64_t, std::uint64_t> sizes;  // File::sizes before it
    NewPages new_pages;                            // among `pages`
  };
  struct Change {
    std::uint64_t number;
    Name file;
    std::string path;  // for the trace
    std::optional<Attributes> attributes_before;
    std::optional<Cut> cut;
  };

  explicit Journal(FileSystemRules its_rules) : rules(its_rules) {}
  bool is_ordered() const { return rules == FileSystemRules::kLinux; }
  // `detach` replaces a name's meaning by its copy.
  std::shared_ptr<Journal> copy(const std::function<void(Name&)>& detach) const;

  // Each of these is called before its change reaches the Inode or the Attributes.
  void note_creation(const DiskState& disk, const Name& file);
  // A write to a mapping may be older than its report, and so orders nothing.
  void note_write(const DiskState& disk, const Name& file, std::uint64_t from, std::uint64_t to,
                  bool is_mapped);
  // The size on the disk may become `size`, without the bytes before it.
  void note_size(const DiskState& disk, const Name& file, std::uint64_t size);
  void note_attributes(DiskState& disk, const Name& file, std::string path);
  // Takes the pages from `offset` on out of the file. REQUIRES: is_ordered().
  void cut(DiskState& disk, const Name& file, std::string path, std::uint64_t offset,
           std::uint64_t size);

  void note_resize(const Name& file);
  void note_punch(const DiskState& disk, const Name& file, std::uint64_t from, std::uint64_t to);

  // These two are called after the change has reached the Inode. REQUIRES: from < to.
  void finish_write(const Name& file, std::uint64_t from, std::uint64_t to, WriteMode mode);
  void note_failure(const Name& file, const Inode::SyncPoint& point);

  // Covers the pages of [from, to), and the size that such a sync makes durable.
  Inode::SyncPoint begin_sync(Inode& file, std::uint64_t from = 0, std::uint64_t to = UINT64_MAX);
  // The last change that is needed to read what this sync covers.
  std::uint64_t needed_for_data(const Inode& file, const Inode::SyncPoint& point) const;
  // The last change of the attributes or the names of a file, or of a directory and its entries.
  std::uint64_t last_change_of(const DiskState& disk, const Name& file,
                               const std::string& path) const;
  std::uint64_t last_cut_of(const Inode& file) const;
  // The least Cut::first_page among the changes after `last`; otherwise UINT64_MAX.
  std::uint64_t first_page_cut(const Inode& file, std::uint64_t last) const;
  std::uint64_t size_after_commit(const Inode& file) const;
  bool has_pending(const DiskState& disk, std::uint64_t last) const;
  // Makes all changes durable up to the number `last`.
  void commit(DiskState& disk, std::uint64_t last);
  // Under the rules of POSIX: only those of this file's attributes.
  void commit_attributes(const Name& file, std::uint64_t last);
  void note_sync(const Inode& file, const Inode::SyncPoint& point);
  std::uint64_t count_direct_writes() const { return direct_writes_; }
  // Saves what the first `count` direct writes have left in the cache of the device.
  void flush_device(std::uint64_t count);

  bool has_unsynced_bytes() const;
  // Makes durable what was unsynced at the last call, or everything. Returns the number of files.
  std::size_t write_back(DiskState& disk, bool is_everything);
  bool is_empty(const DiskState& disk) const;
  // What a copy costs.
  std::uint64_t count_entries() const;

  // For a loss of power. The numbers of all pending changes, in their order.
  std::vector<std::uint64_t> pending_numbers(const DiskState& disk) const;
  // Undoes the changes that do not survive, commits the others, and returns the former.
  std::vector<Change> lose_changes(const std::function<bool(std::uint64_t number)>& survives);
  // After that: the sizes that the file can have if `last` is the last surviving change, ascending.
  std::vector<std::uint64_t> possible_sizes(const Inode& file, std::uint64_t last) const;
  // A bit for each sector of the unsynced write that has given this page its block; otherwise 0.
  std::uint8_t first_sectors(const Inode& file, std::uint64_t page) const;
  // Whether the last unsynced change of this page has freed its whole block.
  bool is_punched(const Inode& file, std::uint64_t page) const;
  void forget_files() { files_.clear(); }

  FileSystemRules rules;
  std::uint64_t used_bytes = 0;  // as the programs of the node see it

 private:
  // The sectors of a page that direct writes have overwritten in their block.
  struct DirectPage {
    std::uint8_t sectors = 0;
    std::uint64_t last_write = 0;  // counts from 1
  };
  // XFS raises the size on the disk only to the end of what it has written. So after a failed sync,
  // later ones make only a part of the size durable.
  struct FailedSize {
    std::uint64_t promised;     // by the syncs that have begun
    std::uint64_t written = 0;  // the end of the writes that the failure has not lost
  };
  // A file with unsynced changes.
  struct File {
    Name name;
    bool is_old = false;      // it has seen a write_back()
    bool is_written = false;  // only its size is in doubt, which no write_back() changes
    std::uint64_t creation = 0;
    // Sizes that the disk may get by itself, each with the change after which the file has first
    // been that long. Both ascend together.
    std::map<std::uint64_t, std::uint64_t> sizes = {};
    NewPages new_pages = {};
    std::map<std::uint64_t, DirectPage> direct_pages = {};  // by number
    std::set<std::uint64_t> punched_pages = {};             // since the size was last set
    std::optional<FailedSize> failed_size = {};
  };

  File& unsynced(const Name& file);
  void forget_direct_writes(const Name& file, std::uint64_t from, std::uint64_t to);
  const Change* find_last_cut(const Inode& file) const;
  static void apply(const Change& change);

  std::deque<Change> changes_;
  std::map<std::uint64_t, File> files_;  // by Inode::id()
  std::uint64_t last_at_write_back_ = 0;
  std::uint64_t direct_writes_ = 0;
};

}  // namespace plumbline::sim
