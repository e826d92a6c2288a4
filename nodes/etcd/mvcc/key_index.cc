// Invariants
//  1. Only the root may be empty. Nodes are not merged, but their memory follows their size.
//  2. The next version of a key belongs into the leaf that has its present one.

#include "nodes/etcd/mvcc/key_index.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "nodes/base/marks.h"

namespace plumbline::mvcc {
namespace {

constexpr std::size_t kEntriesPerNode = 40;
constexpr std::size_t kGroupBytesPerNode = 16 << 10;
constexpr std::size_t kEntriesToSplitMin = 4;
constexpr std::size_t kSpareEntries = 4;
constexpr std::uint32_t kLastSub = ~std::uint32_t{0};

template <class T>
auto iterator_at(std::vector<T>& all, std::size_t place) {
  return all.begin() + static_cast<std::ptrdiff_t>(place);
}

}  // namespace

struct KeyIndex::Node {
  bool is_leaf() const { return children.empty(); }
  BytesView group_of(const Entry& entry) const {
    return {groups.data() + entry.group_begin, entry.group_bytes};
  }
  bool has_group_at(std::size_t place, BytesView group) const {
    return place < entries.size() && group_of(entries[place]) == group;
  }
  bool has_head_at(std::size_t place, BytesView group) const {
    return has_group_at(place, group) && entries[place].until == kNever;
  }
  bool is_empty_at(Revision at) const { return at < oldest || (changed <= at && present == 0); }
  bool is_full() const {
    return entries.size() >= kEntriesToSplitMin &&
           (entries.size() > kEntriesPerNode || groups.size() > kGroupBytesPerNode ||
            marks::unusual("mvcc.small_index_node"));
  }
  // The allocator rounds up by about an eighth.
  std::uint64_t bytes() const {
    const std::size_t of_entries = (entries.size() + kSpareEntries) * sizeof(Entry);
    return (sizeof(Node) + of_entries + groups.size()) / 8 * 9;
  }

  // A search in a node that is not cached would otherwise wait for ten loads, one after the other.
  void prefetch() const {
    constexpr std::size_t kLineBytes = 64;
    constexpr std::size_t kGroupBytesMax = 2048;
    for (const Entry& entry : entries) __builtin_prefetch(&entry);
    for (std::size_t at = 0; at < std::min(groups.size(), kGroupBytesMax); at += kLineBytes)
      __builtin_prefetch(&groups[at]);
    for (std::size_t i = 0; i < children.size(); i += kLineBytes / sizeof(children[0]))
      __builtin_prefetch(&children[i]);
  }

  // In a leaf, the first entry that is not before this version. Otherwise the child for it.
  std::size_t find(BytesView group, Position at = {kNever, kLastSub}) const {
    const auto is_before = [&](const Entry& entry) {
      const int order = group_of(entry).compare(group);
      if (order != 0) return order < 0;
      const Position own{entry.revision, entry.sub};
      return is_leaf() ? own > at : own >= at;
    };
    const auto first = entries.begin() + (is_leaf() ? 0 : 1);
    return static_cast<std::size_t>(std::partition_point(first, entries.end(), is_before) - first);
  }

  void insert(std::size_t place, BytesView group, Entry entry) {
    entry.group_bytes = static_cast<std::uint32_t>(group.size());
    if (has_group_at(place, group)) {
      entry.group_begin = entries[place].group_begin;
    } else if (place > 0 && has_group_at(place - 1, group)) {
      entry.group_begin = entries[place - 1].group_begin;
    } else {
      entry.group_begin = static_cast<std::uint32_t>(groups.size());
      const std::size_t needed = groups.size() + group.size();
      if (needed > groups.capacity()) groups.reserve(needed + needed / 4);
      groups.insert(groups.end(), group.begin(), group.end());
    }
    if (entries.size() == entries.capacity()) entries.reserve(entries.size() + kSpareEntries);
    entries.insert(iterator_at(entries, place), entry);
  }

  void remove(std::size_t place) {
    const Entry gone = entries[place];
    entries.erase(iterator_at(entries, place));
    if (entries.capacity() > entries.size() + 2 * kSpareEntries) entries.shrink_to_fit();
    if (std::ranges::count(entries, gone.group_begin, &Entry::group_begin) > 0) return;
    groups.erase(iterator_at(groups, gone.group_begin),
                 iterator_at(groups, gone.group_begin + gone.group_bytes));
    if (groups.capacity() > groups.size() / 2 * 3) groups.shrink_to_fit();
    for (Entry& entry : entries) {
      if (entry.group_begin > gone.group_begin) entry.group_begin -= gone.group_bytes;
    }
  }

  void cover(Revision first, Revision last) {
    oldest = std::min(oldest, first);
    changed = std::max(changed, last == kNever ? first : last);
  }
  void adopt(const std::shared_ptr<Node>& child) {
    children.push_back(child);
    present += child->present;
    cover(child->oldest, child->changed);
  }

  std::shared_ptr<Node> copy_part(std::size_t begin, std::size_t end) const {
    auto part = std::make_shared<Node>();
    part->entries.reserve(end - begin + kSpareEntries);
    for (std::size_t i = begin; i < end; ++i) {
      part->insert(i - begin, group_of(entries[i]), entries[i]);
      if (is_leaf()) {
        part->present += entries[i].until == kNever ? 1 : 0;
        part->cover(entries[i].revision, entries[i].until);
      } else {
        part->adopt(children[i]);
      }
    }
    return part;
  }

  // In an inner node, each entry but the first is the lower bound of its child.
  std::vector<Entry> entries;
  std::vector<char> groups;  // neighbours with the same key share one
  std::vector<std::shared_ptr<Node>> children;
  // Of the subtree. No version began before `oldest`, and none began or ended after `changed`.
  std::uint64_t present = 0;
  Revision oldest = kNever;
  Revision changed;
};

KeyIndex::Edit::Edit(BytesView version_key, std::optional<BytesView> record)
    : kind(record ? Kind::kDelete : Kind::kErase), group(group_of(version_key)) {
  const Position at = position_of(version_key);
  entry.revision = at.revision;
  entry.sub = at.sub;
  const std::optional<Version> version = decode_version(record.value_or(BytesView()));
  if (!version) return;
  kind = Kind::kPut;
  entry.value_bytes = static_cast<std::uint32_t>(version->value.size());
  entry.create_revision = version->create_revision;
  entry.version = version->version;
  entry.lease = version->lease;
}

KeyIndex::KeyIndex() : root_(std::make_shared<Node>()), bytes_(root_->bytes()) {}

std::uint64_t KeyIndex::keys() const { return root_->present; }

std::optional<Head> KeyIndex::head_of(BytesView group) const {
  const Node* node = root_.get();
  while (!node->is_leaf()) {
    node = node->children[node->find(group)].get();
    node->prefetch();
  }
  const std::size_t place = node->find(group);
  if (!node->has_head_at(place, group)) return std::nullopt;
  return node->entries[place].head();
}

void KeyIndex::apply(const Edit& edit) {
  apply_below(root_, edit);
  if (root_->is_full()) {
    auto parent = std::make_shared<Node>();
    parent->insert(0, kVersionRecords, {});
    parent->adopt(root_);
    split_child(*parent, 0);
    bytes_ += parent->bytes();
    root_ = std::move(parent);
  }
  while (root_->children.size() == 1) {
    bytes_ -= root_->bytes();
    root_ = std::shared_ptr(root_->children.front());
  }
}

int KeyIndex::apply_below(std::shared_ptr<Node>& shared, const Edit& edit) {
  if (shared.use_count() > 1) shared = std::make_shared<Node>(*shared);
  Node& node = *shared;
  bytes_ -= node.bytes();
  int added = 0;
  if (node.is_leaf()) {
    added = apply_to_leaf(node, edit);
  } else {
    const std::size_t place = node.find(edit.group, {edit.entry.revision, edit.entry.sub});
    added = apply_below(node.children[place], edit);
    if (const Node& child = *node.children[place]; child.entries.empty()) {
      bytes_ -= child.bytes();
      node.children.erase(iterator_at(node.children, place));
      node.remove(place);
    } else if (child.is_full()) {
      split_child(node, place);
    }
  }
  node.present += added;
  if (edit.kind != Edit::Kind::kErase) node.cover(edit.entry.revision, edit.entry.until);
  bytes_ += node.bytes();
  return added;
}

int KeyIndex::apply_to_leaf(Node& leaf, const Edit& edit) {
  const Position at{edit.entry.revision, edit.entry.sub};
  const std::size_t place = leaf.find(edit.group, at);
  if (edit.kind == Edit::Kind::kErase) {
    // A store never erases a present version.
    if (leaf.has_group_at(place, edit.group) && leaf.entries[place].head().position == at) {
      leaf.remove(place);
      --entries_;
    }
    return 0;
  }
  int added = 0;
  if (leaf.has_head_at(place, edit.group)) {
    leaf.entries[place].until = at.revision;
    value_bytes_ -= leaf.entries[place].value_bytes;
    added = -1;
  }
  if (edit.kind == Edit::Kind::kDelete) return added;
  leaf.insert(place, edit.group, edit.entry);
  ++entries_;
  if (edit.entry.until != kNever) return added;
  value_bytes_ += edit.entry.value_bytes;
  return added + 1;
}

void KeyIndex::split_child(Node& parent, std::size_t place) {
  const std::shared_ptr<Node> whole = parent.children[place];
  const std::size_t half = whole->entries.size() / 2;
  Entry bound = whole->entries[half];
  const BytesView group = whole->group_of(bound);
  if (whole->is_leaf() && !whole->has_group_at(half - 1, group))
    bound = {.sub = kLastSub, .revision = kNever};  // invariant 2
  parent.insert(place + 1, group, bound);
  parent.children[place] = whole->copy_part(half, whole->entries.size());
  parent.children.insert(iterator_at(parent.children, place), whole->copy_part(0, half));
  bytes_ += parent.children[place]->bytes() + parent.children[place + 1]->bytes() - whole->bytes();
}

KeyIndex::Walk::Walk(const KeyIndex& index, Span groups, Revision at,
                     std::function<bool()> may_go_on)
    : root_(index.root_.get()),
      groups_(std::move(groups)),
      at_(at),
      may_go_on_(std::move(may_go_on)) {}

BytesView KeyIndex::Walk::group() const { return leaf_->group_of(entry()); }

const KeyIndex::Entry& KeyIndex::Walk::entry() const { return leaf_->entries[place_]; }

void KeyIndex::Walk::skip_to(Bytes group) {
  leaf_ = nullptr;
  groups_.begin = std::move(group);
}

// Where the groups begin that the walk has not passed.
Bytes KeyIndex::Walk::rest() const {
  if (leaf_ == nullptr) return groups_.begin;
  Bytes after(group());
  after.back() = '\x01';
  return after;
}

bool KeyIndex::Walk::next() {
  if (leaf_ != nullptr) {
    const std::size_t last = place_++;
    if (find_in_leaf()) return true;
    place_ = last;
    skip_to(rest());
  }
  if (groups_.begin < groups_.end && enter(*root_, groups_.begin)) return true;
  skip_to(groups_.end);
  return false;
}

bool KeyIndex::Walk::find_in_leaf() {
  while (place_ < end_ && !entry().is_shown_at(at_)) ++place_;
  return place_ < end_;
}

// Here and in count(), `from` is empty if the span begins before the node.
bool KeyIndex::Walk::enter(const Node& node, BytesView from) {
  if (node.is_empty_at(at_)) return false;
  const std::size_t first = from.empty() ? 0 : node.find(from, {at_, kLastSub});
  if (node.is_leaf()) {
    leaf_ = &node;
    place_ = first;
    end_ = node.find(groups_.end);
    return may_go_on_() && find_in_leaf();
  }
  if (enter(*node.children[first], from)) return true;
  for (std::size_t i = first + 1; i < node.entries.size(); ++i) {
    if (node.group_of(node.entries[i]) >= groups_.end) break;
    if (enter(*node.children[i], {})) return true;
  }
  return false;
}

std::uint64_t KeyIndex::Walk::count() const { return count(*root_, rest(), true); }

std::uint64_t KeyIndex::Walk::count(const Node& node, BytesView from, bool has_end) const {
  if (node.is_empty_at(at_)) return 0;
  if (from.empty() && !has_end && node.changed <= at_) return node.present;
  if (!may_go_on_()) return 0;
  const std::size_t first = from.empty() ? 0 : node.find(from);
  const std::size_t last = has_end ? node.find(groups_.end) : node.entries.size();
  std::uint64_t keys = 0;
  if (node.is_leaf()) {
    for (std::size_t i = first; i < last; ++i) keys += node.entries[i].is_shown_at(at_) ? 1 : 0;
  }
  for (std::size_t i = first; i <= last && i < node.children.size(); ++i)
    keys += count(*node.children[i], i == first ? from : BytesView(), i == last);
  return keys;
}

}  // namespace plumbline::mvcc
