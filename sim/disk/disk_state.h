#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "nodes/base/bytes.h"
#include "nodes/base/result.h"
#include "sim/disk/shared_map.h"
#include "sim/settings.h"

namespace plumbline::sim {

constexpr std::uint64_t kSectorBytes = 512;
constexpr std::uint64_t kPageBytes = 4096;
constexpr std::uint64_t kSectorsPerPage = kPageBytes / kSectorBytes;

using Sector = std::array<char, kSectorBytes>;
using Page = std::array<char, kPageBytes>;

// What becomes of one unsynced sector when the power goes. `version` chooses among the sector's
// unsynced contents: 0 is the newest, 1 the one before it, ...
struct SectorFate {
  enum class Kind { kOld, kNew, kTorn };
  Kind kind = Kind::kOld;
  std::uint32_t version = 0;
  std::uint32_t torn_bytes = 0;  // of kTorn: this many leading bytes are new
};

// A file: what processes see (the page cache) and what is on the platter. Pages that are equal are
// shared, so a durable image costs nothing and a sync copies no bytes. Copies of a file share their
// pages too. A Page never changes while it has a second owner, so equal pointers mean equal bytes.
//
// Invariants, for each sector: neither dirty nor lost: both sides are equal. Dirty: written since
// it was last made durable. Lost: a failed sync forgot it; the cache has bytes that no sync
// writes.
class Inode {
  // What a sector held before it was overwritten or lost. A power loss may leave it.
  struct Version {
    std::uint64_t sector;
    Sector bytes;
    std::uint64_t first_sync;  // that covers newer bytes
  };
  struct Slot {
    std::shared_ptr<Page> cached;  // null reads as zeros
    std::shared_ptr<Page> durable;
    std::uint8_t dirty = 0;  // a bit for each sector
    std::uint8_t lost = 0;
    std::uint64_t first_sync = 0;  // a sync with a lower number has older bytes than `durable`
    std::vector<Version> overwritten = {};  // oldest first

    // How many contents a loss of power can leave of this sector, beside the durable one.
    std::uint32_t count_versions(std::uint64_t sector) const;
    // A loss of power leaves it as it is.
    bool is_settled() const {
      return (dirty | lost) == 0 && cached == durable && overwritten.empty();
    }
  };
  // What is known about a chunk of pages.
  struct Summary {
    bool is_settled;
    std::optional<std::uint64_t> hash;
  };

 public:
  using Pages = SharedMap<Slot, 128, Summary>;  // by number

  Inode(std::uint64_t id, std::uint64_t key) : id_(id), key_(key) {}

  // Order of creation on this disk, for ordering only; and what names it in decisions: its first
  // path and how many files were created there before.
  std::uint64_t id() const { return id_; }
  std::uint64_t key() const { return key_; }

  std::uint64_t size() const { return size_; }
  std::uint64_t durable_size() const { return durable_size_; }
  // Bytes of the device that the file occupies or has reserved, in whole pages.
  std::uint64_t reserved() const { return reserved_pages_ * kPageBytes; }

  std::size_t read(std::uint64_t offset, std::span<char> into) const;
  std::size_t read_durable(std::uint64_t offset, std::span<char> into) const;
  void write(std::uint64_t offset, BytesView bytes);
  void resize(std::uint64_t size);
  void reserve(std::uint64_t size);
  // Like resize(), but a loss of power cannot undo it.
  void resize_durably(std::uint64_t size);
  // Makes only the size durable. What a cut has cleared in the last page is an unsynced write.
  void set_durable_size(std::uint64_t size) { durable_size_ = size; }
  bool is_dirty() const;
  // The least and the greatest size since the last sync.
  std::pair<std::uint64_t, std::uint64_t> unsynced_sizes() const;

  const Pages& pages() const { return slots_; }
  // The next three take time only for the chunks of pages that have changed.
  // The numbers of the pages that are not settled, ascending. That includes all unsynced ones.
  std::vector<std::uint64_t> unsettled_pages() const;
  // Of the bytes in the cache. A hole counts like zeros.
  std::uint64_t hash_pages() const;
  // About how many pages of memory it shares with no copy.
  std::uint64_t count_own_pages() const;
  // Exchanges all pages from `first` on for `pages`, in the cache and on the disk.
  Pages replace_pages(std::uint64_t first, Pages pages = {});
  // Writes zeros to [from, to). Its whole pages become holes.
  void clear(std::uint64_t from, std::uint64_t to);

  // A sync in three parts: what it covers is fixed when it begins, and takes effect when it ends.
  struct SyncPoint {
    struct Covered {
      std::uint64_t page;
      std::uint8_t sectors;
      std::shared_ptr<const Page> content;
    };
    std::vector<Covered> pages;
    std::uint64_t size = 0;
    std::uint64_t number = 0;
  };
  SyncPoint begin_sync();
  // Covers only the pages of [from, to), and the size that is needed to read the dirty ones.
  SyncPoint begin_sync(std::uint64_t from, std::uint64_t to);
  void finish_sync(const SyncPoint& point);
  // The sync failed: of what it covered, the sectors for which `survives` says so became durable,
  // and none is dirty any more. If it `leaves_doubt`, the size is not durable, and the other
  // sectors get a fate at a loss of power, unless they have left the cache by then.
  void fail_sync(const SyncPoint& point, const std::function<bool(std::uint64_t sector)>& survives,
                 bool leaves_doubt = false);
  // Makes the lost sectors dirty in the pages of [from, to).
  void dirty_lost(std::uint64_t from, std::uint64_t to);
  // The dirty ones of these sectors reach the platter without a sync of this file, and stay dirty.
  void save_sectors(std::uint64_t page, std::uint8_t sectors);

  // What a failed sync forgot leaves the cache, so that the next read finds what the disk holds.
  void evict_lost();
  bool has_lost() const;

  // The power goes: each dirty sector gets its fate, then the cache is what is durable. The file
  // then has `size` bytes.
  void lose_power(
      const std::function<SectorFate(std::uint64_t sector, std::uint32_t versions)>& fate,
      std::uint64_t size);

  // Past the cache, as the device itself might: what is durable changes, and what was clean shows
  // it. REQUIRES: within durable_size().
  void write_platter(std::uint64_t offset, BytesView bytes);
  // What a sector held before its last write; zeros when that was the first.
  Sector before(std::uint64_t sector) const;
  bool differs_from_before(std::uint64_t sector) const;

  // Numbers of the durable sectors that hold bytes and are below the durable size.
  std::vector<std::uint64_t> durable_sectors() const;
  void flip_durable_bit(std::uint64_t sector, std::uint32_t bit);

 private:
  Page& writable(std::shared_ptr<Page>& page);
  Slot& slot_at(std::uint64_t page);
  // Calls `visit` with the number and the Slot of each unsettled page of [from, to), until it
  // returns true. Returns whether it has.
  template <class Visit>
  bool find_unsettled(std::uint64_t from, std::uint64_t to, Visit visit) const;
  // Calls `change` with the number and the Slot of each page that has a byte of [from, to).
  template <class Change>
  void change_slots(std::uint64_t from, std::uint64_t to, Change change);
  void note_overwritten(Slot& slot, std::uint64_t sector);
  void note_before(const Slot& slot, std::uint64_t sector);
  void note_size(std::uint64_t size);
  void make_durable(Slot& slot, std::uint8_t sectors, const std::shared_ptr<const Page>& content);
  void settle(Slot& slot, const SyncPoint::Covered& covered);
  Slot* take_turn(const SyncPoint& point, std::uint64_t page);
  void cut_platter(std::uint64_t size);
  void finish_size(const SyncPoint& point);
  void apply(Slot& slot, std::uint64_t sector, const SectorFate& fate);
  template <class Which>
  std::size_t read_from(std::uint64_t offset, std::span<char> into, std::uint64_t size,
                        Which which) const;

  std::uint64_t id_;
  std::uint64_t key_;
  std::uint64_t size_ = 0;
  std::uint64_t durable_size_ = 0;
  std::uint64_t reserved_pages_ = 0;
  std::uint64_t dirty_from_ = UINT64_MAX;  // no page outside of [from, to) is dirty
  std::uint64_t dirty_to_ = 0;
  std::uint64_t sync_number_ = 0;
  std::uint64_t finished_sync_ = 0;
  std::uint64_t size_in_sync_ = 0;  // of the sync that began last
  std::uint64_t least_size_ = 0;    // since a sync has finished
  std::uint64_t greatest_size_ = 0;
  bool any_lost_ = false;
  Pages slots_;
  // Contents of sectors before their last write, where they were not zeros.
  SharedMap<Sector, 32> before_;
};

// What Linux stores about a file or a directory beside its bytes.
struct Attributes {
  std::uint32_t mode = 0;  // with the type; the bytes of a symbolic link are its target
  std::uint32_t user = 0;
  std::uint32_t group = 0;
  std::uint32_t flags = 0;  // of chattr
  std::int64_t modified_ns = 0;
  std::uint64_t number = 0;  // of its inode, as programs see it
  // The ranges [first, second) that have space before they are written.
  std::vector<std::pair<std::int64_t, std::int64_t>> preallocated = {};
};

// A name's meaning.
struct Name {
  std::shared_ptr<Inode> file;                  // null: a directory
  std::shared_ptr<Attributes> attributes = {};  // only a FileSystem sets them
  bool is_directory() const { return file == nullptr; }
};
using Names = std::map<std::string, Name, std::less<>>;

// One change of names that is not durable yet. All of it survives or nothing.
struct NameChange {
  std::uint64_t number = 0;
  std::string removed;  // "" when nothing is
  std::string added;    // "" when nothing is
  Name meaning;         // of `added`
  // If two names are exchanged, `removed` stays, with this meaning.
  std::optional<Name> exchanged = {};
};

class Journal;

// The disk of one machine. Operations take effect at once; time, faults and decisions are
// SimDisk's.
class DiskState {
 public:
  DiskState() = default;
  // `serial` distinguishes it from the disks of other machines.
  explicit DiskState(std::uint64_t serial) : serial_(serial) {}
  std::uint64_t serial() const { return serial_; }
  void set_serial(std::uint64_t serial) { serial_ = serial; }

  const Names& names() const { return names_; }
  const Names& durable_names() const { return durable_names_; }
  std::uint64_t reserved() const;
  // The same without files that are removed.
  std::uint64_t named_bytes() const;

  Result<std::shared_ptr<Inode>> find(std::string_view path) const;
  Result<std::shared_ptr<Inode>> create(std::string_view path);
  Status make_directory(std::string_view path);
  Status remove(std::string_view path);
  Status rename(std::string_view from, std::string_view to);
  Status link(std::string_view from, std::string_view to);
  Result<std::vector<std::string>> list(std::string_view path) const;
  bool is_directory(std::string_view path) const;

  // The name of a file, the first of several; "" when it has none any more.
  std::string path_of(const Inode& file) const;

  // A directory's sync makes the changes durable that were made before it began.
  std::uint64_t last_change() const { return next_change_ - 1; }
  void sync_directory(std::string_view path, std::uint64_t up_to);
  void sync_all_names();

  // Files that hold something unsynced or could, oldest first.
  std::vector<std::shared_ptr<Inode>> files() const;
  // The power goes for the names: each change that is not durable survives or not.
  void lose_names(const std::function<bool(const NameChange&)>& survives);
  void evict_lost();
  void wipe(std::string_view prefix);

  // What an operator does. A copy has the same serial, and is what a kill would leave now. Its
  // cost follows the number of names, because it shares the pages.
  DiskState copy() const;
  // These two make all names durable. REQUIRES of take_out(): `path` is a file.
  Name take_out(const std::string& path);
  // Does nothing if the name is in use again, or if its directory is gone.
  void put_back(const std::string& path, const Name& file);

  static std::string_view parent_of(std::string_view path);

  // Whether a FileSystem has used this disk. A loss of power then follows its rules.
  bool has_journal() const { return journal_ != nullptr; }
  Journal* journal() { return journal_.get(); }
  const Journal* journal() const { return journal_.get(); }
  const std::vector<NameChange>& pending_names() const { return pending_; }

 private:
  friend class FileSystem;
  friend class Journal;

  Journal& use_journal(FileSystemRules rules);
  std::shared_ptr<Inode> make_inode(std::string_view path);
  Status may_add(std::string_view path) const;
  void change(NameChange change);
  static void apply(Names& names, const NameChange& change);
  std::vector<NameChange> pending_with_present_paths() const;
  void apply_early(std::size_t index);

  std::uint64_t serial_ = 0;
  Names names_;
  Names durable_names_;
  std::vector<NameChange> pending_;
  std::map<std::string, std::uint64_t, std::less<>> creations_;  // how often a path was created
  std::uint64_t next_change_ = 1;
  std::uint64_t next_inode_ = 1;
  std::shared_ptr<Journal> journal_;
};

// The names below `path` in `names`, without deeper ones; sorted.
std::vector<std::string> names_in(const Names& names, std::string_view path);

}  // namespace plumbline::sim
