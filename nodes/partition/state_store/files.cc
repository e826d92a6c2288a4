#include "nodes/partition/state_store/files.h"

namespace plumbline::state_store {

Status ensure_folder(Yield& yield, Disk& disk, const std::string& name) {
  const Status made = disk.make_directory(yield, name);
  return made || made.error().code == Errc::kExists ? disk.sync_directory(yield, "") : made;
}

Status write_file(Yield& yield, Disk& disk, const std::string& path, BytesView bytes) {
  const Status removed = disk.remove(yield, path);
  if (!removed && removed.error().code != Errc::kNotFound) return removed;
  const auto file = disk.open(yield, path, OpenMode::kCreate);
  if (!file) return file.error();
  const Status written = (*file)->write(yield, 0, bytes);
  return written ? (*file)->sync(yield) : written;
}

}  // namespace plumbline::state_store
