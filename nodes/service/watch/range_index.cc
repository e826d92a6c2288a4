#include "nodes/service/watch/range_index.h"

#include <tuple>
#include <utility>

#include "nodes/base/assert.h"
#include "nodes/base/hash.h"

namespace plumbline::watch {

void RangeIndex::add(const KeyRange& keys, std::uint64_t member) {
  insert(root_, node_of(keys, member));
}

void RangeIndex::remove(const KeyRange& keys, std::uint64_t member) {
  erase(root_, *node_of(keys, member));
}

RangeIndex::Link RangeIndex::node_of(const KeyRange& keys, std::uint64_t member) {
  // The first key after a single one is that key with a zero byte.
  Bytes end = keys.single() ? keys.key + '\0' : keys.end;
  Link node(new Node{keys.key, std::move(end), keys.endless(), member});
  update(*node);
  return node;
}

namespace {

template <class Node>
bool is_less(const Node& a, const Node& b) {
  return std::tie(a.begin, a.member) < std::tie(b.begin, b.member);
}

// Nodes with a higher priority are above the others. It looks random, so the tree is balanced.
template <class Node>
bool is_above(const Node& a, const Node& b) {
  return std::pair(mix(a.member), a.member) > std::pair(mix(b.member), b.member);
}

}  // namespace

void RangeIndex::insert(Link& at, Link node) {
  if (at == nullptr || is_above(*node, *at)) {
    const Node& by = *node;
    split(std::move(at), by, node->left, node->right);
    at = std::move(node);
  } else {
    Link& below = is_less(*node, *at) ? at->left : at->right;
    insert(below, std::move(node));
  }
  update(*at);
}

void RangeIndex::erase(Link& at, const Node& node) {
  PLUMB_ASSERT(at != nullptr);
  if (at->member == node.member) {
    at = merge(std::move(at->left), std::move(at->right));
    return;
  }
  erase(is_less(node, *at) ? at->left : at->right, node);
  update(*at);
}

void RangeIndex::split(Link from, const Node& by, Link& less, Link& greater) {
  if (from == nullptr) return;
  if (is_less(*from, by)) {
    split(std::move(from->right), by, from->right, greater);
    update(*from);
    less = std::move(from);
  } else {
    split(std::move(from->left), by, less, from->left);
    update(*from);
    greater = std::move(from);
  }
}

RangeIndex::Link RangeIndex::merge(Link less, Link greater) {
  if (less == nullptr) return greater;
  if (greater == nullptr) return less;
  Link top = std::move(is_above(*less, *greater) ? less : greater);
  if (less == nullptr) {
    top->right = merge(std::move(top->right), std::move(greater));
  } else {
    top->left = merge(std::move(less), std::move(top->left));
  }
  update(*top);
  return top;
}

void RangeIndex::update(Node& node) {
  node.ends_last = &node;
  for (const Node* below : {node.left.get(), node.right.get()}) {
    if (below == nullptr || node.ends_last->endless) continue;
    if (below->ends_last->ends_after(node.ends_last->end)) node.ends_last = below->ends_last;
  }
}

}  // namespace plumbline::watch
