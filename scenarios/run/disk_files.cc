#include "scenarios/run/disk_files.h"

#include <fstream>
#include <map>
#include <string>

namespace plumbline::scenarios {
namespace {

namespace fs = std::filesystem;

// Of st_mode.
constexpr std::uint32_t kTypeBits = 0170000;
constexpr std::uint32_t kSymbolicLink = 0120000;

void write_file(const sim::Name& name, const fs::path& path, std::error_code& error) {
  const sim::Inode& file = *name.file;
  const std::uint32_t mode = name.attributes ? name.attributes->mode : 0;
  if ((mode & kTypeBits) == kSymbolicLink) {
    std::string target(file.size(), '\0');
    file.read(0, target);
    return fs::create_symlink(target, path, error);
  }
  std::ofstream out(path, std::ios::binary);
  for (const auto& [number, slot] : file.pages()) {
    if (slot.cached == nullptr) continue;
    out.seekp(static_cast<std::streamoff>(number * sim::kPageBytes));
    out.write(slot.cached->data(), sim::kPageBytes);
  }
  out.close();
  fs::resize_file(path, file.size(), error);
  if (!out && !error) error = std::make_error_code(std::errc::io_error);
  // The files belong to the user here, so none gets a bit such as setuid.
  if (mode != 0 && !error) fs::permissions(path, fs::perms(mode) & fs::perms::all, error);
}

}  // namespace

Status write_disk(const sim::DiskState& disk, const fs::path& folder) {
  std::error_code error;
  fs::create_directories(folder, error);
  if (error || !fs::is_empty(folder, error))
    return Error{Errc::kIo, "cannot create " + folder.string() + "; name a new directory"};
  std::map<std::uint64_t, fs::path> written;  // by Inode::id()
  for (const auto& [name_on_disk, name] : disk.names()) {
    const fs::path path = folder / name_on_disk;
    if (name.is_directory()) {
      fs::create_directory(path, error);
      // Some servers refuse a folder that others can read.
      if (name.attributes && name.attributes->mode != 0 && !error)
        fs::permissions(path,
                        (fs::perms(name.attributes->mode) & fs::perms::all) | fs::perms::owner_all,
                        error);
    } else if (const auto [first, is_new] = written.emplace(name.file->id(), path); is_new) {
      write_file(name, path, error);
    } else {
      fs::create_hard_link(first->second, path, error);
    }
    if (error) return Error{Errc::kIo, "cannot write " + path.string() + ": " + error.message()};
  }
  return {};
}

}  // namespace plumbline::scenarios
