#include "sim/linux/debug/symbols/processor_queries.h"

#include <elfutils/libdw.h>
#include <gelf.h>

#include <cstdlib>
#include <memory>
#include <optional>

#include "sim/linux/debug/symbols/instructions.h"

namespace plumbline::symbols {
namespace {

constexpr int kEax = 0;
constexpr int kEcx = 1;

// Each row of an unwind table begins at an instruction.
std::optional<Dwarf_Addr> start_of_unwind_row(Dwarf_CFI* table, Dwarf_Addr address) {
  Dwarf_Frame* row = nullptr;
  if (table == nullptr || dwarf_cfi_addrframe(table, address, &row) != 0) return std::nullopt;
  Dwarf_Addr start = 0;
  dwarf_frame_info(row, &start, nullptr, nullptr);
  std::free(row);
  return start;
}

void search_section(std::string_view code, const GElf_Shdr& section, Dwarf_CFI* table,
                    std::string_view bytes, std::vector<ProcessorQuery>& found) {
  const auto is_instruction = [&](std::size_t place) {
    const std::optional<Dwarf_Addr> start = start_of_unwind_row(table, section.sh_addr + place);
    return start ? is_instruction_after(code, *start - section.sh_addr, place)
                 : looks_like_instruction(code, place, bytes == kCpuid ? kEax : kEcx);
  };
  // The last byte is much rarer in code than the first one.
  for (std::size_t last = bytes.size() - 1; (last = code.find(bytes.back(), last)) != code.npos;) {
    const std::size_t place = ++last - bytes.size();
    if (code.substr(place).starts_with(bytes) && is_instruction(place))
      found.push_back({section.sh_offset + place, bytes});
  }
}

}  // namespace

std::vector<ProcessorQuery> find_processor_queries(int file) {
  elf_version(EV_CURRENT);
  const std::unique_ptr<Elf, int (*)(Elf*)> elf(elf_begin(file, ELF_C_READ_MMAP, nullptr), elf_end);
  if (GElf_Ehdr header; !gelf_getehdr(elf.get(), &header) || header.e_machine != EM_X86_64)
    return {};
  const std::unique_ptr<Dwarf_CFI, int (*)(Dwarf_CFI*)> table(dwarf_getcfi_elf(elf.get()),
                                                              dwarf_cfi_end);
  std::vector<ProcessorQuery> found;
  for (const std::string_view bytes : {kCpuid, kXgetbv}) {
    for (Elf_Scn* next = nullptr; (next = elf_nextscn(elf.get(), next)) != nullptr;) {
      GElf_Shdr section;
      if (!gelf_getshdr(next, &section) || (section.sh_flags & SHF_EXECINSTR) == 0) continue;
      const Elf_Data* const data = elf_rawdata(next, nullptr);
      if (data == nullptr || data->d_buf == nullptr) continue;
      search_section({static_cast<const char*>(data->d_buf), data->d_size}, section, table.get(),
                     bytes, found);
    }
    if (found.empty()) break;  // only cpuid can tell a program that xgetbv exists
  }
  return found;
}

}  // namespace plumbline::symbols
