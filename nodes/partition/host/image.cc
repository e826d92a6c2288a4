#include "nodes/partition/host/image.h"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <map>
#include <utility>

#include "nodes/base/marks.h"
#include "nodes/partition/state_store/records.h"

namespace plumbline::partition {
namespace {

// The first byte of a key in an image.
constexpr char kStateTag = 's';
constexpr char kRowTag = 'r';
constexpr char kChangeTag = 'b';
constexpr int kFirstMergedTag = 128;
constexpr std::size_t kShortPieceBytes = 100;

// Which of the numbers of an image the record belongs to.
std::optional<std::uint64_t> slot_of(BytesView key, const mkv::GroupState& state) {
  if (key.starts_with(kRowTag)) return 0;
  if (key.starts_with(kChangeTag)) return 1;
  const int merged = key.empty() ? -1 : static_cast<unsigned char>(key[0]) - kFirstMergedTag;
  if (merged < 0 || merged >= state.merged_size()) return std::nullopt;
  return 2 + merged;
}

Bytes encode_page(char tag, const state_store::Page& page) {
  Bytes bytes;
  for (const auto& [key, value] : page)
    state_store::append_record(bytes, tag + key.substr(kPrefixBytes), value);
  return bytes;
}

class Image final : public machine::Capture {
 public:
  Image(std::shared_ptr<state_store::View> view, const mkv::GroupState& state)
      : view_(std::move(view)) {
    state_store::append_record(head_, Bytes(1, kStateTag), state.SerializeAsString());
    bytes_ = head_.size();
  }

  Status add(Yield& yield, char tag, Span span) {
    stored_bytes_ += view_->estimate_bytes(yield, span.from, span.to);
    return for_pages(yield, *view_, std::move(span), [&](const state_store::Page& page) {
      pages_[bytes_] = {
          tag, {page.front().first, placement::key_after(page.back().first)}, page.size()};
      bytes_ += encode_page(tag, page).size();
      return Status();
    });
  }

  bool is_checkpoint() const override { return true; }
  std::uint64_t bytes() const override { return bytes_; }
  // Tables are compressed, but the estimate also counts replaced rows.
  std::uint64_t loaded_bytes() const override {
    return std::min(bytes_, head_.size() + stored_bytes_);
  }

  Result<Bytes> read(Yield& yield, std::uint64_t offset, std::size_t most) override {
    if (offset < head_.size()) return head_.substr(offset, most);
    const auto& [begin, place] = *std::prev(pages_.upper_bound(offset));
    if (begin != last_begin_) {
      const auto page = view_->scan(yield, place.span.from, place.span.to, place.count);
      if (!page) return page.error();
      last_ = encode_page(place.tag, *page);
      last_begin_ = begin;
    }
    return last_.substr(offset - begin, most);
  }

 private:
  struct Place {
    char tag = kRowTag;
    Span span;
    std::size_t count = 0;
  };

  std::shared_ptr<state_store::View> view_;
  Bytes head_;
  std::map<std::uint64_t, Place> pages_;  // by offset
  std::uint64_t bytes_ = 0;
  std::uint64_t stored_bytes_ = 0;
  Bytes last_;  // the page that was read last
  std::uint64_t last_begin_ = 0;
};

}  // namespace

Result<std::shared_ptr<machine::Capture>> capture_image(
    Yield& yield, const std::shared_ptr<state_store::View>& view, const mkv::Record& record) {
  const auto image = std::make_shared<Image>(view, record.state());
  for (const mkv::Extent& extent : record.extents()) {
    if (const Status added = image->add(yield, kRowTag, span_of(extent)); !added)
      return added.error();
  }
  if (const Status added = image->add(yield, kChangeTag, span_of(record.binlog())); !added)
    return added.error();
  for (int i = 0; i < record.merged_size(); ++i) {
    const Status added = image->add(yield, static_cast<char>(kFirstMergedTag + i),
                                    span_of(record.merged(i).number()));
    if (!added) return added.error();
  }
  return std::shared_ptr<machine::Capture>(image);
}

Result<mkv::Record> load_image(Yield& yield, Storage& storage, machine::Snapshot& from,
                               std::uint64_t number) {
  const Error foreign{Errc::kInvalid,
                      "the snapshot is not that of a partition, or of a later version"};
  mkv::Record record;
  Bytes pending;
  for (std::uint64_t offset = 0; offset < from.bytes();) {
    const std::size_t most =
        marks::unusual("partition.short_piece") ? kShortPieceBytes : state_store::kPageBytes;
    const Result<Bytes> piece = from.read(yield, offset, most);
    if (!piece) return piece.error();
    offset += piece->size();
    state_store::Writes writes;
    for (auto& [key, value] : state_store::take_records(pending += *piece)) {
      if (const auto slot = slot_of(key, record.state())) {
        writes[stored_key(number + *slot, BytesView(key).substr(1))] = std::move(value);
      } else if (!key.starts_with(kStateTag) || !record.mutable_state()->ParseFromString(value) ||
                 record.state().merged_size() > pipeline::kMergedBinlogsMax) {
        return foreign;
      }
    }
    storage.stage(std::move(writes));
    marks::may_stall(yield, "partition.snapshot_piece");
    if (const Status committed = storage.commit(yield); !committed) return committed.error();
  }
  if (!pending.empty() || !record.has_state()) return foreign;
  set_extent(record, number);
  record.set_binlog(number + 1);
  for (const mkv::MergedBinlog& one : record.state().merged())
    add_merged_binlog(record, one.group(), number + 2 + record.merged_size());
  return record;
}

}  // namespace plumbline::partition
