#include "nodes/world/files.h"

namespace plumbline {

std::string_view parent_of(std::string_view path) {
  const std::size_t slash = path.rfind('/');
  return path.substr(0, slash == std::string_view::npos ? 0 : slash);
}

Status remove_if_present(Yield& yield, Disk& disk, std::string_view path) {
  const Status removed = disk.remove(yield, path);
  return !removed && removed.error().code == Errc::kNotFound ? Status() : removed;
}

Status ensure_directory(Yield& yield, Disk& disk, std::string_view path) {
  Status made = disk.make_directory(yield, path);
  if (!made && made.error().code != Errc::kExists) return made;
  return disk.sync_directory(yield, parent_of(path));
}

Status write_synced_file(Yield& yield, Disk& disk, std::string_view path, BytesView bytes) {
  if (Status removed = remove_if_present(yield, disk, path); !removed) return removed;
  const auto file = disk.open(yield, path, OpenMode::kCreate);
  if (!file) return file.error();
  const Status written = (*file)->write(yield, 0, bytes);
  return written ? (*file)->sync(yield) : written;
}

}  // namespace plumbline
