#include "nodes/storage/states.h"

#include <algorithm>
#include <optional>
#include <vector>

#include "nodes/base/parse_number.h"
#include "nodes/fiber/fiber.h"
#include "nodes/storage/sqlite_pages.h"
#include "nodes/world/files.h"

namespace plumbline::storage {
namespace {

bool is_there(const Status& made) { return made || made.error().code == Errc::kExists; }

bool has(const std::vector<std::string>& names, const char* name) {
  return std::find(names.begin(), names.end(), name) != names.end();
}

Error missing(const std::string& path) {
  return {Errc::kCorrupt, path + " is missing or empty", /*by_system=*/true};
}

// What the files in the folder of a state show.
struct StateFolder {
  std::uint64_t number = 0;
  bool is_loaded = false;
  bool is_complete = false;
  bool has_data = false;  // more than an interrupted creation leaves
  std::vector<std::string> possible_currents = {};
};

Result<StateFolder> examine(Yield& yield, Disk& disk, std::string_view root, std::uint64_t number) {
  const std::string path = state_path(root, number);
  const auto files = disk.list(yield, path);
  if (!files) return files.error();
  StateFolder folder{.number = number, .is_loaded = has(*files, kLoaded)};
  for (const std::string& name : *files) {
    if (name.ends_with(".sst")) folder.has_data = true;
    if (name.starts_with("MANIFEST-")) folder.possible_currents.push_back(name + "\n");
  }
  // SQLite needs only the name CURRENT, and RocksDB its content.
  const bool is_rocksdb = folder.has_data || !folder.possible_currents.empty();
  const auto bytes =
      file_bytes(yield, disk, path + "/" + (is_rocksdb ? kCurrent : kSqliteDatabase));
  if (!bytes) return bytes.error();
  folder.is_complete = is_rocksdb ? *bytes > 0 : has(*files, kCurrent);
  if (!is_rocksdb && *bytes > kSqlitePageBytes) {
    folder.has_data = true;
    folder.possible_currents = {kSqliteDatabase};
  }
  return folder;
}

Bytes mark_for(LogIndex index) { return kLoaded + (" " + std::to_string(index.value) + "\n"); }

Result<bool> is_loaded_for(Yield& yield, Disk& disk, const std::string& path, LogIndex index) {
  const auto names = disk.list(yield, path);
  if (!names) return names.error();
  if (!has(*names, kCurrent) || !has(*names, kLoaded)) return false;
  const auto file = disk.open(yield, path + "/" + kLoaded, OpenMode::kRead);
  if (!file) return file.error();
  const Bytes wanted = mark_for(index);
  Bytes found(wanted.size(), '\0');
  const auto count = (*file)->read(yield, 0, found);
  if (!count) return count.error();
  return found == wanted;
}

}  // namespace

Result<std::uint64_t> file_bytes(Yield& yield, Disk& disk, const std::string& path) {
  const auto file = disk.open(yield, path, OpenMode::kRead);
  if (!file && file.error().code == Errc::kNotFound) return std::uint64_t{0};
  return file ? (*file)->size(yield) : file.error();
}

Result<Bytes> read_file(Disk& disk, const std::string& path) {
  const auto file = disk.open(Yield::never(), path, OpenMode::kRead);
  if (!file) return file.error();
  const auto size = (*file)->size(Yield::never());
  if (!size) return size.error();
  Bytes bytes(*size, '\0');
  const auto count = (*file)->read(Yield::never(), 0, bytes);
  if (!count) return count.error();
  bytes.resize(*count);
  return bytes;
}

std::string state_path(std::string_view root, std::uint64_t number) {
  return std::string(root) + "/" + std::to_string(number);
}

Result<std::uint64_t> newest_state(Yield& yield, Disk& disk, std::string_view root) {
  const auto names = disk.list(yield, root);
  if (!names) {
    if (names.error().code == Errc::kNotFound) return std::uint64_t{0};
    return names.error();
  }
  std::uint64_t newest = 0;
  for (const std::string& name : *names) {
    const auto number = parse_number<std::uint64_t>(name);
    if (!number || *number < newest) continue;
    const auto files = disk.list(yield, state_path(root, *number));
    if (!files) return files.error();
    if (has(*files, kCurrent) && !has(*files, kLoaded)) newest = *number;
  }
  return newest;
}

Result<std::uint64_t> find_state(Yield& yield, Disk& disk, std::string_view root) {
  const auto names = disk.list(yield, root);
  if (!names && names.error().code == Errc::kNotFound) return std::uint64_t{0};
  if (!names) return names.error();
  StateFolder newest;
  std::size_t states = 0;
  std::uint64_t with_checkpoint = 0;
  for (const std::string& name : *names) {
    const auto number = parse_number<std::uint64_t>(name.substr(0, name.find('.')));
    if (!number) continue;
    if (!parse_number<std::uint64_t>(name)) {
      with_checkpoint = std::max(with_checkpoint, *number);
      continue;
    }
    const auto folder = examine(yield, disk, root, *number);
    if (!folder) return folder.error();
    if (folder->is_loaded || !(folder->is_complete || folder->has_data)) continue;
    ++states;
    if (*number > newest.number) newest = *folder;
  }
  if (states == 0) {
    if (with_checkpoint != 0) return missing(state_path(root, with_checkpoint) + "/" + kCurrent);
    // The new state gets the first number, so that it never hides a state that is put back.
    const Status removed = remove_others(yield, disk, root, 0, Others::kAll);
    return removed ? Result<std::uint64_t>(0) : removed.error();
  }
  if (newest.is_complete) return newest.number;
  // Beside another state, this one may be half loaded, and have lost the file LOADED.
  const std::string path = state_path(root, newest.number);
  if (states > 1 || newest.possible_currents.size() != 1) return missing(path + "/" + kCurrent);
  const Status marked = mark_complete(yield, disk, path, newest.possible_currents.front());
  return marked ? Result<std::uint64_t>(newest.number) : marked.error();
}

Status mark_complete(Yield& yield, Disk& disk, const std::string& path, BytesView content) {
  const std::string current = path + "/" + kCurrent;
  Status done = write_synced_file(yield, disk, current + ".new", content);
  if (done) done = disk.sync_directory(yield, path);
  if (done) done = disk.rename(yield, current + ".new", current);
  return done ? disk.sync_directory(yield, path) : done;
}

bool is_obsolete(Disk& disk, std::string_view root, std::uint64_t state) {
  const auto newest = newest_state(Yield::never(), disk, root);
  if (!newest || *newest == state) return false;
  const auto files = disk.list(Yield::never(), state_path(root, state));
  return files && (*newest > state || has(*files, kLoaded));
}

Result<std::uint64_t> add_state(Yield& yield, Disk& disk, std::string_view root) {
  if (const Status made = disk.make_directory(yield, root); !is_there(made)) return made.error();
  const auto names = disk.list(yield, root);
  if (!names) return names.error();
  std::uint64_t last = 0;
  for (const std::string& name : *names)
    last = std::max(last, parse_number<std::uint64_t>(name).value_or(0));
  const Status made = disk.make_directory(yield, state_path(root, last + 1));
  // A load and a large commit may ask at the same time.
  if (!made && made.error().code == Errc::kExists) return add_state(yield, disk, root);
  if (!made) return made.error();
  if (const Status synced = disk.sync_directory(yield, root); !synced) return synced.error();
  if (const Status synced = disk.sync_directory(yield, parent_of(root)); !synced) {
    return synced.error();
  }
  return last + 1;
}

Status mark_loaded(Yield& yield, Disk& disk, const std::string& path) {
  const auto file = disk.open(yield, path + "/" + kLoaded, OpenMode::kCreate);
  // Some programs do not copy empty files.
  const Status made = file ? (*file)->write(yield, 0, kLoaded) : file.error();
  return made ? disk.sync_directory(yield, path) : made;
}

Status name_loaded(Yield& yield, Disk& disk, const std::string& path, LogIndex index) {
  const auto file = disk.open(yield, path + "/" + kLoaded, OpenMode::kWrite);
  if (!file) return file.error();
  const Status written = (*file)->write(yield, 0, mark_for(index));
  return written ? (*file)->sync(yield) : written;
}

Status resume_take_over(Yield& yield, Disk& disk, std::string_view root, LogIndex index) {
  const auto names = disk.list(yield, root);
  if (!names) return names.error().code == Errc::kNotFound ? Status() : names.error();
  std::uint64_t loaded = 0;
  for (const std::string& name : *names) {
    const auto number = parse_number<std::uint64_t>(name);
    if (!number) continue;
    const Result<bool> fits = is_loaded_for(yield, disk, state_path(root, *number), index);
    if (!fits) return fits.error();
    if (*fits) loaded = std::max(loaded, *number);
  }
  if (loaded == 0) return {};
  // The fallback of a large commit of the former state would hide it.
  for (const std::string& name : *names) {
    const std::uint64_t number = parse_number<std::uint64_t>(name).value_or(0);
    if (number <= loaded) continue;
    if (Status gone = remove_folder(yield, disk, state_path(root, number)); !gone) return gone;
  }
  return unmark_loaded(yield, disk, state_path(root, loaded));
}

Status unmark_loaded(Yield& yield, Disk& disk, const std::string& path) {
  const Status removed = remove_if_present(yield, disk, path + "/" + kLoaded);
  return removed ? disk.sync_directory(yield, path) : removed;
}

// CURRENT goes first, durably: what is left of the folder must not look complete. LOADED goes last,
// so that the rest does not look like a state that has lost a file.
Status remove_folder(Yield& yield, Disk& disk, const std::string& path) {
  const auto names = disk.list(yield, path);
  if (!names) return names.error().code == Errc::kNotFound ? Status() : names.error();
  if (has(*names, kCurrent)) {
    if (Status done = disk.remove(yield, path + "/" + kCurrent); !done) return done;
  }
  // A large commit renames CURRENT to LOADED.
  if (has(*names, kCurrent) || has(*names, kLoaded)) {
    if (Status done = disk.sync_directory(yield, path); !done) return done;
  }
  for (const std::string& name : *names) {
    if (name == kCurrent || name == kLoaded) continue;
    if (Status done = disk.remove(yield, path + "/" + name); !done) return done;
  }
  if (has(*names, kLoaded)) {
    if (Status done = disk.sync_directory(yield, path); !done) return done;
    if (Status done = unmark_loaded(yield, disk, path); !done) return done;
  }
  return disk.remove(yield, path);
}

Status remove_others(Yield& yield, Disk& disk, std::string_view root, std::uint64_t state,
                     Others others) {
  const auto names = disk.list(yield, root);
  if (!names) return names.error();
  for (const std::string& name : *names) {
    if (name == std::to_string(state)) continue;
    const auto number = parse_number<std::uint64_t>(name.substr(0, name.find('.')));
    if (others == Others::kEarlier && number.value_or(0) >= state) continue;
    const Status removed = remove_folder(yield, disk, std::string(root) + "/" + name);
    if (!removed) return removed;
  }
  return {};
}

}  // namespace plumbline::storage
