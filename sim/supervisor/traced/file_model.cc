#include "sim/supervisor/traced/file_model.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/mman.h>
#include <sys/syscall.h>

#include <algorithm>
#include <cerrno>
#include <fstream>
#include <vector>

#include "sim/supervisor/traced/calls.h"

namespace plumbline::programs::supervisor {
namespace {

// Changed pages of mappings reach the simulated disk at least this often, for its write-back.
constexpr Nanos kPageReportInterval = 5 * kSecond;

// The paths of the shared mappings in the range that the call begins with.
std::vector<std::string> mapped_paths(const Thread& thread, const Call& call) {
  std::vector<std::string> paths;
  std::ifstream maps(fmt::format("/proc/{}/maps", thread.tid()));
  Word from = 0, to = 0;
  char dash = 0;
  for (std::string rights, rest;
       std::getline(maps >> std::hex >> from >> dash >> to >> rights, rest);) {
    const std::size_t slash = rest.find('/');
    if (rights.ends_with('s') && slash != std::string::npos && from < call.args[0] + call.args[1] &&
        call.args[0] < to)
      paths.push_back(rest.substr(slash));
  }
  return paths;
}

class FileModel final : public Model {
 public:
  explicit FileModel(Host& host) : program_(host.program), mirror_(host), shown_(host) {}

  bool handle(Thread& thread, const Call& call) override {
    switch (call.number) {
      case SYS_mmap: map(thread, call); return true;
      case SYS_mprotect: make_writable(thread, call); return true;
      case SYS_msync: sync_mapping(thread, call); return true;
      case SYS_inotify_add_watch: return add_watch(thread, call);
      case SYS_io_setup:
        fail_and_log(program_, thread, ENOSYS,
                     refused("io_setup", "it fails as on a kernel without AIO"));
        return true;
      default:
        return handle_content_call(mirror_, thread, call) ||
               handle_stat_call(mirror_, shown_, thread, call) ||
               handle_name_call(mirror_, thread, call) ||
               handle_attribute_call(mirror_, thread, call);
    }
  }

  void take(const Note& note) override { mirror_.take(note); }

  void settle() override {
    if (program_.scheduler.now() < next_report_) return;
    next_report_ = program_.scheduler.now() + kPageReportInterval;
    mirror_.report_all_pages();
  }

  std::optional<Nanos> next_deadline() const override {
    return mirror_.watches_pages() ? std::optional(next_report_) : std::nullopt;
  }

  void shut_down() override {
    mirror_.report_all_pages();
    mirror_.report_stray_mappings();
  }

 private:
  void map(Thread& thread, const Call& call) {
    program_.scheduler.make_call_instant();
    const RealFile file = find_file(program_, thread, call, {.folder = 4});
    if (file.record == nullptr) return;
    const long address = thread.attempt(call);
    if (address < 0) return;
    if (call.args[2] & PROT_WRITE) return mirror_.watch_pages(file);
    read_only_[address] = std::max(read_only_[address], address + call.args[1]);
  }

  void make_writable(const Thread& thread, const Call& call) {
    program_.scheduler.make_call_instant();
    const auto overlaps = [&](const auto& range) { return range.second > call.args[0]; };
    if (std::none_of(read_only_.begin(), read_only_.lower_bound(call.args[0] + call.args[1]),
                     overlaps))
      return;
    for (const std::string& path : mapped_paths(thread, call)) mirror_.watch_pages(find_file(path));
  }

  void sync_mapping(Thread& thread, const Call& call) {
    if ((call.args[2] & MS_SYNC) == 0 || thread.attempt(call) != 0) return;
    std::vector<std::string> paths = mapped_paths(thread, call);
    paths.erase(std::unique(paths.begin(), paths.end()), paths.end());
    std::erase_if(paths, [&](const std::string& path) { return !mirror_.is_below_disk(path); });
    if (paths.empty()) return;
    const RealFile file = find_file(paths[0]);
    // The file may have lost the name under which it was mapped, and still have another one.
    paths.size() == 1 && file.exists() ? mirror_.sync(thread, file, /*is_data_only=*/true)
                                       : mirror_.sync_all(thread);
  }

  // Nothing outside the run changes such a file, so the kernel's events repeat.
  bool add_watch(const Thread& thread, const Call& call) {
    const RealFile file = find_file(program_, thread, call, {.path = 1});
    if (file.exists() && file.record == nullptr && !file.path().starts_with(kHostsFolder))
      return false;
    return mirror_.has_inotify = true;
  }

  Program& program_;
  Mirror mirror_;
  ShownNumbers shown_;
  Nanos next_report_ = 0;
  std::map<Word, Word> read_only_;  // the end by the start, of mappings that any process has had
};

}  // namespace

std::string locate(const Program& program, const Thread& thread, const Call& call,
                   const PathArgument& where) {
  const bool has_path = where.path >= 0 && call.args[where.path] != 0;
  std::string path = has_path ? real_path_at(program, thread, call.args[where.path]) : "";
  const std::string own = fmt::format("/proc/{}/", thread.tid());
  static const std::map<std::string, std::string> links = {
      {"/proc/self/", ""},    {"/proc/thread-self/", ""}, {"/dev/fd/", "fd/"},
      {"/dev/stdin", "fd/0"}, {"/dev/stdout", "fd/1"},    {"/dev/stderr", "fd/2"}};
  for (const auto& [link, target] : links) {
    if (path.starts_with(link)) path.replace(0, link.size(), own + target);
  }
  if (path.starts_with('/')) return path;
  const int folder = where.folder < 0 ? AT_FDCWD : call.int_arg(where.folder);
  return (folder == AT_FDCWD ? own + "cwd" : thread.path_of(folder)) + (path.empty() ? "" : "/") +
         path;
}

RealFile find_file(const Program& program, const Thread& thread, const Call& call,
                   const PathArgument& where) {
  const bool follows_link = where.follows_link || thread.load<char>(call.args[where.path]) == 0;
  return find_file(locate(program, thread, call, where), follows_link);
}

std::unique_ptr<Model> make_file_model(Host& host) { return std::make_unique<FileModel>(host); }

}  // namespace plumbline::programs::supervisor
