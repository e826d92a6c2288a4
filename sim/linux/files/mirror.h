#pragma once

#include <sys/stat.h>

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "sim/linux/files/disk_space.h"
#include "sim/linux/files/real_file.h"
#include "sim/linux/machine/disk_mounts.h"
#include "sim/linux/protocol/file_notes.h"
#include "sim/linux/supervisor/host.h"

namespace plumbline::supervisor {

// Reports the changes of a host's files to its simulated disk. For a file that is not on that disk,
// such as one in /run, its functions only keep the record.
//
// Programs work on real files in memory, which know nothing of durability. The simulated disk has a
// copy of each, and decides what a sync costs, whether it fails, and what a loss of power leaves.
// A Mirror lives for one incarnation of a host, and its files come from the simulated disk alone.
//
// Order of calls
//  1. The host has an empty disk. take() gets the notes that restore its files, before any command
//     uses them (mirror_boot.cc).
//  2. For a call that changes a file: copy_up() or track(); the real change; a report_...()
//     function. A report is a note that needs no answer.
//  3. For a call that waits for the disk: sync() or ask(). The answer arrives through take() in a
//     later step, and the thread goes on in its next turn (mirror_requests.cc).
//  4. report_space() at the end of each step, and report_all_pages() before the host ends.
//
// Invariants
//  1. After each call, the disk's cache has the names and bytes of the real files, except for the
//     missing bytes of late files, and for pages that a mapping has changed since their last
//     report.
//  2. A file keeps its id, its number and its space while it has a name or a process has it open.
//  3. `held_` has exactly the files of `mapped_` and `nameless_`.
//  4. Each request is answered at most once. A thread waits for one answer at a time.
//  5. No call has seen or changed a missing byte, so the disk has it without the notes of this
//  step.
class Mirror {
 public:
  using Then = std::function<void(const file_note::Done&)>;

  explicit Mirror(Host& host);
  ~Mirror();
  Mirror(const Mirror&) = delete;
  Mirror& operator=(const Mirror&) = delete;

  void take(const Note& note);
  template <class FileNote>
  void send(const FileNote& note) {
    if (file_note::kHasCaller<FileNote> && reports_callers_) report_caller();
    host.notes.push_back(file_note::ToSimulator::encode(note));
  }
  // A *late* file begins as a hole, and gets its bytes when a call may see them. So it costs only
  // what programs read of it. These do nothing for any other file.
  void fill_late(const RealFile& file, std::int64_t from = 0, std::int64_t to = INT64_MAX);
  // For a file or folder that inotify is about to watch, which would report a later filling.
  void fill_watched(const RealFile& file);
  // The program has changed these bytes, so the real file has them.
  void forget_late(const RealFile& file, std::int64_t from, std::int64_t to);
  bool has_requests() const { return !requests_.empty(); }
  void follow_fork(const Renumbering& numbers);
  // At the end of a step.
  void report_space();

  std::optional<std::string> name_on_disk(const RealFile& file) const;
  bool is_below_disk(const std::string& path) const {
    return roots_.disk_path_of(path).has_value();
  }
  bool is_on_disk(const RealFile& file) const;
  std::uint64_t id_of(const RealFile& file) const;
  // REQUIRES: is_on_disk(file).
  file_note::Target target_of(const RealFile& file) const;
  const DiskRoots& roots() const { return roots_; }
  bool has_layout() const { return has_layout_; }
  std::uint64_t order_of_names() const { return order_of_names_; }

  // For a file that the program has just made in `folder`, with its record.
  void report_new(RealFile& file, const RealFile& folder);
  // Before a call may change a file of the image or of the machine: the disk gets it as it is, and
  // no loss of power takes that copy. Does nothing for any other file.
  void copy_up(RealFile& file);
  // Before the disk learns that `file`, which was at `path`, has been removed, moved or replaced.
  void hide_lower(const RealFile& file, const std::string& path);
  // Gives the file a record. If the disk should have the file but does not, it gets all its bytes.
  void track(RealFile& file);
  void report_attributes(const RealFile& file);
  // Sets the time of the last change to now.
  void touch(RealFile& file);
  void report_write(RealFile& file, std::int64_t offset, std::string bytes);
  // Before each read: fills a late file, and reports the read after damage to the disk. Without an
  // offset, the read begins at the file's position.
  void prepare_read(const RealFile& file, std::optional<std::int64_t> offset, std::uint64_t size);
  void report_size(RealFile& file, std::int64_t size);
  // After one of the file's names has been removed. `file` is from before that.
  void release(const RealFile& file);

  std::int64_t free_bytes();
  // How many bytes of [from, to) fit, counted from the first.
  std::int64_t count_fitting(const RealFile& file, std::int64_t from, std::int64_t to);
  // Throws ENOSPC unless `fits`.
  void require_space(const RealFile& file, bool fits);
  bool must_see_reads() const { return read_error_ppm_ > 0 || reports_reads_ || !late_.empty(); }
  // Counts a write, and begins the failure that is planned for it. False if that is EIO.
  bool begin_write(const RealFile& file);
  bool has_observer() const { return has_observer_; }
  bool draws_error(bool is_write);

  // `then` runs at the start of a later step, outside of any thread.
  template <class Request>
  void request(Request note, Then then) {
    note.request = ++last_request_;
    requests_.emplace(note.request, std::move(then));
    send(note);
  }
  // The running thread waits, also if a signal arrives, until the result is called. Then `next`
  // runs in its turn.
  Then hold(Thread& thread, Then next = {});
  template <class Request>
  void ask(Thread& thread, Request note, Then next = {}) {
    request(std::move(note), hold(thread, std::move(next)));
  }

  // A failure reaches each descriptor of the file; see take_sync_error().
  // REQUIRES: is_on_disk(file).
  void request_sync(const RealFile& file, const file_note::Scope& scope, Then then);
  // Lets the thread's call wait for the sync, and fail with EIO.
  void sync(Thread& thread, const RealFile& file, const file_note::Scope& scope = {},
            int descriptor = -1);
  void sync_all(Thread& thread);
  // Lets the real file show the disk's bytes where a sync has failed. REQUIRES: id_of(file) != 0.
  void request_eviction(const RealFile& file, Then then);

  // No call shows a write to a mapping. So from now on, the pages of a range are compared with
  // those of the disk before each change or sync of that range.
  void watch_pages(const RealFile& file);
  bool watches_pages() const { return !mapped_.empty(); }
  void report_pages(const RealFile& file, std::int64_t from = 0, std::int64_t to = INT64_MAX);
  void report_all_pages();
  // A file that is mapped or has no name, by the number of its real inode.
  RealFile find_held(ino_t inode) const;
  // Before the host ends: reports the mapped files that are not on its disk as written.
  void report_stray_mappings();

  Host& host;
  Program& program;
  DiskSpace space;
  bool has_inotify = false;
  bool has_direct_files = false;

 private:
  // The supervisor's only own descriptor of a file that is mapped, or has no name.
  struct Held {
    RealFile file;
    std::map<std::int64_t, std::uint64_t> hashes = {};  // of pages that the disk has, by offset
  };

  void on(const file_note::Mount& mount);
  void on(const file_note::Whiteout& whiteout);
  void on(const file_note::Restore& restore);
  void on(const file_note::Link& link);
  void on(const file_note::Contents& contents);
  void on(const file_note::Condition& condition);
  void on(const file_note::Done& done);

  void enter(RealFile& file, const std::string& name, const RealFile& folder, bool is_of_machine,
             std::uint64_t wanted_number = 0);
  void adopt(RealFile& file, const std::string& name, std::uint64_t wanted_number = 0);
  Held& hold_open(const RealFile& file);
  void report_caller();
  void forget_closed_files();
  // Whether a server's file is neither on its disk nor in its own memory.
  bool is_stray(const RealFile& file) const;
  void report_changes(std::uint64_t id, std::int64_t from, std::int64_t to);

  dev_t shared_memory_;
  const DiskRoots& roots_;
  bool has_layout_;
  // By id. An overlay gives a copied file another inode number once nothing refers to it.
  std::map<std::uint64_t, Descriptor> copied_up_;
  std::uint64_t order_of_names_ = 0;
  std::map<std::uint64_t, std::string> restored_;  // paths by id
  std::map<std::uint64_t, Blocks> late_;           // the missing bytes, by id
  std::uint64_t last_id_ = 0;
  // By id.
  std::map<std::uint64_t, Held> held_;
  std::set<std::uint64_t> mapped_;
  std::set<std::uint64_t> nameless_;
  std::set<std::string> stray_mappings_;
  std::map<std::uint64_t, Then> requests_;
  std::uint64_t last_request_ = 0;
  bool reports_reads_ = false;
  bool reports_callers_ = false;
  bool has_observer_ = false;
  std::int64_t writes_until_failure_ = -1;
  bool fails_for_space_ = false;
  bool has_failed_syncs_ = false;
  std::int64_t reported_space_ = -1;
  std::uint64_t read_error_ppm_ = 0;
  std::uint64_t write_error_ppm_ = 0;
};

}  // namespace plumbline::supervisor
