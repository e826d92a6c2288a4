#include "nodes/cache/table.h"

#include <algorithm>
#include <utility>

#include "nodes/base/hash.h"

namespace plumbline::cache {
namespace {

constexpr std::size_t kLeafItemsMax = 20;
constexpr int kHashBits = 64;

template <class Part>
Part& unshare(std::shared_ptr<Part>& part) {
  if (part == nullptr) {
    part = std::make_shared<Part>();
  } else if (part.use_count() > 1) {
    part = std::make_shared<Part>(*part);
  }
  return *part;
}

}  // namespace

const Change* Table::find(std::string_view key) const {
  if (size_ == 0) return nullptr;
  const std::uint64_t hash = hash_bytes(key);
  const Node* node = &root_;
  for (std::uint64_t rest = hash; node->children; rest >>= kBitsPerLevel) {
    node = &(*node->children)[rest % kFanOut];
  }
  if (!node->items) return nullptr;
  for (const Item& item : *node->items) {
    if (item.hash == hash && item.change->key == key) return item.change.get();
  }
  return nullptr;
}

void Table::collect(const Node& node, std::vector<const Change*>& changes) {
  if (node.children) {
    for (const Node& child : *node.children) collect(child, changes);
  } else if (node.items) {
    for (const Item& item : *node.items) changes.push_back(item.change.get());
  }
}

std::vector<const Change*> Table::all() const {
  std::vector<const Change*> changes;
  changes.reserve(size_);
  collect(root_, changes);
  std::sort(changes.begin(), changes.end(),
            [](const Change* a, const Change* b) { return a->key < b->key; });
  return changes;
}

void Table::split(Node& leaf, int shift) {
  auto& children = unshare(leaf.children);
  for (const Item& item : *leaf.items) {
    unshare(children[(item.hash >> shift) % kFanOut].items).push_back(item);
  }
  leaf.items = nullptr;
}

std::vector<Table::Item>& Table::own_items(std::uint64_t hash) {
  Node* node = &root_;
  for (int shift = 0; shift < kHashBits; shift += kBitsPerLevel) {
    if (node->items && node->items->size() >= kLeafItemsMax) split(*node, shift);
    if (!node->children) break;
    node = &unshare(node->children)[(hash >> shift) % kFanOut];
  }
  return unshare(node->items);
}

void Table::put(Change change) {
  Item added{hash_bytes(change.key), nullptr};
  added.change = std::make_shared<const Change>(std::move(change));
  std::vector<Item>& items = own_items(added.hash);
  for (Item& item : items) {
    if (item.hash != added.hash || item.change->key != added.change->key) continue;
    item = std::move(added);
    return;
  }
  items.push_back(std::move(added));
  ++size_;
}

void Table::erase(std::string_view key) {
  const Change* const found = find(key);
  if (found == nullptr) return;
  std::erase_if(own_items(hash_bytes(key)),
                [&](const Item& item) { return item.change.get() == found; });
  if (--size_ == 0) root_ = {};
}

}  // namespace plumbline::cache
