#include "scenarios/processes/hosts/data_files.h"

#include <fcntl.h>
#include <fnmatch.h>
#include <sys/stat.h>

#include <algorithm>
#include <fstream>
#include <iterator>
#include <vector>

#include "nodes/base/for_terminal.h"
#include "nodes/base/hash.h"
#include "scenarios/processes/launch/launch_command.h"
#include "scenarios/processes/launch/namespaces.h"

namespace plumbline::harness {
namespace {

namespace fs = std::filesystem;

// A running node may remove files meanwhile.
std::vector<fs::path> files_below(const fs::path& folder) {
  std::vector<fs::path> files;
  std::error_code gone;
  for (fs::recursive_directory_iterator at(folder, gone), end; at != end; at.increment(gone)) {
    if (fs::is_regular_file(at->symlink_status(gone))) files.push_back(at->path());
  }
  std::ranges::sort(files);
  return files;
}

// With an amount of 1 these are all empty files. Otherwise, or if none is empty, it is any one.
std::vector<fs::path> choose_missing(const std::vector<fs::path>& all, std::int64_t amount) {
  std::vector<fs::path> empty = all;
  std::erase_if(empty, [](const fs::path& file) { return !fs::is_empty(file); });
  if (all.empty() || (amount == 1 && !empty.empty())) return empty;
  return {all.front()};
}

// Zeros at the end of a file are space that the server has reserved.
std::uint64_t used_bytes_of(const fs::path& path) {
  constexpr std::streamoff kPartBytes = 1 << 20;
  std::ifstream file(path, std::ios::binary | std::ios::ate);
  for (std::streamoff end = file.tellg(); end > 0; end -= kPartBytes) {
    const std::streamoff begin = std::max<std::streamoff>(0, end - kPartBytes);
    std::string part(static_cast<std::size_t>(end - begin), '\0');
    file.seekg(begin).read(part.data(), end - begin);
    const std::size_t last = part.find_last_not_of('\0');
    if (last != std::string::npos) return static_cast<std::uint64_t>(begin) + last + 1;
  }
  return 0;
}

}  // namespace

std::vector<fs::path> DataFiles::exposed_files(std::uint64_t draw) const {
  std::vector<fs::path> files = files_below(data_);
  std::erase_if(files, [&](const fs::path& file) {
    return !patterns_.empty() && std::ranges::none_of(patterns_, [&](const std::string& pattern) {
      return ::fnmatch((data_ / pattern).c_str(), file.c_str(), FNM_LEADING_DIR) == 0;
    });
  });
  if (files.empty()) return files;
  std::rotate(files.begin(), files.begin() + static_cast<std::ptrdiff_t>(draw % files.size()),
              files.end());
  return files;
}

bool was_read_since_damage(const fs::path& file) {
  struct stat facts{};
  return ::stat(file.c_str(), &facts) != 0 || facts.st_atime != 0 || facts.st_size == 0;
}

// Returns the place. The next read of the file gives it a time of access again.
std::string DataFiles::note_damage(const fs::path& file, std::uint64_t byte) const {
  const timespec never_read[] = {{0, 0}, {0, UTIME_OMIT}};
  ::utimensat(AT_FDCWD, file.c_str(), never_read, 0);
  damaged_ = file;
  return "byte " + std::to_string(byte) + " of " +
         for_terminal(file.lexically_relative(data_).string());
}

std::optional<std::string> DataFiles::flip_and_locate(std::uint64_t draw) const {
  for (const fs::path& path : exposed_files(draw)) {
    const std::uint64_t used = used_bytes_of(path);
    if (used == 0) continue;
    const std::uint64_t bit = combine(draw, 0) % (used * 8);
    const auto at = static_cast<std::streamoff>(bit / 8);
    std::fstream file(path, std::ios::in | std::ios::out | std::ios::binary);
    const int byte = file.seekg(at).get();
    if (file.seekp(at).put(static_cast<char>(byte ^ (1 << bit % 8))).flush())
      return note_damage(path, bit / 8);
  }
  return std::nullopt;
}

std::optional<std::string> DataFiles::truncate(std::uint64_t draw, std::uint64_t bytes) const {
  for (const fs::path& path : exposed_files(draw)) {
    const std::uint64_t used = used_bytes_of(path);
    if (used == 0) continue;
    const std::uint64_t left = used - std::min(used, bytes);
    std::error_code failed;
    fs::resize_file(path, left, failed);
    if (!failed) return note_damage(path, left);
  }
  return std::nullopt;
}

bool DataFiles::was_written_since(fs::file_time_type time) const {
  return std::ranges::any_of(files_below(data_), [time](const fs::path& file) {
    std::error_code gone;
    return !fs::is_empty(file, gone) && fs::last_write_time(file, gone) >= time;
  });
}

// A loss of power must not undo half of what an operator has done.
Status DataFiles::run_beside(const std::string& script) const {
  return run_script("cd " + quote_for_shell(data_.parent_path()) +
                    "\ndata=" + quote_for_shell(data_.filename()) + "\n" + script + "\nsync -f .");
}

Status DataFiles::take_copy(const scenarios::Fault& fault) const {
  const std::string copy = "copy-" + std::to_string(fault.id);
  return run_beside("rm -rf " + copy + "; cp -a $data " + copy);
}

Status DataFiles::keep_as_sibling() const { return run_beside("mkdir -p $data; mv $data sibling"); }

Status DataFiles::make_mistake(const scenarios::Fault& fault, std::uint64_t draw) const {
  using scenarios::FaultKind;
  if (fault.kind == FaultKind::kEmptied) return run_beside("rm -rf $data");
  if (fault.kind == FaultKind::kOldCopy)
    return run_beside("rm -rf $data; cp -a copy-" + std::to_string(fault.id) + " $data");
  if (fault.kind == FaultKind::kSiblingDisk) return run_beside("mv $data own; cp -a sibling $data");
  std::string names;
  for (const fs::path& file : choose_missing(exposed_files(draw), fault.amount))
    names += " " + quote_for_shell(file.lexically_relative(data_.parent_path()));
  if (names.empty()) return {};
  return run_beside("mkdir missing; cp -al --parents" + names + " missing; rm" + names);
}

Status DataFiles::end_mistake(bool undo) const {
  const std::string put_back =
      "if [ -d own ]; then rm -rf $data; mv own $data; fi\n"
      "if [ -d missing ]; then cp -alf missing/$data .; fi\n";
  return run_beside((undo ? put_back : "") + "rm -rf own missing");
}

}  // namespace plumbline::harness
