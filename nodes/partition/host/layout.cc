#include "nodes/partition/host/layout.h"

#include <algorithm>
#include <iterator>

#include "nodes/base/assert.h"
#include "nodes/base/big_endian.h"
#include "nodes/base/little_endian.h"

namespace plumbline::partition {
namespace {

constexpr std::size_t kRowHeadBytes = 16;

}  // namespace

Span span_of_space(char space) { return {Bytes(1, space), Bytes(1, static_cast<char>(space + 1))}; }

Bytes record_key(GroupId group) { return kRecordSpace + big_endian(group.value); }

Bytes loaded_key(std::uint64_t number) { return kLoadedSpace + big_endian(number); }

Bytes stored_key(std::uint64_t number, BytesView key) {
  return ('r' + big_endian(number)).append(key);
}

Bytes row_key(const mkv::Record& record, BytesView key) {
  const auto after = std::upper_bound(
      record.extents().begin(), record.extents().end(), key,
      [](BytesView one, const mkv::Extent& extent) { return one < extent.start(); });
  PLUMB_ASSERT(after != record.extents().begin());
  return stored_key(std::prev(after)->number(), key);
}

Bytes change_key(std::uint64_t number, std::uint64_t position) {
  return stored_key(number, big_endian(position));
}

Span span_of(std::uint64_t number, placement::Range range) {
  return {stored_key(number, range.start),
          stored_key(number + (range.end.empty() ? 1 : 0), range.end)};
}

Span span_of(const mkv::Extent& extent) {
  return span_of(extent.number(), placement::range_of(extent));
}

Bytes encode_row(const mkv::Row& row) {
  Bytes stored;
  stored.reserve(kRowHeadBytes + row.value().size());
  append_number<std::uint64_t>(stored, row.etag());
  append_number<std::uint64_t>(stored, row.expires());
  stored += row.value();
  return stored;
}

mkv::Row decode_row(BytesView key, BytesView stored, bool with_value) {
  PLUMB_ASSERT(stored.size() >= kRowHeadBytes);
  mkv::Row row;
  row.set_key(Bytes(key));
  row.set_etag(number_at<std::uint64_t>(stored, 0));
  row.set_expires(number_at<std::uint64_t>(stored, 8));
  if (with_value) row.set_value(Bytes(stored.substr(kRowHeadBytes)));
  return row;
}

void add_extents(mkv::Record& to, const mkv::Record& from, placement::Range range) {
  for (const mkv::Extent& extent : from.extents()) {
    const placement::Range part = range.within(placement::range_of(extent));
    if (part.empty()) continue;
    if (to.extents().empty() || to.extents().rbegin()->number() != extent.number()) {
      mkv::Extent& added = *to.add_extents();
      added.set_number(extent.number());
      added.set_start(Bytes(part.start));
    }
    to.mutable_extents()->rbegin()->set_end(Bytes(part.end));
  }
}

void set_extent(mkv::Record& record, std::uint64_t number) {
  record.clear_extents();
  mkv::Extent& extent = *record.add_extents();
  extent.set_number(number);
  placement::set_range(extent, placement::range_of(record.state().shape()));
}

void add_merged_binlog(mkv::Record& record, std::uint32_t group, std::uint64_t number) {
  mkv::Record::Binlog& added = *record.add_merged();
  added.set_group(group);
  added.set_number(number);
}

}  // namespace plumbline::partition
