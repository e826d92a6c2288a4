#include "sim/linux/debug/symbols/local_files.h"

#include <elfutils/libdwelf.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <sys/mman.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <string>

namespace plumbline::symbols {
namespace {

// libdw keeps a file open, and a simulated disk frees a removed one only after its last close. That
// would change the run, so libdw gets a copy of each file that may be on such a disk.
int copy_if_simulated(int file, off_t size) {
  struct statfs system{};
  if (::fstatfs(file, &system) != 0 || (system.f_flags & ST_RDONLY) != 0 ||
      (system.f_type != TMPFS_MAGIC && system.f_type != OVERLAYFS_SUPER_MAGIC))
    return file;
  const int copy = ::memfd_create("module", MFD_CLOEXEC);
  if (copy < 0) return file;
  for (off_t done = 0; done < size && ::sendfile(copy, file, &done, size - done) > 0;) {
  }
  ::close(file);
  return copy;
}

// A program may also map a device, or a file that it has removed.
int open_regular_file(const char* path, char** opened) {
  struct stat status{};
  if (path[0] != '/' || ::stat(path, &status) != 0 || !S_ISREG(status.st_mode)) return -1;
  const int file = ::open(path, O_RDONLY | O_CLOEXEC);
  if (file < 0) return -1;
  *opened = ::strdup(path);
  return copy_if_simulated(file, status.st_size);
}

int find_module(Dwfl_Module*, void**, const char* name, Dwarf_Addr, char** opened, Elf**) {
  return open_regular_file(name, opened);
}

// A debug file of an earlier build would name the wrong functions.
bool is_of_same_build(Dwfl_Module* module, int file) {
  const unsigned char* wanted = nullptr;
  GElf_Addr unused = 0;
  const int size = dwfl_module_build_id(module, &wanted, &unused);
  if (size <= 0) return true;
  Elf* const elf = elf_begin(file, ELF_C_READ_MMAP, nullptr);
  const void* found = nullptr;
  const bool is_same = elf != nullptr && dwelf_elf_gnu_build_id(elf, &found) == size &&
                       std::memcmp(wanted, found, static_cast<std::size_t>(size)) == 0;
  elf_end(elf);
  return is_same;
}

// Where gdb looks: under the build id, and for the name in the section .gnu_debuglink.
int find_debug_file(Dwfl_Module* module, void** data, const char* name, Dwarf_Addr base,
                    const char* path, const char* link, GElf_Word crc, char** opened) {
  const int installed =
      dwfl_build_id_find_debuginfo(module, data, name, base, path, link, crc, opened);
  if (installed >= 0 || path == nullptr || link == nullptr) return installed;
  const std::string folder = std::filesystem::path(path).parent_path();
  for (const std::string& place : {folder, folder + "/.debug", "/usr/lib/debug" + folder}) {
    char* found = nullptr;
    const int file = open_regular_file((place + "/" + link).c_str(), &found);
    if (file < 0) continue;
    if (is_of_same_build(module, file)) return *opened = found, file;
    std::free(found);
    ::close(file);
  }
  return -1;
}

}  // namespace

const Dwfl_Callbacks kLocalFiles{.find_elf = find_module, .find_debuginfo = find_debug_file};

}  // namespace plumbline::symbols
