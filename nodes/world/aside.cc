#include "nodes/world/aside.h"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <map>

#include "nodes/world/files.h"

namespace plumbline {
namespace {

constexpr const char* kReplaced = "replaced-";

Status unless_absent(const Error& error) {
  return error.code == Errc::kNotFound ? Status() : Status(error);
}

enum class Contents { kKeep, kRemove };

// Syncs the names in a folder and in all folders below it. Does nothing for a file.
Status sync_tree(Yield& yield, Disk& disk, const std::string& path, Contents contents) {
  const auto names = disk.list(yield, path);
  if (!names) return unless_absent(names.error());
  const std::string inside = path + "/";
  for (const std::string& name : *names) {
    Status done = sync_tree(yield, disk, inside + name, contents);
    if (done && contents == Contents::kRemove) done = disk.remove(yield, inside + name);
    if (!done) return done;
  }
  return disk.sync_directory(yield, path);
}

// Makes the folder for what is set aside, and returns an unused name in it.
Result<std::string> make_place_for(Yield& yield, Disk& disk, std::string path) {
  const auto names = disk.list(yield, kAsideDirectory);
  std::uint64_t last = 0;
  Status made;
  if (names) {
    for (const std::string& name : *names) {
      std::uint64_t number = 0;
      std::from_chars(name.data(), name.data() + name.size(), number);
      last = std::max(last, number);
    }
  } else {
    made = unless_absent(names.error());
    if (made) made = disk.make_directory(yield, kAsideDirectory);
  }
  if (made) made = disk.sync_directory(yield, "");
  if (!made) return made.error();
  std::replace(path.begin(), path.end(), '/', '-');
  return std::string(kAsideDirectory) + "/" + std::to_string(last + 1) + "-" + path;
}

Status copy_file(Yield& yield, Disk& disk, const std::string& from, const std::string& to) {
  const auto source = disk.open(yield, from, OpenMode::kRead);
  if (!source) return source.error();
  const auto copy = disk.open(yield, to, OpenMode::kCreate);
  if (!copy) return copy.error();
  Bytes piece(std::size_t{256} << 10, '\0');
  for (std::uint64_t done = 0;; done += piece.size()) {
    const auto count = (*source)->read(yield, done, piece);
    if (!count) return count.error();
    if (*count == 0) return (*copy)->sync(yield);
    piece.resize(*count);
    if (Status written = (*copy)->write(yield, done, piece); !written) return written;
  }
}

}  // namespace

Status copy_aside(Yield& yield, Disk& disk, const std::string& folder,
                  const std::vector<std::string>& names) {
  const auto place = make_place_for(yield, disk, folder);
  if (!place) return place.error();
  const std::string from = folder + "/";
  const std::string to = *place + "/";
  Status done = disk.make_directory(yield, *place);
  for (const std::string& name : names) {
    if (done && (name == names.back() || !disk.link(yield, from + name, to + name))) {
      done = copy_file(yield, disk, from + name, to + name);
    }
  }
  if (done) done = disk.sync_directory(yield, *place);
  if (done) return disk.sync_directory(yield, kAsideDirectory);
  if (sync_tree(yield, disk, *place, Contents::kRemove)) {
    static_cast<void>(disk.remove(yield, *place));
  }
  return done;
}

Status set_aside(Yield& yield, Disk& disk, const std::string& path) {
  const std::string_view parent = parent_of(path);
  const std::string name = path.substr(path.rfind('/') + 1);
  const auto names = disk.list(yield, parent);
  if (!names) return unless_absent(names.error());
  if (std::binary_search(names->begin(), names->end(), name)) {
    const auto place = make_place_for(yield, disk, path);
    if (!place) return place.error();
    Status moved = sync_tree(yield, disk, path, Contents::kKeep);
    if (moved) moved = disk.rename(yield, path, *place);
    if (moved) moved = disk.sync_directory(yield, kAsideDirectory);
    if (!moved) return moved;
  }
  // Also if nothing was there: an earlier process may have died before this sync.
  return disk.sync_directory(yield, parent);
}

Result<bool> take_back(Yield& yield, Disk& disk) {
  const auto names = disk.list(yield, kAsideDirectory);
  if (!names) return names.error().code == Errc::kNotFound ? Result<bool>(false) : names.error();
  std::map<std::string, std::uint64_t> newest;
  for (const std::string& name : *names) {
    std::uint64_t number = 0;
    std::from_chars(name.data(), name.data() + name.size(), number);
    const std::string path = name.substr(name.find('-') + 1);
    if (number != 0 && !path.starts_with(kReplaced)) newest[path] = std::max(newest[path], number);
  }
  for (const auto& [path, number] : newest) {
    Status done = disk.rename(yield, path, kReplaced + path);
    if (!done) done = unless_absent(done.error());
    if (done) done = set_aside(yield, disk, kReplaced + path);
    const std::string place = std::string(kAsideDirectory) + "/" + std::to_string(number) + "-";
    if (done) done = disk.rename(yield, place + path, path);
    if (done) done = disk.sync_directory(yield, "");
    if (done) done = disk.sync_directory(yield, kAsideDirectory);
    if (!done) return done.error();
  }
  return !newest.empty();
}

Status sync_folders(Yield& yield, Disk& disk, const std::string& path) {
  return sync_tree(yield, disk, path, Contents::kKeep);
}

Status empty_folder(Yield& yield, Disk& disk, const std::string& path) {
  return sync_tree(yield, disk, path, Contents::kRemove);
}

Status remove_tree(Yield& yield, Disk& disk, const std::string& name) {
  Status done = sync_tree(yield, disk, name, Contents::kRemove);
  if (done) done = disk.remove(yield, name);
  return done ? disk.sync_directory(yield, "") : unless_absent(done.error());
}

Status remove_set_aside(Yield& yield, Disk& disk) {
  if (const auto names = disk.list(yield, kAsideDirectory); !names) {
    return unless_absent(names.error());
  }
  return remove_tree(yield, disk, kAsideDirectory);
}

}  // namespace plumbline
