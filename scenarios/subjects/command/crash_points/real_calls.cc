#include "scenarios/subjects/command/crash_points/real_calls.h"

#include <fmt/format.h>
#include <fnmatch.h>

#include <algorithm>
#include <cctype>
#include <string_view>

#include "reports/text.h"
#include "scenarios/subjects/command/crash_points/call_text.h"

namespace plumbline::crash {
namespace {

constexpr std::size_t kListedBeforeEnd = 6;
constexpr std::size_t kListedAroundBlamed = 2;

std::string last_name_of(const std::string& path) { return path.substr(path.rfind('/') + 1); }

bool is_match(const std::string& glob, const std::string& text) {
  return ::fnmatch(glob.c_str(), text.c_str(), 0) == 0;
}

// strace shows the name that the program has passed, which may be relative.
bool passes_name(const sim::FileCall& call) {
  using enum sim::FileCall::Kind;
  return call.kind == kMakeFolder || call.kind == kLink || call.kind == kRemove ||
         call.kind == kRename;
}

const std::string& target_of(const sim::FileCall& call) {
  return call.to.empty() ? call.path : call.to;
}

// The script has $HERE for the current folder.
std::string path_in_script(const std::string& path, const std::string& folder) {
  const std::string shown = shown_path(path, folder);
  return shown.starts_with('.') ? "$HERE" + shown.substr(1) : shown;
}

}  // namespace

std::string glob_of(const std::string& path, const std::string& folder, bool is_exact) {
  const std::string shown = path_in_script(path, folder);
  const std::size_t start = std::min(shown.find('/'), shown.size());
  std::string rest = shown.substr(start);
  // A secret has been replaced by its name.
  for (std::size_t at = 0; (at = rest.find("${")) != std::string::npos;)
    rest.replace(at, std::min(rest.find('}', at), rest.size()) + 1 - at, "*");
  std::string glob = shown.substr(0, start);
  for (const char c : is_exact ? rest : pattern_of(rest, folder)) {
    const bool is_plain = std::isalnum(c & 0xff) != 0 || std::string_view("/._- ").contains(c);
    if (is_plain || !glob.ends_with('*')) glob += is_plain ? c : '*';
  }
  return glob;
}

bool matches(const std::string& glob, const std::string& path, const std::string& folder) {
  return is_match(glob, path_in_script(path, folder));
}

bool RealCalls::ends_write(std::size_t index) const {
  if (!calls_[index].is_of_range || index == 0) return false;
  const sim::FileCall& before = calls_[index - 1];
  return before.kind == sim::FileCall::Kind::kWrite && !before.is_mapped &&
         before.file == calls_[index].file;
}

std::string RealCalls::system_calls(std::size_t index) const {
  using enum sim::FileCall::Kind;
  const sim::FileCall& call = calls_[index];
  if (call.is_mapped || ends_write(index)) return "";
  if (call.is_of_range) return "msync";
  switch (call.kind) {
    // strace does not show whether O_CREAT has created the file, or O_TRUNC has cut it.
    case kCreate:
    case kResize: return "open,openat,creat,ftruncate,fallocate";
    case kMakeFolder: return "mkdir,mkdirat";
    case kLink: return "link,linkat";
    case kRemove: return "unlink,unlinkat,rmdir";
    case kRename: return "rename,renameat,renameat2";
    case kWrite: return "write,pwrite64,writev,pwritev,pwritev2,copy_file_range";
    case kSync:
    case kSyncFolder: return "fsync,fdatasync";
    case kSyncAll: return "sync,syncfs";
    case kAttributes: return "";
  }
  return "";
}

std::optional<std::size_t> RealCalls::last_visible(std::size_t end) const {
  while (end-- > 0) {
    if (!system_calls(end).empty()) return end;
  }
  return std::nullopt;
}

std::string RealCalls::arguments_until(std::size_t from, std::size_t index) const {
  const sim::FileCall& call = calls_[index];
  const std::string names = system_calls(index);
  std::string glob =
      call.is_of_range || call.path.empty() ? "*" : glob_of(target_of(call), folder_);
  if (passes_name(call)) glob = last_name_of(glob);
  std::size_t count = 0;
  for (std::size_t i = from; i <= index; ++i) {
    if (system_calls(i) != names) continue;
    const std::string path = path_in_script(target_of(calls_[i]), folder_);
    count += is_match(glob, passes_name(call) ? last_name_of(path) : path) ? 1 : 0;
  }
  return fmt::format("{} {} \"{}\"", count, names, glob);
}

std::string RealCalls::line_of(std::size_t index) const {
  using enum sim::FileCall::Kind;
  const sim::FileCall& call = calls_[index];
  const std::string path = reports::plain(shown_path(call.path, folder_));
  const std::string to = reports::plain(shown_path(call.to, folder_));
  if (call.is_mapped) return fmt::format("/* stores to a mapping of <{}> */", path);
  if (ends_write(index)) return "/* that write returns, and is synchronous */";
  if (call.is_of_range) return fmt::format("msync(<{}>, ..., MS_SYNC)", path);
  switch (call.kind) {
    case kCreate: return fmt::format("open(\"{}\", O_CREAT|...)", path);
    case kResize: return fmt::format("ftruncate(<{}>, {})", path, call.size);
    case kMakeFolder: return fmt::format("mkdir(\"{}\", ...)", path);
    case kLink: return fmt::format(R"(link("{}", "{}"))", path, to);
    case kRemove: return fmt::format("unlink(\"{}\")", path);
    case kRename: return fmt::format(R"(rename("{}", "{}"))", path, to);
    case kWrite: return fmt::format("pwrite64(<{}>, ..., {}, {})", path, call.size, call.offset);
    case kSync:
    case kSyncFolder: return fmt::format("fsync(<{}>)", path);
    case kSyncAll: return "sync()";
    case kAttributes:
      return fmt::format("/* a change of the mode, owner or space of <{}> */", path);
  }
  return "";
}

std::string RealCalls::list(std::size_t end, const std::set<std::size_t>& blamed,
                            const char* remark) const {
  std::set<std::size_t> listed;
  for (std::size_t i = end - std::min(end, kListedBeforeEnd); i < end; ++i) listed.insert(i);
  for (const std::size_t one : blamed) {
    const std::size_t last = std::min(end, one + kListedAroundBlamed + 1);
    for (std::size_t i = one - std::min(one, kListedAroundBlamed); i < last; ++i) listed.insert(i);
  }
  std::string text;
  for (const std::size_t i : listed) {
    if (i > 0 && !listed.contains(i - 1)) text += "      ...\n";
    text += fmt::format("{:>4}  {}{}\n", i + 1, line_of(i), blamed.contains(i) ? remark : "");
  }
  return text;
}

}  // namespace plumbline::crash
