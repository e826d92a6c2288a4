#include "scenarios/testbed/files.h"

namespace plumbline::testbed {
namespace {

Status sync_name(Yield& yield, Disk& disk, const std::string& path) {
  const std::size_t slash = path.rfind('/');
  return disk.sync_directory(yield, path.substr(0, slash == std::string::npos ? 0 : slash));
}

}  // namespace

Status save_file(Yield& yield, Disk& disk, const std::string& path, BytesView content) {
  const std::string draft = path + ".new";
  Status done = disk.remove(yield, draft);
  if (!done && done.error().code != Errc::kNotFound) return done;
  const auto file = disk.open(yield, draft, OpenMode::kCreate);
  if (!file) return file.error();
  done = (*file)->write(yield, 0, content);
  if (done) done = (*file)->sync(yield);
  if (done) done = disk.rename(yield, draft, path);
  return done ? sync_name(yield, disk, path) : done;
}

Result<Bytes> load_file(Yield& yield, Disk& disk, const std::string& path) {
  const auto file = disk.open(yield, path, OpenMode::kRead);
  if (!file && file.error().code == Errc::kNotFound) return Bytes();
  if (!file) return file.error();
  // The last process may have been killed between its rename and its sync.
  if (const Status synced = sync_name(yield, disk, path); !synced) return synced.error();
  const Result<std::uint64_t> size = (*file)->size(yield);
  if (!size) return size.error();
  Bytes content(*size, '\0');
  if (const auto read = (*file)->read(yield, 0, content); !read) return read.error();
  return content;
}

}  // namespace plumbline::testbed
