#include "sim/tripwire/allocators.h"

#include <dlfcn.h>
#include <link.h>
#include <unwind.h>

#include <algorithm>
#include <cstdint>
#include <span>
#include <vector>

#include "sim/simulated_code.h"

namespace plumbline::sim {
namespace {

struct CodeSegment {
  const char* library;
  std::uintptr_t start;
  std::uintptr_t size;

  bool has(std::uintptr_t address) const { return address - start < size; }
  bool defines(const char* function) const {
    void* const handle = ::dlopen(library, RTLD_LAZY | RTLD_NOLOAD);
    if (handle == nullptr) return false;
    const bool is_own = has(reinterpret_cast<std::uintptr_t>(::dlsym(handle, function)));
    ::dlclose(handle);
    return is_own;
  }
};

std::vector<CodeSegment> find_allocators() {
  std::vector<CodeSegment> segments;
  const auto add = [](dl_phdr_info* library, std::size_t, void* all) {
    for (const auto& header : std::span(library->dlpi_phdr, library->dlpi_phnum)) {
      if (header.p_type != PT_LOAD || (header.p_flags & PF_X) == 0 || *library->dlpi_name == 0)
        continue;
      static_cast<std::vector<CodeSegment>*>(all)->push_back(
          {library->dlpi_name, library->dlpi_addr + header.p_vaddr, header.p_memsz});
    }
    return 0;
  };
  ::dl_iterate_phdr(add, &segments);
  // Each stack begins in libc.
  std::erase_if(segments, [](const CodeSegment& one) {
    return !one.defines("malloc") || one.defines("__libc_start_main");
  });
  return segments;
}

// No simulation runs before main(). There may be several, if a profiler wraps the allocator.
const std::vector<CodeSegment> kAllocators = find_allocators();

bool has_allocator_at(std::uintptr_t address) {
  return std::ranges::any_of(kAllocators,
                             [address](const CodeSegment& one) { return one.has(address); });
}

}  // namespace

bool is_in_allocator(const void* address) {
  return has_allocator_at(reinterpret_cast<std::uintptr_t>(address));
}

bool has_allocator_on_stack() {
  const OutsideScope outside;
  bool is_found = false;
  const auto look = [](_Unwind_Context* frame, void* found) {
    if (!has_allocator_at(::_Unwind_GetIP(frame))) return _URC_NO_REASON;
    *static_cast<bool*>(found) = true;
    return _URC_END_OF_STACK;
  };
  ::_Unwind_Backtrace(look, &is_found);
  return is_found;
}

}  // namespace plumbline::sim
