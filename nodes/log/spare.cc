#include "nodes/log/spare.h"

#include "nodes/world/open_or_create.h"

namespace plumbline::log {
namespace {

constexpr const char* kKeptSpare = "/spare";
constexpr const char* kOfferedSpare = "/spare-offered";

// The log works without a spare file.
Status unless_lacking(const Status& done) {
  const bool lacks =
      !done && (done.error().code == Errc::kNotFound || done.error().code == Errc::kNoSpace);
  return lacks ? Status() : done;
}

}  // namespace

Status keep_spare(Yield& yield, Disk& disk, const std::string& directory, std::uint64_t bytes) {
  const std::string path = directory + kKeptSpare;
  if (Status back = unless_lacking(disk.rename(yield, directory + kOfferedSpare, path)); !back) {
    return back;
  }
  auto file = open_or_create(yield, disk, path);
  return unless_lacking(file ? (*file)->allocate(yield, bytes) : file.error());
}

Status offer_spare(Yield& yield, Disk& disk, const std::string& directory) {
  return unless_lacking(disk.rename(yield, directory + kKeptSpare, directory + kOfferedSpare));
}

Status remove_spare(Yield& yield, Disk& disk, const std::string& directory) {
  const Status removed = unless_lacking(disk.remove(yield, directory + kKeptSpare));
  return removed ? unless_lacking(disk.remove(yield, directory + kOfferedSpare)) : removed;
}

Status take_spare(Yield& yield, Disk& disk, const std::string& directory, const std::string& path,
                  std::uint64_t bytes) {
  const auto file = disk.open(yield, directory + kOfferedSpare, OpenMode::kWrite);
  const auto size = file ? (*file)->size(yield) : file.error();
  if (!size && size.error().code != Errc::kNotFound) return size.error();
  if (!size || *size < bytes) return Errc::kNoSpace;
  Status done = disk.rename(yield, directory + kOfferedSpare, path);
  // A file that has records must never be a spare file again.
  if (done) done = disk.sync_directory(yield, directory);
  return done ? (*file)->truncate(yield, bytes) : done;
}

}  // namespace plumbline::log
