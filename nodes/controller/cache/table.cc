#include "nodes/controller/cache/table.h"

#include <algorithm>
#include <utility>

#include "nodes/base/assert.h"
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
  for (const Item& item : node->shown) {
    if (item.hash != hash) continue;
    __builtin_prefetch(item.text);
    if (item.change->key == key) return item.change.get();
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
  PLUMB_ASSERT(changes.size() == size_);
  std::sort(changes.begin(), changes.end(),
            [](const Change* a, const Change* b) { return a->key < b->key; });
  return changes;
}

void Table::split(Node& leaf, int shift) {
  PLUMB_ASSERT(!leaf.children);
  auto& children = unshare(leaf.children);
  for (const Item& item : *leaf.items) {
    Node& child = children[(item.hash >> shift) % kFanOut];
    unshare(child.items).push_back(item);
    child.shown = *child.items;
  }
  leaf.shown = {};
  leaf.items = nullptr;
}

Table::Node& Table::own_leaf(std::uint64_t hash) {
  Node* node = &root_;
  for (int shift = 0; shift < kHashBits; shift += kBitsPerLevel) {
    if (node->items && node->items->size() >= kLeafItemsMax) split(*node, shift);
    if (!node->children) break;
    node = &unshare(node->children)[(hash >> shift) % kFanOut];
  }
  node->shown = unshare(node->items);
  return *node;
}

void Table::put(Change change) {
  Item added{hash_bytes(change.key), nullptr, nullptr};
  added.change = std::make_shared<const Change>(std::move(change));
  if (added.change->value) added.text = added.change->value->text.data();
  Node& leaf = own_leaf(added.hash);
  for (Item& item : *leaf.items) {
    if (item.hash != added.hash || item.change->key != added.change->key) continue;
    item = std::move(added);
    return;
  }
  leaf.items->push_back(std::move(added));
  leaf.shown = *leaf.items;
  ++size_;
}

void Table::erase(std::string_view key) {
  const Change* const found = find(key);
  if (found == nullptr) return;
  Node& leaf = own_leaf(hash_bytes(key));
  const auto erased =
      std::erase_if(*leaf.items, [&](const Item& item) { return item.change.get() == found; });
  PLUMB_ASSERT(erased == 1);
  leaf.shown = *leaf.items;
  if (--size_ == 0) root_ = {};
}

}  // namespace plumbline::cache
