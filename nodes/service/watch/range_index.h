#pragma once

#include <cstdint>
#include <memory>

#include "nodes/base/bytes.h"
#include "nodes/base/key_range.h"

namespace plumbline::watch {

// Finds those of many ranges that contain a key: a treap by the beginnings of the ranges, whose
// nodes know which range below them ends last. With n ranges, of which m contain the key, a search
// costs O(m log n) on average.
class RangeIndex {
 public:
  // REQUIRES: no member is added twice.
  void add(const KeyRange& keys, std::uint64_t member);
  // REQUIRES: it was added with this range.
  void remove(const KeyRange& keys, std::uint64_t member);
  // Calls `visit` with each member whose range contains the key.
  template <class Visit>
  void find(BytesView key, const Visit& visit) const {
    find_in(root_.get(), key, visit);
  }

 private:
  struct Node;
  using Link = std::unique_ptr<Node>;

  // All keys that are not less than `begin`, and less than `end` if there is one.
  struct Node {
    Bytes begin;
    Bytes end;
    bool endless;
    std::uint64_t member;
    const Node* ends_last = nullptr;  // of this node and those below it
    Link left = {};
    Link right = {};

    bool ends_after(BytesView key) const { return endless || key < end; }
  };

  template <class Visit>
  static void find_in(const Node* node, BytesView key, const Visit& visit) {
    if (node == nullptr || !node->ends_last->ends_after(key)) return;
    find_in(node->left.get(), key, visit);
    if (key < node->begin) return;
    if (node->ends_after(key)) visit(node->member);
    find_in(node->right.get(), key, visit);
  }
  static Link node_of(const KeyRange& keys, std::uint64_t member);
  static void insert(Link& at, Link node);
  static void erase(Link& at, const Node& node);
  static void split(Link from, const Node& by, Link& less, Link& greater);
  static Link merge(Link less, Link greater);
  static void update(Node& node);

  Link root_;
};

}  // namespace plumbline::watch
