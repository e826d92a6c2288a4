#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>

#include "nodes/etcd/mvcc/layout.h"

namespace plumbline::mvcc {

// All versions of a store without their values, in memory and in the order of their records.
//
// It is a B+ tree that copies a node on write. So a copy of the index costs one pointer, and
// another thread may read that copy. Each node knows how many of its versions are present and when
// it last changed, so a count or a walk over deleted keys passes whole subtrees.
class KeyIndex {
  struct Node;

 public:
  static constexpr Revision kNever{~std::uint64_t{0}};

  // The version of a put. A delete has no entry; it only ends one.
  struct Entry {
    bool is_shown_at(Revision at) const { return revision <= at && at < until; }
    Head head() const { return {{revision, sub}, {create_revision, version, lease}}; }

    std::uint32_t group_begin = 0;  // in its node
    std::uint32_t group_bytes = 0;
    std::uint32_t value_bytes = 0;
    std::uint32_t sub = 0;
    Revision revision;
    Revision until = kNever;  // of the next change of the key
    Revision create_revision;
    std::int64_t version = 0;
    LeaseId lease;
  };

  // What the write of one record means for the index.
  struct Edit {
    enum class Kind : std::uint8_t { kPut, kDelete, kErase };
    // Without a record, the version is erased.
    Edit(BytesView version_key, std::optional<BytesView> record);

    Kind kind;
    Bytes group;
    Entry entry;
  };

  // The versions of a span that one revision shows. It must not be used after an edit.
  class Walk {
   public:
    // The walk calls `may_go_on` for each leaf, and finds nothing in it after false.
    // REQUIRES: at < kNever, and the span has whole groups.
    Walk(const KeyIndex& index, Span groups, Revision at, std::function<bool()> may_go_on);

    bool next();
    // next() then finds the first key from this group on.
    void skip_to(Bytes group);
    // How often next() would still return true.
    std::uint64_t count() const;
    // REQUIRES: next() has returned true.
    BytesView group() const;
    const Entry& entry() const;

   private:
    Bytes rest() const;
    bool enter(const Node& node, BytesView from);
    bool find_in_leaf();
    std::uint64_t count(const Node& node, BytesView from, bool has_end) const;

    const Node* root_;
    Span groups_;
    Revision at_;
    std::function<bool()> may_go_on_;
    const Node* leaf_ = nullptr;  // null before the first key and after the last
    std::size_t place_ = 0;
    std::size_t end_ = 0;  // of the span in that leaf
  };

  KeyIndex();

  // REQUIRES: a put is the newest change of its key so far, or has its `until`.
  void apply(const Edit& edit);
  std::optional<Head> head_of(BytesView group) const;

  std::uint64_t bytes() const { return bytes_; }  // of memory, about
  std::uint64_t entries() const { return entries_; }
  // Of the newest revision.
  std::uint64_t keys() const;
  std::uint64_t value_bytes() const { return value_bytes_; }

 private:
  // These return the change of the number of present keys.
  int apply_below(std::shared_ptr<Node>& shared, const Edit& edit);
  int apply_to_leaf(Node& leaf, const Edit& edit);
  void split_child(Node& parent, std::size_t place);

  std::shared_ptr<Node> root_;
  std::uint64_t bytes_;
  std::uint64_t entries_ = 0;
  std::uint64_t value_bytes_ = 0;
};

}  // namespace plumbline::mvcc
