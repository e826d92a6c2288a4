#include "nodes/etcd/snapshot/bolt_reader.h"

#include <algorithm>
#include <bit>
#include <utility>

#include "nodes/base/little_endian.h"
#include "nodes/fiber/fiber.h"

namespace plumbline::etcd::bolt {
namespace {

// The fan-out of etcd's trees is about 100.
constexpr int kTreeDepthMax = 40;
constexpr std::size_t kBucketsMax = 256;
constexpr std::uint32_t kPageBytesMin = 512;
constexpr std::uint32_t kPageBytesMax = 64 << 10;
constexpr std::uint64_t kRecordBytesMax = 64 << 20;

Result<Bytes> read_exactly(machine::Snapshot& file, std::uint64_t offset, std::uint64_t size) {
  if (offset > file.bytes() || size > file.bytes() - offset) return damaged("it ends too early");
  Bytes bytes;
  while (bytes.size() < size) {
    Result<Bytes> piece = file.read(Yield::never(), offset + bytes.size(), size - bytes.size());
    if (!piece || piece->size() == size) return piece;
    bytes += *piece;
  }
  return bytes;
}

Result<Meta> meta_at(machine::Snapshot& file, std::uint64_t offset) {
  const Result<Bytes> bytes = read_exactly(file, offset + sizeof(PageHeader), sizeof(Meta));
  if (!bytes) return bytes.error();
  const auto meta = number_at<Meta>(*bytes, 0);
  const bool is_valid = meta.magic == Meta().magic && meta.version == Meta().version &&
                        meta.checksum == checksum_of(meta) &&
                        std::has_single_bit(meta.page_bytes) && meta.page_bytes >= kPageBytesMin &&
                        meta.page_bytes <= kPageBytesMax;
  if (is_valid) return meta;
  return damaged("the meta page at byte " + std::to_string(offset) + " is invalid");
}

}  // namespace

Error damaged(const std::string& what) {
  return {Errc::kInvalid, "the snapshot is damaged: " + what + "; use another copy"};
}

// One pass over one tree.
class Reader::Walk {
 public:
  Walk(const Reader& reader, bool has_buckets, const Visit& visit)
      : file_(*reader.file_),
        meta_(reader.meta_),
        has_buckets_(has_buckets),
        visit_(visit),
        pages_left_(meta_.pages) {}

  Status visit_page(std::uint64_t number, int depth) {
    if (number < 2 || number >= meta_.pages) return bad_page(number, "does not exist");
    Result<Bytes> head = read_exactly(file_, number * meta_.page_bytes, meta_.page_bytes);
    if (!head) return head.error();
    const auto header = number_at<PageHeader>(*head, 0);
    const std::uint64_t pages = std::uint64_t{header.further_pages} + 1;
    if (header.number != number || pages > meta_.pages - number)
      return bad_page(number, "has a wrong header");
    // A tree has each page at most once.
    if (depth > kTreeDepthMax || pages > pages_left_) return bad_page(number, "is in a cycle");
    pages_left_ -= pages;
    return visit_node({number, pages * meta_.page_bytes, *head}, depth);
  }

  Status visit_inline(BytesView leaf) {
    if (leaf.size() < sizeof(PageHeader)) return damaged("a bucket has no page");
    return visit_node({0, leaf.size(), leaf}, 0);
  }

 private:
  // A node with long values may have hundreds of megabytes, so only its first page is in memory.
  struct Node {
    std::uint64_t number;
    std::uint64_t bytes;
    BytesView head;
  };

  static Error bad_page(std::uint64_t number, const char* problem) {
    return damaged((number == 0 ? "a page" : "page " + std::to_string(number)) + " " + problem);
  }

  Result<Bytes> read(const Node& node, std::uint64_t at, std::uint64_t size) {
    if (at + size > node.bytes) return bad_page(node.number, "is shorter than its elements");
    if (size > kRecordBytesMax) {
      return Error{Errc::kInvalid, "the snapshot has a record of " + std::to_string(size) +
                                       " bytes, and the limit is 64 MiB; delete and compact it"};
    }
    if (at + size <= node.head.size()) return Bytes(node.head.substr(at, size));
    return read_exactly(file_, node.number * meta_.page_bytes + at, size);
  }

  // bbolt writes the keys and values directly after the elements, in their order. So a changed
  // count or size shows as a gap.
  Status visit_node(const Node& node, int depth) {
    const auto header = number_at<PageHeader>(node.head, 0);
    const bool is_leaf = header.kind == PageKind::kLeaf;
    if (!is_leaf && (header.kind != PageKind::kBranch || header.elements == 0))
      return bad_page(node.number, "is no part of a tree");
    const Result<Bytes> elements = read(node, sizeof header, header.elements * kElementBytes);
    if (!elements) return elements.error();
    std::uint64_t data = sizeof header + elements->size();
    for (std::size_t at = 0; at < elements->size(); at += kElementBytes) {
      const auto leaf = number_at<LeafElement>(*elements, at);
      const auto branch = number_at<BranchElement>(*elements, at);
      if (sizeof header + at + (is_leaf ? leaf.offset : branch.offset) != data)
        return bad_page(node.number, "has a misplaced element");
      Status done = is_leaf ? visit_record(node, data, leaf) : visit_page(branch.child, depth + 1);
      if (!done) return done;
      data += is_leaf ? std::uint64_t{leaf.key_bytes} + leaf.value_bytes : branch.key_bytes;
    }
    return {};
  }

  Status visit_record(const Node& node, std::uint64_t at, const LeafElement& element) {
    if (element.is_bucket != (has_buckets_ ? 1U : 0U))
      return bad_page(node.number, "has an element of the wrong kind");
    const Result<Bytes> record =
        read(node, at, std::uint64_t{element.key_bytes} + element.value_bytes);
    if (!record) return record.error();
    const BytesView key = BytesView(*record).substr(0, element.key_bytes);
    if (key <= last_key_) return bad_page(node.number, "has a key out of order");
    last_key_ = key;
    return visit_(key, BytesView(*record).substr(key.size()));
  }

  machine::Snapshot& file_;
  const Meta& meta_;
  const bool has_buckets_;
  const Visit& visit_;
  std::uint64_t pages_left_;
  Bytes last_key_;
};

bool Reader::recognizes(machine::Snapshot& file) {
  const Result<Bytes> magic = read_exactly(file, sizeof(PageHeader), sizeof(Meta::magic));
  return magic && number_at<std::uint32_t>(*magic, 0) == Meta().magic;
}

// Unlike bbolt, it needs both meta pages: the damaged one may be the later one.
Status Reader::read_meta() {
  const Result<Meta> first = meta_at(*file_, 0);
  const Result<Meta> second = first ? meta_at(*file_, first->page_bytes) : first;
  if (!second) return second.error();
  const bool is_second = second->transaction > first->transaction;
  meta_ = is_second ? *second : *first;
  if (meta_.pages > file_->bytes() / meta_.page_bytes) {
    return damaged("it ends after " + std::to_string(file_->bytes() / meta_.page_bytes) + " of " +
                   std::to_string(meta_.pages) + " pages");
  }
  const Result<Bytes> page = read_exactly(*file_, is_second ? meta_.page_bytes : 0, kPageBytesMin);
  if (!page) return page.error();
  note_ = page->substr(kNoteOffset);
  return {};
}

Result<Reader> Reader::open(machine::Snapshot& file) {
  Reader reader(file);
  const Visit add_bucket = [&](BytesView name, BytesView value) -> Status {
    if (value.size() < sizeof(BucketHeader) || name.size() + value.size() > kPageBytesMax ||
        reader.buckets_.size() == kBucketsMax) {
      return damaged("its list of buckets is invalid");
    }
    reader.buckets_.emplace(name, value);
    return {};
  };
  Status done = reader.read_meta();
  if (done)
    done = Walk(reader, /*has_buckets=*/true, add_bucket).visit_page(reader.meta_.buckets.root, 0);
  if (!done) return done.error();
  return reader;
}

Status Reader::for_each(BytesView bucket, const Visit& visit) const {
  const auto found = buckets_.find(bucket);
  if (found == buckets_.end()) return {};
  const BytesView value = found->second;
  const auto header = number_at<BucketHeader>(value, 0);
  Walk walk(*this, /*has_buckets=*/false, visit);
  return header.root != 0 ? walk.visit_page(header.root, 0)
                          : walk.visit_inline(value.substr(sizeof header));
}

}  // namespace plumbline::etcd::bolt
