#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <utility>
#include <vector>

#include "nodes/etcd/snapshot/bolt_format.h"

namespace plumbline::etcd::bolt {

// Makes a file of bbolt from sorted records, leaves first, with one node for each level in memory.
//
// The head of the file is known last. To stream a file, write it twice: the head depends only on
// the sizes of the records.
class Writer {
 public:
  static constexpr std::uint32_t kPageBytes = 4096;
  // With nodes of one page, values of 2 KiB would leave half of the file empty.
  static constexpr std::size_t kNodeBytes = std::size_t{4} * kPageBytes;

  explicit Writer(std::size_t node_bytes = kNodeBytes) : node_bytes_(node_bytes) {}

  // REQUIRES: the keys of a bucket ascend, and are not empty.
  void add(Bytes key, Bytes value);
  // The records since the last call form a bucket. REQUIRES: the names ascend.
  void end_bucket(BytesView name);
  // Returns the head of the file, whose current meta page has the note.
  Bytes finish(BytesView note);

  // The next part of what follows the head.
  Bytes take_pages() { return std::exchange(output_, {}); }
  std::uint64_t file_bytes() const { return next_page_ * kPageBytes; }

 private:
  struct Element {
    Bytes key;
    Bytes value = {};
    std::uint64_t child = 0;  // in a branch
    bool is_bucket = false;

    std::size_t bytes() const { return kElementBytes + key.size() + value.size(); }
  };
  struct Node {
    std::vector<Element> elements;
    std::size_t bytes = sizeof(PageHeader);
  };
  static constexpr std::uint64_t kFreeListPage = 2;

  static Bytes encode(std::span<const Element> elements);
  std::uint64_t write_node(std::span<const Element> elements);
  void add_at(std::size_t level, Element element);
  void close_node(std::size_t level, std::size_t kept);

  std::size_t node_bytes_;
  std::vector<Node> levels_{1};  // the open node of each level, beginning with the leaf
  std::vector<Element> buckets_;
  std::uint64_t next_page_ = kFreeListPage + 1;
  Bytes output_;
};

}  // namespace plumbline::etcd::bolt
