#pragma once

#include <cstddef>
#include <cstdint>

#include "nodes/base/bytes.h"

// The file of bbolt, etcd's B+tree, as it is on little-endian machines. See FORMAT.md.
namespace plumbline::etcd::bolt {

enum class PageKind : std::uint16_t { kBranch = 1, kLeaf = 2, kMeta = 4, kFreeList = 16 };

struct PageHeader {
  std::uint64_t number = 0;
  PageKind kind = PageKind::kLeaf;
  std::uint16_t elements = 0;
  std::uint32_t further_pages = 0;
};

// In both kinds of element, `offset` leads from the element to its key. A value follows its key.
struct BranchElement {
  std::uint32_t offset = 0;
  std::uint32_t key_bytes = 0;
  std::uint64_t child = 0;
};
struct LeafElement {
  std::uint32_t is_bucket = 0;
  std::uint32_t offset = 0;
  std::uint32_t key_bytes = 0;
  std::uint32_t value_bytes = 0;
};
inline constexpr std::size_t kElementBytes = 16;

struct BucketHeader {
  std::uint64_t root = 0;  // zero: the only leaf follows this header
  std::uint64_t sequence = 0;
};

// Follows the headers of pages 0 and 1. The one with the later transaction counts.
struct Meta {
  std::uint32_t magic = 0xED0CDAED;
  std::uint32_t version = 2;
  std::uint32_t page_bytes = 0;
  std::uint32_t flags = 0;
  BucketHeader buckets = {};
  std::uint64_t free_list = 0;
  std::uint64_t pages = 0;
  std::uint64_t transaction = 0;
  std::uint64_t checksum = 0;
};
// bbolt never reads the rest of a meta page, and fills it with zeros when it writes one.
inline constexpr std::size_t kNoteOffset = sizeof(PageHeader) + sizeof(Meta);

static_assert(sizeof(PageHeader) == 16 && sizeof(Meta) == 64 &&
              sizeof(BranchElement) == kElementBytes && sizeof(LeafElement) == kElementBytes);

// FNV-1a.
inline std::uint64_t checksum_of(const Meta& meta) {
  std::uint64_t hash = 0xcbf29ce484222325;
  for (const char byte : BytesView(reinterpret_cast<const char*>(&meta), offsetof(Meta, checksum)))
    hash = (hash ^ static_cast<unsigned char>(byte)) * 0x100000001b3;
  return hash;
}

}  // namespace plumbline::etcd::bolt
