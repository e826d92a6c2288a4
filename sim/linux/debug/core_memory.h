#pragma once

#include <cstdint>

#include "sim/linux/debug/elf_core.h"
#include "sim/linux/debug/memory_map.h"

namespace plumbline::supervisor {

// Adds all memory that a debugger does not find in the files of `process`: first the tops of the
// stacks, and then the mappings by their sizes. Returns the number of bytes that did not fit.
std::uint64_t add_all_memory(const CoreProcess& process, const ProcessMemory& memory,
                             ElfCore& core);

}  // namespace plumbline::supervisor
