// Passes each call about files to its family, and watches the pages of mappings.
//
// Invariant: before a host ends, its disk has each change that a program has made, also through a
// mapping. A loss of power then decides about all of them.

#include "sim/linux/files/file_model.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/syscall.h>

#include <filesystem>
#include <optional>

#include "sim/linux/files/aio.h"
#include "sim/linux/files/named_pipes.h"
#include "sim/linux/supervisor/calls.h"

namespace plumbline::supervisor {
namespace {

// Changed pages of mappings reach the simulated disk at least this often, for its write-back.
constexpr Nanos kPageReportInterval = 5 * kSecond;

// For the supervisor, these paths would lead to its own files.
std::string with_own_process(const Thread& thread, std::string path) {
  static const std::map<std::string, std::string> links = {
      {"/proc/self/", ""},    {"/proc/thread-self/", ""}, {"/dev/fd/", "fd/"},
      {"/dev/stdin", "fd/0"}, {"/dev/stdout", "fd/1"},    {"/dev/stderr", "fd/2"}};
  for (const auto& [link, target] : links) {
    if (path.starts_with(link))
      return path.replace(0, link.size(), fmt::format("/proc/{}/{}", thread.tid(), target));
  }
  return path;
}

class FileModel final : public Model {
 public:
  explicit FileModel(Host& host) : program_(host.program), mirror_(host) {}

  bool handle(Thread& thread, const Call& call) override {
    if (call.number == SYS_inotify_add_watch) return add_watch(thread, call);
    if (call.number == SYS_getdents64) {
      list_folder(mirror_, shown_, thread, call);
      return true;
    }
    if (open_named_pipe(thread, call)) return true;
    return handle_content_call(mirror_, thread, call) ||
           handle_stat_call(mirror_, shown_, thread, call) ||
           handle_name_call(mirror_, thread, call) ||
           handle_mapping_call(mirror_, has_read_only_mapping_, thread, call) ||
           handle_size_call(mirror_, thread, call) || handle_copy_call(mirror_, thread, call) ||
           handle_attribute_call(mirror_, thread, call) || aio_.handle(thread, call);
  }

  void take(const Note& note) override { mirror_.take(note); }

  void settle() override {
    mirror_.report_space();
    if (program_.scheduler.now() < next_report_) return;
    next_report_ = program_.scheduler.now() + kPageReportInterval;
    mirror_.report_all_pages();
  }

  // The output may acknowledge what the program has written to a mapping.
  void before_output() override {
    if (mirror_.has_observer()) mirror_.report_all_pages();
  }

  std::optional<Nanos> next_deadline() const override {
    return mirror_.watches_pages() ? std::optional(next_report_) : std::nullopt;
  }

  std::optional<std::string> text_in_proc(const Thread* owner, const std::string& name) override {
    if (owner != nullptr && name == "/maps") {
      return maps_text(*owner, [this](const std::string& path) {
        const RealFile file = find_file(path);
        return file.exists() ? std::optional(key_of(show_status(mirror_, shown_, file)))
                             : std::nullopt;
      });
    }
    if (name != "/mounts" && (owner == nullptr || name != "/mountinfo")) return std::nullopt;
    return mounts_text(mirror_.host, shown_, name == "/mountinfo");
  }

  void check_copy() const override {
    require_copy(!mirror_.has_requests(), "a thread waits for its disk");
    require_copy(!pipes_.has_waiter(), "a thread waits for a named pipe");
  }

  void follow_fork(const Renumbering& numbers) override {
    mirror_.follow_fork(numbers);
    shown_.follow_fork(numbers);
  }

  void shut_down() override {
    mirror_.report_all_pages();
    mirror_.report_stray_mappings();
    mirror_.report_space();
  }

 private:
  // Only a pipe of this host, because no other host would wake its threads.
  bool open_named_pipe(Thread& thread, const Call& call) {
    if (call.number != SYS_open && call.number != SYS_openat && call.number != SYS_creat)
      return false;
    const PathArgument where = call.number == SYS_openat ? PathArgument{0, 1} : PathArgument{-1, 0};
    const std::string path = follow_to_own(thread, locate(program_, thread, call, where));
    if (std::error_code missing; !std::filesystem::is_fifo(path, missing)) return false;
    const RealFile pipe = find_file(path);
    const std::string name = pipe.path();
    if (!name.starts_with('/')) return false;
    if (!mirror_.is_below_disk(name) && !mirror_.roots().is_in(DiskRoot::Kind::kMemory, name))
      refuse_named_pipe(thread, AT_FDCWD, name);
    pipes_.open(program_, thread, call, pipe,
                call.number == SYS_creat ? O_WRONLY : call.int_arg(where.path + 1));
    return true;
  }

  // Nothing outside the run changes such a file, so the kernel's events repeat.
  bool add_watch(const Thread& thread, const Call& call) {
    const RealFile file = find_file(program_, thread, call, {.path = 1});
    if (file.exists() && file.record == nullptr && !file.path().starts_with(kHostsFolder) &&
        !mirror_.roots().is_of_layout(file.path()))
      return false;
    mirror_.fill_watched(file);
    return mirror_.has_inotify = true;
  }

  Program& program_;
  Mirror mirror_;
  ShownNumbers shown_{mirror_};
  Aio aio_{mirror_};
  NamedPipes pipes_;
  bool has_read_only_mapping_ = false;
  Nanos next_report_ = 0;
};

}  // namespace

std::string locate(const Program& program, const Thread& thread, const Call& call,
                   const PathArgument& where) {
  const bool has_path = where.path >= 0 && call.args[where.path] != 0;
  std::string path = has_path ? real_path_at(program, thread, call.args[where.path]) : "";
  path = with_own_process(thread, path);
  if (path.starts_with('/')) return path;
  const int folder = where.folder < 0 ? AT_FDCWD : call.int_arg(where.folder);
  return (folder == AT_FDCWD ? fmt::format("/proc/{}/cwd", thread.tid()) : thread.path_of(folder)) +
         (path.empty() ? "" : "/") + path;
}

std::string follow_to_own(const Thread& thread, const std::string& path) {
  constexpr int kLinksMax = 8;
  std::filesystem::path next = path;
  std::error_code is_no_link;
  for (int i = 0; i < kLinksMax; ++i) {
    next = next.parent_path() / std::filesystem::read_symlink(next, is_no_link);
    if (is_no_link) break;
    if (std::string own = with_own_process(thread, next); own != next) return own;
  }
  return path;
}

RealFile find_file(const Program& program, const Thread& thread, const Call& call,
                   const PathArgument& where) {
  const bool follows_link = where.follows_link || thread.load<char>(call.args[where.path]) == 0;
  const std::string path = locate(program, thread, call, where);
  return find_file(follows_link && where.path >= 0 ? follow_to_own(thread, path) : path,
                   follows_link);
}

std::unique_ptr<Model> make_file_model(Host& host) { return std::make_unique<FileModel>(host); }

}  // namespace plumbline::supervisor
