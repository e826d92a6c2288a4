#include "sim/linux/debug/memory_map.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <fstream>

#include "nodes/base/hash.h"
#include "sim/linux/threads/vdso.h"

namespace plumbline::supervisor {
namespace {

Descriptor open_in_proc_of(pid_t thread, const char* name) {
  return Descriptor(::open(fmt::format("/proc/{}/{}", thread, name).c_str(), O_RDONLY | O_CLOEXEC));
}

std::vector<Mapping> read_list_of_mappings(pid_t thread, const char* file) {
  std::vector<Mapping> all;
  std::ifstream smaps(fmt::format("/proc/{}/{}", thread, file));
  for (std::string line; std::getline(smaps, line);) {
    Mapping one;
    char rights[5] = {};
    int name_at = 0;
    std::uint64_t kib = 0;
    const auto has = [&](const char* field) {
      return !all.empty() && line.starts_with(field) &&
             std::sscanf(line.c_str(), "%*s %lu", &kib) == 1;
    };
    unsigned major = 0, minor = 0;
    if (std::sscanf(line.c_str(), "%lx-%lx %4s %lx %x:%x %lu %n", &one.start, &one.end, rights,
                    &one.offset, &major, &minor, &one.inode, &name_at) == 7) {
      one.rights = rights;
      one.device = makedev(major, minor);
      one.name = line.substr(name_at);
      // A fork has such a file in place of shared memory, which has no descriptor.
      if (one.name.starts_with("/memfd:/")) one.name.erase(0, one.name.find('/', 1));
      all.push_back(one);
    }
    if (!all.empty() && line.starts_with("VmFlags:")) all.back().flags = line;
    if (has("Swap:")) all.back().swapped_bytes = kib << 10;
    if (has("Rss:") || has("Swap:")) all.back().used_bytes += kib << 10;
    if (has("Anonymous:") || has("Swap:")) all.back().own_bytes += kib << 10;
  }
  return all;
}

}  // namespace

std::optional<std::uint64_t> version_of_file(const std::string& path) {
  struct stat file{};
  if (::stat(path.c_str(), &file) != 0 || !S_ISREG(file.st_mode)) return std::nullopt;
  return combine(combine(combine(mix(file.st_ino), file.st_size), file.st_ctim.tv_sec),
                 file.st_ctim.tv_nsec);
}

std::vector<Mapping> read_mappings(pid_t thread) { return read_list_of_mappings(thread, "maps"); }

ProcessMemory::ProcessMemory(pid_t thread)
    : mappings_(read_list_of_mappings(thread, "smaps")),
      memory_(open_in_proc_of(thread, "mem")),
      page_map_(open_in_proc_of(thread, "pagemap")) {}

std::vector<std::uint64_t> ProcessMemory::used_pages(std::uint64_t start, std::uint64_t end,
                                                     bool only_own) const {
  const std::uint64_t of_file = only_own ? std::uint64_t{1} << 61 : 0;
  constexpr std::uint64_t kPresentOrSwapped = std::uint64_t{3} << 62;
  constexpr std::uint64_t kPagesAtOnce = 8'192;
  std::vector<std::uint64_t> pages;
  for (std::uint64_t at = start; at < end;) {
    // Without that file, each page counts as used.
    std::vector<std::uint64_t> entries(std::min((end - at) / kPageBytes, kPagesAtOnce),
                                       kPresentOrSwapped);
    [[maybe_unused]] const ssize_t size =
        ::pread(page_map_.get(), entries.data(), entries.size() * sizeof entries[0],
                static_cast<off_t>(at / kPageBytes * sizeof entries[0]));
    for (const std::uint64_t entry : entries) {
      if ((entry & kPresentOrSwapped) != 0 && (entry & of_file) == 0) pages.push_back(at);
      at += kPageBytes;
    }
  }
  return pages;
}

std::string ProcessMemory::read_page(std::uint64_t address) const {
  static const std::string zeros(kPageBytes, '\0');
  std::string page = zeros;
  const ssize_t size =
      ::pread(memory_.get(), page.data(), page.size(), static_cast<off_t>(address));
  return size <= 0 || page == zeros ? "" : page;
}

}  // namespace plumbline::supervisor
