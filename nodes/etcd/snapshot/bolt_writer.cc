#include "nodes/etcd/snapshot/bolt_writer.h"

#include "nodes/base/little_endian.h"

namespace plumbline::etcd::bolt {

Bytes Writer::encode(std::span<const Element> elements) {
  const bool is_leaf = elements.empty() || elements.front().child == 0;
  Bytes node;
  append_number(node, PageHeader{.kind = is_leaf ? PageKind::kLeaf : PageKind::kBranch,
                                 .elements = static_cast<std::uint16_t>(elements.size())});
  std::size_t data = node.size() + elements.size() * kElementBytes;
  for (const Element& one : elements) {
    const auto offset = static_cast<std::uint32_t>(data - node.size());
    const auto key_bytes = static_cast<std::uint32_t>(one.key.size());
    if (is_leaf) {
      append_number(node, LeafElement{one.is_bucket ? 1U : 0U, offset, key_bytes,
                                      static_cast<std::uint32_t>(one.value.size())});
    } else {
      append_number(node, BranchElement{offset, key_bytes, one.child});
    }
    data += one.key.size() + one.value.size();
  }
  node.reserve(data);
  for (const Element& one : elements) node.append(one.key).append(one.value);
  return node;
}

// Returns the number of its first page.
std::uint64_t Writer::write_node(std::span<const Element> elements) {
  Bytes node = encode(elements);
  const std::size_t pages = (node.size() + kPageBytes - 1) / kPageBytes;
  auto header = number_at<PageHeader>(node, 0);
  header.number = std::exchange(next_page_, next_page_ + pages);
  header.further_pages = static_cast<std::uint32_t>(pages - 1);
  store(node.data(), header);
  output_.append(node).append(pages * kPageBytes - node.size(), '\0');
  return header.number;
}

// The last `kept` elements begin the next node.
void Writer::close_node(std::size_t level, std::size_t kept) {
  std::vector<Element> all = std::exchange(levels_[level], {}).elements;
  const std::uint64_t page = write_node(std::span(all).first(all.size() - kept));
  add_at(level + 1, {.key = all.front().key, .child = page});
  for (Element& one : std::span(all).last(kept)) add_at(level, std::move(one));
}

void Writer::add_at(std::size_t level, Element element) {
  if (level == levels_.size()) levels_.emplace_back();
  // bbolt fails when it deletes below a branch with one child. So a full branch keeps at least two,
  // and passes one on to the branch that the new element begins.
  const std::size_t kept = level == 0 ? 0 : 1;
  const Node& open = levels_[level];
  if (open.bytes + element.bytes() > node_bytes_ && open.elements.size() > 2 * kept)
    close_node(level, kept);
  levels_[level].bytes += element.bytes();
  levels_[level].elements.push_back(std::move(element));
}

void Writer::add(Bytes key, Bytes value) { add_at(0, {std::move(key), std::move(value)}); }

void Writer::end_bucket(BytesView name) {
  for (std::size_t level = 0; level + 1 < levels_.size(); ++level) close_node(level, 0);
  const Node& root = levels_.back();
  const bool is_inline = levels_.size() == 1 && root.bytes <= kPageBytes / 4;
  Bytes value;
  append_number(value, BucketHeader{.root = is_inline ? 0 : write_node(root.elements)});
  if (is_inline) value += encode(root.elements);
  buckets_.push_back({.key = Bytes(name), .value = std::move(value), .is_bucket = true});
  levels_.assign(1, {});
}

Bytes Writer::finish(BytesView note) {
  Meta meta{
      .page_bytes = kPageBytes, .buckets = {write_node(buckets_)}, .free_list = kFreeListPage};
  meta.pages = next_page_;
  Bytes head;
  for (const std::uint64_t page : {0, 1}) {
    meta.transaction = 2 - page;  // bbolt stores an even transaction in page 0
    meta.checksum = checksum_of(meta);
    append_number(head, PageHeader{page, PageKind::kMeta});
    append_number(head, meta);
    if (page == 0) head += note;
    head.resize((page + 1) * kPageBytes);
  }
  append_number(head, PageHeader{kFreeListPage, PageKind::kFreeList});
  head.resize((kFreeListPage + 1) * kPageBytes);
  return head;
}

}  // namespace plumbline::etcd::bolt
