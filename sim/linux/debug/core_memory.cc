#include "sim/linux/debug/core_memory.h"

#include <algorithm>
#include <set>
#include <tuple>
#include <vector>

#include "sim/linux/threads/vdso.h"

namespace plumbline::supervisor {
namespace {

// The stack of a goroutine or a fiber lies somewhere in a large heap.
constexpr std::uint64_t kTopOfStackBytes = 64 << 10;
// Linux joins a large mapping with its neighbours, such as the variables of a library or a thread.
constexpr std::uint64_t kEdgeBytes = 256 << 10;
// Reading a page of shared memory or of a file allocates it, even if no process has used it.
constexpr std::uint64_t kWholeBytesMax = std::uint64_t{1} << 30;
// The search for used pages would take too long, as in the shadow memory of a sanitizer.
constexpr std::uint64_t kSearchedBytesMax = std::uint64_t{256} << 30;

struct MemoryPiece {
  Mapping range;  // its sizes are those of the whole mapping
  bool is_in_files;
  bool is_top_of_stack = false;

  std::uint64_t size() const { return range.end - range.start; }
  bool is_whole() const { return range.has_file() && size() <= kWholeBytesMax; }
  auto rank() const {
    return std::tuple(!is_top_of_stack, is_whole() ? size() : std::min(size(), range.used_bytes),
                      range.start);
  }
};

// What a core needs of a mapping, which may be nothing.
MemoryPiece piece_for_core(Mapping mapping, const std::set<std::uint64_t>& starts_of_files) {
  const bool is_in_files = starts_of_files.contains(mapping.start);
  const bool is_of_kernel = mapping.name.starts_with("[v");  // vdso, vvar, vsyscall
  const bool is_unused =
      mapping.used_bytes == 0 && !mapping.has_right('r') && !mapping.has_right('w');
  const bool is_hidden = mapping.flags.contains(" dd");  // by MADV_DONTDUMP
  if (is_of_kernel || is_unused || is_hidden) {
    mapping.end = mapping.start;
  } else if (is_in_files && mapping.own_bytes == 0) {
    // The first page of an executable has its build id.
    mapping.end = mapping.start + (mapping.offset == 0 ? kPageBytes : 0);
  }
  return {mapping, is_in_files};
}

std::vector<MemoryPiece> list_pieces(const CoreProcess& process, const ProcessMemory& memory) {
  std::set<std::uint64_t> starts_of_files;
  for (const Mapping& file : process.files) starts_of_files.insert(file.start);
  std::set<std::uint64_t> tops;
  for (const CoreThread& thread : process.threads) tops.insert(thread.registers.rsp);
  std::vector<MemoryPiece> pieces;
  for (const Mapping& mapping : memory.mappings()) {
    MemoryPiece rest = piece_for_core(mapping, starts_of_files);
    const auto split_off = [&](std::uint64_t end, bool is_top) {
      MemoryPiece first = rest;
      first.is_top_of_stack = is_top;
      first.range.end = rest.range.start = std::clamp(end, rest.range.start, rest.range.end);
      if (first.size() > 0) pieces.push_back(first);
    };
    const bool is_large = mapping.used_bytes > 2 * kEdgeBytes;
    if (is_large) split_off(mapping.start + kEdgeBytes, false);
    for (auto top = tops.lower_bound(mapping.start); top != tops.lower_bound(mapping.end); ++top) {
      const std::uint64_t page = *top / kPageBytes * kPageBytes;
      split_off(page - kPageBytes, false);  // a function may use bytes below the pointer
      split_off(page + kTopOfStackBytes, true);
    }
    if (is_large) split_off(mapping.end - kEdgeBytes, false);
    split_off(mapping.end, false);
  }
  std::ranges::sort(pieces, {}, &MemoryPiece::rank);
  return pieces;
}

std::vector<std::uint64_t> pages_of_piece(const MemoryPiece& piece, const ProcessMemory& memory) {
  std::vector<std::uint64_t> pages;
  if (!piece.is_whole())
    return piece.range.used_bytes == 0 ? pages
                                       : memory.used_pages(piece.range.start, piece.range.end);
  for (std::uint64_t at = piece.range.start; at < piece.range.end; at += kPageBytes)
    pages.push_back(at);
  return pages;
}

}  // namespace

std::uint64_t add_all_memory(const CoreProcess& process, const ProcessMemory& memory,
                             ElfCore& core) {
  std::uint64_t left_out = 0;
  for (const MemoryPiece& piece : list_pieces(process, memory)) {
    if (piece.size() > kSearchedBytesMax) {
      left_out += piece.range.used_bytes;
      continue;
    }
    const std::vector<std::uint64_t> pages = pages_of_piece(piece, memory);
    const std::uint64_t end = core.add_memory(piece.range, pages, memory, piece.is_in_files);
    left_out += (pages.end() - std::ranges::lower_bound(pages, end)) * kPageBytes;
  }
  return left_out;
}

}  // namespace plumbline::supervisor
