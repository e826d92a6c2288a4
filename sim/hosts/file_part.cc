#include "sim/hosts/file_part.h"

#include <sys/stat.h>

#include <algorithm>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "nodes/base/marks.h"
#include "nodes/fiber/fiber.h"
#include "sim/file_system.h"
#include "sim/supervisor/file_notes.h"

namespace plumbline::hosts {
namespace {

using programs::supervisor::file_note;
using programs::supervisor::FileVerb;
using Failure = sim::FileSystem::Failure;

// A disk without a limit shows this size.
constexpr std::uint64_t kCapacityMax = std::uint64_t{64} << 30;

// A fault with a trigger may strike here.
void mark_moment(std::string_view name) { marks::may_stall(Yield::never(), name); }

std::string read_piece(const sim::Inode& file, std::uint64_t offset,
                       std::uint64_t size_max = 64 << 10) {
  std::string bytes(std::min(file.size(), size_max), '\0');
  bytes.resize(file.read(offset, bytes));
  return bytes;
}

class FilePart final : public Part {
 public:
  explicit FilePart(Link& link) : link_(link), disk_(link.world) {
    if (!link.is_server()) return;
    make_directories("data");
    std::map<std::uint64_t, std::uint64_t> ids;  // by Inode::id()
    for (const auto& [path, name] : disk_.state().names()) {
      const std::uint64_t id =
          name.file ? ids.emplace(name.file->id(), ids.size() + 1).first->second : 0;
      files_.contains(id) ? link.send(file_note(FileVerb::kLink, id, path))
                          : restore(id, path, name);
    }
    plan_write_back();
  }

  void before_step() override {
    const sim::DiskFaults& faults = link_.simulation.disk_faults(link_.world.self);
    const auto capacity = static_cast<std::int64_t>(std::min(disk_.capacity(), kCapacityMax));
    if (faults == faults_ && capacity == capacity_) return;
    faults_ = faults;
    capacity_ = capacity;
    link_.send(file_note(FileVerb::kSpace, 0, "", capacity, faults.full));
    link_.send(file_note(FileVerb::kErrors, 0, "", faults.read_error_ppm, faults.write_error_ppm));
  }

  void after_send() override {
    if (disk_.has_unsynced_bytes()) mark_moment("unsynced-send");
  }

  void take(Note note) override {
    plan_write_back();
    if (FileVerb{note.verb} < FileVerb::kSync) return apply(note);
    link_.world.tasks.spawn("disk", [this, note, file = file_of(note)](Yield& yield) {
      const bool has_failed = !serve(yield, note, file);
      link_.send(file_note(FileVerb::kDone, note.b, "", has_failed));
    });
  }

  void take_last(const Note& note) override { apply(note); }

 private:
  struct File {
    sim::Name name;
    std::string path;  // for the trace
  };

  void restore(std::uint64_t id, const std::string& path, const sim::Name& name) {
    const sim::Attributes attributes = name.attributes ? *name.attributes : sim::Attributes{};
    const std::uint32_t type = !name.file ? S_IFDIR : S_ISLNK(attributes.mode) ? S_IFLNK : S_IFREG;
    link_.send(file_note(FileVerb::kCreate, id, path, type, 0,
                         type == S_IFLNK ? read_piece(*name.file, 0) : ""));
    if (name.file) files_[id] = {name, path};
    if (type == S_IFREG) restore_bytes(id, *name.file);
    // A directory of make_directories() has only the attributes that were changed.
    if (attributes.mode != 0)
      link_.send(file_note(FileVerb::kMode, id, path, attributes.mode, attributes.flags));
    link_.send(file_note(FileVerb::kOwner, id, path, attributes.user, attributes.group));
    if (attributes.modified_ns != 0)
      link_.send(file_note(FileVerb::kTime, id, path, attributes.modified_ns));
  }

  // After a sync, the copy lists the sectors that are no holes.
  void restore_bytes(std::uint64_t id, sim::Inode copy) {
    const auto send = [&](FileVerb verb, std::uint64_t offset, std::string bytes = {}) {
      link_.send(file_note(verb, id, "", static_cast<std::int64_t>(offset), 0, std::move(bytes)));
    };
    copy.finish_sync(copy.begin_sync());
    for (std::uint64_t end = 0; const std::uint64_t sector : copy.durable_sectors()) {
      const std::uint64_t offset = sector * sim::kSectorBytes;
      if (offset < end) continue;
      std::string piece = read_piece(copy, offset);
      end = offset + piece.size();
      const bool is_zero = piece[0] == 0 && piece.starts_with(std::string_view(piece).substr(1));
      if (!is_zero) send(FileVerb::kWrite, offset, std::move(piece));
    }
    send(FileVerb::kResize, copy.size());
    send(FileVerb::kReserve, copy.reserved());
  }

  // The machine's directories in HOST_FOLDERS come to the disk when a change needs them.
  void make_directories(std::string_view path) {
    if (disk_.state().is_directory(path)) return;
    make_directories(sim::DiskState::parent_of(path));
    disk_.create(std::string(path), /*is_directory=*/true);
  }

  File file_of(const Note& note) const {
    return note.id != 0 ? files_.at(note.id) : File{{}, note.text};
  }

  void create(const Note& note) {
    if (note.id == 0) return make_directories(note.text);
    const sim::Name name = disk_.create(note.text, /*is_directory=*/false);
    name.file->write(0, note.bytes);
    name.file->finish_sync(name.file->begin_sync());
    files_[note.id] = {name, note.text};
  }

  void rename(const std::string& from, const std::string& to) {
    make_directories(sim::DiskState::parent_of(to));
    disk_.rename(from, to);
    const std::string inside = from + "/";
    for (auto& [id, file] : files_) {
      if (file.path == from || file.path.starts_with(inside)) file.path.replace(0, from.size(), to);
    }
  }

  sim::Attributes& attributes_of(const Note& note) {
    if (note.id == 0 && note.text.empty()) return not_stored_;
    if (note.id == 0) make_directories(note.text);
    const sim::Name& name =
        note.id != 0 ? files_.at(note.id).name : disk_.state().names().at(note.text);
    return name.attributes ? *name.attributes : not_stored_;
  }

  void report_write(const std::string& path) const {
    if (link_.options.on_write) link_.options.on_write(link_.world.self, path);
  }

  void apply(const Note& note) {
    if (FileVerb{note.verb} == FileVerb::kStrayWrite) return report_write(note.text);
    make_directories(sim::DiskState::parent_of(note.text));
    if (FileVerb{note.verb} == FileVerb::kCreate) return create(note);
    const auto [name, path] = file_of(note);
    switch (FileVerb{note.verb}) {
      case FileVerb::kLink: return disk_.link(files_.at(note.id).path = note.text, name);
      case FileVerb::kPage:
        if (read_piece(*name.file, note.a, note.bytes.size()) == note.bytes) return;
        [[fallthrough]];
      case FileVerb::kWrite: report_write(path); return disk_.write(name, path, note.a, note.bytes);
      case FileVerb::kResize: return disk_.resize(name, path, note.a);
      case FileVerb::kReserve: return name.file->reserve(note.a);
      case FileVerb::kRemove: return disk_.remove(path);
      case FileVerb::kRename: return rename(path, note.bytes);
      case FileVerb::kFull: return disk_.record_failure(Failure::kFull, path, 0, 0);
      case FileVerb::kReadFailed: return disk_.record_failure(Failure::kRead, path, note.a, 0);
      case FileVerb::kWriteFailed:
        return disk_.record_failure(Failure::kWrite, path, note.a, note.b);
      case FileVerb::kForget: files_.erase(note.id); break;
      case FileVerb::kMode:
        attributes_of(note).mode = static_cast<std::uint32_t>(note.a);
        attributes_of(note).flags = static_cast<std::uint32_t>(note.b);
        break;
      case FileVerb::kOwner:
        attributes_of(note).user = static_cast<std::uint32_t>(note.a);
        attributes_of(note).group = static_cast<std::uint32_t>(note.b);
        break;
      case FileVerb::kTime: attributes_of(note).modified_ns = note.a; break;
      default: break;
    }
  }

  Status sync_servers(Yield& yield, std::int64_t only) {
    for (std::int64_t server = 1; server <= link_.options.servers; ++server) {
      const auto host = link_.running.find(NodeId(server));
      if (host == link_.running.end() || (only != 0 && server != only)) continue;
      const auto sync = host->second->launch({.command = {"sync"}, .name = "sync"});
      while (!sync->status())
        link_.world.tasks.sleep_until(yield, link_.world.clock.now() + milliseconds(1));
    }
    return {};
  }

  Status serve(Yield& yield, const Note& note, const File& file) {
    const FileVerb verb{note.verb};
    if (verb == FileVerb::kSyncServers) return sync_servers(yield, note.a);
    const bool is_sync = verb == FileVerb::kSync || verb == FileVerb::kSyncAll;
    mark_moment(is_sync                           ? "before-sync"
                : verb == FileVerb::kBeforeRename ? "before-rename"
                                                  : "after-rename");
    disk_.wait(yield, file.path);  // the fault strikes in a later event
    Status status;
    if (!is_sync) return status;
    if (verb == FileVerb::kSyncAll) disk_.sync_all(yield);
    if (verb == FileVerb::kSync) status = disk_.sync(yield, file.name, file.path, note.a != 0);
    mark_moment("after-sync");
    return status;
  }

  void plan_write_back() {
    if (std::exchange(has_timer_, true)) return;
    link_.world.tasks.call_at(link_.world.clock.now() + sim::FileSystem::kCommitInterval, [this] {
      has_timer_ = false;
      disk_.write_back();
      if (disk_.has_unsynced_bytes()) plan_write_back();
    });
  }

  Link& link_;
  sim::FileSystem disk_;
  std::map<std::uint64_t, File> files_;  // by the id in notes
  sim::Attributes not_stored_;           // of the root, and of names that the port Disk has made
  bool has_timer_ = false;
  // As last sent.
  sim::DiskFaults faults_;
  std::int64_t capacity_ = -1;
};

}  // namespace

std::unique_ptr<Part> make_file_part(Link& link) { return std::make_unique<FilePart>(link); }

}  // namespace plumbline::hosts
