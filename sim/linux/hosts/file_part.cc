#include "sim/linux/hosts/file_part.h"

#include <sys/stat.h>

#include <algorithm>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <variant>

#include "nodes/base/assert.h"
#include "nodes/base/hash.h"
#include "nodes/base/marks.h"
#include "nodes/base/percent.h"
#include "nodes/fiber/fiber.h"
#include "sim/disk/disk_records.h"
#include "sim/disk/file_system.h"
#include "sim/linux/debug/frames/frames.h"
#include "sim/linux/hosts/file_contents.h"
#include "sim/linux/protocol/process_notes.h"
#include "sim/trace/trace_details.h"

namespace plumbline::hosts {
namespace {

using Failure = sim::FileSystem::Failure;

// A disk without a limit shows this size.
constexpr std::uint64_t kCapacityMax = std::uint64_t{64} << 30;

// This folder of the disk has an empty folder for each whiteout, which is named by its path.
constexpr std::string_view kWhiteouts = "whiteouts";

// A fault with a trigger may strike here.
void mark_moment(std::string_view name) { marks::may_stall(Yield::never(), name); }

class FilePart final : public Part {
 public:
  explicit FilePart(Link& link) : link_(link), disk_(link.world) {
    if (!link.is_server()) return;
    const Options& options = link.options;
    const NodeId self = link.world.self;
    if (options.before_file_call) disk_.observe(std::bind_front(&FilePart::announce, this));
    file_note::Mount mount{
        combine(options.first_seed.value_or(link.simulation.random().seed()), self.value),
        options.has_unread_damage && options.has_unread_damage(self),
        options.before_file_call != nullptr};
    mount.reports_callers = options.names_callers;
    mount.may_have_late_files = link.is_disk_late;
    if (const auto failure =
            options.planned_failure ? options.planned_failure(self) : std::nullopt) {
      if (failure->is_of_write()) mount.failing_write = failure->number;
      if (!failure->is_of_write()) disk_.plan_failure(*failure);
      mount.fails_for_space = failure->kind == sim::CallFailure::Kind::kNoSpace;
    }
    send(mount);
    for (const char* folder : {"data", "tmp"}) adopt_directories(folder);
    if (link.is_disk_late) {
      link.send(supervisor::process_note::ToSupervisor::encode(
          supervisor::process_note::HoldAtFirstUse{changed_folders()}));
    } else {
      before_first_use();
    }
  }

  void before_first_use() override {
    if (!link_.is_server()) return;
    for (const std::string& name : sim::names_in(disk_.state().names(), kWhiteouts)) {
      const std::string path = decode_percent_leniently(name);
      send(file_note::Whiteout{path, disk_.state().is_directory(path)});
    }
    std::map<std::uint64_t, std::uint64_t> ids;  // by Inode::id()
    for (const auto& [path, name] : disk_.state().names()) {
      if (path.substr(0, path.find('/')) == kWhiteouts) continue;
      const std::uint64_t id =
          name.file ? ids.emplace(name.file->id(), ids.size() + 1).first->second : 0;
      if (id == 0 || files_.try_emplace(id, File{name, path}).second) {
        send(restore_note(id, path, name, link_.is_disk_late));
      } else {
        send(file_note::Link{id, path});
      }
    }
    plan_write_back();
  }

  void before_step() override {
    const sim::DiskFaults& faults = link_.simulation.disk_faults(link_.world.self);
    const file_note::Condition now{
        static_cast<std::int64_t>(std::min(disk_.capacity(), kCapacityMax)), faults.full,
        faults.read_error_ppm, faults.write_error_ppm};
    if (std::exchange(condition_, now) != now) send(now);
  }

  void after_send() override {
    if (disk_.has_unsynced_bytes()) mark_moment("unsynced-send");
  }

  Note answer(const Note& question) override {
    const auto [id, range] = file_note::ToSimulator::decode_as<file_note::AskContents>(question);
    return file_note::ToSupervisor::encode(contents_note(*files_.at(id).name.file, range));
  }

  void take(Note note) override {
    std::visit([this](const auto& one) { on(one); }, file_note::ToSimulator::decode(note));
    plan_write_back();
  }

  void take_last(const Note& note) override {
    const auto on_change = [this](const auto& one) {
      if constexpr (!requires { one.request; }) on(one);
    };
    std::visit(on_change, file_note::ToSimulator::decode(note));
  }

 private:
  struct File {
    sim::Name name;
    std::string path;  // of a file, only for the trace
  };

  template <class FileNote>
  void send(const FileNote& note) {
    link_.send(file_note::ToSupervisor::encode(note));
  }

  // Outside of these, the host's files are those of the machine, whatever the disk has.
  std::vector<std::string> changed_folders() const {
    constexpr std::string_view kChanges = "changes";
    std::set<std::string> folders = {supervisor::folder_of_host(link_.world.self.value)};
    const auto add = [&](std::string_view path) {
      if (!path.starts_with(kChanges)) return;
      const std::string real(path.substr(kChanges.size()));
      const bool leads_to_start = (link_.options.folder + "/").starts_with(real + "/");
      folders.emplace(leads_to_start ? real : sim::DiskState::parent_of(real));
    };
    for (const std::string& name : sim::names_in(disk_.state().names(), kWhiteouts))
      add(decode_percent_leniently(name));
    for (const auto& [path, name] : disk_.state().names()) {
      if (name.file || (name.attributes && name.attributes->mode != 0)) add(path);
    }
    std::vector<std::string> outermost;
    for (const std::string& folder : folders) {
      if (outermost.empty() || !folder.starts_with(outermost.back() + "/"))
        outermost.push_back(folder);
    }
    return outermost;
  }

  // The directories of the machine or of an image come to the disk when a change needs them.
  void adopt_directories(std::string_view path) {
    if (disk_.state().is_directory(path)) return;
    adopt_directories(sim::DiskState::parent_of(path));
    // The supervisor gives out numbers of inodes far below this one.
    const std::uint64_t number = (std::uint64_t{1} << 31) + hash_name(path) % (1U << 30);
    const std::uint32_t mode = path == "tmp" ? S_IFDIR | S_ISVTX | ACCESSPERMS : 0;
    disk_.adopt(std::string(path), nullptr, {.mode = mode, .number = number});
  }

  File file_of(const file_note::Target& target) const {
    if (target.id != 0) return files_.at(target.id);
    const auto found = disk_.state().names().find(target.path);
    const bool is_known = found != disk_.state().names().end() && found->second.is_directory();
    return {is_known ? found->second : sim::Name{}, target.path};
  }

  // A sync takes effect in a later event.
  void announce(sim::FileCall call) {
    using enum sim::FileCall::Kind;
    const bool is_sync = call.kind == kSync || call.kind == kSyncFolder || call.kind == kSyncAll;
    if (link_.options.names_callers && !call.is_mapped)
      call.caller = is_sync ? sync_callers_[call.path] : caller_;
    link_.options.before_file_call(link_.world.self, call);
  }

  // Null unless the run keeps them.
  sim::Writers* writers() const {
    sim::TraceDetails* const details = link_.simulation.trace().details();
    const bool is_wanted = details != nullptr && link_.options.names_callers;
    return is_wanted ? &details->writers[link_.world.self] : nullptr;
  }

  // These two follow the change.
  void note_bytes(const sim::Name& name, std::uint64_t from, std::uint64_t to) const {
    if (sim::Writers* const all = writers())
      all->note_bytes(name.file->id(), from, to, "by " + caller_);
  }
  void note_name() const {
    if (sim::Writers* const all = writers(); all && !disk_.state().pending_names().empty())
      all->note_name(disk_.state().pending_names().back().number, "by " + caller_);
  }

  // `change` sets the size of the file.
  template <class Change>
  void change_size(std::uint64_t id, const Change& change) {
    const auto& [name, path] = files_.at(id);
    const std::uint64_t before = name.file->size();
    change(name, path);
    note_bytes(name, before, name.file->size());
    if (sim::Writers* const all = writers()) all->note_size(path, "by " + caller_);
  }

  void on(const file_note::AskContents&) {
    PLUMB_ASSERT(false, "a step has ended with a question");
  }

  void on(const file_note::Caller& note) {
    caller_ = note.frames.empty() ? "the kernel" : frames::chain_text(note.frames);
  }

  void report_write(const std::string& path) const {
    if (link_.options.on_write) link_.options.on_write(link_.world.self, path);
  }

  void on(const file_note::Create& note) {
    const auto& [id, path] = note.file;
    adopt_directories(sim::DiskState::parent_of(path));
    const sim::Attributes attributes = stored(note.attributes);
    if (id == 0 && disk_.state().is_directory(path))
      return disk_.change_attributes(file_of(note.file).name, path, attributes);
    const sim::Name name = note.is_of_machine
                               ? disk_.adopt(path, id != 0 ? &note.bytes : nullptr, attributes)
                               : disk_.create(path, /*is_directory=*/id == 0, attributes);
    if (!note.is_of_machine && !path.empty()) note_name();
    if (id == 0) return;
    files_[id] = {name, path.empty() ? "(a file without a name)" : path};
    if (note.is_of_machine) return;
    // A symbolic link has its target from its creation on.
    name.file->write(0, note.bytes);
    name.file->finish_sync(name.file->begin_sync());
  }

  void on(const file_note::Link& note) {
    adopt_directories(sim::DiskState::parent_of(note.path));
    File& file = files_.at(note.id);
    disk_.link(file.path = note.path, file.name);
    note_name();
  }

  void on(const file_note::Remove& note) {
    if (!disk_.state().names().contains(note.path)) return;
    disk_.remove(note.path);
    note_name();
  }

  void on(const file_note::Whiteout& note) {
    adopt_directories(std::string(kWhiteouts) + "/" + encode_percent(note.path));
  }

  void on(const file_note::Rename& note) {
    adopt_directories(sim::DiskState::parent_of(note.to));
    disk_.rename(note.from, note.to, note.is_exchange);
    note_name();
    const auto follow = [](std::string& path, const std::string& from, const std::string& to) {
      const bool moves = path.starts_with(from) && (path == from || path[from.size()] == '/');
      if (moves) path.replace(0, from.size(), to);
      return moves;
    };
    for (auto& [id, file] : files_) {
      if (!follow(file.path, note.from, note.to) && note.is_exchange)
        follow(file.path, note.to, note.from);
    }
  }

  void on(const file_note::Forget& note) { files_.erase(note.id); }

  void on(const file_note::Write& note) {
    const auto& [name, path] = files_.at(note.id);
    report_write(path);
    disk_.write(name, path, note.offset, note.bytes,
                note.is_direct ? sim::WriteMode::kDirect : sim::WriteMode::kBuffered);
    note_bytes(name, note.offset, note.offset + note.bytes.size());
  }

  void on(const file_note::MappedPage& note) {
    const auto& [name, path] = files_.at(note.id);
    if (note.is_first) has_announced_stores_ = false;
    for (const file_note::Piece& piece : changed_sectors(*name.file, note.offset, note.bytes)) {
      if (!std::exchange(has_announced_stores_, true)) disk_.announce_stores(name, path);
      report_write(path);
      disk_.write(name, path, piece.offset, piece.bytes, sim::WriteMode::kMapped);
      if (sim::Writers* const all = writers())
        all->note_bytes(name.file->id(), piece.offset, piece.offset + piece.bytes.size(),
                        "through a mapping");
    }
  }

  void on(const file_note::Resize& note) {
    change_size(note.id, [&](auto& name, auto& path) { disk_.resize(name, path, note.size); });
  }

  void on(const file_note::Allocate& note) {
    change_size(note.id,
                [&](auto& name, auto& path) { disk_.allocate(name, path, note.size_min); });
  }

  void on(const file_note::Punch& note) {
    disk_.punch(files_.at(note.id).name, files_.at(note.id).path, note.range.from, note.range.to);
    note_bytes(files_.at(note.id).name, note.range.from, note.range.to);
  }

  void on(const file_note::ReplaceEnd& note) {
    sim::FileSystem::Pieces pieces;
    for (const auto& [offset, bytes] : note.pieces) pieces.emplace_back(offset, bytes);
    change_size(note.id, [&](auto& name, auto& path) {
      disk_.replace_end(name, path, note.offset, note.size, pieces);
    });
  }

  void on(const file_note::SetAttributes& note) {
    const auto [name, path] = file_of(note.file);
    disk_.change_attributes(name, path, stored(note.attributes));
  }

  // No program can rely on this time after a loss of power, so it needs no entry in the journal.
  void on(const file_note::Touch& note) {
    const File file = file_of(note.file);
    if (file.name.attributes) file.name.attributes->modified_ns = note.modified_ns;
  }

  void on(const file_note::SpaceUsed& note) { disk_.set_used_bytes(note.bytes); }
  void on(const file_note::StrayWrite& note) { report_write(note.absolute_path); }

  void on(const file_note::NoSpace& note) {
    disk_.record_failure(Failure::kFull, file_of(note.file).path, 0, 0);
  }

  void on(const file_note::Read& note) {
    link_.world.trace.emit(sim::disk_records::kReadAfterDamage,
                           link_.simulation.trace().name(files_.at(note.id).path), note.range.from,
                           note.range.to - note.range.from);
  }

  void on(const file_note::ReadFailed& note) {
    disk_.record_failure(Failure::kRead, files_.at(note.id).path, note.offset, 0);
  }

  void on(const file_note::WriteFailed& note) {
    disk_.record_failure(Failure::kWrite, files_.at(note.id).path, note.offset, note.size);
  }

  // `work` returns false if the request has failed.
  template <class Work>
  void serve(std::uint64_t request, Work work) {
    link_.world.tasks.spawn("disk", [this, request, work = std::move(work)](Yield& yield) {
      send(file_note::Done{request, !work(yield), {}});
    });
  }

  void reach_moment(Yield& yield, std::string_view moment, std::string_view path) {
    if (!moment.empty()) mark_moment(moment);
    disk_.wait(yield, path);  // the fault strikes in a later event
  }

  void on(const file_note::Wait& note) {
    serve(note.request, [this, moment = note.moment, file = file_of(note.file)](Yield& yield) {
      reach_moment(yield, moment, file.path);
      return true;
    });
  }

  void on(const file_note::Sync& note) {
    const sim::FileSystem::Scope scope{note.scope.is_data_only,
                                       static_cast<std::uint64_t>(note.scope.from),
                                       static_cast<std::uint64_t>(note.scope.to)};
    if (link_.options.names_callers) sync_callers_[file_of(note.file).path] = caller_;
    serve(note.request, [this, scope, file = file_of(note.file)](Yield& yield) {
      reach_moment(yield, "before-sync", file.path);
      const Status status = disk_.sync(yield, file.name, file.path, scope);
      mark_moment("after-sync");
      return status.ok();
    });
  }

  void on(const file_note::SyncAll& note) {
    sync_callers_[""] = caller_;
    serve(note.request, [this](Yield& yield) {
      reach_moment(yield, "before-sync", "");
      disk_.sync_all(yield);
      mark_moment("after-sync");
      return true;
    });
  }

  void on(const file_note::SyncServers& note) {
    serve(note.request, [this, only = note.server](Yield& yield) {
      for (std::int64_t server = 1; server <= link_.options.servers; ++server) {
        const auto host = link_.running.find(NodeId(server));
        if (host == link_.running.end() || (only != 0 && server != only)) continue;
        const auto sync = host->second->launch({.command = {"sync"}, .name = "sync"});
        while (!sync->status())
          link_.world.tasks.sleep_until(yield, link_.world.clock.now() + milliseconds(1));
      }
      return true;
    });
  }

  void on(const file_note::Evict& note) {
    const auto& [name, path] = files_.at(note.id);
    const std::vector<file_note::Piece> pieces = lost_sectors_on_disk(*name.file);
    if (!pieces.empty()) disk_.evict(name, path);
    send(file_note::Done{note.request, false, pieces});
  }

  void plan_write_back() {
    if (has_timer_ || !disk_.needs_write_back()) return;
    has_timer_ = true;
    const Instant due = link_.world.clock.now() + sim::FileSystem::kWriteBackInterval;
    link_.world.tasks.call_at(due, [this] {
      has_timer_ = false;
      disk_.write_back();
      plan_write_back();
    });
  }

  Link& link_;
  sim::FileSystem disk_;
  std::map<std::uint64_t, File> files_;              // by the id in notes
  std::string caller_;                               // of the present note
  std::map<std::string, std::string> sync_callers_;  // by path
  bool has_announced_stores_ = false;
  bool has_timer_ = false;
  file_note::Condition condition_{.capacity = -1};  // as last sent
};

}  // namespace

std::unique_ptr<Part> make_file_part(Link& link) { return std::make_unique<FilePart>(link); }

}  // namespace plumbline::hosts
