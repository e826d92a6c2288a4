#include "sim/linux/debug/elf_core.h"

#include <sys/procfs.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include "sim/linux/threads/vdso.h"

namespace plumbline::supervisor {
namespace {

// A longer gap begins a new segment, so that the file stays small where a copy fills its holes.
constexpr std::uint64_t kHoleBytesMax = 32 << 10;

template <class Plain>
std::string_view bytes_of_plain(const Plain& value) {
  return {reinterpret_cast<const char*>(&value), sizeof value};
}

std::string core_note(Elf64_Word type, std::string_view content) {
  constexpr char kOwner[8] = "CORE";
  std::string note(bytes_of_plain(Elf64_Nhdr{5, static_cast<Elf64_Word>(content.size()), type}));
  note.append(bytes_of_plain(kOwner)).append(content);
  note.resize((note.size() + 3) / 4 * 4);
  return note;
}

std::string note_of_files(const std::vector<Mapping>& files) {
  std::string ranges(bytes_of_plain<std::uint64_t[2]>({files.size(), kPageBytes}));
  std::string names;
  for (const Mapping& file : files) {
    ranges += bytes_of_plain<std::uint64_t[3]>({file.start, file.end, file.offset / kPageBytes});
    names.append(file.name) += '\0';
  }
  return core_note(NT_FILE, ranges + names);
}

std::string notes_of_thread(const CoreProcess& process, const CoreThread& thread) {
  elf_prstatus status{};
  status.pr_pid = thread.id;
  status.pr_ppid = process.parent;
  status.pr_fpvalid = 1;
  if (process.signal) status.pr_cursig = static_cast<short>(process.signal->si_signo);
  static_assert(sizeof status.pr_reg == sizeof thread.registers);
  std::memcpy(&status.pr_reg, &thread.registers, sizeof status.pr_reg);
  return core_note(NT_PRSTATUS, bytes_of_plain(status)) +
         core_note(NT_FPREGSET, bytes_of_plain(thread.float_registers));
}

std::string notes_of_process(const CoreProcess& process) {
  elf_prpsinfo about{};
  about.pr_pid = process.id;
  about.pr_ppid = process.parent;
  process.name.copy(about.pr_fname, sizeof about.pr_fname - 1);
  process.command.copy(about.pr_psargs, sizeof about.pr_psargs - 1);
  std::string notes = core_note(NT_PRPSINFO, bytes_of_plain(about));
  for (const CoreThread& thread : process.threads) {
    notes += notes_of_thread(process, thread);
    if (process.signal && &thread == process.threads.data())
      notes += core_note(NT_SIGINFO, bytes_of_plain(*process.signal));
  }
  return notes + core_note(NT_AUXV, process.auxiliary_vector) + note_of_files(process.files);
}

Elf64_Word flags_of_segment(const Mapping& mapping) {
  return (mapping.has_right('r') ? PF_R : 0) | (mapping.has_right('w') ? PF_W : 0) |
         (mapping.has_right('x') ? PF_X : 0);
}

}  // namespace

ElfCore::ElfCore(int file, const CoreProcess& process, std::uint64_t bytes_max)
    : file_(file), bytes_max_(bytes_max) {
  const std::string notes = notes_of_process(process);
  write_at(sizeof(Elf64_Ehdr), notes);
  segments_.push_back(
      {.p_type = PT_NOTE, .p_offset = sizeof(Elf64_Ehdr), .p_filesz = notes.size(), .p_align = 4});
  size_ = (sizeof(Elf64_Ehdr) + notes.size() + kPageBytes - 1) / kPageBytes * kPageBytes;
}

void ElfCore::write_at(std::uint64_t offset, std::string_view bytes) {
  while (error_ == 0 && !bytes.empty()) {
    const ssize_t size = ::pwrite(file_, bytes.data(), bytes.size(), static_cast<off_t>(offset));
    if (size < 0) error_ = errno;
    bytes.remove_prefix(std::max<ssize_t>(size, 0));
    offset += size;
  }
}

// With one more segment.
bool ElfCore::has_room_up_to(std::uint64_t offset) const {
  return error_ == 0 && segments_.size() + 1 < PN_XNUM &&
         offset + (segments_.size() + 1) * sizeof(Elf64_Phdr) <= bytes_max_;
}

// For the part of a segment that the core lacks, a debugger reads the mapped file, or else zeros.
std::uint64_t ElfCore::add_memory(const Mapping& range, const std::vector<std::uint64_t>& pages,
                                  const ProcessMemory& memory, bool is_in_files) {
  const auto begin_segment = [&](std::uint64_t address) {
    segments_.push_back(
        {PT_LOAD, flags_of_segment(range), size_, address, 0, 0, range.end - address, kPageBytes});
  };
  const auto end_segment = [&](std::uint64_t address) {
    segments_.back().p_memsz = address - segments_.back().p_vaddr;
    if (segments_.back().p_memsz == 0) segments_.pop_back();
  };
  if (!has_room_up_to(size_)) return range.start;
  begin_segment(range.start);
  for (const std::uint64_t address : pages) {
    const std::string page = memory.read_page(address);
    if (page.empty() && !is_in_files) continue;
    const std::uint64_t gap = address - segments_.back().p_vaddr - segments_.back().p_filesz;
    const std::uint64_t hole = gap > kHoleBytesMax ? 0 : gap;
    const bool fits = has_room_up_to(size_ + hole + kPageBytes);
    if (!fits || hole != gap) end_segment(address);
    if (!fits) return address;
    if (hole != gap) begin_segment(address);
    write_at(size_ + hole, page);
    size_ += hole + kPageBytes;
    segments_.back().p_filesz += hole + kPageBytes;
  }
  return range.end;
}

int ElfCore::finish() {
  std::sort(segments_.begin() + 1, segments_.end(),
            [](const Elf64_Phdr& a, const Elf64_Phdr& b) { return a.p_vaddr < b.p_vaddr; });
  write_at(size_, {reinterpret_cast<const char*>(segments_.data()),
                   segments_.size() * sizeof(Elf64_Phdr)});
  write_at(0, bytes_of_plain(Elf64_Ehdr{
                  .e_ident = {ELFMAG0, 'E', 'L', 'F', ELFCLASS64, ELFDATA2LSB, EV_CURRENT},
                  .e_type = ET_CORE,
                  .e_machine = EM_X86_64,
                  .e_version = EV_CURRENT,
                  .e_phoff = size_,
                  .e_ehsize = sizeof(Elf64_Ehdr),
                  .e_phentsize = sizeof(Elf64_Phdr),
                  .e_phnum = static_cast<Elf64_Half>(segments_.size())}));
  return error_;
}

}  // namespace plumbline::supervisor
