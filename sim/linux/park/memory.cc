#include "sim/linux/park/memory.h"

#include <fmt/format.h>
#include <sys/mman.h>
#include <sys/syscall.h>

#include <algorithm>
#include <bit>

#include "sim/linux/debug/memory_map.h"
#include "sim/linux/threads/vdso.h"

namespace plumbline::supervisor::park {
namespace {

using Source = MappingPicture::Source;

// A read would give memory to each page that has none, and programs reserve gigabytes.
// `find_present` is mincore() for up to kPageBytes pages.
void copy_present_pages(const Descriptor& memory, const MappingPicture& mapping,
                        const Descriptor& file,
                        const std::function<std::string(Word, Word)>& find_present) {
  const auto end = static_cast<off_t>(mapping.offset + mapping.size);
  if (::lseek(file.get(), 0, SEEK_END) < end)
    checked(::ftruncate(file.get(), end), "keep shared memory");
  std::string bytes;
  for (Word at = 0; at < mapping.size; at += kPageBytes * kPageBytes) {
    const std::string is_present = find_present(
        mapping.start + at, std::min<Word>(mapping.size - at, kPageBytes * kPageBytes));
    for (std::size_t first = 0; (first = is_present.find('\1', first)) != std::string::npos;) {
      const std::size_t last = std::min(is_present.find('\0', first), is_present.size());
      const Word from = at + std::exchange(first, last) * kPageBytes;
      bytes.resize(at + last * kPageBytes - from);
      const long size = checked(::pread(memory.get(), bytes.data(), bytes.size(),
                                        static_cast<off_t>(mapping.start + from)),
                                "read shared memory");
      require_copy(::pwrite(file.get(), bytes.data(), size,
                            static_cast<off_t>(mapping.offset + from)) == size,
                   "shared memory does not fit");
    }
  }
}

Descriptor open_memory(pid_t process) {
  Descriptor memory(::open(fmt::format("/proc/{}/mem", process).c_str(), O_RDWR | O_CLOEXEC));
  checked(memory.get(), "open the memory of a process");
  return memory;
}

void advise(Puppet& puppet, const MappingPicture& mapping, int for_left_out, int for_wiped) {
  if (mapping.is_left_out_by_fork)
    puppet.call(SYS_madvise, mapping.start, mapping.size, for_left_out);
  if (mapping.is_wiped_by_fork) puppet.call(SYS_madvise, mapping.start, mapping.size, for_wiped);
}

void find_source(const Folders& folders, const NamelessFiles& nameless, const Mapping& real,
                 MappingPicture& mapping) {
  mapping.path = real.name;
  mapping.device = real.device;
  mapping.inode = real.inode;
  if (struct stat file{}; !real.name.ends_with(NamelessFiles::kEnding)) {
    if (::stat(real.name.c_str(), &file) == 0 && folders.find(key_of(file)) != nullptr &&
        file.st_ino == real.inode)
      mapping.source = Source::kNamed;
  } else if (real.name.starts_with("/SYSV")) {
    shmid_ds segment{};
    require_copy(::shmctl(static_cast<int>(real.inode), IPC_STAT, &segment) == 0 &&
                     real.offset == 0 && mapping.size >= segment.shm_segsz,
                 "a process has a part of a segment of System V");
    mapping.source = Source::kSegment;
  } else if (const std::optional<FileKey> key = nameless.find(real.name, real.inode)) {
    mapping.source = Source::kNameless;
    mapping.path.clear();
    mapping.device = key->first;
  } else if (const std::optional<FileKey> linked = folders.find_mapped(real.device, real.inode)) {
    // The mapped name is gone, but the file has another one, as after sem_open().
    mapping.source = Source::kNamed;
    mapping.path = folders.find(*linked)->path;
    require_copy(::stat(mapping.path.c_str(), &file) == 0 && key_of(file) == *linked,
                 "a mapped file has its name on another host");
  } else if (mapping.is_shared) {
    mapping.source = Source::kNameless;
  }
  // mincore() does not show such pages.
  require_copy(
      !mapping.is_shared || mapping.source == Source::kInherited || real.swapped_bytes == 0,
      "shared memory is in swap");
}

int create_segment(key_t key, std::size_t size, int mode) {
  return static_cast<int>(
      checked(::shmget(key, size, IPC_CREAT | IPC_EXCL | mode), "make a segment"));
}

// Attaches a segment to the supervisor.
class Attached {
 public:
  explicit Attached(int id) : address_(::shmat(id, nullptr, 0)) {
    checked(std::bit_cast<long>(address_), "attach a segment");
  }
  Attached(const Attached&) = delete;
  ~Attached() { ::shmdt(address_); }
  char* bytes() const { return static_cast<char*>(address_); }

 private:
  void* address_;
};

}  // namespace

void read_memory(const Folders& folders, const NamelessFiles& nameless, ProcessPicture& process) {
  const ProcessMemory memory(process.threads.front().tid);
  for (const Mapping& real : memory.mappings()) {
    MappingPicture mapping{.start = real.start,
                           .size = real.end - real.start,
                           .offset = real.offset,
                           .protection = (real.has_right('r') ? PROT_READ : 0) |
                                         (real.has_right('w') ? PROT_WRITE : 0) |
                                         (real.has_right('x') ? PROT_EXEC : 0),
                           .is_shared = real.has_right('s'),
                           .may_write = real.has_right('s') && real.flags.contains(" mw"),
                           .is_left_out_by_fork = real.flags.contains(" dc"),
                           .is_wiped_by_fork = real.flags.contains(" wf"),
                           .is_left_out_of_core = real.flags.contains(" dd")};
    if (real.has_file()) find_source(folders, nameless, real, mapping);
    if (mapping.source != Source::kInherited && !mapping.is_shared && real.own_bytes > 0) {
      for (const Word page : memory.used_pages(real.start, real.end, /*only_own=*/true)) {
        mapping.pages.push_back({page, memory.read_page(page)});
        mapping.pages.back().bytes.resize(kPageBytes);
      }
    }
    if (mapping.source != Source::kInherited || mapping.is_left_out_by_fork ||
        mapping.is_wiped_by_fork)
      process.mappings.push_back(std::move(mapping));
  }
}

void freeze_memory(Puppet& puppet, NamelessFiles& nameless, ProcessPicture& process) {
  const auto find_present = [&](Word start, Word size) {
    puppet.call(SYS_mincore, start, size, puppet.scratch());
    return puppet.read_scratch(size / kPageBytes);
  };
  for (const MappingPicture& mapping : process.mappings) {
    advise(puppet, mapping, MADV_DOFORK, MADV_KEEPONFORK);
    if (mapping.source != Source::kNameless || mapping.path.empty()) continue;
    const FileKey key(mapping.device, mapping.inode);
    if (const Descriptor* const file =
            nameless.add_memory(mapping.path, key, mapping.offset, mapping.size))
      copy_present_pages(open_memory(puppet.tid()), mapping, *file, find_present);
  }
}

void map_again(Puppet& puppet, const ProcessPicture& process,
               const std::map<FileKey, Descriptor>& nameless) {
  for (const MappingPicture& mapping : process.mappings) {
    if (mapping.source == Source::kSegment) {
      const int flags = SHM_REMAP | (mapping.may_write ? 0 : SHM_RDONLY);
      puppet.call(SYS_shmat, mapping.inode, mapping.start, flags);
      puppet.call(SYS_mprotect, mapping.start, mapping.size, mapping.protection);
    } else if (mapping.source != Source::kInherited) {
      const std::string path =
          mapping.source == Source::kNamed
              ? mapping.path
              : fmt::format("/proc/{}/fd/{}", ::getpid(),
                            nameless.at({mapping.device, mapping.inode}).get());
      const long file =
          puppet.call(SYS_open, puppet.pass_text(path), mapping.may_write ? O_RDWR : O_RDONLY);
      const int flags = MAP_FIXED | MAP_NORESERVE | (mapping.is_shared ? MAP_SHARED : MAP_PRIVATE);
      puppet.call(SYS_mmap, mapping.start, mapping.size, mapping.protection, flags, file,
                  mapping.offset);
      puppet.call(SYS_close, file);
    }
    const Descriptor memory = mapping.pages.empty() ? Descriptor() : open_memory(puppet.tid());
    for (const auto& [address, bytes] : mapping.pages)
      checked(::pwrite(memory.get(), bytes.data(), bytes.size(), static_cast<off_t>(address)),
              "write a page");
    advise(puppet, mapping, MADV_DONTFORK, MADV_WIPEONFORK);
    if (mapping.is_left_out_of_core)
      puppet.call(SYS_madvise, mapping.start, mapping.size, MADV_DONTDUMP);
  }
}

Segments::Segments(const KernelState& kernel) : last_id_(kernel.last_segment) {
  require_copy(!kernel.has_semaphores, "a host has used semaphores of System V");
  if (last_id_ < 0) return;
  shm_info all{};
  const int last_index = ::shmctl(0, SHM_INFO, reinterpret_cast<shmid_ds*>(&all));
  require_copy(all.shm_swp == 0, "shared memory is in swap");
  const auto find_present = [](Word start, Word size) {
    std::string pages(size / kPageBytes, '\0');
    ::mincore(std::bit_cast<void*>(start), size, reinterpret_cast<unsigned char*>(pages.data()));
    return pages;
  };
  for (int index = 0; index <= last_index; ++index) {
    Segment segment{{}, Descriptor(::memfd_create("parked", MFD_CLOEXEC))};
    const int id = ::shmctl(index, SHM_STAT, &segment.status);
    if (id < 0) continue;
    const Attached attached(id);
    const Word size = (segment.status.shm_segsz + kPageBytes - 1) / kPageBytes * kPageBytes;
    copy_present_pages(open_memory(::getpid()),
                       {.start = std::bit_cast<Word>(attached.bytes()), .size = size},
                       segment.bytes, find_present);
    segments_.emplace(id, std::move(segment));
  }
}

// The kernel gives out the ids in their order, so the others are made and removed again.
void Segments::copy() const {
  for (int last = -1; last < last_id_;) {
    const auto next = segments_.upper_bound(last);
    const bool is_left = next != segments_.end();
    const shmid_ds status = is_left ? next->second.status : shmid_ds{.shm_segsz = 1};
    last = create_segment(status.shm_perm.__key, status.shm_segsz,
                          static_cast<int>(status.shm_perm.mode & ACCESSPERMS));
    require_copy(last <= (is_left ? next->first : last_id_), "a segment gets another id");
    if (!is_left || last != next->first) {
      ::shmctl(last, IPC_RMID, nullptr);
      continue;
    }
    const Attached attached(last);
    const int file = next->second.bytes.get();
    for (off_t at = 0; (at = ::lseek(file, at, SEEK_DATA)) >= 0;)
      at += checked(::pread(file, attached.bytes() + at, ::lseek(file, at, SEEK_HOLE) - at, at),
                    "fill a segment");
  }
}

void Segments::complete() const {
  for (const auto& [id, segment] : segments_) {
    const Attached attached(id);  // so that no copy counts as its last user
    if ((segment.status.shm_perm.mode & SHM_DEST) != 0) ::shmctl(id, IPC_RMID, nullptr);
  }
}

}  // namespace plumbline::supervisor::park
