#include "nodes/world/space.h"

namespace plumbline {

Status check_space(Yield& yield, Disk& disk, const std::string& folder, std::uint64_t bytes) {
  const std::string path = folder + "/space.tmp";
  auto file = disk.open(yield, path, OpenMode::kCreate);
  // A crash may have left it, or another thread asks too.
  if (!file && file.error().code == Errc::kExists) file = disk.open(yield, path, OpenMode::kWrite);
  if (!file) return file.error().code == Errc::kNotFound ? Status(Errc::kNoSpace) : file.error();
  const Status allocated = (*file)->allocate(yield, bytes);
  file->reset();
  Status freed = disk.remove(yield, path);
  if (freed || freed.error().code == Errc::kNotFound) freed = disk.sync_directory(yield, folder);
  return freed ? allocated : freed;
}

}  // namespace plumbline
