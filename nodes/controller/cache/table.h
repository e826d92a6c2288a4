#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <span>
#include <string_view>
#include <vector>

#include "nodes/controller/cache/change.h"

namespace plumbline::cache {

// One change for each key, in a hash trie. A copy takes constant time and shares all nodes; a table
// copies a shared node before it changes it. So other threads can read a copy without a lock, if
// only one thread copies, changes and destroys tables.
class Table {
 public:
  // nullptr if there is none. Valid until this table changes.
  const Change* find(std::string_view key) const;
  // In the order of keys.
  std::vector<const Change*> all() const;

  void put(Change change);
  void erase(std::string_view key);

 private:
  static constexpr int kBitsPerLevel = 5;
  static constexpr std::size_t kFanOut = std::size_t{1} << kBitsPerLevel;

  struct Item {
    std::uint64_t hash;
    const char* text;  // of its value, so that a reader can fetch both from memory at once
    std::shared_ptr<const Change> change;
  };
  // Has children, or items, or neither.
  struct Node {
    std::shared_ptr<std::array<Node, kFanOut>> children;
    std::span<const Item> shown;  // the items, without a further access to memory
    std::shared_ptr<std::vector<Item>> items;
  };

  static void split(Node& leaf, int shift);
  static void collect(const Node& node, std::vector<const Change*>& changes);
  // The leaf to which the hash belongs. It has items, which no other table shares.
  Node& own_leaf(std::uint64_t hash);

  Node root_;
  std::size_t size_ = 0;
};

}  // namespace plumbline::cache
