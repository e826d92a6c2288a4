#include "sim/linux/park/nameless.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <filesystem>

namespace plumbline::supervisor::park {
namespace {

constexpr std::string_view kOfMemfd = "/memfd:";

std::string without_ending(const std::string& name) {
  require_copy(name.ends_with(NamelessFiles::kEnding), "a file has no path");
  return name.substr(0, name.size() - NamelessFiles::kEnding.size());
}

// Not open if that fails, or if the file would be on another device.
Descriptor create_and_remove(const std::filesystem::path& path, dev_t device) {
  // This is how /proc shows a file of O_TMPFILE, which can still get a name.
  const bool is_temporary = path.filename().string().starts_with('#');
  Descriptor file(is_temporary ? ::open(path.parent_path().c_str(), O_RDWR | O_TMPFILE, 0)
                               : ::open(path.c_str(), O_RDWR | O_CREAT | O_EXCL, 0));
  if (file.get() >= 0 && !is_temporary) ::unlink(path.c_str());
  struct stat status{};
  return ::fstat(file.get(), &status) == 0 && status.st_dev == device ? std::move(file)
                                                                      : Descriptor();
}

}  // namespace

void NamelessFiles::add(HostId host, const std::string& name, const Descriptor& file) {
  struct stat status{};
  ::fstat(file.get(), &status);
  require_copy(S_ISREG(status.st_mode), "a folder or a pipe has been removed while it is open");
  if (files_.contains(key_of(status))) return;
  Descriptor bytes(::open(file.path().c_str(), O_RDONLY | O_CLOEXEC));
  checked(bytes.get(), "open " + name);
  files_.emplace(key_of(status), File{host, without_ending(name), std::move(bytes), status.st_mode,
                                      ::fcntl(file.get(), F_GET_SEALS)});
}

std::optional<FileKey> NamelessFiles::find(const std::string& name, ino_t inode) const {
  for (const auto& [key, file] : files_) {
    if (key.second == inode && file.name == without_ending(name)) return key;
  }
  return std::nullopt;
}

// read_mappings() shows a memfd under its own name if that is a path.
const Descriptor* NamelessFiles::add_memory(const std::string& name, FileKey key, Word offset,
                                            Word size) {
  if (!files_.contains(key)) {
    const std::string shown = without_ending(name);
    files_.emplace(key, File{0, shown.starts_with(kOfMemfd) ? shown : std::string(kOfMemfd) + shown,
                             Descriptor(::memfd_create("parked", MFD_CLOEXEC))});
  }
  File& file = files_.at(key);
  return file.ranges.emplace(offset, size).second ? &file.bytes : nullptr;
}

std::map<FileKey, Descriptor> NamelessFiles::copy(const Spaces& spaces, const Folders& folders,
                                                  Renumbering& numbers) const {
  std::map<FileKey, Descriptor> copies;
  for (const auto& [key, file] : files_) {
    Descriptor& copy = copies[key];
    if (file.name.starts_with(kOfMemfd)) {
      copy = Descriptor(::memfd_create(file.name.c_str() + kOfMemfd.size(), MFD_ALLOW_SEALING));
    } else if (const Folders::Location* const mount = folders.find(key.first)) {
      spaces.at(file.host)->enter();
      copy = create_and_remove(file.name, numbers.device(key.first));
      spaces.at(mount->host)->enter();
      if (copy.get() < 0)
        copy = create_and_remove(mount->path + "/.removed", numbers.device(key.first));
    }
    checked(copy.get(), "copy " + file.name);
    copy_bytes(file.bytes, copy);
    ::fchmod(copy.get(), file.mode & ALLPERMS);
    struct stat status{};
    ::fstat(copy.get(), &status);
    numbers.files[key] = key_of(status);
  }
  return copies;
}

void NamelessFiles::seal(const std::map<FileKey, Descriptor>& copies) const {
  for (const auto& [key, file] : files_) {
    if (file.name.starts_with(kOfMemfd) && file.seals > 0)
      checked(::fcntl(copies.at(key).get(), F_ADD_SEALS, file.seals), "seal " + file.name);
  }
}

}  // namespace plumbline::supervisor::park
