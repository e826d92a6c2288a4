#include "nodes/partition/host/reader.h"
#include "nodes/base/marks.h"

namespace plumbline::partition {

Result<pipeline::Rows> read_rows(Yield& yield, state_store::View& view, const mkv::Record& record,
                                 const mkv::Command& command, const state_store::Writes& recent,
                                 const pipeline::Functions* functions) {
  constexpr std::size_t kDropEveryBytes = 4 << 20;
  std::size_t bytes = 0;
  pipeline::Rows rows;
  for (const auto& [key, with_value] : pipeline::keys_to_read(command)) {
    const Bytes place = row_key(record, key);
    const auto written = recent.find(place);
    const auto stored = written == recent.end() ? view.get(yield, place) : written->second;
    if (!stored) return stored.error();
    if (*stored) rows.emplace(key, decode_row(key, **stored, with_value));
    if (*stored && with_value) bytes += (*stored)->size();
    if (functions == nullptr || bytes < marks::limit("partition.drop_early", kDropEveryBytes, 0))
      continue;
    pipeline::drop_needless_values(command, rows, *functions);
    bytes = 0;
  }
  return rows;
}

Result<std::vector<mkv::Row>> scan_rows(Yield& yield, state_store::View& view,
                                        const mkv::Record& record, placement::Range range,
                                        std::size_t count) {
  std::vector<mkv::Row> rows;
  for (const mkv::Extent& extent : record.extents()) {
    const placement::Range part = range.within(placement::range_of(extent));
    if (part.empty()) continue;
    const Span span = span_of(extent.number(), part);
    const auto page = view.scan(yield, span.from, span.to, count);
    if (!page) return page.error();
    for (const auto& [key, value] : *page)
      rows.push_back(decode_row(BytesView(key).substr(kPrefixBytes), value));
    if (!rows.empty()) break;
  }
  return rows;
}

Status read_changes(Yield& yield, state_store::View& view, const mkv::Record& record,
                    std::uint64_t position, mkv::Response& into) {
  const auto page = view.scan(yield, change_key(record.binlog(), position),
                              span_of(record.binlog()).to, SIZE_MAX);
  if (!page) return page.error();
  for (const auto& [key, value] : *page) {
    if (!into.add_changes()->ParseFromString(value))
      return Error{Errc::kCorrupt, "a record of a binlog"};
  }
  return {};
}

}  // namespace plumbline::partition
